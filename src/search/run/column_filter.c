/* The filter's verdict on each row of a granule, a block of rows at a time. Verdicts are ordered
 * no, maybe, yes, so AND is their minimum and OR their maximum. */
#include "base/mem.h"
#include "search/compare.h"
#include "search/run/columns.h"

enum { RECENT_DATA = 256, NOT_ASKED = 0xff };

struct rw_column_filter {
    const struct rw_matcher *matcher;
    const struct rw_filter *filter;
    struct rw_column_filter *child, *next;
    /* Of a leaf: */
    const struct rw_field_column *field; /* NULL: all rows get `verdict` */
    enum rw_verdict verdict;             /* else the last one that the matcher gave */
    bool compares_numbers;
    double bound;
    uint8_t *of_text;            /* by position in the dictionary */
    int64_t recent[RECENT_DATA]; /* other data */
    uint8_t of_recent[RECENT_DATA];
};

/* ---- one value ---- */

static enum rw_verdict test_stand_in(struct rw_task *t, const struct rw_column_filter *leaf,
                                     struct rw_str value)
{
    const struct rw_filter *f = leaf->filter;
    rw_buf_clear(&t->packed);
    if (f->label && value.p) {
        const bool is_level = rw_search_field_is_level(f->field);
        rw_pack_text(&t->packed, is_level ? RW_STR_LIT(RW_SEARCH_HEADER_LEVEL) : f->field);
        rw_pack_text(&t->packed, value);
    }
    rw_task_set_stand_in(t, 0, 0);
    if (!f->label && value.p)
        rw_search_record_put(&t->record, f->field, value);
    return rw_matcher_test(leaf->matcher, &t->record, RW_SAME_RECORD);
}

static uint8_t test_datum(struct rw_task *t, struct rw_column_filter *leaf, int64_t datum)
{
    char room[RW_DATUM_TEXT_SIZE];
    const struct rw_str value = rw_field_text(leaf->field, datum, room);
    /* For an empty value, the matcher may look at the rest of the record. */
    const bool needs_record =
        value.n <= 0 && (leaf->filter->otherwise.n > 0 || !leaf->field->place.missing_is_certain);
    if (datum == RW_DATUM_UNKNOWN || needs_record || leaf->verdict == RW_VERDICT_MAYBE)
        return RW_VERDICT_MAYBE;
    /* After a "maybe", a regular expression has given up, and is not tried on more values. */
    leaf->verdict = test_stand_in(t, leaf, value);
    return (uint8_t)leaf->verdict;
}

static uint8_t verdict_on(struct rw_task *t, struct rw_column_filter *leaf, int64_t datum)
{
    const uint64_t number = (uint64_t)rw_datum_number(datum);
    const size_t slot = (number + rw_datum_tag(datum)) % RECENT_DATA;
    uint8_t *known = &leaf->of_recent[slot];
    if (rw_datum_tag(datum) == RW_DATUM_TEXT && leaf->of_text &&
        number < leaf->field->column->n_texts) {
        known = &leaf->of_text[number];
    } else if (leaf->recent[slot] != datum) {
        leaf->recent[slot] = datum;
        *known = NOT_ASKED;
    }
    if (*known == NOT_ASKED)
        *known = test_datum(t, leaf, datum);
    return *known;
}

/* ---- the tree ---- */

static bool init_leaf(const struct rw_columns *c, struct rw_column_filter *leaf)
{
    const struct rw_filter *f = leaf->filter;
    struct rw_bound bound;
    if (rw_field_is_of_partition(f->field, f->label)) {
        leaf->verdict = test_stand_in(c->task, leaf, RW_STR_NULL);
        return true;
    }
    leaf->field = rw_columns_find(c, f->field, f->label);
    if (!leaf->field || leaf->field->place.state == RW_NO_COLUMN) {
        leaf->field = NULL;
        leaf->verdict = RW_VERDICT_MAYBE;
        return true;
    }
    if (f->kind == RW_FILTER_COMPARE && rw_bound_parse(f, &bound)) {
        leaf->compares_numbers = bound.scale == RW_SCALE_NUMBER;
        leaf->bound = bound.value;
    }
    memset(leaf->of_recent, NOT_ASKED, sizeof(leaf->of_recent));
    const size_t n_texts = leaf->field->column ? leaf->field->column->n_texts : 0;
    if (n_texts == 0)
        return true;
    leaf->of_text = rw_alloc(n_texts);
    if (leaf->of_text)
        memset(leaf->of_text, NOT_ASKED, n_texts);
    return leaf->of_text != NULL;
}

