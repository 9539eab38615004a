/* See records.h. */
#include "broker/rpc/records.h"

#include "base/bytes.h"
#include "base/mem.h"

enum { KEY = 1, VALUE = 2, HEADERS = 3, TIME_MS = 4, PARTITION = 5, OFFSET = 6 };
enum { VALUE_JSON = 7, KEY_JSON = 8, VALUE_SCHEMA_ID = 9 };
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

/* The varint that begins at p, of eight bytes at most, without a loop. 0: it is longer, or cut. */
static inline size_t read_varint(const uint8_t *p, const uint8_t *end, uint64_t *ret_value)
{
    if (end - p < 8)
        return rw_uvarint64_get(p, (size_t)(end - p), ret_value);
    uint64_t v = __builtin_bswap64(rw_load_be64(p));
    const uint64_t stops = ~v & UINT64_C(0x8080808080808080);
    if (!stops)
        return 0;
    v &= (stops ^ (stops - 1)) & UINT64_C(0x7f7f7f7f7f7f7f7f);
    v = (v & 0x007f007f007f007f) | (v & 0x7f007f007f007f00) >> 1;
    v = (v & 0x00003fff00003fff) | (v & 0x3fff00003fff0000) >> 2;
    *ret_value = (v & 0xfffffff) | (v >> 32 << 28);
    return (size_t)__builtin_ctzll(stops) / 8 + 1;
}

/* Each takes its field if that comes next and is whole, and else leaves it to the general loop. */
static inline void take_bytes(const uint8_t **at, const uint8_t *end, unsigned number,
                              struct rw_slice *ret_bytes)
{
    const uint8_t *p = *at;
    if (end - p < 2 || p[0] != (number << 3 | RW_PB_BYTES))
        return;
    uint64_t size = p[1];
    const size_t n = size < 0x80 ? 1 : read_varint(p + 1, end, &size);
    if (n == 0 || size > (size_t)(end - p) - 1 - n)
        return;
    *ret_bytes = rw_slice(p + 1 + n, size);
    *at = p + 1 + n + size;
}

static inline void take_number(const uint8_t **at, const uint8_t *end, unsigned number,
                               uint64_t *ret_value)
{
    const uint8_t *p = *at;
    if (end - p < 2 || p[0] != (number << 3 | RW_PB_VARINT))
        return;
    const size_t n = read_varint(p + 1, end, ret_value);
    *at = n ? p + 1 + n : p;
}

