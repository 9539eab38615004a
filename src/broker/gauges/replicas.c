/* Partitions count where they are led, so that a sum over all brokers has each of them once. */
#include "broker/gauges/gauges.h"
#include "broker/controller/controller.h"
#include "broker/controller_link/link.h"
#include "broker/metrics/metrics_private.h"
#include "broker/partition/partitions.h"
#include "broker/route/prefix_usage.h"
#include "health/replicas.h"

static int add_row(const struct rw_partition *p, const struct rw_meta_partition *m,
                   struct rw_metrics *sum)
{
    const struct rw_partition_row row = {
        .topic = p->topic,
        .index = p->index,
        .leader = m->leader,
        .preferred = m->n_replicas > 0 ? m->replicas[0] : RW_META_NO_LEADER,
        .replicas = m->n_replicas,
        .in_sync = m->n_isr,
        .in_sync_min = rw_part_in_sync_min(&p->part),
        .start = p->part.start,
        .end = p->part.end,
        .high_watermark = p->part.high_watermark,
        .last_stable = rw_part_last_stable(&p->part),
        .bytes = rw_partition_bytes(p),
        .offline = p->part.offline,
        .under_replicated = rw_is_under_replicated(m),
    };
    return rw_metrics_partition(sum, &row);
}

/* A follower that has not fetched in this epoch shows as under-replicated instead. */
static void count_leader(const struct rw_partition *p, const struct rw_meta_partition *m,
                         struct rw_metrics *sum)
{
    rw_metric_add(sum, RW_METRIC_LEADERS, 1);
    rw_metric_add(sum, RW_METRIC_UNDER_REPLICATED, rw_is_under_replicated(m));
    rw_metric_add(sum, RW_METRIC_UNDER_MIN_ISR, m->n_isr < rw_part_in_sync_min(&p->part));
    rw_metric_add(sum, RW_METRIC_CLUSTER_UNAVAILABLE, p->part.offline);
    for (int32_t i = 0; i < p->part.isr.n_followers; i++) {
        const int64_t end = p->part.isr.followers[i].end;
        if (end >= 0 && p->part.end - end > sum->words[RW_METRIC_FOLLOWER_LAG])
            rw_metric_set(sum, RW_METRIC_FOLLOWER_LAG, p->part.end - end);
    }
}

static int measure_prefixes(const struct rw_shard *zero, struct rw_metrics *sum)
{
    struct rw_limit_set set;
    if (rw_prefix_usage_of(zero, &sum->names, &set))
        return RW_E_NOMEM;
    sum->prefixes = rw_arena_array(&sum->names, set.n + 1, sizeof(*sum->prefixes));
    for (size_t i = 0; sum->prefixes && i < set.n; i++) {
        const struct rw_prefix_limits *p = &set.at[i];
        sum->prefixes[sum->n_prefixes++] =
            (struct rw_prefix_row){rw_limits_pattern(p).p, p->partitions,
                                   p->of[RW_LIMIT_PARTITIONS], p->bytes, p->of[RW_LIMIT_BYTES]};
    }
    return sum->prefixes ? RW_OK : RW_E_NOMEM;
}

static int measure_cluster(struct rw_shard *zero, struct rw_metrics *sum)
{
    const struct rw_meta *meta = &zero->view->meta;
    const struct rw_broker_config *c = rw_config_broker(zero->config);
    const struct rw_meta_topic *t;
    int rc = measure_prefixes(zero, sum);
    rw_metric_set(sum, RW_METRIC_CLUSTER_TOPICS, (int64_t)meta->by_name.n);
    rw_metric_set(sum, RW_METRIC_CLUSTER_DELETED_TOPICS, (int64_t)meta->trash.n);
    rw_metric_set(sum, RW_METRIC_CLUSTER_PARTITIONS, (int64_t)meta->n_partitions);
    rw_metric_set(sum, RW_METRIC_IS_CONTROLLER, rw_controller_is_active(zero));
    if (c->is_clustered && c->is_broker)
        rw_metric_set(sum, RW_METRIC_METADATA_AGE, rw_link_silence_us(zero) / 1000000);
    for (size_t at = 0; (t = rw_map_next(&meta->by_id, &at));)
        for (int32_t i = 0; i < t->n_partitions; i++)
            rw_metric_add(sum, RW_METRIC_CLUSTER_UNAVAILABLE,
                          t->partitions[i].leader == RW_META_NO_LEADER);
    for (const struct rw_meta_broker *b = meta->brokers; !rc && b < meta->brokers + meta->n_brokers;
         b++) {
        rw_metric_add(sum, b->fenced ? RW_METRIC_CLUSTER_FENCED : RW_METRIC_CLUSTER_BROKERS, 1);
        rc = b->fenced ? RW_OK : rw_metrics_broker(sum, b->id, b->host, b->port);
    }
    return rc;
}

int rw_gauges_measure(struct rw_shard *s, struct rw_metrics *sum, bool each)
{
    const struct rw_partition *p;
    int rc = s->view && s->index == 0 ? measure_cluster(s, sum) : RW_OK;
    for (size_t at = 0; !rc && s->view && s->partitions && (p = rw_partitions_next(s, &at));) {
        const struct rw_meta_topic *t = rw_meta_topic_by_id(&s->view->meta, p->topic_id);
        if (!t || p->index >= t->n_partitions || p->part.role != RW_PART_LEADER)
            continue;
        count_leader(p, &t->partitions[p->index], sum);
        rc = each ? add_row(p, &t->partitions[p->index], sum) : RW_OK;
    }
    return rc;
}
