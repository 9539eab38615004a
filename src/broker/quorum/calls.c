/*
 * The machine's requests as Kafka's, and their answers as its replies. A fetch may wait at the
 * leader, so it has a connection of its own; each voter has one for the rest.
 */
#include "base/mem.h"
#include "broker/quorum/quorum_private.h"

enum { WARN_EVERY_US = 10000000 };
enum { WIRE_FETCH, WIRE_UPDATE, WIRE_FIRST_VOTER };

#define TOPIC RW_STR_LIT(RW_QUORUM_TOPIC)

static void call_ended(struct rw_node_request *call);

static void send_as(struct rw_quorum_call *c, struct rw_peer *wire, int16_t api_key,
                    int16_t version, const void *request)
{
    c->call.base.api_key = api_key;
    c->call.base.version = version;
    c->call.base.body = request;
    rw_peer_call(wire, &c->call);
}

static struct rw_str cluster_of(const struct rw_quorum_call *c)
{
    return rw_str(c->quorum->self->cluster_id);
}

/* ---- requests; the versions are those of Kafka 4.0 ---- */

static void send_vote(struct rw_quorum_call *c, struct rw_peer *wire,
                      const struct rw_raft_request *r)
{
    struct rw_vote_request_partition p = {.replica_epoch = r->epoch,
                                          .replica_id = r->from.key.id,
                                          .replica_directory_id = r->from.key.directory,
                                          .voter_directory_id = r->to.directory,
                                          .last_offset_epoch = r->mark.epoch,
                                          .last_offset = r->mark.end,
                                          .pre_vote = r->is_pre_vote};
    struct rw_vote_request_topic t = {.topic_name = TOPIC, .n_partitions = 1, .partitions = &p};
    const struct rw_vote_request m = {.cluster_id = cluster_of(c),
                                      .founding_id = c->quorum->founding,
                                      .voter_id = r->to.id,
                                      .n_topics = 1,
                                      .topics = &t};
    send_as(c, wire, RW_API_VOTE, 2, &m);
}

static void send_begin(struct rw_quorum_call *c, struct rw_peer *wire,
                       const struct rw_raft_request *r)
{
    const struct rw_raft_address *at = &r->from.at, *also = &r->from.also;
    struct rw_begin_quorum_epoch_request_endpoint e[] = {
        {rw_str(at->listener), rw_str(at->host), at->port},
        {rw_str(also->listener), rw_str(also->host), also->port}};
    struct rw_begin_quorum_epoch_request_partition p = {.voter_directory_id = r->to.directory,
                                                        .leader_id = r->from.key.id,
                                                        .leader_epoch = r->epoch};
    struct rw_begin_quorum_epoch_request_topic t = {
        .topic_name = TOPIC, .n_partitions = 1, .partitions = &p};
    const struct rw_begin_quorum_epoch_request m = {.cluster_id = cluster_of(c),
                                                    .founding_id = c->quorum->founding,
                                                    .voter_id = r->to.id,
                                                    .n_topics = 1,
                                                    .topics = &t,
                                                    .n_leader_endpoints =
                                                        rw_quorum_addresses(&r->from),
                                                    .leader_endpoints = e};
    send_as(c, wire, RW_API_BEGIN_QUORUM_EPOCH, 1, &m);
}

