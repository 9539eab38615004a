/* See cold.h. */
#include "broker/rpc/cold.h"

#include "meta/tiering.h"

static bool is_topic_tiered(const struct rw_meta_topic *t)
{
    return rw_settings_are_tiered(t->configs, t->n_configs);
}

Pb__Cold *rw_rpc_cold_of(struct rw_rpc_call *call, const struct rw_meta_topic *t,
                         int32_t partitions)
{
    Pb__Cold *cold = is_topic_tiered(t) ? rw_rpc_new(call, &pb__cold__descriptor) : NULL;
    if (cold)
        cold->unknown_partitions = partitions;
    return cold;
}

void rw_rpc_cold_add(Pb__Cold *sum, const struct rw_describe_log_dirs_response_partition *told)
{
    if (!sum || told->cold_bytes < 0)
        return;
    sum->unknown_partitions--;
    sum->bytes += told->cold_bytes;
    sum->waiting_bytes += told->cold_lag_bytes;
    sum->due_ms = told->cold_lag_ms > sum->due_ms ? told->cold_lag_ms : sum->due_ms;
}

static void add_led_partitions(const struct rw_meta *meta, Pb__Cold *sum, int32_t node,
                               const struct rw_describe_log_dirs_response_topic *told)
{
    const struct rw_meta_topic *t = rw_meta_topic(meta, told->name);
    const int32_t n = t && is_topic_tiered(t) ? told->n_partitions : 0;
    for (int32_t i = 0; i < n; i++) {
        const int32_t index = told->partitions[i].partition_index;
        if (index >= 0 && index < t->n_partitions && t->partitions[index].leader == node)
            rw_rpc_cold_add(sum, &told->partitions[i]);
    }
}

Pb__Cold *rw_rpc_cold_of_cluster(struct rw_rpc_call *call, const struct rw_rpc_round *disks)
{
    const struct rw_meta *meta = rw_rpc_meta(call);
    const struct rw_meta_topic *t;
    Pb__Cold *sum = NULL;
    for (size_t at = 0; (t = rw_map_next(&meta->by_name, &at));)
        if (!sum)
            sum = rw_rpc_cold_of(call, t, t->n_partitions);
        else if (is_topic_tiered(t))
            sum->unknown_partitions += t->n_partitions;
    for (size_t b = 0; sum && b < disks->n; b++) {
        const struct rw_describe_log_dirs_response *m = disks->asks[b]->response;
        for (int32_t d = 0; m && d < m->n_results; d++)
            for (int32_t i = 0; i < m->results[d].n_topics; i++)
                add_led_partitions(meta, sum, disks->asks[b]->node, &m->results[d].topics[i]);
    }
    return sum;
}
