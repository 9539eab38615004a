/* See sources.h. A topic counts if the query could match in it, whether or not it has. */
#include "broker/alerting/sources.h"

#include "base/mem.h"
#include "broker/alerting/authors.h"
#include "broker/alerting/topics.h"
#include "broker/authorization/access.h"
#include "broker/search/routed.h"

/* A query that cannot be read searches nothing, and its evaluation says why. */
static bool find_reach(const struct rw_shard *s, struct rw_book_watch *w)
{
    struct rw_arena arena;
    struct rw_condition c;
    rw_arena_init(&arena, 0);
    rw_hashes_deinit(&w->reach);
    const int rc = rw_condition_init(&c, w->watch.place.rule->expr, rw_shard_wall_ms(s), &arena);
    bool is_found = rc != RW_E_NOMEM;
    for (size_t i = 0; !rc && is_found && i < c.n_searches; i++) {
        struct rw_query *q = rw_condition_search(&c, i);
        is_found = q && rw_search_cover_routes(s, NULL, q, NULL) != RW_E_NOMEM &&
                   rw_alerting_add_reach(s, q, w->group->topics, &w->reach);
        rw_query_free(q);
    }
    rw_arena_deinit(&arena);
    return is_found;
}

bool rw_sources_note(const struct rw_ruler *r, struct rw_book_watch *w)
{
    const size_t n_before = w->sources.n;
    if (w->reach_image == r->image)
        return true;
    const struct rw_err *lost = rw_author_lost_rights(r, w->group);
    if ((lost && lost->code == RW_E_NOMEM) || !find_reach(r->shard, w) ||
        !rw_hashes_add(&w->sources, w->reach.at, w->reach.n))
        return false;
    w->reach_image = r->image;
    w->watch.is_changed |= w->sources.n != n_before && w->watch.n_alerts > 0;
    return true;
}

/* The alerts that were found have new labels and annotations, and get new lines next time. */
void rw_sources_narrow(struct rw_book_watch *w, int64_t at_ms)
{
    if (w->sources.n == w->reach.n)
        return;
    for (size_t i = 0; i < w->watch.n_alerts; i++)
        if (w->watch.alerts[i].missing_ms) /* it stays as it was, by keep_firing_for */
            return;
    rw_rule_watch_forget_lines(&w->watch, at_ms);
    for (size_t i = 0; i < w->reach.n; i++)
        w->sources.at[i] = w->reach.at[i];
    w->sources.n = w->reach.n;
    w->watch.is_changed |= w->watch.n_alerts > 0;
}

bool rw_sources_for_reader(const struct rw_ruler *r, struct rw_book_reader *reader)
{
    const struct rw_shard *s = r->shard;
    const struct rw_map *all = &s->view->meta.by_name;
    reader->reads_all = rw_user_reads_all(s, reader->who);
    if (reader->reads_all)
        return true;
    /* An earlier release has stored alerts without their sources. */
    RW_BOOK_EACH (w, &r->book)
        if (w->group && !w->reach_image && w->watch.n_alerts > 0 && !rw_sources_note(r, w))
            return false;
    /* The readable ones from its start, and the others from its end. */
    int32_t *list = rw_alloc_array(all->n + 1, sizeof(*list));
    size_t n_readable = 0, n_denied = 0, at = 0;
    for (const struct rw_meta_topic *t; list && (t = rw_map_next(all, &at));) {
        const bool may = rw_may_quietly(s, reader->who, RW_OP_READ, RW_ON_TOPIC, rw_str(t->name));
        list[may ? n_readable++ : all->n - ++n_denied] = rw_hash_of_topic(t->name);
    }
    const bool is_known = list && rw_hashes_add(&reader->readable, list, n_readable) &&
                          rw_hashes_add(&reader->denied, list + n_readable, n_denied);
    rw_free(list);
    return is_known;
}
