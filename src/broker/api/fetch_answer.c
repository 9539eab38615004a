/* Step 6 of fetch.c: what the legs have brought back becomes the answer. */
#include <stdlib.h>
#include "broker/api/fetch.h"
#include "broker/metrics/metrics.h"
#include "broker/replica/throttle.h"
#include "wire/own_reader.h"

/* ---- who gets how much ---- */

static int by_turn(const void *a, const void *b)
{
    uint64_t x = (*(struct rw_fetch_item *const *)a)->turn;
    uint64_t y = (*(struct rw_fetch_item *const *)b)->turn;
    return (x > y) - (x < y);
}

/* The items of all legs by their turns. NULL: no memory. */
static struct rw_fetch_item **line_up(struct rw_fetch *f, size_t *ret_n)
{
    struct rw_request *req = f->fan.req;
    const int n_shards = req->shard->broker->n_shards;
    size_t n = 0;
    for (int s = 0; s < n_shards; s++)
        RW_FETCH_EACH (item, &f->fan.legs[s])
            n++;
    struct rw_fetch_item **items = rw_api_array(req, (int32_t)n, sizeof(struct rw_fetch_item *));
    if (!items)
        return NULL;
    *ret_n = n;
    n = 0;
    for (int s = 0; s < n_shards; s++)
        RW_FETCH_EACH (item, &f->fan.legs[s])
            items[f->session ? n++ : item->turn] = item; /* without one, all are here: 0 to n */
    if (f->session)
        qsort((void *)items, n, sizeof(struct rw_fetch_item *), by_turn);
    return items;
}

/* Several shards together may have read more than max_bytes: whose turn it is goes first, or one
 * shard's partitions would starve the others'. */
static void apply_max_bytes(const struct rw_fetch *f, struct rw_fetch_item **items, size_t n)
{
    int64_t left = f->max_bytes;
    bool any = false;
    for (size_t i = 0; i < n; i++) {
        int64_t bytes = (int64_t)items[i]->range.n;
        if (any && bytes > left)
            rw_fetch_item_drop_range(items[i]);
        else
            left -= bytes;
        any |= bytes > 0;
    }
}

/* ---- errors ---- */

static bool add_endpoint(struct rw_request *req, int32_t id)
{
    struct rw_fetch_response *out = req->out;
    struct rw_fetch_response_node_endpoint e;
    for (int32_t i = 0; i < out->n_node_endpoints; i++)
        if (out->node_endpoints[i].node_id == id)
            return true;
    rw_fetch_response_node_endpoint_init(&e);
    e.node_id = id;
    if (!rw_api_advertised(req, id, &e.host, &e.port) || e.port <= 0)
        return false;
    struct rw_fetch_response_node_endpoint *all =
        rw_api_array(req, out->n_node_endpoints + 1, sizeof(*all));
    e.host.p = rw_arena_cstr(&req->arena, e.host);
    if (!all || !e.host.p)
        return false;
    for (int32_t i = 0; i < out->n_node_endpoints; i++)
        all[i] = out->node_endpoints[i];
    all[out->n_node_endpoints++] = e;
    out->node_endpoints = all;
    return true;
}

/* A shard knows only that it does not serve a partition. The image says whether another broker
 * does, so that the client can go there without asking for metadata first (KIP-951). */
static void explain_error(struct rw_fetch *f, struct rw_fetch_item *item)
{
    struct rw_request *req = f->fan.req;
    struct rw_fan_item *i = &item->base;
    if (i->error != RW_KERR_UNKNOWN_TOPIC_OR_PARTITION &&
        i->error != RW_KERR_NOT_LEADER_OR_FOLLOWER && i->error != RW_KERR_FENCED_LEADER_EPOCH)
        return;
    const struct rw_meta_topic *t = rw_meta_topic_by_id(rw_api_meta(req), i->topic_id);
    if (!t || i->index < 0 || i->index >= t->n_partitions) {
        i->error = !t && f->version >= 13 ? (int16_t)RW_KERR_UNKNOWN_TOPIC_ID
                                          : (int16_t)RW_KERR_UNKNOWN_TOPIC_OR_PARTITION;
        return;
    }
    if (i->error == RW_KERR_UNKNOWN_TOPIC_OR_PARTITION)
        i->error = RW_KERR_NOT_LEADER_OR_FOLLOWER;
    const struct rw_meta_partition *m = &t->partitions[i->index];
    if (f->version < 16 || m->leader < 0 || !add_endpoint(req, m->leader))
        return;
    item->row->current_leader.leader_id = m->leader;
    item->row->current_leader.leader_epoch = m->leader_epoch;
}

/* ---- rows ---- */

void rw_fetch_row_init(struct rw_fetch *f, struct rw_fetch_response_partition *row, int32_t index,
                       int16_t error)
{
    rw_fetch_response_partition_init(row);
    row->partition_index = index;
    row->error_code = error;
    row->high_watermark = -1;
    row->records = (struct rw_wire_records){.p = (const uint8_t *)"", .n = 0}; /* not null */
    row->n_aborted_transactions = -1;
    if (error)
        rw_metric_error(f->fan.req->shard->metrics, RW_API_FETCH, error);
}

