/* Consumers that wait for many bytes, and cost a write nothing until those may be there. */
#pragma once

#include "broker/partition/partitions.h"

/* As rw_partition_wait_readable(), but new records alone do not wake w until the log has more than
 * `bytes` (rw_partition_bytes()). It may be woken earlier. Uses w->offset. */
void rw_partition_wait_growth(struct rw_partition *p, uint64_t bytes, struct rw_waiter *w);
