/*
 * A stage is code, so it travels as the origin from which the receiver makes it again. Everything
 * that a route may have changed after parsing travels as it is. The bytes are not trusted.
 */
#include "search/query_pack.h"

#include "base/assert.h"

static void pack_filter(const struct rw_filter *f, struct rw_buf *out)
{
    uint64_t children = 0;
    for (const struct rw_filter *c = f->child; c; c = c->next)
        children++;
    const uint64_t how[] = {f->kind,        f->left,  f->right,     f->order,
                            f->ignore_case, f->label, f->in_arrays, children};
    for (size_t i = 0; i < RW_COUNT(how); i++)
        rw_pack_number(out, how[i]);
    rw_pack_text(out, f->field);
    rw_pack_text(out, f->text);
    rw_pack_text(out, f->otherwise);
    for (const struct rw_filter *c = f->child; c; c = c->next)
        pack_filter(c, out);
}

void rw_query_pack(const struct rw_query *q, struct rw_buf *out)
{
    const struct rw_query_origin *o = &q->origin;
    const int64_t numbers[] = {q->kind,    q->from_ms,   q->to_ms,     q->limit,
                               q->before,  q->after,     q->ascending, q->by_labels,
                               q->step_ms, q->origin_ms, q->entry_only};
    out->failed |= o->kind != RW_ORIGIN_NONE && !o->text.p;
    rw_pack_number(out, o->kind);
    rw_pack_text(out, o->text);
    rw_pack_number(out, (uint64_t)o->now_ms);
    for (size_t i = 0; i < RW_COUNT(o->numbers); i++)
        rw_pack_number(out, (uint64_t)o->numbers[i]);
    for (size_t i = 0; i < RW_COUNT(numbers); i++)
        rw_pack_number(out, (uint64_t)numbers[i]);
    rw_pack_text(out, q->sort);
    rw_pack_number(out, q->n_by);
    for (size_t i = 0; i < q->n_by; i++)
        rw_pack_text(out, q->by[i]);
    rw_pack_number(out, q->n_stats);
    for (size_t i = 0; i < q->n_stats; i++) {
        rw_pack_number(out, q->stats[i].kind);
        rw_pack_text(out, q->stats[i].field);
        rw_pack_text(out, q->stats[i].name);
        rw_pack_double(out, q->stats[i].quantile);
    }
    /* These travel where older brokers pass over them: an operator has no use for a text. */
    struct rw_filter root = *q->filter;
    root.text = q->tenants;
    root.ignore_case = q->only_fields;
    pack_filter(&root, out);
}

/* ---- back ---- */

struct unpacking {
    struct rw_unpack *in;
    struct rw_query *query;
    int filters;
    bool lacks_memory;
};

static uint64_t up_to(struct rw_unpack *in, uint64_t max)
{
    const uint64_t v = rw_unpack_number(in);
    if (v > max)
        rw_unpack_fail(in);
    return v > max ? 0 : v;
}

static struct rw_str copied_text(struct unpacking *u)
{
    const struct rw_str text = rw_query_copy(u->query, rw_unpack_text(u->in));
    u->lacks_memory |= !text.p;
    return text;
}

struct rw_query_origin rw_query_unpack_origin(struct rw_unpack *in)
{
    struct rw_query_origin o = {.kind = (enum rw_origin_kind)up_to(in, RW_ORIGIN_PATTERNS)};
    o.text = rw_unpack_text(in);
    o.now_ms = (int64_t)up_to(in, INT64_MAX / 1000000);
    for (size_t i = 0; i < RW_COUNT(o.numbers); i++)
        o.numbers[i] = (int64_t)rw_unpack_number(in);
    return o;
}

/* The planner has the exact limits; these only bound the work. NULL after an error. */
static struct rw_filter *unpack_filter(struct unpacking *u, struct rw_filter *parent, int depth)
{
    struct rw_filter f = {.kind = (enum rw_filter_kind)up_to(u->in, RW_FILTER_IN)};
    f.left = (enum rw_filter_edge)up_to(u->in, RW_EDGE_NUMBER);
    f.right = (enum rw_filter_edge)up_to(u->in, RW_EDGE_NUMBER);
    f.order = (unsigned)up_to(u->in, RW_LESS | RW_EQUAL | RW_GREATER);
    f.ignore_case = up_to(u->in, 1);
    f.label = up_to(u->in, 1);
    f.in_arrays = up_to(u->in, 1);
    uint64_t children = up_to(u->in, rw_filter_is_operator(&f) ? UINT16_MAX : 0);
    f.field = rw_unpack_text(u->in);
    f.text = rw_unpack_text(u->in);
    f.otherwise = rw_unpack_text(u->in);
    if (++u->filters > 4 * RW_QUERY_FILTERS_MAX || depth > 4 * RW_QUERY_DEPTH_MAX ||
        (f.kind == RW_FILTER_NOT && children != 1) || (!parent && f.kind != RW_FILTER_AND))
        rw_unpack_fail(u->in);
    struct rw_filter *added = u->in->failed ? NULL : rw_query_add(u->query, parent, f);
    u->lacks_memory |= !added && !u->in->failed;
    for (; added && children > 0; children--)
        if (!unpack_filter(u, added, depth + 1))
            return NULL;
    return added;
}

int rw_query_unpack_members(struct rw_unpack *in, struct rw_query *q)
{
    struct unpacking u = {.in = in, .query = q};
    q->kind = (enum rw_query_kind)up_to(in, RW_QUERY_FIELD_NAMES);
    q->from_ms = (int64_t)rw_unpack_number(in);
    q->to_ms = (int64_t)rw_unpack_number(in);
    q->limit = (int64_t)rw_unpack_number(in);
    q->before = (int32_t)up_to(in, RW_QUERY_CONTEXT_MAX);
    q->after = (int32_t)up_to(in, RW_QUERY_CONTEXT_MAX);
    q->ascending = up_to(in, 1);
    q->by_labels = up_to(in, 1);
    q->step_ms = (int64_t)up_to(in, INT64_MAX);
    q->origin_ms = (int64_t)rw_unpack_number(in);
    q->entry_only = up_to(in, 1);
    q->sort = copied_text(&u);
    q->n_by = up_to(in, RW_QUERY_NAMES_MAX);
    for (size_t i = 0; i < q->n_by; i++)
        q->by[i] = copied_text(&u);
    q->n_stats = up_to(in, RW_QUERY_NAMES_MAX);
    for (size_t i = 0; i < q->n_stats; i++) {
        q->stats[i].kind = (enum rw_stat_kind)up_to(in, RW_STAT_DISTINCT);
        q->stats[i].field = copied_text(&u);
        q->stats[i].name = copied_text(&u);
        q->stats[i].quantile = rw_unpack_double(in);
    }
    q->filter = unpack_filter(&u, NULL, 0);
    if (q->filter) {
        q->tenants = q->filter->text;
        q->only_fields = q->filter->ignore_case;
        q->filter->text = RW_STR_LIT("");
        q->filter->ignore_case = false;
    }
    return u.lacks_memory ? RW_E_NOMEM : in->failed || in->n > 0 ? RW_E_INVAL : RW_OK;
}
