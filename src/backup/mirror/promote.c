/*
 * Ends the mirroring of topics. It makes rounds itself, so no mirror has to run. One that does is
 * fenced by the opening, after which the brokers refuse its batches and its positions.
 */
#include "backup/mirror/round.h"

#include "backup/mirror/reader.h"
#include "base/order.h"
#include "client/admin/configure.h"

enum { GONE_MS = 5000 }; /* a source that is silent for less may be restarting */

/* ---- which topics ---- */

static bool is_of_mirror(const struct rw_seen_topic *t)
{
    return t && rw_text_begins(rw_known_moment(t->settings), RW_MIRROR_MOMENT);
}

int rw_promotion_find(struct rw_promotion *p, struct rw_admin *a,
                      const struct rw_restore_args *args)
{
    struct rw_seen_topics all = {0};
    struct rw_str moment = RW_STR_NULL;
    bool has_any = false;
    const int rc = rw_seen_topics_ask(a, args, NULL, p->arena, &all);
    if (rc || !(p->topics = rw_arena_array(p->arena, all.n + 1, sizeof(*p->topics))))
        return rc ? rc : rw_client_no_memory(a->err);
    for (const struct rw_seen_topic *t = all.at; t < all.at + all.n; t++) {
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
    const char *text = "";
    for (size_t i = 0; text && !*text && i < now->n_topics; i++) {
        const struct rw_saved_topic *a = &now->topics[i], *b = rw_saved_topic(before, a->name);
        bool is_same = b && a->n_partitions == b->n_partitions;
        for (int32_t k = 0; is_same && k < a->n_partitions; k++)
            is_same = a->partitions[k].end == b->partitions[k].end;
        if (!is_same)
            text = rw_arena_printf(p->arena, "%s is still written at the source", a->name);
    }
    for (size_t i = 0; text && !*text && i < now->n_positions; i++)
        if (i >= before->n_positions || now->positions[i].offset != before->positions[i].offset)
            text = rw_arena_printf(p->arena, "the group %s still moves at the source",
                                   now->positions[i].group);
    return !text ? "the source is still in use" : *text ? text : NULL;
}

static const char *find_obstacle(struct rw_promotion *p, const struct rw_mirror *m,
                                 const char *movement)
{
    const struct rw_copy *laggard = rw_round_find_laggard(m);
    if (m->is_source_gone)
        return "the source does not answer";
    if (m->n_faults > 0)
        return "a fault that is named above remains";
    if (m->stored == m->round)
        return movement;
    const struct rw_copy_progress progress =
        laggard ? rw_followed_progress(m, laggard) : (struct rw_copy_progress){0};
    const char *text =
        laggard
            ? rw_arena_printf(p->arena, "%s-%d lacks records: %s", laggard->topic, laggard->index,
                              progress.trouble_ms
                                  ? progress.trouble
                                  : "it is behind, or the source has an open transaction")
            : NULL;
    return text ? text : "the copy is behind";
}

/* A member may have read records for which it has yet to commit. NULL: there is none. */
static const char *find_member(struct rw_promotion *p, struct rw_mirror *m)
{
    struct rw_arena scratch = {0};
    struct rw_group_list all = {0};
    const char *name = NULL;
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
    return name && !text ? "the source is still in use" : text;
}

/* Sets p->obstacle. */
static int make_round(struct rw_promotion *p, struct rw_mirror *m)
{
    const char *movement = "the copy has only just caught up";
    int rc = rw_mirror_plan(m);
    if (!p->is_forced && (rc == RW_E_AUTH || rc == RW_E_INVAL))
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

int rw_promotion_await(struct rw_promotion *p, struct rw_mirror *m)
{
    const int64_t began_ms = rw_mirror_now_ms(m);
    int64_t heard_ms = began_ms;
    for (bool is_late = false;;) {
        const int rc = make_round(p, m);
        const int64_t now_ms = rw_mirror_now_ms(m);
        heard_ms = m->is_source_gone ? heard_ms : now_ms;
        p->is_source_gone = m->is_source_gone && now_ms - heard_ms >= rw_min(GONE_MS, p->wait_ms);
        if (rc || p->is_source_gone || (p->obstacle ? is_late : p->is_idle))
            return rc;
        if (p->obstacle && now_ms - began_ms > GONE_MS)
            rw_admin_tell(&m->target, "waiting, because %s", p->obstacle);
        is_late =
            now_ms - began_ms >= p->wait_ms || (p->is_forced && (m->stored || m->n_faults > 0));
    }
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
    int rc = rw_seen_topics_ask(&m->target, &m->args, NULL, p->arena, &p->seen);
    rc = rc ? rc : rw_seen_offsets_ask(&m->target, p->arena, &p->seen);
    for (size_t i = 0; i < p->seen.n; i++)
        n += p->seen.at[i].n_partitions;
    if (!(p->partitions = rw_admin_rows(p->arena, n, sizeof(*p->partitions))))
        return rw_client_no_memory(m->target.err);
    for (size_t i = 0; !rc && i < p->seen.n; i++)
        if (is_chosen(p, m, &p->seen.at[i]))
            rc = measure_topic(p, m, &p->seen.at[i]);
    return rc;
}

/* ---- opening ---- */

/* The origin and the time stay, by which a mirror knows that the topic was promoted. */
int rw_promotion_open(struct rw_promotion *p, struct rw_mirror *m)
{
    struct rw_setting_change *changes =
        rw_admin_rows(p->arena, 4 * (int32_t)p->seen.n, sizeof(*changes));
    struct rw_arena scratch = {0};
    int32_t n = 0;
    if (!changes)
        return rw_client_no_memory(m->target.err);
    for (const struct rw_seen_topic *t = p->seen.at; t < p->seen.at + p->seen.n; t++) {
        const struct rw_resource of = RW_OF_TOPIC(t->there->name);
        if (t->error && is_chosen(p, m, t))
            return rw_client_fail_kafka(m->target.err, t->error, NULL, 0, t->there->name);
        if (!is_chosen(p, m, t) || !rw_seen_awaits_promotion(t))
            continue;
        if (rw_known_are_mirroring(t->settings))
            changes[n++] =
                rw_setting_becomes(of, RW_STR_LIT(RW_CLOSING_KEY), rw_known_pending(t->settings));
        changes[n++] = rw_setting_becomes(of, RW_STR_LIT(RW_RESTORE_PENDING_KEY), RW_STR_NULL);
        changes[n++] = rw_setting_becomes(of, RW_STR_LIT(RW_MIRROR_SOURCE_KEY), RW_STR_NULL);
        changes[n++] = rw_setting_becomes(of, RW_STR_LIT(RW_MIRROR_ALL_KEY), RW_STR_NULL);
    }
    const int rc = rw_admin_apply_changes(&m->target, changes, n, p->arena);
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
        p->obstacle = "the positions could not be checked once more";
    return RW_OK;
}
