/*
 * A client's bytes on a gRPC connection, with methods that echo; or its JSON for a request. The
 * first byte chooses: odd for JSON and which message, even for HTTP/2 and in what pieces it comes.
 * Memory stays within its bound and is all given back; JSON that is accepted survives a round trip.
 */
#include "admin.pb-c.h"
#include "broker.pb-c.h"
#include "broker/grpc/json.h"
#include "broker/grpc/session.h"
#include "broker/metrics/metrics.h"
#include "broker/rpc/otlp.h"
#include "broker/rpc/records.h"
#include "base/mem.h"
#include "fuzz.h"

enum { MESSAGE_BYTES = 4096 };

/* ---- JSON ---- */

static bool to_bytes(const ProtobufCMessageDescriptor *d, struct rw_slice text, struct rw_buf *out)
{
    struct rw_err err = {0};
    struct rw_json_scan s =
        rw_json_scan((struct rw_str){(const char *)text.p, (int32_t)text.n}, &err);
    struct rw_json_value value;
    return !rw_json_next(&s, &value) && !rw_grpc_from_json(d, &s, &value, out);
}

static void to_json(const ProtobufCMessageDescriptor *d, struct rw_buf *bytes, struct rw_buf *out)
{
    struct rw_arena arena = {0};
    struct rw_json j;
    const ProtobufCMessage *message = rw_pb_unpack(d, rw_slice(bytes->p, bytes->n), &arena);
    RW_ASSERT(message);
    rw_json_init(&j, out, 0);
    rw_grpc_to_json(&j, NULL, message);
    rw_arena_deinit(&arena);
    rw_buf_clear(bytes);
}

static void fuzz_json(unsigned which, struct rw_slice text)
{
    static const ProtobufCMessageDescriptor *const all[] = {
        &pb__produce_request__descriptor, &pb__read_request__descriptor,
        &pb__receive_request__descriptor, &pb__alter_topic_request__descriptor};
    const ProtobufCMessageDescriptor *d = all[which % RW_COUNT(all)];
    struct rw_buf bytes = {0}, first = {0}, second = {0};
    if (to_bytes(d, text, &bytes)) {
        to_json(d, &bytes, &first);
        const bool is_read_back = to_bytes(d, rw_slice(first.p, first.n), &bytes);
        RW_ASSERT(is_read_back);
        to_json(d, &bytes, &second);
        RW_ASSERT(rw_slice_eq(rw_slice(first.p, first.n), rw_slice(second.p, second.n)));
    }
    rw_buf_deinit(&bytes);
    rw_buf_deinit(&first);
    rw_buf_deinit(&second);
}

/* ---- methods ---- */

static void echo_message(struct rw_rpc_call *call, struct rw_rpc_message *m)
{
    struct rw_rpc_record record = {0};
    struct rw_pb_field f;
    const size_t begun = rw_rpc_begin(call);
    for (struct rw_slice rest = rw_slice(m->bytes.p, m->bytes.n); rw_pb_next(&rest, &f);)
        if (f.type == RW_PB_BYTES && rw_rpc_record_read(f.bytes, &record) == RW_OK)
            rw_rpc_record_write(&call->out, 1, 0, &record.record);
    rw_rpc_send(call, begun);
    rw_rpc_message_free(call, m);
    rw_free(record.headers);
}

static void echo_more(struct rw_rpc_call *call)
{
    for (struct rw_rpc_message *m; !rw_rpc_is_full(call) && (m = rw_rpc_next(call));)
        echo_message(call, m);
    if (rw_rpc_input_is_over(call))
        rw_rpc_end(call);
}

static void echo_first(struct rw_rpc_call *call)
{
    echo_message(call, call->first);
    rw_rpc_repeat(call, echo_more);
}

static const struct rw_rpc_method methods[] = {
    {"/u", &pb__read_request__descriptor, .begin = echo_first},
    {"/s", &pb__produce_request__descriptor, .begin = echo_first, .flags = RW_RPC_STREAMS,
     .bulk = 2},
    {0}};

static void echo_export(struct rw_rpc_call *call)
{
    ((struct rw_rpc_export *)call->state)->reply_type = RW_HTTP_JSON;
    echo_first(call);
}

static const struct rw_rpc_method otlp_http = {"/v1/logs", .begin = echo_export, RW_HTTP_INGEST};

