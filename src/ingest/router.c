/* See router.h. The matcher of searches judges a line, so a filter means here what it means there.
 */
#include "ingest/router.h"

#include "base/mem.h"
#include "base/order.h"
#include "base/trim.h"
#include "search/compiled.h"
#include "search/pack.h"

#define BLANKS " \t\r"

struct route {
    struct rw_cached *entry; /* which holds `filter` */
    const struct rw_compiled *filter;
    bool is_by_level;               /* it asks for nothing else ... */
    bool matches[RW_SEARCH_LEVELS]; /* ... and these are its answers */
    const char *candidate; /* no line of the body that ends before it matches; NULL: not known */
    int topic;
};

struct rw_router {
    struct rw_str named;
    struct rw_search_record record;
    struct rw_route_hints hints;
    const char *last_in_body;   /* the start of the last line that was a view of it */
    enum rw_search_level level; /* RW_SEARCH_LEVELS: not looked for yet */
    struct rw_buf bytes;        /* its headers and its line */
    struct route routes[RW_ROUTES_MAX];
    int n;
    struct rw_prefilter_cursor cursor; /* large, and not initialized */
};

/* ---- the text ---- */

bool rw_route_text_next(struct rw_str *rest, struct rw_route_text *ret_route)
{
    while (rest->n > 0) {
        const struct rw_str line = rw_trim(rw_text_cut(rest, '\n'), BLANKS);
        if (line.n <= 0 || line.p[0] == '#')
            continue;
        /* A filter may contain an arrow, but a topic's name cannot. */
        int32_t end = line.n;
        while (end >= 2 && memcmp(line.p + end - 2, "->", 2) != 0)
            end--;
        *ret_route = (struct rw_route_text){line, RW_STR_NULL};
        if (end >= 2)
            *ret_route = (struct rw_route_text){
                rw_trim((struct rw_str){line.p, end - 2}, BLANKS),
                rw_trim((struct rw_str){line.p + end, line.n - end}, BLANKS)};
        return true;
    }
    return false;
}

/* Adds it if it is new. -1: there is no room. */
static int number_topic(struct rw_route_topics *all, struct rw_str named, struct rw_str topic)
{
    if (rw_str_eq(topic, named))
        return 0;
    for (int i = 0; i < all->n; i++)
        if (rw_str_eq(all->names[i], topic))
            return i + 1;
    if (all->n == RW_ROUTE_TOPICS_MAX)
        return -1;
    all->names[all->n++] = topic;
    return all->n;
}

struct rw_route_topics rw_route_topics_of(struct rw_str routes, struct rw_str named)
{
    struct rw_route_topics all = {0};
    for (struct rw_route_text route; rw_route_text_next(&routes, &route);)
        if (route.topic.n > 0)
            (void)number_topic(&all, named, route.topic); /* rw_router_new() rejects too many */
    return all;
}

/* ---- compiling ---- */

/* The chosen topic decides a line's time and place. */
static bool asks_for_time_or_place(const struct rw_filter *f)
{
    for (; f; f = f->next)
        if (rw_str_is(f->field, "_time") || rw_str_is(f->field, "_time_ns") ||
            rw_str_is(f->field, "_partition") || rw_str_is(f->field, "_offset") ||
            asks_for_time_or_place(f->child))
            return true;
    return false;
}

static int compile_query(struct route *route, struct rw_query *q, struct rw_err *err)
{
    if (q->kind != RW_QUERY_ROWS || q->stage || q->limit >= 0 || q->sort.n > 0 || q->n_fields ||
        q->before || q->after)
        return rw_err_set(err, RW_E_INVAL, "a route has only a filter: remove what follows the |");
    if (q->from_ms != INT64_MIN || q->to_ms != INT64_MAX || asks_for_time_or_place(q->filter))
        return rw_err_set(err, RW_E_INVAL, "a route cannot filter by _time, _partition or _offset");
    rw_filter_simplify(q->filter);
    const int rc = rw_compile(q->filter, rw_slice("", 0), &route->entry, err);
    if (!rc)
        route->filter = (const void *)route->entry->p;
    return rc;
}

static int compile_filter(struct route *route, struct rw_str text, struct rw_err *err)
{
    struct rw_query *q = NULL;
    int rc = rw_query_parse(text, 0, &q, err);
    if (!rc)
        rc = compile_query(route, q, err);
    rw_query_free(q);
    return rc;
}

static void tabulate_levels(struct rw_router *r, struct route *route)
{
    route->is_by_level = true;
    for (enum rw_search_level level = 0; route->is_by_level && level < RW_SEARCH_LEVELS; level++) {
        r->bytes.n = 0;
        rw_pack_text(&r->bytes, RW_STR_LIT(RW_SEARCH_HEADER_LEVEL));
        rw_pack_text(&r->bytes, rw_str(rw_search_level_name(level)));
        const struct rw_record like = {.headers_count = 1, .headers = rw_packed(&r->bytes)};
        rw_search_record_set(&r->record, r->named, 0, &like);
        const enum rw_verdict v =
            rw_matcher_test(route->filter->matcher, &r->record, RW_SAME_LEVEL);
        route->is_by_level = v != RW_VERDICT_MAYBE;
        route->matches[level] = v == RW_VERDICT_YES;
    }
}

