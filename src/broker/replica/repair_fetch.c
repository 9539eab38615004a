/*
 * Asks the other replicas for the batches that damage has taken, one after the other. Any of them
 * may answer, whatever its role, so no role changes. api/fetch_repair.c is the other side.
 */
#include "broker/replica/repair.h"

#include "base/order.h"
#include "log/repair/substitute.h"
#include "wire/error.h"

enum { FETCH_VERSION = 17, ANY_REPLICA = -2, TIMEOUT_US = 10000000, BROKEN_LINK_US = 5000000 };

static const struct rw_meta_partition *metadata_of(const struct rw_repair *r)
{
    return rw_meta_partition(&r->shard->view->meta, r->partition->topic_id, r->partition->index);
}

static int64_t offset_to_ask(const struct rw_repair *r)
{
    return rw_max(r->next, r->partition->part.local_start);
}

static void note_refusal(struct rw_repair *r, const struct rw_fetch_response_partition *row)
{
    struct rw_repair_obstacles *o = &r->obstacles;
    const struct rw_meta_partition *m = metadata_of(r);
    const int16_t error = (int16_t)(row ? row->error_code : RW_KERR_NETWORK_EXCEPTION);
    if (error == RW_KERR_CORRUPT_MESSAGE && row->intact_from > offset_to_ask(r))
        o->intact_from = rw_min(o->intact_from, row->intact_from);
    else if (error == RW_KERR_OFFSET_OUT_OF_RANGE)
        o->were_deleted |= offset_to_ask(r) < row->log_start_offset;
    else if (error == RW_KERR_OFFSET_MOVED_TO_TIERED_STORAGE)
        o->do_not_fit = true;
    else if (error && error != RW_KERR_CORRUPT_MESSAGE && m && r->asked < m->n_replicas)
        o->silent = m->replicas[r->asked];
}

/* After an unclean election, one that is no candidate may still have what was replaced. */
static int64_t committed_at_both(const struct rw_repair *r,
                                 const struct rw_fetch_response_partition *row)
{
    const struct rw_meta_partition *m = metadata_of(r);
    const bool is_outdated =
        !m || r->asked >= m->n_replicas ||
        (m->unclean_epoch > 0 && !rw_meta_is_candidate(m, m->replicas[r->asked]));
    return is_outdated ? 0 : rw_min(row->high_watermark, r->partition->part.high_watermark);
}

static const struct rw_fetch_response_partition *row_of(const struct rw_node_request *c)
{
    const struct rw_fetch_response *answer = c->response;
    return !c->code && answer->n_responses == 1 && answer->responses[0].n_partitions == 1
               ? answer->responses[0].partitions
               : NULL;
}

/* The damage may begin among deleted records, which nobody gives. */
bool rw_repair_receive(struct rw_repair *r, struct rw_slice batches)
{
    struct rw_batch first;
    if (rw_batch_check(batches.p, batches.n, &first))
        return false;
    const struct rw_range deleted = {r->next, rw_min(first.base_offset, offset_to_ask(r))};
    const int rc = rw_substitute_empty(r->partition->log, deleted, &r->batches);
    r->received_at = r->batches.n;
    rw_buf_add(&r->batches, batches.p, batches.n);
    if (rc || r->batches.failed)
        rw_repair_left(r);
    else
        rw_repair_take(r);
    return true;
}

/* A follower that has died is still in the ISR for a moment. Only one that continues to fetch shows
 * that the link is at fault, and could lead instead. */
static void note_reachability(struct rw_repair *r, const struct rw_meta_partition *m)
{
    const int32_t id = m->replicas[r->asked];
    const bool has_failed = r->call.base.code != RW_OK;
    if (!rw_meta_has_id(m->isr, m->n_isr, r->unreachable.id) ||
        (id == r->unreachable.id && !has_failed))
        r->unreachable.since_us = 0;
    if (!has_failed || !rw_meta_has_id(m->isr, m->n_isr, id))
        return;
    if (!r->unreachable.since_us) {
        r->unreachable.id = id;
        r->unreachable.since_us = rw_shard_now_us(r->shard);
    }
    const int64_t fetched_us = r->shard->broker->store->vitals.heard_us[id % RW_HEARD_PLACES];
    r->obstacles.is_link_broken |=
        id == r->unreachable.id && fetched_us > r->unreachable.since_us + BROKEN_LINK_US;
}

