/*
 * See routed.h. If `logs` has routes to `debug` and `errors`,
 *
 *     topic:logs    becomes    topic:logs OR (rollway_from:=logs (topic:debug OR topic:errors))
 *
 * The label keeps out what other senders and other topics' routes have stored there.
 */
#include "broker/search/routed.h"

#include "broker/search/engine.h"
#include "ingest/router.h"
#include "line/routed_label.h"
#include "meta/routing.h"
#include "search/match.h"

enum { LOOK_EVERY_US = 1000000 };

/* One filter on "topic" while it is widened. */
struct widening {
    const struct rw_shard *shard;
    const struct rw_principal *who;
    struct rw_query *query;
    struct rw_filter test;      /* as it was written */
    struct rw_matcher *matcher; /* of `test`; NULL until a topic has routes */
    struct rw_search_record record;
};

static bool passes(struct widening *w, struct rw_str topic)
{
    rw_search_record_set(&w->record, topic, 0, &(struct rw_record){0});
    return rw_matcher_test(w->matcher, &w->record, RW_SAME_PARTITION) == RW_VERDICT_YES;
}

static bool add_label(struct rw_query *q, struct rw_filter *parent, const char *name,
                      struct rw_str value)
{
    return rw_query_add(q, parent,
                        (struct rw_filter){RW_FILTER_TEXT, .field = rw_str(name), .text = value,
                                           .left = RW_EDGE_VALUE, .right = RW_EDGE_VALUE,
                                           .label = true});
}

/* False: no memory. */
static bool add_routes_of(struct widening *w, struct rw_filter *f, const struct rw_meta_topic *t)
{
    struct rw_query *q = w->query;
    struct rw_route_topics topics = rw_route_topics_of(rw_topic_routes(t), rw_str(t->name));
    int n = 0;
    for (int i = 0; i < topics.n; i++)
        if (!passes(w, topics.names[i]) && rw_search_may_read(w->shard, w->who, topics.names[i]))
            topics.names[n++] = topics.names[i];
    if (n == 0)
        return true;
    if (f->kind != RW_FILTER_OR) {
        *f = (struct rw_filter){RW_FILTER_OR, .next = f->next, .field = RW_STR_LIT(""),
                                .text = RW_STR_LIT(""), .otherwise = RW_STR_LIT("")};
        if (!rw_query_add(q, f, w->test))
            return false;
    }
    struct rw_filter *all = rw_query_add(q, f, (struct rw_filter){.kind = RW_FILTER_AND});
    struct rw_filter *any = rw_query_add(q, all, (struct rw_filter){.kind = RW_FILTER_OR});
    bool has_memory = all && any && add_label(q, all, RW_LINE_ROUTED_LABEL, rw_str(t->name));
    for (int i = 0; has_memory && i < n; i++)
        has_memory = add_label(q, any, "topic", topics.names[i]);
    return has_memory;
}

static int widen_test(struct widening w, struct rw_filter *f, struct rw_err *err)
{
    const struct rw_map *all = &w.shard->view->meta.by_name;
    const struct rw_meta_topic *t;
    int rc = RW_OK;
    w.test = *f;
    rw_search_record_init(&w.record);
    for (size_t at = 0; !rc && (t = rw_map_next(all, &at));) {
        if (rw_topic_routes(t).n <= 0)
            continue;
        if (!w.matcher)
            rc = rw_matcher_new(&w.test, &w.matcher, err);
        if (!rc && ((passes(&w, rw_str(t->name)) && !add_routes_of(&w, f, t)) || w.record.failed))
            rc = rw_err_set(err, RW_E_NOMEM, "out of memory");
    }
    rw_matcher_free(w.matcher);
    rw_search_record_deinit(&w.record);
    return rc;
}

static int widen(const struct widening *w, struct rw_filter *f, struct rw_err *err)
{
    int rc = RW_OK;
    for (; f && !rc; f = f->next)
        if (rw_str_is(f->field, "topic") && f->kind != RW_FILTER_SUBQUERY)
            rc = widen_test(*w, f, err);
        else
            rc = widen(w, f->child, err);
    return rc;
}

static bool tests_field(const struct rw_filter *f, const char *field)
{
    for (; f; f = f->next)
        if (rw_str_is(f->field, field) || tests_field(f->child, field))
            return true;
    return false;
}

/* A partition's number and an offset mean something in one topic only. */
static bool is_to_be_widened(const struct rw_query *q)
{
    return tests_field(q->filter, "topic") && !tests_field(q->filter, "_partition") &&
           !tests_field(q->filter, "_offset");
}

int rw_search_cover_routes(const struct rw_shard *s, const struct rw_principal *who,
                           struct rw_query *q, struct rw_err *ret_err)
{
    const struct widening w = {.shard = s, .who = who, .query = q};
    return is_to_be_widened(q) ? widen(&w, q->filter, ret_err) : RW_OK;
}

/* ---- searches that follow ---- */

static uint64_t hash_routes(const struct rw_shard *s, const struct rw_principal *who)
{
    const struct rw_meta_topic *t;
    uint64_t sum = 0;
    for (size_t at = 0; (t = rw_map_next(&s->view->meta.by_name, &at));) {
        if (rw_topic_routes(t).n <= 0)
            continue;
        const struct rw_route_topics to = rw_route_topics_of(rw_topic_routes(t), rw_str(t->name));
        for (int i = 0; i < to.n; i++)
            if (rw_search_may_read(s, who, to.names[i]))
                sum += (rw_hash_str(rw_str(t->name)) | 1) * rw_hash_str(to.names[i]);
    }
    return sum;
}

struct rw_routes_seen rw_routes_seen_now(const struct rw_shard *s, const struct rw_principal *who,
                                         const struct rw_query *q)
{
    if (!is_to_be_widened(q))
        return (struct rw_routes_seen){0};
    return (struct rw_routes_seen){hash_routes(s, who), rw_shard_now_us(s) + LOOK_EVERY_US};
}

int rw_routes_seen_check(struct rw_routes_seen *seen, const struct rw_shard *s,
                         const struct rw_principal *who, struct rw_err *ret_err)
{
    if (!seen->due_us || rw_shard_now_us(s) < seen->due_us)
        return RW_OK;
    if (hash_routes(s, who) != seen->hash)
        return rw_err_set(ret_err, RW_E_AGAIN, RW_ROUTES_CHANGED);
    seen->due_us = rw_shard_now_us(s) + LOOK_EVERY_US;
    return RW_OK;
}
