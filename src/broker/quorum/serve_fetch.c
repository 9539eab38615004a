/*
 * Fetch and FetchSnapshot of the metadata log. Over the network only the leader serves them. The
 * broker in this process reads this node's own log, and is told at once who leads. A
 * controller that mends its log (mend.c) gets what is intact from any node.
 *
 * No byte leaves before the checksum of its batch was verified.
 */
#include "broker/quorum/quorum_private.h"
#include "metalog/snapshot_file.h"

enum {
    PIECE_MAX = 1 << 20,      /* of an answer; a larger batch comes whole */
    REMOTE_WAIT_MAX_MS = 5000 /* nobody tells when its connection is gone */
};

static size_t piece_size(int32_t max_bytes)
{
    return max_bytes > 0 && max_bytes < PIECE_MAX ? (size_t)max_bytes : PIECE_MAX;
}

static int copy_out(struct rw_slice bytes, struct rw_arena *arena,
                    struct rw_wire_records *ret_records)
{
    uint8_t *p = rw_arena_alloc(arena, bytes.n + 1);
    if (!p)
        return RW_E_NOMEM;
    memcpy(p, bytes.p, bytes.n);
    *ret_records = (struct rw_wire_records){.p = p, .n = bytes.n};
    return RW_OK;
}

/* ---- Fetch ---- */

static int16_t check_fetch(const struct rw_quorum *q, const struct rw_fetch_request *in)
{
    static const struct rw_uuid metadata_topic = {.b[15] = 1};
    const int16_t error = rw_quorum_check_origin(q, in->cluster_id, in->founding_id);
    if (error)
        return error;
    if (in->n_topics != 1 || in->topics->n_partitions != 1 ||
        in->topics->partitions->partition != 0 || in->topics->partitions->fetch_offset < 0 ||
        !(rw_uuid_eq(in->topics->topic_id, metadata_topic) ||
          rw_str_is(in->topics->topic, RW_QUORUM_TOPIC)))
        return RW_KERR_INVALID_REQUEST;
    return rw_quorum_has_forked(q, in) ? RW_KERR_CORRUPT_MESSAGE : 0;
}

static struct rw_raft_key fetcher_of(const struct rw_fetch_request *in)
{
    return (struct rw_raft_key){in->replica_id >= 0 ? in->replica_id : in->replica_state.replica_id,
                                in->topics->partitions->replica_directory_id};
}

/* Who names no disk keeps no log, and so vouches for nothing, whatever its id. */
static struct rw_raft_voter as_voter(struct rw_raft_key key)
{
    return (struct rw_raft_voter){
        .key = {rw_uuid_is_zero(key.directory) ? RW_RAFT_NOBODY : key.id, key.directory}};
}

static void read_own_log(struct rw_quorum *q, struct rw_controller_request *a,
                         struct rw_raft_mark from, int64_t wait_us)
{
    struct rw_raft_reply reply;
    rw_raft_read(&q->raft, from, &reply);
    (void)rw_quorum_take_detour(q, reply.leader, &reply.leader_at);
    const bool has_news = reply.below != from.end || reply.snapshot.end >= 0 ||
                          reply.leader != q->told_leader || reply.epoch != q->told_epoch;
    q->told_leader = reply.leader;
    q->told_epoch = reply.epoch;
    rw_quorum_reply_fetch(q, a, &reply,
                          has_news || wait_us <= 0 ? 0 : rw_shard_now_us(q->shard) + wait_us);
}

static int write_fetched(struct rw_quorum *q, struct rw_controller_request *a,
                         const struct rw_raft_reply *reply);

static void serve_mender(struct rw_quorum *q, struct rw_controller_request *a,
                         struct rw_raft_mark from)
{
    const struct rw_remains *own = q->mending ? rw_mend_remains(q) : NULL;
    struct rw_raft_reply reply;
    rw_raft_read(&q->raft, from, &reply);
    if (own) {
        reply.snapshot = from.end < own->snapshot.end ? own->snapshot : RW_RAFT_NO_MARK;
        reply.diverging = RW_RAFT_NO_MARK;
        reply.below = rw_remains_have(own, from) ? rw_remains_last(own).end : 0;
    } else if (reply.snapshot.end < 0 && reply.diverging.end < 0) {
        reply.below = q->raft.durable;
    }
    rw_controller_answer(a, write_fetched(q, a, &reply));
}

