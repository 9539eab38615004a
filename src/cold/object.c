/* The header and the tables of an object. Reading checks all that the other functions here, and
 * their callers, rely on. docs/formats/cold.md has the places of the fields. */
#include "cold/object.h"

#include "base/assert.h"
#include "base/bisect.h"
#include "base/bytes.h"
#include "base/crc32c.h"
#include "cold/block.h"

#define MAGIC "RWCOLD"

enum { VERSION = 1, FLAG_INDEXED = 1, FLAG_TAIL = 2, CRC_AT = RW_COLD_HEADER_SIZE - 4 };
enum {
    COUNTS_SIZE = 20,
    BLOCK_SIZE = 41,
    EPOCH_SIZE = 12,
    ABORTED_SIZE = 32,
    TOPIC_BYTES_MAX = 255
};

void rw_cold_header_write(const struct rw_cold_object *o, uint8_t ret_bytes[RW_COLD_HEADER_SIZE])
{
    uint8_t *p = ret_bytes;
    memset(p, 0, RW_COLD_HEADER_SIZE);
    memcpy(p, MAGIC, sizeof(MAGIC) - 1);
    rw_store_be16(p + 6, VERSION);
    memcpy(p + 8, o->name.topic_id.b, sizeof(o->name.topic_id.b));
    rw_store_be64(p + 24, (uint64_t)o->name.from);
    rw_store_be64(p + 32, (uint64_t)o->name.to);
    rw_store_be64(p + 40, o->size);
    rw_store_be64(p + 48, o->log_bytes);
    rw_store_be64(p + 56, (uint64_t)o->min_ms);
    rw_store_be64(p + 64, (uint64_t)o->max_ms);
    rw_store_be64(p + 72, o->name.random);
    rw_store_be32(p + 80, (uint32_t)o->name.partition);
    rw_store_be32(p + 84, (uint32_t)o->name.epoch);
    rw_store_be32(p + 88, o->head_size);
    rw_store_be32(p + 92, o->tables_crc);
    rw_store_be32(p + 96, o->body_crc);
    p[100] = (uint8_t)((o->is_indexed ? FLAG_INDEXED : 0) | (o->name.is_tail ? FLAG_TAIL : 0));
    rw_store_be32(p + CRC_AT, rw_crc32c(0, p, CRC_AT));
}

int rw_cold_header_read(struct rw_slice bytes, struct rw_cold_object *ret_object)
{
    const uint8_t *p = bytes.p;
    if (bytes.n < RW_COLD_HEADER_SIZE)
        return RW_E_SHORT;
    if (memcmp(p, MAGIC, sizeof(MAGIC) - 1) != 0 ||
        rw_crc32c(0, p, CRC_AT) != rw_load_be32(p + CRC_AT))
        return RW_E_CORRUPT;
    if (rw_load_be16(p + 6) != VERSION)
        return RW_E_UNSUPPORTED;
    struct rw_cold_object o = {.name = {.from = (int64_t)rw_load_be64(p + 24),
                                        .to = (int64_t)rw_load_be64(p + 32),
                                        .random = rw_load_be64(p + 72),
                                        .partition = (int32_t)rw_load_be32(p + 80),
                                        .epoch = (int32_t)rw_load_be32(p + 84),
                                        .is_tail = p[100] & FLAG_TAIL},
                               .size = rw_load_be64(p + 40),
                               .log_bytes = rw_load_be64(p + 48),
                               .min_ms = (int64_t)rw_load_be64(p + 56),
                               .max_ms = (int64_t)rw_load_be64(p + 64),
                               .head_size = rw_load_be32(p + 88),
                               .tables_crc = rw_load_be32(p + 92),
                               .body_crc = rw_load_be32(p + 96),
                               .is_indexed = p[100] & FLAG_INDEXED};
    memcpy(o.name.topic_id.b, p + 8, sizeof(o.name.topic_id.b));
    if (o.name.from < 0 || o.name.to <= o.name.from || o.name.partition < 0 ||
        o.head_size < RW_COLD_HEADER_SIZE + COUNTS_SIZE || o.head_size > RW_COLD_HEAD_SIZE_MAX ||
        o.size <= o.head_size || o.size > UINT32_MAX || o.log_bytes > INT64_MAX / (1 << 20))
        return RW_E_CORRUPT;
    *ret_object = o;
    return RW_OK;
}