static void take_answer(struct rw_repair *r)
{
    const struct rw_fetch_response_partition *row = row_of(&r->call.base);
    const struct rw_meta_partition *m = metadata_of(r);
    if (m && r->asked < m->n_replicas)
        note_reachability(r, m);
    /* That matters only if the stretch is left, and then this answer was of no use. */
    r->obstacles.are_lacked |= row && !row->error_code && m && r->asked < m->n_replicas &&
                               rw_meta_is_candidate(m, m->replicas[r->asked]);
    if (!row || row->error_code) {
        note_refusal(r, row);
        rw_repair_ask_another(r);
        return;
    }
    r->committed = committed_at_both(r, row);
    /* An Apache Kafka broker does not say. */
    r->dropped_below = row->from_offset >= 0 ? row->from_offset : INT64_MAX;
    r->source = row->is_former_copy ? RW_FROM_FORMER_COPY : RW_FROM_REPLICA;
    if (!rw_repair_receive(r, rw_slice(row->records.p, row->records.n)))
        rw_repair_ask_another(r);
}

static void replica_answered(struct rw_node_request *c)
{
    rw_repair_run(RW_CONTAINER(c, struct rw_repair, call.base), NULL, take_answer);
}

/* Missing bytes do not tell how many they were. */
static int32_t bytes_to_ask(const struct rw_repair *r)
{
    const uint64_t bytes = r->scrub.damage_bytes;
    return !r->splice && bytes > 0 && bytes < RW_REPAIR_BYTES ? (int32_t)bytes : RW_REPAIR_BYTES;
}

static void fetch_batches(struct rw_repair *r)
{
    const struct rw_partition *p = r->partition;
    struct rw_fetch_request q;
    struct rw_fetch_request_topic topic;
    struct rw_fetch_request_partition row;
    rw_fetch_request_init(&q);
    rw_fetch_request_topic_init(&topic);
    rw_fetch_request_partition_init(&row);
    row.partition = p->index;
    row.current_leader_epoch = p->part.leader_epoch;
    row.fetch_offset = offset_to_ask(r);
    row.partition_max_bytes = bytes_to_ask(r);
    topic.topic_id = p->topic_id;
    topic.n_partitions = q.n_topics = 1;
    topic.partitions = &row;
    q.topics = &topic;
    q.replica_state.replica_id = ANY_REPLICA;
    q.is_repair = true;
    rw_arena_reset(&r->arena);
    r->call = (struct rw_peer_request){
        .base = {RW_API_FETCH, FETCH_VERSION, &q, &r->arena, TIMEOUT_US, .done = replica_answered}};
    rw_peer_call(r->peer, &r->call);
}

void rw_repair_ask(struct rw_repair *r)
{
    const struct rw_meta_partition *m = metadata_of(r);
    const char *host;
    uint16_t port;
    for (; m && r->asked < m->n_replicas; r->asked++) {
        const int32_t id = m->replicas[r->asked];
        if (id == r->shard->replicas->self)
            continue;
        if (!r->peer)
            r->peer = rw_peer_new(r->shard, "repair");
        /* One that has been silent would be waited for again at each stretch. */
        if (r->peer && id != r->silent && rw_view_peer_address(r->shard, id, &host, &port)) {
            rw_peer_aim(r->peer, host, port);
            fetch_batches(r);
            return;
        }
        r->obstacles.silent = id;
    }
    if (!m || r->asked != m->n_replicas || !rw_repair_ask_backup(r, offset_to_ask(r)))
        rw_repair_exhausted(r);
}

void rw_repair_ask_another(struct rw_repair *r)
{
    rw_buf_clear(&r->batches);
    r->next = r->splice ? r->splice->next : r->scrub.offset;
    r->asked++;
    rw_repair_ask(r);
}
