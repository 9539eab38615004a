/* What a shard has counted in each few seconds of the last minutes, so that a page can show a
 * history without a Prometheus. It needs no timer: a step is cleared when its place is used again.
 */
#pragma once

#include <stdint.h>

enum { RW_TRAFFIC_STEP_US = 5000000, RW_TRAFFIC_STEPS = 121 /* the last one has not ended */ };

struct rw_traffic {
    int64_t step;                            /* monotonic time / RW_TRAFFIC_STEP_US */
    int64_t records_in, bytes_in, bytes_out; /* of clients, not of replicas */
    int64_t free_bytes;                      /* of the disk; -1: not measured in this step */
};

struct rw_metrics;

/* The counts of the step that this monotonic time lies in, to add to. */
struct rw_traffic *rw_traffic_now(struct rw_metrics *m, int64_t now_us);
void rw_traffic_add_written(struct rw_metrics *m, int64_t now_us, uint64_t records, uint64_t bytes);
/* The counts of an earlier step; empty ones if nothing happened, or it is too long ago. */
struct rw_traffic rw_traffic_of(const struct rw_metrics *m, int64_t step);