/* With its siblings. False: no memory, and *to has what is to be freed. */
static bool add_nodes(const struct rw_columns *c, const struct rw_matcher *m,
                      struct rw_column_filter **to)
{
    for (; m; m = rw_matcher_next(m), to = &(*to)->next) {
        struct rw_column_filter *node = rw_zalloc(sizeof(*node));
        *to = node;
        if (!node)
            return false;
        node->matcher = m;
        node->filter = rw_matcher_filter(m);
        if (rw_filter_is_operator(node->filter) ? !add_nodes(c, rw_matcher_child(m), &node->child)
                                                : !init_leaf(c, node))
            return false;
    }
    return true;
}

struct rw_column_filter *rw_column_filter_new(const struct rw_columns *c)
{
    struct rw_column_filter *root = NULL;
    if (add_nodes(c, c->task->matcher, &root))
        return root;
    rw_column_filter_free(root);
    return NULL;
}

void rw_column_filter_free(struct rw_column_filter *f)
{
    while (f) {
        struct rw_column_filter *next = f->next;
        rw_column_filter_free(f->child);
        rw_free(f->of_text);
        rw_free(f);
        f = next;
    }
}

/* ---- rows of one block ---- */

static uint8_t verdict_on_order(const struct rw_column_filter *leaf, enum rw_filter_order order)
{
    return leaf->filter->order & order ? RW_VERDICT_YES : RW_VERDICT_NO;
}

/* By the block's minimum and maximum. NOT_ASKED: its rows may differ. */
static uint8_t verdict_on_block(struct rw_task *t, struct rw_column_filter *leaf, size_t row)
{
    const unsigned kinds = rw_field_kinds(leaf->field, row);
    const unsigned missing = 1U << RW_DATUM_MISSING;
    if (kinds == missing)
        return verdict_on(t, leaf, RW_DATUM_MISSING);
    if (!leaf->compares_numbers || (kinds & ~missing) != 1U << RW_DATUM_DECIMAL)
        return NOT_ASKED;
    const struct rw_column_block *b = &leaf->field->column->blocks[row / RW_COLUMN_BLOCK_ROWS];
    const uint8_t verdict = b->max < leaf->bound   ? verdict_on_order(leaf, RW_LESS)
                            : b->min > leaf->bound ? verdict_on_order(leaf, RW_GREATER)
                                                   : NOT_ASKED;
    return kinds & missing && verdict != verdict_on(t, leaf, RW_DATUM_MISSING) ? NOT_ASKED
                                                                               : verdict;
}

static __attribute__((noinline)) void test_leaf(struct rw_task *t, struct rw_column_filter *leaf,
                                                size_t row, size_t n, uint8_t *verdicts)
{
    const uint8_t of_all = leaf->field ? verdict_on_block(t, leaf, row) : (uint8_t)leaf->verdict;
    if (!leaf->field || of_all != NOT_ASKED) {
        memset(verdicts, of_all, n);
        return;
    }
    const uint8_t of_side[] = {verdict_on_order(leaf, RW_LESS), verdict_on_order(leaf, RW_GREATER)};
    const bool compares_numbers = leaf->compares_numbers;
    const double bound = leaf->bound;
    int64_t data[RW_COLUMN_BLOCK_ROWS];
    rw_field_unpack(leaf->field, row, n, data);
    for (size_t i = 0; i < n; i++) {
        /* Equal doubles may still be different numbers, which the matcher knows. */
        const double v =
            compares_numbers && rw_datum_is_short(data[i]) ? rw_datum_double(data[i]) : bound;
        verdicts[i] = v != bound ? of_side[v > bound] : verdict_on(t, leaf, data[i]);
    }
}

static void test_node(struct rw_task *t, struct rw_column_filter *node, size_t row, size_t n,
                      uint8_t *verdicts)
{
    const enum rw_filter_kind kind = node->filter->kind;
    uint8_t own[RW_COLUMN_BLOCK_ROWS];
    if (!rw_filter_is_operator(node->filter)) {
        test_leaf(t, node, row, n, verdicts);
        return;
    }
    if (node->child)
        test_node(t, node->child, row, n, verdicts);
    else
        memset(verdicts, kind == RW_FILTER_OR ? RW_VERDICT_NO : RW_VERDICT_YES, n);
    for (struct rw_column_filter *c = node->child ? node->child->next : NULL; c; c = c->next) {
        test_node(t, c, row, n, own);
        for (size_t i = 0; i < n; i++)
            verdicts[i] = (own[i] > verdicts[i]) == (kind == RW_FILTER_OR) ? own[i] : verdicts[i];
    }
    for (size_t i = 0; kind == RW_FILTER_NOT && i < n; i++)
        verdicts[i] = (uint8_t)(RW_VERDICT_YES - verdicts[i]);
}

