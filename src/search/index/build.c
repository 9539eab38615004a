/* Invariant: every text that a filter can look at has its tokens in the index, except the fields
 * that are not rw_search_field_is_literal(), and granules that are marked as gaps. */
#include "search/index/build.h"

#include <stdatomic.h>
#include "base/mem.h"
#include "search/decoding.h"
#include "search/detect.h"
#include "search/index/columns_write.h"
#include "search/index/dictionary.h"
#include "search/index/facets.h"
#include "search/index/levels.h"
#include "search/index/time_tree.h"
#include "search/pack.h"

enum { TEXT_BYTES_MAX = 1 << 20 };
enum { TERMS_PER_COLUMNS_MEMORY = 3 };

struct rw_stripe_builder {
    const struct rw_search_source *source;
    const struct rw_build_args *args;
    struct rw_stripe_header header;
    struct rw_granule *granule; /* being filled */
    struct rw_search_record record;
    struct rw_terms *terms;
    struct rw_granules_writer granules;
    struct rw_facets_writer facets;
    struct rw_columns_writer *columns;
    struct rw_level_bitmaps levels;
    struct rw_buf sections[RW_SECTIONS];
    uint64_t n_undecoded; /* in the granule */
    struct rw_buf undecoded, notes;
};

static void add_text(struct rw_stripe_builder *b, struct rw_str text, bool counted)
{
    if (text.n > TEXT_BYTES_MAX || b->terms->memory > 2 * b->args->memory_bytes)
        rw_granule_set_add(&b->terms->gaps.any, b->terms->granule);
    else if (text.n > 0)
        rw_terms_add(b->terms, text, counted);
}

/* A filter decodes the strings in a value that is a JSON array (search/elements.h). */
static void add_elements(struct rw_stripe_builder *b, struct rw_str value)
{
    if (value.n <= 0 || value.p[0] != '[' || !memchr(value.p, '\\', (size_t)value.n))
        return;
    char *room = rw_arena_alloc(&b->record.arena, (size_t)value.n);
    b->record.failed |= !room;
    if (room)
        add_text(b, rw_text_decode(value, room), false);
}

static void add_decoded_fields(struct rw_stripe_builder *b, struct rw_search_record *r)
{
    const struct rw_search_fields *fields = rw_search_record_fields(r);
    const struct rw_str uncoloured = rw_search_record_uncoloured(r);
    if (uncoloured.p != r->line.p && rw_text_has_escapes(uncoloured)) { /* _msg and objects */
        add_text(b, uncoloured, false);
        add_elements(b, uncoloured);
    }
    for (size_t i = 0; i < fields->n; i++) {
        const struct rw_search_field *f = &fields->at[i];
        const bool in_line = (uintptr_t)f->value.p - (uintptr_t)r->line.p < (uintptr_t)r->line.n;
        if (f->origin > RW_SEARCH_METADATA && !in_line)
            add_text(b, f->value, false);
        add_elements(b, f->value);
    }
}

static void add_record(struct rw_stripe_builder *b, const struct rw_record *raw)
{
    struct rw_search_record *r = &b->record;
    struct rw_slice headers = raw->headers;
    struct rw_str value;
    rw_search_record_set(r, b->source->topic, b->source->partition, raw);
    rw_granule_count(&b->granules, r);
    rw_facets_count(&b->facets, r);
    rw_columns_add(b->columns, r);
    if (!b->args->is_cold)
        rw_level_bitmaps_add(&b->levels, rw_search_record_level(r),
                             (uint64_t)(raw->offset - b->header.from));
    if (b->terms->record++ % 16 == 0)
        b->terms->give_way();
    b->terms->line_bytes = (uint32_t)r->line.n;
    add_text(b, r->line, true);
    add_text(b, rw_text_of(raw->key), true);
    add_elements(b, rw_text_of(raw->key));
    while (rw_search_next_header_value(&headers, &value)) {
        add_text(b, value, true);
        add_elements(b, value);
    }
    const struct rw_str *unescaped = rw_search_record_unescaped(r);
    for (size_t i = 0; unescaped[i].p; i++)
        add_text(b, unescaped[i], true);
    if (unescaped[0].p)
        add_decoded_fields(b, r);
}

