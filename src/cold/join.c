/* Puts open batches together from lists, shapes and columns. No count is believed beyond the size
 * that the block announces, which bounds time and memory; the CRC at the end finds all else. */
#include "base/crc32c.h"
#include "base/order.h"
#include "cold/open.h"
#include "cold/shapes.h"

enum {
    WORD = 16,
    LONG_TEXT = 128,
    GUESSED_BYTES = 2 /* by which the lengths of a record and a text may be guessed too long */
};

struct column {
    const struct rw_span32 *next, *end;
};

/* A shape is a row of these; its last has no column. */
struct part {
    struct rw_span32 text;
    struct column *column;
};

struct join {
    struct rw_columns_in in;
    struct rw_numbers of_batches[RW_BATCH_LISTS], of_records[RW_RECORD_LISTS], roles[RW_ROLES];
    struct column *columns;
    const struct part **shapes;
    size_t n_columns, n_shapes;
    const uint8_t *limit; /* of the output; RW_COLUMNS_SLACK more may be written */
    uint64_t end;         /* of the last batch */
};

void rw_joiner_deinit(struct rw_joiner *j)
{
    rw_buf_deinit(&j->sections);
    rw_buf_deinit(&j->values);
    rw_buf_deinit(&j->shapes);
    rw_buf_deinit(&j->distinct);
    rw_codecs_free(j->codecs);
}

/* ---- the plan ---- */

static void *make_room(struct join *j, struct rw_buf *b, size_t bytes)
{
    rw_buf_clear(b);
    if (!j->in.code && !rw_buf_reserve(b, bytes))
        j->in.code = RW_E_NOMEM;
    return j->in.code ? NULL : b->p;
}

static void read_lists(struct join *j, size_t size)
{
    j->end = rw_varint_read(&j->in);
    const uint32_t n_batches = rw_count_read(&j->in, size / RW_BATCH_HEADER_SIZE);
    for (size_t i = 0; i < RW_BATCH_LISTS; i++)
        j->of_batches[i] = rw_numbers_read(&j->in, n_batches);
    const uint32_t n_records = rw_count_read(&j->in, size);
    for (size_t i = 0; i < RW_RECORD_LISTS; i++)
        j->of_records[i] = rw_numbers_read(&j->in, n_records);
    for (size_t i = 0; i < RW_ROLES; i++)
        j->roles[i] = rw_numbers_read(&j->in, rw_count_read(&j->in, size));
}

static void read_columns(struct join *j, struct rw_buf *room, size_t size)
{
    j->n_columns = rw_count_read(&j->in, RW_PARTS_MAX);
    size_t left = rw_count_read(&j->in, size < RW_VALUES_MAX ? size : RW_VALUES_MAX);
    j->columns =
        make_room(j, room, j->n_columns * sizeof(*j->columns) + left * sizeof(struct rw_span32));
    if (!j->columns)
        return;
    struct rw_span32 *values = (void *)(j->columns + j->n_columns);
    for (size_t i = 0; !j->in.code && i < j->n_columns; i++) {
        const uint32_t n = rw_count_read(&j->in, left);
        rw_column_read(&j->in, n, values);
        j->columns[i] = (struct column){values, values + n};
        values += n;
        left -= n;
    }
}

static void read_shapes(struct join *j, struct rw_buf *room)
{
    struct rw_columns_in *in = &j->in;
    j->n_shapes = rw_count_read(in, RW_PARTS_MAX);
    size_t left = rw_count_read(in, RW_PARTS_MAX);
    struct part *part =
        make_room(j, room, (j->n_shapes + left) * sizeof(*part) + j->n_shapes * sizeof(void *));
    if (!part)
        return;
    j->shapes = (void *)(part + j->n_shapes + left);
    for (size_t i = 0; !in->code && i < j->n_shapes; i++) {
        const uint32_t n_fields = rw_count_read(in, left);
        j->shapes[i] = part;
        left -= n_fields;
        for (size_t field = 0; field <= n_fields; field++, part++) {
            *part = (struct part){rw_bytes_read(in, &in->texts, rw_varint_read(in)), NULL};
            const uint64_t column = field < n_fields ? rw_varint_read(in) : 0;
            if (field < n_fields && rw_columns_check(in, column < j->n_columns))
                part->column = &j->columns[column];
        }
    }
}

