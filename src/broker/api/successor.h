/* For handlers whose response would be wrong if this leader has been replaced unawares. */
#pragma once

#include "broker/controller_link/lease.h"
#include "broker/partition/partitions.h"

static inline bool rw_may_have_successor(const struct rw_partition *p)
{
    return p->part.isr.n_followers > 0 && !rw_link_has_lease(p->shard);
}
