/*
 * What the controller's listener serves. Requests go to the controller as they are, or out of an
 * Envelope (KIP-590). When it cannot answer, the connection is closed, and the asker tries again.
 */
#include "broker/api/api.h"
#include "broker/api/safeguards.h"
#include "broker/api/troubles.h"
#include "broker/authorization/rights.h"
#include "base/mem.h"
#include "broker/connection/conn.h"
#include "broker/controller/controller.h"
#include "wire/error.h"

struct call {
    struct rw_controller_request ask;
    struct rw_request *req;
};

static void hang_up(struct rw_request *req)
{
    req->close_after = true;
    rw_request_done(req);
}

static void ask_controller(struct rw_request *req, const struct rw_request_header *header,
                           const void *in, void *out, void (*done)(struct rw_node_request *))
{
    const struct rw_broker_config *config = rw_config_broker(req->shard->broker->config);
    struct call *c = rw_arena_alloc(&req->arena, sizeof(*c));
    if (!c) {
        hang_up(req);
        return;
    }
    *c = (struct call){.ask = {.base = {header->api_key, header->api_version, in, &req->arena,
                                        .done = done, .response = out},
                               .listener = config->listeners[rw_conn_listener(req->conn)].name,
                               .is_remote = true},
                       .req = req};
    rw_request_parks(req);
    rw_controller_ask(req->shard, &c->ask);
}

static void answered(struct rw_node_request *a)
{
    struct rw_request *req = RW_CONTAINER(a, struct call, ask.base)->req;
    req->close_after = a->code && !(a->code == RW_E_AGAIN &&
                                    rw_controller_refuse(req->api, req->header.api_version,
                                                         req->out, &req->arena));
    rw_request_done(req);
}

static void handle_directly(struct rw_request *req)
{
    if (!rw_safeguards_pass(req))
        rw_request_done(req);
    else
        ask_controller(req, &req->header, req->in, req->out, answered);
}

/* A controller with a trouble may not answer, so the question for those does not go to it. */
static void handle_describe_cluster(struct rw_request *req)
{
    const struct rw_describe_cluster_request *in = req->in;
    if (in->include_report)
        rw_api_answer_with_report(req);
    else if (in->include_troubles && !in->include_controllers_troubles)
        rw_api_answer_with_troubles(req);
    else
        handle_directly(req);
}

/* ---- heartbeats: the controller hears when their connection closes ---- */

struct heartbeats {
    struct rw_conn_watch watch;
    struct rw_msg msg;
    int32_t broker_id;
};

static void tell_controller(struct rw_shard *zero, struct rw_msg *m)
{
    struct heartbeats *h = RW_CONTAINER(m, struct heartbeats, msg);
    rw_controller_suspect(zero, h->broker_id);
    rw_free(h);
}

static void heartbeats_ended(struct rw_shard *s, struct rw_conn_watch *w)
{
    rw_shard_send(s->broker->shards[0], &RW_CONTAINER(w, struct heartbeats, watch)->msg);
}

static void handle_heartbeat(struct rw_request *req)
{
    const struct rw_broker_heartbeat_request *in = req->in;
    struct heartbeats *h = req->conn->watches ? NULL : rw_alloc(sizeof(*h));
    if (h) {
        *h = (struct heartbeats){.watch.closed = heartbeats_ended,
                                 .msg.run = tell_controller,
                                 .broker_id = in->broker_id};
        req->conn->watches = &h->watch;
    }
    handle_directly(req);
}

/* ---- Envelope ---- */

/* In req->state. */
struct opened {
    struct rw_wrapped inner;
    struct rw_principal client;
};

/* NULL: it is nothing that a broker passes on for a client. */
static const struct rw_handler_row *row_for_administrators(const struct rw_api *api)
{
    for (const struct rw_handler_row *row = rw_controller_handlers; api && row->handle; row++)
        if (row->api_key == api->key &&
            (row->handle == handle_directly || row->handle == handle_describe_cluster) &&
            row->needs != rw_needs_cluster_action)
            return row;
    return NULL;
}

static void seal_envelope(struct rw_request *req)
{
    struct rw_wrapped *inner = &((struct opened *)req->state)->inner;
    struct rw_envelope_response *out = req->out;
    struct rw_writer w;
    rw_wrapped_finish(req, inner);
    if (req->close_after) {
        rw_request_done(req);
        return;
    }
    rw_writer_init(&w);
    rw_response_header_write(&w, inner->api, inner->header.api_version,
                             inner->header.correlation_id);
    inner->api->response_write(&w, inner->header.api_version, inner->out);
    uint8_t *p = rw_writer_failed(&w) ? NULL : rw_arena_alloc(&req->arena, w.buf.n);
    if (p)
        out->response_data = rw_slice(memcpy(p, w.buf.p, w.buf.n), w.buf.n);
    rw_writer_deinit(&w);
    req->close_after = !p;
    rw_request_done(req);
}

static void envelope_answered(struct rw_node_request *a)
{
    struct rw_request *req = RW_CONTAINER(a, struct call, ask.base)->req;
    if (a->code == RW_E_AGAIN) {
        answered(a);
        return;
    }
    req->close_after = a->code != RW_OK;
    seal_envelope(req);
}

