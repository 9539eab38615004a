/*
 * What stays (KIP-98, KIP-534):
 *
 *   anything above the map             stays as it is
 *   record whose key has a later one   goes
 *   record that was aborted            goes
 *   record without a key               goes, as in Kafka, unless the pass keeps such records
 *   tombstone                          gets a delete horizon; goes in a pass after that time
 *   marker                             the same, once no batch of its transaction is left
 *   last batch of a live producer      its header stays: it holds epoch and sequence
 *   first batch of a leader epoch      its header stays, or all of a marker: replicas compare their
 *                                      logs by where epochs begin, and learn that from the batches
 *   marker that fences a live producer stays
 *   last batch of a group              its header stays: readers must reach the segment's end
 *
 * A marker is never reduced to its header, which would not tell a commit from an abort.
 */
#include "log/compact/filter.h"

#include <stdlib.h>

#include "base/hash.h"
#include "base/mem.h"
#include "base/order.h"

struct producer {
    int64_t id;
    int16_t fencing_epoch; /* its epoch, when only a marker tells of it; otherwise -1 */
    bool txn_has_batches;  /* some stayed since its last marker */
};

static bool is_producer(const void *item, const void *id)
{
    return ((const struct producer *)item)->id == *(const int64_t *)id;
}

static struct producer *find_producer(const struct rw_compact_filter *f, int64_t id)
{
    return rw_map_get(&f->producers, rw_hash_int(f->map.secret[0], id), is_producer, &id);
}

static int add_producer(struct rw_compact_filter *f, struct producer producer)
{
    struct producer *p = rw_memdup(&producer, sizeof(producer));
    int rc = p ? rw_map_put(&f->producers, rw_hash_int(f->map.secret[0], p->id), p) : RW_E_NOMEM;
    if (rc)
        rw_free(p);
    return rc;
}

int rw_filter_set_headers(struct rw_compact_filter *f, const struct rw_producers *live,
                          const struct rw_epochs *epochs)
{
    f->headers = rw_alloc_array(live->n + epochs->n + 1, sizeof(*f->headers));
    if (!f->headers)
        return RW_E_NOMEM;
    for (size_t i = 0; i < live->cap; i++) {
        const struct rw_producer *p = live->slots[i];
        if (p && p->batches_n)
            f->headers[f->headers_n++] = p->batches[p->batches_n - 1].last_offset;
        else if (p && add_producer(f, (struct producer){p->id, p->epoch, false}))
            return RW_E_NOMEM;
    }
    for (size_t i = 0; i < epochs->n; i++)
        f->headers[f->headers_n++] = epochs->at[i].start;
    f->headers[f->headers_n++] = INT64_MAX;
    qsort(f->headers, f->headers_n, sizeof(*f->headers), rw_order_int64);
    return RW_OK;
}

void rw_filter_deinit(struct rw_compact_filter *f)
{
    struct producer *p;
    for (size_t at = 0; (p = rw_map_next(&f->producers, &at));)
        rw_free(p);
    rw_map_deinit(&f->producers);
    rw_free(f->headers);
    rw_key_map_deinit(&f->map);
    rw_txn_index_deinit(&f->aborted);
    rw_records_deinit(&f->records);
    rw_buf_deinit(&f->stays);
    rw_builder_deinit(&f->builder);
}

bool rw_filter_is_aborted(const struct rw_compact_filter *f, const struct rw_batch *b)
{
    return (b->attributes & RW_ATTR_TRANSACTIONAL) &&
           rw_txn_index_covers(&f->aborted, b->producer_id, b->base_offset);
}

static int64_t next_header(struct rw_compact_filter *f, int64_t offset)
{
    while (f->headers[f->headers_at] < offset)
        f->headers_at++;
    return f->headers[f->headers_at];
}

int64_t rw_filter_next_needed(struct rw_compact_filter *f, int64_t offset)
{
    if (offset < f->map.from || offset >= f->map.below)
        return offset;
    const int64_t record = rw_key_map_next(&f->map, offset), header = next_header(f, offset);
    return record < header ? record : header;
}

/* ---- deciding ---- */

struct verdict {
    int32_t records;    /* how many stay; f->stays says which */
    bool needs_horizon; /* one of them is to go later */
    bool needs_header;
};

/* One that came with a copy from the leader does not count: what the batch deletes or ends is
 * still here, and readers must have their time after that has gone. */
static bool has_horizon(const struct rw_compact_filter *f, const struct rw_batch *b)
{
    return (b->attributes & RW_ATTR_DELETE_HORIZON) && rw_batch_last_offset(b) < f->map.from;
}

static bool is_expired(const struct rw_compact_filter *f, const struct rw_batch *b)
{
    return has_horizon(f, b) && b->base_timestamp <= f->now_ms &&
           rw_batch_last_offset(b) < f->seen_below;
}

