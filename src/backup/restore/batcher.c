/* See batcher.h. */
#include "backup/restore/batcher.h"

#include "base/order.h"
#include "wire/backup.h"

enum { BATCH_BYTES = 1000 << 10, SPAN_MAX = 1 << 30 };

static int fail_to_make_batch(struct rw_batcher *b, int code)
{
    return rw_client_fail(b->err, code, "cannot make a batch: %s", rw_code_text(code));
}

static void begin_batch(struct rw_builder *b, int64_t offset)
{
    rw_builder_reset(b, offset);
    b->attributes = 0;
    b->codec = RW_CODEC_NONE;
    b->producer_id = RW_NO_PRODUCER_ID;
    b->producer_epoch = RW_NO_PRODUCER_EPOCH;
}

void rw_batcher_begin(struct rw_batcher *b, int64_t offset)
{
    begin_batch(&b->builder, offset);
    b->gap = (struct rw_gap){0};
}

/* The batch spans the offsets below `end`. The next one begins there. */
static int finish_batch(struct rw_batcher *b, int64_t end)
{
    struct rw_slice batch;
    int rc = b->builder.count == 0 ? rw_gap_fill(&b->gap, &b->builder, end) : RW_OK;
    b->builder.last_offset = end - 1;
    b->builder.leader_epoch = RW_RESTORED_BATCH_EPOCH;
    rc = rc ? rc : rw_builder_finish(&b->builder, &batch);
    rc = rc ? fail_to_make_batch(b, rc) : b->take(b, batch);
    if (!rc)
        begin_batch(&b->builder, end);
    return rc;
}

/* A batch ends with its last record, and a gap belongs to the next one. A fetch at the gap would
 * otherwise get only records that its consumer has, and KafkaJS would repeat it for ever. */
static int finish_gathered(struct rw_batcher *b)
{
    return b->builder.count > 0 ? finish_batch(b, b->builder.last_offset + 1) : RW_OK;
}

int rw_batcher_reach(struct rw_batcher *b, int64_t end)
{
    int rc = finish_gathered(b);
    while (!rc && b->builder.base_offset < end)
        rc = finish_batch(b, rw_min(end, b->builder.base_offset + SPAN_MAX));
    return rc;
}

/* A batch has one append time for all its records. */
static bool joins_batch(const struct rw_builder *b, const struct rw_batch *of,
                        const struct rw_record *record)
{
    const uint16_t own_time = of->attributes & RW_ATTR_LOG_APPEND_TIME;
    if (record->offset - b->base_offset >= SPAN_MAX)
        return false;
    return b->count == 0 ||
           (own_time == b->attributes && (!own_time || record->timestamp == b->max_timestamp) &&
            rw_builder_size(b) + record->key.n + record->value.n + record->headers.n < BATCH_BYTES);
}

int rw_batcher_add_record(struct rw_batcher *b, const struct rw_batch *of,
                          const struct rw_record *record)
{
    int rc = joins_batch(&b->builder, of, record) ? RW_OK : finish_gathered(b);
    if (!rc && record->offset - b->builder.base_offset >= SPAN_MAX)
        rc = rw_batcher_reach(b, record->offset);
    if (rc)
        return rc;
    if (b->builder.count == 0) {
        b->builder.attributes = of->attributes & RW_ATTR_LOG_APPEND_TIME;
        b->builder.codec = rw_batch_codec(of);
    }
    rc = rw_builder_copy(&b->builder, record);
    return rc ? fail_to_make_batch(b, rc) : RW_OK;
}

int rw_batcher_add_whole(struct rw_batcher *b, const struct rw_batch *batch, struct rw_slice bytes)
{
    struct rw_buf *copy = &b->builder.out;
    int rc = rw_batcher_reach(b, batch->base_offset);
    if (rc)
        return rc;
    rw_buf_clear(copy);
    rw_buf_add(copy, bytes.p, bytes.n);
    rw_store_be16(copy->p + RW_BATCH_CRC_FROM,
                  batch->attributes & (RW_ATTR_CODEC_MASK | RW_ATTR_LOG_APPEND_TIME));
    rw_batch_set_producer(copy->p, copy->n, RW_NO_PRODUCER_ID, RW_NO_PRODUCER_EPOCH,
                          RW_NO_SEQUENCE);
    rw_batch_set_leader_epoch(copy->p, RW_RESTORED_BATCH_EPOCH);
    b->builder.last_offset = rw_batch_last_offset(batch);
    if ((rc = b->take(b, rw_slice(copy->p, copy->n))) == RW_OK)
        rw_builder_reset(&b->builder, b->builder.last_offset + 1);
    return rc;
}
