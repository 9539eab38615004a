/* The messages of a call: queued and decoded on their way in, built and framed on their way out. */
#include <stdio.h>
#include "base/bytes.h"
#include "base/mem.h"
#include "batch/batch.h"
#include "broker/authorization/access.h"
#include "broker/rpc/door.h"

enum {
    INBOX_BYTES = 1 << 20,
    DECODED_BYTES =
        4 << 20, /* beyond twice the message: an empty entry has 2 bytes, its struct 80 */
    FULL_BYTES = 256 << 10,
    GZIP_FROM_BYTES = 512
};

/* ---- in ---- */

static bool has_ingest_limit(const struct rw_rpc_call *call)
{
    const struct rw_rpc *all = call->hub->all;
    return call->method->guard == RW_HTTP_INGEST && all->ingest_bytes_max >= all->message_bytes_max;
}

size_t rw_rpc_message_bytes_max(const struct rw_rpc_call *call)
{
    return has_ingest_limit(call) ? call->hub->all->ingest_bytes_max
                                  : call->hub->all->message_bytes_max;
}

void rw_rpc_fail_too_large(struct rw_rpc_call *call)
{
    rw_rpc_fail(call, RW_RPC_RESOURCE_EXHAUSTED, "the message is larger than %zu bytes (%s)",
                rw_rpc_message_bytes_max(call),
                has_ingest_limit(call) ? "rollway.ingest.request.max.bytes"
                                       : "rollway.http.rpc.message.max.bytes");
}

void rw_rpc_note_partial(struct rw_rpc_call *call, bool is_partial)
{
    if (is_partial && !call->input_is_partial && !rw_rpc_output(call).n)
        call->moved_us = rw_rpc_now_us(call);
    call->input_is_partial = is_partial;
}

void rw_rpc_put(struct rw_rpc_call *call, struct rw_buf *take_bytes)
{
    struct rw_rpc_message *m = call->has_ended ? NULL : rw_alloc(sizeof(*m));
    if (!m) {
        rw_buf_deinit(take_bytes);
        rw_rpc_no_memory(call);
        return;
    }
    if (!(call->method->flags & RW_RPC_STREAMS_IN) && (call->first || !rw_list_empty(&call->inbox)))
        rw_rpc_fail(call, RW_RPC_INVALID_ARGUMENT, "this method takes one message");
    *m = (struct rw_rpc_message){.bytes = *take_bytes};
    *take_bytes = (struct rw_buf){0};
    rw_rpc_hold(call, &m->held, sizeof(*m) + m->bytes.cap);
    rw_list_push(&call->inbox, &m->link);
    call->inbox_bytes += m->held;
    call->moved_us = rw_rpc_now_us(call);
    rw_rpc_wake(call);
}

void rw_rpc_end_input(struct rw_rpc_call *call)
{
    call->input_has_ended = true;
    rw_rpc_wake(call);
}

bool rw_rpc_wants_input(const struct rw_rpc_call *call)
{
    return call->is_admitted && call->inbox_bytes < INBOX_BYTES;
}

bool rw_rpc_input_is_over(const struct rw_rpc_call *call)
{
    return call->input_has_ended && rw_list_empty(&call->inbox);
}

/* Decodes all fields but the method's bulk. */
static void *decode_around(const struct rw_rpc_method *method, struct rw_rpc_message *m,
                           struct rw_buf *others)
{
    struct rw_slice rest = rw_slice(m->bytes.p, m->bytes.n);
    struct rw_pb_field f;
    if (!method->bulk)
        return rw_pb_unpack(method->request, rest, &m->arena);
    rw_buf_clear(others);
    for (const uint8_t *from = rest.p; rw_pb_next(&rest, &f); from = rest.p)
        if (f.number != method->bulk)
            rw_buf_add(others, from, (size_t)(rest.p - from));
    return rest.n || others->failed
               ? NULL
               : rw_pb_unpack(method->request, rw_slice(others->p, others->n), &m->arena);
}

