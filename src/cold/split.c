/* Takes open batches apart: their headers and the framing of their records into lists of numbers,
 * their texts into shapes and columns. */
#include "base/crc32c.h"
#include "base/order.h"
#include "cold/open.h"
#include "cold/shapes.h"

enum {
    TEXTS_MAX = 1 << 18, /* which bounds the memory */
    TEXT_LEVEL = 9,
    PLANE_LEVEL = 1
};

struct taken {
    struct rw_arena arena;
    struct rw_shapes shapes;
    uint64_t *of_batches[RW_BATCH_LISTS], *of_records[RW_RECORD_LISTS];
    size_t n_batches, n_records;
    int64_t end; /* of the last batch */
};

void rw_splitter_deinit(struct rw_splitter *s)
{
    rw_columns_out_deinit(&s->out);
    rw_codecs_free(s->codecs);
}

/* Takes the first batch off `open`. Its records have their own times, whatever it says. */
static bool next_batch(struct rw_slice *open, struct rw_batch *ret_batch, struct rw_records *r)
{
    if (rw_batch_decode(open->p, open->n, ret_batch))
        return false;
    const size_t size = rw_batch_size(ret_batch);
    *r = (struct rw_records){.batch = *ret_batch,
                             .at = open->p + RW_BATCH_HEADER_SIZE,
                             .end = open->p + size,
                             .left = ret_batch->records_count};
    r->batch.attributes = 0;
    *open = rw_slice(open->p + size, open->n - size);
    return true;
}

static int make_room(struct taken *t, struct rw_slice open)
{
    size_t batches = 0, records = 0, texts = 0;
    struct rw_batch batch;
    struct rw_records r;
    struct rw_record record;
    for (struct rw_slice rest = open; next_batch(&rest, &batch, &r); batches++) {
        int rc;
        for (; (rc = rw_records_next(&r, &record)) == 1; records++)
            texts += 2 + 2 * (size_t)record.headers_count;
        if (rc || texts > TEXTS_MAX)
            return RW_E_UNSUPPORTED;
    }
    bool has_room = rw_shapes_begin(&t->shapes, &t->arena, open, texts);
    for (size_t i = 0; i < RW_BATCH_LISTS; i++)
        has_room &= (t->of_batches[i] = rw_arena_alloc(&t->arena, 8 * batches + 8)) != NULL;
    for (size_t i = 0; i < RW_RECORD_LISTS; i++)
        has_room &= (t->of_records[i] = rw_arena_alloc(&t->arena, 8 * records + 8)) != NULL;
    return has_room ? RW_OK : RW_E_NOMEM;
}

static void take_texts(struct rw_shapes *shapes, struct rw_record *record)
{
    struct rw_record_header header;
    rw_shapes_add(shapes, rw_role_of(0), record->key);
    rw_shapes_add(shapes, rw_role_of(1), record->value);
    for (size_t i = 2; rw_record_next_header(&record->headers, &header) == 1; i += 2) {
        rw_shapes_add(shapes, rw_role_of(i), rw_slice(header.key.p, (size_t)header.key.n));
        rw_shapes_add(shapes, rw_role_of(i + 1), header.value);
    }
}

static void take_batch(struct taken *t, const struct rw_batch *b, struct rw_records *r)
{
    int64_t first_ms = 0, latest_ms = 0, next = b->base_offset;
    struct rw_record record;
    for (size_t i = 0; rw_records_next(r, &record) == 1; i++, t->n_records++) {
        first_ms = i ? first_ms : record.timestamp;
        latest_ms = i ? rw_max(latest_ms, record.timestamp) : record.timestamp;
        t->of_records[RW_LIST_TIME][t->n_records] = (uint64_t)record.timestamp;
        t->of_records[RW_LIST_SKIPPED][t->n_records] = (uint64_t)(record.offset - next);
        t->of_records[RW_LIST_HEADERS][t->n_records] = (uint64_t)record.headers_count;
        next = record.offset + 1;
        take_texts(&t->shapes, &record);
    }
    const uint64_t numbers[RW_BATCH_LISTS] = {
        [RW_LIST_RECORDS] = (uint64_t)b->records_count,
        [RW_LIST_OFFSET] = (uint64_t)(b->base_offset - t->end),
        [RW_LIST_LAST_OFFSET] = (uint64_t)(rw_batch_last_offset(b) + 1 - next),
        [RW_LIST_LEADER_EPOCH] = (uint64_t)b->leader_epoch,
        [RW_LIST_ATTRIBUTES] = b->attributes,
        [RW_LIST_BASE_TIME] = (uint64_t)b->base_timestamp - (uint64_t)first_ms,
        [RW_LIST_MAX_TIME] = (uint64_t)b->max_timestamp - (uint64_t)latest_ms,
        [RW_LIST_PRODUCER] = (uint64_t)b->producer_id,
        [RW_LIST_PRODUCER_EPOCH] = (uint64_t)b->producer_epoch,
        [RW_LIST_SEQUENCE] = (uint64_t)b->base_sequence -
                             (b->producer_id == RW_NO_PRODUCER_ID ? 0 : (uint64_t)b->base_offset)};
    for (size_t i = 0; i < RW_BATCH_LISTS; i++)
        t->of_batches[i][t->n_batches] = numbers[i];
    t->n_batches++;
    t->end = rw_batch_last_offset(b) + 1;
}

