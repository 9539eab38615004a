/* See reader.h. A leg is one fetch, and the place up to which its answer has been handed on. */
#include "broker/rpc/reader.h"

#include <inttypes.h>
#include "base/mem.h"
#include "batch/fetch_cursor.h"
#include "broker/rpc/methods.h"
#include "broker/rpc/records.h"

enum { FETCH_VERSION = 13, WAIT_MS = 500, FETCH_BYTES = 1 << 20, PAGE_BYTES = 128 << 10 };
/* From this broker's own logs: no round trip is saved by more, and so much stays in the cache. */
enum { LOCAL_FETCH_BYTES = 256 << 10 };
enum { RECORDS = 1, NEXT = 2 };

struct rw_rpc_leg {
    struct rw_arena arena;
    struct rw_leader_query *query; /* of one leader's partitions */
    bool is_checked;
    size_t row;
    size_t at;    /* in that row's records: behind the batch that is open */
    bool is_open; /* `records` is */
    struct rw_records records;
};

/* Where records go, and how many more. */
struct outlet {
    struct rw_buf *out;
    size_t until;
    int64_t records;
};

static bool has_room(const struct outlet *o)
{
    return o->out->n < o->until && o->records > 0;
}

static bool wants_more(const struct rw_rpc_cursor *c)
{
    return c->is_on && c->next < c->stop && c->room > 0;
}

const struct rw_meta_topic *rw_rpc_reader_look(struct rw_rpc_call *call, struct rw_rpc_reader *r)
{
    const struct rw_meta_topic *t = rw_rpc_same_topic(call, r->topic, r->topic_id);
    if (!t || t->n_partitions <= r->n_cursors)
        return t;
    struct rw_rpc_cursor *all = rw_realloc_array(r->cursors, (size_t)t->n_partitions, sizeof(*all));
    if (!all) {
        rw_rpc_no_memory(call);
        return NULL;
    }
    r->cursors = all;
    while (r->n_cursors < t->n_partitions)
        all[r->n_cursors++] = (struct rw_rpc_cursor){0};
    return t;
}

void rw_rpc_reader_seek(struct rw_rpc_reader *r, int32_t partition, int64_t offset)
{
    r->cursors[partition] = (struct rw_rpc_cursor){true, offset, INT64_MAX, .room = INT64_MAX};
}

bool rw_rpc_reader_is_done(const struct rw_rpc_reader *r)
{
    for (int32_t i = 0; i < r->n_cursors; i++)
        if (wants_more(&r->cursors[i]))
            return false;
    return true;
}

/* ---- legs ---- */

static void free_leg(struct rw_rpc_leg *leg)
{
    rw_records_deinit(&leg->records);
    rw_arena_deinit(&leg->arena);
}

static void end_leg(struct rw_rpc_reader *r, struct rw_rpc_leg *leg)
{
    for (size_t i = 0; i < leg->query->n; i++)
        r->cursors[leg->query->rows[i].partition].is_busy = false;
    rw_rpc_drop_query(leg->query);
    free_leg(leg);
    *leg = r->legs[--r->n_legs];
}

void rw_rpc_reader_forget(struct rw_rpc_reader *r)
{
    while (r->n_legs)
        end_leg(r, r->legs);
}

void rw_rpc_reader_deinit(struct rw_rpc_reader *r)
{
    for (size_t i = 0; i < r->n_legs; i++)
        free_leg(&r->legs[i]);
    rw_free(r->legs);
    rw_free(r->cursors);
}

/* ---- fetching ---- */

static void note_trouble(struct rw_rpc_call *call, struct rw_rpc_reader *r, int16_t error)
{
    if (r->waits)
        r->failing_since_us = 0;
    rw_rpc_bears(call, error, RW_STR_NULL, &r->failing_since_us);
}

static bool is_due(const struct rw_rpc_reader *r, const struct rw_meta_topic *t, int32_t index,
                   int32_t node)
{
    return t->partitions[index].leader == node && !r->cursors[index].is_busy &&
           wants_more(&r->cursors[index]);
}

