/* Every batch is checked: a consumer rejects a damaged one, and its records would be given up. */
#include "broker/share/reader.h"

#include "base/order.h"
#include "log/write/txn.h"

#define READ_BYTES (64u << 10)

void rw_share_reader_deinit(struct rw_share_reader *r)
{
    rw_cold_batches_deinit(&r->read);
    rw_records_deinit(&r->records);
}

static int refill_from_log(struct rw_share_reader *r, int64_t offset)
{
    struct rw_buf *bytes = &r->read.bytes;
    struct rw_log_range range = {0};
    if (offset >= rw_log_end(r->log))
        return RW_OK;
    int rc = rw_log_read(r->log, offset, INT64_MAX, READ_BYTES, true, &range);
    rw_buf_clear(bytes);
    if (!rc && range.n)
        rc = rw_buf_reserve(bytes, range.n)
                 ? rw_file_read_at(range.file, range.at, bytes->p, range.n, &r->read.end)
                 : RW_E_NOMEM;
    if (!rc && r->read.end < range.n)
        rc = RW_E_CORRUPT;
    rw_log_range_release(&range);
    /* Its segment has left the disk meanwhile, which does not mean that it is gone. */
    return r->cold->is_tiered && offset < rw_log_start(r->log) ? RW_E_AGAIN : rc;
}

static int refill(struct rw_share_reader *r, int64_t offset)
{
    int rc = RW_OK;
    r->read.at = r->read.end = 0;
    offset = rw_max(offset, rw_cold_view_start(r->cold, r->log));
    for (; !rc && r->read.at == r->read.end; offset = r->read.to) {
        r->missing = offset;
        if (!(r->is_cold = offset < r->cold->local_start)) {
            r->read.at = r->read.end = 0;
            rc = refill_from_log(r, offset);
            break;
        }
        rc = rw_cold_read(r->cold, offset, &r->read);
    }
    if (rc)
        r->read.at = r->read.end = 0;
    return rc;
}

int rw_share_read_batch(struct rw_share_reader *r, int64_t offset)
{
    struct rw_cold_batches *in = &r->read;
    struct rw_batch b;
    if (r->batch.n && rw_batch_last_offset(&r->records.batch) >= offset)
        return 1;
    r->has_record = false;
    r->batch.n = 0;
    do {
        int rc = in->at < in->end ? RW_OK : refill(r, offset);
        if (!rc && in->end)
            rc = rw_batch_check(in->bytes.p + in->at, in->end - in->at, &b);
        if (rc || !in->end)
            return rc;
        in->at += rw_batch_size(&b);
    } while (rw_batch_last_offset(&b) < offset);
    r->batch = rw_slice(in->bytes.p + in->at - rw_batch_size(&b), rw_batch_size(&b));
    int rc = rw_records_open(&r->records, r->batch.p, r->batch.n);
    return rc ? rc : 1;
}

int rw_share_read_record(struct rw_share_reader *r, int64_t offset)
{
    int rc = offset < rw_cold_view_start(r->cold, r->log) ? 0 : rw_share_read_batch(r, offset);
    while (rc == 1 && (!r->has_record || r->record.offset < offset)) {
        rc = rw_records_next(&r->records, &r->record);
        r->has_record = rc == 1;
    }
    return rc == 1 ? r->record.offset == offset : rc;
}

/* The entries lie in the current batch or before it. When they are most of it, it travels as it is;
 * otherwise they are cut out, so that many consumers do not each receive all of a large batch. */
