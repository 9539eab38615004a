/* The ring of a shard's recent traffic. */
#include "broker/metrics/traffic.h"

#include "broker/metrics/metrics_private.h"

struct rw_traffic rw_traffic_of(const struct rw_metrics *m, int64_t step)
{
    const struct rw_traffic *kept = &m->traffic[(uint64_t)step % RW_TRAFFIC_STEPS];
    return kept->step == step ? *kept : (struct rw_traffic){.step = step, .free_bytes = -1};
}

struct rw_traffic *rw_traffic_now(struct rw_metrics *m, int64_t now_us)
{
    const int64_t step = now_us / RW_TRAFFIC_STEP_US;
    struct rw_traffic *now = &m->traffic[(uint64_t)step % RW_TRAFFIC_STEPS];
    if (now->step != step)
        *now = rw_traffic_of(m, step);
    return now;
}

void rw_traffic_add_written(struct rw_metrics *m, int64_t now_us, uint64_t records, uint64_t bytes)
{
    struct rw_traffic *now = rw_traffic_now(m, now_us);
    now->records_in += (int64_t)records;
    now->bytes_in += (int64_t)bytes;
}
