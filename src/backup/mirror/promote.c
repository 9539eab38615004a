/*
 * Ends the mirroring of topics. It makes rounds itself, so no mirror has to run. One that does is
 * fenced by the opening, after which the brokers refuse its batches and its positions.
 */
#include "backup/mirror/round.h"

#include "backup/mirror/name_list.h"
#include "backup/mirror/reader.h"
#include "base/assert.h"
#include "base/order.h"
#include "client/admin/configure.h"

enum { GONE_MS = 5000 };   /* a source that is silent for less may be restarting */
enum { CHECK_MS = 30000 }; /* for has_unchecked_copy() */

/* ---- which topics ---- */

static bool is_of_mirror(const struct rw_seen_topic *t)
{
    return t && rw_text_begins(rw_known_moment(t->settings), RW_MIRROR_MOMENT);
}

static void add_stored_patterns(struct rw_promotion *p, struct rw_restore_args *args)
{
    for (size_t i = 0; i < p->seen.n; i++) {
        const struct rw_str stored = rw_known_own(p->seen.at[i].settings, RW_MIRROR_EXCLUDE_KEY);
        if (rw_seen_awaits_promotion(&p->seen.at[i]) &&
            !rw_name_list_covers(rw_str(args->excluded), stored))
            args->excluded = rw_name_list_join(rw_str(args->excluded), stored, INT32_MAX, p->arena);
    }
}

int rw_promotion_find(struct rw_promotion *p, struct rw_admin *a, struct rw_restore_args *args)
{
    struct rw_seen_topics all = {0};
    struct rw_str moment = RW_STR_NULL;
    bool has_any = false;
    const int rc = rw_seen_topics_ask(a, args, NULL, p->arena, &all);
    p->seen = all;
    if (rc)
        return rc;
    add_stored_patterns(p, args);
    p->topics = rw_arena_array(p->arena, all.n + 1, sizeof(*p->topics));
    for (const struct rw_seen_topic *t = all.at; t < all.at + all.n; t++) {
        if (args->n_topics == 0 && rw_seen_awaits_promotion(t) && !rw_mirror_wants(args, t->there))
            rw_admin_tell(a,
                          "warning: %s is excluded, and stays closed until it is promoted by name",
                          t->there->name);
        if (!rw_mirror_wants(args, t->there))
            continue;
        if (t->error)
            return rw_client_fail_kafka(a->err, t->error, NULL, 0, t->there->name);
        has_any |= is_of_mirror(t);
        if (!rw_seen_awaits_promotion(t))
            continue;
        if (p->n_topics > 0 && !rw_str_eq(moment, rw_known_moment(t->settings)))
            return rw_admin_refuse(a, RW_E_INVAL, "name the topics of one source",
                                   "%s and %s are mirrored from different clusters", p->topics[0],
                                   t->there->name);
        moment = rw_known_moment(t->settings);
        p->brokers = rw_known_own(t->settings, RW_MIRROR_SOURCE_KEY).p;
        p->is_of_all |=
            args->n_topics == 0 && rw_str_is(rw_known_own(t->settings, RW_MIRROR_ALL_KEY), "true");
        p->topics[p->n_topics++] = t->there->name;
    }
    for (int i = 0; i < args->n_topics; i++)
        if (!is_of_mirror(rw_seen_topic(&all, args->topics[i])))
            return rw_client_fail(a->err, RW_E_NOT_FOUND, "%s is not mirrored", args->topics[i]);
    return has_any ? RW_OK : rw_client_fail(a->err, RW_E_NOT_FOUND, "no topic is mirrored");
}

/* ---- the last records ---- */