struct rw_rpc_message *rw_rpc_next(struct rw_rpc_call *call)
{
    struct rw_link *it = call->has_ended ? NULL : rw_list_pop(&call->inbox);
    if (!it)
        return NULL;
    struct rw_rpc_message *m = RW_CONTAINER(it, struct rw_rpc_message, link);
    call->inbox_bytes -= m->held;
    if (!call->method->request)
        return m;
    rw_arena_init(&m->arena, 2 * m->bytes.n + DECODED_BYTES);
    rw_arena_lend(&m->arena, m->room, sizeof(m->room));
    m->in = decode_around(call->method, m, &call->hub->scratch);
    rw_rpc_hold(call, &m->held, m->held + m->arena.used);
    if (!m->in)
        rw_rpc_fail(call, RW_RPC_INVALID_ARGUMENT, "the message is no %s, or has too many entries",
                    call->method->request->name);
    else if (rw_rpc_check_memory(call) && rw_rpc_check_rights(call, m->in))
        return m;
    rw_rpc_message_free(call, m);
    return NULL;
}

void rw_rpc_await_request(struct rw_rpc_call *call)
{
    const bool is_stream = call->method->flags & RW_RPC_STREAMS_IN;
    if (!is_stream && !call->input_has_ended)
        return;
    call->first = rw_rpc_next(call);
    if (call->first) {
        call->in = call->first->in;
        call->rights_seen = rw_access_changes(call->shard);
        call->step = NULL;
        call->method->begin(call);
    } else if (call->input_has_ended && is_stream) {
        rw_rpc_end(call);
    } else if (call->input_has_ended) {
        rw_rpc_fail(call, RW_RPC_INVALID_ARGUMENT, "the request has no message");
    }
}

void rw_rpc_message_free(struct rw_rpc_call *call, struct rw_rpc_message *m)
{
    if (!m)
        return;
    rw_buf_deinit(&m->bytes);
    rw_rpc_hold(call, &m->held, m == call->first ? m->arena.used : 0);
    if (m == call->first)
        return;
    rw_arena_deinit(&m->arena);
    rw_free(m);
}

void rw_rpc_drop_messages(struct rw_rpc_call *call)
{
    struct rw_rpc_message *first = call->first;
    call->in = call->first = NULL;
    rw_rpc_message_free(call, first);
    for (struct rw_link *it; (it = rw_list_pop(&call->inbox));)
        rw_rpc_message_free(call, RW_CONTAINER(it, struct rw_rpc_message, link));
    call->inbox_bytes = 0;
}

/* ---- out ---- */

size_t rw_rpc_begin(struct rw_rpc_call *call)
{
    if (call->out_at == call->out.n)
        call->moved_us = rw_rpc_now_us(call); /* from now on the client has something to read */
    if (call->out_at >= call->out.n - call->out_at && call->out_at) {
        rw_buf_consume(&call->out, call->out_at);
        call->out_at = 0;
    }
    rw_buf_extend(&call->out, RW_RPC_PREFIX);
    return call->out.n;
}

/* False: it stays as it is. */
static bool compress_message(struct rw_rpc_call *call, size_t begun)
{
    struct rw_buf *packed = &call->hub->scratch;
    const struct rw_slice plain = rw_slice(call->out.p + begun, call->out.n - begun);
    rw_buf_clear(packed);
    if (plain.n < GZIP_FROM_BYTES || rw_compress(RW_CODEC_GZIP, 1, plain, packed) ||
        packed->n >= plain.n)
        return false;
    call->out.n = begun;
    rw_buf_add(&call->out, packed->p, packed->n);
    return true;
}

