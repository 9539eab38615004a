/*
 * Invariant: a row has the first value that its record lists under the column's name. It has
 * RW_DATUM_MISSING only if all fields of the record were seen, and else RW_DATUM_UNKNOWN.
 *
 * The fields in a message cost more than all the rest, so they are looked at only in the first
 * record of a granule, and where the line itself lacks the field of some column.
 */
#include "search/index/columns_write.h"

#include "base/assert.h"
#include "base/crc32c.h"
#include "base/map.h"
#include "base/mem.h"
#include "base/order.h"
#include "line/text.h"
#include "search/index/column_list.h"
#include "search/index/column_texts.h"
#include "search/index/hash.h"
#include "search/outer_fields.h"
#include "search/short_text.h"

enum { COLUMNS_MAX = 512, NAME_BYTES_MAX = 256, DICTIONARY_BYTES_MAX = 1 << 20 };
/* A field is taken for an id if it has so many texts, and nearly each row has brought a new one. */
enum { ID_TEXTS = 8192, ID_REPEATS_PER_TEXT = 32 };
enum { RECORD_BYTES_PER_COLUMN_BYTE = 8, BUDGET_BYTES_MIN = 4096 };

struct column {
    struct rw_column_texts texts;
    size_t rows_with_text;
    struct rw_buf blocks;
    int64_t pending[RW_COLUMN_BLOCK_ROWS];
};

struct field {
    struct rw_str name;
    struct rw_short_text key;
    struct column *column; /* NULL: it has none */
    bool may_get_column;
    unsigned seen;     /* RW_SEEN_AS_... */
    size_t seen_until; /* the row behind the last one that had it */
    char name_bytes[];
};

struct rw_columns_writer {
    uint64_t seed;
    size_t memory_max, memory; /* as of the last block */
    bool failed, has_too_many_names, wants_sample;
    size_t rows;
    size_t partial_until; /* the row behind the last one whose message was not looked at */
    size_t n_fields, n_columns;
    size_t n_filled; /* columns that have their value of the current row */
    struct field *fields[RW_COLUMN_NAMES_MAX];
    struct field *by_position[RW_COLUMN_NAMES_MAX]; /* in recent records, which tend to be alike */
    struct rw_map by_name;
};

static void drop_column(struct rw_columns_writer *w, struct field *f)
{
    if (!f->column)
        return;
    w->failed |= f->column->texts.packed.failed || f->column->blocks.failed;
    rw_column_texts_deinit(&f->column->texts);
    rw_buf_deinit(&f->column->blocks);
    rw_free(f->column);
    f->column = NULL;
    w->n_columns--;
}

void rw_columns_writer_free(struct rw_columns_writer *w)
{
    if (!w)
        return;
    for (size_t i = 0; i < w->n_fields; i++) {
        drop_column(w, w->fields[i]);
        rw_free(w->fields[i]);
    }
    rw_map_deinit(&w->by_name);
    rw_free(w);
}

/* Fills in the rows before the current one. */
static void begin_column(struct rw_columns_writer *w, struct field *f)
{
    const size_t unknown = f->seen_until > w->partial_until ? f->seen_until : w->partial_until;
    const bool has_room = w->n_columns < COLUMNS_MAX && w->memory < w->memory_max;
    struct column *c = has_room ? rw_zalloc(sizeof(*c)) : NULL;
    f->may_get_column = false;
    w->failed |= has_room && !c;
    if (!c)
        return;
    for (size_t row = 0; row < w->rows; row++) {
        c->pending[row % RW_COLUMN_BLOCK_ROWS] =
            row < unknown ? RW_DATUM_UNKNOWN : RW_DATUM_MISSING;
        if ((row + 1) % RW_COLUMN_BLOCK_ROWS == 0) {
            rw_column_write_block(c->pending, RW_COLUMN_BLOCK_ROWS, &c->blocks);
            memset(c->pending, 0, sizeof(c->pending));
        }
    }
    f->column = c;
    w->n_columns++;
    w->memory += sizeof(*c);
}

/* What a label hides is found only after the message was looked at, and is seldom asked for. */
static bool may_have_column(struct rw_str name)
{
    const struct rw_str hidden = RW_STR_LIT("_extracted");
    if (name.n > hidden.n &&
        rw_str_eq((struct rw_str){name.p + name.n - hidden.n, hidden.n}, hidden))
        return false;
    return name.n > 0 && rw_line_message_rank(name) < 0 &&
           (rw_search_field_is_stored(name) || rw_str_is(name, "service_name"));
}

/* NULL: no memory. */
static struct field *add_field(struct rw_columns_writer *w, struct rw_str name)
{
    struct field *f = rw_zalloc(sizeof(*f) + (size_t)name.n);
    w->failed |= !f;
    if (!f)
        return NULL;
    f->name = (struct rw_str){memcpy(f->name_bytes, name.p, (size_t)name.n), name.n};
    f->key = rw_short_text(name);
    f->may_get_column = may_have_column(name);
    w->fields[w->n_fields++] = f;
    return f;
}

