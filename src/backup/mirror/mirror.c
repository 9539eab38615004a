/* The course of a round. */
#include "backup/mirror/round.h"

#include "backup/mirror/name_list.h"
#include "base/mem.h"
#include "base/order.h"

/* Rounds that are dear, as with thousands of topics, take at most a third of the time. */
enum { PAUSE_US = 1000000, PAUSE_US_MAX = 10000000, PAUSES_PER_PLAN = 2, LOOK_US = 50000 };
/* These bound the traffic to a large source. A topic's settings take 4 kB, and the offsets of a
 * partition or a group take about 150 bytes. */
enum { CACHE_US_PER_TOPIC = 100000, CACHE_US_MAX = 60000000, IDLE_US_PER_OFFSET = 3000 };

int rw_mirror_init(struct rw_mirror *m)
{
    const struct rw_admin *a = m->caller->admin;
    struct rw_sync *sync = m->shared.sync = a->cluster->env->sync;
    m->target = (struct rw_admin){a->cluster, a->err, rw_mirror_tell_note, .tell_arg = m};
    m->source = (struct rw_admin){m->source_cluster, a->err, rw_mirror_tell_note, .tell_arg = m};
    m->once = (struct rw_restore_caller){&m->target, .tell_fault = rw_mirror_tell_fault};
    m->brokers.caller = &m->once;
    m->positions_ms = rw_mirror_now_ms(m);
    rw_list_init(&m->all_followed);
    for (struct rw_lane *l = m->lanes; l < m->lanes + RW_LANES; l++)
        rw_lane_init(l, &m->shared);
    return sync->mutex_new(sync, &m->shared.lock) ? rw_client_no_memory(a->err) : RW_OK;
}

void rw_mirror_keep(struct rw_mirror *m, struct rw_round **place, struct rw_round *round)
{
    struct rw_round *old = *place;
    *place = round;
    if (old && old != m->round && old != m->held && old != m->stored && old != m->cached) {
        rw_restore_deinit(&old->restore);
        rw_free(old);
    }
}

void rw_mirror_deinit(struct rw_mirror *m)
{
    if (!m->shared.lock)
        return;
    RW_LIST_EACH_SAFE (it, later, &m->all_followed)
        rw_followed_drop(m, rw_followed_of(it));
    for (int i = 0; i < RW_LANES; i++)
        rw_lane_deinit(&m->lanes[i]);
    rw_mirror_keep(m, &m->round, NULL);
    rw_mirror_keep(m, &m->held, NULL);
    rw_mirror_keep(m, &m->stored, NULL);
    rw_mirror_keep(m, &m->cached, NULL);
    rw_restore_deinit(&m->brokers);
    rw_map_deinit(&m->followed);
    rw_map_deinit(&m->told[0]);
    rw_map_deinit(&m->told[1]);
    rw_map_deinit(&m->unlike);
    m->shared.sync->mutex_free(m->shared.sync, m->shared.lock);
}

/* ---- planning ---- */

/* It needs no plan, because the source may be gone. */
static void find_if_over(struct rw_mirror *m)
{
    struct rw_round *round = m->round;
    const struct rw_restore *r = &round->restore;
    bool has_work = false;
    for (size_t i = 0; r->saved.moment && i < round->here.n; i++) {
        const struct rw_seen_topic *t = &round->here.at[i];
        if (!rw_mirror_wants(&m->args, t->there))
            continue;
        const bool is_ours = rw_str_is(rw_known_moment(t->settings), r->saved.moment);
        has_work |= is_ours && rw_seen_awaits_promotion(t);
        round->has_promoted |= is_ours && !rw_known_are_restoring(t->settings);
    }
    for (size_t i = 0; i < r->plan.n_topics; i++)
        has_work |= rw_topic_is_written(&r->plan.topics[i]) ||
                    (r->plan.topics[i].fate != RW_TOPIC_KEPT && m->args.n_topics > 0);
    m->is_over = round->has_promoted && !has_work;
}

