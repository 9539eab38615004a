/* Which columns of a stripe a query needs, and whether loading them costs less than a scan. */
#include "base/mem.h"
#include "line/message_field.h"
#include "search/run/columns.h"

/* Of a cold object, more columns than this are got together with all that lies between them. */
enum { SEPARATE_GETS_MAX = 8 };
enum { OUTPUTS_MAX = 2 * RW_QUERY_NAMES_MAX };
enum { LEAVES_MAX = 64 }; /* each keeps a verdict for every text of its column */

bool rw_field_is_of_partition(struct rw_str name, bool label)
{
    return rw_str_is(name, "topic") || (!label && rw_str_is(name, "_partition"));
}

/* ---- the query's names ---- */

struct names {
    struct rw_column_name *at;
    size_t n;
};

static void add_name(struct names *all, struct rw_str name, bool label)
{
    if (name.n <= 0 || rw_str_is(name, "_line") || rw_field_is_of_partition(name, label))
        return;
    for (size_t i = 0; i < all->n; i++)
        if (all->at[i].label == label && rw_str_eq(all->at[i].name, name))
            return;
    if (all->n < RW_SEARCH_COLUMNS_MAX)
        all->at[all->n++] = (struct rw_column_name){name, label};
}

static void add_names_of_filter(struct names *all, const struct rw_filter *f)
{
    add_name(all, f->field, f->label);
    for (f = f->child; f; f = f->next)
        add_names_of_filter(all, f);
}

/* Other rows need their lines, their neighbours, or the header of their tenant. Statistics are
 * not told a record's time. */
static bool may_give_results(const struct rw_query *q)
{
    for (size_t i = 0; i < q->n_stats; i++)
        if (q->stats[i].kind == RW_STAT_FIRST || q->stats[i].kind == RW_STAT_LAST)
            return false;
    if (q->kind == RW_QUERY_ROWS)
        return q->only_fields && q->n_fields > 0 && !q->stage && !q->before && !q->after &&
               q->tenants.n <= 0;
    return q->kind == RW_QUERY_GROUPS && !q->stage;
}

/* The names that results are made of; none unless columns may give them. */
static size_t output_names(const struct rw_query *q, struct rw_column_name *ret_names)
{
    size_t n = 0;
    if (!may_give_results(q))
        return 0;
    if (q->kind == RW_QUERY_ROWS) {
        for (size_t i = 0; i < q->n_fields; i++)
            ret_names[n++] = (struct rw_column_name){.name = q->fields[i]};
        if (q->sort.n > 0)
            ret_names[n++] = (struct rw_column_name){.name = q->sort};
        return n;
    }
    for (size_t i = 0; i < q->n_by; i++)
        ret_names[n++] = (struct rw_column_name){q->by[i], q->by_labels};
    for (size_t i = 0; i < q->n_stats; i++)
        if (q->stats[i].kind > RW_STAT_RATE)
            ret_names[n++] = (struct rw_column_name){.name = q->stats[i].field};
    return n;
}

size_t rw_column_names(const struct rw_query *q, struct rw_column_name *ret_names)
{
    struct names all = {.at = ret_names};
    struct rw_column_name outputs[OUTPUTS_MAX];
    const size_t n = output_names(q, outputs);
    add_names_of_filter(&all, q->filter);
    for (size_t i = 0; i < n; i++)
        add_name(&all, outputs[i].name, outputs[i].label);
    return all.n;
}

/* ---- a field's values ---- */

/* c->n_fields: it has none. */
static size_t position_of(const struct rw_columns *c, struct rw_str name, bool label)
{
    size_t i = RW_FIXED_COLUMNS;
    while (i < c->n_fields &&
           (c->fields[i].of.label != label || !rw_str_eq(c->fields[i].of.name, name)))
        i++;
    return i;
}

const struct rw_field_column *rw_columns_find(const struct rw_columns *c, struct rw_str name,
                                              bool label)
{
    const size_t i = position_of(c, name, label);
    return i < c->n_fields ? &c->fields[i] : NULL;
}

unsigned rw_field_kinds(const struct rw_field_column *f, size_t row)
{
    const unsigned missing = 1U << RW_DATUM_MISSING;
    const unsigned unknown = 1U << RW_DATUM_UNKNOWN;
    const unsigned kinds = f->column ? f->column->blocks[row / RW_COLUMN_BLOCK_ROWS].kinds
                           : f->place.state == RW_COLUMN_IS_EMPTY ? missing
                                                                  : unknown;
    return kinds & missing && !f->place.missing_is_certain ? (kinds & ~missing) | unknown : kinds;
}