/* ---- records. Each function returns where it has ended, or NULL for a damaged block ---- */

static inline uint8_t *put_span(uint8_t *p, const uint8_t *limit, const uint8_t *bytes,
                                struct rw_span32 span)
{
    const uint8_t *from = bytes + span.at;
    if (__builtin_expect((ptrdiff_t)span.n > limit - p, 0))
        return NULL;
    memcpy(p, from, WORD);
    if (span.n > LONG_TEXT)
        memcpy(p, from, span.n);
    else
        for (size_t i = WORD; i < span.n; i += WORD)
            memcpy(p + i, from + i, WORD);
    return p + span.n;
}

/* What was written from start + guess up to `end` gets its length in front, at `start`. */
static inline uint8_t *put_length(const struct join *j, uint8_t *start, size_t guess, uint8_t *end)
{
    const size_t n = (size_t)(end - start) - guess, size = rw_uvarint_size(2 * n);
    if (start + size + n > j->limit)
        return NULL;
    if (size != guess)
        memmove(start + size, start + guess, n);
    return start + rw_uvarint_put(start, 2 * n) + n;
}

static inline uint8_t *put_text(struct join *j, uint8_t *start, size_t number)
{
    struct rw_numbers *role = &j->roles[rw_role_of(number)];
    const uint64_t shape = role->next < role->n ? rw_numbers_next(role) : UINT64_MAX;
    if (shape > j->n_shapes || start >= j->limit)
        return NULL;
    if (shape == 0) {
        *start = (uint8_t)rw_zigzag32(-1);
        return start + 1;
    }
    const uint8_t *bytes = j->in.bytes, *limit = j->limit;
    const size_t guess = number == 1 ? 2 : 1;
    uint8_t *p = start + guess;
    for (const struct part *part = j->shapes[shape - 1];; part++) {
        struct column *column = part->column;
        if (!(p = put_span(p, limit, bytes, part->text)))
            return NULL;
        if (!column)
            return put_length(j, start, guess, p);
        if (column->next == column->end || !(p = put_span(p, limit, bytes, *column->next++)))
            return NULL;
    }
}

/* The times and offsets of a batch's records so far. */
struct extent {
    uint64_t base_ms; /* before the first record: how far from its time */
    int64_t latest_ms;
    uint64_t offsets;
    uint32_t records;
};

static inline uint8_t *put_record(struct join *j, uint8_t *start, struct extent *x)
{
    if (start >= j->limit || j->of_records[0].next == j->of_records[0].n)
        return NULL;
    const uint64_t ms = rw_numbers_next(&j->of_records[RW_LIST_TIME]);
    const uint64_t offset = x->offsets + rw_numbers_next(&j->of_records[RW_LIST_SKIPPED]);
    const uint32_t headers = (uint32_t)rw_numbers_next(&j->of_records[RW_LIST_HEADERS]);
    x->base_ms += x->records ? 0 : ms;
    x->latest_ms = x->records++ ? rw_max(x->latest_ms, (int64_t)ms) : (int64_t)ms;
    x->offsets = offset + 1;
    uint8_t *p = start + 2;
    *p++ = 0; /* attributes */
    p += rw_uvarint_put(p, rw_zigzag64((int64_t)(ms - x->base_ms)));
    p += rw_uvarint_put(p, 2 * offset);
    if (!(p = put_text(j, p, 0)) || !(p = put_text(j, p, 1)))
        return NULL;
    p += rw_uvarint_put(p, 2 * (uint64_t)headers);
    for (size_t i = 0; p && i < 2 * (size_t)headers; i++)
        p = put_text(j, p, 2 + i);
    return p ? put_length(j, start, 2, p) : NULL;
}