/* ---- the tables ---- */

void rw_cold_tables_write(const struct rw_cold_tables *t, struct rw_buf *out)
{
    const size_t counts[] = {t->n_blocks, t->n_epochs, t->n_aborted, (size_t)t->topic.n,
                             t->index.n};
    for (size_t i = 0; i < RW_COUNT(counts); i++)
        rw_buf_add_be32(out, (uint32_t)counts[i]);
    for (size_t i = 0; i < t->n_blocks; i++) {
        const struct rw_cold_block *b = &t->blocks[i];
        rw_buf_add_be64(out, (uint64_t)b->to);
        rw_buf_add_be64(out, (uint64_t)b->min_ms);
        rw_buf_add_be64(out, (uint64_t)b->max_ms);
        rw_buf_add_be32(out, (uint32_t)b->at);
        rw_buf_add_be32(out, b->size);
        rw_buf_add_be32(out, b->crc);
        rw_buf_add_be32(out, b->log_bytes);
        rw_buf_add_u8(out, (uint8_t)b->packing);
    }
    for (size_t i = 0; i < t->n_epochs; i++) {
        rw_buf_add_be64(out, (uint64_t)t->epochs[i].start);
        rw_buf_add_be32(out, (uint32_t)t->epochs[i].epoch);
    }
    for (size_t i = 0; i < t->n_aborted; i++) {
        rw_buf_add_be64(out, (uint64_t)t->aborted[i].producer_id);
        rw_buf_add_be64(out, (uint64_t)t->aborted[i].first_offset);
        rw_buf_add_be64(out, (uint64_t)t->aborted[i].last_offset);
        rw_buf_add_be64(out, (uint64_t)t->aborted[i].last_stable);
    }
    rw_buf_add(out, t->topic.p, (size_t)t->topic.n);
    rw_buf_add(out, t->index.p, t->index.n);
}

struct rw_cold_block rw_cold_head_block(const struct rw_cold_head *h, size_t i)
{
    RW_ASSERT(i < h->n_blocks);
    const uint8_t *p = h->blocks + i * BLOCK_SIZE;
    return (struct rw_cold_block){.from = i ? (int64_t)rw_load_be64(p - BLOCK_SIZE)
                                            : h->object.name.from,
                                  .to = (int64_t)rw_load_be64(p),
                                  .min_ms = (int64_t)rw_load_be64(p + 8),
                                  .max_ms = (int64_t)rw_load_be64(p + 16),
                                  .at = (uint64_t)h->object.head_size + rw_load_be32(p + 24),
                                  .size = rw_load_be32(p + 28),
                                  .crc = rw_load_be32(p + 32),
                                  .log_bytes = rw_load_be32(p + 36),
                                  .packing = p[40]};
}

struct rw_cold_epoch rw_cold_head_epoch(const struct rw_cold_head *h, size_t i)
{
    RW_ASSERT(i < h->n_epochs);
    const uint8_t *p = h->epochs + i * EPOCH_SIZE;
    return (struct rw_cold_epoch){(int64_t)rw_load_be64(p), (int32_t)rw_load_be32(p + 8)};
}

struct rw_cold_aborted rw_cold_head_aborted(const struct rw_cold_head *h, size_t i)
{
    RW_ASSERT(i < h->n_aborted);
    const uint8_t *p = h->aborted + i * ABORTED_SIZE;
    return (struct rw_cold_aborted){(int64_t)rw_load_be64(p), (int64_t)rw_load_be64(p + 8),
                                    (int64_t)rw_load_be64(p + 16), (int64_t)rw_load_be64(p + 24)};
}

static int check_blocks(const struct rw_cold_head *h)
{
    struct rw_cold_block b = rw_cold_head_block(h, 0);
    uint64_t at = b.at;
    for (size_t i = 0; i < h->n_blocks; i++, at += b.size) {
        b = rw_cold_head_block(h, i);
        if (b.packing > RW_COLD_COLUMNS)
            return RW_E_UNSUPPORTED;
        if (b.to <= b.from || b.at != at || !b.size || b.min_ms < h->object.min_ms ||
            b.max_ms > h->object.max_ms)
            return RW_E_CORRUPT;
    }
    return b.to == h->object.name.to && at == h->object.size ? RW_OK : RW_E_CORRUPT;
}