void rw_rpc_send(struct rw_rpc_call *call, size_t begun)
{
    if (call->out.failed)
        return; /* call.c ends the call */
    if (call->has_ended) {
        call->out.n = begun - RW_RPC_PREFIX;
        return;
    }
    const bool is_compressed = call->compresses && compress_message(call, begun);
    uint8_t *prefix = call->out.p + begun - RW_RPC_PREFIX;
    prefix[0] = is_compressed;
    rw_store_be32(prefix + 1, (uint32_t)(call->out.n - begun));
}

void rw_rpc_send_any(struct rw_rpc_call *call, size_t begun)
{
    if (call->out.n > begun)
        rw_rpc_send(call, begun);
    else if (!call->out.failed)
        call->out.n -= RW_RPC_PREFIX;
}

void rw_rpc_reply(struct rw_rpc_call *call, const void *message)
{
    if (call->has_ended)
        return; /* it may have parts for which there was no memory */
    const size_t begun = rw_rpc_begin(call);
    if (message)
        rw_pb_pack(&call->out, message);
    rw_rpc_send(call, begun);
    rw_rpc_end(call);
}

bool rw_rpc_is_full(const struct rw_rpc_call *call)
{
    return call->out.n - call->out_at >= FULL_BYTES;
}

void rw_rpc_took(struct rw_rpc_call *call, size_t n)
{
    const bool was_full = rw_rpc_is_full(call);
    call->out_at += n;
    call->moved_us = rw_rpc_now_us(call);
    if (call->out_at == call->out.n)
        call->out_at = call->out.n = 0;
    if (!call->has_ended && (!call->out.n || (was_full && !rw_rpc_is_full(call))))
        rw_rpc_wake(call);
}

/* ---- parts of answers ---- */

void *rw_rpc_array(struct rw_rpc_call *call, size_t n, size_t size)
{
    void *p = rw_arena_array(&call->arena, n ? n : 1, size);
    if (!p)
        rw_rpc_no_memory(call);
    return p;
}

void *rw_rpc_new(struct rw_rpc_call *call, const ProtobufCMessageDescriptor *d)
{
    void *message = rw_rpc_array(call, 1, d->sizeof_message);
    if (message)
        protobuf_c_message_init(d, message);
    return message;
}

void *rw_rpc_list(struct rw_rpc_call *call, const ProtobufCMessageDescriptor *d, size_t n)
{
    void **list = rw_rpc_array(call, n, sizeof(*list));
    for (size_t i = 0; list && i < n; i++)
        if (!(list[i] = rw_rpc_new(call, d)))
            return NULL;
    return (void *)list;
}

int32_t *rw_rpc_ids(struct rw_rpc_call *call, const int32_t *ids, int32_t n, size_t *ret_n)
{
    int32_t *copy = n > 0 ? rw_rpc_array(call, (size_t)n, sizeof(*copy)) : NULL;
    *ret_n = copy ? (size_t)n : 0;
    return copy ? memcpy(copy, ids, (size_t)n * sizeof(*copy)) : NULL;
}

const char *rw_rpc_text(struct rw_rpc_call *call, struct rw_str text)
{
    char *copy = text.n > 0 ? rw_rpc_array(call, (size_t)text.n + 1, 1) : NULL;
    if (!copy)
        return "";
    rw_pb_mend_text(memcpy(copy, text.p, (size_t)text.n), (size_t)text.n);
    return copy;
}

void rw_rpc_add_finding(struct rw_rpc_call *call, const char ***list, size_t *n, const char *format,
                        ...)
{
    enum { FINDINGS_MAX = 100 };
    char text[1000];
    va_list args;
    va_start(args, format);
    (void)vsnprintf(text, sizeof(text), format, args);
    va_end(args);
    for (size_t i = 0; i < *n; i++)
        if (!strcmp(text, (*list)[i]))
            return;
    if (*n == 0)
        *list = (const char **)rw_rpc_array(call, FINDINGS_MAX, sizeof(**list));
    if (*list && *n < FINDINGS_MAX)
        (*list)[(*n)++] = rw_rpc_text(call, rw_str(text));
}