bool rw_quorum_serve_fetch(struct rw_quorum *q, struct rw_controller_request *a)
{
    const struct rw_fetch_request *in = a->base.body;
    struct rw_fetch_response *out = a->base.response;
    out->error_code = check_fetch(q, in);
    if (out->error_code) {
        rw_controller_answer(a, RW_OK);
        return false;
    }
    const struct rw_fetch_request_partition *p = in->topics->partitions;
    if (fetcher_of(in).id == RW_QUORUM_MENDER_ID) {
        serve_mender(q, a, (struct rw_raft_mark){p->fetch_offset, p->last_fetched_epoch});
        return false;
    }
    const int64_t wait_ms =
        a->is_remote && in->max_wait_ms > REMOTE_WAIT_MAX_MS ? REMOTE_WAIT_MAX_MS : in->max_wait_ms;
    const struct rw_raft_request request = {.kind = RW_RAFT_FETCH,
                                            .epoch = p->current_leader_epoch,
                                            .from = as_voter(fetcher_of(in)),
                                            .mark = {p->fetch_offset, p->last_fetched_epoch},
                                            .is_new = in->is_new,
                                            .wait_us = q->ends_waits ? 0
                                                       : a->until
                                                           ? a->until - rw_shard_now_us(q->shard)
                                                           : wait_ms * 1000};
    if (a->is_remote)
        rw_quorum_step(q, (struct rw_raft_event){RW_RAFT_REQUEST, .request = &request,
                                                 .is_repeat = a->until != 0});
    else
        read_own_log(q, a, request.mark, request.wait_us);
    return a->is_remote;
}

/* The length of the batches at the beginning that are intact and follow each other. A reader may
 * ask for the inside of the first. */
static size_t count_intact(struct rw_slice bytes, int64_t *offset)
{
    struct rw_batch b;
    size_t n = 0;
    while (n < bytes.n && rw_batch_check(bytes.p + n, bytes.n - n, &b) == RW_OK &&
           (b.base_offset == *offset ||
            (n == 0 && b.base_offset < *offset && *offset <= rw_batch_last_offset(&b)))) {
        *offset = rw_batch_last_offset(&b) + 1;
        n += rw_batch_size(&b);
    }
    return n;
}

/* What lies before damage is served. RW_E_CORRUPT: the first batch is damaged. */
static int read_log(struct rw_quorum *q, int64_t offset, int64_t below, size_t max_bytes,
                    struct rw_arena *arena, struct rw_wire_records *ret_records)
{
    struct rw_log_range range = {0};
    size_t n = 0;
    int rc = rw_log_read(q->store.log, offset, below, max_bytes, true, &range);
    const size_t wanted = range.n;
    uint8_t *p = rc ? NULL : rw_arena_alloc(arena, wanted + 1);
    if (rc == RW_OK) {
        rc = !p       ? (int)RW_E_NOMEM
             : wanted ? rw_file_read_at(range.file, range.at, p, wanted, &n)
                      : 0;
        rw_log_range_release(&range);
    }
    if (rc && rc != RW_E_CORRUPT)
        return rc;
    n = rc ? 0 : count_intact(rw_slice(p, n), &offset);
    if (rc || n < wanted)
        rw_quorum_note_damage(q, offset);
    if (n == 0 && (rc || wanted))
        return RW_E_CORRUPT;
    *ret_records = (struct rw_wire_records){.p = p, .n = n};
    return RW_OK;
}

static int read_records(struct rw_quorum *q, const struct rw_controller_request *a, int64_t below,
                        struct rw_wire_records *ret_records)
{
    const struct rw_fetch_request *in = a->base.body;
    const size_t max_bytes = piece_size(in->max_bytes);
    int64_t offset = in->topics->partitions->fetch_offset;
    if (q->mending)
        return copy_out(rw_remains_read(rw_mend_remains(q), offset, max_bytes), a->base.arena,
                        ret_records);
    for (int64_t next = 0; offset < below; offset = next) {
        const int rc = read_log(q, offset, below, max_bytes, a->base.arena, ret_records);
        /* What lies behind the damage may be just what a mender lacks. */
        if (rc != RW_E_CORRUPT || fetcher_of(in).id != RW_QUORUM_MENDER_ID ||
            rw_log_skip_damage(q->store.log, offset, &next) || next <= offset)
            return rc;
    }
    return RW_OK;
}