static void keep_going(void)
{
}

struct rw_stripe_builder *rw_stripe_builder_new(const struct rw_search_source *source,
                                                const struct rw_build_args *args, int64_t from,
                                                uint64_t seed)
{
    struct rw_stripe_builder *b = rw_zalloc(sizeof(*b));
    if (!b)
        return NULL;
    b->terms = rw_terms_new(seed, args->give_way ? args->give_way : keep_going);
    b->columns = rw_columns_writer_new(seed, args->memory_bytes / TERMS_PER_COLUMNS_MEMORY);
    if (!b->terms || !b->columns) {
        rw_terms_free(b->terms);
        rw_columns_writer_free(b->columns);
        rw_free(b);
        return NULL;
    }
    b->source = source;
    b->args = args;
    b->header = (struct rw_stripe_header){from, from, .min_ms = INT64_MAX, .max_ms = INT64_MIN};
    b->facets.seed = seed;
    rw_granules_writer_init(&b->granules, b->sections, seed);
    rw_search_record_init(&b->record);
    rw_decoding_forget_names(source->decoding);
    if (args->spare)
        rw_terms_inherit(b->terms, atomic_exchange(args->spare, NULL));
    return b;
}

void rw_stripe_builder_free(struct rw_stripe_builder *b)
{
    if (!b)
        return;
    for (size_t i = 0; i < RW_SECTIONS; i++)
        rw_buf_deinit(&b->sections[i]);
    rw_buf_deinit(&b->undecoded);
    rw_buf_deinit(&b->notes);
    rw_terms_free(b->args->spare ? atomic_exchange(b->args->spare, b->terms) : b->terms);
    rw_granules_writer_deinit(&b->granules);
    rw_facets_clear(&b->facets);
    rw_columns_writer_free(b->columns);
    rw_level_bitmaps_deinit(&b->levels);
    rw_search_record_deinit(&b->record);
    rw_free(b);
}

void rw_stripe_begin_granule(struct rw_stripe_builder *b, struct rw_batches *reader)
{
    b->granule = rw_granule_begin(&b->granules, b->header.to);
    b->terms->granule = (uint16_t)b->header.granules++;
    rw_columns_begin_granule(b->columns);
    reader->damaged = 0;
    reader->met_doubt = false;
}

int rw_stripe_add_records(struct rw_stripe_builder *b, struct rw_batches *reader)
{
    struct rw_record raw;
    const int rc = rw_batches_unpack(reader, false);
    if (rc)
        return rc;
    b->granule->bytes += (uint32_t)(reader->records.end - reader->records.at);
    for (size_t i = 0; i < reader->n_undecoded; i++)
        b->n_undecoded += b->source->decoding->undecoded[i].offset >= b->granule->from;
    while (rw_batches_record(reader, &raw))
        if (raw.offset >= b->granule->from)
            add_record(b, &raw);
    return b->record.failed || b->terms->failed ? RW_E_NOMEM : RW_OK;
}

void rw_stripe_end_granule(struct rw_stripe_builder *b, const struct rw_batches *reader, int64_t to)
{
    struct rw_stripe_header *h = &b->header;
    struct rw_granule *g = b->granule;
    g->damaged = reader->damaged > 0 || reader->met_doubt;
    if (g->damaged) {
        rw_granule_set_add(&b->terms->gaps.any, b->terms->granule);
        rw_facets_clear(&b->facets);
    }
    if (b->n_undecoded) {
        rw_pack_number(&b->undecoded, b->terms->granule);
        rw_pack_number(&b->undecoded, b->n_undecoded);
        b->n_undecoded = 0;
    }
    rw_terms_end_granule(b->terms);
    rw_facets_end_granule(&b->facets);
    h->to = to;
    rw_granule_end(&b->granules, h->to);
    h->bytes += g->bytes;
    h->min_ms = g->min_ms < h->min_ms ? g->min_ms : h->min_ms;
    h->max_ms = g->max_ms > h->max_ms ? g->max_ms : h->max_ms;
}

bool rw_stripe_is_full(const struct rw_stripe_builder *b)
{
    return b->header.granules == RW_GRANULES_MAX || b->header.bytes >= b->args->stripe_bytes ||
           b->terms->memory >= b->args->memory_bytes;
}

