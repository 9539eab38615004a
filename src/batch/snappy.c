/*
 * The framing of xerial/snappy-java around libsnappy's blocks. Not here: snappy's own framing
 * format
 * (.sz), which Kafka does not use.
 *
 * A block begins with its uncompressed length. That length is compared with the limit, and with
 * what the input could yield at best, before any memory is taken.
 */
#include "batch/snappy.h"

#include <snappy-c.h>
#include <string.h>
#include "base/bytes.h"

#define XERIAL_HEADER_SIZE 16
#define XERIAL_BLOCK_SIZE  (32u << 10)
/* The best an element can do is 64 bytes out of 3. */
#define EXPANSION_MAX 22

static const uint8_t magic[8] = {0x82, 'S', 'N', 'A', 'P', 'P', 'Y', 0};

/* Only a library that cannot be loaded finds our buffers too small (os/snappy_lib.c). */
static int code_of(snappy_status status)
{
    if (status == SNAPPY_BUFFER_TOO_SMALL)
        return RW_E_NOMEM;
    return status == SNAPPY_OK ? RW_OK : RW_E_CORRUPT;
}

/* ---- compress ---- */

static int add_block(struct rw_slice in, struct rw_buf *out)
{
    size_t n = snappy_max_compressed_length(in.n);
    if (!rw_buf_reserve(out, 4 + n))
        return RW_E_NOMEM;
    uint8_t *head = out->p + out->n;
    int code = code_of(snappy_compress((const char *)in.p, in.n, (char *)head + 4, &n));
    if (code)
        return code;
    rw_store_be32(head, (uint32_t)n);
    out->n += 4 + n;
    return RW_OK;
}

int rw_snappy_compress(struct rw_slice in, struct rw_buf *out)
{
    rw_buf_add(out, magic, sizeof(magic));
    rw_buf_add_be32(out, 1);
    rw_buf_add_be32(out, 1);
    for (size_t at = 0; at < in.n && !out->failed; at += XERIAL_BLOCK_SIZE) {
        size_t n = in.n - at < XERIAL_BLOCK_SIZE ? in.n - at : XERIAL_BLOCK_SIZE;
        int code = add_block(rw_slice(in.p + at, n), out);
        if (code)
            return code;
    }
    return out->failed ? RW_E_NOMEM : RW_OK;
}

/* ---- decompress ---- */

static int decompress_raw(struct rw_slice in, size_t max, struct rw_buf *out)
{
    size_t size;
    int code = code_of(snappy_uncompressed_length((const char *)in.p, in.n, &size));
    if (code)
        return code;
    if (size / EXPANSION_MAX > in.n)
        return RW_E_CORRUPT;
    if (size > max)
        return RW_E_TOO_BIG;
    char *to = (char *)rw_buf_extend(out, size);
    return to ? code_of(snappy_uncompress((const char *)in.p, in.n, to, &size)) : RW_E_NOMEM;
}

int rw_snappy_decompress(struct rw_slice in, size_t max, struct rw_buf *out)
{
    if (in.n < sizeof(magic) || memcmp(in.p, magic, sizeof(magic)) != 0)
        return decompress_raw(in, max, out);
    /* The two version numbers are ignored, as Java does: some clients write them little-endian. */
    if (in.n < XERIAL_HEADER_SIZE)
        return RW_E_CORRUPT;
    size_t start = out->n, at = XERIAL_HEADER_SIZE;
    while (at < in.n) {
        if (in.n - at < 4)
            return RW_E_CORRUPT;
        size_t n = rw_load_be32(in.p + at);
        at += 4;
        if (n > in.n - at)
            return RW_E_CORRUPT;
        int code = decompress_raw(rw_slice(in.p + at, n), max - (out->n - start), out);
        if (code)
            return code;
        at += n;
    }
    return RW_OK;
}

bool rw_snappy_next_block(struct rw_slice *in, bool *is_framed, struct rw_slice *ret_block)
{
    if (in->n >= XERIAL_HEADER_SIZE && memcmp(in->p, magic, sizeof(magic)) == 0) {
        *is_framed = true;
        *in = rw_slice(in->p + XERIAL_HEADER_SIZE, in->n - XERIAL_HEADER_SIZE);
    }
    const size_t head = *is_framed ? 4 : 0;
    if (in->n <= head)
        return false;
    size_t n = in->n - head;
    if (*is_framed && rw_load_be32(in->p) < n)
        n = rw_load_be32(in->p);
    *ret_block = rw_slice(in->p + head, n);
    *in = rw_slice(in->p + head + n, in->n - head - n);
    return true;
}
