/*
 * What each client has written and read on one shard. Only that shard's thread uses the table, so
 * it has no locks. Pure: the caller supplies the monotonic time.
 *
 * Clients choose their own names, so every part of the table has a limit. Bytes are never dropped
 * at a limit; they lose detail:
 *
 *   limit reached   first                                  otherwise
 *   clients         the longest disconnected client is     the new client is counted in its
 *                   merged into its user's remainder       user's remainder
 *   flows           the least recently used flow is        the bytes are counted in the client's
 *                   merged into its client's other topics  other topics
 *   uses            -                                      the topic lacks that connection
 *   users           -                                      the remainder of the user "(other)"
 *
 * A flow is the traffic of one client on one topic. A use records that an open connection has
 * contributed to a flow. A remainder is a client with the id "(other)", and is never evicted.
 */
#pragma once

#include "admin/clients.h"
#include "auth/quotas.h"
#include "base/list.h"
#include "base/map.h"
#include "base/uuid.h"

enum {
    RW_USAGE_CLIENTS_MAX = 4096,
    RW_USAGE_FLOWS_MAX = 8192,
    RW_USAGE_USES_MAX = 32768,
    RW_USAGE_USERS_MAX = 1024,
    RW_USAGE_STEP_US = 15000000,
    RW_USAGE_STEPS = 5 /* a minute, and the step that has not ended */
};

enum rw_usage_direction { RW_USAGE_IN, RW_USAGE_OUT, RW_USAGE_DIRECTIONS };

struct rw_usage_flow {
    struct rw_str topic;
    struct rw_uuid topic_id; /* of its uses */
    int64_t step_end_us;     /* of recent[0] */
    int64_t active_us;
    int64_t total[RW_USAGE_DIRECTIONS];
    int64_t recent[RW_USAGE_STEPS][RW_USAGE_DIRECTIONS]; /* the newest step first */
    struct rw_usage_client *client;
    struct rw_link of_client, by_age, uses;
    uint64_t hash;
};

struct rw_usage_name {
    struct rw_str user, client_id, software;
};

struct rw_usage_client {
    struct rw_usage *table;
    struct rw_usage_name name;
    uint64_t hash;
    struct rw_usage_client *remainder; /* a remainder's is itself */
    int32_t connections;
    int64_t first_us, active_us;
    int64_t throttles;
    int64_t paused_until_us[RW_QUOTA_KEYS]; /* 0: never */
    struct rw_link flows;                   /* includes other_topics */
    struct rw_link open;                    /* its connections */
    struct rw_link disconnected;
    struct rw_usage_flow other_topics;
};

struct rw_usage_connection {
    struct rw_usage_flow *last; /* that of its latest use; may be NULL */
    struct rw_usage_client *client;
    struct rw_link of_client, uses;
    uint64_t hash;
};

struct rw_usage {
    struct rw_map clients, flows, uses;
    uint64_t n_connects;
    size_t n_remainders;
    struct rw_link disconnected, flows_by_age; /* the oldest first */
};

void rw_usage_init(struct rw_usage *u);
/* Frees the connections that are still open too. */
void rw_usage_deinit(struct rw_usage *u);

/* rw_usage_disconnect() frees it. NULL: no memory. */
struct rw_usage_connection *rw_usage_connect(struct rw_usage *u, struct rw_usage_name name,
                                             int64_t now_us);
void rw_usage_disconnect(struct rw_usage_connection *c, int64_t now_us);
/* Counts a pause that a quota has imposed. */
void rw_usage_throttle(struct rw_usage_connection *c, enum rw_quota_key quota, int32_t pause_ms,
                       int64_t now_us);

/* Looks the flow up by name, and creates it if necessary. With an id, rw_usage_flow_of() finds it
 * from then on. Never NULL, and valid until the table is next changed. */
struct rw_usage_flow *rw_usage_open_flow(struct rw_usage_connection *c, struct rw_str topic,
                                         const struct rw_uuid *id, int64_t now_us);

/* ---- for each topic of each Produce and Fetch request ---- */

/* The slow paths of the next two. */
struct rw_usage_flow *rw_usage_find_use(struct rw_usage_connection *c, const struct rw_uuid *id);
void rw_usage_begin_step(struct rw_usage_flow *f, int64_t now_us);

/* NULL: the connection has not used the topic. */
static inline struct rw_usage_flow *rw_usage_flow_of(struct rw_usage_connection *c,
                                                     const struct rw_uuid *id)
{
    return c->last && memcmp(&c->last->topic_id, id, sizeof(*id)) == 0 ? c->last
                                                                       : rw_usage_find_use(c, id);
}

static inline void rw_usage_count(struct rw_usage_flow *f, enum rw_usage_direction direction,
                                  size_t bytes, int64_t now_us)
{
    if (now_us >= f->step_end_us)
        rw_usage_begin_step(f, now_us);
    f->total[direction] += (int64_t)bytes;
    f->recent[0][direction] += (int64_t)bytes;
    f->active_us = now_us;
}

/* ---- reading ---- */

/* Adds all clients to the summary. Rates are averages since started_us at the earliest. */
void rw_usage_summarize(const struct rw_usage *u, int64_t started_us, int64_t now_us,
                        struct rw_client_summary *summary);

struct rw_metrics;
/* The table of the shard that owns these metrics. (users.c) */
struct rw_usage *rw_metrics_usage(struct rw_metrics *m);