static int write_notes(struct rw_stripe_builder *b)
{
    const struct rw_decoding *d = b->source->decoding;
    struct rw_buf names = {0};
    const int needs_them = rw_decoding_has_met_names(d) ? 1 : rw_detect_schemas(b->source);
    if (needs_them <= 0)
        return needs_them;
    rw_decoding_write_notes(d, &names);
    rw_pack_text(&b->notes, rw_text_of(rw_packed(&names)));
    rw_buf_add(&b->notes, b->undecoded.p, b->undecoded.n);
    const bool failed = names.failed || b->undecoded.failed || b->notes.failed;
    rw_buf_deinit(&names);
    return failed ? RW_E_NOMEM : RW_OK;
}

static int end_sections(struct rw_stripe_builder *b)
{
    const uint32_t granules = b->header.granules;
    b->header.full = rw_stripe_is_full(b);
    int rc = write_notes(b);
    if (rc || (rc = rw_terms_sort(b->terms)) != RW_OK)
        return rc;
    rw_time_tree_write(b->granules.granules, granules, &b->sections[RW_SECTION_TIMES]);
    rw_level_bitmaps_write(&b->levels, &b->sections[RW_SECTION_LEVELS]);
    rw_dictionary_write(b->terms, granules, &b->sections[RW_SECTION_DIRECTORY],
                        &b->sections[RW_SECTION_BLOCKS]);
    rw_columns_write(b->columns, b->header.bytes, &b->sections[RW_SECTION_FIELDS],
                     &b->sections[RW_SECTION_BLOCKS]);
    rw_facets_write(&b->facets, &b->sections[RW_SECTION_FIELDS]);
    return RW_OK;
}

int rw_stripe_finish(struct rw_stripe_builder *b, struct rw_buf *front, struct rw_buf *ret_blocks)
{
    int rc = end_sections(b);
    if (rc || (rc = rw_stripe_encode(b->source, &b->header, rw_packed(&b->notes), b->sections,
                                     front)) != RW_OK)
        return rc;
    *ret_blocks = b->sections[RW_SECTION_BLOCKS];
    b->sections[RW_SECTION_BLOCKS] = (struct rw_buf){0};
    return RW_OK;
}

/* ---- a file for offsets of the log ---- */

static int add_granule(struct rw_stripe_builder *b, struct rw_batches *reader)
{
    size_t stored = 0;
    int rc = RW_OK;
    rw_stripe_begin_granule(b, reader);
    /* A batch of a little less than the size is not joined with the next one. */
    while (
        !rc &&
        (b->granule->bytes < b->args->granule_bytes / 4 * 3 || rw_batches_has_more_parts(reader)) &&
        (rc = rw_batches_next(reader)) == 1) {
        stored += rw_batch_size(&reader->batch);
        rc = rw_stripe_add_records(b, reader);
    }
    rw_stripe_end_granule(b, reader, reader->at);
    if (b->args->terms_gauge)
        *b->args->terms_gauge = b->terms->memory + rw_columns_memory(b->columns);
    if (!rc && b->args->pace && !b->args->pace(b->args->arg, stored))
        return RW_E_CANCELED;
    return rc;
}

int rw_stripe_build(const struct rw_search_source *source, const struct rw_build_args *args,
                    int64_t from, int64_t to)
{
    struct rw_batches reader = {0};
    uint64_t seed;
    source->env->rand->fill(source->env->rand, &seed, sizeof(seed));
    struct rw_stripe_builder *b = rw_stripe_builder_new(source, args, from, seed);
    int rc = b ? RW_OK : RW_E_NOMEM;
    rw_batches_seek(&reader, source, from, to);
    while (!rc && b->header.to < to && (!b->header.granules || !rw_stripe_is_full(b)))
        rc = add_granule(b, &reader);
    if (!rc && (rc = end_sections(b)) == RW_OK)
        rc = rw_stripe_write(source, &b->header, rw_packed(&b->notes), b->sections);
    rw_stripe_builder_free(b);
    rw_batches_deinit(&reader);
    return rc;
}

void rw_stripe_free_spare(_Atomic(struct rw_terms *) *spare)
{
    rw_terms_free(atomic_exchange(spare, NULL));
}
