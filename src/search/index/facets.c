/* The fields of each granule's first record become facets from that granule on, until they turn out
 * to have too many values. Values are what a query would get, "" for none. */
#include "search/index/facets.h"

#include "base/mem.h"
#include "search/index/hash.h"
#include "line/text.h"

enum {
    NAME_BYTES_MAX = 128,
    VALUES_MAX = RW_CELLS_MAX / RW_SEARCH_LEVELS,
    VALUES_BYTES_MAX = 32 << 10,
    RECORDS_PER_VALUE_MIN = 16,
    WORTH_TOTALS_RUNS = 4,
    RECORDS_PER_CELL = 32 /* where a run ends: a facet then costs less than a bit for a record */
};

struct rw_facet_writer {
    struct rw_str name;
    uint32_t run_from; /* a granule */
    size_t run_records, records;
    struct rw_buf runs;
    struct rw_counter counter;
    char name_bytes[];
};

static void remove_facet(struct rw_facets_writer *w, size_t i)
{
    rw_counter_deinit(&w->facets[i]->counter);
    rw_buf_deinit(&w->facets[i]->runs);
    rw_free(w->facets[i]);
    w->facets[i] = w->facets[--w->n];
}

void rw_facets_clear(struct rw_facets_writer *w)
{
    while (w->n > 0)
        remove_facet(w, 0);
}

static void try_field(struct rw_facets_writer *w, struct rw_str name)
{
    const uint64_t hash = rw_index_hash(w->seed, name);
    for (size_t i = 0; i < w->n_tried; i++)
        if (w->tried[i] == hash)
            return;
    w->tried[w->n_tried++] = hash;
    struct rw_facet_writer *f = rw_zalloc(sizeof(*f) + (size_t)name.n);
    if (!f)
        return;
    f->name = (struct rw_str){memcpy(f->name_bytes, name.p, (size_t)name.n), name.n};
    f->run_from = w->granule;
    f->counter.seed = w->seed;
    f->counter.texts_max = VALUES_MAX;
    f->counter.bytes_max = VALUES_BYTES_MAX;
    w->facets[w->n++] = f;
}

static void discover_facets(struct rw_facets_writer *w, struct rw_search_record *r)
{
    const struct rw_search_fields *fields = rw_search_record_fields(r);
    for (size_t i = 0; i < fields->n && w->n < RW_FACETS_MAX && w->n_tried < RW_FACET_NAMES_MAX;
         i++) {
        const struct rw_str name = fields->at[i].name;
        if (fields->at[i].origin != RW_SEARCH_LABEL && name.n > 0 && name.n <= NAME_BYTES_MAX &&
            rw_search_field_is_stored(name))
            try_field(w, name);
    }
}

void rw_facets_count(struct rw_facets_writer *w, struct rw_search_record *r)
{
    const enum rw_search_level level = rw_search_record_level(r);
    if (w->records++ == 0)
        discover_facets(w, r);
    for (size_t i = w->n; i-- > 0;) {
        struct rw_facet_writer *f = w->facets[i];
        const struct rw_str value = rw_search_record_stored(r, f->name);
        if (!rw_counter_add(&f->counter, value.p ? value : RW_STR_LIT(""), level,
                            (uint32_t)r->line.n))
            remove_facet(w, i);
    }
}

static void end_run(struct rw_facet_writer *f, uint32_t to)
{
    rw_pack_number(&f->runs, f->run_from);
    rw_pack_number(&f->runs, to);
    rw_counter_flush(&f->counter, &f->runs);
    f->records += f->run_records;
    f->run_records = 0;
    f->run_from = to;
}

void rw_facets_end_granule(struct rw_facets_writer *w)
{
    w->granule++;
    for (size_t i = 0; i < w->n; i++) {
        struct rw_facet_writer *f = w->facets[i];
        f->run_records += w->records;
        if (f->run_records >= RECORDS_PER_CELL * f->counter.n_cells)
            end_run(f, w->granule);
    }
    w->records = 0;
}

static void write_facet(const struct rw_facet_writer *f, const struct rw_buf *runs,
                        struct rw_buf *section)
{
    rw_pack_text(section, f->name);
    rw_pack_text(section, rw_text_of(rw_packed(&f->counter.texts)));
    rw_pack_text(section, rw_text_of(rw_packed(runs)));
}

/* The facet with all its runs as one: enough for a query that wants the whole stripe. */
static void write_totals(struct rw_facet_writer *f, struct rw_buf *section)
{
    struct rw_tally *cells = rw_alloc_array(RW_CELLS_MAX, sizeof(*cells));
    struct rw_buf run = {0};
    size_t n_runs = 0;
    for (struct rw_unpack in = rw_unpack(rw_packed(&f->runs)); cells && in.n > 0; n_runs++) {
        const uint64_t from = rw_unpack_number(&in);
        if (n_runs == 0)
            rw_pack_number(&run, from);
        rw_unpack_number(&in);
        rw_counter_add_cells(&f->counter, cells,
                             rw_counter_read_cells(&in, f->counter.n_texts, cells));
    }
    rw_pack_number(&run, f->run_from);
    rw_counter_flush(&f->counter, &run);
    if (n_runs >= WORTH_TOTALS_RUNS && !run.failed)
        write_facet(f, &run, section);
    rw_buf_deinit(&run);
    rw_free(cells);
}

void rw_facets_write(struct rw_facets_writer *w, struct rw_buf *section)
{
    for (size_t i = 0; i < w->n; i++) {
        struct rw_facet_writer *f = w->facets[i];
        if (f->run_from < w->granule)
            end_run(f, w->granule);
        if (f->runs.failed || f->records < RECORDS_PER_VALUE_MIN * (f->counter.n_texts - 1))
            continue;
        write_totals(f, section);
        write_facet(f, &f->runs, section);
    }
}

struct rw_facet rw_facet_read(struct rw_unpack *section)
{
    const struct rw_str name = rw_unpack_text(section), values = rw_unpack_text(section),
                        runs = rw_unpack_text(section);
    return (struct rw_facet){name, rw_unpack(rw_slice(values.p, (size_t)values.n)),
                             rw_unpack(rw_slice(runs.p, (size_t)runs.n))};
}
