/* See trimming.h. */
#include "sim/cluster/trimming.h"

#include <inttypes.h>
#include "base/order.h"
#include "broker/partition/cold.h"
#include "broker/replica/replicas_private.h"
#include "sim/cluster/node.h"

void rw_sim_trimming_tend(const struct rw_sim_node *n, struct rw_partition *p)
{
    const int odd = rw_sim_plan.odd_node;
    if (!n->is_tended || !odd || rw_sim_node(odd)->is_tended || !p->replica ||
        !p->replica->prefix.is_reported || rw_partition_error(p))
        return;
    const int64_t below = rw_min(p->cold.awaited_void, p->part.local_start);
    rw_sim_tell("the operator trims %s-%d below %" PRId64, p->topic, p->index, below);
    rw_partition_trim_cold(p, below);
}
