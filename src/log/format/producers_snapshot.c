/*
 * The producer snapshot file, version 1, as Kafka's ProducerStateManager writes it. Big-endian:
 *
 *   off size field
 *     0    2  version = 1
 *     2    4  crc32c of bytes [6, end)
 *     6    4  count
 *    10   46  per producer: id 8, epoch 2, last_sequence 4, last_offset 8, offset_delta 4,
 *             timestamp 8, coordinator_epoch 4, current_txn_first_offset 8
 *
 * Before the first segment of a tiered log, a producer has an entry for each of its last batches,
 * oldest first: they cannot be recalled from the log.
 */
#include "log/format/producers.h"

#include "base/bytes.h"
#include "base/crc32c.h"

#define VERSION    1
#define CRC_FROM   6
#define HEADER     10
#define ENTRY_SIZE 46

/* Of its first n batches, the last. */
static void encode_one(const struct rw_producer *p, int n, struct rw_buf *out)
{
    static const struct rw_producer_batch none = {RW_NO_SEQUENCE, 0, -1, RW_NO_TIMESTAMP};
    const struct rw_producer_batch *last = n ? &p->batches[n - 1] : &none;
    rw_buf_add_be64(out, (uint64_t)p->id);
    rw_buf_add_be16(out, (uint16_t)p->epoch);
    rw_buf_add_be32(out, (uint32_t)last->last_sequence);
    rw_buf_add_be64(out, (uint64_t)last->last_offset);
    rw_buf_add_be32(out, (uint32_t)last->offset_delta);
    rw_buf_add_be64(out, (uint64_t)(n < p->batches_n ? last->timestamp : p->last_seen_ms));
    rw_buf_add_be32(out, (uint32_t)p->coordinator_epoch);
    rw_buf_add_be64(out, (uint64_t)p->txn_first_offset);
}

static void encode_producers(const struct rw_producers *ps, bool has_all_batches,
                             struct rw_buf *out)
{
    size_t start = out->n;
    rw_buf_add_be16(out, VERSION);
    rw_buf_add_be32(out, 0);
    rw_buf_add_be32(out, 0);
    uint32_t count = 0;
    for (size_t i = 0; i < ps->cap; i++) {
        /* Without an epoch: room was made, but the append then failed. */
        if (!ps->slots[i] || ps->slots[i]->epoch == RW_NO_PRODUCER_EPOCH)
            continue;
        for (int n = 1; has_all_batches && n < ps->slots[i]->batches_n; n++, count++)
            encode_one(ps->slots[i], n, out);
        encode_one(ps->slots[i], ps->slots[i]->batches_n, out);
        count++;
    }
    if (out->failed)
        return;
    rw_store_be32(out->p + start + CRC_FROM, count);
    rw_store_be32(out->p + start + 2,
                  rw_crc32c(0, out->p + start + CRC_FROM, out->n - start - CRC_FROM));
}

void rw_producers_snapshot_encode(const struct rw_producers *ps, struct rw_buf *out)
{
    encode_producers(ps, false, out);
}

void rw_producers_snapshot_encode_all(const struct rw_producers *ps, struct rw_buf *out)
{
    encode_producers(ps, true, out);
}

static bool is_next_batch(const struct rw_producer *p, int16_t epoch,
                          const struct rw_producer_batch *b)
{
    return p->epoch == epoch && p->batches_n > 0 && p->batches_n < RW_PRODUCER_BATCHES &&
           b->last_offset > p->batches[p->batches_n - 1].last_offset;
}

static int decode_one(struct rw_producers *ps, const uint8_t *p)
{
    const int64_t id = (int64_t)rw_load_be64(p);
    const int16_t epoch = (int16_t)rw_load_be16(p + 8);
    const struct rw_producer_batch last = {.last_sequence = (int32_t)rw_load_be32(p + 10),
                                           .last_offset = (int64_t)rw_load_be64(p + 14),
                                           .offset_delta = (int32_t)rw_load_be32(p + 22),
                                           .timestamp = (int64_t)rw_load_be64(p + 26)};
    const struct rw_producer *known = rw_producers_find(ps, id);
    if (id < 0 || (known && !is_next_batch(known, epoch, &last)))
        return RW_E_CORRUPT;
    int rc = rw_producers_reserve(ps, id);
    if (rc)
        return rc;
    struct rw_producer *out = rw_producers_find(ps, id);
    out->epoch = epoch;
    out->last_seen_ms = last.timestamp;
    out->coordinator_epoch = (int32_t)rw_load_be32(p + 34);
    const int64_t txn_first_offset = (int64_t)rw_load_be64(p + 38);
    if (txn_first_offset >= 0 && out->txn_first_offset < 0)
        rw_producers_open_txn(ps, out, txn_first_offset);
    if (last.last_offset >= 0 && last.last_sequence >= 0 && last.offset_delta >= 0)
        out->batches[out->batches_n++] = last;
    return RW_OK;
}

int rw_producers_snapshot_decode(struct rw_producers *ps, struct rw_slice bytes)
{
    rw_producers_clear(ps);
    if (bytes.n < HEADER)
        return RW_E_CORRUPT;
    if (rw_load_be16(bytes.p) != VERSION)
        return RW_E_UNSUPPORTED;
    if (rw_load_be32(bytes.p + 2) != rw_crc32c(0, bytes.p + CRC_FROM, bytes.n - CRC_FROM))
        return RW_E_CORRUPT;
    uint32_t count = rw_load_be32(bytes.p + CRC_FROM);
    if ((bytes.n - HEADER) / ENTRY_SIZE != count || (bytes.n - HEADER) % ENTRY_SIZE)
        return RW_E_CORRUPT;
    int rc = RW_OK;
    for (uint32_t i = 0; i < count && !rc; i++)
        rc = decode_one(ps, bytes.p + HEADER + (size_t)i * ENTRY_SIZE);
    if (rc)
        rw_producers_clear(ps);
    return rc;
}