static void ask_leader(struct rw_rpc_call *call, struct rw_rpc_reader *r,
                       const struct rw_meta_topic *t, int32_t node, int32_t n)
{
    struct rw_rpc_leg *legs = rw_array_grow(r->legs, r->n_legs, &r->cap_legs, sizeof(*legs));
    struct rw_fetch_request request;
    if (!legs) {
        rw_rpc_no_memory(call);
        return;
    }
    r->legs = legs;
    struct rw_rpc_leg *leg = &legs[r->n_legs];
    *leg = (struct rw_rpc_leg){0};
    if (!(leg->query = rw_rpc_query(call, &leg->arena, RW_API_FETCH, FETCH_VERSION, (size_t)n))) {
        free_leg(leg);
        return;
    }
    r->n_legs++;
    /* The first partition may fill the answer, so they take turns to be first. */
    const int32_t first = (int32_t)(rw_hash(&r->turn, sizeof(r->turn)) % (uint64_t)r->n_cursors);
    r->turn++;
    for (int32_t i = 0; i < r->n_cursors; i++) {
        const int32_t index = (first + i) % r->n_cursors;
        if (!is_due(r, t, index, node))
            continue;
        struct rw_fetch_request_partition *row = rw_leader_query_add(leg->query, t, index, NULL);
        row->fetch_offset = r->cursors[index].next;
        row->partition_max_bytes = r->waits ? FETCH_BYTES : PAGE_BYTES;
        r->cursors[index].is_busy = true;
    }
    rw_fetch_request_init(&request);
    request.max_wait_ms = r->waits ? WAIT_MS : 0;
    request.min_bytes = 1;
    request.max_bytes = node == rw_rpc_here(call) ? LOCAL_FETCH_BYTES : FETCH_BYTES;
    request.isolation_level = (int8_t)r->committed_only;
    rw_rpc_ask_leaders(leg->query, &request, RW_RPC_WRITE_US);
}

static bool has_leg(const struct rw_rpc_reader *r, int32_t node)
{
    for (size_t i = 0; i < r->n_legs; i++)
        if (r->legs[i].query->rows->leader == node)
            return true;
    return false;
}

void rw_rpc_reader_fetch(struct rw_rpc_call *call, struct rw_rpc_reader *r)
{
    const struct rw_meta *meta = rw_rpc_meta(call);
    const struct rw_meta_topic *t = rw_rpc_same_topic(call, r->topic, r->topic_id);
    if (!t || rw_rpc_is_full(call) || !rw_rpc_is_time(call, r->fetch_at_us) ||
        !rw_rpc_has_room(call) || !rw_rpc_is_within_quota(call, RW_QUOTA_FETCH))
        return;
    for (size_t b = 0; b < meta->n_brokers; b++) {
        int32_t n = 0;
        if (has_leg(r, meta->brokers[b].id))
            continue;
        for (int32_t i = 0; i < r->n_cursors; i++)
            n += is_due(r, t, i, meta->brokers[b].id);
        if (n)
            ask_leader(call, r, t, meta->brokers[b].id, n);
    }
    for (int32_t i = 0; i < r->n_cursors; i++)
        if (is_due(r, t, i, RW_META_NO_LEADER)) {
            note_trouble(call, r, RW_KERR_LEADER_NOT_AVAILABLE);
            rw_rpc_wake_in(call, RW_RPC_PAUSE_US);
            return;
        }
}

/* ---- answers ---- */

static void check_answer(struct rw_rpc_call *call, struct rw_rpc_reader *r, struct rw_rpc_leg *leg)
{
    int16_t error = 0;
    size_t bytes = 0;
    for (size_t i = 0; i < leg->query->n; i++) {
        const struct rw_leader_row *row = &leg->query->rows[i];
        if (row->error == RW_KERR_OFFSET_OUT_OF_RANGE) {
            r->cursors[row->partition].is_on = false;
            r->cursors[row->partition].is_out_of_range = true;
            r->out_of_range++;
        } else if (row->error) {
            error = row->error;
        } else {
            bytes += ((const struct rw_fetch_response_partition *)row->answer)->records.n;
        }
    }
    /* A new leader may not yet know that all is committed which the last one has named. */
    if (!error && !bytes && !r->waits && !r->out_of_range)
        error = RW_KERR_OFFSET_NOT_AVAILABLE;
    leg->is_checked = true;
    rw_rpc_charge(call, RW_QUOTA_FETCH, r->topic, bytes);
    if (error && !bytes)
        r->fetch_at_us = rw_rpc_now_us(call) + RW_RPC_PAUSE_US;
    if (bytes)
        r->failing_since_us = 0;
    if (error)
        note_trouble(call, r, error);
}

static void move_cursor(struct rw_rpc_cursor *c, int64_t next)
{
    if (next > c->stop)
        next = c->stop;
    c->has_moved |= next > c->next;
    if (next > c->next)
        c->next = next;
}

/* Opens the next batch of the row that has records for a client. RW_E_SHORT: there is none. */
static int open_batch(struct rw_rpc_leg *leg, struct rw_fetch_response_partition *row,
                      struct rw_rpc_cursor *c)
{
    if (leg->at >= row->records.n)
        return RW_E_SHORT;
    struct rw_fetch_cursor batches = {rw_slice(row->records.p + leg->at, row->records.n - leg->at),
                                      (struct rw_fetch_aborted *)row->aborted_transactions,
                                      .n_aborted = row->n_aborted_transactions};
    struct rw_fetched_batch batch;
    int code;
    while ((code = rw_fetch_cursor_next(&batches, &batch)) == 1) {
        leg->at += batch.bytes.n;
        if (batch.kind == RW_FETCHED_COMMITTED)
            return rw_records_open(&leg->records, batch.bytes.p, batch.bytes.n);
        move_cursor(c, rw_batch_last_offset(&batch.header) + 1);
    }
    return code ? code : RW_E_SHORT;
}

