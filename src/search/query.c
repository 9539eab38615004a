/* Building a syntax tree. Its limits are checked when it is planned. */
#include "search/query.h"

#include <inttypes.h>
#include <stdio.h>
#include "base/mem.h"
#include "base/order.h"
#include "base/units.h"
#include "line/text.h"

enum { MEMORY_MAX = 8 << 20 };

struct rw_query *rw_query_new(void)
{
    struct rw_query *q = rw_alloc(sizeof(*q));
    if (!q)
        return NULL;
    *q = (struct rw_query){.from_ms = INT64_MIN, .to_ms = INT64_MAX, .limit = -1};
    q->scope = (struct rw_query_scope){.from_ms = INT64_MIN, .to_ms = INT64_MAX};
    rw_arena_init(&q->arena, MEMORY_MAX);
    q->filter = rw_query_add(q, NULL, (struct rw_filter){.kind = RW_FILTER_AND});
    if (q->filter)
        return q;
    rw_query_free(q);
    return NULL;
}

void rw_query_free(struct rw_query *q)
{
    if (q)
        rw_arena_deinit(&q->arena);
    rw_free(q);
}

struct rw_str rw_query_copy(struct rw_query *q, struct rw_str text)
{
    if (text.n <= 0)
        return RW_STR_LIT("");
    const char *copy = rw_arena_cstr(&q->arena, text);
    return copy ? (struct rw_str){copy, text.n} : RW_STR_NULL;
}

struct rw_filter *rw_query_add(struct rw_query *q, struct rw_filter *parent, struct rw_filter f)
{
    struct rw_filter *copy = rw_arena_alloc(&q->arena, sizeof(*copy));
    f.field = rw_query_copy(q, f.field);
    f.text = rw_query_copy(q, f.text);
    f.otherwise = rw_query_copy(q, f.otherwise);
    f.next = NULL;
    if (!copy || !f.field.p || !f.text.p || !f.otherwise.p)
        return NULL;
    *copy = f;
    if (parent) {
        struct rw_filter **last = &parent->child;
        while (*last)
            last = &(*last)->next;
        *last = copy;
    }
    return copy;
}

struct rw_filter *rw_query_add_tree(struct rw_query *q, struct rw_filter *parent,
                                    const struct rw_filter *f)
{
    struct rw_filter *copy = rw_query_add(q, parent, *f);
    if (copy)
        copy->child = NULL;
    for (f = f->child; copy && f; f = f->next)
        if (!rw_query_add_tree(q, copy, f))
            return NULL;
    return copy;
}

struct rw_filter *rw_query_compare(struct rw_query *q, struct rw_filter *parent, const char *field,
                                   unsigned order, int64_t value)
{
    char text[24];
    snprintf(text, sizeof(text), "%" PRId64, value);
    struct rw_filter f = {RW_FILTER_COMPARE, .field = rw_str(field), .text = rw_str(text),
                          .order = order};
    return rw_query_add(q, parent, f);
}

bool rw_filter_is_about_topics(const struct rw_filter *f)
{
    for (const struct rw_filter *c = f->child; c; c = c->next)
        if (!rw_filter_is_about_topics(c))
            return false;
    return rw_filter_is_operator(f) ||
           (rw_str_is(f->field, "topic") && f->kind != RW_FILTER_SUBQUERY);
}

struct rw_filter *rw_subquery_next(struct rw_filter *f)
{
    struct rw_filter *found = f->kind == RW_FILTER_SUBQUERY ? f : NULL;
    for (f = f->child; f && !found; f = f->next)
        found = rw_subquery_next(f);
    return found;
}

void rw_subqueries_assume_empty(struct rw_query *q)
{
    for (struct rw_filter *f; (f = rw_subquery_next(q->filter));) {
        f->kind = RW_FILTER_IN;
        f->text = RW_STR_LIT("");
    }
}

