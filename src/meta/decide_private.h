/* What the decide_*.c files share. */
#pragma once

#include "meta/decide.h"
#include "meta/layout.h"
#include "meta/levels.h"
#include "meta/image_private.h"

/* The only broker, in the controller's process: nobody could take its place, and nobody sees that
 * it is away. So it keeps what it leads from one start to the next. */
static inline bool rw_meta_is_alone(const struct rw_meta *meta, const struct rw_meta_policy *policy,
                                    int32_t id)
{
    return policy->is_broker && id == policy->node_id && meta->n_brokers == 1 &&
           meta->brokers[0].id == id;
}

/* It may lead and be in sync. */
static inline bool rw_meta_serves(const struct rw_meta *meta, const struct rw_meta_policy *policy,
                                  int32_t id)
{
    return rw_meta_is_active(rw_meta_broker(meta, id)) || rw_meta_is_alone(meta, policy, id);
}

/* A broker's data directory; zero: not known. */
static inline struct rw_uuid rw_meta_directory_of(const struct rw_meta *meta, int32_t id)
{
    const struct rw_meta_broker *b = rw_meta_broker(meta, id);
    return b && b->n_directories == 1 ? b->directories[0] : (struct rw_uuid){0};
}

/* The request comes from the process that is registered under this id (KIP-903). */
static inline bool rw_meta_is_current(const struct rw_meta *meta, int32_t id, int64_t epoch)
{
    const struct rw_meta_broker *b = rw_meta_broker(meta, id);
    return b && b->epoch == epoch;
}

/* NULL: no memory. */
static inline int32_t *rw_meta_copy_ids(struct rw_arena *arena, const int32_t *ids, int32_t n)
{
    int32_t *copy = rw_arena_array(arena, (size_t)n + 1, sizeof(*copy));
    return copy && n > 0 ? memcpy(copy, ids, (size_t)n * sizeof(*ids)) : copy;
}

/* Room for the rows of an answer, zeroed; not NULL for none. */
static inline void *rw_meta_rows(struct rw_meta_records *list, int32_t n, size_t size)
{
    return rw_arena_array(list->arena, n > 0 ? (size_t)n : 1, size);
}

#define RW_NO_SUCH_PARTITION "This topic or partition does not exist"

static inline bool rw_meta_has_partition(const struct rw_meta_topic *t, int32_t index)
{
    return t && index >= 0 && index < t->n_partitions;
}

/* ---- placement.c ---- */

/* The brokers that new replicas go to. */
struct rw_placer {
    struct rw_layout layout;
    size_t n_serving;
};

RW_MUST int rw_placer_init(struct rw_placer *p, const struct rw_meta *meta,
                           const struct rw_meta_policy *policy, struct rw_arena *arena);
/* Words when partitions with so many replicas can not be placed, else NULL. */
const char *rw_placer_problem(const struct rw_placer *p, int32_t replication);
/* The brokers of n partitions, numbered from `first`; NULL: no memory. */
struct rw_placed *rw_placer_place(struct rw_placer *p, struct rw_str topic, int32_t first,
                                  int32_t n, int32_t replication, struct rw_arena *arena);
/* Words when replicas can not be on these brokers, else NULL. */
const char *rw_meta_replicas_problem(const struct rw_meta *meta, const int32_t *ids, int32_t n);
/* The same for a new partition, which needs a leader, and `expected` replicas unless that is 0. */
const char *rw_meta_assignment_problem(const struct rw_meta *meta,
                                       const struct rw_meta_policy *policy, const int32_t *ids,
                                       int32_t n, int32_t expected);
/* A new partition: the replicas that serve are in sync, and the first of them leads. Of the
 * topic, which may be new too, only the id, the name and the settings count. */
RW_MUST int rw_meta_add_partition(const struct rw_meta *meta, const struct rw_meta_policy *policy,
                                  const struct rw_meta_topic *topic, int32_t index,
                                  int32_t *replicas, int32_t n_replicas,
                                  struct rw_meta_records *list);
