/*
 * Decodes a frame, calls its handler, and encodes the answers in request order.
 *
 * Refusals, as Kafka does it: ApiVersions in an unknown version is answered in version 0 with
 * UNSUPPORTED_VERSION (KIP-511), so that the client can choose again; any other unknown API or
 * version closes the connection, and so does a body that does not decode. Each leaves a line in the
 * log.
 */
#include "broker/connection/party.h"

#include <string.h>
#include "base/assert.h"
#include "base/bytes.h"
#include "broker/connection/login.h"
#include "broker/metrics/metrics.h"
#include "wire/error.h"
#include "wire/messages.h"

#define API_VERSIONS 18

/* ---- in ---- */

static const struct rw_handler_row *find_row(const struct rw_handler_row *rows, int16_t key)
{
    for (; rows && rows->handle; rows++)
        if (rows->api_key == key)
            return rows;
    return NULL;
}

const struct rw_handler_row *rw_pipeline_handler(const struct rw_shard *s,
                                                 enum rw_listener_kind kind, int16_t key)
{
    const struct rw_service *service = s->broker->service;
    if (kind == RW_LISTENER_CONTROLLER)
        return find_row(service->controller_handlers, key);
    if (key >= 0 && key < RW_API_KEYS_MAX && s->conns->handlers[key])
        return s->conns->handlers[key];
    const struct rw_handler_row *own =
        key >= RW_API_KEYS_MAX ? find_row(service->handlers, key) : NULL;
    return own || kind != RW_LISTENER_BROKERS ? own : find_row(service->broker_handlers, key);
}

/* What the operator can do about a request that closed its connection. */
static const char *advice(const struct rw_conn *c, const struct rw_request_header *h)
{
    const struct rw_api *api = rw_api_find(h->api_key);
    if (!api)
        return "the client is much newer than this broker, or does not speak Kafka's protocol";
    const struct rw_service *service = c->shard->broker->service;
    bool is_served = rw_pipeline_handler(c->shard, c->kind, h->api_key) != NULL;
    if (!is_served && c->kind == RW_LISTENER_CONTROLLER)
        return "this is the controller's listener: give the client the address of a broker's";
    if (!is_served && find_row(service->broker_handlers, h->api_key))
        return "it is served only to the other brokers of a cluster";
    if (!is_served && find_row(service->controller_handlers, h->api_key))
        return "only the controller's listener serves it: see controller.quorum.voters";
    if (!is_served)
        return "this version of Rollway does not serve it, and the client did not ask "
               "(ApiVersions)";
    if (h->api_version < api->min)
        return "the client is older than Kafka 2.1, or set to speak to an older broker: update it";
    if (h->api_version > api->max)
        return "the client is newer than this broker and did not ask what it serves (ApiVersions)";
    return "the client breaks the protocol: update it";
}

static bool refuse_request(struct rw_conn *c, const char *why, const struct rw_request_header *h)
{
    rw_metric_add(c->shard->metrics, RW_METRIC_BAD_FRAMES, 1);
    rw_conn_refused(c, &(struct rw_refusal){why, advice(c, h), h->api_key, h->api_version});
    rw_conn_abort(c, NULL);
    return false;
}

static void remember_client(struct rw_conn *c, struct rw_str id)
{
    size_t n = id.n > 0 ? (size_t)id.n : 0;
    if (n >= sizeof(c->client_id))
        n = sizeof(c->client_id) - 1;
    if (n && memcmp(c->client_id, id.p, n))
        memcpy(c->client_id, id.p, n);
    c->client_id[n] = 0;
}

/* Header and body. NULL: everything is decoded; otherwise why not. */
static const char *decode_request(struct rw_call *call, const uint8_t *frame, size_t n)
{
    struct rw_request *req = &call->req;
    struct rw_reader r;
    rw_reader_init(&r, frame, n, &req->arena);
    if (n < 8) {
        req->header.api_key = req->header.api_version = -1;
        return "closed: a request too short for its header";
    }
    int code = rw_request_header_read(&r, &req->header);
    if (code) { /* what it asks for is said all the same */
        req->header.api_key = (int16_t)rw_load_be16(frame);
        req->header.api_version = (int16_t)rw_load_be16(frame + 2);
    }
    req->api = rw_api_find(req->header.api_key);
    call->handler = rw_pipeline_handler(req->conn->shard, req->conn->kind, req->header.api_key);
    if (!call->handler && !code && rw_party_is_claimed(req)) /* these all need a node's rights */
        call->handler = rw_pipeline_handler(req->shard, RW_LISTENER_BROKERS, req->header.api_key);
    if (!req->api || !call->handler)
        return req->api ? "closed: a request that is not served" : "closed: unknown API";
    int16_t version = req->header.api_version;
    if (version < req->api->min || version > req->api->max) {
        if (req->header.api_key != API_VERSIONS)
            return "closed: unsupported API version";
        /* Its header may be of a form that we do not know; the correlation id is where it always
         * is. */
        req->header.correlation_id = (int32_t)rw_load_be32(frame + 4);
        req->header.api_version = 0;
        call->error = RW_KERR_UNSUPPORTED_VERSION;
        return NULL;
    }
    if (code)
        return "closed: request header does not decode";
    req->in = rw_arena_alloc(&req->arena, req->api->request_size);
    req->out = rw_arena_alloc(&req->arena, req->api->response_size);
    if (!req->in || !req->out)
        return "closed: out of memory for a request";
    if (req->api->request_read(&r, version, req->in))
        return r.code == RW_E_NOMEM ? "closed: request too large to decode"
                                    : "closed: request does not decode";
    req->api->response_init(req->out);
    return NULL;
}