struct rw_columns_writer *rw_columns_writer_new(uint64_t seed, size_t memory_bytes)
{
    struct rw_columns_writer *w = rw_zalloc(sizeof(*w));
    if (!w)
        return NULL;
    w->seed = seed;
    w->memory_max = memory_bytes;
    while (w->n_fields < RW_FIXED_COLUMNS && add_field(w, RW_STR_LIT("")))
        begin_column(w, w->fields[w->n_fields - 1]);
    if (w->failed) {
        rw_columns_writer_free(w);
        return NULL;
    }
    struct column *levels = w->fields[RW_COLUMN_LEVEL]->column;
    for (enum rw_search_level level = 0; levels && level < RW_SEARCH_LEVELS; level++)
        rw_column_texts_add(&levels->texts, seed, rw_str(rw_search_level_name(level)));
    return w;
}

/* ---- blocks ---- */

static size_t stored_bytes(const struct field *f)
{
    return f->column ? f->column->texts.packed.n + f->column->blocks.n : 0;
}

static size_t memory_of(const struct field *f)
{
    const struct column *c = f->column;
    return c ? sizeof(*c) + rw_column_texts_memory(&c->texts) + c->blocks.n : 0;
}

/* Other columns are of little use without the fixed ones, so those go last. */
static size_t drop_largest_until(struct rw_columns_writer *w,
                                 size_t (*size_of)(const struct field *f), size_t limit)
{
    size_t sum = 0;
    for (size_t i = 0; i < w->n_fields; i++)
        sum += size_of(w->fields[i]);
    while (sum > limit) {
        size_t largest = w->n_fields - 1;
        for (size_t i = largest; i-- > 0;) {
            if (i == RW_FIXED_COLUMNS - 1 && w->fields[largest]->column)
                break;
            largest = size_of(w->fields[i]) > size_of(w->fields[largest]) ? i : largest;
        }
        sum -= size_of(w->fields[largest]);
        drop_column(w, w->fields[largest]);
    }
    return sum;
}

static bool has_too_many_texts(const struct column *c)
{
    return c->texts.packed.n > DICTIONARY_BYTES_MAX ||
           (c->texts.n >= ID_TEXTS &&
            c->rows_with_text - c->texts.n < c->texts.n / ID_REPEATS_PER_TEXT);
}

static void end_block(struct rw_columns_writer *w, size_t rows)
{
    for (size_t i = 0; i < w->n_fields; i++) {
        struct column *c = w->fields[i]->column;
        if (c && has_too_many_texts(c)) {
            drop_column(w, w->fields[i]);
        } else if (c) {
            rw_column_write_block(c->pending, rows, &c->blocks);
            memset(c->pending, 0, sizeof(c->pending));
        }
    }
    w->memory = drop_largest_until(w, memory_of, w->memory_max);
}

size_t rw_columns_memory(const struct rw_columns_writer *w)
{
    return w->memory;
}

/* ---- records ---- */

static bool has_name(const void *field, const void *name)
{
    return rw_str_eq(((const struct field *)field)->name, *(const struct rw_str *)name);
}

/* NULL: it is not listed. */
static __attribute__((noinline)) struct field *find_field(struct rw_columns_writer *w,
                                                          struct rw_str name)
{
    const uint64_t hash = rw_index_hash(w->seed, name) >> 32;
    struct field *f = rw_map_get(&w->by_name, hash, has_name, &name);
    if (f)
        return f;
    if (w->n_fields == RW_COLUMN_NAMES_MAX || name.n > NAME_BYTES_MAX) {
        w->has_too_many_names = true;
        return NULL;
    }
    f = add_field(w, name);
    w->failed |= f && rw_map_put(&w->by_name, hash, f) != RW_OK;
    return f;
}

static int64_t datum_of(struct column *c, uint64_t seed, struct rw_str value)
{
    int64_t datum;
    if (!value.p || value.n > RW_COLUMN_TEXT_BYTES_MAX)
        return RW_DATUM_UNKNOWN;
    if (rw_datum_of_decimal(value, &datum))
        return datum;
    c->rows_with_text++;
    return rw_datum(rw_column_texts_add(&c->texts, seed, value), RW_DATUM_TEXT);
}

static inline __attribute__((always_inline)) void add_value(struct rw_columns_writer *w,
                                                            size_t position,
                                                            const struct rw_search_field *listed,
                                                            bool may_begin_column)
{
    struct field **recent = &w->by_position[position % RW_COUNT(w->by_position)];
    if (!*recent || !rw_short_text_is((*recent)->name, (*recent)->key, listed->name))
        *recent = find_field(w, listed->name);
    struct field *f = *recent;
    if (!f || f->seen_until > w->rows)
        return;
    if (f->may_get_column && may_begin_column)
        begin_column(w, f);
    f->seen_until = w->rows + 1;
    f->seen |= listed->origin == RW_SEARCH_LABEL ? RW_SEEN_AS_LABEL : RW_SEEN_AS_OTHER;
    f->seen |= listed->value.n > 0 && listed->value.p[0] == '[' ? RW_SEEN_AS_ARRAY : 0U;
    if (f->column) {
        f->column->pending[w->rows % RW_COLUMN_BLOCK_ROWS] =
            datum_of(f->column, w->seed, listed->value);
        w->n_filled++;
    }
}

