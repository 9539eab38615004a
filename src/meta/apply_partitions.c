/* Applies PartitionRecord, PartitionChangeRecord and ClearElrRecord. */
#include "meta/image_private.h"

#define NO_LEADER_CHANGE (-2)

/* Copies a list to *at and moves that on. */
static int32_t *take_ids(int32_t **at, const int32_t *ids, int32_t *n)
{
    int32_t *copy = *at;
    if (*n <= 0) {
        *n = 0;
        return copy;
    }
    memcpy(copy, ids, (size_t)*n * sizeof(*ids));
    *at += *n;
    return copy;
}

static size_t count(int32_t n)
{
    return n > 0 ? (size_t)n : 0;
}

/* p becomes `next`, whose lists are anybody's, p's own too. Directories count only where there is
 * one for each replica. */
static int replace(struct rw_meta_partition *p, struct rw_meta_partition next,
                   int32_t n_directories)
{
    const size_t replicas = count(next.n_replicas);
    const size_t ids = replicas + count(next.n_isr) + count(next.n_adding) +
                       count(next.n_removing) + count(next.n_eligible) + count(next.n_last_known);
    struct rw_uuid *block = rw_zalloc(replicas * sizeof(*block) + ids * sizeof(int32_t) + !ids);
    if (!block)
        return RW_E_NOMEM;
    if (replicas > 0 && n_directories == next.n_replicas)
        memcpy(block, next.directories, replicas * sizeof(*block));
    int32_t *at = (void *)(block + replicas);
    next.directories = block;
    next.replicas = take_ids(&at, next.replicas, &next.n_replicas);
    next.isr = take_ids(&at, next.isr, &next.n_isr);
    next.adding = take_ids(&at, next.adding, &next.n_adding);
    next.removing = take_ids(&at, next.removing, &next.n_removing);
    next.eligible = take_ids(&at, next.eligible, &next.n_eligible);
    next.last_known = take_ids(&at, next.last_known, &next.n_last_known);
    rw_free(p->directories);
    *p = next;
    return RW_OK;
}

static int grow_partitions(struct rw_meta *meta, struct rw_meta_topic *t, int32_t n)
{
    if (n > t->cap_partitions) {
        const int32_t cap = n > INT32_MAX / 2 ? n : n + n / 8;
        struct rw_meta_partition *grown =
            rw_realloc_array(t->partitions, (size_t)cap, sizeof(*grown));
        if (!grown)
            return RW_E_NOMEM;
        t->partitions = grown;
        t->cap_partitions = cap;
    }
    meta->n_partitions += (size_t)(n - t->n_partitions);
    for (; t->n_partitions < n; t->n_partitions++)
        t->partitions[t->n_partitions] = (struct rw_meta_partition){
            .leader = RW_META_NO_LEADER, .leader_epoch = -1, .partition_epoch = -1};
    return RW_OK;
}

int rw_meta_apply_partition(struct rw_meta *meta, const struct rw_partition_record *r,
                            struct rw_meta_delta *delta)
{
    struct rw_meta_topic *t = rw_meta_topic_by_id(meta, r->topic_id);
    if (!t || r->partition_id < 0 || r->partition_id == INT32_MAX)
        return RW_OK;
    if (r->partition_id >= t->n_partitions && grow_partitions(meta, t, r->partition_id + 1))
        return RW_E_NOMEM;
    struct rw_meta_partition *p = &t->partitions[r->partition_id];
    const bool is_new = !p->directories; /* Kafka's snapshots have partitions in any order */
    const struct rw_meta_partition next = {.leader = r->leader,
                                           .leader_epoch = r->leader_epoch,
                                           .partition_epoch = r->partition_epoch,
                                           .unclean_epoch = r->unclean_epoch >= 0 ? r->unclean_epoch
                                                                                  : r->leader_epoch,
                                           .unheard_epoch = r->unheard_epoch,
                                           .recovery_state = r->leader_recovery_state,
                                           .n_replicas = r->n_replicas,
                                           .replicas = r->replicas,
                                           .n_isr = r->n_isr,
                                           .isr = r->isr,
                                           .n_adding = r->n_adding_replicas,
                                           .adding = r->adding_replicas,
                                           .n_removing = r->n_removing_replicas,
                                           .removing = r->removing_replicas,
                                           .n_eligible = r->n_eligible_leader_replicas,
                                           .eligible = r->eligible_leader_replicas,
                                           .n_last_known = r->n_last_known_elr,
                                           .last_known = r->last_known_elr,
                                           .directories = r->directories};
    if (replace(p, next, r->n_directories))
        return RW_E_NOMEM;
    return rw_meta_delta_add(delta, is_new ? RW_META_PARTITION_CREATED : RW_META_PARTITION_CHANGED,
                             t->id, r->partition_id);
}