void rw_field_unpack(const struct rw_field_column *f, size_t row, size_t n, int64_t *ret_data)
{
    if (f->column)
        rw_column_unpack(f->column, row, n, ret_data);
    else
        memset(ret_data, 0, n * sizeof(*ret_data));
    if (f->place.missing_is_certain && (f->column || f->place.state == RW_COLUMN_IS_EMPTY))
        return;
    for (size_t i = 0; i < n; i++)
        ret_data[i] = ret_data[i] == RW_DATUM_MISSING ? RW_DATUM_UNKNOWN : ret_data[i];
}

struct rw_str rw_field_text(const struct rw_field_column *f, int64_t datum,
                            char room[RW_DATUM_TEXT_SIZE])
{
    const bool is_no_label = f->of.label && datum == rw_datum(RW_SEARCH_UNKNOWN, RW_DATUM_TEXT) &&
                             rw_str_is(f->of.name, "level");
    return f->column && !is_no_label ? rw_column_text(f->column, datum, room) : RW_STR_NULL;
}

/* ---- choosing ---- */

struct leaves {
    size_t n;
    bool all_have_columns;
    bool may_rule_out; /* more than the levels and labels of a granule have */
};

static void want_filter(struct rw_columns *c, const struct rw_filter *f, struct leaves *leaves)
{
    for (const struct rw_filter *operand = f->child; operand; operand = operand->next)
        want_filter(c, operand, leaves);
    if (rw_filter_is_operator(f) || rw_field_is_of_partition(f->field, f->label))
        return;
    const size_t i = position_of(c, f->field, f->label);
    const bool has_column = i < c->n_fields && c->fields[i].place.state != RW_NO_COLUMN;
    leaves->n++;
    leaves->all_have_columns &= has_column;
    leaves->may_rule_out |= has_column && !f->label && !rw_search_field_is_level(f->field);
    if (has_column)
        c->fields[i].is_wanted = true;
}

static bool add_output(struct rw_columns *c, size_t position)
{
    if (position == c->n_fields || c->fields[position].place.state == RW_NO_COLUMN)
        return false;
    for (size_t i = 0; i < c->n_outputs; i++)
        if (c->outputs[i] == &c->fields[position])
            return true;
    c->outputs[c->n_outputs++] = &c->fields[position];
    return true;
}

/* False: one of them has no column. */
static bool choose_outputs(struct rw_columns *c, const struct rw_query *q,
                           const struct rw_stripe_header *h)
{
    const bool is_rows = q->kind == RW_QUERY_ROWS;
    struct rw_column_name outputs[OUTPUTS_MAX];
    const size_t n = output_names(q, outputs);
    const bool needs[RW_FIXED_COLUMNS] = {[RW_COLUMN_OFFSET] = is_rows,
                                          [RW_COLUMN_TIME] =
                                              is_rows || rw_query_bucket(q, h->min_ms) !=
                                                             rw_query_bucket(q, h->max_ms),
                                          [RW_COLUMN_NS] = is_rows,
                                          [RW_COLUMN_LEVEL] = is_rows,
                                          [RW_COLUMN_BYTES] = !is_rows};
    for (size_t i = 0; i < RW_FIXED_COLUMNS; i++)
        if (needs[i] && !add_output(c, i))
            return false;
    for (size_t i = 0; i < n; i++) {
        const struct rw_column_name o = outputs[i];
        /* A row has its fields as metadata, which cannot stand for these two. */
        if (is_rows &&
            (rw_str_is(o.name, "_bytes") || rw_text_begins(o.name, RW_LINE_MESSAGE_FIELD)))
            return false;
        if (!rw_field_is_of_partition(o.name, o.label) &&
            !add_output(c, position_of(c, o.name, o.label)))
            return false;
    }
    return true;
}

/* The fields that are wanted, and the fixed columns that tell which rows the search covers. */
static size_t bytes_to_load(struct rw_columns *c, const struct rw_sieve *s)
{
    const struct rw_stripe_header *h = &s->stripe.header;
    size_t bytes = 0;
    c->fields[RW_COLUMN_OFFSET].is_wanted = s->piece->from > h->from || s->piece->to < h->to;
    c->fields[RW_COLUMN_TIME].is_wanted =
        s->plan->min_ms > h->min_ms || s->plan->max_ms < h->max_ms;
    for (size_t i = 0; i < c->n_fields; i++) {
        bool is_wanted = c->fields[i].is_wanted;
        for (size_t k = 0; c->gives_results && k < c->n_outputs; k++)
            is_wanted |= c->outputs[k] == &c->fields[i];
        bytes += is_wanted ? c->fields[i].place.size : 0;
    }
    return bytes;
}