/* After SaslHandshake v0 a frame is a message of the mechanism and nothing else. */
static const char *decode_bare(struct rw_call *call, const uint8_t *frame, size_t n)
{
    struct rw_request *req = &call->req;
    struct rw_sasl_authenticate_request *in = rw_arena_alloc(&req->arena, sizeof(*in));
    req->header = (struct rw_request_header){.api_key = RW_API_SASL_AUTHENTICATE};
    req->api = rw_api_find(RW_API_SASL_AUTHENTICATE);
    req->in = in;
    req->out = rw_arena_alloc(&req->arena, req->api->response_size);
    call->handler =
        rw_pipeline_handler(req->conn->shard, req->conn->kind, RW_API_SASL_AUTHENTICATE);
    call->is_bare = true;
    if (!in || !req->out)
        return "closed: out of memory for a request";
    in->auth_bytes = rw_slice(frame, n);
    req->api->response_init(req->out);
    return NULL;
}

void rw_pipeline_check_in_flight(struct rw_conn *c)
{
    const struct rw_limits *l = c->shard->conns->limits;
    rw_conn_mute(c, RW_MUTE_IN_FLIGHT,
                 c->in_flight >= l->in_flight_max || c->in_flight_bytes >= l->in_flight_bytes_max);
}

bool rw_pipeline_frame(struct rw_conn *c, const uint8_t *frame, size_t n)
{
    struct rw_conns *conns = c->shard->conns;
    struct rw_call *call = rw_call_new(conns);
    if (!call) {
        rw_conn_abort(c, "out of memory for a request");
        return false;
    }
    struct rw_request *req = &call->req;
    req->shard = c->shard;
    req->conn = c;
    req->principal = rw_conn_principal(c);
    req->arrived_us = rw_shard_now_us(c->shard);
    call->chunk = rw_chunk_ref(c->in);
    call->frame_bytes = n;
    rw_list_push(&c->calls, &req->link);
    c->in_flight++;
    c->in_flight_bytes += n;
    rw_metric_add(c->shard->metrics, RW_METRIC_REQUESTS_IN_FLIGHT, 1);

    const char *why = c->login && c->login->is_bare ? decode_bare(call, frame, n)
                                                    : decode_request(call, frame, n);
    remember_client(c, req->header.client_id);
    if (why) {
        struct rw_request_header h = req->header;
        rw_call_free(c, call);
        return refuse_request(c, why, &h);
    }
    if (req->header.api_key == API_VERSIONS && rw_conn_comes_back_early(c)) {
        rw_call_free(c, call);
        rw_conn_abort(c, NULL);
        return false;
    }
    /* Again when it is parked and when it is done: in between its arena may belong to another
     * shard. */
    rw_memory_charge(c->memory, &call->charged, req->arena.used);
    if (call->error) {
        call->done = true;
    } else {
        c->dispatching = true;
        c->shard->broker->service->admit(req, call->handler);
        c->dispatching = false;
        /* The call may be gone only through encode(), which does not run while dispatching. */
        call->parked = !call->done;
        if (call->parked && req->hurry)
            rw_list_push(c->party == RW_PARTY_CLIENTS ? &conns->patient : &conns->patient_peers,
                         &call->patient);
    }
    call->over = rw_memory_is_over(c->memory);
    if (!c->sock)
        return false;
    rw_pipeline_encode(c);
    rw_pipeline_check_in_flight(c);
    return c->sock != NULL;
}

/* ---- requests that wait ---- */

void rw_pipeline_cancel(struct rw_conn *c)
{
    /* One cancel may finish other requests too: begin anew after each. */
    struct rw_link *it = c->calls.next;
    while (it != &c->calls) {
        struct rw_call *call = rw_call_of(RW_CONTAINER(it, struct rw_request, link));
        it = it->next;
        if (call->done) {
            rw_call_free(c, call);
        } else if (call->parked && !call->canceled) {
            call->canceled = true;
            rw_list_remove(&call->patient);
            if (call->req.cancel)
                call->req.cancel(&call->req);
            it = c->calls.next;
        }
    }
}