/* A list that a change leaves out is null. */
static void change_ids(int32_t **ids, int32_t *n, int32_t *changed, int32_t n_changed)
{
    if (n_changed < 0)
        return;
    *ids = changed;
    *n = n_changed;
}

static bool changes_lists(const struct rw_partition_change_record *r)
{
    return r->n_replicas >= 0 || r->n_isr >= 0 || r->n_adding_replicas >= 0 ||
           r->n_removing_replicas >= 0 || r->n_eligible_leader_replicas >= 0 ||
           r->n_last_known_elr >= 0 || r->n_directories >= 0;
}

int rw_meta_apply_partition_change(struct rw_meta *meta, const struct rw_partition_change_record *r,
                                   struct rw_meta_delta *delta)
{
    struct rw_meta_topic *t = rw_meta_topic_by_id(meta, r->topic_id);
    if (!t || r->partition_id < 0 || r->partition_id >= t->n_partitions)
        return RW_OK;
    struct rw_meta_partition *p = &t->partitions[r->partition_id], next = *p;
    next.partition_epoch++;
    if (r->leader != NO_LEADER_CHANGE) {
        next.leader = r->leader;
        next.leader_epoch++;
    }
    if (r->leader_recovery_state >= 0)
        next.recovery_state = r->leader_recovery_state;
    if (r->leader >= 0 && next.recovery_state == RW_META_RECOVERING)
        next.unclean_epoch = next.leader_epoch;
    if (r->has_unheard)
        next.unheard_epoch = next.leader_epoch;
    change_ids(&next.replicas, &next.n_replicas, r->replicas, r->n_replicas);
    change_ids(&next.isr, &next.n_isr, r->isr, r->n_isr);
    change_ids(&next.adding, &next.n_adding, r->adding_replicas, r->n_adding_replicas);
    change_ids(&next.removing, &next.n_removing, r->removing_replicas, r->n_removing_replicas);
    change_ids(&next.eligible, &next.n_eligible, r->eligible_leader_replicas,
               r->n_eligible_leader_replicas);
    change_ids(&next.last_known, &next.n_last_known, r->last_known_elr, r->n_last_known_elr);
    if (r->n_directories >= 0)
        next.directories = r->directories;
    if (!changes_lists(r))
        *p = next;
    else if (replace(p, next, r->n_directories >= 0 ? r->n_directories : p->n_replicas))
        return RW_E_NOMEM;
    return rw_meta_delta_add(delta, RW_META_PARTITION_CHANGED, t->id, r->partition_id);
}

/* As a change of each partition that has any. */
static int clear_eligible(struct rw_meta_topic *t, struct rw_meta_delta *delta)
{
    for (int32_t i = 0; i < t->n_partitions; i++) {
        struct rw_meta_partition *p = &t->partitions[i];
        if (p->n_eligible == 0 && p->n_last_known == 0)
            continue;
        p->n_eligible = p->n_last_known = 0;
        p->partition_epoch++;
        if (rw_meta_delta_add(delta, RW_META_PARTITION_CHANGED, t->id, i))
            return RW_E_NOMEM;
    }
    return RW_OK;
}

int rw_meta_apply_clear_eligible(struct rw_meta *meta, const struct rw_clear_elr_record *r,
                                 struct rw_meta_delta *delta)
{
    struct rw_meta_topic *t;
    if (r->topic_name.n > 0) {
        t = rw_meta_topic(meta, r->topic_name);
        return t ? clear_eligible(t, delta) : RW_OK;
    }
    for (size_t at = 0; (t = rw_map_next(&meta->by_id, &at));)
        if (clear_eligible(t, delta))
            return RW_E_NOMEM;
    return RW_OK;
}
