/*
 * Brings cold records into the cache for the readers of a shard's partitions. Nobody waits in here:
 * a reader asks, and if the answer is no, it waits with rw_partition_wait_readable() and asks
 * again. A store that fails is only a longer wait, and a trouble of the partition.
 */
#pragma once

#include "broker/partition/partitions.h"

struct rw_metrics;

static inline bool rw_cold_has(const struct rw_partition *p, int64_t offset)
{
    return offset < p->part.local_start && offset >= p->part.start;
}

/* For such an offset: up to where the cache has the records from it on; `offset`: it has none yet.
 * goes_on: the reader may want those that follow. */
int64_t rw_cold_ask(struct rw_partition *p, int64_t offset, bool goes_on);
/* The same for the head of the object that has the offset. */
bool rw_cold_ask_head(struct rw_partition *p, int64_t offset);

/* ---- for service.c; without a bucket they do nothing ---- */

/* When the data directory is open. RW_E_NOMEM. */
RW_MUST int rw_cold_loads_open(struct rw_broker *b);
void rw_cold_loads_stop(struct rw_shard *s);
/* The loops have ended, or the start has failed. May be called twice. */
void rw_cold_loads_close(struct rw_broker *b);
void rw_cold_loads_measure(struct rw_shard *s, struct rw_metrics *sum);
