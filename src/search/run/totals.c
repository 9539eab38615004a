/* A group's key is its bucket and values, packed. All groups lie in an arena with a limit. */
#include "search/run/totals.h"

#include <math.h>
#include <stdlib.h>
#include "base/assert.h"
#include "base/hash.h"
#include "search/plan.h"
#include "search/elements.h"
#include "search/run/having.h"

void rw_totals_init(struct rw_totals *t, const struct rw_query *q, size_t memory_max, uint64_t seed)
{
    *t = (struct rw_totals){.query = q, .seed = seed};
    rw_arena_init(&t->arena, memory_max);
    for (size_t i = 0; i < q->n_stats; i++)
        t->n_sketches += q->stats[i].kind > RW_STAT_RATE;
}

void rw_totals_deinit(struct rw_totals *t)
{
    rw_arena_deinit(&t->arena);
    rw_map_deinit(&t->map);
    rw_buf_deinit(&t->key);
}

void rw_totals_clear(struct rw_totals *t)
{
    const size_t memory_max = t->arena.limit;
    rw_totals_deinit(t);
    rw_totals_init(t, t->query, memory_max, t->seed);
}

size_t rw_totals_bytes(const struct rw_totals *t)
{
    return t->arena.used;
}

static bool has_key(const void *total, const void *key)
{
    return rw_slice_eq(((const struct rw_total *)total)->key, *(const struct rw_slice *)key);
}

static struct rw_total *find_or_insert(struct rw_totals *t, struct rw_slice key)
{
    const uint64_t hash = rw_hash_seeded(t->seed, key.p, key.n);
    const size_t size = sizeof(struct rw_total) + t->n_sketches * sizeof(struct rw_sketch);
    struct rw_total *total = rw_map_get(&t->map, hash, has_key, &key);
    if (total)
        return total;
    if (!(total = rw_arena_zalloc(&t->arena, size + key.n))) {
        t->code = RW_E_TOO_BIG;
        return NULL;
    }
    total->key = rw_slice(memcpy((uint8_t *)total + size, key.p, key.n), key.n);
    total->next = t->first;
    t->code = rw_map_put(&t->map, hash, total);
    return t->first = total;
}

/* NULL after an error. */
static struct rw_total *count_in(struct rw_totals *t, struct rw_slice key, uint64_t records,
                                 uint64_t bytes)
{
    if (t->key.failed)
        t->code = RW_E_NOMEM;
    if (!t->code && (!t->recent || !has_key(t->recent, &key)))
        t->recent = find_or_insert(t, key);
    if (t->code)
        return NULL;
    t->recent->records += records;
    t->recent->bytes += bytes;
    return t->recent;
}

static void begin_key(struct rw_totals *t, int64_t ms)
{
    t->key.n = 0;
    rw_pack_number(&t->key, (uint64_t)rw_query_bucket(t->query, ms));
}

static void add_names(struct rw_totals *t, struct rw_search_record *r, uint64_t records,
                      uint64_t bytes)
{
    const struct rw_search_fields fields =
        t->query->by_labels ? rw_search_record_labels(r) : *rw_search_record_fields(r);
    for (size_t i = 0; i < fields.n; i++) {
        begin_key(t, r->raw.timestamp);
        rw_pack_text(&t->key, fields.at[i].name);
        rw_pack_text(&t->key, rw_str(rw_search_origin_name(fields.at[i].origin)));
        count_in(t, rw_packed(&t->key), records, bytes);
    }
}

