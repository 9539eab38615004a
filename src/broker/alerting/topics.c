/* See topics.h. */
#include "broker/alerting/topics.h"

#include "broker/coordinator/cell.h"
#include "search/match.h"

bool rw_alerting_topic_is_off(const struct rw_shard *s, const struct rw_meta_topic *t)
{
    struct rw_topic_config config;
    return rw_topic_config_resolve(s->config, t->configs, t->n_configs, &config) == RW_OK &&
           config.search == RW_SEARCH_OFF;
}

bool rw_alerting_query_fits(const struct rw_query *q, const struct rw_meta_topic *t)
{
    struct rw_matcher *matcher = NULL;
    struct rw_search_record record;
    bool fits = rw_matcher_new(q->filter, &matcher, NULL) != RW_OK;
    rw_search_record_init(&record);
    for (int32_t i = 0; !fits && i < t->n_partitions; i++) {
        rw_search_record_set(&record, rw_str(t->name), i, &(struct rw_record){0});
        fits = rw_matcher_test(matcher, &record, RW_SAME_PARTITION) != RW_VERDICT_NO;
    }
    rw_search_record_deinit(&record);
    rw_matcher_free(matcher);
    return fits;
}
