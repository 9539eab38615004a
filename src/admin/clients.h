/*
 * Who uses the cluster: the request, and the summary that groups and orders its rows. A broker
 * adds the clients of its shards to a summary. `rollway client list` and the console then add the
 * brokers' responses to another.
 */
#pragma once

#include "admin/request.h"
#include "base/map.h"

/* In place of the names that exceeded a limit. */
#define RW_CLIENT_OTHER "(other)"

enum {
    RW_CLIENT_NAME_MAX = 255,   /* bytes; brokers truncate longer names */
    RW_CLIENT_ROWS_MAX = 10000, /* further groups are summed in one more row */
    RW_CLIENT_IDLE_MS = 600000 /* after which a row without connections is listed only on request */
};

/* The numbers are bit positions in DescribeCluster's clients_by. */
enum rw_client_key {
    RW_CLIENT_USER,
    RW_CLIENT_ID,
    RW_CLIENT_SOFTWARE,
    RW_CLIENT_TOPIC,
    RW_CLIENT_KEYS
};

/* "user", "client-id", "software", "topic". */
extern const char *const rw_client_key_names[RW_CLIENT_KEYS];

typedef struct rw_describe_cluster_response_client rw_client_row;

struct rw_client_query {
    unsigned by;                        /* a bit for each key that distinguishes rows */
    struct rw_str only[RW_CLIENT_KEYS]; /* a name, or a prefix with "*"; empty: all */
    bool only_throttled, with_idle;
};

/* Checks query->only, and sets query->by from key names with commas. An empty text selects all keys
 * but the topic. RW_E_INVAL with words. */
RW_MUST int rw_client_query_complete(struct rw_client_query *query, struct rw_str keys,
                                     struct rw_err *ret_err);
/* It groups by topic or selects topics, and so omits the clients that use none. */
bool rw_client_query_has_topics(const struct rw_client_query *query);
/* Empty for a key that does not distinguish rows. */
struct rw_str rw_client_name(const rw_client_row *row, enum rw_client_key key);

/* In whole bytes a second. Rounded up, so that only a client without recent traffic shows 0. */
static inline int64_t rw_client_rate(double rate)
{
    return (int64_t)rate + ((double)(int64_t)rate < rate);
}

/* For one broker. */
struct rw_admin_request rw_build_describe_clients(struct rw_arena *arena,
                                                  const struct rw_client_query *query);
/* What a broker is to put into its response. The strings are the request's. */
struct rw_client_query rw_client_query_of(const struct rw_describe_cluster_request *request);

/* Zero-initialise and set the first two. Rows and names are copied into the arena. */
struct rw_client_summary {
    struct rw_arena *arena;
    struct rw_client_query query;
    struct rw_map rows;
    bool has_client_row; /* the current client's connections are in a row already */
    bool has_failed;     /* for lack of memory */
};

/* A client without topic and bytes, followed by each of its topics with the same connections and
 * throttles. Those two count once in each row that the client contributes to. */
void rw_client_summary_begin_client(struct rw_client_summary *s, const rw_client_row *client);
void rw_client_summary_add_flow(struct rw_client_summary *s, const rw_client_row *flow);
/* Adds a broker's response, which is NULL if there is none. Returns NULL, or why the broker's
 * clients are missing, as words that follow "broker N". */
const char *rw_client_summary_add_response(struct rw_client_summary *s, bool is_fenced,
                                           const struct rw_describe_cluster_response *response);
/* Frees the summary, and returns its rows in the arena, the busiest first. NULL: no memory. */
rw_client_row *rw_client_summary_finish(struct rw_client_summary *s, int32_t *ret_n);