void rw_totals_add(struct rw_totals *t, struct rw_search_record *r, uint64_t records,
                   uint64_t bytes)
{
    const struct rw_query *q = t->query;
    t->records += records;
    if (q->kind == RW_QUERY_FIELD_NAMES) {
        add_names(t, r, records, bytes);
        return;
    }
    if (t->recent && !q->n_by && !q->step_ms && !t->n_sketches) { /* a plain count has one group */
        t->recent->records += records;
        t->recent->bytes += bytes;
        return;
    }
    begin_key(t, r->raw.timestamp);
    for (size_t i = 0; i < q->n_by; i++)
        rw_pack_text(&t->key, q->by_labels ? rw_search_record_label(r, q->by[i])
                                           : rw_elements_get(r, q->by[i]));
    struct rw_total *total = count_in(t, rw_packed(&t->key), records, bytes);
    for (size_t i = 0, n = 0; total && n < t->n_sketches; i++) {
        const struct rw_query_stat *stat = &q->stats[i];
        if (stat->kind > RW_STAT_RATE && !rw_sketch_add(&total->sketches[n++], stat, r, &t->arena))
            t->code = RW_E_TOO_BIG;
    }
}

struct rw_total *rw_totals_find(struct rw_totals *t, int64_t ms, const struct rw_str *values)
{
    begin_key(t, ms);
    for (size_t i = 0; i < t->query->n_by; i++)
        rw_pack_text(&t->key, values[i]);
    return count_in(t, rw_packed(&t->key), 0, 0);
}

void rw_totals_pack(const struct rw_totals *t, struct rw_buf *out)
{
    rw_pack_number(out, t->records);
    for (const struct rw_total *total = t->first; total; total = total->next) {
        rw_pack_text(out, rw_text_of(total->key));
        rw_pack_number(out, total->records);
        rw_pack_number(out, total->bytes);
        for (size_t i = 0; i < t->n_sketches; i++)
            rw_sketch_pack(&total->sketches[i], out);
    }
}

void rw_totals_merge(struct rw_totals *t, struct rw_slice packed)
{
    struct rw_unpack in = rw_unpack(packed);
    t->records += rw_unpack_number(&in);
    while (in.n > 0 && !t->code) {
        const struct rw_str key = rw_unpack_text(&in);
        const uint64_t records = rw_unpack_number(&in), bytes = rw_unpack_number(&in);
        struct rw_total *total = count_in(t, rw_slice(key.p, (size_t)key.n), records, bytes);
        for (size_t i = 0, n = 0; total && n < t->n_sketches; i++) {
            const enum rw_stat_kind kind = t->query->stats[i].kind;
            if (kind > RW_STAT_RATE &&
                !rw_sketch_merge(&total->sketches[n++], kind, &in, &t->arena))
                t->code = RW_E_TOO_BIG;
        }
    }
    if (in.failed)
        t->code = RW_E_CORRUPT;
}

/* ---- the result ---- */

struct sortable {
    struct rw_search_group group;
    const struct rw_query *query;
    struct rw_str text; /* of the column that it is sorted by */
    double number;
};

static size_t values_of(const struct rw_query *q)
{
    return q->kind == RW_QUERY_FIELD_NAMES ? 2 : q->n_by;
}

/* False: there is no such column. */
static bool find_sort_value(struct sortable *s)
{
    const struct rw_query *q = s->query;
    for (size_t i = 0; i < q->n_stats; i++)
        if (rw_str_eq(q->stats[i].name, q->sort)) {
            s->number = s->group.stats[i];
            s->text = s->group.digits[i];
            return true;
        }
    for (size_t i = 0; i < q->n_by && q->kind == RW_QUERY_GROUPS; i++)
        if (rw_str_eq(q->by[i], q->sort)) {
            enum rw_search_level level;
            s->text = s->group.values[i];
            s->number = rw_search_field_is_level(q->sort) && s->text.n > 0 &&
                                rw_search_level_parse(s->text, &level)
                            ? (int)level
                            : rw_text_quantity(s->text);
            return true;
        }
    s->number = rw_str_is(q->sort, "count") ? (double)s->group.count : (double)s->group.time_ms;
    return rw_str_is(q->sort, "count") || (q->step_ms && rw_str_is(q->sort, "_time"));
}