/* Why the source does not stand still; NULL: it does. */
static const char *find_movement(struct rw_promotion *p, const struct rw_saved_cluster *now,
                                 const struct rw_saved_cluster *before)
{
    for (size_t i = 0; i < now->n_topics; i++) {
        const struct rw_saved_topic *a = &now->topics[i], *b = rw_saved_topic(before, a->name);
        bool is_same = b && a->n_partitions == b->n_partitions;
        for (int32_t k = 0; is_same && k < a->n_partitions; k++)
            is_same = a->partitions[k].end == b->partitions[k].end;
        if (!is_same)
            return rw_arena_printf(p->arena, "%s is still written at the source", a->name);
    }
    for (size_t i = 0; i < now->n_positions; i++)
        if (i >= before->n_positions || now->positions[i].offset != before->positions[i].offset)
            return rw_arena_printf(p->arena, "the group %s still commits offsets at the source",
                                   now->positions[i].group);
    return NULL;
}

static const char *find_obstacle(struct rw_promotion *p, const struct rw_mirror *m,
                                 const char *movement)
{
    const struct rw_copy *laggard = rw_round_find_laggard(m);
    if (m->is_source_gone)
        return "the source does not respond";
    if (m->n_faults > 0)
        return "an error reported above persists";
    if (m->stored == m->round)
        return movement;
    if (!laggard)
        return "the copy is behind";
    const struct rw_copy_progress progress = rw_followed_progress(m, laggard);
    return rw_arena_printf(p->arena, "%s-%d lacks records: %s", laggard->topic, laggard->index,
                           progress.failing_since_ms
                               ? progress.error
                               : "it is behind, or the source has an open transaction");
}

/* The members of a streams group (KIP-1071) are assigned tasks, so its committed offsets have to
 * show which topics it reads. Before its first commit it may read any. */
static bool is_active_streams_group(const struct rw_mirror *m, const struct rw_described_group *g)
{
    if (!rw_str_is(g->protocol_type, "streams") || rw_str_is(g->state, "Empty") ||
        rw_str_is(g->state, "Dead"))
        return false;
    for (int i = 0; i < g->partitions.n; i++)
        if (rw_followed_find(m, g->partitions.v[i].topic))
            return true;
    return g->partitions.n == 0 && m->args.n_topics == 0;
}

/* A member may have read records for which it has yet to commit. NULL: there is none. */
static const char *find_member(struct rw_promotion *p, struct rw_mirror *m)
{
    struct rw_arena scratch = {0};
    struct rw_group_list all = {0};
    const char *name = NULL;
    for (int i = 0; i < m->round->groups.n; i++)
        if (is_active_streams_group(m, &m->round->groups.groups[i]))
            name = m->round->groups.groups[i].name;
    int rc = rw_group_list_ask(m->source.cluster, &scratch, &all, m->source.err);
    for (int i = 0; !rc && !name && i < all.n; i++) {
        struct rw_described_group *d = &all.groups[i];
        struct rw_remote_group g = {all.cluster, d->name, d->coordinator, .is_brief = true};
        if (rw_described_subscribes(d) && !rw_str_is(d->state, "Empty"))
            rc = rw_remote_group_describe(&g, &scratch, d, m->source.err);
        for (int k = 0; !rc && k < d->partitions.n; k++)
            if (d->partitions.v[k].member >= 0 && rw_followed_find(m, d->partitions.v[k].topic))
                name = g.name;
        rc = rc == RW_E_NOT_FOUND ? RW_OK : rc;
    }
    rw_mirror_tell_failure(m, rc);
    const char *text =
        name ? rw_arena_printf(p->arena, "the group %s still has members at the source", name)
             : NULL;
    rw_arena_deinit(&scratch);
    return text;
}

/* Sets p->obstacle. */
static int make_round(struct rw_promotion *p, struct rw_mirror *m)
{
    const char *movement = "the copy has only just caught up";
    int rc = rw_mirror_plan(m);
    if (m->caller->needs_choice || (!p->is_forced && (rc == RW_E_AUTH || rc == RW_E_INVAL)))
        return rc;
    if (!rc && m->stored)
        movement = find_movement(p, &m->round->restore.saved, &m->stored->restore.saved);
    if (movement)
        p->moved_ms = rw_mirror_now_ms(m);
    p->is_idle = !movement && rw_mirror_now_ms(m) - p->moved_ms >= p->idle_ms;
    if (p->is_idle && !m->args.no_groups)
        movement = find_member(p, m);
    m->is_last_round = p->is_idle && !movement && m->n_last_faults == 0;
    if ((rc = rw_mirror_carry_out(m, rc)) == RW_OK)
        p->obstacle = find_obstacle(p, m, movement);
    return rc;
}

