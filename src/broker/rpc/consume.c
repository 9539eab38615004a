/* Read and Consume: find the starts, then read, into one answer or into a stream. */
#include <inttypes.h>
#include "broker.pb-c.h"
#include "broker/rpc/decoding.h"
#include "broker/rpc/door.h"
#include "broker/rpc/letters.h"
#include "broker/rpc/reader.h"
#include "broker/rpc/spans.h"

enum { STARTS = 3, ENDS = 4, UNDECODED_OF_READ = 5, UNDECODED_OF_CONSUME = 3 };
enum { LIMIT = 100, PAGE_BYTES = 1 << 20, PAGE_BYTES_MAX = 16 << 20 };

struct consuming {
    struct rw_rpc_spans spans;
    struct rw_rpc_reader reader;
    struct rw_buf page; /* of Read, or to be decoded */
    struct rw_rpc_decoding decoding;
    bool is_decoding; /* of Consume: the page has not been sent */
    size_t held;
};

static void release_consuming(struct rw_rpc_call *call)
{
    struct consuming *c = call->state;
    rw_rpc_spans_deinit(&c->spans);
    rw_rpc_reader_deinit(&c->reader);
    rw_buf_deinit(&c->page);
    rw_rpc_decoding_deinit(&c->decoding);
}

static struct consuming *begin_consuming(struct rw_rpc_call *call, const char *topic,
                                         const int32_t *partitions, size_t n,
                                         const Pb__Start *start, bool uncommitted)
{
    struct consuming *c = rw_rpc_array(call, 1, sizeof(*c));
    if (!c)
        return NULL;
    call->state = c;
    call->release = release_consuming;
    if (!rw_rpc_spans_begin(call, &c->spans, topic, partitions, n, start, !uncommitted))
        return NULL;
    c->reader = (struct rw_rpc_reader){topic, c->spans.topic_id, .committed_only = !uncommitted};
    return c;
}

static void set_offset(struct rw_rpc_call *call, int32_t partition, int64_t offset)
{
    struct rw_rpc_span *span = rw_rpc_span_of(&((struct consuming *)call->state)->spans, partition);
    if (span)
        span->at = offset;
    else
        rw_rpc_fail(call, RW_RPC_INVALID_ARGUMENT,
                    "offsets names partition %d, which is not among those to be read", partition);
}

static void fail_out_of_range(struct rw_rpc_call *call, int32_t partition, int64_t offset)
{
    rw_rpc_fail(call, RW_RPC_OUT_OF_RANGE,
                "partition %d has no offset %" PRId64 ": it was deleted, or is beyond the end",
                partition, offset);
}

/* An offset beyond the end is left to the leader if the stream waits: it may only be uncommitted.
 */
static bool place_cursors(struct rw_rpc_call *call, bool stops, int64_t limit)
{
    struct consuming *c = call->state;
    if (!rw_rpc_reader_look(call, &c->reader))
        return false;
    for (const struct rw_rpc_span *s = c->spans.of; s < c->spans.of + c->spans.n; s++) {
        struct rw_rpc_cursor *cursor = &c->reader.cursors[s->partition];
        if (s->at < s->start || (stops && s->at > s->end))
            fail_out_of_range(call, s->partition, s->at);
        rw_rpc_reader_seek(&c->reader, s->partition, s->at);
        cursor->stop = stops ? s->end : INT64_MAX;
        cursor->room = limit;
        cursor->has_moved = true;
    }
    return !call->has_ended;
}

static bool is_in_range(struct rw_rpc_call *call, const struct rw_rpc_reader *r)
{
    for (int32_t i = 0; r->out_of_range && i < r->n_cursors; i++)
        if (r->cursors[i].is_out_of_range)
            fail_out_of_range(call, i, r->cursors[i].next);
    return !call->has_ended;
}

/* ---- Read ---- */

static void send_page(struct rw_rpc_call *call, const struct rw_buf *records)
{
    struct consuming *c = call->state;
    const Pb__ReadRequest *in = call->in;
    const size_t begun = rw_rpc_begin(call);
    if (in->replay)
        rw_rpc_put_replays(call, in->topic, rw_slice(records->p, records->n), &call->out);
    else
        rw_buf_add(&call->out, records->p, records->n);
    rw_rpc_reader_put_next(&c->reader, &call->out);
    for (const struct rw_rpc_span *s = c->spans.of; s < c->spans.of + c->spans.n; s++) {
        rw_pb_put_offset(&call->out, STARTS, s->partition, s->start);
        rw_pb_put_offset(&call->out, ENDS, s->partition, s->end);
    }
    if (in->decode)
        rw_pb_put_int(&call->out, UNDECODED_OF_READ, c->decoding.undecoded);
    rw_rpc_send(call, begun);
    rw_rpc_end(call);
}

static void decode_page(struct rw_rpc_call *call)
{
    struct consuming *c = call->state;
    if (rw_rpc_decoding_ends(&c->decoding, &c->reader))
        send_page(call, &c->decoding.out);
}