static int write_fetched(struct rw_quorum *q, struct rw_controller_request *a,
                         const struct rw_raft_reply *reply)
{
    const struct rw_fetch_request *in = a->base.body;
    struct rw_fetch_response *out = a->base.response;
    struct rw_fetch_response_partition *p = rw_arena_alloc(a->base.arena, sizeof(*p));
    const struct rw_str host = rw_arena_str(a->base.arena, reply->leader_at.host);
    out->responses = rw_arena_alloc(a->base.arena, sizeof(*out->responses));
    out->node_endpoints = rw_arena_alloc(a->base.arena, sizeof(*out->node_endpoints));
    if (!p || !out->responses || !out->node_endpoints || host.n < 0)
        return RW_E_NOMEM;
    out->responses[out->n_responses++] =
        (struct rw_fetch_response_topic){.topic = in->topics->topic,
                                         .topic_id = in->topics->topic_id,
                                         .n_partitions = 1,
                                         .partitions = p};
    if (reply->leader >= 0 && host.n > 0)
        out->node_endpoints[out->n_node_endpoints++] =
            (struct rw_fetch_response_node_endpoint){.node_id = reply->leader,
                                                     .host = host,
                                                     .port = reply->leader_at.port,
                                                     .rack = RW_STR_NULL};
    /* A sole voter has no Voters record, and its disk stands for the founding. */
    out->founding_id = rw_raft_is_alone(&q->raft) && q->raft.log.voters_end < 0
                           ? q->self->directory_id
                           : q->founding;
    out->checksum_from = q->store.checksums.start;
    rw_fetch_response_partition_init(p);
    p->error_code = reply->error;
    p->high_watermark = p->last_stable_offset = reply->committed;
    p->log_start_offset = q->raft.log.start;
    p->current_leader.leader_id = reply->leader;
    p->current_leader.leader_epoch = reply->epoch;
    p->diverging_epoch.epoch = reply->diverging.epoch;
    p->diverging_epoch.end_offset = reply->diverging.end;
    p->snapshot_id.epoch = reply->snapshot.epoch;
    p->snapshot_id.end_offset = reply->snapshot.end;
    p->records.p = (const uint8_t *)"";
    return reply->below > in->topics->partitions->fetch_offset
               ? read_records(q, a, reply->below, &p->records)
               : RW_OK;
}

void rw_quorum_reply_fetch(struct rw_quorum *q, struct rw_controller_request *a,
                           const struct rw_raft_reply *reply, int64_t hold_us)
{
    const struct rw_fetch_request *in = a->base.body;
    const int64_t offset = in->topics->partitions->fetch_offset;
    if (!reply->error && reply->diverging.end < 0 && reply->snapshot.end < 0) {
        rw_quorum_note_fetch(q, fetcher_of(in), offset);
        if (!a->until)
            q->hooks->fetched(q, fetcher_of(in).id,
                              offset < reply->committed ? offset : reply->committed);
    }
    const bool is_urgent = !reply->error && rw_quorum_confirm_by_fetch(q, a, fetcher_of(in));
    if (!hold_us || is_urgent) {
        const int rc = write_fetched(q, a, reply);
        /* Nothing would be committed, and having the longest log it would be elected again. */
        if ((rc == RW_E_IO || rc == RW_E_CORRUPT) && a->is_remote &&
            reply->below > reply->committed && offset >= reply->committed &&
            offset >= q->raft.committed)
            rw_quorum_fail(q, rc,
                           "the metadata log cannot be read for the other voters: check the disk, "
                           "and start this node again to copy from them");
        rw_controller_answer(a, rc);
        return;
    }
    a->until = hold_us;
    rw_list_push(&q->held, &a->link);
    if (hold_us < q->held_until_us)
        q->held_until_us = hold_us;
}

/* ---- FetchSnapshot ---- */

static int64_t newest_snapshot(const struct rw_quorum *q)
{
    return q->mending ? rw_mend_remains(q)->snapshot.end : q->store.snapshot;
}

