/* OpenTelemetry's logs over HTTP/2, with or without gRPC, go to the handler of POST /v1/logs. */
#include "broker/rpc/otlp.h"

#include "broker/http/grpc_status.h"
#include "broker/http/subrequest.h"
#include "broker/ingest/ingest.h"
#include "broker/rpc/door.h"

struct forwarding {
    struct rw_http_subrequest sub;
    struct rw_rpc_call *call;
    struct rw_rpc_export *request;
};

static enum rw_rpc_status status_of(const struct rw_rpc_call *call, int http)
{
    return http == 403 ? rw_rpc_refusal(call) : (enum rw_rpc_status)rw_http_grpc_status_of(http);
}

static void answer_export(struct rw_http_subrequest *sub, int status, const char *type,
                          struct rw_slice body)
{
    const struct forwarding *f = RW_CONTAINER(sub, struct forwarding, sub);
    struct rw_rpc_call *call = f->call;
    call->away--;
    f->request->reply_type = type;
    if (status >= 400)
        rw_rpc_fail(call, status_of(call, status), "%.*s", (int)body.n, (const char *)body.p);
    const size_t begun = rw_rpc_begin(call);
    rw_buf_add(&call->out, body.p, body.n);
    rw_rpc_send(call, begun);
    rw_rpc_end(call);
}

static void hurry_export(struct rw_rpc_call *call)
{
    const struct forwarding *f = call->state;
    if (f->sub.call)
        rw_ingest_hurry(f->sub.call);
}

static void begin_export(struct rw_rpc_call *call)
{
    struct rw_rpc_export *e = call->state;
    const struct rw_buf *body = &call->first->bytes;
    if (!rw_rpc_is_within_quota(call, RW_QUOTA_PRODUCE))
        return;
    struct forwarding *f = rw_rpc_array(call, 1, sizeof(*f));
    const char *head = e->encoding ? rw_arena_printf(&call->arena, "%scontent-encoding: %s\r\n\r\n",
                                                     e->head, e->encoding)
                                   : rw_arena_printf(&call->arena, "%s\r\n", e->head);
    if (!f || !head) {
        rw_rpc_no_memory(call);
        return;
    }
    rw_rpc_charge(call, RW_QUOTA_PRODUCE, NULL, body->n); /* ingestion knows the topic */
    f->call = call;
    f->request = e;
    f->sub = (struct rw_http_subrequest){
        .server = e->server,
        .shard = call->shard,
        .peer = call->caller.peer,
        .principal = call->caller.who,
        .head = rw_str(head),
        .body = rw_slice(body->n ? body->p : (const uint8_t *)"", body->n),
        .body_max = rw_rpc_message_bytes_max(call),
        .done = answer_export};
    call->state = f;
    call->ending = hurry_export;
    call->away++;
    rw_rpc_then(call, NULL);
    rw_http_subrequest_start(&f->sub, rw_ingest_routes);
}

void rw_rpc_export_logs(struct rw_rpc_call *call)
{
    rw_rpc_repeat(call, begin_export);
}

const struct rw_rpc_method rw_rpc_otlp_http = {"/v1/logs", .begin = rw_rpc_export_logs,
                                               RW_HTTP_INGEST};