static bool matches_any(const struct rw_cluster *c, struct rw_str pattern)
{
    for (int i = 0; i < c->n_topics; i++)
        if (c->topics[i]->error != RW_KERR_UNKNOWN_TOPIC_OR_PARTITION &&
            rw_mirror_pattern_matches(pattern, c->topics[i]->name))
            return true;
    return false;
}

/* A misspelled pattern would copy what has to stay behind. One that a copy has recorded did match
 * once, and must not keep the mirror from restarting after those topics are deleted. */
static int check_patterns(struct rw_mirror *m)
{
    const struct rw_seen_topics *here = &m->round->here;
    for (struct rw_str rest = rw_str(m->given_patterns); rest.n > 0;) {
        const struct rw_str pattern = rw_text_cut(&rest, ',');
        bool is_known =
            matches_any(m->source.cluster, pattern) || matches_any(m->target.cluster, pattern);
        for (size_t i = 0; !is_known && i < here->n; i++)
            is_known = rw_name_list_covers(
                rw_known_own(here->at[i].settings, RW_MIRROR_EXCLUDE_KEY), pattern);
        m->caller->needs_choice = !is_known;
        if (!is_known)
            return rw_admin_refuse(
                &m->target, RW_E_INVAL,
                "correct or remove it; a pattern matches whole names, and only * "
                "is special in it",
                "--exclude '%.*s' matches no topic", pattern.n, pattern.p);
    }
    return RW_OK;
}

static int check_at_start(struct rw_mirror *m)
{
    for (int i = 0; i < m->args.n_topics; i++) {
        const char *name = m->args.topics[i];
        const struct rw_seen_topic *here = rw_seen_topic(&m->round->here, name);
        if (!rw_seen_topic(&m->round->there, name) && !(here && rw_known_moment(here->settings).p))
            return rw_client_fail(m->target.err, RW_E_NOT_FOUND,
                                  "the source has no topic %s that this user may mirror", name);
    }
    const int rc = rw_round_add_schemas(m, true);
    /* Whatever else is wrong with them is told in each round, and costs no records. */
    return rc == RW_E_EXISTS || rc == RW_E_CANCELED ? rc : RW_OK;
}

static int plan_round(struct rw_mirror *m, const struct rw_seen_topics *cached)
{
    m->n_faults = 0;
    m->is_source_gone = false;
    rw_mirror_keep(m, &m->round, rw_zalloc(sizeof(*m->round)));
    struct rw_restore *r = &m->round->restore;
    *r = (struct rw_restore){&m->once, m->args, .is_fenced = !m->promotes};
    int rc = m->has_planned ? RW_OK : rw_restore_survey_brokers(&m->brokers);
    rc = rc ? rc : rw_round_load(m, cached);
    rc = rc ? rc : rw_round_survey(m);
    if (!rc)
        rw_restore_plan(&r->saved, &r->present, &r->args, &r->arena, &r->plan);
    if (!cached) {
        rw_mirror_keep(m, &m->cached, rc || m->promotes ? NULL : m->round);
        m->cached_us = m->began_us;
    }
    find_if_over(m);
    return rc;
}

static bool writes_settings(const struct rw_restore_plan *plan)
{
    for (size_t i = 0; i < plan->n_actions; i++)
        if (plan->actions[i].kind == RW_DO_CONFIGURE || plan->actions[i].kind == RW_DO_CREATE)
            return true;
    return false;
}

int rw_mirror_plan(struct rw_mirror *m)
{
    m->began_us = rw_cluster_now(m->target.cluster);
    const bool uses_cache =
        m->cached && m->began_us - m->cached_us <
                         rw_min((int64_t)m->cached->there.n * CACHE_US_PER_TOPIC, CACHE_US_MAX);
    int rc = plan_round(m, uses_cache ? &m->cached->there : NULL);
    /* Cached settings are never written: a promotion or another mirror may have seen newer ones. */
    if (!rc && uses_cache && writes_settings(&m->round->restore.plan))
        rc = plan_round(m, NULL);
    if (rc || m->is_over || (!m->has_planned && (rc = check_patterns(m)) != RW_OK))
        return rc;
    rw_round_tell_plan(m);
    rc = m->has_planned || m->promotes ? RW_OK : check_at_start(m);
    m->has_planned = true;
    return rc;
}

