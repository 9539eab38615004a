/* Fetch, FetchSnapshot and DescribeQuorum of the metadata log: see serve.h. */
#include "broker/quorum/serve.h"

#include "base/mem.h"
#include "wire/error.h"

#define TOPIC         "__cluster_metadata"
#define PIECE_MAX     (1 << 20) /* of an answer; a larger batch comes whole */
#define FORGET_MS     300000    /* an observer that no longer fetches */
#define OBSERVERS_MAX 4096

static bool is_other_cluster(const struct rw_quorum *q, struct rw_str cluster_id)
{
    return cluster_id.n >= 0 && !rw_str_is(cluster_id, q->self->cluster_id);
}

static int16_t check_epoch(const struct rw_quorum *q, int32_t epoch)
{
    if (epoch < 0 || epoch == q->store.leader_epoch)
        return 0;
    return epoch < q->store.leader_epoch ? RW_KERR_FENCED_LEADER_EPOCH
                                         : RW_KERR_UNKNOWN_LEADER_EPOCH;
}

static size_t piece_size(int32_t max_bytes)
{
    return max_bytes > 0 && max_bytes < PIECE_MAX ? (size_t)max_bytes : PIECE_MAX;
}

static int read_piece(struct rw_file *file, uint64_t at, size_t n, struct rw_arena *arena,
                      struct rw_wire_records *ret_records)
{
    size_t got = 0;
    uint8_t *p = rw_arena_alloc(arena, n + 1);
    int rc = !p ? (int)RW_E_NOMEM : n > 0 ? rw_file_read_at(file, at, p, n, &got) : RW_OK;
    if (rc == RW_OK && got != n)
        rc = RW_E_CORRUPT;
    if (rc == RW_OK)
        *ret_records = (struct rw_wire_records){.p = p, .n = n};
    return rc;
}

/* ---- Fetch ---- */

static int16_t check_fetch(const struct rw_quorum *q, const struct rw_fetch_request *in)
{
    static const struct rw_uuid metadata_topic = {.b[15] = 1};
    if (is_other_cluster(q, in->cluster_id))
        return RW_KERR_INCONSISTENT_CLUSTER_ID;
    if (in->n_topics != 1 || in->topics->n_partitions != 1 ||
        in->topics->partitions->partition != 0 || in->topics->partitions->fetch_offset < 0 ||
        !(rw_uuid_eq(in->topics->topic_id, metadata_topic) || rw_str_is(in->topics->topic, TOPIC)))
        return RW_KERR_INVALID_REQUEST;
    return 0;
}

/* Fills in all but records. True: the asker's log is a beginning of ours, and can go on. */
static bool place_fetch(const struct rw_quorum *q, const struct rw_fetch_request_partition *in,
                        struct rw_fetch_response_partition *out)
{
    const struct rw_metalog *m = &q->store;
    int32_t epoch = in->last_fetched_epoch;
    int64_t end = q->committed;
    rw_fetch_response_partition_init(out);
    out->high_watermark = out->last_stable_offset = q->committed;
    out->log_start_offset = rw_log_start(m->log);
    out->current_leader.leader_id = q->self->node_id;
    out->current_leader.leader_epoch = m->leader_epoch;
    out->records.p = (const uint8_t *)"";
    out->error_code = check_epoch(q, in->current_leader_epoch);
    if (out->error_code)
        return false;
    const bool is_at_snapshot = in->fetch_offset == m->snapshot && epoch == m->epoch;
    if (in->fetch_offset > 0 && epoch >= 0 && !is_at_snapshot)
        rw_log_epoch_end(m->log, in->last_fetched_epoch, &epoch, &end);
    if (m->snapshot > 0 &&
        (in->fetch_offset == 0 || in->fetch_offset < out->log_start_offset || end < 0)) {
        out->snapshot_id.end_offset = m->snapshot;
        out->snapshot_id.epoch = m->epoch;
        return false;
    }
    end = end < q->committed ? end : q->committed;
    if (epoch == in->last_fetched_epoch && in->fetch_offset <= end)
        return true;
    out->diverging_epoch.epoch = epoch > 0 ? epoch : 0;
    out->diverging_epoch.end_offset = end > 0 ? end : 0;
    return false;
}

static bool goes_on(const struct rw_quorum *q, const struct rw_fetch_request *in)
{
    struct rw_fetch_response_partition unused;
    return !check_fetch(q, in) && place_fetch(q, in->topics->partitions, &unused);
}

bool rw_quorum_has_no_news(const struct rw_quorum *q, const struct rw_fetch_request *in)
{
    return goes_on(q, in) && in->topics->partitions->fetch_offset == q->committed;
}

static int read_log(const struct rw_quorum *q, int64_t offset, size_t max_bytes,
                    struct rw_arena *arena, struct rw_wire_records *ret_records)
{
    struct rw_log_range range;
    int rc = rw_log_read(q->store.log, offset, q->committed, max_bytes, true, &range);
    if (rc)
        return rc;
    rc = read_piece(range.file, range.at, range.n, arena, ret_records);
    rw_log_range_release(&range);
    return rc;
}