/* Returns Kafka's error for the envelope. */
static int16_t open_envelope(struct rw_request *req, struct opened *o)
{
    const struct rw_envelope_request *in = req->in;
    struct rw_wrapped *inner = &o->inner;
    struct rw_reader r;
    rw_reader_init(&r, in->request_data.p, in->request_data.n, &req->arena);
    inner->api =
        rw_request_header_read(&r, &inner->header) ? NULL : rw_api_find(inner->header.api_key);
    inner->principal = &o->client;
    if (!row_for_administrators(inner->api))
        return RW_KERR_INVALID_REQUEST;
    if (!rw_envelope_client(req, &o->client))
        return RW_KERR_PRINCIPAL_DESERIALIZATION_FAILURE;
    inner->in = rw_arena_alloc(&req->arena, inner->api->request_size);
    inner->out = rw_arena_alloc(&req->arena, inner->api->response_size);
    const int rc = inner->in && inner->out
                       ? inner->api->request_read(&r, inner->header.api_version, inner->in)
                       : (int)RW_E_NOMEM;
    req->close_after = rc == RW_E_NOMEM;
    if (rc == RW_E_UNSUPPORTED)
        return RW_KERR_UNSUPPORTED_VERSION;
    return rc ? RW_KERR_INVALID_REQUEST : RW_KERR_NONE;
}

static void handle_envelope(struct rw_request *req)
{
    struct rw_envelope_response *out = req->out;
    struct opened *o = req->state = rw_arena_zalloc(&req->arena, sizeof(*o));
    if (!o) {
        hang_up(req);
        return;
    }
    out->error_code = open_envelope(req, o);
    if (out->error_code)
        rw_request_done(req);
    else if (rw_wrapped_check(req, &o->inner, row_for_administrators(o->inner.api)->needs))
        ask_controller(req, &o->inner.header, o->inner.in, o->inner.out, envelope_answered);
    else
        seal_envelope(req);
}

/* In the order of their keys. */
const struct rw_handler_row rw_controller_handlers[] = {
    {RW_API_FETCH, handle_directly, false, rw_needs_cluster_action},
    {RW_API_SASL_HANDSHAKE, rw_handle_sasl_handshake, false, rw_needs_nothing},
    {RW_API_API_VERSIONS, rw_handle_api_versions, false, rw_needs_nothing},
    {RW_API_CREATE_TOPICS, handle_directly, false, rw_needs_for_create_topics},
    {RW_API_DELETE_TOPICS, handle_directly, false, rw_needs_for_delete_topics},
    {RW_API_DESCRIBE_ACLS, rw_handle_describe_acls, false, rw_needs_right_on_cluster},
    {RW_API_CREATE_ACLS, handle_directly, false, rw_needs_right_on_cluster},
    {RW_API_DELETE_ACLS, handle_directly, false, rw_needs_right_on_cluster},
    {RW_API_ALTER_CONFIGS, handle_directly, false, rw_needs_for_alter_configs},
    {RW_API_SASL_AUTHENTICATE, rw_handle_sasl_authenticate, false, rw_needs_nothing},
    {RW_API_CREATE_PARTITIONS, handle_directly, false, rw_needs_for_create_partitions},
    {RW_API_ELECT_LEADERS, handle_directly, false, rw_needs_right_on_cluster},
    {RW_API_INCREMENTAL_ALTER_CONFIGS, handle_directly, false,
     rw_needs_for_incremental_alter_configs},
    {RW_API_ALTER_PARTITION_REASSIGNMENTS, handle_directly, false, rw_needs_right_on_cluster},
    {RW_API_LIST_PARTITION_REASSIGNMENTS, handle_directly, false, rw_needs_right_on_cluster},
    {RW_API_ALTER_CLIENT_QUOTAS, handle_directly, false, rw_needs_right_on_cluster},
    {RW_API_ALTER_USER_SCRAM_CREDENTIALS, handle_directly, false, rw_needs_right_on_cluster},
    {RW_API_VOTE, handle_directly, false, rw_needs_cluster_action},
    {RW_API_BEGIN_QUORUM_EPOCH, handle_directly, false, rw_needs_cluster_action},
    {RW_API_END_QUORUM_EPOCH, handle_directly, false, rw_needs_cluster_action},
    {RW_API_DESCRIBE_QUORUM, handle_directly, false, rw_needs_right_on_cluster},
    {RW_API_ALTER_PARTITION, handle_directly, false, rw_needs_cluster_action},
    {RW_API_UPDATE_FEATURES, handle_directly, false, rw_needs_right_on_cluster},
    {RW_API_ENVELOPE, handle_envelope, false, rw_needs_cluster_action},
    {RW_API_FETCH_SNAPSHOT, handle_directly, false, rw_needs_cluster_action},
    {RW_API_DESCRIBE_CLUSTER, handle_describe_cluster, false, rw_needs_right_on_cluster},
    {RW_API_BROKER_REGISTRATION, handle_directly, false, rw_needs_cluster_action},
    {RW_API_BROKER_HEARTBEAT, handle_heartbeat, false, rw_needs_cluster_action},
    {RW_API_UNREGISTER_BROKER, handle_directly, false, rw_needs_right_on_cluster},
    {RW_API_ALLOCATE_PRODUCER_IDS, handle_directly, false, rw_needs_cluster_action},
    {RW_API_CONTROLLER_REGISTRATION, handle_directly, false, rw_needs_cluster_action},
    {RW_API_ASSIGN_REPLICAS_TO_DIRS, handle_directly, false, rw_needs_cluster_action},
    {RW_API_ADD_RAFT_VOTER, handle_directly, false, rw_needs_right_on_cluster},
    {RW_API_REMOVE_RAFT_VOTER, handle_directly, false, rw_needs_right_on_cluster},
    {RW_API_UPDATE_RAFT_VOTER, handle_directly, false, rw_needs_cluster_action},
    {RW_API_UNDELETE_TOPIC, handle_directly, false, rw_needs_for_undelete_topic},
    {0},
};
