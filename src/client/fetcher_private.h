/* What the files of the fetcher share. */
#pragma once

#include "base/list.h"
#include "client/fetcher.h"

struct rw_fetch_state {
    struct rw_fetch_partition pub;
    struct rw_fetcher *fetcher;
    struct rw_link link;            /* in the fetcher's `paused` or `unrouted`, or in its broker */
    struct rw_fetch_broker *broker; /* NULL in the first two cases */
    struct rw_uuid topic_id;
    int32_t leader, leader_epoch;         /* when it was routed */
    int64_t redirected_us, redirected_at; /* when, and at which offset, it went to its follower */
    int64_t fetch_at;                     /* the offset after the buffered batches */
    int64_t known_end; /* the readable end in this broker's last response; -1: none yet */
    bool is_requested; /* the broker's last request or its session has it, at requested_at */
    int64_t requested_at;
    const struct rw_fetch_response_partition *row; /* while a response is being processed */

    struct rw_link ready; /* in the fetcher's list while there is something to deliver */
    struct rw_fetch_cursor batches;
    bool is_finished;

    /* See the table in fetcher_response.c. */
    bool needs_probe;
    int64_t local_start;
    int32_t cold_wait_ms;

    bool needs_metadata;
    int failures, timeouts; /* since the last response without an error */
    int64_t failing_since_us, damaged_since_us;
};

struct rw_fetch_broker {
    struct rw_link link, partitions;
    int32_t node;
    struct rw_client_conn *conn;
    int32_t session_id, session_epoch; /* the id is 0 without a session */
    bool needs_full_request;
    bool has_quota;
    int64_t send_at_us, heard_us, checked_us;
    /* Of the last request. */
    bool is_probe;
    bool is_window; /* it named only the first partitions, because very many are behind */
    int32_t max_bytes, wait_ms;
    int64_t requested_ms, sent_us; /* both from before it was sent */
    /* Consecutive responses that withheld all records. */
    int stalls;
    int64_t stalled_since_us;
    unsigned progress_seen;
};

struct rw_fetcher {
    struct rw_cluster *cluster;
    struct rw_fetcher_options options;
    struct rw_link paused, unrouted, ready, brokers;
    struct rw_arena response, scratch;
    struct rw_client_conn *broken; /* not closed yet, because the buffered response may lie in it */
    int64_t refresh_at_us;         /* INT64_MAX: no partition needs metadata */
    int64_t served_us;
};

static inline struct rw_fetch_state *rw_fetch_state_of(struct rw_link *it)
{
    return RW_CONTAINER(it, struct rw_fetch_state, link);
}

static inline struct rw_fetch_broker *rw_fetch_broker_of(struct rw_link *it)
{
    return RW_CONTAINER(it, struct rw_fetch_broker, link);
}

static inline bool rw_fetch_has_end(const struct rw_fetch_state *p)
{
    return p->pub.range.end != RW_FETCH_NO_END;
}

static inline bool rw_fetch_is_at_follower(const struct rw_fetch_state *p)
{
    return p->broker && p->broker->node != p->leader;
}

/* ---- fetcher_leaders.c ---- */

/* Takes the partition from its broker, whose response in flight is then ignored for it. */
void rw_fetcher_detach(struct rw_fetch_state *p, struct rw_link *list);
void rw_fetcher_mark_ready(struct rw_fetch_state *p);
/* Pauses it, with an error or (why NULL) at its end. What is buffered is delivered first. */
void rw_fetcher_finish(struct rw_fetch_state *p, const struct rw_client_err *why);
/* Tries again with new metadata, or gives up. */
void rw_fetcher_retry(struct rw_fetch_state *p, const struct rw_client_err *why);
/* Gives the unrouted partitions to their brokers. It may block for a Metadata request. */
void rw_fetcher_route(struct rw_fetcher *f);
/* Gives the partition to another of its replicas. It keeps its leader epoch, so that a leader
 * change in between is still noticed. */
void rw_fetcher_redirect(struct rw_fetch_state *p, int32_t node);
/* For a broker whose response has not arrived. It may block in the same way. */
void rw_fetcher_check_late(struct rw_fetcher *f, struct rw_fetch_broker *b);
/* By the cached metadata, the partition's broker or leader epoch is no longer the right one. */
bool rw_fetcher_has_moved(const struct rw_fetch_state *p);

/* ---- fetcher_response.c ---- */

RW_MUST int rw_fetcher_process(struct rw_fetcher *f, struct rw_fetch_broker *b,
                               struct rw_conn_reply *reply, struct rw_client_err *err);