static int write_roles(struct taken *t, struct rw_columns_out *o)
{
    const struct rw_shapes *s = &t->shapes;
    uint64_t *numbers = rw_arena_alloc(&t->arena, 8 * s->n_texts + 8);
    size_t left = s->n_texts;
    for (unsigned role = 0; numbers && role < RW_ROLES; role++) {
        size_t n = 0;
        for (size_t i = 0; left && i < s->n_texts; i++)
            if (s->texts[i].role == role)
                numbers[n++] = s->texts[i].shape;
        left -= n;
        rw_count_write(o, n);
        rw_numbers_write(o, numbers, n);
    }
    return numbers ? RW_OK : RW_E_NOMEM;
}

static int write_sections(struct rw_splitter *s, struct taken *t, struct rw_slice open)
{
    struct rw_columns_out *o = &s->out;
    struct rw_batch batch;
    struct rw_records r;
    rw_columns_out_clear(o);
    t->end = (int64_t)rw_load_be64(open.p);
    rw_count_write(o, (uint64_t)t->end);
    for (; next_batch(&open, &batch, &r); s->give_way())
        take_batch(t, &batch, &r);
    rw_shapes_settle(&t->shapes);
    rw_count_write(o, t->n_batches);
    for (size_t i = 0; i < RW_BATCH_LISTS; i++)
        rw_numbers_write(o, t->of_batches[i], t->n_batches);
    rw_count_write(o, t->n_records);
    for (size_t i = 0; i < RW_RECORD_LISTS; i++)
        rw_numbers_write(o, t->of_records[i], t->n_records);
    int rc = write_roles(t, o);
    if (!rc)
        rc = rw_fields_write(&t->shapes, &t->arena, s->give_way, o);
    return rw_columns_out_failed(o) ? RW_E_NOMEM : rc;
}

static int add_frame(struct rw_splitter *s, int level, const uint8_t *p, size_t n,
                     struct rw_buf *out)
{
    s->give_way();
    return rw_compress_with(&s->codecs, RW_CODEC_ZSTD, level, rw_slice(p, n), out);
}

/* In numbers without an order, what a thorough search finds is chance, and costs more than it
 * saves. So both are tried. */
static int add_planes(struct rw_splitter *s, const uint8_t *p, size_t n, struct rw_buf *out)
{
    const size_t start = out->n;
    int rc = add_frame(s, PLANE_LEVEL, p, n, out);
    const size_t quick = out->n - start;
    if (rc || quick >= n || (rc = add_frame(s, TEXT_LEVEL, p, n, out)) != RW_OK)
        return rc;
    const size_t thorough = out->n - start - quick;
    if (thorough < quick)
        memmove(out->p + start, out->p + start + quick, thorough);
    out->n = start + (thorough < quick ? thorough : quick);
    return RW_OK;
}

static int compress_sections(struct rw_splitter *s, struct rw_buf *out)
{
    const struct rw_columns_out *o = &s->out;
    const uint32_t *cuts = (const void *)o->cuts.p;
    const size_t n_cuts = o->cuts.n / sizeof(*cuts);
    int rc = add_frame(s, TEXT_LEVEL, o->plan.p, o->plan.n, out);
    for (size_t i = 0, at = 0; !rc && i <= n_cuts; i++) {
        const size_t end = i < n_cuts ? cuts[i] : o->planes.n;
        if (end > at)
            rc = add_planes(s, o->planes.p + at, end - at, out);
        at = end;
    }
    return rc || !o->texts.n ? rc : add_frame(s, TEXT_LEVEL, o->texts.p, o->texts.n, out);
}

int rw_split(struct rw_splitter *s, struct rw_slice open, struct rw_buf *out)
{
    struct taken t = {0};
    rw_arena_init(&t.arena, 0);
    int rc = make_room(&t, open);
    if (!rc)
        rc = write_sections(s, &t, open);
    rw_arena_deinit(&t.arena);
    if (rc)
        return rc;
    rw_buf_add_be32(out, (uint32_t)open.n);
    rw_buf_add_be32(out, rw_crc32c(0, open.p, open.n));
    rw_buf_add_be32(out, (uint32_t)s->out.plan.n);
    rw_buf_add_be32(out, (uint32_t)s->out.planes.n);
    return compress_sections(s, out);
}