int rw_totals_check(const struct rw_query *q, struct rw_err *ret_err)
{
    static const struct rw_str values[RW_QUERY_NAMES_MAX];
    static const double stats[RW_QUERY_NAMES_MAX];
    struct sortable s = {{.values = values, .stats = stats, .digits = values}, .query = q};
    if (q->kind == RW_QUERY_ROWS || q->sort.n <= 0 || find_sort_value(&s))
        return rw_having_check(q, ret_err);
    return rw_err_set(ret_err, RW_E_INVAL,
                      "there is no column \"%.*s\" to sort by; name one with \"as\"", q->sort.n,
                      q->sort.p);
}

static int in_result_order(const void *a, const void *b)
{
    const struct sortable *x = a, *y = b;
    int order = rw_text_order(x->text, x->number, y->text, y->number, x->query->ascending);
    if (!order)
        order = (x->group.time_ms > y->group.time_ms) - (x->group.time_ms < y->group.time_ms);
    if (!order)
        order = (x->group.count < y->group.count) - (x->group.count > y->group.count);
    for (size_t i = 0; !order && i < values_of(x->query); i++)
        order = rw_text_compare(x->group.values[i], y->group.values[i]);
    return order;
}

static bool write_digits(struct rw_totals *t, const struct rw_total *total, struct rw_str *digits)
{
    const struct rw_query *q = t->query;
    for (size_t i = 0, n = 0; i < q->n_stats; i++) {
        const long double exact = q->stats[i].kind > RW_STAT_RATE
                                      ? rw_sketch_long_result(&total->sketches[n++], &q->stats[i])
                                      : NAN;
        const char *text = isnan(exact) ? "" : rw_arena_printf(&t->arena, "%.0Lf", exact);
        if (!text)
            return false;
        digits[i] = rw_str(text);
    }
    return true;
}

static bool unpack_group(struct rw_totals *t, const struct rw_total *total, double seconds,
                         struct sortable *s)
{
    const struct rw_query *q = t->query;
    struct rw_unpack key = rw_unpack(total->key);
    struct rw_str *values = rw_arena_array(&t->arena, values_of(q) + 1, sizeof(*values));
    double *stats = rw_arena_array(&t->arena, q->n_stats + 1, sizeof(*stats));
    struct rw_str *digits = rw_arena_array(&t->arena, q->n_stats + 1, sizeof(*digits));
    if (!values || !stats || !digits || !write_digits(t, total, digits))
        return false;
    s->query = q;
    s->group = (struct rw_search_group){(int64_t)rw_unpack_number(&key),
                                        values,
                                        total->records,
                                        total->bytes,
                                        .stats = stats,
                                        .digits = digits};
    for (size_t i = 0; i < values_of(q); i++)
        values[i] = rw_unpack_text(&key);
    for (size_t i = 0, n = 0; i < q->n_stats; i++)
        stats[i] = q->stats[i].kind > RW_STAT_RATE
                       ? rw_sketch_result(&total->sketches[n++], &q->stats[i])
                       : (double)total->records / (q->stats[i].kind == RW_STAT_RATE ? seconds : 1);
    if (q->n_stats && q->stats[0].kind == RW_STAT_HISTOGRAM) {
        s->group.n_bins = total->sketches->n_bins;
        struct rw_search_bin *bins = rw_arena_array(&t->arena, s->group.n_bins + 1, sizeof(*bins));
        if (!bins)
            return false;
        rw_sketch_histogram(total->sketches, bins);
        s->group.bins = bins;
    }
    return q->sort.n <= 0 || find_sort_value(s);
}

/* Moves the groups that pass to the front, and sets *n to their number. */
static int keep_passing(const struct rw_query *q, struct sortable *all, size_t *n)
{
    struct rw_matcher *having = NULL;
    struct rw_search_record scratch;
    size_t kept = 0;
    int rc = rw_matcher_new(q->having, &having, NULL);
    rw_search_record_init(&scratch);
    for (size_t i = 0; rc >= 0 && i < *n; i++)
        if ((rc = rw_having_test(q, having, &all[i].group, &scratch)) == 1)
            all[kept++] = all[i];
    rw_search_record_deinit(&scratch);
    rw_matcher_free(having);
    *n = kept;
    return rc < 0 ? rc : RW_OK;
}

