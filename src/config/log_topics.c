/* rollway.search=auto goes by the topic's name, else by its mark, which it gets when the first
 * records of a partition look like logs. */
#include "config/log_topics.h"

#include "meta/log_topics.h"
#include "search/detect.h"

bool rw_topic_may_be_searched(const char *topic, const struct rw_topic_config *config, bool named)
{
    return config->search != RW_SEARCH_OFF && strncmp(topic, "__", 2) != 0 &&
           (named || config->search == RW_SEARCH_ON || !config->log.cleanup_compact);
}

bool rw_topic_holds_logs(const struct rw_meta_topic *t, const struct rw_topic_config *config)
{
    return rw_topic_may_be_searched(t->name, config, false) &&
           (config->search == RW_SEARCH_ON || rw_topic_has_logs_mark(t) ||
            rw_detect_by_name(rw_str(t->name)));
}
