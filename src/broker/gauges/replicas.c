/* Collects per-partition offsets and sizes for a metrics scrape. */
#include "broker/gauges/gauges.h"
#include "broker/metadata/view.h"
#include "broker/partition/partitions.h"

int rw_gauges_measure_replicas(struct rw_shard *s, struct rw_metrics *sum)
{
    const struct rw_meta *meta = &s->view->meta;
    struct rw_partition *p;
    size_t at = 0;
    int rc = RW_OK;
    while (rc == RW_OK && (p = rw_partitions_next(s, &at))) {
        const struct rw_meta_topic *t = rw_meta_topic_by_id(meta, p->topic_id);
        if (!t || p->index >= t->n_partitions)
            continue;
        const struct rw_meta_partition *m = &t->partitions[p->index];
        struct rw_partition_row row = {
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
        };
        rc = rw_metrics_partition(sum, &row);
    }
    return rc;
}
