/* A line without the field gives no value: else a subquery would select all such lines. */
#include "search/subquery.h"

#include "base/hash.h"
#include "base/list.h"
#include "line/text.h"
#include "search/elements.h"
#include "search/pack.h"

#define HOW_TO_NARROW "narrow it by a time range or more filters, or end it with | top 1000 FIELD"

/* Without a limit, the order of the lines does not matter, and grouping finds each value once. */
static void ask_for_values(struct rw_query *q)
{
    if (q->kind == RW_QUERY_ROWS && q->limit >= 0) {
        q->only_fields = true;
        return;
    }
    if (q->kind == RW_QUERY_ROWS) {
        q->kind = RW_QUERY_GROUPS;
        q->by[q->n_by++] = q->fields[0];
        q->sort = RW_STR_NULL;
    }
    /* One group is for the lines without the field, and one more shows that there are too many. */
    if (q->limit < 0 || q->limit > RW_SUBQUERY_VALUES_MAX + 2)
        q->limit = RW_SUBQUERY_VALUES_MAX + 2;
}

int rw_subquery_new(const struct rw_query *outer, const struct rw_filter *f,
                    struct rw_query **ret_query, struct rw_err *ret_err)
{
    struct rw_query *q;
    const int rc = rw_query_parse(f->text, outer->origin.now_ms, &q, ret_err);
    if (rc)
        return rc;
    ask_for_values(q);
    rw_query_limit_times(q, outer->scope.from_ms, outer->scope.to_ms);
    if ((outer->scope.topics &&
         !(q->scope.topics = rw_query_add_tree(q, q->filter, outer->scope.topics))) ||
        !rw_query_of_tenants(q, outer->tenants.n > 0 ? outer->tenants.p : "")) {
        rw_query_free(q);
        return rw_err_set(ret_err, RW_E_NOMEM, "out of memory");
    }
    *ret_query = q;
    return RW_OK;
}

/* ---- its values ---- */

void rw_subquery_values_deinit(struct rw_subquery_values *v)
{
    rw_buf_deinit(&v->packed);
    rw_map_deinit(&v->seen);
    rw_arena_deinit(&v->texts);
}

static bool is_text(const void *item, const void *key)
{
    return rw_str_eq(*(const struct rw_str *)item, *(const struct rw_str *)key);
}

static void add_value(struct rw_subquery_values *v, struct rw_str value)
{
    if (value.n <= 0 || v->err.code || rw_map_get(&v->seen, rw_hash_str(value), is_text, &value))
        return;
    rw_pack_text(&v->packed, value);
    struct rw_str *copy = rw_arena_alloc(&v->texts, sizeof(*copy));
    if (copy)
        *copy = (struct rw_str){rw_arena_cstr(&v->texts, value), value.n};
    if (v->packed.failed || !copy || !copy->p || rw_map_put(&v->seen, rw_hash_str(value), copy))
        rw_err_set(&v->err, RW_E_NOMEM, "out of memory");
    else if (v->seen.n > RW_SUBQUERY_VALUES_MAX)
        rw_err_set(&v->err, RW_E_TOO_BIG, "it finds more than %d values: " HOW_TO_NARROW,
                   RW_SUBQUERY_VALUES_MAX);
    else if (v->resolved_bytes + v->packed.n > RW_SUBQUERY_BYTES_MAX)
        rw_err_set(&v->err, RW_E_TOO_BIG, "the values take more than %d MiB: " HOW_TO_NARROW,
                   RW_SUBQUERY_BYTES_MAX >> 20);
}

struct element_adder {
    struct rw_elements elements;
    struct rw_subquery_values *values;
};

static bool add_element(struct rw_elements *e, struct rw_str value)
{
    add_value(RW_CONTAINER(e, struct element_adder, elements)->values, value);
    return false;
}

static void add_elements_or_value(struct rw_subquery_values *v, struct rw_search_record *scratch,
                                  struct rw_str value)
{
    struct element_adder adder = {{scratch, .visit = add_element}, v};
    rw_elements_of_value(&adder.elements, value);
    if (!adder.elements.visited && !rw_str_is(value, "[]"))
        add_value(v, value);
    if (scratch->failed)
        rw_err_set(&v->err, RW_E_NOMEM, "out of memory");
}

void rw_subquery_add_rows(struct rw_subquery_values *v, const struct rw_query *q,
                          const struct rw_search_row *rows, size_t n)
{
    struct rw_search_record r;
    rw_search_record_init(&r);
    for (size_t i = 0; i < n && !v->err.code; i++) {
        rw_search_record_set(&r, rows[i].topic, rows[i].partition, &rows[i].raw);
        add_elements_or_value(v, &r, rw_elements_get(&r, q->fields[0]));
    }
    rw_search_record_deinit(&r);
}

void rw_subquery_add_groups(struct rw_subquery_values *v, const struct rw_search_group *groups,
                            size_t n)
{
    struct rw_search_record scratch;
    rw_search_record_init(&scratch);
    for (size_t i = 0; i < n && !v->err.code; i++)
        add_elements_or_value(v, &scratch, groups[i].values[0]);
    rw_search_record_deinit(&scratch);
}

void rw_subquery_resolve(struct rw_subquery_values *v, struct rw_query *outer, struct rw_filter *f)
{
    const struct rw_str text = rw_query_copy(outer, rw_text_of(rw_packed(&v->packed)));
    if (!text.p) {
        rw_err_set(&v->err, RW_E_NOMEM, "out of memory");
        return;
    }
    f->kind = RW_FILTER_IN;
    f->text = text;
    rw_subquery_values_deinit(v);
    *v = (struct rw_subquery_values){.resolved_bytes = v->resolved_bytes + (size_t)text.n};
}