int rw_quorum_fetch(const struct rw_quorum *q, const struct rw_fetch_request *in,
                    struct rw_arena *arena, struct rw_fetch_response *out)
{
    out->error_code = check_fetch(q, in);
    if (out->error_code)
        return RW_OK;
    struct rw_fetch_response_partition *p = rw_arena_alloc(arena, sizeof(*p));
    out->responses = rw_arena_alloc(arena, sizeof(*out->responses));
    out->node_endpoints = rw_arena_alloc(arena, sizeof(*out->node_endpoints));
    if (!p || !out->responses || !out->node_endpoints)
        return RW_E_NOMEM;
    out->responses[out->n_responses++] =
        (struct rw_fetch_response_topic){.topic = in->topics->topic,
                                         .topic_id = in->topics->topic_id,
                                         .n_partitions = 1,
                                         .partitions = p};
    out->node_endpoints[out->n_node_endpoints++] =
        (struct rw_fetch_response_node_endpoint){.node_id = q->self->node_id,
                                                 .host = rw_str(q->endpoint.host),
                                                 .port = q->endpoint.port,
                                                 .rack = RW_STR_NULL};
    const int64_t offset = in->topics->partitions->fetch_offset;
    if (!place_fetch(q, in->topics->partitions, p) || offset == q->committed)
        return RW_OK;
    return read_log(q, offset, piece_size(in->max_bytes), arena, &p->records);
}

/* ---- observers ---- */

/* Its row, or one that is free. NULL: there is no room, and it goes unlisted. */
static struct rw_observer *row_of(struct rw_quorum *q, int32_t id, int64_t now_ms)
{
    struct rw_observer *row = NULL;
    for (size_t i = 0; i < q->n_observers; i++) {
        if (q->observers[i].id == id)
            return &q->observers[i];
        if (now_ms - q->observers[i].fetched_ms > FORGET_MS)
            row = &q->observers[i];
    }
    if (!row && q->n_observers < OBSERVERS_MAX) {
        row = rw_array_grow(q->observers, q->n_observers, &q->cap_observers, sizeof(*row));
        if (!row)
            return NULL;
        q->observers = row;
        row += q->n_observers++;
    }
    if (row)
        *row = (struct rw_observer){.id = id, .caught_up_ms = -1};
    return row;
}

const struct rw_observer *rw_quorum_note_fetch(struct rw_quorum *q,
                                               const struct rw_fetch_request *in, int64_t now_ms)
{
    const int32_t id = in->replica_id >= 0 ? in->replica_id : in->replica_state.replica_id;
    struct rw_observer *o = id >= 0 && goes_on(q, in) ? row_of(q, id, now_ms) : NULL;
    if (!o)
        return NULL;
    o->directory = in->topics->partitions->replica_directory_id;
    o->offset = in->topics->partitions->fetch_offset;
    o->fetched_ms = now_ms;
    if (o->offset == q->committed)
        o->caught_up_ms = now_ms;
    return o;
}

bool rw_quorum_is_needed(const struct rw_quorum *q, int64_t offset, int64_t since_ms)
{
    for (size_t i = 0; i < q->n_observers; i++)
        if (q->observers[i].offset < offset && q->observers[i].fetched_ms >= since_ms)
            return true;
    return false;
}

/* ---- FetchSnapshot ---- */

static int read_snapshot(const struct rw_quorum *q, size_t max_bytes, struct rw_arena *arena,
                         struct rw_fetch_snapshot_response_partition *out)
{
    struct rw_file *file = NULL;
    uint64_t size = 0;
    int rc = rw_metalog_open_snapshot(&q->store, &file);
    if (rc == RW_OK)
        rc = file->ops->size(file, &size);
    out->size = (int64_t)size;
    if (rc == RW_OK && (out->position < 0 || out->position >= out->size)) {
        out->error_code = RW_KERR_POSITION_OUT_OF_RANGE;
    } else if (rc == RW_OK) {
        const uint64_t left = size - (uint64_t)out->position;
        rc = read_piece(file, (uint64_t)out->position, left < max_bytes ? (size_t)left : max_bytes,
                        arena, &out->unaligned_records);
    }
    rw_file_close(file);
    return rc;
}

