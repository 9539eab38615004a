/* See view.h. The batches in the cache were checked when they were unpacked. */
#include "broker/cold/view.h"

#include "base/order.h"
#include "broker/partition/partitions.h"

void rw_cold_view_init(struct rw_cold_view *v, const struct rw_partition *p)
{
    struct rw_cold_cache *cache = p->shard->broker->cold_cache;
    *v = (struct rw_cold_view){0};
    if (cache || p->part.start < p->part.local_start)
        *v = (struct rw_cold_view){
            cache,    rw_cold_rows_ref(p->rows), p->topic_id, p->part.start, p->part.local_start,
            p->index, .is_tiered = true};
}

void rw_cold_view_deinit(struct rw_cold_view *v)
{
    rw_cold_rows_unref(v->rows);
    *v = (struct rw_cold_view){0};
}

int64_t rw_cold_view_start(const struct rw_cold_view *v, const struct rw_log *log)
{
    return v->is_tiered ? v->start : rw_log_start(log);
}

const struct rw_cold_row *rw_cold_view_row(const struct rw_cold_view *v, int64_t offset,
                                           struct rw_cold_key *ret_key, int64_t *ret_to)
{
    const struct rw_cold_row *row =
        v->cache && offset < v->local_start ? rw_cold_rows_find(v->rows, offset) : NULL;
    if (!row)
        return NULL;
    *ret_key = (struct rw_cold_key){row->object.name, v->topic_id, v->partition};
    *ret_to = rw_min(row->to, v->local_start);
    return row;
}

void rw_cold_batches_deinit(struct rw_cold_batches *b)
{
    rw_buf_deinit(&b->bytes);
    rw_txn_index_deinit(&b->aborted);
}

static bool batch_at(const struct rw_cold_batches *b, size_t at, struct rw_batch *ret_batch)
{
    return at < b->end && rw_batch_decode(b->bytes.p + at, b->end - at, ret_batch) == RW_OK;
}

static int read_block(const struct rw_cold_view *v, int64_t offset, struct rw_cold_batches *b,
                      struct rw_file **ret_file)
{
    struct rw_cold_key key;
    struct rw_cold_piece piece;
    struct rw_aborted_txn txn;
    struct rw_batch batch;
    int64_t to;
    b->at = b->end = b->aborted.n = 0;
    int rc = rw_cold_view_row(v, offset, &key, &to)
                 ? rw_cold_cache_read(v->cache, &key, offset, &b->bytes, &piece, ret_file)
                 : RW_E_AGAIN;
    if (rc)
        return rc;
    for (size_t at = piece.n_batch_bytes; !rc && at < b->bytes.n; at += sizeof(txn)) {
        memcpy(&txn, b->bytes.p + at, sizeof(txn));
        rc = rw_txn_index_add(&b->aborted, &txn);
    }
    if (rc)
        return rc;
    b->to = rw_min(to, piece.to);
    b->end = piece.n_batch_bytes;
    size_t at = 0;
    for (; batch_at(b, at, &batch) && batch.base_offset < b->to; at += rw_batch_size(&batch))
        if (rw_batch_last_offset(&batch) < offset)
            b->at = at + rw_batch_size(&batch);
    b->end = at;
    return RW_OK;
}

int rw_cold_read(const struct rw_cold_view *v, int64_t offset, struct rw_cold_batches *b)
{
    return read_block(v, offset, b, NULL);
}

void rw_cold_read_done(const struct rw_cold_view *v, int64_t offset)
{
    struct rw_cold_key key;
    int64_t to;
    if (rw_cold_view_row(v, offset, &key, &to))
        rw_cold_cache_done(v->cache, &key, offset);
}

/* Returns the offset behind the range. */
static int64_t choose_range(const struct rw_cold_batches *b, int64_t below, size_t max_bytes,
                            bool min_one, struct rw_log_range *range)
{
    struct rw_batch batch;
    int64_t end = b->to;
    range->first_offset = b->to;
    for (range->at = b->at; batch_at(b, range->at, &batch) && batch.records_count == 0 &&
                            rw_batch_last_offset(&batch) + 1 < below;)
        range->at += rw_batch_size(&batch);
    if (batch_at(b, range->at, &batch))
        range->first_offset = batch.base_offset;
    while (batch_at(b, range->at + range->n, &batch) &&
           (range->n + rw_batch_size(&batch) <= max_bytes || (min_one && range->n == 0))) {
        range->n += rw_batch_size(&batch);
        end = rw_batch_last_offset(&batch) + 1;
    }
    range->more = range->at + range->n < b->end || (range->n > 0 && end < below);
    return end;
}

int rw_cold_read_range(const struct rw_cold_view *v, int64_t offset, int64_t below,
                       size_t max_bytes, bool min_one, struct rw_txn_index *aborted,
                       struct rw_log_range *ret_range)
{
    struct rw_cold_batches b = {0};
    struct rw_log_range range = {0};
    int rc = read_block(v, offset, &b, &range.file);
    const int64_t end = rc ? offset : choose_range(&b, below, max_bytes, min_one, &range);
    for (size_t i = 0; !rc && aborted && range.n > 0 && i < b.aborted.n; i++)
        if (b.aborted.at[i].first_offset < end && b.aborted.at[i].last_offset >= range.first_offset)
            rc = rw_txn_index_add(aborted, &b.aborted.at[i]);
    if (!rc && range.at + range.n == b.end)
        rw_cold_read_done(v, offset);
    if (rc || range.n == 0) {
        rw_file_close(range.file);
        range.file = NULL;
    }
    if (!rc)
        *ret_range = range;
    rw_cold_batches_deinit(&b);
    return rc;
}