/* Rows keep their columns from page to page, so a run may hold only so much of them. */
static bool hold_for_rows(struct rw_columns *c, const struct rw_sieve *s)
{
    struct rw_run *run = s->task->run;
    const size_t bytes = sizeof(*c) + 2 * bytes_to_load(c, s) + c->rows / 8;
    if (atomic_fetch_add(&run->column_bytes, bytes) + bytes > run->args.memory_bytes) {
        atomic_fetch_sub(&run->column_bytes, bytes);
        return false;
    }
    c->held_bytes = &run->column_bytes;
    c->bytes = bytes;
    return true;
}

static bool choose(struct rw_columns *c, const struct rw_sieve *s, uint64_t scan_bytes)
{
    const struct rw_run *run = s->task->run;
    const struct rw_query *q = run->query;
    struct leaves leaves = {.all_have_columns = true};
    want_filter(c, q->filter, &leaves);
    /* Compaction removes records that the columns have. A few rows are found sooner by a scan. */
    c->gives_results = may_give_results(q) && leaves.all_have_columns &&
                       rw_log_is_contiguous(s->task->source.log) &&
                       (rw_run_reads_all(run) || rw_run_has_pages(run)) &&
                       choose_outputs(c, q, &s->stripe.header);
    c->gives_results = c->gives_results && bytes_to_load(c, s) <= scan_bytes &&
                       (q->kind != RW_QUERY_ROWS || hold_for_rows(c, s));
    if (leaves.n > LEAVES_MAX || !(c->gives_results || leaves.may_rule_out) ||
        bytes_to_load(c, s) > scan_bytes)
        return false;
    for (size_t i = 0; c->gives_results && i < c->n_outputs; i++)
        c->fields[c->outputs[i] - c->fields].is_wanted = true;
    return true;
}

/* ---- loading ---- */

static bool is_to_load(const struct rw_field_column *f)
{
    return f->is_wanted && f->place.state == RW_COLUMN_IS_STORED;
}

static struct rw_terms_range range_to_get(const struct rw_columns *c)
{
    struct rw_terms_range all = {SIZE_MAX, 0};
    size_t n = 0;
    for (const struct rw_field_column *f = c->fields; f < c->fields + c->n_fields; f++) {
        if (!is_to_load(f))
            continue;
        n++;
        all.from = f->place.at < all.from ? f->place.at : all.from;
        all.to = f->place.at + f->place.size > all.to ? f->place.at + f->place.size : all.to;
    }
    return n > SEPARATE_GETS_MAX ? all : (struct rw_terms_range){0};
}

static void load_field(struct rw_columns *c, struct rw_stripe *stripe, struct rw_field_column *f)
{
    for (const struct rw_field_column *other = c->fields; other < f; other++)
        if (other->column && other->place.at == f->place.at)
            f->column = other->column;
    struct rw_cached *stored =
        f->column ? NULL : rw_column_load(stripe, &f->place, !c->task->run->args.no_cache);
    if (!stored)
        return;
    struct rw_column *column = &c->loaded[c->n_loaded];
    c->stored[c->n_loaded++] = stored;
    stripe->code = rw_column_init(column, rw_slice(stored->p, f->place.size), c->rows);
    f->column = column;
}

/* Of a cold object, it asks for all that it lacks before it waits. */
static void load_fields(struct rw_columns *c, struct rw_stripe *stripe)
{
    bool has_to_wait = false;
    stripe->near = range_to_get(c);
    for (struct rw_field_column *f = c->fields; f < c->fields + c->n_fields && !stripe->code; f++) {
        if (is_to_load(f))
            load_field(c, stripe, f);
        has_to_wait |= stripe->code == RW_E_AGAIN;
        stripe->code = stripe->code == RW_E_AGAIN ? RW_OK : stripe->code;
    }
    if (has_to_wait && !stripe->code)
        stripe->code = RW_E_AGAIN;
}

