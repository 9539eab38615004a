/* Adds rows to the task's totals. A group is found there by its texts, which is slow, so a
 * direct-mapped cache remembers the group for each recent combination of bucket and data. */
#include "base/mem.h"
#include "search/index/hash.h"
#include "search/run/columns.h"
#include "search/run/sketch.h"

enum { SLOTS_MIN = 16, SLOTS_BYTES_MAX = 2 << 20, BUCKETS_AT_A_TIME = 4 };

union word {
    struct rw_total *total; /* the first of a slot; NULL: it is free */
    int64_t key;
};

struct rw_column_groups {
    const struct rw_field_column *by[RW_QUERY_NAMES_MAX]; /* NULL: the same in the partition */
    const struct rw_field_column *of_stat[RW_QUERY_NAMES_MAX];
    size_t n_keys; /* the data of `by`, then the bucket if the stripe has several */
    size_t mask;
    union word *slots;
    /* Of the matches in the current rows: */
    size_t n;
    uint16_t positions[RW_COLUMN_BLOCK_ROWS];
    struct rw_total *totals[RW_COLUMN_BLOCK_ROWS];
    int64_t data[RW_COLUMN_BLOCK_ROWS];
    int64_t keys[][RW_COLUMN_BLOCK_ROWS];
};

static double estimate_values(const struct rw_field_column *f)
{
    double min = 0;
    double max = -1;
    if (!f || !f->column)
        return 1;
    for (size_t i = 0; i < f->column->n_blocks; i++) {
        const struct rw_column_block *b = &f->column->blocks[i];
        const bool is_first = min > max;
        if (b->kinds >> RW_DATUM_DECIMAL) {
            min = is_first || b->min < min ? b->min : min;
            max = is_first || b->max > max ? b->max : max;
        }
    }
    return (double)f->column->n_texts + (max - min + 1) + RW_DATUM_DECIMAL;
}

struct rw_column_groups *rw_column_groups_new(const struct rw_columns *c, size_t rows)
{
    const struct rw_query *q = c->task->run->query;
    const bool has_buckets = q->step_ms && c->outputs[0] == &c->fields[RW_COLUMN_TIME];
    const size_t n_keys = q->n_by + has_buckets;
    const size_t slot_bytes = (n_keys + 1) * sizeof(union word);
    double groups = n_keys > 1 ? BUCKETS_AT_A_TIME : 1;
    size_t slots = SLOTS_MIN;
    for (size_t i = 0; i < q->n_by; i++)
        groups *= estimate_values(rw_columns_find(c, q->by[i], q->by_labels));
    while ((double)slots < groups && slots < rows && 2 * slots * slot_bytes <= SLOTS_BYTES_MAX)
        slots *= 2;
    struct rw_column_groups *g =
        rw_zalloc(sizeof(*g) + n_keys * sizeof(*g->keys) + slots * slot_bytes);
    if (!g)
        return NULL;
    g->n_keys = n_keys;
    g->mask = slots - 1;
    g->slots = (void *)(g->keys + n_keys);
    for (size_t i = 0; i < q->n_by; i++)
        g->by[i] = rw_columns_find(c, q->by[i], q->by_labels);
    for (size_t i = 0; i < q->n_stats; i++)
        g->of_stat[i] = rw_columns_find(c, q->stats[i].field, false);
    return g;
}

/* The field's data of the matches among the n rows. */
static void unpack_matches(const struct rw_column_groups *g, const struct rw_field_column *f,
                           size_t row, size_t n, int64_t *data)
{
    rw_field_unpack(f, row, n, data);
    for (size_t i = 0; g->n < n && i < g->n; i++)
        data[i] = data[g->positions[i]];
}

/* The group of the i-th match. NULL after an error. */
static __attribute__((noinline)) struct rw_total *find_total(struct rw_columns *c, size_t i,
                                                             int64_t ms)
{
    const struct rw_column_groups *g = c->groups;
    struct rw_task *t = c->task;
    const struct rw_query *q = t->run->query;
    struct rw_str values[RW_QUERY_NAMES_MAX];
    char rooms[RW_QUERY_NAMES_MAX][RW_DATUM_TEXT_SIZE];
    bool has_stand_in = false;
    for (size_t k = 0; k < q->n_by; k++) {
        if (!g->by[k] && !has_stand_in) {
            rw_buf_clear(&t->packed);
            rw_task_set_stand_in(t, 0, 0);
            has_stand_in = true;
        }
        values[k] = g->by[k] ? rw_field_text(g->by[k], g->keys[k][i], rooms[k])
                             : rw_search_record_get(&t->record, q->by[k]);
    }
    return rw_totals_find(&t->piece_totals, g->n_keys > q->n_by ? g->keys[q->n_by][i] : ms, values);
}