int rw_quorum_fetch_snapshot(const struct rw_quorum *q, const struct rw_fetch_snapshot_request *in,
                             struct rw_arena *arena, struct rw_fetch_snapshot_response *out)
{
    if (is_other_cluster(q, in->cluster_id))
        out->error_code = RW_KERR_INCONSISTENT_CLUSTER_ID;
    else if (in->n_topics != 1 || in->topics->n_partitions != 1)
        out->error_code = RW_KERR_INVALID_REQUEST;
    if (out->error_code)
        return RW_OK;
    const struct rw_fetch_snapshot_request_partition *asked = in->topics->partitions;
    struct rw_fetch_snapshot_response_partition *p = rw_arena_alloc(arena, sizeof(*p));
    out->topics = rw_arena_alloc(arena, sizeof(*out->topics));
    if (!p || !out->topics)
        return RW_E_NOMEM;
    out->topics[out->n_topics++] = (struct rw_fetch_snapshot_response_topic){
        .name = in->topics->name, .n_partitions = 1, .partitions = p};
    *p = (struct rw_fetch_snapshot_response_partition){
        .index = asked->partition,
        .error_code = check_epoch(q, asked->current_leader_epoch),
        .snapshot_id = {asked->snapshot_id.end_offset, asked->snapshot_id.epoch},
        .current_leader = {q->self->node_id, q->store.leader_epoch},
        .position = asked->position,
        .unaligned_records.p = (const uint8_t *)""};
    if (asked->partition != 0 || !rw_str_is(in->topics->name, TOPIC))
        p->error_code = RW_KERR_UNKNOWN_TOPIC_OR_PARTITION;
    else if (!p->error_code && (q->store.snapshot == 0 || p->snapshot_id.epoch != q->store.epoch ||
                                p->snapshot_id.end_offset != q->store.snapshot))
        p->error_code = RW_KERR_SNAPSHOT_NOT_FOUND;
    return p->error_code ? RW_OK : read_snapshot(q, piece_size(in->max_bytes), arena, p);
}

/* ---- DescribeQuorum ---- */

static int describe_log(const struct rw_quorum *q, int64_t now_ms, struct rw_arena *arena,
                        struct rw_describe_quorum_response_partition *p)
{
    typedef struct rw_describe_quorum_response_replica_state state;
    p->current_voters = rw_arena_array(arena, 1 + q->n_observers, sizeof(state));
    if (!p->current_voters)
        return RW_E_NOMEM;
    p->leader_id = q->self->node_id;
    p->leader_epoch = q->store.leader_epoch;
    p->high_watermark = q->committed;
    p->current_voters[p->n_current_voters++] =
        (state){p->leader_id, q->self->directory_id, rw_log_end(q->store.log), now_ms, now_ms};
    p->observers = p->current_voters + 1;
    for (size_t i = 0; i < q->n_observers; i++) {
        const struct rw_observer *o = &q->observers[i];
        if (o->id != p->leader_id && now_ms - o->fetched_ms <= FORGET_MS)
            p->observers[p->n_observers++] =
                (state){o->id, o->directory, o->offset, o->fetched_ms, o->caught_up_ms};
    }
    return RW_OK;
}

static int describe_topic(const struct rw_quorum *q,
                          const struct rw_describe_quorum_request_topic *in, int64_t now_ms,
                          struct rw_arena *arena, struct rw_describe_quorum_response_topic *out)
{
    out->topic_name = in->topic_name;
    out->partitions = rw_arena_array(arena, (size_t)in->n_partitions + 1, sizeof(*out->partitions));
    int rc = out->partitions ? RW_OK : RW_E_NOMEM;
    for (int32_t i = 0; rc == RW_OK && i < in->n_partitions; i++) {
        struct rw_describe_quorum_response_partition *p = &out->partitions[out->n_partitions++];
        rw_describe_quorum_response_partition_init(p);
        p->partition_index = in->partitions[i].partition_index;
        if (p->partition_index == 0 && rw_str_is(in->topic_name, TOPIC)) {
            rc = describe_log(q, now_ms, arena, p);
        } else {
            p->error_code = RW_KERR_UNKNOWN_TOPIC_OR_PARTITION;
            p->error_message = RW_STR_LIT("Only " TOPIC "-0 has a quorum");
        }
    }
    return rc;
}

int rw_quorum_describe(const struct rw_quorum *q, const struct rw_describe_quorum_request *in,
                       int64_t now_ms, struct rw_arena *arena,
                       struct rw_describe_quorum_response *out)
{
    struct rw_describe_quorum_response_listener *l = rw_arena_alloc(arena, sizeof(*l));
    out->nodes = rw_arena_alloc(arena, sizeof(*out->nodes));
    out->topics = rw_arena_array(arena, (size_t)in->n_topics + 1, sizeof(*out->topics));
    if (!l || !out->nodes || !out->topics)
        return RW_E_NOMEM;
    *l = (struct rw_describe_quorum_response_listener){
        rw_str(q->endpoint.name), rw_str(q->endpoint.host), (uint16_t)q->endpoint.port};
    out->nodes[out->n_nodes++] = (struct rw_describe_quorum_response_node){
        .node_id = q->self->node_id, .n_listeners = 1, .listeners = l};
    int rc = RW_OK;
    for (int32_t i = 0; rc == RW_OK && i < in->n_topics; i++)
        rc = describe_topic(q, &in->topics[i], now_ms, arena, &out->topics[out->n_topics++]);
    return rc;
}
