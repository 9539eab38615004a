/*
 * Consumers read from a replica in their rack (KIP-392). The leader names one that is in sync and
 * has the offset; the consumer goes there, and comes back to the leader at any error.
 */
#include "broker/api/fetch.h"
#include "broker/partition/cold.h"

#define RACK_AWARE "org.apache.kafka.common.replica.RackAwareReplicaSelector"

void rw_fetch_note_rack(struct rw_fetch *f, struct rw_request *req)
{
    const struct rw_fetch_request *in = req->in;
    const char *selector = rw_api_config(req)->replica_selector;
    if (!selector || strcmp(selector, RACK_AWARE) != 0)
        return;
    f->tells_commits = f->follower >= 0;
    if (f->follower < 0 && !f->any_replica && in->rack_id.n > 0)
        f->rack = rw_arena_cstr(&req->arena, in->rack_id); /* without memory, the leader serves */
}

static bool is_in_rack(const struct rw_shard *s, int32_t id, const char *rack)
{
    const struct rw_meta_broker *b = rw_meta_broker(&s->view->meta, id);
    return rw_meta_is_active(b) && b->rack && strcmp(b->rack, rack) == 0;
}

static int32_t nearer_replica(const struct rw_partition *p, const char *rack, int64_t offset)
{
    const struct rw_isr *isr = &p->part.isr;
    if (is_in_rack(p->shard, p->part.leader, rack))
        return -1;
    for (int32_t i = 0; i < isr->n_followers; i++) {
        const struct rw_part_follower *o = &isr->followers[i];
        if (o->in_sync && offset >= p->part.start && offset >= o->start && offset <= o->end &&
            offset >= o->hole_below && is_in_rack(p->shard, o->id, rack))
            return o->id;
    }
    return -1;
}

/* Only the leader may say that an offset is out of range, or that a log has diverged: a consumer
 * would act on it. */
static bool follower_serves(const struct rw_partition *p, const struct rw_fetch_item *item)
{
    const struct rw_meta_partition *m =
        rw_meta_partition(&p->shard->view->meta, p->topic_id, p->index);
    return p->part.role == RW_PART_FOLLOWER && m &&
           rw_meta_has_id(m->isr, m->n_isr, rw_config_broker(p->shard->config)->node_id) &&
           item->last_epoch < 0 && item->offset >= p->part.start && item->offset <= p->part.end &&
           (item->offset >= p->part.local_start || !rw_partition_lacks_rows(p));
}

void rw_fetch_choose_replica(const struct rw_fetch *f, struct rw_fetch_item *item)
{
    const struct rw_partition *p = item->base.partition;
    if (p->part.role == RW_PART_LEADER)
        item->nearer = item->last_epoch < 0 ? nearer_replica(p, f->rack, item->offset) : -1;
    else if (!follower_serves(p, item))
        item->base.error = RW_KERR_NOT_LEADER_OR_FOLLOWER;
}