/* RW_E_AGAIN: the outlet is full. RW_E_SHORT: the row is used up. */
static int hand_on_row(struct rw_rpc_leg *leg, struct rw_fetch_response_partition *row,
                       struct rw_rpc_cursor *c, struct outlet *o)
{
    /* A stream takes all: room for it at once saves copying it as the buffer doubles. */
    if (leg->at == 0 && o->records > INT32_MAX && c->room > INT32_MAX &&
        row->records.n <= LOCAL_FETCH_BYTES)
        (void)rw_buf_reserve(o->out, row->records.n + row->records.n / 4);
    while (wants_more(c)) {
        if (!has_room(o) || o->out->failed)
            return RW_E_AGAIN;
        int code = leg->is_open ? RW_OK : open_batch(leg, row, c);
        if (code)
            return code;
        struct rw_rpc_run run = {row->partition_index,
                                 c->next,
                                 c->stop,
                                 o->until,
                                 .most = o->records < c->room ? o->records : c->room,
                                 .written_end = c->given_end};
        code = rw_rpc_records_write(o->out, RECORDS, &leg->records, &run);
        o->records -= run.written;
        c->given += run.written;
        c->given_end = run.written_end;
        c->room -= run.written;
        leg->is_open = code == 1;
        move_cursor(c, code ? run.next : rw_batch_last_offset(&leg->records.batch) + 1);
        if (code < 0)
            return code;
    }
    return RW_E_SHORT;
}

/* False: there is more in it. */
static bool hand_on_leg(struct rw_rpc_call *call, struct rw_rpc_reader *r, struct rw_rpc_leg *leg,
                        struct outlet *o)
{
    if (!leg->is_checked)
        check_answer(call, r, leg);
    for (; leg->row < leg->query->n; leg->row++) {
        const struct rw_leader_row *row = &leg->query->rows[leg->row];
        struct rw_rpc_cursor *c = &r->cursors[row->partition];
        const int code = row->error ? RW_E_SHORT : hand_on_row(leg, row->answer, c, o);
        if (code == RW_E_NOMEM)
            rw_rpc_no_memory(call);
        else if (code != RW_E_AGAIN && code != RW_E_SHORT)
            rw_rpc_fail(call, RW_RPC_DATA_LOSS,
                        "partition %d cannot be read at offset %" PRId64 ": %s", row->partition,
                        c->next, rw_code_text(code));
        if (code != RW_E_SHORT)
            return false;
        leg->at = 0;
        leg->is_open = false;
    }
    return true;
}

bool rw_rpc_reader_fill(struct rw_rpc_call *call, struct rw_rpc_reader *r, struct rw_buf *out,
                        size_t until, int64_t records)
{
    struct outlet o = {out, until, records};
    size_t unpacked = 0;
    /* From where the last message has stopped, so that no leader waits for ever. */
    for (size_t left = r->n_legs; left > 0 && has_room(&o) && !call->has_ended; left--) {
        struct rw_rpc_leg *leg = &r->legs[r->next_leg %= r->n_legs];
        if (!leg->query->awaited && hand_on_leg(call, r, leg, &o)) {
            end_leg(r, leg);
            rw_rpc_wake(call); /* the last leg has taken its place, and may have been passed over */
        } else {
            r->next_leg++;
        }
    }
    for (size_t i = 0; i < r->n_legs; i++)
        unpacked += r->legs[i].records.scratch.cap;
    rw_rpc_hold(call, &r->held, unpacked);
    return !has_room(&o);
}

void rw_rpc_reader_put_next(struct rw_rpc_reader *r, struct rw_buf *out)
{
    for (int32_t i = 0; i < r->n_cursors; i++) {
        if (r->cursors[i].has_moved)
            rw_pb_put_offset(out, NEXT, i, r->cursors[i].next);
        r->cursors[i].has_moved = false;
    }
}

bool rw_rpc_reader_send(struct rw_rpc_call *call, struct rw_rpc_reader *r, int64_t records)
{
    if (rw_rpc_is_full(call) || call->has_ended)
        return false;
    const size_t begun = rw_rpc_begin(call);
    const bool is_more =
        rw_rpc_reader_fill(call, r, &call->out, begun + RW_RPC_MESSAGE_BYTES, records);
    rw_rpc_reader_put_next(r, &call->out);
    rw_rpc_send_any(call, begun);
    return is_more && records > 0;
}

void rw_rpc_reader_stream(struct rw_rpc_call *call, struct rw_rpc_reader *r)
{
    while (rw_rpc_reader_send(call, r, INT64_MAX))
        ;
    rw_rpc_reader_fetch(call, r);
}