static void send_end(struct rw_quorum_call *c, struct rw_peer *wire,
                     const struct rw_raft_request *r)
{
    const struct rw_raft_address *at = &r->from.at, *also = &r->from.also;
    struct rw_end_quorum_epoch_request_endpoint e[] = {
        {rw_str(at->listener), rw_str(at->host), at->port},
        {rw_str(also->listener), rw_str(also->host), also->port}};
    struct rw_end_quorum_epoch_request_candidate next[RW_RAFT_VOTERS_MAX];
    for (size_t i = 0; i < r->n_successors; i++)
        next[i] = (struct rw_end_quorum_epoch_request_candidate){r->successors[i].id,
                                                                 r->successors[i].directory};
    struct rw_end_quorum_epoch_request_partition p = {.leader_id = r->from.key.id,
                                                      .leader_epoch = r->epoch,
                                                      .n_preferred_candidates =
                                                          (int32_t)r->n_successors,
                                                      .preferred_candidates = next};
    struct rw_end_quorum_epoch_request_topic t = {
        .topic_name = TOPIC, .n_partitions = 1, .partitions = &p};
    const struct rw_end_quorum_epoch_request m = {.cluster_id = cluster_of(c),
                                                  .founding_id = c->quorum->founding,
                                                  .n_topics = 1,
                                                  .topics = &t,
                                                  .n_leader_endpoints =
                                                      rw_quorum_addresses(&r->from),
                                                  .leader_endpoints = e};
    send_as(c, wire, RW_API_END_QUORUM_EPOCH, 1, &m);
}

static void send_fetch(struct rw_quorum_call *c, struct rw_peer *wire,
                       const struct rw_raft_request *r)
{
    struct rw_fetch_request_partition p;
    struct rw_fetch_request_topic t = {.topic_id.b[15] = 1, .n_partitions = 1, .partitions = &p};
    struct rw_fetch_request m;
    rw_fetch_request_init(&m);
    rw_fetch_request_partition_init(&p);
    m.cluster_id = cluster_of(c);
    m.founding_id = c->quorum->founding;
    m.is_new = r->is_new;
    rw_quorum_sum_up(c->quorum, r->mark.end, &m);
    m.replica_state.replica_id = r->from.key.id;
    m.max_wait_ms = (int32_t)(r->wait_us / 1000);
    m.max_bytes = p.partition_max_bytes = rw_piece_bytes(c->quorum->piece);
    m.n_topics = 1;
    m.topics = &t;
    p.current_leader_epoch = r->epoch;
    p.fetch_offset = c->offset = r->mark.end;
    p.last_fetched_epoch = r->mark.epoch;
    p.replica_directory_id = r->from.key.directory;
    send_as(c, wire, RW_API_FETCH, 17, &m);
}

static void send_fetch_snapshot(struct rw_quorum_call *c, struct rw_peer *wire,
                                const struct rw_raft_request *r)
{
    struct rw_fetch_snapshot_request_partition p = {.current_leader_epoch = r->epoch,
                                                    .snapshot_id = {r->mark.end, r->mark.epoch},
                                                    .position = r->position,
                                                    .replica_directory_id = r->from.key.directory};
    struct rw_fetch_snapshot_request_topic t = {.name = TOPIC, .n_partitions = 1, .partitions = &p};
    const struct rw_fetch_snapshot_request m = {.cluster_id = cluster_of(c),
                                                .replica_id = r->from.key.id,
                                                .max_bytes = rw_piece_bytes(c->quorum->piece),
                                                .n_topics = 1,
                                                .topics = &t};
    c->offset = r->position;
    send_as(c, wire, RW_API_FETCH_SNAPSHOT, 1, &m);
}

static void send_update(struct rw_quorum_call *c, struct rw_peer *wire,
                        const struct rw_raft_request *r)
{
    const struct rw_raft_address *at = &r->from.at, *also = &r->from.also;
    struct rw_update_raft_voter_request_listener l[] = {
        {rw_str(at->listener), rw_str(at->host), at->port},
        {rw_str(also->listener), rw_str(also->host), also->port}};
    const struct rw_update_raft_voter_request m = {.cluster_id = cluster_of(c),
                                                   .current_leader_epoch = r->epoch,
                                                   .voter_id = r->from.key.id,
                                                   .voter_directory_id = r->from.key.directory,
                                                   .n_listeners = rw_quorum_addresses(&r->from),
                                                   .listeners = l,
                                                   .k_raft_version_feature = {0, 1}};
    send_as(c, wire, RW_API_UPDATE_RAFT_VOTER, 0, &m);
}

