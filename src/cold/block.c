/* Checks a block, and closes its open batches again: with their codec or without, and a CRC. */
#include "cold/block.h"

#include "base/crc32c.h"
#include "base/mem.h"
#include "batch/quickest.h"
#include "cold/open.h"

struct rw_cold_unpacker {
    struct rw_joiner joiner;
    struct rw_buf open;
};

struct rw_cold_unpacker *rw_cold_unpacker_new(void)
{
    return rw_zalloc(sizeof(struct rw_cold_unpacker));
}

void rw_cold_unpacker_free(struct rw_cold_unpacker *u)
{
    if (!u)
        return;
    rw_joiner_deinit(&u->joiner);
    rw_buf_deinit(&u->open);
    rw_free(u);
}

/* Only an object's first batch can begin below its block. */
static bool are_in_order(const struct rw_cold_block *block, struct rw_slice batches, bool have_crcs)
{
    struct rw_batch b;
    int64_t end = -1;
    for (size_t at = 0; at < batches.n; at += rw_batch_size(&b)) {
        const size_t left = batches.n - at;
        if ((have_crcs ? rw_batch_check : rw_batch_decode)(batches.p + at, left, &b) ||
            rw_batch_size(&b) > left || b.base_offset < end)
            return false;
        end = rw_batch_last_offset(&b) + 1;
        if (end <= block->from || end > block->to)
            return false;
    }
    return end >= 0;
}

static size_t size_at(const uint8_t *batch)
{
    return RW_BATCH_PREFIX_SIZE + rw_load_be32(batch + RW_BATCH_PREFIX_SIZE - 4);
}

static void seal(uint8_t *batch, size_t size)
{
    rw_store_be32(batch + RW_BATCH_PREFIX_SIZE - 4, (uint32_t)(size - RW_BATCH_PREFIX_SIZE));
    rw_store_be32(batch + RW_BATCH_CRC_AT, rw_batch_crc(batch, size));
}

static int recompress(struct rw_cold_unpacker *u, const uint8_t *open, struct rw_buf *out)
{
    const size_t start = out->n, n = size_at(open) - RW_BATCH_HEADER_SIZE;
    /* A batch without records has no compressed block either. */
    const enum rw_codec codec = n ? open[RW_BATCH_CODEC_AT] & RW_ATTR_CODEC_MASK : RW_CODEC_NONE;
    const int level = codec == RW_CODEC_ZSTD   ? RW_ZSTD_QUICKEST
                      : codec == RW_CODEC_GZIP ? 1
                                               : RW_LEVEL_DEFAULT;
    rw_buf_add(out, open, RW_BATCH_HEADER_SIZE);
    const int rc = rw_compress_with(&u->joiner.codecs, codec, level,
                                    rw_slice(open + RW_BATCH_HEADER_SIZE, n), out);
    if (!rc)
        seal(out->p + start, out->n - start);
    return rc;
}

static int unpack_columns(struct rw_cold_unpacker *u, const struct rw_cold_block *block,
                          struct rw_slice stored, enum rw_cold_form form, struct rw_buf *out)
{
    struct rw_buf *open = form == RW_COLD_UNCOMPRESSED ? out : &u->open;
    rw_buf_clear(&u->open);
    size_t at = open->n;
    int rc = rw_join(&u->joiner, stored, open);
    if (!rc && !are_in_order(block, rw_slice(open->p + at, open->n - at), false))
        rc = RW_E_CORRUPT;
    for (; !rc && at < open->n; at += size_at(open->p + at)) {
        uint8_t *batch = open->p + at;
        if (form == RW_COLD_RECOMPRESSED) {
            rc = recompress(u, batch, out);
        } else {
            batch[RW_BATCH_CODEC_AT] &= (uint8_t)~RW_ATTR_CODEC_MASK;
            seal(batch, size_at(batch));
        }
    }
    return rc;
}

int rw_cold_unpack(struct rw_cold_unpacker *u, const struct rw_cold_block *block,
                   struct rw_slice stored, enum rw_cold_form form, struct rw_buf *out)
{
    const size_t before = out->n;
    int rc = RW_E_CORRUPT;
    if (out->failed)
        return RW_E_NOMEM;
    if (stored.n != block->size || rw_crc32c(0, stored.p, stored.n) != block->crc)
        return rc;
    if (block->packing == RW_COLD_COLUMNS) {
        rc = unpack_columns(u, block, stored, form, out);
    } else if (are_in_order(block, stored, true)) {
        rw_buf_add(out, stored.p, stored.n);
        rc = out->failed ? RW_E_NOMEM : RW_OK;
    }
    if (rc) {
        out->n = before;
        out->failed = false;
    }
    return rc;
}
