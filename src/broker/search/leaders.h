/* Private to broker/search: a search's requests to the leaders of its partitions. On the front
 * shard. */
#pragma once

#include "broker/route/route.h"
#include "broker/search/engine.h"
#include "broker/search/share.h"
#include "search/run/share.h"

/* One broker's part of a search. */
struct rw_leader_share {
    struct rw_search *search;
    int32_t id;
    char partitions[160]; /* for people: "logs-2 and 3 more partitions" */
    size_t n_partitions;
    struct rw_arena plan;
    struct rw_search_share_request request;

    /* What has come. Rows and position lie in `answer`, until rw_leader_ask() asks for more. */
    bool has_answered_in_full; /* a search that follows: with a position */
    struct rw_share_rows rows;
    struct rw_str position;
    struct rw_buf totals;
    struct rw_search_progress progress;
    struct rw_err err; /* RW_E_AGAIN: worth another try; RW_E_CORRUPT: after all that it has */

    /* leaders.c's. */
    bool is_asking, is_dropped;
    int64_t asked_us;
    size_t charged_bytes; /* for `answer`, to the account of the search */
    struct rw_arena answer, keeping;
    struct rw_search_share_response own_response;
    struct rw_share_call own_call;
    struct rw_route_request ask;
};

struct rw_leaders {
    struct rw_leader_share **at;
    size_t n;
};

/* Divides the partitions that the search wants, as the image has them now. `begin` is the first
 * request, without session and topics. RW_E_OFFLINE: one has no leader. RW_E_NOMEM. */
RW_MUST int rw_leaders_plan(struct rw_leaders *all, struct rw_search *search,
                            const struct rw_search_share_request *begin, struct rw_err *ret_err);
/* Ends their sessions. Each is freed when its last request is back. */
void rw_leaders_drop(struct rw_leaders *all);
/* Asks for more when what came is used up, else keeps the session alive. Each answer ends with
 * rw_search_returned(). */
void rw_leader_ask(struct rw_leader_share *l);