static int read_other_fields(struct rw_slice message, struct rw_rpc_record *r)
{
    struct rw_pb_field f;
    int code = RW_OK;
    bool has_value_json = false, has_key_json = false;
    bool has_empty_json = false, has_schema_id = false;
    while (code == RW_OK && rw_pb_next(&message, &f)) {
        has_value_json |= f.number == VALUE_JSON && f.bytes.n;
        has_empty_json |= f.number == VALUE_JSON && !f.bytes.n;
        has_schema_id |= f.number == VALUE_SCHEMA_ID && f.value;
        has_key_json |= f.number == KEY_JSON && f.bytes.n;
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
    if (code || message.n)
        return code ? code : RW_E_INVAL;
    has_value_json |= has_empty_json && has_schema_id; /* a mistake, and no tombstone */
    if ((has_value_json && !r->record.value.p) || (has_key_json && !r->record.key.p))
        return RW_E_UNSUPPORTED; /* it would become a tombstone */
    return RW_OK;
}

/* Encoders write fields in the order of their numbers, and most records have no headers. */
int rw_rpc_record_read(struct rw_slice message, struct rw_rpc_record *r)
{
    uint64_t time_ms = 0, ignored;
    r->record = (struct rw_record){0};
    r->n_headers = 0;
    if (message.n == 0)
        return RW_OK;
    const uint8_t *p = message.p, *const end = p + message.n;
    take_bytes(&p, end, KEY, &r->record.key);
    take_bytes(&p, end, VALUE, &r->record.value);
    take_number(&p, end, TIME_MS, &time_ms);
    take_number(&p, end, PARTITION, &ignored);
    take_number(&p, end, OFFSET, &ignored);
    r->record.timestamp = (int64_t)time_ms;
    return p == end ? RW_OK : read_other_fields(rw_slice(p, (size_t)(end - p)), r);
}

static void add_header(struct rw_buf *out, const struct rw_record_header *h)
{
    const size_t opened = rw_pb_open(out, HEADERS);
    rw_pb_put_bytes(out, HEADER_NAME, rw_slice(h->key.p, (size_t)h->key.n));
    if (h->value.p)
        rw_pb_put_bytes(out, HEADER_VALUE, h->value);
    rw_pb_close(out, opened);
}

void rw_rpc_record_put_contents(struct rw_buf *out, const struct rw_rpc_record *r)
{
    if (r->record.key.p)
        rw_pb_put_bytes(out, KEY, r->record.key);
    if (r->record.value.p)
        rw_pb_put_bytes(out, VALUE, r->record.value);
    rw_pb_put_int(out, TIME_MS, r->record.timestamp);
    for (size_t i = 0; i < r->n_headers; i++)
        add_header(out, &r->headers[i]);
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

static size_t size_of_headers(struct rw_slice rest)
{
    struct rw_record_header h;
    size_t n = 0;
    while (rest.n && rw_record_next_header(&rest, &h) == 1)
        n += 1 + rw_uvarint_size(size_of_header(&h)) + size_of_header(&h);
    return n;
}

static uint8_t *put_headers(uint8_t *p, struct rw_slice rest)
{
    struct rw_record_header h;
    while (rest.n && rw_record_next_header(&rest, &h) == 1) {
        p = put_head(p, HEADERS, RW_PB_BYTES, size_of_header(&h));
        p = put_bytes(p, HEADER_NAME, name_of(&h));
        rw_pb_mend_text(p - h.key.n, (size_t)h.key.n);
        p = put_bytes(p, HEADER_VALUE, h.value);
    }
    return p;
}

/* Time and partition, which neighbours mostly share. */
struct stamp {
    int64_t timestamp;
    size_t n;
    uint8_t bytes[2 * (1 + RW_VARINT64_MAX) + SLACK];
};

static inline void make_stamp(struct stamp *s, int64_t timestamp, int32_t partition)
{
    uint8_t *p = put_head(s->bytes, TIME_MS, RW_PB_VARINT, (uint64_t)timestamp);
    s->n = (size_t)(put_head(p, PARTITION, RW_PB_VARINT, (uint64_t)partition) - s->bytes);
    s->timestamp = timestamp;
}

static inline __attribute__((always_inline)) void put_record(struct rw_buf *out, unsigned number,
                                                             const struct stamp *stamp,
                                                             const struct rw_record *r)
{
    const size_t n = size_of_bytes(r->key) + size_of_bytes(r->value) + stamp->n + 1 +
                     rw_uvarint_size((uint64_t)r->offset) +
                     (r->headers.n ? size_of_headers(r->headers) : 0);
    const size_t most = 1 + RW_VARINT64_MAX + n + sizeof(stamp->bytes);
    if (most >= out->cap - out->n && !rw_buf_reserve(out, most))
        return;
    uint8_t *p = put_head(out->p + out->n, number, RW_PB_BYTES, n);
    p = put_bytes(p, KEY, r->key);
    p = put_bytes(p, VALUE, r->value);
    if (r->headers.n)
        p = put_headers(p, r->headers);
    memcpy(p, stamp->bytes, sizeof(stamp->bytes));
    out->n = (size_t)(put_head(p + stamp->n, OFFSET, RW_PB_VARINT, (uint64_t)r->offset) - out->p);
}

void rw_rpc_record_write(struct rw_buf *out, unsigned number, int32_t partition,
                         const struct rw_record *r)
{
    struct stamp stamp = {0};
    make_stamp(&stamp, r->timestamp, partition);
    put_record(out, number, &stamp, r);
}

int rw_rpc_records_write(struct rw_buf *out, unsigned number, struct rw_records *records,
                         struct rw_rpc_run *run)
{
    struct rw_record r;
    struct stamp stamp = {0};
    int code = 1;
    make_stamp(&stamp, 0, run->partition);
    while (run->next < run->stop && run->written < run->most && out->n < run->until &&
           !out->failed && (code = rw_records_next(records, &r)) == 1) {
        if (r.offset < run->next)
            continue;
        run->next = r.offset + 1;
        if (r.offset >= run->stop)
            break;
        if (r.timestamp != stamp.timestamp)
            make_stamp(&stamp, r.timestamp, run->partition);
        put_record(out, number, &stamp, &r);
        run->written++;
        run->written_end = run->next;
    }
    return code;
}