static size_t place_of(const struct rw_quorum *q, int32_t id)
{
    const struct rw_raft_voter *v = rw_raft_voter_of(&q->raft.log.voters, id);
    return v ? (size_t)(v - q->raft.log.voters.items) : 0;
}

/* -1: controller.quorum.voters does not name it. */
static int place_in_settings(const struct rw_quorum *q, int32_t id)
{
    const struct rw_broker_config *b = rw_config_broker(q->broker->config);
    for (size_t i = 0; id >= 0 && i < b->n_voters && i < RW_RAFT_VOTERS_MAX; i++)
        if (b->voters[i].id == id)
            return (int)i;
    return -1;
}

/* When most voters have moved at once, no leader can write their new addresses into the log. */
bool rw_quorum_take_detour(const struct rw_quorum *q, int32_t id, struct rw_raft_address *at)
{
    const int place = place_in_settings(q, id);
    if (place < 0 || !(q->detours >> place & 1))
        return false;
    const struct rw_voter *v = &rw_config_broker(q->broker->config)->voters[place];
    rw_quorum_choose_address(at, at->listener, rw_str(at->listener), rw_str(v->host), v->port);
    return true;
}

static void try_other_address(struct rw_quorum *q, const struct rw_quorum_call *failed)
{
    const int place = place_in_settings(q, failed->to.key.id);
    if (place >= 0)
        q->detours = failed->is_detour ? q->detours & ~(1u << place) : q->detours | 1u << place;
}

static struct rw_peer *wire_for(struct rw_quorum *q, enum rw_raft_kind kind,
                                const struct rw_raft_voter *to)
{
    struct rw_peer **wire =
        &q->wires[kind == RW_RAFT_UPDATE_VOTER ? WIRE_UPDATE
                  : kind >= RW_RAFT_FETCH      ? WIRE_FETCH
                                               : WIRE_FIRST_VOTER + place_of(q, to->key.id)];
    if (!*wire)
        *wire = rw_peer_new_to_controller(q->shard, "quorum");
    if (*wire)
        rw_peer_aim(*wire, to->at.host, to->at.port);
    return *wire;
}

bool rw_quorum_call(struct rw_quorum *q, const struct rw_raft_action *a)
{
    static void (*const senders[])(struct rw_quorum_call *, struct rw_peer *,
                                   const struct rw_raft_request *) = {
        [RW_RAFT_VOTE] = send_vote,
        [RW_RAFT_BEGIN_EPOCH] = send_begin,
        [RW_RAFT_END_EPOCH] = send_end,
        [RW_RAFT_FETCH] = send_fetch,
        [RW_RAFT_FETCH_SNAPSHOT] = send_fetch_snapshot,
        [RW_RAFT_UPDATE_VOTER] = send_update};
    struct rw_raft_voter to = a->to;
    const bool is_detour = rw_quorum_take_detour(q, to.key.id, &to.at);
    struct rw_peer *wire = wire_for(q, a->request.kind, &to);
    struct rw_quorum_call *c = wire ? rw_alloc(sizeof(*c)) : NULL;
    if (!c)
        return false;
    *c = (struct rw_quorum_call){
        .quorum = q,
        .call = {.base = {.arena = &c->arena, .timeout_us = a->timeout_us, .done = call_ended}},
        .to = to,
        .is_detour = is_detour,
        .number = a->number,
        .sent_us = rw_shard_now_us(q->shard),
        .reply = {.diverging = RW_RAFT_NO_MARK, .snapshot = RW_RAFT_NO_MARK, .committed = -1}};
    rw_arena_init(&c->arena, 0);
    rw_list_push(&q->calls, &c->link);
    senders[a->request.kind](c, wire, &a->request);
    return true;
}

/* ---- replies: each returns the error of the whole answer ---- */

static void note_leader(struct rw_quorum_call *c, int16_t error, int32_t epoch, int32_t leader)
{
    c->has_reply = true;
    c->reply.error = error;
    c->reply.epoch = epoch;
    c->reply.leader = leader;
}

