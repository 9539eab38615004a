/*
 * A job commits a position after its output was written, in a transaction or not. So that output
 * lies below the ends that the source tells afterwards, and the position is safe once every copy
 * has reached its end. Until then the round is held, and the positions of later ones are passed
 * over. Nothing waits for a stopped copy, which will never reach its end; risks.c reports the
 * consequences.
 */
#include "backup/mirror/round.h"

int rw_mirror_list_committed(struct rw_mirror *m, struct rw_arena *arena,
                             struct rw_group_list *ret_groups)
{
    struct rw_source here = {&m->target, arena, RW_STATE(OFFSETS), .args = &m->args,
                             .groups_arena = arena};
    const int rc = rw_source_describe(&here);
    if (!rc)
        *ret_groups = here.groups;
    return rc;
}

static int compare_places(const struct rw_saved_cluster *a, size_t i,
                          const struct rw_saved_cluster *b, size_t k)
{
    const struct rw_saved_position *p = &a->positions[i], *q = &b->positions[k];
    int order = strcmp(p->group, q->group);
    order = order ? order : strcmp(a->topics[p->topic].name, b->topics[q->topic].name);
    return order ? order : p->partition - q->partition;
}

static void note_trends(struct rw_saved_cluster *now, const struct rw_saved_cluster *before)
{
    for (size_t i = 0, k = 0; i < now->n_positions && k < before->n_positions;) {
        const int order = compare_places(now, i, before, k);
        const int64_t step = now->positions[i].offset - before->positions[k].offset;
        if (order == 0 && step <= 0)
            now->positions[i].trend = step < 0 ? RW_POSITION_WENT_BACK : RW_POSITION_STANDS;
        i += order <= 0;
        k += order >= 0;
    }
}

/* The highest offset that a group may get. -1: the source's offsets mean nothing in this copy. */
static int64_t find_limit(const struct rw_mirror *m, const char *topic, int32_t partition)
{
    const struct rw_copy *c = rw_followed_copy(m, topic, partition);
    if (!c)
        return -1;
    const struct rw_copy_progress p = rw_followed_progress(m, c);
    return rw_mirror_stop_is_divergence(p.stop) ? -1 : p.end;
}

/* An offset that was stored before, and has not moved at the source, should be the same here. */
static void tell_local_commits(struct rw_mirror *m, const struct rw_saved_cluster *saved)
{
    struct rw_arena scratch = {0};
    struct rw_group_list groups = {0};
    if (saved->n_positions > 0)
        rw_mirror_tell_failure(m, rw_mirror_list_committed(m, &scratch, &groups));
    for (size_t i = 0; i < saved->n_positions; i++) {
        const struct rw_saved_position *p = &saved->positions[i];
        const char *topic = saved->topics[p->topic].name;
        const int64_t here = rw_listed_offset(&groups, p->group, topic, p->partition);
        if (p->trend == RW_POSITION_STANDS && here >= 0 && here != p->offset &&
            p->offset <= find_limit(m, topic, p->partition))
            rw_admin_tell(
                &m->target,
                "warning: the group %s has another committed offset in %s here than at the source; "
                "until the promotion, the source's may replace what is committed here",
                p->group, topic);
    }
    rw_arena_deinit(&scratch);
}

void rw_round_store_positions(struct rw_mirror *m, struct rw_round *round)
{
    struct rw_restore *r = &round->restore;
    int rc = RW_OK;
    for (size_t i = 0; i < r->saved.n_topics; i++)
        for (int32_t k = 0; k < r->saved.topics[i].n_partitions; k++)
            r->present.topics[i].ends[k] = find_limit(m, r->saved.topics[i].name, k);
    for (size_t i = 0; rc != RW_E_CANCELED && i < r->plan.n_actions; i++) {
        if (r->plan.actions[i].kind != RW_DO_SET_POSITIONS)
            continue;
        rc = rw_restore_act(r, i, i + 1);
        if (rc && rc != RW_E_CANCELED && m->target.err->kafka != RW_KERR_FENCED_INSTANCE_ID)
            rw_restore_fault(&m->once, m->target.err->hint,
                             "the committed offsets of %s are not mirrored: %s",
                             r->plan.actions[i].positions->group, m->target.err->text);
    }
}

/* A goal of -1 is not known. */
static void hold(struct rw_mirror *m)
{
    rw_mirror_keep(m, &m->held, m->round);
    RW_LIST_EACH (it, &m->all_followed) {
        const struct rw_followed *f = rw_followed_of(it);
        for (int32_t i = 0; i < f->n; i++)
            f->copies[i]->goal = f->planned->was->partitions[i].end;
    }
}

const struct rw_copy *rw_round_find_laggard(const struct rw_mirror *m)
{
    const struct rw_copy *found = NULL;
    rw_lanes_lock(&m->shared);
    RW_LIST_EACH (it, &m->all_followed) {
        const struct rw_followed *f = rw_followed_of(it);
        for (int32_t i = 0; !found && i < f->n; i++) {
            const struct rw_copy *c = f->copies[i];
            const struct rw_copy_progress *p = &c->progress;
            if (!p->stop && (c->goal < 0 || p->end < c->goal))
                found = c;
        }
    }
    rw_lanes_unlock(&m->shared);
    return found;
}

void rw_round_advance_positions(struct rw_mirror *m)
{
    const struct rw_copy *laggard = rw_round_find_laggard(m);
    const bool is_hopeless = laggard && (laggard->goal < 0 || laggard->goal > laggard->source_end);
    if ((!m->held || is_hopeless) && m->round != m->stored && !m->round->lacks_output)
        hold(m);
    if (!m->held || rw_round_find_laggard(m))
        return;
    if (m->stored)
        note_trends(&m->held->restore.saved, &m->stored->restore.saved);
    tell_local_commits(m, &m->held->restore.saved);
    rw_round_store_positions(m, m->held);
    m->positions_ms = m->held->restore.saved.time_ms;
    rw_mirror_keep(m, &m->stored, m->held);
    rw_mirror_keep(m, &m->held, NULL);
}
