/* A packed line of usual length takes less than half the memory of a hit. */
#include "search/run/read_ahead.h"

#include "base/mem.h"
#include "line/text.h"

static void pack_nullable(struct rw_buf *out, struct rw_slice bytes)
{
    rw_pack_number(out, bytes.p != NULL);
    rw_pack_text(out, rw_text_of(bytes));
}

void rw_read_ahead_pack(struct rw_buf *out, const struct rw_record *raw)
{
    rw_pack_number(out, (uint64_t)raw->offset);
    rw_pack_number(out, (uint64_t)raw->timestamp);
    rw_pack_number(out, (uint64_t)raw->headers_count);
    pack_nullable(out, raw->key);
    pack_nullable(out, raw->value);
    pack_nullable(out, raw->headers);
}

struct rw_read_ahead *rw_read_ahead_new(const struct rw_page *page, size_t bytes_max)
{
    struct rw_buf packed = {0};
    size_t n = 0, bytes = 0;
    for (; n < page->n; n++) {
        rw_read_ahead_pack(&packed, &page->hits[n]->row.raw);
        if (packed.failed || sizeof(struct rw_read_ahead) + packed.n > bytes_max)
            break;
        bytes = packed.n;
    }
    struct rw_read_ahead *ahead = n ? rw_alloc(sizeof(*ahead) + bytes) : NULL;
    if (ahead) {
        ahead->end = n < page->n ? page->hits[n]->rank : page->cutoff;
        ahead->rows = rw_unpack(rw_slice(memcpy(ahead->bytes, packed.p, bytes), bytes));
    }
    rw_buf_deinit(&packed);
    return ahead;
}

static struct rw_slice unpack_nullable(struct rw_unpack *in)
{
    const bool is_null = !rw_unpack_number(in);
    const struct rw_str text = rw_unpack_text(in);
    return rw_slice(is_null ? NULL : text.p, (size_t)text.n);
}

struct rw_record rw_read_ahead_next(struct rw_unpack *rows)
{
    struct rw_record raw = {0};
    raw.offset = (int64_t)rw_unpack_number(rows);
    raw.timestamp = (int64_t)rw_unpack_number(rows);
    raw.headers_count = (int32_t)rw_unpack_number(rows);
    raw.key = unpack_nullable(rows);
    raw.value = unpack_nullable(rows);
    raw.headers = unpack_nullable(rows);
    return raw;
}