bool rw_quorum_serve_snapshot(struct rw_quorum *q, struct rw_controller_request *a)
{
    const struct rw_fetch_snapshot_request *in = a->base.body;
    struct rw_fetch_snapshot_response *out = a->base.response;
    if (rw_quorum_is_stranger(q, in->cluster_id))
        out->error_code = RW_KERR_INCONSISTENT_CLUSTER_ID;
    else if (in->n_topics != 1 || in->topics->n_partitions != 1)
        out->error_code = RW_KERR_INVALID_REQUEST;
    if (out->error_code) {
        rw_controller_answer(a, RW_OK);
        return false;
    }
    const struct rw_fetch_snapshot_request_partition *p = in->topics->partitions;
    const struct rw_raft_request request = {
        .kind = RW_RAFT_FETCH_SNAPSHOT,
        .epoch = p->current_leader_epoch,
        .from = as_voter((struct rw_raft_key){in->replica_id, p->replica_directory_id}),
        .mark = {p->snapshot_id.end_offset, p->snapshot_id.epoch}};
    struct rw_raft_reply reply = {.epoch = q->raft.ballot.epoch, .leader = q->raft.leader};
    if (p->partition != 0 || !rw_str_is(in->topics->name, RW_QUORUM_TOPIC)) {
        reply.error = RW_KERR_UNKNOWN_TOPIC_OR_PARTITION;
    } else if (a->is_remote && in->replica_id != RW_QUORUM_MENDER_ID) {
        rw_quorum_step(q, (struct rw_raft_event){RW_RAFT_REQUEST, .request = &request});
        return true;
    } else if (request.mark.end == 0 || request.mark.end != newest_snapshot(q)) {
        reply.error = RW_KERR_SNAPSHOT_NOT_FOUND;
    }
    rw_quorum_reply_snapshot(q, a, &reply);
    return false;
}

static int read_piece(struct rw_quorum *q, uint64_t position, size_t max_bytes,
                      struct rw_arena *arena, struct rw_snapshot_piece *ret_piece)
{
    const struct rw_metalog *m = &q->store;
    struct rw_path path;
    if (q->mending) {
        const struct rw_buf *all = &rw_mend_remains(q)->snapshot_bytes;
        const size_t left = position < all->n ? all->n - (size_t)position : 0;
        *ret_piece = (struct rw_snapshot_piece){
            rw_slice(all->p + (all->n - left), left < max_bytes ? left : max_bytes), all->n};
        return RW_OK;
    }
    int rc = rw_snapshot_path(m->dir, (struct rw_raft_mark){m->snapshot, m->epoch}, &path);
    if (rc == RW_OK)
        rc = rw_snapshot_read(m->env, &path, position, max_bytes, arena, ret_piece);
    if (rc == RW_E_CORRUPT)
        rw_quorum_note_damage(q, 0);
    return rc;
}

static int read_snapshot(struct rw_quorum *q, size_t max_bytes, struct rw_arena *arena,
                         struct rw_fetch_snapshot_response_partition *out)
{
    struct rw_snapshot_piece piece;
    const int rc = read_piece(q, (uint64_t)out->position, max_bytes, arena, &piece);
    if (rc)
        return rc;
    out->size = (int64_t)piece.file_size;
    if (piece.bytes.n > 0)
        return copy_out(piece.bytes, arena, &out->unaligned_records);
    out->error_code = RW_KERR_POSITION_OUT_OF_RANGE;
    return RW_OK;
}

void rw_quorum_reply_snapshot(struct rw_quorum *q, struct rw_controller_request *a,
                              const struct rw_raft_reply *reply)
{
    const struct rw_fetch_snapshot_request *in = a->base.body;
    struct rw_fetch_snapshot_response *out = a->base.response;
    const struct rw_fetch_snapshot_request_partition *asked = in->topics->partitions;
    struct rw_fetch_snapshot_response_partition *p = rw_arena_alloc(a->base.arena, sizeof(*p));
    out->topics = rw_arena_alloc(a->base.arena, sizeof(*out->topics));
    if (!p || !out->topics) {
        rw_controller_answer(a, RW_E_NOMEM);
        return;
    }
    out->topics[out->n_topics++] = (struct rw_fetch_snapshot_response_topic){
        .name = in->topics->name, .n_partitions = 1, .partitions = p};
    *p = (struct rw_fetch_snapshot_response_partition){
        .index = asked->partition,
        .error_code = reply->error,
        .snapshot_id = {asked->snapshot_id.end_offset, asked->snapshot_id.epoch},
        .current_leader = {reply->leader, reply->epoch},
        .position = asked->position,
        .unaligned_records.p = (const uint8_t *)""};
    rw_controller_answer(
        a, p->error_code ? RW_OK : read_snapshot(q, piece_size(in->max_bytes), a->base.arena, p));
}
