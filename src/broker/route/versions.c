/*
 * See versions.h. Brokers do not negotiate on each connection: a broker's registration says which
 * level of rollway.version it has. A new version of a request, or a new number inside one, needs a
 * new level and a row here.
 */
#include "broker/route/versions.h"

#include "base/assert.h"
#include "meta/levels.h"
#include "wire/messages.h"

static const struct {
    int16_t api_key, version;
    int16_t level; /* from which on a broker has it */
} rows[] = {
    {RW_API_SHARE_EXCHANGE, 0, 0}, {RW_API_SHARE_TASK, 0, 0},
    {RW_API_SEARCH_SHARE, 0, 0},   {RW_API_FIND_GROUP, 0, 0},
    {RW_API_RECENT_TRAFFIC, 0, 0}, {RW_API_COLD_OBJECTS, 0, RW_LEVEL_COLD},
};

int16_t rw_route_version(const struct rw_meta_broker *b, int16_t api_key)
{
    const int16_t level = rw_meta_broker_level(b);
    int16_t best = 0;
    for (size_t i = 0; i < RW_COUNT(rows); i++)
        if (rows[i].api_key == api_key && rows[i].level <= level && rows[i].version > best)
            best = rows[i].version;
    return best;
}

/* The requests of which we send each other a newer version. Kafka closes the connection on one that
 * it does not know, and its brokers do not register their release. */
static const struct {
    int16_t api_key, version;
} in_kafka_4_0[] = {
    {RW_API_PRODUCE, 12}, {RW_API_WRITE_TXN_MARKERS, 1}, {RW_API_DESCRIBE_LOG_DIRS, 4}};

int16_t rw_route_apache_version(int16_t api_key, int16_t version)
{
    for (size_t i = 0; i < RW_COUNT(in_kafka_4_0); i++)
        if (in_kafka_4_0[i].api_key == api_key && in_kafka_4_0[i].version < version)
            return in_kafka_4_0[i].version;
    return version;
}