static bool are_epochs_in_order(const struct rw_cold_head *h)
{
    for (size_t i = 0; i < h->n_epochs; i++) {
        const int64_t start = rw_cold_head_epoch(h, i).start;
        if (i ? start <= rw_cold_head_epoch(h, i - 1).start || start >= h->object.name.to
              : start != h->object.name.from)
            return false;
    }
    return h->n_epochs > 0;
}

static bool are_aborted_in_order(const struct rw_cold_head *h)
{
    int64_t marker = h->object.name.from - 1;
    for (size_t i = 0; i < h->n_aborted; i++) {
        const struct rw_cold_aborted a = rw_cold_head_aborted(h, i);
        if (a.last_offset <= marker || a.first_offset > a.last_offset)
            return false;
        marker = a.last_offset;
    }
    return true;
}

static bool is_same(const struct rw_cold_object *a, const struct rw_cold_object *b)
{
    uint8_t of_a[RW_COLD_HEADER_SIZE], of_b[RW_COLD_HEADER_SIZE];
    rw_cold_header_write(a, of_a);
    rw_cold_header_write(b, of_b);
    return memcmp(of_a, of_b, sizeof(of_a)) == 0;
}

int rw_cold_head_read(struct rw_slice bytes, const struct rw_cold_object *expected,
                      struct rw_cold_head *ret_head)
{
    struct rw_cold_head h = {0};
    int rc = rw_cold_header_read(bytes, &h.object);
    if (rc || (expected && !is_same(&h.object, expected)))
        return rc ? rc : RW_E_CORRUPT;
    if (bytes.n < h.object.head_size)
        return RW_E_SHORT;
    const uint8_t *p = bytes.p + RW_COLD_HEADER_SIZE;
    const size_t size = h.object.head_size - RW_COLD_HEADER_SIZE;
    const uint64_t n_blocks = rw_load_be32(p), n_epochs = rw_load_be32(p + 4),
                   n_aborted = rw_load_be32(p + 8), topic = rw_load_be32(p + 12),
                   index = rw_load_be32(p + 16);
    if (rw_crc32c(0, p, size) != h.object.tables_crc || n_blocks == 0 ||
        n_blocks > RW_COLD_BLOCKS_MAX || topic > TOPIC_BYTES_MAX ||
        size != COUNTS_SIZE + n_blocks * BLOCK_SIZE + n_epochs * EPOCH_SIZE +
                    n_aborted * ABORTED_SIZE + topic + index)
        return RW_E_CORRUPT;
    h.n_blocks = n_blocks;
    h.n_epochs = n_epochs;
    h.n_aborted = n_aborted;
    h.blocks = p + COUNTS_SIZE;
    h.epochs = h.blocks + n_blocks * BLOCK_SIZE;
    h.aborted = h.epochs + n_epochs * EPOCH_SIZE;
    h.topic = (struct rw_str){(const char *)h.aborted + n_aborted * ABORTED_SIZE, (int32_t)topic};
    h.index = rw_slice(h.topic.p + topic, index);
    h.terms_size = rw_cold_head_block(&h, 0).at - h.object.head_size;
    if ((rc = check_blocks(&h)) != RW_OK)
        return rc;
    if (!are_epochs_in_order(&h) || !are_aborted_in_order(&h))
        return RW_E_CORRUPT;
    *ret_head = h;
    return RW_OK;
}

/* ---- finding blocks ---- */

size_t rw_cold_find_offset(const struct rw_cold_head *h, int64_t offset)
{
    return RW_BISECT(i, h->n_blocks, rw_cold_head_block(h, i).to <= offset);
}

size_t rw_cold_find_time(const struct rw_cold_head *h, int64_t offset, int64_t ms)
{
    size_t i = rw_cold_find_offset(h, offset);
    while (i < h->n_blocks && rw_cold_head_block(h, i).max_ms < ms)
        i++;
    return i;
}

size_t rw_cold_blocks_within(const struct rw_cold_head *h, size_t first, uint64_t bytes_max)
{
    uint64_t bytes = rw_cold_head_block(h, first).size;
    size_t end = first + 1;
    while (end < h->n_blocks && (bytes += rw_cold_head_block(h, end).size) <= bytes_max)
        end++;
    return end;
}