static void fill_aborted(struct rw_fetch *f, struct rw_fetch_item *item)
{
    struct rw_fetch_response_partition *out = item->row;
    const size_t n = item->aborted.n;
    out->n_aborted_transactions = 0;
    if (n == 0)
        return;
    out->aborted_transactions =
        rw_arena_array(&f->fan.req->arena, n, sizeof(*out->aborted_transactions));
    if (!out->aborted_transactions) {
        rw_fetch_item_drop_range(item); /* not without them: the client asks again */
        out->error_code = RW_KERR_KAFKA_STORAGE_ERROR;
        return;
    }
    out->n_aborted_transactions = (int32_t)n;
    for (size_t i = 0; i < n; i++) {
        out->aborted_transactions[i].producer_id = item->aborted.at[i].producer_id;
        out->aborted_transactions[i].first_offset = item->aborted.at[i].first_offset;
    }
    rw_txn_index_deinit(&item->aborted);
}

/* A few records cost less to copy than the two system calls that send them from their file: an
 * answer for many partitions then leaves in one piece. Finding them has brought them into the
 * page cache. False: they stay where they are. */
static bool copy_records(struct rw_fetch *f, struct rw_fetch_item *item)
{
    enum { RANGE_BYTES_MAX = 4 << 10, ARENA_BYTES_MAX = 64 << 10 };
    struct rw_arena *arena = &f->fan.req->arena;
    const size_t n = item->range.n;
    size_t got = 0;
    if (n > RANGE_BYTES_MAX || arena->used > ARENA_BYTES_MAX)
        return false;
    uint8_t *bytes = rw_arena_alloc(arena, n);
    if (!bytes || rw_log_range_read(&item->range, bytes, n, &got) || got < n)
        return false;
    item->row->records = (struct rw_wire_records){.p = bytes, .n = n};
    rw_log_range_release(&item->range);
    item->range = (struct rw_log_range){0};
    return true;
}

/* Of a closed log, which has no file to send them from. */
static void take_copy(struct rw_fetch *f, struct rw_fetch_item *item)
{
    const size_t n = item->range.n;
    uint8_t *bytes = rw_arena_alloc(&f->fan.req->arena, n);
    if (bytes)
        item->row->records =
            (struct rw_wire_records){.p = memcpy(bytes, item->range.bytes, n), .n = n};
    else
        item->row->error_code = RW_KERR_KAFKA_STORAGE_ERROR; /* retriable */
    rw_fetch_item_drop_range(item);
}

static void fill_records(struct rw_fetch *f, struct rw_fetch_item *item)
{
    if (f->committed)
        fill_aborted(f, item);
    size_t n = item->range.n;
    if (n == 0)
        return;
    if (item->copy) {
        take_copy(f, item);
        return;
    }
    if (copy_records(f, item))
        return;
    if (item->is_throttled)
        rw_throttle_spend(f->fan.req->shard, RW_THROTTLE_LEADER, n);
    void *ext = rw_request_add_range(f->fan.req, &item->range, n <= item->warm);
    item->range = (struct rw_log_range){0};
    if (ext)
        item->row->records = (struct rw_wire_records){.n = n, .ext = ext};
    else
        item->row->error_code = RW_KERR_KAFKA_STORAGE_ERROR; /* retriable */
}

static void fill_row(struct rw_fetch *f, struct rw_fetch_item *item)
{
    struct rw_fetch_response_partition *row = item->row;
    explain_error(f, item);
    row->error_code = item->base.error;
    rw_metric_error(f->fan.req->shard->metrics, RW_API_FETCH, row->error_code);
    /* A follower would take our high watermark for a log that may have to be cut. */
    if (item->is_unchecked && f->follower >= 0)
        return;
    row->high_watermark = item->at.high_watermark;
    row->last_stable_offset = item->at.last_stable;
    row->log_start_offset = item->at.log_start;
    row->replicated_offset = item->at.everywhere;
    row->intact_from = item->at.lacked;
    row->preferred_read_replica = item->nearer;
    if (item->diverges) {
        row->diverging_epoch.epoch = item->diverging_epoch;
        row->diverging_epoch.end_offset = item->diverging_end;
    }
    const int64_t next_offset = item->range.next_offset;
    fill_records(f, item);
    if (f->session && f->is_streamed && row->records.n > 0)
        rw_fetch_stream_advance(item, next_offset);
    if (f->is_own_reader && item->is_cold && row->records.n == 0)
        rw_own_reader_hold_back(row);
}

bool rw_fetch_answer(struct rw_fetch *f)
{
    size_t n = 0;
    struct rw_fetch_item **items = line_up(f, &n);
    if (items)
        apply_max_bytes(f, items, n);
    const bool complete = items && (!f->session || rw_fetch_session_rows(f, items, n));
    for (size_t i = 0; complete && i < n; i++)
        if (items[i]->row)
            fill_row(f, items[i]);
    if (complete && f->session)
        rw_fetch_session_told(f, items, n);
    for (int s = 0; s < f->fan.req->shard->broker->n_shards; s++)
        RW_FETCH_EACH (item, &f->fan.legs[s])
            rw_fetch_item_drop_range(item);
    return complete;
}