/* Returns how many rows the granules of the set have. */
static size_t find_first_rows(struct rw_columns *c, struct rw_stripe *stripe,
                              const struct rw_granule_set *granules)
{
    uint64_t row = 0;
    size_t wanted = 0;
    for (size_t i = 0; i < stripe->header.granules; i++) {
        const struct rw_granule g = rw_granule_read(stripe, i);
        struct rw_tally levels[RW_SEARCH_LEVELS];
        for (size_t k = rw_granule_levels(&g, levels); k-- > 0;)
            row += levels[k].records;
        c->first_rows[i + 1] = (uint32_t)row;
        wanted += rw_granule_set_has(granules, i) ? row - c->first_rows[i] : 0;
    }
    rw_stripe_check(stripe, row == c->rows && row <= UINT32_MAX);
    return wanted;
}

static void begin_judging(struct rw_columns *c, struct rw_sieve *s,
                          const struct rw_granule_set *granules)
{
    const size_t rows = find_first_rows(c, &s->stripe, granules);
    load_fields(c, &s->stripe);
    if (s->stripe.code)
        return;
    c->filter = rw_column_filter_new(c);
    if (c->gives_results && s->plan->query->kind == RW_QUERY_ROWS)
        c->matches = rw_zalloc(c->rows / 8 + 1);
    else if (c->gives_results)
        c->groups = rw_column_groups_new(c, rows);
    if (!c->filter || (c->gives_results && !c->matches && !c->groups))
        s->stripe.code = RW_E_NOMEM;
}

static uint32_t find_places(struct rw_columns *c, const struct rw_column_list *list,
                            const struct rw_column_name *names, size_t n)
{
    uint32_t lacking = 0;
    for (enum rw_fixed_column i = 0; i < RW_FIXED_COLUMNS; i++)
        c->fields[c->n_fields++].place = rw_column_list_fixed(list, i);
    for (size_t i = 0; i < n; i++) {
        struct rw_field_column *f = &c->fields[c->n_fields++];
        f->of = names[i];
        f->place = rw_column_list_find(list, f->of.name, f->of.label);
        lacking |= (uint32_t)(f->place.state == RW_NO_COLUMN) << i;
    }
    return lacking;
}

/* Levels and labels have ruled out what they can, so for rows only other fields are of use. */
static bool may_be_of_use(const struct rw_query *q, const struct rw_column_name *names, size_t n)
{
    for (size_t i = 0; i < n; i++)
        if (!names[i].label && !rw_search_field_is_level(names[i].name))
            return true;
    return may_give_results(q);
}

struct rw_columns *rw_columns_open(struct rw_sieve *s, const struct rw_granule_set *granules,
                                   uint32_t *ret_lacking)
{
    struct rw_column_name names[RW_SEARCH_COLUMNS_MAX];
    const size_t n = rw_column_names(s->plan->query, names);
    uint64_t scan_bytes = 0;
    *ret_lacking = s->is_foreign ? (uint32_t)((UINT64_C(1) << n) - 1) : 0;
    if (s->is_foreign || !may_be_of_use(s->plan->query, names, n))
        return NULL;
    for (size_t i = 0; rw_granule_set_next(granules, &i); i++)
        scan_bytes += rw_granule_read(&s->stripe, i).bytes;
    const struct rw_column_list list =
        scan_bytes ? rw_column_list_read(&s->stripe) : (struct rw_column_list){0};
    if (!list.rows)
        return NULL;
    struct rw_columns *c = rw_zalloc(sizeof(*c));
    if (!c) {
        s->stripe.code = RW_E_NOMEM;
        return NULL;
    }
    c->task = s->task;
    c->rows = list.rows;
    *ret_lacking = find_places(c, &list, names, n);
    const bool is_worth_it = choose(c, s, scan_bytes);
    if (is_worth_it)
        begin_judging(c, s, granules);
    if (is_worth_it && !s->stripe.code)
        return c;
    rw_columns_free(c);
    return NULL;
}

void rw_columns_end_judging(struct rw_columns *c)
{
    rw_column_filter_free(c->filter);
    rw_free(c->groups);
    rw_buf_deinit(&c->verdicts);
    c->filter = NULL;
    c->groups = NULL;
    c->task = NULL;
}

void rw_columns_free(struct rw_columns *c)
{
    if (!c)
        return;
    rw_columns_end_judging(c);
    for (size_t i = 0; i < c->n_loaded; i++) {
        rw_column_deinit(&c->loaded[i]);
        rw_cached_release(c->stored[i]);
    }
    if (c->held_bytes)
        atomic_fetch_sub(c->held_bytes, c->bytes);
    rw_free(c->matches);
    rw_free(c);
}