static void hurry(struct rw_call *call)
{
    struct rw_conns *conns = call->req.conn->shard->conns;
    rw_list_remove(&call->patient);
    call->hurried = call->charged + (call->chunk ? call->chunk->cap : 0);
    conns->hurried += call->hurried;
    call->req.hurry(&call->req); /* frees nothing: a call that is done lives until it is encoded */
}

void rw_pipeline_hurry(struct rw_conn *c)
{
    RW_LIST_EACH (it, &c->calls) {
        struct rw_call *call = rw_call_of(RW_CONTAINER(it, struct rw_request, link));
        if (!rw_list_empty(&call->patient))
            hurry(call);
    }
}

bool rw_calls_hurry(struct rw_conns *conns, size_t enough)
{
    bool any = false;
    while (conns->hurried < enough && !rw_list_empty(&conns->patient)) {
        hurry(RW_CONTAINER(conns->patient.next, struct rw_call, patient));
        any = true;
    }
    return any;
}

/* ---- out ---- */

static void write_body(struct rw_writer *w, const struct rw_call *call)
{
    const struct rw_request *req = &call->req;
    const struct rw_slice encoded =
        call->is_bare ? ((const struct rw_sasl_authenticate_response *)req->out)->auth_bytes
                      : req->encoded;
    if (encoded.p) {
        uint8_t *p = rw_writer_put(w, encoded.n);
        if (p)
            memcpy(p, encoded.p, encoded.n);
        return;
    }
    if (!call->error) {
        req->api->response_write(w, req->header.api_version, req->out);
        return;
    }
    /* ApiVersionsResponse v0 with one row: the versions of ApiVersions that we do know. */
    rw_write_i16(w, call->error);
    rw_write_count(w, 1, false);
    rw_write_i16(w, API_VERSIONS);
    rw_write_i16(w, req->api->advertised_min);
    rw_write_i16(w, req->api->advertised_max);
}

/* Appends the frame of one answer. False: the output is as it was before. */
static bool encode_one(struct rw_output *o, const struct rw_call *call)
{
    struct rw_writer *w = &o->w;
    size_t start = w->buf.n, inserts = w->n_inserts, inserted = w->inserted;
    rw_write_i32(w, 0);
    if (!call->is_bare)
        rw_response_header_write(w, call->req.api, call->req.header.api_version,
                                 call->req.header.correlation_id);
    write_body(w, call);
    size_t size = w->buf.n - start - 4 + (w->inserted - inserted);
    if (!rw_writer_failed(w) && size <= INT32_MAX && rw_output_keep_ranges(o, inserts)) {
        rw_store_be32(w->buf.p + start, (uint32_t)size);
        return true;
    }
    w->buf.n = start;
    w->n_inserts = inserts;
    w->inserted = inserted;
    return false;
}

void rw_pipeline_latency(struct rw_conn *c, int64_t now_us)
{
    if (c->latency_n)
        rw_metric_requests(c->shard->metrics, c->latency_api, now_us - c->latency_from_us,
                           c->latency_n);
    c->latency_n = 0;
}

/* Requests that arrived together are counted together: the clock is read once for all of them. */
static void count_latency(struct rw_conn *c, const struct rw_request *req)
{
    if (c->latency_n && (c->latency_api != req->api->key || c->latency_from_us != req->arrived_us))
        rw_pipeline_latency(c, rw_mono_us(c->shard->env->clock));
    c->latency_api = req->api->key;
    c->latency_from_us = req->arrived_us;
    c->latency_n++;
}

static void count_errors(const struct rw_conn *c, const struct rw_call *call)
{
    const struct rw_request *req = &call->req;
    struct rw_metrics *m = c->shard->metrics;
    if (call->error)
        rw_metric_error(m, req->api->key, call->error);
    else if (!req->encoded.p && !call->handler->counts_errors)
        rw_metric_errors(m, req->api, req->header.api_version, req->out);
}

void rw_pipeline_encode(struct rw_conn *c)
{
    while (!c->closing && !rw_list_empty(&c->calls) && !rw_output_full(c)) {
        struct rw_call *call = rw_call_of(RW_CONTAINER(c->calls.next, struct rw_request, link));
        if (call->answer_in_turn)
            call->answer_in_turn(&call->req);
        if (!call->done)
            break;
        if (call->req.close_after) {
            rw_call_free(c, call);
            rw_conn_finish(c);
            break;
        }
        if (!call->req.no_response) {
            rw_output_prepare(c);
            if (!encode_one(&c->out, call)) {
                rw_call_free(c, call);
                rw_conn_abort(c, "an answer could not be encoded");
                return;
            }
            count_errors(c, call);
        }
        count_latency(c, &call->req);
        if (call->is_last)
            rw_conn_finish(c);
        if (call->req.throttle_ms > 0)
            rw_conn_pause(c, call->req.throttle_ms);
        rw_call_free(c, call);
        rw_conn_dirty(c);
    }
    rw_output_charge(c);
    rw_pipeline_check_in_flight(c);
    rw_conn_mute(c, RW_MUTE_OUTPUT, rw_output_full(c));
}
