/* Who leads a partition, as far as this shard's image knows. */
#pragma once

#include "broker/metadata/view.h"

struct rw_leader {
    int32_t broker; /* RW_META_NO_LEADER: nobody, or there is no such partition */
    int32_t epoch;
    bool exists; /* the partition does */
    bool is_here;
};

/* t may be NULL. */
static inline struct rw_leader rw_leader_of(const struct rw_shard *s, const struct rw_meta_topic *t,
                                            int32_t index)
{
    if (!t || index < 0 || index >= t->n_partitions)
        return (struct rw_leader){.broker = RW_META_NO_LEADER, .epoch = -1};
    const struct rw_meta_partition *p = &t->partitions[index];
    return (struct rw_leader){p->leader, p->leader_epoch, true,
                              p->leader == rw_config_broker(s->config)->node_id};
}