/* The texts of one dictionary get consecutive slots, and so never displace each other. */
static inline __attribute__((always_inline)) bool find_totals(struct rw_columns *c, size_t n_keys,
                                                              int64_t ms)
{
    struct rw_column_groups *g = c->groups;
    for (size_t i = 0, n = g->n; i < n; i++) {
        uint64_t hash = 0;
        for (size_t k = 0; k < n_keys; k++)
            hash = (hash * RW_GOLDEN_RATIO >> 32) + (uint64_t)rw_datum_number(g->keys[k][i]) +
                   rw_datum_tag(g->keys[k][i]);
        union word *slot = g->slots + (hash & g->mask) * (n_keys + 1);
        bool is_known = slot->total != NULL;
        for (size_t k = 0; k < n_keys; k++)
            is_known &= slot[k + 1].key == g->keys[k][i];
        if (!is_known) {
            slot->total = find_total(c, i, ms);
            if (!slot->total)
                return false;
            for (size_t k = 0; k < n_keys; k++)
                slot[k + 1].key = g->keys[k][i];
        }
        g->totals[i] = slot->total;
    }
    return true;
}

static void unpack_keys(struct rw_columns *c, const struct rw_granule *granule, size_t row,
                        size_t n)
{
    const struct rw_query *q = c->task->run->query;
    struct rw_column_groups *g = c->groups;
    for (size_t k = 0; k < q->n_by; k++)
        if (g->by[k])
            unpack_matches(g, g->by[k], row, n, g->keys[k]);
    if (g->n_keys == q->n_by)
        return;
    int64_t *buckets = g->keys[q->n_by];
    int64_t bucket = rw_query_bucket(q, granule->min_ms);
    unpack_matches(g, &c->fields[RW_COLUMN_TIME], row, n, buckets);
    for (size_t i = 0; i < g->n; i++) {
        const int64_t ms = rw_datum_number(buckets[i]);
        if ((uint64_t)ms - (uint64_t)bucket >= (uint64_t)q->step_ms)
            bucket = rw_query_bucket(q, ms);
        buckets[i] = bucket;
    }
}

/* False: the totals are full. */
static __attribute__((noinline)) bool add_by_stand_in(struct rw_columns *c, size_t stat, size_t i,
                                                      struct rw_sketch *sketch)
{
    const struct rw_column_groups *g = c->groups;
    struct rw_task *t = c->task;
    const struct rw_query_stat *s = &t->run->query->stats[stat];
    char room[RW_DATUM_TEXT_SIZE];
    rw_buf_clear(&t->packed);
    rw_task_set_stand_in(t, 0, 0);
    if (g->of_stat[stat])
        rw_search_record_put(&t->record, s->field,
                             rw_field_text(g->of_stat[stat], g->data[i], room));
    return rw_sketch_add(sketch, s, &t->record, &t->piece_totals.arena);
}

static bool add_statistic(struct rw_columns *c, size_t stat, size_t sketch, size_t row, size_t n)
{
    struct rw_column_groups *g = c->groups;
    const enum rw_stat_kind kind = c->task->run->query->stats[stat].kind;
    const bool has_column = g->of_stat[stat] != NULL;
    const bool takes_numbers = has_column && kind < RW_STAT_VALUES;
    struct rw_arena *arena = &c->task->piece_totals.arena;
    if (has_column)
        unpack_matches(g, g->of_stat[stat], row, n, g->data);
    for (size_t i = 0; i < g->n; i++) {
        struct rw_sketch *s = &g->totals[i]->sketches[sketch];
        const int64_t datum = g->data[i];
        if (has_column && datum == RW_DATUM_MISSING)
            continue;
        if (takes_numbers && rw_datum_is_short(datum)
                ? !rw_sketch_add_number(s, kind, rw_datum_double(datum), arena)
                : !add_by_stand_in(c, stat, i, s))
            return false;
    }
    return true;
}

void rw_column_groups_add(struct rw_columns *c, const struct rw_granule *granule, size_t row,
                          size_t n, const uint8_t *verdicts)
{
    const struct rw_query *q = c->task->run->query;
    struct rw_totals *totals = &c->task->piece_totals;
    struct rw_column_groups *g = c->groups;
    size_t matches = 0;
    for (size_t i = 0; i < n; i++) {
        g->positions[matches] = (uint16_t)i;
        matches += verdicts[i] == RW_VERDICT_YES;
    }
    g->n = matches;
    if (matches == 0 || totals->code)
        return;
    unpack_keys(c, granule, row, n);
    /* With a constant, the loops over the keys disappear. */
    if (g->n_keys == 1 ? !find_totals(c, 1, granule->min_ms)
                       : !find_totals(c, g->n_keys, granule->min_ms))
        return;
    unpack_matches(g, &c->fields[RW_COLUMN_BYTES], row, n, g->data);
    totals->records += matches;
    for (size_t i = 0; i < matches; i++) {
        g->totals[i]->records++;
        g->totals[i]->bytes += (uint64_t)rw_datum_number(g->data[i]);
    }
    for (size_t stat = 0, sketch = 0; stat < q->n_stats && !totals->code; stat++)
        if (q->stats[stat].kind > RW_STAT_RATE && !add_statistic(c, stat, sketch++, row, n))
            totals->code = RW_E_TOO_BIG;
}