void rw_query_limit_times(struct rw_query *q, int64_t from_ms, int64_t to_ms)
{
    q->scope.from_ms = rw_max(q->scope.from_ms, from_ms);
    q->scope.to_ms = rw_min(q->scope.to_ms, to_ms);
    q->from_ms = rw_max(q->from_ms, from_ms);
    q->to_ms = rw_min(q->to_ms, to_ms);
}

static bool add_tenant(struct rw_query *q, struct rw_filter *any, struct rw_str name)
{
    return rw_query_add(q, any,
                        (struct rw_filter){RW_FILTER_TEXT,
                                           .field = RW_STR_LIT(RW_SEARCH_LABEL_TENANT),
                                           .text = name, .left = RW_EDGE_VALUE,
                                           .right = RW_EDGE_VALUE, .label = true});
}

/* Null: there are no more. */
static struct rw_str take_tenant(const char **list)
{
    *list += strspn(*list, "|");
    const struct rw_str name = {*list, (int32_t)strcspn(*list, "|")};
    *list += name.n;
    return name.n > 0 ? name : RW_STR_NULL;
}

/* The filter is for counts, which have no rows, and lets the index skip the others' lines. */
bool rw_query_of_tenants(struct rw_query *q, const char *list)
{
    if (!*list)
        return true;
    q->tenants = rw_query_copy(q, rw_str(list));
    struct rw_filter *any = rw_query_add(q, q->filter, (struct rw_filter){.kind = RW_FILTER_OR});
    bool has_memory = q->tenants.p && any && add_tenant(q, any, RW_STR_LIT(""));
    for (struct rw_str name; has_memory && (name = take_tenant(&list)).p;)
        has_memory = add_tenant(q, any, name);
    return has_memory;
}

/* As of any label, the first header with a value counts. Null: it has none. */
static struct rw_str tenant_of(const struct rw_record *raw)
{
    struct rw_record_header h;
    for (struct rw_slice rest = raw->headers; rest.n && rw_record_next_header(&rest, &h) == 1;)
        if (h.value.n > 0 && rw_str_is(h.key, RW_SEARCH_LABEL_TENANT))
            return rw_text_of(h.value);
    return RW_STR_NULL;
}

bool rw_query_may_show(const struct rw_query *q, const struct rw_record *raw)
{
    const struct rw_str own = q->tenants.n > 0 ? tenant_of(raw) : RW_STR_NULL;
    const char *list = q->tenants.p;
    for (struct rw_str name; own.p && (name = take_tenant(&list)).p;)
        if (rw_str_eq(name, own))
            return true;
    return !own.p;
}

void rw_filter_take_range(struct rw_filter *f, const char *field, int64_t *from, int64_t *to)
{
    int64_t v;
    for (struct rw_filter *c = f->child; f->kind == RW_FILTER_AND && c; c = c->next)
        rw_filter_take_range(c, field, from, to);
    if (f->kind != RW_FILTER_COMPARE || f->label || !rw_str_is(f->field, field) ||
        f->order == (RW_LESS | RW_GREATER) || !rw_units_parse_int(f->text, &v) || v == INT64_MAX)
        return;
    const bool equal = f->order & RW_EQUAL;
    if (!(f->order & RW_LESS) && v + !equal > *from)
        *from = v + !equal;
    if (!(f->order & RW_GREATER) && v + equal < *to)
        *to = v + equal;
    f->kind = RW_FILTER_AND;
    f->field = f->text = RW_STR_LIT("");
}

static bool is_always_true(const struct rw_filter *f)
{
    return f->kind == RW_FILTER_AND && !f->child;
}

void rw_filter_simplify(struct rw_filter *f)
{
    for (struct rw_filter **at = &f->child; *at;) {
        struct rw_filter *c = *at;
        rw_filter_simplify(c);
        if (c->kind != RW_FILTER_NOT && c->child && !c->child->next) {
            c->child->next = c->next;
            *at = c = c->child;
        }
        if (is_always_true(c) && f->kind == RW_FILTER_OR) {
            f->kind = RW_FILTER_AND;
            f->child = NULL;
            return;
        }
        if (is_always_true(c) && f->kind == RW_FILTER_AND)
            *at = c->next;
        else
            at = &c->next;
    }
}