/* Since the last call. A cluster that cannot say must not be kept from taking over. */
static bool have_copies_grown(struct rw_promotion *p, struct rw_mirror *m)
{
    struct rw_arena scratch = {0};
    const bool is_known = rw_seen_offsets_ask(&m->target, &scratch, &p->seen) == RW_OK;
    const uint64_t before = p->ends_sum;
    uint64_t sum = 0;
    for (struct rw_seen_topic *t = p->seen.at; t < p->seen.at + p->seen.n; t++) {
        for (int32_t i = 0; is_known && rw_seen_awaits_promotion(t) && i < t->n_partitions; i++)
            sum += (uint64_t)rw_max(0, t->ends[i].offset);
        t->starts = t->ends = NULL;
    }
    rw_arena_deinit(&scratch);
    p->ends_sum = is_known ? sum : before;
    return p->ends_sum > before;
}

/* A copy that grows proves that some mirror still reaches the source. Its producers may pause, so
 * from then on the silence has to be longer. */
static void find_if_gone(struct rw_promotion *p, struct rw_mirror *m)
{
    const bool grows = have_copies_grown(p, m), is_alive = grows || !m->is_source_gone;
    const int64_t now_ms = rw_mirror_now_ms(m);
    p->has_grown |= grows && m->is_source_gone;
    p->heard_ms = is_alive ? now_ms : p->heard_ms;
    const int64_t silence_ms =
        p->has_grown ? rw_max(GONE_MS, p->wait_ms / 2) : rw_min(GONE_MS, p->wait_ms);
    p->is_source_gone = !is_alive && now_ms - p->heard_ms >= silence_ms;
    if (p->has_grown && m->is_source_gone && !p->is_source_gone)
        p->obstacle =
            "the source is alive: it cannot be reached from here, but the copies still grow";
}

/* Until its lane has compared a copy with the source, no committed offset can be stored in it. */
static bool has_unchecked_copy(const struct rw_mirror *m)
{
    RW_LIST_EACH (it, &m->all_followed) {
        const struct rw_followed *f = rw_followed_of(it);
        for (int32_t i = 0; i < f->n; i++) {
            const struct rw_copy_progress progress = rw_followed_progress(m, f->copies[i]);
            if (progress.end < 0 && !progress.stop && !progress.failing_since_ms)
                return true;
        }
    }
    return false;
}

static int make_rounds(struct rw_promotion *p, struct rw_mirror *m)
{
    const int64_t began_ms = p->heard_ms = rw_mirror_now_ms(m);
    int64_t copied_ms = began_ms;
    (void)have_copies_grown(p, m);
    for (bool is_late = false;;) {
        const uint64_t ends_before = p->ends_sum;
        m->accepts_unstable = is_late && p->is_forced && p->obstacle;
        const int rc = make_round(p, m);
        if (rc)
            return rc;
        find_if_gone(p, m);
        if (p->is_source_gone || (p->obstacle ? is_late : p->is_idle && !m->accepts_unstable))
            return RW_OK;
        const int64_t now_ms = rw_mirror_now_ms(m);
        if (p->obstacle && (p->has_grown || now_ms - began_ms > GONE_MS))
            rw_admin_tell(&m->target, "waiting, because %s", p->obstacle);
        copied_ms = p->ends_sum == ends_before ? copied_ms : now_ms;
        const bool is_stuck =
            m->is_source_gone || (m->n_faults > 0 && now_ms - copied_ms > GONE_MS);
        is_late = now_ms - began_ms >= p->wait_ms || (p->is_forced && (m->stored || is_stuck));
        if (p->is_forced && now_ms - began_ms < CHECK_MS && has_unchecked_copy(m))
            is_late = false;
    }
}