static void add_fixed_values(struct rw_columns_writer *w, struct rw_search_record *r)
{
    const int64_t ns = r->raw.headers.n ? rw_search_record_time_ns(r) % 1000000 : 0;
    const int64_t data[RW_FIXED_COLUMNS] = {
        [RW_COLUMN_OFFSET] = rw_datum_of_integer(r->raw.offset),
        [RW_COLUMN_TIME] = rw_datum_of_integer(r->raw.timestamp),
        [RW_COLUMN_NS] = rw_datum_of_integer(ns < 0 ? ns + 1000000 : ns),
        [RW_COLUMN_LEVEL] = rw_datum(rw_search_record_level(r), RW_DATUM_TEXT),
        [RW_COLUMN_BYTES] = rw_datum_of_integer(r->line.n)};
    for (size_t i = 0; i < RW_FIXED_COLUMNS; i++) {
        struct column *c = w->fields[i]->column;
        if (c)
            c->pending[w->rows % RW_COLUMN_BLOCK_ROWS] = data[i];
        w->n_filled += c != NULL;
    }
}

/* Pairs in the sentence of a JSON line begin no column, which would have every such line parsed
 * twice. A line that is wrapped in JSON has escapes, at least for its end. */
static void add_inner_values(struct rw_columns_writer *w, struct rw_search_record *r,
                             size_t n_outer)
{
    const bool is_wrapper = rw_search_record_unescaped(r)[0].p != NULL;
    const struct rw_search_fields *all = rw_search_record_fields(r);
    const bool has_sentence =
        !is_wrapper && n_outer > 0 && all->at[n_outer - 1].origin == RW_SEARCH_JSON;
    for (size_t i = n_outer; i < all->n; i++)
        add_value(w, i, &all->at[i], !has_sentence || all->at[i].origin != RW_SEARCH_LOGFMT);
}

void rw_columns_begin_granule(struct rw_columns_writer *w)
{
    w->wants_sample = true;
}

void rw_columns_add(struct rw_columns_writer *w, struct rw_search_record *r)
{
    w->n_filled = 0;
    add_fixed_values(w, r);
    const struct rw_search_fields outer = rw_search_record_outer_fields(r);
    for (size_t i = 0; i < outer.n; i++)
        add_value(w, i, &outer.at[i], true);
    if (w->wants_sample || w->n_filled < w->n_columns)
        add_inner_values(w, r, outer.n);
    else
        w->partial_until = w->rows + 1;
    w->wants_sample = false;
    if (++w->rows % RW_COLUMN_BLOCK_ROWS == 0)
        end_block(w, RW_COLUMN_BLOCK_ROWS);
}

/* ---- the stripe ---- */

static void write_field(const struct field *f, struct rw_buf *list, struct rw_buf *blocks)
{
    const struct column *c = f->column;
    const size_t at = blocks->n;
    if (c) {
        rw_pack_number(blocks, c->texts.n);
        rw_buf_add(blocks, c->texts.packed.p, c->texts.packed.n);
        rw_buf_add(blocks, c->blocks.p, c->blocks.n);
    }
    rw_pack_text(list, f->name);
    rw_pack_number(list, f->seen);
    rw_pack_number(list, blocks->n - at);
    if (blocks->n > at)
        rw_pack_number(list, rw_crc32c(0, blocks->p + at, blocks->n - at));
}

void rw_columns_write(struct rw_columns_writer *w, uint64_t record_bytes, struct rw_buf *fields,
                      struct rw_buf *blocks)
{
    struct rw_buf list = {0};
    if (w->rows % RW_COLUMN_BLOCK_ROWS)
        end_block(w, w->rows % RW_COLUMN_BLOCK_ROWS);
    drop_largest_until(
        w, stored_bytes,
        (size_t)rw_max((int64_t)(record_bytes / RECORD_BYTES_PER_COLUMN_BYTE), BUDGET_BYTES_MIN));
    rw_pack_number(&list, w->rows);
    rw_pack_number(&list, w->has_too_many_names ? RW_NAMES_SOME
                          : w->partial_until    ? RW_NAMES_OF_GAPS
                                                : RW_NAMES_ALL);
    rw_pack_number(&list, blocks->n);
    for (size_t i = 0; i < w->n_fields; i++) {
        write_field(w->fields[i], &list, blocks);
        drop_column(w, w->fields[i]);
    }
    rw_pack_text(fields, rw_text_of(rw_packed(&list)));
    fields->failed |= list.failed || w->failed;
    rw_buf_deinit(&list);
}