static bool record_stays(struct rw_compact_filter *f, const struct rw_batch *b,
                         const struct rw_record *r)
{
    if (r->offset >= f->map.below)
        return true;
    if (!r->key.p)
        return f->map.keeps_keyless;
    if (!r->value.p && is_expired(f, b)) {
        f->dropped_below = r->offset + 1;
        return false;
    }
    if (r->offset < f->map.from)
        return !rw_key_map_has(&f->map, r->key);
    return rw_key_map_next(&f->map, r->offset) == r->offset;
}

static int judge_data(struct rw_compact_filter *f, const struct rw_batch *b, struct verdict *v)
{
    struct rw_records records = f->records; /* a copy: rebuild_batch() reads them again */
    struct rw_record r;
    int rc = RW_OK;
    const int64_t last = rw_batch_last_offset(b);
    const bool aborted = rw_filter_is_aborted(f, b);
    for (size_t i = 0; !aborted && (rc = rw_records_next(&records, &r)) == 1; i++) {
        const bool stays = record_stays(f, b, &r);
        f->stays.p[i] = stays;
        v->records += stays;
        /* The clock of a tombstone starts when the older values of its key are gone. */
        v->needs_horizon |= stays && r.key.p && !r.value.p && last < f->map.below;
    }
    v->needs_header |= next_header(f, b->base_offset) <= last;
    if (rc || !(b->attributes & RW_ATTR_TRANSACTIONAL) || !(v->records || v->needs_header))
        return rc;
    struct producer *p = find_producer(f, b->producer_id);
    if (!p)
        return add_producer(f, (struct producer){b->producer_id, -1, true});
    p->txn_has_batches = true;
    return RW_OK;
}

static void judge_marker(struct rw_compact_filter *f, const struct rw_batch *b, struct verdict *v)
{
    struct producer *p = find_producer(f, b->producer_id);
    const bool is_needed = b->producer_id < 0 || next_header(f, b->base_offset) == b->base_offset ||
                           (p && (p->txn_has_batches || p->fencing_epoch == b->producer_epoch));
    v->needs_horizon = !is_needed && b->records_count && !is_expired(f, b);
    v->needs_header |= is_needed || v->needs_horizon;
    v->records = v->needs_header ? b->records_count : 0;
    if (!v->records)
        f->dropped_below = b->base_offset + 1;
    memset(f->stays.p, 1, (size_t)b->records_count);
    if (p)
        p->txn_has_batches = false;
    if (p && p->fencing_epoch < 0) {
        rw_map_remove(&f->producers, rw_hash_int(f->map.secret[0], p->id), p);
        rw_free(p);
    }
}

/* ---- building ---- */

static int rebuild_batch(struct rw_compact_filter *f, const struct rw_batch *b,
                         const struct verdict *v, int64_t horizon_ms, struct rw_slice *ret_kept)
{
    struct rw_builder *out = &f->builder;
    rw_builder_reset(out, b->base_offset);
    out->producer_id = b->producer_id;
    out->producer_epoch = b->producer_epoch;
    out->base_sequence = b->base_sequence;
    out->leader_epoch = b->leader_epoch;
    out->codec = v->records ? rw_batch_codec(b) : RW_CODEC_NONE;
    out->level = RW_LEVEL_DEFAULT;
    out->attributes = b->attributes & (uint16_t)~RW_ATTR_DELETE_HORIZON;
    if (v->needs_horizon) {
        out->attributes |= RW_ATTR_DELETE_HORIZON;
        out->base_timestamp = horizon_ms;
    }
    for (size_t i = 0; out->count < v->records; i++) {
        struct rw_record r;
        if (rw_records_next(&f->records, &r) != 1)
            return RW_E_CORRUPT;
        int rc = f->stays.p[i] ? rw_builder_copy(out, &r) : RW_OK;
        if (rc)
            return rc;
    }
    out->last_offset = rw_batch_last_offset(b);
    if (!v->records)
        out->max_timestamp = b->max_timestamp;
    return rw_builder_finish(out, ret_kept);
}

int rw_filter_batch(struct rw_compact_filter *f, const struct rw_batch *b, const uint8_t *bytes,
                    bool ends_group, struct rw_slice *ret_kept)
{
    struct verdict v = {.needs_header = ends_group};
    *ret_kept = rw_slice(bytes, rw_batch_size(b));
    if (b->base_offset >= f->map.below)
        return RW_OK;
    int rc = rw_records_open(&f->records, bytes, rw_batch_size(b));
    if (!rc && !rw_buf_reserve(&f->stays, (size_t)b->records_count + 1))
        rc = RW_E_NOMEM;
    if (!rc && rw_batch_is_control(b))
        judge_marker(f, b, &v);
    else if (!rc)
        rc = judge_data(f, b, &v);
    if (rc)
        return rc;
    const int64_t horizon_ms = has_horizon(f, b) ? b->base_timestamp : f->new_horizon_ms;
    if (v.needs_horizon && horizon_ms < f->next_horizon_ms)
        f->next_horizon_ms = horizon_ms;
    if (!v.records && !v.needs_header)
        *ret_kept = rw_slice(NULL, 0);
    else if (v.records < b->records_count || (v.needs_horizon && !has_horizon(f, b)))
        return rebuild_batch(f, b, &v, horizon_ms, ret_kept);
    return RW_OK;
}