/* Leaves the first n of the order at the front. One thread does this while all others are done, so
 * a group that is behind n others already is dropped unsorted. */
static void sort_first(struct sortable *all, size_t n_all, size_t n)
{
    size_t kept = 0;
    for (size_t i = 0; n > 0 && i < n_all; i++) {
        if (i < 2 * n || in_result_order(&all[i], &all[n - 1]) < 0)
            all[kept++] = all[i];
        if (kept == 2 * n) {
            qsort(all, kept, sizeof(*all), in_result_order);
            kept = n;
        }
    }
    qsort(all, kept, sizeof(*all), in_result_order);
}

static bool is_largest_count_first(const struct rw_query *q)
{
    for (size_t i = 0; i < q->n_stats; i++)
        if (rw_str_eq(q->stats[i].name, q->sort))
            return q->stats[i].kind == RW_STAT_COUNT && !q->ascending;
    for (size_t i = 0; i < q->n_by; i++)
        if (rw_str_eq(q->by[i], q->sort))
            return false;
    return q->sort.n > 0 ? rw_str_is(q->sort, "count") && !q->ascending : !q->step_ms;
}

/* Groups with fewer records are not among the first n, so that `top 10` need not unpack the many
 * rare values. *ret_left: how many groups have so many. */
static uint64_t fewest_records(const struct rw_totals *t, size_t n, size_t *ret_left)
{
    size_t with_count[256] = {0}, left = 0;
    uint64_t fewest = RW_COUNT(with_count);
    *ret_left = t->map.n;
    if (n == t->map.n || t->query->having || !is_largest_count_first(t->query))
        return 0;
    for (const struct rw_total *total = t->first; total; total = total->next)
        with_count[total->records < fewest ? total->records : fewest - 1]++;
    do
        left += with_count[--fewest];
    while (left < n);
    *ret_left = left;
    return fewest;
}

int rw_totals_finish(struct rw_totals *t, int64_t now_ms, struct rw_search_group **ret_groups,
                     size_t *ret_n)
{
    const struct rw_query *q = t->query;
    const double period_ms =
        (double)(q->to_ms == INT64_MAX ? now_ms : q->to_ms) - (double)q->from_ms;
    const double seconds = (q->step_ms ? (double)q->step_ms : period_ms) / 1000;
    if (q->n_stats && !values_of(q) && !q->step_ms) { /* a count of nothing is 0, not no answer */
        begin_key(t, 0);
        count_in(t, rw_packed(&t->key), 0, 0);
    }
    if (t->code)
        return t->code;
    t->arena.limit = 0; /* what follows is in proportion to what the limit let in */
    size_t n_all, n = (uint64_t)q->limit < t->map.n ? (size_t)q->limit : t->map.n;
    const uint64_t fewest = fewest_records(t, n, &n_all);
    struct sortable *all = rw_arena_array(&t->arena, n_all + 1, sizeof(*all)), *s = all;
    struct rw_search_group *groups = rw_arena_array(&t->arena, n + 1, sizeof(*groups));
    if (!all || !groups)
        return RW_E_NOMEM;
    for (const struct rw_total *total = t->first; total; total = total->next)
        if (total->records >= fewest && !unpack_group(t, total, seconds, s++))
            return RW_E_NOMEM;
    const int rc = q->having ? keep_passing(q, all, &n_all) : RW_OK;
    if (rc)
        return rc;
    n = n < n_all ? n : n_all;
    sort_first(all, n_all, n);
    for (size_t i = 0; i < n; i++)
        groups[i] = all[i].group;
    *ret_groups = groups;
    *ret_n = n;
    return RW_OK;
}