static void ignore_rejection(struct rw_grpc_session *s, const char *route, int status,
                             const char *why)
{
    (void)s, (void)route, (void)status, (void)why;
}

static struct rw_http_tunnel *open_no_tunnel(struct rw_grpc_session *s, void (*changed)(void *arg),
                                             void *arg)
{
    (void)s, (void)changed, (void)arg;
    return NULL;
}

/* ---- a loop whose time the input moves ---- */

static struct rw_timers timers;

static void stop_timer(struct rw_loop *l, struct rw_timer *t)
{
    (void)l;
    rw_timers_remove(&timers, t);
}

static void start_timer(struct rw_loop *l, struct rw_timer *t, int64_t at_us)
{
    rw_timer_stop(l, t);
    t->at_us = at_us;
    rw_timers_add(&timers, t);
}

static void ignore_hook(struct rw_loop *l, struct rw_hook *h)
{
    (void)l, (void)h;
}

static void end_turn(struct rw_rpc_hub *hub)
{
    struct rw_loop *loop = hub->shard->loop;
    loop->now_us += 1000;
    for (struct rw_timer *t; (t = rw_timers_first(&timers)) && t->at_us <= loop->now_us;) {
        stop_timer(loop, t);
        t->fire(t);
    }
    while (hub->hook.run(&hub->hook))
        ;
}

/* ---- HTTP/2 ---- */

static void *admit_all(struct rw_grpc_session *s, struct rw_rpc_call *call)
{
    rw_rpc_admit(call, &(struct rw_principal){.name = s->head.authorization});
    return NULL;
}

static void send_to_nobody(struct rw_rpc_flush *f)
{
    struct rw_grpc_session *s = RW_CONTAINER(f, struct rw_grpc_session, flush);
    const int code = rw_grpc_session_send(s, 64);
    RW_ASSERT(code == RW_OK);
    if (s->out.n)
        rw_rpc_flush_later(s->hub, f);
    rw_buf_clear(&s->out);
}

static void fuzz_http2(size_t piece, struct rw_slice rest)
{
    static const char preface[] = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\4\0\0\0\0\0";
    static const struct rw_loop_ops ops = {.timer_start = start_timer,
                                           .timer_stop = stop_timer,
                                           .hook_add = ignore_hook,
                                           .hook_remove = ignore_hook};
    struct rw_broker broker = {.n_fronts = 1,
                               .rpc = rw_rpc_new_hubs(1, methods, MESSAGE_BYTES, SIZE_MAX)};
    struct rw_shard shard = {&broker, .loop = &(struct rw_loop){&ops, 1},
                             .metrics = rw_metrics_new()};
    RW_ASSERT(broker.rpc);
    broker.front = &shard;
    rw_rpc_start(&shard);
    struct rw_grpc_session s = {broker.rpc->hubs,
                                .flush.run = send_to_nobody,
                                admit_all,
                                .log_out = rw_free,
                                .otlp_http = &otlp_http,
                                .warn_rejected = ignore_rejection,
                                .open_tunnel = open_no_tunnel};
    int code = rw_grpc_session_init(&s) ||
               rw_grpc_session_receive(&s, rw_slice(preface, sizeof(preface) - 1));
    for (size_t n; !code && rest.n; rest = rw_slice(rest.p + n, rest.n - n)) {
        n = piece < rest.n ? piece : rest.n;
        code = rw_grpc_session_receive(&s, rw_slice(rest.p, n));
        end_turn(s.hub);
        RW_ASSERT(s.n_streams <= RW_GRPC_STREAMS_MAX &&
                  s.hub->held <= 3 * broker.rpc->memory_bytes);
    }
    rw_grpc_session_deinit(&s);
    end_turn(s.hub);
    RW_ASSERT(s.hub->n_calls == 0 && s.hub->held == 0);
    RW_ASSERT(broker.rpc->n_calls == 0 && broker.rpc->held == 0);
    rw_rpc_free(broker.rpc);
    rw_metrics_free(shard.metrics);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size && data[0] & 1)
        fuzz_json(data[0] >> 1, rw_slice(data + 1, size - 1));
    else if (size)
        fuzz_http2(data[0] ? data[0] >> 1 : size, rw_slice(data + 1, size - 1));
    return 0;
}