static void note_endpoint(struct rw_quorum_call *c, int32_t id, struct rw_str host, int32_t port)
{
    const char *listener = rw_quorum_listener(c->quorum);
    if (id == c->reply.leader)
        rw_quorum_choose_address(&c->reply.leader_at, listener, rw_str(listener), host, port);
}

static int16_t read_vote(struct rw_quorum_call *c, const struct rw_vote_response *m)
{
    if (m->error_code || m->n_topics != 1 || m->topics->n_partitions != 1)
        return m->error_code;
    const struct rw_vote_response_partition *p = m->topics->partitions;
    note_leader(c, p->error_code, p->leader_epoch, p->leader_id);
    c->reply.is_granted = p->vote_granted;
    c->reply.directory = p->directory_id;
    c->reply.knows_records = p->knows_records;
    c->reply.is_empty = p->is_empty;
    for (int32_t i = 0; i < m->n_node_endpoints; i++)
        note_endpoint(c, m->node_endpoints[i].node_id, m->node_endpoints[i].host,
                      m->node_endpoints[i].port);
    return 0;
}

static int16_t read_begin(struct rw_quorum_call *c, const struct rw_begin_quorum_epoch_response *m)
{
    if (m->error_code || m->n_topics != 1 || m->topics->n_partitions != 1)
        return m->error_code;
    const struct rw_begin_quorum_epoch_response_partition *p = m->topics->partitions;
    note_leader(c, p->error_code, p->leader_epoch, p->leader_id);
    for (int32_t i = 0; i < m->n_node_endpoints; i++)
        note_endpoint(c, m->node_endpoints[i].node_id, m->node_endpoints[i].host,
                      m->node_endpoints[i].port);
    return 0;
}

static struct rw_slice bytes_of(struct rw_wire_records records)
{
    return rw_slice(records.p, records.p ? records.n : 0);
}

static int16_t read_fetch(struct rw_quorum_call *c, const struct rw_fetch_response *m)
{
    if (m->error_code || m->n_responses != 1 || m->responses->n_partitions != 1)
        return m->error_code;
    const struct rw_fetch_response_partition *p = m->responses->partitions;
    note_leader(c, p->error_code, p->current_leader.leader_epoch, p->current_leader.leader_id);
    if (!p->error_code) /* else the sender may not be the leader */
        c->quorum->fork.leader_start = m->checksum_from;
    c->bytes = bytes_of(p->records);
    c->reply.below = c->offset + (c->bytes.n > 0);
    c->reply.committed = p->high_watermark;
    if (p->diverging_epoch.epoch >= 0)
        c->reply.diverging =
            (struct rw_raft_mark){p->diverging_epoch.end_offset, p->diverging_epoch.epoch};
    if (p->snapshot_id.epoch >= 0)
        c->reply.snapshot = (struct rw_raft_mark){p->snapshot_id.end_offset, p->snapshot_id.epoch};
    for (int32_t i = 0; i < m->n_node_endpoints; i++)
        note_endpoint(c, m->node_endpoints[i].node_id, m->node_endpoints[i].host,
                      m->node_endpoints[i].port);
    return 0;
}

static int16_t read_snapshot(struct rw_quorum_call *c, const struct rw_fetch_snapshot_response *m)
{
    if (m->error_code || m->n_topics != 1 || m->topics->n_partitions != 1)
        return m->error_code;
    const struct rw_fetch_snapshot_response_partition *p = m->topics->partitions;
    note_leader(c, p->error_code, p->current_leader.leader_epoch, p->current_leader.leader_id);
    c->bytes = bytes_of(p->unaligned_records);
    c->reply.position = p->position == c->offset ? c->offset + (int64_t)c->bytes.n : -1;
    c->reply.size = p->size;
    return 0;
}

static int16_t read_reply(struct rw_quorum_call *c)
{
    switch (c->call.base.api_key) {
    case RW_API_VOTE:
        return read_vote(c, c->call.base.response);
    case RW_API_BEGIN_QUORUM_EPOCH:
        return read_begin(c, c->call.base.response);
    case RW_API_FETCH:
        return read_fetch(c, c->call.base.response);
    case RW_API_FETCH_SNAPSHOT:
        return read_snapshot(c, c->call.base.response);
    default:
        return 0;
    }
}