static int copy_from_batch(struct rw_share_reader *r, struct rw_share_entry *entries, size_t n,
                           struct rw_builder *part, struct rw_buf *out)
{
    const struct rw_batch *b = &r->records.batch;
    const bool whole = 2 * n > (size_t)b->records_count;
    struct rw_slice bytes = r->batch;
    size_t found = 0;
    rw_builder_reset(part, b->base_offset);
    part->leader_epoch = b->leader_epoch;
    part->attributes = b->attributes & RW_ATTR_LOG_APPEND_TIME;
    for (size_t i = 0; i < n; i++) {
        int rc = rw_share_read_record(r, entries[i].offset);
        entries[i].missing = rc == 0 ? RW_SHARE_GONE : RW_SHARE_PRESENT;
        found += rc == 1;
        if (rc == 1 && !whole)
            rc = rw_builder_copy(part, &r->record);
        if (rc < 0)
            return rc;
    }
    int rc = whole ? RW_OK : rw_builder_finish(part, &bytes);
    if (!rc && found)
        rw_buf_add(out, bytes.p, bytes.n);
    return out->failed ? RW_E_NOMEM : rc;
}

int rw_share_is_aborted(const struct rw_share_reader *r)
{
    const struct rw_batch *b = &r->records.batch;
    struct rw_txn_index aborted = {0};
    if (!(b->attributes & RW_ATTR_TRANSACTIONAL))
        return 0;
    if (r->is_cold)
        return rw_txn_index_covers(&r->read.aborted, b->producer_id, b->base_offset);
    if (rw_log_first_undecided(r->log, b->base_offset) == b->base_offset)
        return RW_E_CORRUPT;
    int rc = rw_log_aborted(r->log, b->base_offset, b->base_offset + 1, &aborted);
    if (rc == RW_E_RANGE && r->cold->is_tiered)
        rc = RW_E_AGAIN;
    if (rc == RW_OK)
        rc = rw_txn_index_covers(&aborted, b->producer_id, b->base_offset);
    rw_txn_index_deinit(&aborted);
    return rc;
}

/* Of the current batch: an enum rw_share_absence, or an error. */
static int absence_of(const struct rw_share_reader *r, int64_t last_stable)
{
    const struct rw_batch *b = &r->records.batch;
    if (last_stable < 0)
        return RW_SHARE_PRESENT;
    if (b->base_offset >= last_stable)
        return RW_SHARE_UNDECIDED;
    const int rc = rw_share_is_aborted(r);
    return rc == RW_E_AGAIN ? RW_SHARE_UNDECIDED
           : rc < 0         ? rc
           : rc             ? RW_SHARE_GONE
                            : RW_SHARE_PRESENT;
}

int rw_share_read_acquired(struct rw_log *log, const struct rw_cold_view *cold, int64_t last_stable,
                           struct rw_share_entry *entries, size_t n, struct rw_buf *out)
{
    struct rw_share_reader r = {.log = log, .cold = cold};
    struct rw_builder part;
    int rc = RW_OK;
    rw_builder_init(&part);
    for (size_t i = 0, end; i < n && !rc; i = end) {
        rc = rw_share_read_batch(&r, entries[i].offset);
        entries[i].missing = rc == 0 ? RW_SHARE_GONE : RW_SHARE_PRESENT;
        end = i + 1;
        if (rc == RW_E_AGAIN) {
            entries[i].missing = RW_SHARE_UNDECIDED;
            rc = RW_OK;
        }
        if (rc != 1)
            continue;
        while (end < n && entries[end].offset <= rw_batch_last_offset(&r.records.batch))
            end++;
        const int absence = absence_of(&r, last_stable);
        for (size_t k = i; absence > 0 && k < end; k++)
            entries[k].missing = (int8_t)absence;
        rc = absence < 0 ? absence
             : absence   ? RW_OK
                         : copy_from_batch(&r, entries + i, end - i, &part, out);
        if (r.is_cold && r.read.at == r.read.end &&
            entries[end - 1].offset >= rw_batch_last_offset(&r.records.batch))
            rw_cold_read_done(cold, entries[end - 1].offset);
    }
    rw_builder_deinit(&part);
    rw_share_reader_deinit(&r);
    return rc;
}

const char *rw_share_read_failure(int code)
{
    return code == RW_E_CORRUPT ? "a damaged batch stops a queue; see rollway cluster health"
                                : "cannot read records of a queue";
}