int rw_promotion_await(struct rw_promotion *p, struct rw_mirror *m)
{
    const int rc = make_rounds(p, m);
    if (rc || !m->round || !m->round->is_followed)
        return rc;
    /* The offsets that a mirror has left here may be of any age. */
    p->has_forced_offsets = p->is_forced && !m->stored;
    if (p->has_forced_offsets) {
        struct rw_saved_cluster *last = &m->round->restore.saved;
        for (size_t i = 0; i < last->n_positions; i++)
            last->positions[i].trend = RW_POSITION_STANDS; /* so that a reset follows too */
        rw_round_store_positions(m, m->round);
        rw_mirror_keep(m, &m->stored, m->round);
        rw_mirror_keep(m, &m->held, NULL);
    }
    rw_followed_trim(m);
    if (!p->obstacle && m->n_faults > 0)
        p->obstacle = "the start offsets could not be copied";
    return RW_OK;
}

/* ---- what the copies have ---- */

/* -1: that is not known. */
static int64_t count_missing(const struct rw_mirror *m, const struct rw_promoted_partition *of)
{
    const struct rw_restore *r =
        m->round && m->round->restore.plan.topics ? &m->round->restore : NULL;
    const struct rw_saved_topic *was = r ? rw_saved_topic(&r->saved, of->topic) : NULL;
    const struct rw_followed *f = rw_followed_find(m, of->topic);
    if (!was || r->plan.topics[was - r->saved.topics].fate == RW_TOPIC_REFUSED || of->end < 0 ||
        of->index >= was->n_partitions || was->partitions[of->index].end < 0 ||
        (f && of->index < f->n && rw_followed_progress(m, f->copies[of->index]).stop))
        return -1;
    return rw_max(0, was->partitions[of->index].end - of->end);
}

static int measure_topic(struct rw_promotion *p, struct rw_mirror *m, const struct rw_seen_topic *t)
{
    for (int32_t i = 0; i < t->n_partitions; i++) {
        const struct rw_live_range all = {&m->target, t->there, i, t->starts[i].offset,
                                          t->ends[i].offset};
        struct rw_promoted_partition *row = &p->partitions[p->n_partitions++];
        struct rw_last_record last = {.offset = -1};
        /* A record that cannot be read must not keep the cluster from taking over. */
        if (!t->error && all.start >= 0 && rw_live_last_record(all, &last) == RW_E_CANCELED)
            return RW_E_CANCELED;
        *row = (struct rw_promoted_partition){
            t->there->name, i, all.end, .last_record_ms = last.offset < 0 ? -1 : last.timestamp};
        row->missing = count_missing(m, row);
    }
    return RW_OK;
}

/* The rounds may have added to those that were found at first. */
static bool is_chosen(const struct rw_promotion *p, const struct rw_mirror *m,
                      const struct rw_seen_topic *t)
{
    const struct rw_restore_args found = {p->topics, .n_topics = p->n_topics};
    return rw_followed_find(m, t->there->name) || rw_restore_names(&found, rw_str(t->there->name));
}

int rw_promotion_measure(struct rw_promotion *p, struct rw_mirror *m)
{
    int32_t n = 0;
    /* Only a plan of all topics has reported these. */
    for (size_t i = 0; (!p->is_of_all || !m->has_planned) && i < p->seen.n; i++)
        rw_mirror_tell_history(m, &p->seen.at[i]);
    p->seen = (struct rw_seen_topics){0};
    int rc = rw_seen_topics_ask(&m->target, &m->args, NULL, p->arena, &p->seen);
    rc = rc ? rc : rw_seen_offsets_ask(&m->target, p->arena, &p->seen);
    for (size_t i = 0; i < p->seen.n; i++)
        n += p->seen.at[i].n_partitions;
    p->partitions = rw_admin_rows(p->arena, n, sizeof(*p->partitions));
    for (size_t i = 0; !rc && i < p->seen.n; i++)
        if (is_chosen(p, m, &p->seen.at[i]))
            rc = measure_topic(p, m, &p->seen.at[i]);
    return rc;
}