static uint8_t *put_batch(struct join *j, uint8_t *start)
{
    uint64_t v[RW_BATCH_LISTS];
    for (size_t i = 0; i < RW_BATCH_LISTS; i++)
        v[i] = rw_numbers_next(&j->of_batches[i]);
    struct extent x = {.base_ms = v[RW_LIST_BASE_TIME]};
    uint8_t *p = j->limit - start < RW_BATCH_HEADER_SIZE ? NULL : start + RW_BATCH_HEADER_SIZE;
    while (p && x.records < v[RW_LIST_RECORDS])
        p = put_record(j, p, &x);
    if (!p)
        return NULL;
    const uint64_t base_offset = j->end + v[RW_LIST_OFFSET];
    const uint64_t offsets = x.offsets + v[RW_LIST_LAST_OFFSET];
    const bool has_producer = (int64_t)v[RW_LIST_PRODUCER] != RW_NO_PRODUCER_ID;
    j->end = base_offset + offsets;
    rw_store_be64(start, base_offset);
    rw_store_be32(start + 8, (uint32_t)(p - start - RW_BATCH_PREFIX_SIZE));
    rw_store_be32(start + 12, (uint32_t)v[RW_LIST_LEADER_EPOCH]);
    start[RW_BATCH_MAGIC_AT] = RW_BATCH_MAGIC;
    rw_store_be32(start + RW_BATCH_CRC_AT, 0);
    rw_store_be16(start + 21, (uint16_t)v[RW_LIST_ATTRIBUTES]);
    rw_store_be32(start + 23, (uint32_t)(offsets - 1));
    rw_store_be64(start + 27, x.base_ms);
    rw_store_be64(start + 35, (uint64_t)x.latest_ms + v[RW_LIST_MAX_TIME]);
    rw_store_be64(start + 43, v[RW_LIST_PRODUCER]);
    rw_store_be16(start + 51, (uint16_t)v[RW_LIST_PRODUCER_EPOCH]);
    rw_store_be32(start + 53, (uint32_t)(v[RW_LIST_SEQUENCE] + (has_producer ? base_offset : 0)));
    rw_store_be32(start + 57, x.records);
    return p;
}

/* ---- the block ---- */

static int open_sections(struct rw_joiner *joiner, struct rw_slice block, uint32_t size,
                         struct rw_columns_in *ret_in)
{
    struct rw_buf *all = &joiner->sections;
    const uint32_t plan = rw_load_be32(block.p + 8), planes = rw_load_be32(block.p + 12);
    rw_buf_clear(all);
    const int rc = rw_decompress_with(
        &joiner->codecs, RW_CODEC_ZSTD,
        rw_slice(block.p + RW_COLUMNS_HEADER_SIZE, block.n - RW_COLUMNS_HEADER_SIZE),
        RW_SECTIONS_BYTES_MAX, all);
    if (rc == RW_E_NOMEM || !rw_buf_reserve(all, size + RW_COLUMNS_SLACK))
        return RW_E_NOMEM;
    if (rc || (uint64_t)plan + planes > all->n)
        return RW_E_CORRUPT;
    *ret_in = (struct rw_columns_in){.bytes = all->p,
                                     .plan = {0, plan},
                                     .planes = {plan, planes},
                                     .texts = {plan + planes, (uint32_t)all->n - plan - planes},
                                     .room = {(uint32_t)all->n, size},
                                     .distinct = &joiner->distinct};
    return RW_OK;
}

int rw_join(struct rw_joiner *joiner, struct rw_slice block, struct rw_buf *out)
{
    struct join j = {0};
    const uint32_t size = block.n > RW_COLUMNS_HEADER_SIZE ? rw_load_be32(block.p) : 0;
    const int rc = size && size <= RW_OPEN_BYTES_MAX ? open_sections(joiner, block, size, &j.in)
                                                     : RW_E_CORRUPT;
    if (rc)
        return rc;
    read_lists(&j, size);
    read_columns(&j, &joiner->values, size);
    read_shapes(&j, &joiner->shapes);
    if (j.in.code)
        return j.in.code;
    if (!rw_buf_reserve(out, size + GUESSED_BYTES + RW_COLUMNS_SLACK))
        return RW_E_NOMEM;
    uint8_t *const first = out->p + out->n, *p = first;
    j.limit = first + size + GUESSED_BYTES;
    while (p && j.of_batches[0].next < j.of_batches[0].n)
        p = put_batch(&j, p);
    if (p != first + size || rw_crc32c(0, first, size) != rw_load_be32(block.p + 4))
        return RW_E_CORRUPT;
    out->n += size;
    return RW_OK;
}
