/* See topics.h. */
#include "broker/alerting/topics.h"

#include "broker/coordinator/cell.h"
#include "base/mem.h"
#include "broker/search/engine.h"
#include "search/match.h"

/* As in search/run/targets.c, a filter names topics if it rules out one that cannot exist. */
#define NO_TOPIC "?"

bool rw_alerting_topic_is_off(const struct rw_shard *s, const struct rw_meta_topic *t)
{
    struct rw_topic_config config;
    return rw_topic_config_of(s->config, t, &config) == RW_OK && config.search == RW_SEARCH_OFF;
}

/* Whether the filter gives that answer for some partition of a topic with this name. */
static bool has_partition(struct rw_matcher *filter, const char *topic, int32_t n_partitions,
                          bool is_ruled_out)
{
    struct rw_search_record record;
    bool has = false;
    rw_search_record_init(&record);
    for (int32_t i = 0; !has && i < n_partitions; i++) {
        rw_search_record_set(&record, rw_str(topic), i, &(struct rw_record){0});
        has =
            (rw_matcher_test(filter, &record, RW_SAME_PARTITION) == RW_VERDICT_NO) == is_ruled_out;
    }
    rw_search_record_deinit(&record);
    return has;
}

bool rw_alerting_query_fits(const struct rw_query *q, const struct rw_meta_topic *t)
{
    struct rw_matcher *matcher = NULL;
    const bool fits = rw_matcher_new(q->filter, &matcher, NULL) != RW_OK ||
                      has_partition(matcher, t->name, t->n_partitions, false);
    rw_matcher_free(matcher);
    return fits;
}

bool rw_alerting_query_names(const struct rw_query *q, const struct rw_meta_topic *t)
{
    struct rw_matcher *matcher = NULL;
    const bool names = rw_matcher_new(q->filter, &matcher, NULL) == RW_OK &&
                       !has_partition(matcher, NO_TOPIC, t->n_partitions, false);
    rw_matcher_free(matcher);
    return names;
}

/* False: a search passes over the topic, whatever it holds. `filter` is NULL if it is not known. */
static bool may_take(const struct rw_shard *s, struct rw_matcher *filter,
                     const struct rw_meta_topic *t)
{
    struct rw_topic_config config;
    if (filter && !has_partition(filter, t->name, t->n_partitions, false))
        return false;
    const bool is_named = !filter || has_partition(filter, NO_TOPIC, t->n_partitions, true);
    return rw_topic_config_of(s->config, t, &config) != RW_OK ||
           rw_topic_may_be_searched(t->name, &config, is_named);
}

bool rw_alerting_add_reach(const struct rw_shard *s, const struct rw_query *q,
                           struct rw_hashes among, struct rw_hashes *reach)
{
    const struct rw_map *all = &s->view->meta.by_name;
    int32_t *list = rw_alloc_array(all->n + 1, sizeof(*list));
    struct rw_matcher *matcher = NULL;
    size_t n = 0, at = 0;
    if (!list)
        return false;
    const bool is_known = rw_matcher_new(q->filter, &matcher, NULL) == RW_OK;
    for (const struct rw_meta_topic *t; (t = rw_map_next(all, &at));)
        if (rw_hashes_has(among, rw_hash_of_topic(t->name)) &&
            may_take(s, is_known ? matcher : NULL, t))
            list[n++] = rw_hash_of_topic(t->name);
    const bool is_added = rw_hashes_add(reach, list, n);
    rw_matcher_free(matcher);
    rw_free(list);
    return is_added;
}