/* ---- opening ---- */

/* Its retention was suspended, and would now delete records that the source no longer serves, or
 * that it keeps only because it was restored. Such a topic counts as restored. */
static bool needs_full_retention(const struct rw_promotion *p, const struct rw_mirror *m,
                                 const struct rw_seen_topic *t)
{
    const struct rw_seen_topic *was =
        m->round ? rw_seen_topic(&m->round->there, t->there->name) : NULL;
    return p->obstacle || !was || rw_known_own(was->settings, RW_RESTORE_TIME_KEY).n > 0;
}

/* A cluster that cannot store the time must not be kept from taking over. */
static int restart_retention(const struct rw_promotion *p, struct rw_mirror *m)
{
    for (const struct rw_seen_topic *t = p->seen.at; t < p->seen.at + p->seen.n; t++) {
        if (!is_chosen(p, m, t) || !rw_seen_awaits_promotion(t) || !needs_full_retention(p, m, t))
            continue;
        const int rc = rw_restore_restart_retention(&m->target, t->there->name, p->arena);
        if (rc == RW_E_UNSUPPORTED)
            rw_admin_tell(&m->target, "warning: until all nodes are upgraded, retention deletes "
                                      "expired records as soon as a topic is promoted");
        else if (rc)
            return rc;
    }
    return RW_OK;
}

/* The origin and the time stay, by which a mirror knows that the topic was promoted. */
int rw_promotion_open(struct rw_promotion *p, struct rw_mirror *m)
{
    static const char *const marks[] = {RW_RESTORE_PENDING_KEY, RW_MIRROR_SOURCE_KEY,
                                        RW_MIRROR_ALL_KEY,      RW_MIRROR_EXCLUDE_KEY,
                                        RW_MIRROR_GAP_KEY,      RW_MIRROR_DIVERGED_KEY};
    struct rw_setting_change *changes =
        rw_admin_rows(p->arena, (int32_t)((2 + RW_COUNT(marks)) * p->seen.n), sizeof(*changes));
    struct rw_arena scratch = {0};
    int32_t n = 0;
    for (const struct rw_seen_topic *t = p->seen.at; t < p->seen.at + p->seen.n; t++) {
        const struct rw_resource of = RW_OF_TOPIC(t->there->name);
        if (t->error && is_chosen(p, m, t))
            return rw_client_fail_kafka(m->target.err, t->error, NULL, 0, t->there->name);
        if (!is_chosen(p, m, t) || !rw_seen_awaits_promotion(t))
            continue;
        if (rw_known_are_mirroring(t->settings))
            changes[n++] =
                rw_setting_becomes(of, RW_STR_LIT(RW_CLOSING_KEY), rw_known_pending(t->settings));
        for (size_t i = 0; i < RW_COUNT(marks); i++)
            changes[n++] = rw_setting_becomes(of, rw_str(marks[i]), RW_STR_NULL);
        if (rw_known_own(t->settings, RW_MIRROR_EPOCHS_KEY).p) /* 0.6.0 rejects the key */
            changes[n++] = rw_setting_becomes(of, RW_STR_LIT(RW_MIRROR_EPOCHS_KEY), RW_STR_NULL);
    }
    int rc = restart_retention(p, m);
    rc = rc ? rc : rw_admin_apply_changes(&m->target, changes, n, p->arena);
    if (rc || n == 0)
        return rc;
    rw_restore_await_opening(&m->target, changes[n - 1].of.name.p, &scratch);
    rw_arena_deinit(&scratch);
    /* A slow mirror may have stored older ones just before it was fenced. Nothing goes back now. */
    for (size_t i = 0; m->stored && i < m->stored->restore.saved.n_positions; i++)
        m->stored->restore.saved.positions[i].trend = RW_POSITION_ADVANCES;
    if (m->stored)
        rw_round_store_positions(m, m->stored);
    if (!p->obstacle && m->n_faults > 0)
        p->obstacle = "the committed offsets could not be checked again";
    return RW_OK;
}
