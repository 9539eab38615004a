/* Kafka's internal topics, and our own: brokers write them, clients read them at most. */
#include "meta/alerts.h"
#include "meta/decide.h"

bool rw_topic_is_internal(struct rw_str name)
{
    return rw_str_is(name, "__consumer_offsets") || rw_str_is(name, "__transaction_state") ||
           rw_str_is(name, "__share_group_state") || rw_str_is(name, RW_ALERTS_TOPIC);
}
