/* See router.h. The matcher of searches judges a line, so a filter means here what it means there.
 */
#include "ingest/router.h"

#include "base/mem.h"
#include "base/trim.h"
#include "search/match.h"

#define BLANKS " \t\r"

struct route {
    struct rw_query *query;
    struct rw_matcher *matcher;
    int topic;
};

struct rw_router {
    struct rw_str named;
    struct rw_search_record record;
    struct route routes[RW_ROUTES_MAX];
    int n;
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

static int compile_filter(struct route *route, struct rw_str text, struct rw_err *err)
{
    const int rc = rw_query_parse(text, 0, &route->query, err);
    if (rc)
        return rc;
    const struct rw_query *q = route->query;
    if (q->kind != RW_QUERY_ROWS || q->stage || q->limit >= 0 || q->sort.n > 0 || q->n_fields ||
        q->before || q->after)
        return rw_err_set(err, RW_E_INVAL, "a route has only a filter: remove what follows the |");
    if (q->from_ms != INT64_MIN || q->to_ms != INT64_MAX || asks_for_time_or_place(q->filter))
        return rw_err_set(err, RW_E_INVAL, "a route cannot filter by _time, _partition or _offset");
    rw_filter_simplify(q->filter);
    return rw_matcher_new(q->filter, &route->matcher, err);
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
    return compile_filter(route, text.filter, err);
}

int rw_router_new(struct rw_str routes, struct rw_str named, struct rw_router **ret_router,
                  struct rw_err *ret_err)
{
    struct rw_route_topics topics = {0};
    struct rw_route_text text;
    struct rw_router *r = rw_zalloc(sizeof(*r));
    if (!r)
        return rw_err_set(ret_err, RW_E_NOMEM, "out of memory");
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
    for (int i = 0; i < r->n; i++) {
        rw_matcher_free(r->routes[i].matcher);
        rw_query_free(r->routes[i].query);
    }
    rw_search_record_deinit(&r->record);
    rw_free(r);
}

/* ---- choosing ---- */

/* A line on which a regular expression gives up counts as matching: the route may be there to keep
 * it from the named topic's readers. */
int rw_router_choose(struct rw_router *r, const struct rw_record *record,
                     struct rw_route_choice *ret_choice)
{
    struct rw_route_choice choice = {0};
    rw_search_record_set(&r->record, r->named, 0, record);
    for (int i = 0; i < r->n && !choice.route; i++)
        if (rw_matcher_test(r->routes[i].matcher, &r->record, RW_SAME_RECORD) != RW_VERDICT_NO)
            choice = (struct rw_route_choice){i + 1, r->routes[i].topic};
    if (r->record.failed)
        return RW_E_NOMEM;
    *ret_choice = choice;
    return RW_OK;
}
