/* The image as a layout (layout.h). It is a copy, so that a job can plan with it. */
#pragma once

#include "meta/image.h"
#include "meta/layout.h"

/* Brokers that are fenced, drained or no longer registered are away, and those in maintenance rest.
 * A partition stays if it is being moved, or has no leader to copy from. */
struct rw_census {
    struct rw_layout layout;
    struct rw_placed_topic *topics; /* by name */
    struct rw_uuid *topic_ids;
    int32_t n_topics;
    int32_t n_moving;
};

/* RW_E_NOMEM. */
RW_MUST int rw_census_take(struct rw_census *c, const struct rw_meta *meta, struct rw_arena *arena);
/* What a broker has answered to DescribeLogDirs. A broker without an answer (NULL), or with that of
 * a program that would not throttle its copies, rests. Then comes rw_layout_weigh(). */
void rw_census_add_sizes(struct rw_census *c, int32_t broker,
                         const struct rw_describe_log_dirs_response *told);

static inline bool rw_partition_is_moving(const struct rw_meta_partition *p)
{
    return p->n_adding + p->n_removing > 0;
}

/* Its leader has every committed record, and no move is under way. */
static inline bool rw_partition_can_move(const struct rw_meta_partition *p)
{
    return p->leader >= 0 && p->recovery_state == RW_META_RECOVERED && !rw_partition_is_moving(p);
}

/* The layout has given it other replicas, or another order. */
static inline bool rw_placed_changes(const struct rw_placed *p)
{
    return !p->stays && memcmp(p->ids, p->holders, (size_t)p->n * sizeof(*p->ids)) != 0;
}