static void fill_page(struct rw_rpc_call *call)
{
    const Pb__ReadRequest *in = call->in;
    struct consuming *c = call->state;
    const size_t until = in->max_bytes ? (size_t)in->max_bytes : PAGE_BYTES;
    rw_rpc_reader_fill(call, &c->reader, &c->page, until, INT64_MAX);
    rw_rpc_hold(call, &c->held, c->page.cap);
    if (c->page.failed)
        rw_rpc_no_memory(call);
    if (!is_in_range(call, &c->reader) || !rw_rpc_check_memory(call))
        return;
    /* Pages that wait for each other's memory would wait for ever. */
    const bool is_enough = c->page.n >= until || (c->page.n && rw_rpc_is_short_of_memory(call));
    if (!is_enough && !rw_rpc_reader_is_done(&c->reader)) {
        rw_rpc_reader_fetch(call, &c->reader);
        return;
    }
    if (!in->decode) {
        send_page(call, &c->page);
        return;
    }
    rw_rpc_decoding_begin(&c->decoding, call, &c->page, until);
    rw_rpc_repeat(call, decode_page);
}

static void begin_page(struct rw_rpc_call *call)
{
    const Pb__ReadRequest *in = call->in;
    struct consuming *c = call->state;
    if (!rw_rpc_spans_are_ready(call, &c->spans))
        return;
    for (size_t i = 0; i < in->n_offsets; i++)
        set_offset(call, in->offsets[i]->key, in->offsets[i]->value);
    if (place_cursors(call, true, in->limit ? in->limit : LIMIT))
        rw_rpc_repeat(call, fill_page);
}

void rw_rpc_read(struct rw_rpc_call *call)
{
    const Pb__ReadRequest *in = call->in;
    if (in->limit < 0 || in->max_bytes < 0 || in->max_bytes > PAGE_BYTES_MAX)
        rw_rpc_fail(call, RW_RPC_INVALID_ARGUMENT,
                    "limit must not be negative, and max_bytes must be from 0 to %d",
                    PAGE_BYTES_MAX);
    else if (in->replay && in->decode)
        rw_rpc_fail(call, RW_RPC_INVALID_ARGUMENT, "replay and decode exclude each other");
    else if (begin_consuming(call, in->topic, in->partitions, in->n_partitions, in->start,
                             in->uncommitted))
        rw_rpc_repeat(call, begin_page);
}

/* ---- Consume ---- */

/* All that a new partition has was written after the stream began. */
static void follow_new_partitions(struct rw_rpc_call *call)
{
    const Pb__ConsumeRequest *in = call->in;
    struct consuming *c = call->state;
    if (!rw_rpc_reader_look(call, &c->reader) || in->n_partitions || in->until_end)
        return;
    for (int32_t i = c->reader.n_cursors - 1; i >= (int32_t)c->spans.n; i--) {
        if (c->reader.cursors[i].is_on || c->reader.cursors[i].is_out_of_range)
            return;
        rw_rpc_reader_seek(&c->reader, i, 0);
        c->reader.cursors[i].has_moved = true;
    }
}

/* False: the call has ended. */
static bool take_page_to_decode(struct rw_rpc_call *call)
{
    struct consuming *c = call->state;
    rw_buf_clear(&c->page);
    rw_rpc_reader_fill(call, &c->reader, &c->page, RW_RPC_MESSAGE_BYTES / 2, INT64_MAX);
    rw_rpc_hold(call, &c->held, c->page.cap);
    if (c->page.failed)
        rw_rpc_no_memory(call);
    rw_rpc_decoding_begin(&c->decoding, call, &c->page, PAGE_BYTES);
    return !call->has_ended;
}

/* A page at a time, with the `next` that belongs to it. */
static void stream_decoded(struct rw_rpc_call *call)
{
    struct consuming *c = call->state;
    while (c->is_decoding || (!rw_rpc_is_full(call) && take_page_to_decode(call))) {
        if ((c->is_decoding = !rw_rpc_decoding_ends(&c->decoding, &c->reader)))
            return;
        const size_t begun = rw_rpc_begin(call);
        rw_buf_add(&call->out, c->decoding.out.p, c->decoding.out.n);
        rw_rpc_reader_put_next(&c->reader, &call->out);
        if (c->page.n)
            rw_pb_put_int(&call->out, UNDECODED_OF_CONSUME, c->decoding.undecoded);
        rw_rpc_send_any(call, begun);
        if (!c->page.n)
            break;
    }
    if (!call->has_ended)
        rw_rpc_reader_fetch(call, &c->reader);
}

static void stream_records(struct rw_rpc_call *call)
{
    struct consuming *c = call->state;
    follow_new_partitions(call);
    if (((const Pb__ConsumeRequest *)call->in)->decode)
        stream_decoded(call);
    else
        rw_rpc_reader_stream(call, &c->reader);
    if (!c->is_decoding && is_in_range(call, &c->reader) && rw_rpc_reader_is_done(&c->reader))
        rw_rpc_end(call);
}

static void begin_stream(struct rw_rpc_call *call)
{
    const Pb__ConsumeRequest *in = call->in;
    struct consuming *c = call->state;
    if (!rw_rpc_spans_are_ready(call, &c->spans))
        return;
    for (size_t i = 0; i < in->n_offsets; i++)
        set_offset(call, in->offsets[i]->key, in->offsets[i]->value);
    c->reader.waits = true;
    if (!place_cursors(call, in->until_end, INT64_MAX))
        return;
    const size_t begun = rw_rpc_begin(call);
    rw_rpc_reader_put_next(&c->reader, &call->out);
    rw_rpc_send(call, begun);
    rw_rpc_repeat(call, stream_records);
}

void rw_rpc_consume(struct rw_rpc_call *call)
{
    const Pb__ConsumeRequest *in = call->in;
    if (begin_consuming(call, in->topic, in->partitions, in->n_partitions, in->start,
                        in->uncommitted))
        rw_rpc_repeat(call, begin_stream);
}
