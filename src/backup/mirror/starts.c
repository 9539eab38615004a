/*
 * The start offset of a copy follows the source's, but never passes a committed offset that has yet
 * to follow. After a failover that group would be out of range, and skip or reprocess records.
 *
 * A round reads committed offsets before start offsets, and a job may commit and purge in between.
 * So only the start offset of the round before proves that a group is out of range at the source
 * too. Such an abandoned group does not keep records in the copy.
 */
#include "backup/mirror/round.h"

#include "admin/topics.h"
#include "base/order.h"

/* False: none has to move. A stopped copy may be the last one of its records. */
static bool propose_starts(struct rw_mirror *m)
{
    bool is_due = false;
    RW_LIST_EACH (it, &m->all_followed) {
        const struct rw_followed *f = rw_followed_of(it);
        for (int32_t i = 0; i < f->n; i++) {
            struct rw_copy *c = f->copies[i];
            const struct rw_copy_progress p = rw_followed_progress(m, c);
            const bool stays =
                c->rules.keeps_start || p.stop || p.failing_since_ms || p.end < c->source_start;
            c->next_start = stays ? -1 : c->source_start;
            is_due |= c->next_start > f->planned->is->starts[i];
        }
    }
    return is_due;
}

/* groups: offsets that this cluster has, or is going to get. */
static void limit_starts(struct rw_mirror *m, const struct rw_group_list *groups)
{
    for (int i = 0; i < groups->n; i++) {
        const struct rw_described_group *g = &groups->groups[i];
        for (int k = 0; k < g->partitions.n; k++) {
            const struct rw_position *p = &g->partitions.v[k];
            struct rw_copy *c = rw_followed_copy(m, p->topic, p->partition);
            const int64_t there =
                rw_listed_offset(&m->round->groups, g->name, p->topic, p->partition);
            if (c && p->offset >= 0 &&
                (there == RW_OFFSET_UNKNOWN || there > p->offset || there >= c->earlier_start))
                c->next_start = rw_min(c->next_start, p->offset);
        }
    }
}

/* False: this cluster's committed offsets are not known now. */
static bool limit_by_all_groups(struct rw_mirror *m, struct rw_arena *scratch)
{
    struct rw_group_list here = {0};
    const int rc = rw_mirror_list_committed(m, scratch, &here);
    rw_mirror_tell_failure(m, rc);
    limit_starts(m, &here);
    limit_starts(m, &m->round->groups);
    if (m->held)
        limit_starts(m, &m->held->groups);
    const struct rw_saved_cluster *saved = &m->round->restore.saved;
    for (size_t i = 0; i < saved->n_positions; i++) {
        const struct rw_saved_position *p = &saved->positions[i];
        struct rw_copy *c = rw_followed_copy(m, saved->topics[p->topic].name, p->partition);
        if (c && rw_listed_offset(&here, p->group, c->topic, c->index) == RW_OFFSET_UNKNOWN)
            c->next_start = -1;
    }
    return !rc;
}

static int trim_at(struct rw_mirror *m, int32_t leader, struct rw_arena *scratch)
{
    struct rw_admin_partition *list = rw_arena_array(scratch, m->shared.n_copies, sizeof(*list));
    int32_t n = 0;
    RW_LIST_EACH (it, &m->all_followed) {
        const struct rw_followed *f = rw_followed_of(it);
        const struct rw_topic *t = rw_seen_topic(&m->round->here, f->topic)->there;
        for (int32_t i = 0; i < f->n && i < t->n_partitions; i++) {
            const int64_t start = f->copies[i]->next_start;
            if (t->partitions[i].leader == leader && start > rw_max(0, f->planned->is->starts[i]))
                list[n++] = (struct rw_admin_partition){rw_str(f->topic), i, .offset = start};
        }
    }
    return n == 0 ? RW_OK
                  : rw_admin_demand(&m->target, leader, rw_build_delete_records(scratch, list, n),
                                    "advancing the start offset of a copy", NULL);
}

void rw_followed_trim(struct rw_mirror *m)
{
    const struct rw_cluster *cluster = m->target.cluster;
    struct rw_arena scratch = {0};
    if (propose_starts(m) && (m->args.no_groups || limit_by_all_groups(m, &scratch)))
        for (int i = 0; i < cluster->n_nodes; i++)
            rw_mirror_tell_failure(m, trim_at(m, cluster->nodes[i].id, &scratch));
    rw_arena_deinit(&scratch);
}
