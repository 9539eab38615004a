/* Invariant: every text that a filter can look at has its tokens in the index, except the fields
 * that are not rw_search_field_is_literal(), and granules that are marked as gaps. */
#include "search/index/build.h"

#include <stdatomic.h>
#include "base/mem.h"
#include "search/index/dictionary.h"
#include "search/index/facets.h"
#include "search/index/levels.h"
#include "search/index/time_tree.h"

enum { TEXT_BYTES_MAX = 1 << 20 };

struct builder {
    const struct rw_search_source *source;
    const struct rw_build_args *args;
    struct rw_stripe_header header;
    struct rw_batches reader;
    struct rw_search_record record;
    struct rw_terms *terms;
    struct rw_granules_writer granules;
    struct rw_facets_writer facets;
    struct rw_level_bitmaps levels;
    struct rw_buf sections[RW_SECTIONS];
};

static void add_text(struct builder *b, struct rw_str text, bool counted)
{
    if (text.n > TEXT_BYTES_MAX || b->terms->memory > 2 * b->args->memory_bytes)
        rw_granule_set_add(&b->terms->gaps.any, b->terms->granule);
    else if (text.n > 0)
        rw_terms_add(b->terms, text, counted);
}

/* A filter decodes the strings in a value that is a JSON array (search/elements.h). */
static void add_elements(struct builder *b, struct rw_str value)
{
    if (value.n <= 0 || value.p[0] != '[' || !memchr(value.p, '\\', (size_t)value.n))
        return;
    char *room = rw_arena_alloc(&b->record.arena, (size_t)value.n);
    b->record.failed |= !room;
    if (room)
        add_text(b, rw_text_decode(value, room), false);
}

static void add_decoded_fields(struct builder *b, struct rw_search_record *r)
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

static void add_record(struct builder *b, const struct rw_record *raw)
{
    struct rw_search_record *r = &b->record;
    struct rw_slice headers = raw->headers;
    struct rw_str value;
    rw_search_record_set(r, b->source->topic, b->source->partition, raw);
    rw_granule_count(&b->granules, r);
    rw_facets_count(&b->facets, r);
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

static int fill_granule(struct builder *b, struct rw_granule *g)
{
    struct rw_batches *reader = &b->reader;
    struct rw_record raw;
    size_t stored = 0;
    int rc = RW_OK;
    /* A batch of a little less than the size is not joined with the next one. */
    while ((g->bytes < b->args->granule_bytes / 4 * 3 || rw_batches_has_more_parts(reader)) &&
           (rc = rw_batches_next(reader)) == 1) {
        if ((rc = rw_batches_unpack(reader, false)) != RW_OK)
            return rc;
        stored += rw_batch_size(&reader->batch);
        g->bytes += (uint32_t)(reader->records.end - reader->records.at);
        while (rw_batches_record(reader, &raw))
            if (raw.offset >= g->from)
                add_record(b, &raw);
    }
    if (!rc && b->args->pace && !b->args->pace(b->args->arg, stored))
        return RW_E_CANCELED;
    return b->record.failed || b->terms->failed ? RW_E_NOMEM : rc;
}

static int add_granule(struct builder *b)
{
    struct rw_stripe_header *h = &b->header;
    struct rw_granule *g = rw_granule_begin(&b->granules, h->to);
    b->terms->granule = (uint16_t)h->granules++;
    b->reader.damaged = 0;
    int rc = fill_granule(b, g);
    g->damaged = b->reader.damaged > 0;
    if (g->damaged) {
        rw_granule_set_add(&b->terms->gaps.any, b->terms->granule);
        rw_facets_clear(&b->facets);
    }
    rw_terms_end_granule(b->terms);
    rw_facets_end_granule(&b->facets);
    h->to = b->reader.at;
    rw_granule_end(&b->granules, h->to);
    h->bytes += g->bytes;
    h->min_ms = g->min_ms < h->min_ms ? g->min_ms : h->min_ms;
    h->max_ms = g->max_ms > h->max_ms ? g->max_ms : h->max_ms;
    return rc;
}

static int build_and_write(struct builder *b, int64_t from, int64_t to)
{
    struct rw_stripe_header *h = &b->header;
    int rc = RW_OK;
    *h = (struct rw_stripe_header){from, from, .min_ms = INT64_MAX, .max_ms = INT64_MIN};
    rw_batches_seek(&b->reader, b->source, from, to);
    while (!rc && h->to < to && !h->full) {
        rc = add_granule(b);
        h->full = h->granules == RW_GRANULES_MAX || h->bytes >= b->args->stripe_bytes ||
                  b->terms->memory >= b->args->memory_bytes;
    }
    if (rc || (rc = rw_terms_sort(b->terms)) != RW_OK)
        return rc;
    rw_time_tree_write(b->granules.granules, h->granules, &b->sections[RW_SECTION_TIMES]);
    rw_facets_write(&b->facets, &b->sections[RW_SECTION_FACETS]);
    rw_level_bitmaps_write(&b->levels, &b->sections[RW_SECTION_LEVELS]);
    rw_dictionary_write(b->terms, h->granules, &b->sections[RW_SECTION_DIRECTORY],
                        &b->sections[RW_SECTION_BLOCKS]);
    return rw_stripe_write(b->source, h, b->sections);
}

static void keep_going(void)
{
}

int rw_stripe_build(const struct rw_search_source *source, const struct rw_build_args *args,
                    int64_t from, int64_t to)
{
    struct builder *b = rw_zalloc(sizeof(*b));
    if (!b)
        return RW_E_NOMEM;
    b->source = source;
    b->args = args;
    uint64_t seed;
    source->env->rand->fill(source->env->rand, &seed, sizeof(seed));
    b->facets.seed = seed;
    rw_granules_writer_init(&b->granules, b->sections, seed);
    rw_search_record_init(&b->record);
    b->terms = rw_terms_new(seed, args->give_way ? args->give_way : keep_going);
    if (b->terms && args->spare)
        rw_terms_inherit(b->terms, atomic_exchange(args->spare, NULL));
    int rc = b->terms ? build_and_write(b, from, to) : RW_E_NOMEM;
    for (size_t i = 0; i < RW_SECTIONS; i++)
        rw_buf_deinit(&b->sections[i]);
    rw_terms_free(args->spare ? atomic_exchange(args->spare, b->terms) : b->terms);
    rw_granules_writer_deinit(&b->granules);
    rw_facets_clear(&b->facets);
    rw_level_bitmaps_deinit(&b->levels);
    rw_search_record_deinit(&b->record);
    rw_batches_deinit(&b->reader);
    rw_free(b);
    return rc;
}

void rw_stripe_free_spare(_Atomic(struct rw_terms *) *spare)
{
    rw_terms_free(atomic_exchange(spare, NULL));
}
