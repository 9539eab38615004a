/* See download.h. It asks as an observer does that starts empty (KIP-595, KIP-630). */
#include "broker/quorum/download.h"

#include "broker/quorum/quorum_private.h"
#include "metalog/snapshot_file.h"

/* A time-out ends the download, so the pieces begin with 16 KiB and grow as the link allows. */
enum { FIRST_HALVINGS = 6 };

static void ask_for_records(struct rw_download *d);

static void send_request(struct rw_download *d, int16_t api_key, int16_t version, const void *body,
                         void (*done)(struct rw_node_request *call))
{
    rw_arena_reset(&d->arena);
    d->call = (struct rw_peer_request){
        .base = {api_key, version, body, &d->arena, d->timeout_us, .done = done}};
    d->sent_us = rw_shard_now_us(d->shard);
    rw_peer_call(d->peer, &d->call);
}

static struct rw_download *note_end_of(struct rw_node_request *call)
{
    struct rw_download *d = RW_CONTAINER(call, struct rw_download, call.base);
    rw_piece_took(&d->piece, call, rw_shard_now_us(d->shard) - d->sent_us, d->timeout_us);
    return d;
}

/* ---- the snapshot ---- */

static void piece_fetched(struct rw_node_request *call);

static void ask_for_piece(struct rw_download *d)
{
    struct rw_fetch_snapshot_request_partition p = {.current_leader_epoch = d->leader_epoch,
                                                    .snapshot_id = {d->at.end, d->at.epoch},
                                                    .position =
                                                        (int64_t)d->remains.snapshot_bytes.n};
    struct rw_fetch_snapshot_request_topic t = {
        .name = RW_STR_LIT(RW_QUORUM_TOPIC), .n_partitions = 1, .partitions = &p};
    const struct rw_fetch_snapshot_request m = {.cluster_id = rw_str(d->cluster_id),
                                                .replica_id = RW_QUORUM_MENDER_ID,
                                                .max_bytes = rw_piece_bytes(d->piece),
                                                .n_topics = 1,
                                                .topics = &t};
    send_request(d, RW_API_FETCH_SNAPSHOT, 1, &m, piece_fetched);
}

/* If the snapshot cannot be had, the records behind it may still help. */
static void piece_fetched(struct rw_node_request *call)
{
    struct rw_download *d = note_end_of(call);
    struct rw_buf *bytes = &d->remains.snapshot_bytes;
    const struct rw_fetch_snapshot_response *m = call->response;
    const struct rw_fetch_snapshot_response_partition *p =
        !call->code && !m->error_code && m->n_topics == 1 && m->topics->n_partitions == 1
            ? m->topics->partitions
            : NULL;
    if (p && !p->error_code && p->position == (int64_t)bytes->n && p->unaligned_records.n > 0) {
        rw_buf_add(bytes, p->unaligned_records.p, (size_t)p->unaligned_records.n);
        if (!bytes->failed && (int64_t)bytes->n < p->size) {
            ask_for_piece(d);
            return;
        }
    }
    if (rw_snapshot_is_whole(rw_slice(bytes->p, bytes->n)))
        d->remains.snapshot = d->at;
    else
        rw_buf_deinit(bytes);
    ask_for_records(d);
}

/* ---- the records ---- */

/* False: there is no new one. */
static bool take_batches(struct rw_download *d, struct rw_wire_records records)
{
    const int64_t before = d->at.end;
    struct rw_slice rest = rw_slice(records.p, records.p ? records.n : 0);
    struct rw_batch b;
    while (rest.n > 0 && rw_batch_check(rest.p, rest.n, &b) == RW_OK &&
           b.base_offset >= d->at.end && rw_remains_add(&d->remains, rest.p, &b) == RW_OK) {
        d->at = (struct rw_raft_mark){rw_batch_last_offset(&b) + 1, b.leader_epoch};
        rest = rw_slice(rest.p + rw_batch_size(&b), rest.n - rw_batch_size(&b));
    }
    return d->at.end > before;
}

static void records_fetched(struct rw_node_request *call)
{
    struct rw_download *d = note_end_of(call);
    const struct rw_fetch_response *m = call->response;
    if (call->code || m->error_code || m->n_responses != 1 || m->responses->n_partitions != 1) {
        d->done(d);
        return;
    }
    const struct rw_fetch_response_partition *p = m->responses->partitions;
    const bool has_newer_epoch = p->current_leader.leader_epoch > d->leader_epoch;
    if (has_newer_epoch)
        d->leader_epoch = p->current_leader.leader_epoch;
    d->founding = m->founding_id;
    if (!p->error_code && p->snapshot_id.end_offset > d->at.end) {
        rw_remains_deinit(&d->remains);
        d->at = (struct rw_raft_mark){p->snapshot_id.end_offset, p->snapshot_id.epoch};
        ask_for_piece(d);
    } else if (p->error_code ? has_newer_epoch : take_batches(d, p->records)) {
        ask_for_records(d);
    } else {
        d->done(d);
    }
}

static void ask_for_records(struct rw_download *d)
{
    struct rw_fetch_request_partition p;
    struct rw_fetch_request_topic t = {.topic_id.b[15] = 1, .n_partitions = 1, .partitions = &p};
    struct rw_fetch_request m;
    rw_fetch_request_init(&m);
    rw_fetch_request_partition_init(&p);
    m.cluster_id = rw_str(d->cluster_id);
    m.replica_state.replica_id = RW_QUORUM_MENDER_ID;
    m.max_bytes = p.partition_max_bytes = rw_piece_bytes(d->piece);
    m.n_topics = 1;
    m.topics = &t;
    p.current_leader_epoch = d->leader_epoch;
    p.fetch_offset = d->at.end;
    p.last_fetched_epoch = d->at.epoch;
    send_request(d, RW_API_FETCH, 17, &m, records_fetched);
}

int rw_download_begin(struct rw_download *d, struct rw_shard *s, const char *host, uint16_t port)
{
    d->peer = rw_peer_new_to_controller(s, "repair");
    if (!d->peer)
        return RW_E_NOMEM;
    rw_arena_init(&d->arena, 0);
    d->at = (struct rw_raft_mark){0};
    d->founding = (struct rw_uuid){0};
    d->leader_epoch = 0;
    d->shard = s;
    d->piece = (struct rw_piece){FIRST_HALVINGS};
    rw_peer_aim(d->peer, host, port);
    ask_for_records(d);
    return RW_OK;
}

void rw_download_end(struct rw_download *d)
{
    if (!d->peer)
        return;
    rw_peer_free(d->peer);
    d->peer = NULL;
    rw_arena_deinit(&d->arena);
    rw_remains_deinit(&d->remains);
}