/* ---- acting ---- */

/* What fails costs only its own topic, but none is begun without the ACLs. */
static int act(struct rw_mirror *m, bool *has_new_partitions)
{
    struct rw_restore *r = &m->round->restore;
    int rc = RW_OK;
    for (size_t i = 0; rc != RW_E_CANCELED && i < r->plan.n_actions; i++) {
        const enum rw_action_kind kind = r->plan.actions[i].kind;
        if (kind == RW_DO_SET_POSITIONS)
            continue;
        rc = kind == RW_DO_ADD_SCHEMAS ? rw_round_add_schemas(m, false)
                                       : rw_restore_act(r, i, i + 1);
        if (rc && kind == RW_DO_ADD_ACLS)
            return rc;
        *has_new_partitions |= !rc && (kind == RW_DO_CREATE || kind == RW_DO_ADD_PARTITIONS);
        if (m->target.err->kafka != RW_KERR_TOPIC_ALREADY_EXISTS) /* by a second mirror */
            rw_mirror_tell_failure(m, rc);
    }
    return RW_OK;
}

/* 0 if an end offset or a committed offset has moved since the last call. */
static int64_t idle_pause_us(struct rw_mirror *m)
{
    const struct rw_saved_cluster *s = &m->round->restore.saved;
    const uint64_t before = m->offsets_sum;
    int64_t n = 0;
    m->offsets_sum = 0;
    for (size_t i = 0; i < s->n_positions; i++, n++)
        m->offsets_sum += (uint64_t)s->positions[i].offset;
    for (size_t i = 0; i < s->n_topics; i++)
        for (int32_t k = 0; k < s->topics[i].n_partitions; k++, n++)
            m->offsets_sum += (uint64_t)s->topics[i].partitions[k].end;
    return m->offsets_sum == before && !m->promotes ? n * IDLE_US_PER_OFFSET : 0;
}

int rw_mirror_carry_out(struct rw_mirror *m, int planned)
{
    struct rw_cluster *cluster = m->target.cluster;
    const int64_t pause_us = rw_max((rw_cluster_now(cluster) - m->began_us) * PAUSES_PER_PLAN,
                                    planned ? 0 : idle_pause_us(m));
    bool has_new_partitions = false;
    size_t none = 0;
    rw_mirror_tell_failure(m, planned);
    if (!planned) {
        rw_followed_update(m);
        rw_mirror_tell_failure(m, act(m, &has_new_partitions));
        rw_followed_trim(m);
        rw_mirror_tell_failure(m, rw_followed_store_times(m));
        rw_mirror_tell_failure(m, rw_round_store_marks(m));
    } else if (m->round) {
        m->round->lacks_output = true;
    }
    const int64_t until_us =
        rw_cluster_now(cluster) + rw_max(PAUSE_US, rw_min(pause_us, PAUSE_US_MAX));
    do {
        if (m->round)
            rw_round_advance_positions(m);
        if (m->is_last_round && m->stored == m->round)
            break;
        if (rw_dial_wait(cluster->dialer, NULL, 0, LOOK_US, &none) == RW_E_CANCELED)
            return RW_E_CANCELED;
    } while (!has_new_partitions && rw_cluster_now(cluster) < until_us);
    if (!planned) {
        rw_mirror_tell_failure(m, rw_round_store_diverged(m));
        rw_round_tell_stalls(m);
    }
    m->n_last_faults = m->n_faults;
    return rw_cluster_request_us(cluster) > 0
               ? RW_OK
               : rw_client_fail(m->target.err, RW_E_TIMEOUT, "--timeout has expired");
}
