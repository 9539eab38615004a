/*
 * The file of a resume point. It is overwritten in place, so bytes of an older one may follow.
 * Big-endian:
 *
 *   off size field
 *     0    4  crc32c of bytes [4, end)
 *     4    4  version = 1
 *     8   12  sizes of the three parts
 *    20   32  base, offset, max_timestamp, max_timestamp_offset
 *    52   16  position, last_at, last_crc, last_epoch
 *    68       the segment's aborted transactions, as in a .txnindex
 *             the producers, as in a .snapshot
 *             their last batches, of which a snapshot has only one: producer id 8, count 1, and for
 *             each last_sequence 4, offset_delta 4, last_offset 8, timestamp 8
 */
#include "log/format/resume_file.h"

#include "base/crc32c.h"

enum { VERSION = 1, AT_VERSION = 4, AT_SIZES = 8, AT_OFFSETS = 20, AT_POSITIONS = 52, HEAD = 68 };
enum { PRODUCER_BYTES = 9, BATCH_BYTES = 24 };

static void encode_batches(const struct rw_producer *p, struct rw_buf *out)
{
    rw_buf_add_be64(out, (uint64_t)p->id);
    rw_buf_add_u8(out, p->batches_n);
    for (const struct rw_producer_batch *b = p->batches; b < p->batches + p->batches_n; b++) {
        rw_buf_add_be32(out, (uint32_t)b->last_sequence);
        rw_buf_add_be32(out, (uint32_t)b->offset_delta);
        rw_buf_add_be64(out, (uint64_t)b->last_offset);
        rw_buf_add_be64(out, (uint64_t)b->timestamp);
    }
}

void rw_resume_encode_state(const struct rw_txn_index *aborted, const struct rw_producers *ps,
                            struct rw_resume_point *p)
{
    struct rw_buf *out = &p->file;
    (void)rw_buf_extend(out, HEAD);
    rw_txn_index_encode(aborted, out);
    p->aborted.n = out->n - HEAD;
    rw_producers_snapshot_encode(ps, out);
    p->snapshot.n = out->n - HEAD - p->aborted.n;
    for (size_t i = 0; i < ps->cap; i++)
        if (ps->slots[i] && ps->slots[i]->batches_n > 0)
            encode_batches(ps->slots[i], out);
    p->batches.n = out->n - HEAD - p->aborted.n - p->snapshot.n;
}

void rw_resume_encode_head(struct rw_resume_point *p)
{
    uint8_t *head = p->file.p;
    rw_store_be32(head + AT_VERSION, VERSION);
    rw_store_be32(head + AT_SIZES, (uint32_t)p->aborted.n);
    rw_store_be32(head + AT_SIZES + 4, (uint32_t)p->snapshot.n);
    rw_store_be32(head + AT_SIZES + 8, (uint32_t)p->batches.n);
    rw_store_be64(head + AT_OFFSETS, (uint64_t)p->base);
    rw_store_be64(head + AT_OFFSETS + 8, (uint64_t)p->offset);
    rw_store_be64(head + AT_OFFSETS + 16, (uint64_t)p->max_timestamp);
    rw_store_be64(head + AT_OFFSETS + 24, (uint64_t)p->max_timestamp_offset);
    rw_store_be32(head + AT_POSITIONS, p->position);
    rw_store_be32(head + AT_POSITIONS + 4, p->last_at);
    rw_store_be32(head + AT_POSITIONS + 8, p->last_crc);
    rw_store_be32(head + AT_POSITIONS + 12, (uint32_t)p->last_epoch);
    rw_store_be32(head, rw_crc32c(0, head + AT_VERSION, p->file.n - AT_VERSION));
}

bool rw_resume_decode(struct rw_resume_point *p)
{
    const uint8_t *head = p->file.p;
    if (p->file.n < HEAD || rw_load_be32(head + AT_VERSION) != VERSION)
        return false;
    const uint64_t aborted = rw_load_be32(head + AT_SIZES),
                   snapshot = rw_load_be32(head + AT_SIZES + 4),
                   batches = rw_load_be32(head + AT_SIZES + 8),
                   n = HEAD + aborted + snapshot + batches;
    if (n > p->file.n || rw_load_be32(head) != rw_crc32c(0, head + AT_VERSION, n - AT_VERSION))
        return false;
    p->aborted = rw_slice(head + HEAD, aborted);
    p->snapshot = rw_slice(p->aborted.p + aborted, snapshot);
    p->batches = rw_slice(p->snapshot.p + snapshot, batches);
    p->base = (int64_t)rw_load_be64(head + AT_OFFSETS);
    p->offset = (int64_t)rw_load_be64(head + AT_OFFSETS + 8);
    p->max_timestamp = (int64_t)rw_load_be64(head + AT_OFFSETS + 16);
    p->max_timestamp_offset = (int64_t)rw_load_be64(head + AT_OFFSETS + 24);
    p->position = rw_load_be32(head + AT_POSITIONS);
    p->last_at = rw_load_be32(head + AT_POSITIONS + 4);
    p->last_crc = rw_load_be32(head + AT_POSITIONS + 8);
    p->last_epoch = (int32_t)rw_load_be32(head + AT_POSITIONS + 12);
    return p->base >= 0 && p->offset > p->base;
}

int rw_resume_decode_producers(const struct rw_resume_point *p, struct rw_producers *ps)
{
    const int rc = rw_producers_snapshot_decode(ps, p->snapshot);
    const uint8_t *at = p->batches.p, *const end = at + p->batches.n;
    while (rc == RW_OK && end - at >= PRODUCER_BYTES) {
        struct rw_producer *to = rw_producers_find(ps, (int64_t)rw_load_be64(at));
        const uint8_t n = at[8];
        at += PRODUCER_BYTES;
        if (n > RW_PRODUCER_BATCHES || end - at < (ptrdiff_t)n * BATCH_BYTES)
            return RW_E_CORRUPT;
        for (int i = 0; to && i < n; i++) {
            const uint8_t *b = at + (ptrdiff_t)i * BATCH_BYTES;
            to->batches[i] = (struct rw_producer_batch){
                (int32_t)rw_load_be32(b), (int32_t)rw_load_be32(b + 4),
                (int64_t)rw_load_be64(b + 8), (int64_t)rw_load_be64(b + 16)};
            to->batches_n = n;
        }
        at += (ptrdiff_t)n * BATCH_BYTES;
    }
    return rc;
}