/* A row matches only if the field's number is from min to max. */
static void keep_between(const struct rw_field_column *f, int64_t min, int64_t max, size_t row,
                         size_t n, uint8_t *verdicts)
{
    int64_t data[RW_COLUMN_BLOCK_ROWS];
    rw_field_unpack(f, row, n, data);
    for (size_t i = 0; i < n; i++) {
        if (data[i] == RW_DATUM_UNKNOWN)
            verdicts[i] = verdicts[i] == RW_VERDICT_NO ? RW_VERDICT_NO : RW_VERDICT_MAYBE;
        else if (rw_datum_number(data[i]) < min || rw_datum_number(data[i]) > max)
            verdicts[i] = RW_VERDICT_NO;
    }
}

/* A match gives no result while one of its values is unknown. */
static void doubt_unknown_outputs(const struct rw_columns *c, size_t row, size_t n,
                                  uint8_t *verdicts)
{
    int64_t data[RW_COLUMN_BLOCK_ROWS];
    for (size_t k = 0; c->gives_results && k < c->n_outputs; k++) {
        if (!(rw_field_kinds(c->outputs[k], row) & 1U << RW_DATUM_UNKNOWN))
            continue;
        rw_field_unpack(c->outputs[k], row, n, data);
        for (size_t i = 0; i < n; i++)
            if (data[i] == RW_DATUM_UNKNOWN && verdicts[i] == RW_VERDICT_YES)
                verdicts[i] = RW_VERDICT_MAYBE;
    }
}

/* ---- a granule ---- */

static void test_rows(struct rw_columns *c, const struct rw_sieve *s, const struct rw_granule *g,
                      size_t row, size_t n, uint8_t *verdicts)
{
    const struct rw_search_plan *plan = s->plan;
    test_node(c->task, c->filter, row, n, verdicts);
    if (g->from < s->piece->from || g->to > s->piece->to)
        keep_between(&c->fields[RW_COLUMN_OFFSET], s->piece->from, s->piece->to - 1, row, n,
                     verdicts);
    if (g->min_ms < plan->min_ms || g->max_ms > plan->max_ms)
        keep_between(&c->fields[RW_COLUMN_TIME], plan->min_ms, plan->max_ms, row, n, verdicts);
    doubt_unknown_outputs(c, row, n, verdicts);
}

static void take_matches(struct rw_columns *c, const struct rw_granule *g, size_t first, size_t end)
{
    const uint8_t *verdicts = c->verdicts.p;
    for (size_t row = first; c->matches && row < end; row++)
        c->matches[row / 8] |= (uint8_t)((verdicts[row - first] == RW_VERDICT_YES) << row % 8);
    for (size_t row = first, n; c->groups && row < end; row += n) {
        n = rw_column_rows_in_block(row, end);
        rw_column_groups_add(c, g, row, n, verdicts + (row - first));
    }
}

enum rw_need rw_columns_judge(struct rw_columns *c, struct rw_sieve *s, size_t granule)
{
    const struct rw_granule g = rw_granule_read(&s->stripe, granule);
    const size_t first = c->first_rows[granule];
    const size_t end = c->first_rows[granule + 1];
    if (g.damaged || (g.hidden_hosts && rw_columns_find(c, RW_STR_LIT("host"), false)) ||
        atomic_load_explicit(&c->task->run->stop, memory_order_relaxed))
        return RW_READ;
    if (!rw_buf_reserve(&c->verdicts, end - first + 1)) {
        s->stripe.code = RW_E_NOMEM;
        return RW_READ;
    }
    bool has_match = false;
    for (size_t row = first, n; row < end; row += n) {
        uint8_t *verdicts = c->verdicts.p + (row - first);
        n = rw_column_rows_in_block(row, end);
        test_rows(c, s, &g, row, n, verdicts);
        has_match = has_match || memchr(verdicts, RW_VERDICT_YES, n);
        if (memchr(verdicts, RW_VERDICT_MAYBE, n) || (has_match && !c->gives_results))
            return RW_READ;
    }
    if (has_match)
        take_matches(c, &g, first, end);
    return has_match ? RW_COUNT_ONLY : RW_SKIP;
}