/* One stranger among the voters is at fault itself; if most are, this node is. */
static void note_stranger(struct rw_quorum *q, const struct rw_raft_voter *who, int16_t error)
{
    const bool is_stranger =
        error == RW_KERR_INCONSISTENT_CLUSTER_ID || error == RW_KERR_INCONSISTENT_VOTER_SET;
    const struct rw_raft_voters *voters = &q->raft.log.voters;
    const uint32_t bit = who->key.id >= 0 ? 1u << place_of(q, who->key.id) : 0;
    q->strangers = is_stranger ? q->strangers | bit : q->strangers & ~bit;
    if (!is_stranger ||
        (voters->n > 0 && (size_t)__builtin_popcount(q->strangers) < rw_raft_majority(voters)))
        return;
    if (error == RW_KERR_INCONSISTENT_VOTER_SET)
        rw_quorum_fail_as_other_founding(q, &who->at);
    else
        rw_quorum_fail(q, RW_E_INVAL,
                       "the controller at %s:%d belongs to another cluster than %s, which %s is "
                       "for: name the right controllers, or set their cluster.id and start with an "
                       "empty directory",
                       who->at.host, who->at.port, q->self->cluster_id,
                       rw_config_broker(q->broker->config)->log_dirs);
}

static void warn_of_silence(struct rw_quorum *q, const struct rw_quorum_call *c, int16_t error)
{
    const int64_t now_us = rw_shard_now_us(q->shard);
    if (q->raft.leader >= 0 || !q->warned_us)
        q->warned_us = now_us;
    if ((!error && !c->call.base.code) || now_us - q->warned_us < WARN_EVERY_US)
        return;
    q->warned_us = now_us;
    rw_diag(q->broker->env->diag, RW_WARN, "quorum",
            error == RW_KERR_INCONSISTENT_VOTER_SET
                ? "a voter has founded the cluster anew: empty either its folder or this node's"
                : "the quorum has no leader: most of its voters must be up and reach each other",
            rw_kv_str("host", c->to.at.host), rw_kv_int("port", c->to.at.port),
            rw_kv_str("error", error ? rw_kerr_name(error) : rw_code_text(c->call.base.code)));
}

static void call_ended(struct rw_node_request *call)
{
    struct rw_quorum_call *c = RW_CONTAINER(call, struct rw_quorum_call, call.base);
    struct rw_quorum *q = c->quorum;
    const int16_t error = (int16_t)(call->code ? 0 : read_reply(c));
    if (call->api_key == RW_API_FETCH || call->api_key == RW_API_FETCH_SNAPSHOT)
        rw_piece_took(&q->piece, call, rw_shard_now_us(q->shard) - c->sent_us,
                      q->raft.settings.fetch_timeout_us);
    if (call->code == RW_OK)
        note_stranger(q, &c->to, error);
    if (call->code || error)
        try_other_address(q, c);
    rw_quorum_note_fork(q, c, error);
    warn_of_silence(q, c, error);
    rw_list_remove(&c->link);
    rw_list_push(&q->replies, &c->link);
    rw_quorum_run(q);
}

void rw_quorum_call_free(struct rw_quorum_call *c)
{
    if (c)
        rw_arena_deinit(&c->arena);
    rw_free(c);
}

void rw_quorum_calls_end(struct rw_quorum *q)
{
    for (size_t i = 0; i < RW_COUNT(q->wires); i++) {
        rw_peer_free(q->wires[i]);
        q->wires[i] = NULL;
    }
    rw_list_push_all(&q->calls, &q->replies);
    for (struct rw_link *it; (it = rw_list_pop(&q->calls));)
        rw_quorum_call_free(RW_CONTAINER(it, struct rw_quorum_call, link));
    rw_quorum_call_free(q->replied);
    q->replied = NULL;
}
