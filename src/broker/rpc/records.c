/* See records.h. */
#include "broker/rpc/records.h"

#include "base/bytes.h"
#include "base/mem.h"

enum { KEY = 1, VALUE = 2, HEADERS = 3, TIME_MS = 4, PARTITION = 5, OFFSET = 6 };
enum { SLACK = 8 };
enum { HEADER_NAME = 1, HEADER_VALUE = 2 };

static int read_header(struct rw_slice message, struct rw_rpc_record *r)
{
    struct rw_record_header h = {.key = RW_STR_LIT("")};
    struct rw_pb_field f;
    while (rw_pb_next(&message, &f)) {
        if (f.number <= HEADER_VALUE && f.type != RW_PB_BYTES)
            return RW_E_INVAL;
        if (f.number == HEADER_NAME)
            h.key = (struct rw_str){(const char *)f.bytes.p, (int32_t)f.bytes.n};
        else if (f.number == HEADER_VALUE)
            h.value = f.bytes;
    }
    struct rw_record_header *all =
        rw_array_grow(r->headers, r->n_headers, &r->cap_headers, sizeof(h));
    if (!all)
        return RW_E_NOMEM;
    r->headers = all;
    all[r->n_headers++] = h;
    return message.n ? RW_E_INVAL : RW_OK;
}

int rw_rpc_record_read(struct rw_slice message, struct rw_rpc_record *r)
{
    struct rw_pb_field f;
    int code = RW_OK;
    r->record = (struct rw_record){0};
    r->n_headers = 0;
    while (code == RW_OK && rw_pb_next(&message, &f)) {
        if (f.number <= TIME_MS && f.type != (f.number == TIME_MS ? RW_PB_VARINT : RW_PB_BYTES))
            code = RW_E_INVAL;
        else if (f.number == VALUE)
            r->record.value = f.bytes;
        else if (f.number == KEY)
            r->record.key = f.bytes;
        else if (f.number == TIME_MS)
            r->record.timestamp = (int64_t)f.value;
        else if (f.number == HEADERS)
            code = read_header(f.bytes, r);
    }
    return code == RW_OK && message.n ? RW_E_INVAL : code;
}

/* The size is computed first, so that key and value are copied once. */
static size_t size_of_bytes(struct rw_slice bytes)
{
    return bytes.p ? 1 + rw_uvarint_size(bytes.n) + bytes.n : 0;
}

static struct rw_slice name_of(const struct rw_record_header *h)
{
    return rw_slice(h->key.p, (size_t)h->key.n);
}

static size_t size_of_header(const struct rw_record_header *h)
{
    return size_of_bytes(name_of(h)) + size_of_bytes(h->value);
}

/* Writes up to SLACK bytes beyond the field. A loop over the six bytes of a time and the four of an
 * offset took a fifth of a stream's processor time; this spreads the groups of 7 bits at once. */
static inline uint8_t *put_head(uint8_t *p, unsigned number, unsigned type, uint64_t value)
{
    *p++ = (uint8_t)(number << 3 | type);
    if (value < 0x80 || value >> 56)
        return p + rw_uvarint_put(p, value);
    const size_t n = rw_uvarint_size(value);
    uint64_t v = (value & 0xfffffff) | (value >> 28 << 32);
    v = (v & 0x00003fff00003fff) | (v & 0x0fffc0000fffc000) << 2;
    v = (v & 0x007f007f007f007f) | (v & 0x3f803f803f803f80) << 1;
    v |= UINT64_C(0x8080808080808080) >> (72 - 8 * n);
    rw_store_be64(p, __builtin_bswap64(v)); /* the lowest group first */
    return p + n;
}

static inline uint8_t *put_bytes(uint8_t *p, unsigned number, struct rw_slice bytes)
{
    if (!bytes.p)
        return p;
    p = put_head(p, number, RW_PB_BYTES, bytes.n);
    return (uint8_t *)memcpy(p, bytes.p, bytes.n) + bytes.n;
}

void rw_rpc_record_write(struct rw_buf *out, unsigned number, int32_t partition,
                         const struct rw_record *r)
{
    struct rw_record_header h;
    size_t n = size_of_bytes(r->key) + size_of_bytes(r->value) + 3 +
               rw_uvarint_size((uint64_t)r->timestamp) + rw_uvarint_size((uint64_t)partition) +
               rw_uvarint_size((uint64_t)r->offset);
    for (struct rw_slice rest = r->headers; rest.n && rw_record_next_header(&rest, &h) == 1;)
        n += 1 + rw_uvarint_size(size_of_header(&h)) + size_of_header(&h);
    const size_t size = 1 + rw_uvarint_size(n) + n;
    if (size + SLACK >= out->cap - out->n && !rw_buf_reserve(out, size + SLACK))
        return;
    uint8_t *p = out->p + out->n;
    out->n += size;
    p = put_head(p, number, RW_PB_BYTES, n);
    p = put_bytes(p, KEY, r->key);
    p = put_bytes(p, VALUE, r->value);
    for (struct rw_slice rest = r->headers; rest.n && rw_record_next_header(&rest, &h) == 1;) {
        p = put_head(p, HEADERS, RW_PB_BYTES, size_of_header(&h));
        p = put_bytes(p, HEADER_NAME, name_of(&h));
        rw_pb_mend_text(p - h.key.n, (size_t)h.key.n);
        p = put_bytes(p, HEADER_VALUE, h.value);
    }
    p = put_head(p, TIME_MS, RW_PB_VARINT, (uint64_t)r->timestamp);
    p = put_head(p, PARTITION, RW_PB_VARINT, (uint64_t)partition);
    put_head(p, OFFSET, RW_PB_VARINT, (uint64_t)r->offset);
}
