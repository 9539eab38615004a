/* See apache.h. A broker is known by the features that it has registered. */
#include "meta/apache.h"

#include "meta/brokers.h"
#include "meta/levels.h"

enum { KAFKA_4_0 = 25 };

/* -1: it does not know the feature. */
static int highest_level(const struct rw_meta_broker *b, const char *feature)
{
    for (int32_t i = 0; i < b->n_ranges; i++)
        if (strcmp(b->ranges[i].name, feature) == 0)
            return b->ranges[i].max;
    return -1;
}

/* Rollway 0.1 names no session. It has queues with the metadata of 4.0, which no Kafka has. */
bool rw_meta_is_apache(const struct rw_meta_broker *b)
{
    if (!b || b->n_ranges == 0 || highest_level(b, RW_SESSION_FEATURE) >= 0)
        return false;
    return highest_level(b, RW_METADATA_VERSION) != KAFKA_4_0 ||
           highest_level(b, "share.version") < 1;
}

const struct rw_meta_broker *rw_meta_any_apache(const struct rw_meta *meta)
{
    for (size_t i = 0; i < meta->n_brokers; i++)
        if (!meta->brokers[i].fenced && rw_meta_is_apache(&meta->brokers[i]))
            return &meta->brokers[i];
    return NULL;
}
