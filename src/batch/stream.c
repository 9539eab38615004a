/* The batch was checked as a whole when it was written, so a stream that ends early is left to the
 * reader of its records to notice. */
#include "batch/stream.h"

#include <lz4frame.h>
#include <zlib.h>
#include <zstd.h>
#include <zstd_errors.h>
#include "base/mem.h"
#include "batch/snappy.h"

enum { GZIP_HEADER = 15 + 16 };

struct rw_unpacker {
    struct rw_slice in;
    /* One of them. */
    ZSTD_DCtx *zstd;
    LZ4F_dctx *lz4;
    z_stream gzip;
    bool has_gzip, is_snappy;
    /* Of snappy. */
    bool is_framed;
    struct rw_buf block;
    size_t block_at;
};

struct rw_unpacker *rw_unpacker_new(enum rw_codec codec, struct rw_slice in)
{
    struct rw_unpacker *u = rw_zalloc(sizeof(*u));
    if (!u)
        return NULL;
    u->in = in;
    if (codec == RW_CODEC_ZSTD)
        u->zstd = ZSTD_createDCtx();
    else if (codec == RW_CODEC_LZ4)
        LZ4F_createDecompressionContext(&u->lz4, LZ4F_VERSION);
    else if (codec == RW_CODEC_SNAPPY)
        u->is_snappy = true;
    else
        u->has_gzip = inflateInit2(&u->gzip, GZIP_HEADER) == Z_OK;
    if (u->zstd)
        ZSTD_DCtx_setParameter(u->zstd, ZSTD_d_windowLogMax, RW_UNPACKER_BITS);
    if (u->zstd || u->lz4 || u->has_gzip || u->is_snappy)
        return u;
    rw_free(u);
    return NULL;
}

void rw_unpacker_free(struct rw_unpacker *u)
{
    if (!u)
        return;
    ZSTD_freeDCtx(u->zstd);
    LZ4F_freeDecompressionContext(u->lz4);
    if (u->has_gzip)
        inflateEnd(&u->gzip);
    rw_buf_deinit(&u->block);
    rw_free(u);
}

/* Each is told how much input and room there is, and sets how much of them it has used. */
static int step_zstd(struct rw_unpacker *u, size_t *used, void *to, size_t *made)
{
    ZSTD_inBuffer in = {u->in.p, *used, 0};
    ZSTD_outBuffer out = {to, *made, 0};
    const size_t rc = ZSTD_decompressStream(u->zstd, &out, &in);
    *used = in.pos;
    *made = out.pos;
    if (!ZSTD_isError(rc))
        return RW_OK;
    if (ZSTD_getErrorCode(rc) == ZSTD_error_frameParameter_windowTooLarge)
        return RW_E_TOO_BIG;
    return ZSTD_getErrorCode(rc) == ZSTD_error_memory_allocation ? RW_E_NOMEM : RW_E_CORRUPT;
}

static int step_lz4(struct rw_unpacker *u, size_t *used, void *to, size_t *made)
{
    return LZ4F_isError(LZ4F_decompress(u->lz4, to, made, u->in.p, used, NULL)) ? RW_E_CORRUPT
                                                                                : RW_OK;
}

static int step_gzip(struct rw_unpacker *u, size_t *used, void *to, size_t *made)
{
    z_stream *z = &u->gzip;
    z->next_in = (z_const Bytef *)(uintptr_t)u->in.p;
    z->avail_in = (uInt)*used;
    z->next_out = to;
    z->avail_out = (uInt)*made;
    int rc = inflate(z, Z_NO_FLUSH);
    *used -= z->avail_in;
    *made -= z->avail_out;
    if (rc == Z_STREAM_END) /* another member may follow */
        rc = inflateReset(z);
    return rc == Z_OK || rc == Z_BUF_ERROR ? RW_OK : rc == Z_MEM_ERROR ? RW_E_NOMEM : RW_E_CORRUPT;
}

static int step_snappy(struct rw_unpacker *u, size_t *used, void *to, size_t *made)
{
    struct rw_slice block;
    *used = 0; /* it moves on by itself */
    while (u->block_at == u->block.n && rw_snappy_next_block(&u->in, &u->is_framed, &block)) {
        u->block_at = u->block.n = 0;
        const int rc = rw_snappy_decompress(block, RW_UNPACKER_BYTES, &u->block);
        if (rc)
            return rc;
    }
    if (*made > u->block.n - u->block_at)
        *made = u->block.n - u->block_at;
    if (*made)
        memcpy(to, u->block.p + u->block_at, *made);
    u->block_at += *made;
    return RW_OK;
}

int rw_unpacker_fill(struct rw_unpacker *u, size_t n, struct rw_buf *out)
{
    if (out->n < n && !rw_buf_reserve(out, n - out->n))
        return RW_E_NOMEM;
    while (out->n < n) {
        size_t used = u->in.n, made = n - out->n;
        const int rc = (u->zstd        ? step_zstd
                        : u->lz4       ? step_lz4
                        : u->is_snappy ? step_snappy
                                       : step_gzip)(u, &used, out->p + out->n, &made);
        if (rc || (used == 0 && made == 0))
            return rc;
        u->in = rw_slice(u->in.p + used, u->in.n - used);
        out->n += made;
    }
    return RW_OK;
}