static int add_route(struct rw_router *r, struct rw_route_topics *topics, struct rw_route_text text,
                     struct rw_err *err)
{
    if (r->n == RW_ROUTES_MAX)
        return rw_err_set(err, RW_E_INVAL, "a topic has at most %d routes", RW_ROUTES_MAX);
    if (text.filter.n <= 0 || text.topic.n <= 0)
        return rw_err_set(err, RW_E_INVAL,
                          "write it as FILTER -> TOPIC, such as level:debug -> debug-logs");
    struct route *route = &r->routes[r->n++];
    route->topic = number_topic(topics, r->named, text.topic);
    if (route->topic < 0)
        return rw_err_set(err, RW_E_INVAL, "a topic's routes name at most %d topics",
                          RW_ROUTE_TOPICS_MAX);
    const int rc = compile_filter(route, text.filter, err);
    if (!rc)
        tabulate_levels(r, route);
    return rc;
}

int rw_router_new(struct rw_str routes, struct rw_str named, struct rw_router **ret_router,
                  struct rw_err *ret_err)
{
    struct rw_route_topics topics = {0};
    struct rw_route_text text;
    struct rw_router *r = rw_alloc(sizeof(*r));
    if (!r)
        return rw_err_set(ret_err, RW_E_NOMEM, "out of memory");
    memset(r, 0, offsetof(struct rw_router, cursor));
    r->named = named;
    rw_search_record_init(&r->record);
    for (int number = 1; rw_route_text_next(&routes, &text); number++) {
        struct rw_err why;
        const int rc = add_route(r, &topics, text, &why);
        if (rc) {
            rw_router_free(r);
            return rw_err_set(ret_err, rc, "route %d: %.300s", number, why.text);
        }
    }
    *ret_router = r;
    return RW_OK;
}

void rw_router_free(struct rw_router *r)
{
    if (!r)
        return;
    for (int i = 0; i < r->n; i++)
        rw_cached_release(r->routes[i].entry);
    rw_buf_deinit(&r->bytes);
    rw_search_record_deinit(&r->record);
    rw_free(r);
}

/* ---- choosing ---- */

static const char *find_candidate(struct rw_router *r, const struct route *route,
                                  struct rw_str text)
{
    rw_prefilter_begin(&r->cursor, route->filter->prefilter, text.p + text.n);
    return rw_prefilter_next(&r->cursor, text.p);
}

/* Most lines lack a text that the filter needs, and then are not parsed for it. One search through
 * the body passes over many lines, but it has to stay near: a text that is missing from the rest of
 * the body would be searched for again at each candidate of the others. */
static bool may_match(struct rw_router *r, struct route *route)
{
    enum { AHEAD_BYTES = 2048 };
    const struct rw_slice headers = r->record.raw.headers;
    struct rw_str text = r->record.line;
    if (!route->filter->prefilter)
        return true;
    if (headers.n == 0 && r->last_in_body == text.p) {
        const char *end = text.p + text.n;
        const int64_t rest = r->hints.body.p + r->hints.body.n - end;
        if (!route->candidate || route->candidate < end)
            route->candidate = find_candidate(
                r, route, (struct rw_str){text.p, text.n + (int32_t)rw_min(rest, AHEAD_BYTES)});
        return route->candidate < end;
    }
    if (headers.n > 0 && r->bytes.n == 0) {
        rw_buf_add(&r->bytes, headers.p, headers.n);
        rw_buf_add(&r->bytes, text.p, (size_t)text.n);
    }
    if (r->bytes.n > 0)
        text = rw_text_of(rw_packed(&r->bytes));
    return find_candidate(r, route, text) < text.p + text.n;
}

static enum rw_search_level level_of(struct rw_router *r)
{
    if (r->level != RW_SEARCH_LEVELS)
        return r->level;
    if (r->hints.level.n > 0 && !rw_search_record_level_of_headers(&r->record) &&
        rw_search_level_parse(r->hints.level, &r->level))
        return r->level;
    return r->level = rw_search_record_level(&r->record);
}

/* A line on which a regular expression gives up counts as matching: the route may be there to keep
 * it from the named topic's readers. */
static bool matches(struct rw_router *r, struct route *route)
{
    if (route->is_by_level)
        return route->matches[level_of(r)];
    return may_match(r, route) &&
           rw_matcher_test(route->filter->matcher, &r->record, RW_SAME_RECORD) != RW_VERDICT_NO;
}

int rw_router_choose(struct rw_router *r, const struct rw_record *record,
                     struct rw_route_hints hints, struct rw_route_choice *ret_choice)
{
    struct rw_route_choice choice = {0};
    rw_search_record_set(&r->record, r->named, 0, record);
    r->hints = hints;
    r->level = RW_SEARCH_LEVELS;
    r->bytes.n = 0;
    const uintptr_t at = (uintptr_t)r->record.line.p;
    if (at - (uintptr_t)hints.body.p < (uintptr_t)hints.body.n && at > (uintptr_t)r->last_in_body)
        r->last_in_body = r->record.line.p;
    for (int i = 0; i < r->n && !choice.route; i++)
        if (matches(r, &r->routes[i]))
            choice = (struct rw_route_choice){i + 1, r->routes[i].topic};
    if (r->record.failed || r->bytes.failed)
        return RW_E_NOMEM;
    *ret_choice = choice;
    return RW_OK;
}
