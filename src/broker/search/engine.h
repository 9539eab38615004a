/* Private to broker/search. */
#pragma once

#include "broker/health/backlog.h"
#include "broker/metadata/view.h"
#include "broker/partition/partitions.h"
#include "broker/search/hooks.h"
#include "broker/search/marker.h"
#include "broker/search/memory.h"
#include "broker/search/search.h"
#include "search/decoding.h"
#include "broker/search/routed.h"
#include "config/log_topics.h"
#include "search/index/catalog.h"
#include "search/run/run.h"

/* ---- topics.c: which partitions hold logs ---- */

enum rw_holds_logs { RW_LOGS_NO, RW_LOGS_UNKNOWN, RW_LOGS_YES };

/* At least when a query names it. */
bool rw_partition_is_searchable(const struct rw_partition *p);
enum rw_holds_logs rw_partition_holds_logs(const struct rw_partition *p);

/* A job's use of a partition's log, which finds out whether it holds logs if that is unknown. */
struct rw_log_visit {
    struct rw_partition *partition;
    struct rw_search_source source;
    struct rw_decoding decoding;
    uint64_t schemas_generation;
    int64_t end;
    bool judges, is_wanted;
    int code;
};

/* On the owner's shard; the log is open. */
void rw_log_visit_begin(struct rw_log_visit *v, struct rw_partition *p, enum rw_holds_logs logs);
/* In the job. True: go on with it. For `schemas_are_current` see search/decoding.h. */
bool rw_log_visit_judge(struct rw_log_visit *v, bool schemas_are_current);
/* On the owner's shard. The partition may be gone after it. */
void rw_log_visit_end(struct rw_log_visit *v);

/* ---- indexer.c: one for each shard ---- */

struct rw_indexer {
    struct rw_shard *shard;
    _Atomic uint64_t changes; /* of its partitions; read by searches that follow */
    bool is_stopped;
    bool is_busy; /* it opens a log or frees the spare, and has no round */
    struct rw_link rounds;
    struct rw_timer timer;
    bool may_have_spare, is_freeing_spare;
    void (*drained)(struct rw_shard *s); /* the stop waits for that job and the marker */
    bool may_have_left_behind;
    struct rw_waiter opener;
    struct rw_partition *opening;
    struct rw_job job; /* frees the spare */
    struct rw_marker marker;
    struct rw_backlog_watch backlog;
    size_t watched; /* partitions, at its last look */
};

struct rw_backlog rw_indexer_look_at_backlog(struct rw_backlog_watch *w);
void rw_indexer_measure(struct rw_shard *s, struct rw_metrics *sum);

/* ---- schemas.c ---- */

struct rw_schema_finder rw_search_finder_of(const struct rw_broker *b);

/* ---- engine.c ---- */

struct rw_search_engine {
    struct rw_cache *cache;
    struct rw_result_store *store;
    _Atomic int64_t index_resume_us;        /* no round is begun before */
    atomic_int index_threads_taken;         /* by the jobs of rounds, also queued ones */
    _Atomic(struct rw_terms *) spare_terms; /* kept while there is more to index */
    struct rw_backlog_sum backlog;
    struct rw_broker *broker;
    struct rw_schema_finder schemas;
    /* The front shard's: */
    struct rw_link searches; /* oldest first */
    size_t n_searches;
    struct rw_link sessions;       /* share.c */
    const struct rw_account *turn; /* of the request that has it; turns.c */
    struct rw_timer idle_timer;
    void (*drained)(struct rw_shard *s);
    struct rw_indexer indexers[];
};

static inline struct rw_search_engine *rw_search_engine_of(const struct rw_shard *s)
{
    return s->broker->search;
}

/* A search has been freed. */
void rw_search_engine_left(struct rw_search_engine *e);

/* ---- rights.c ---- */

/* Who searches, and what they were given. */
struct rw_reading {
    struct rw_principal who; /* is_broker also where there is no authorizer */
    char *texts;             /* of `who` */
    struct rw_map topics;    /* their names */
    uint64_t checked_at;     /* rw_access_changes() */
    struct rw_routes_seen routes;
    struct rw_limit time;
    int64_t began_us;
};

/* Without an entry in the audit log. NULL may read everything. */
bool rw_search_may_read(const struct rw_shard *s, const struct rw_principal *who,
                        struct rw_str topic);
/* RW_E_AUTH, RW_E_NOMEM; there is nothing to free then. */
RW_MUST int rw_reading_begin(struct rw_reading *r, struct rw_shard *s,
                             const struct rw_principal *who, const struct rw_query *q,
                             struct rw_err *ret_err);
void rw_reading_deinit(struct rw_reading *r);
/* On the shard that has the run: whether the search may be given partitions of this topic. */
bool rw_search_takes_topic(struct rw_search *search, const struct rw_shard *s, const char *topic);
/* RW_E_AUTH: one that it was given may no longer be read. */
RW_MUST int rw_reading_check(struct rw_reading *r, struct rw_shard *front, struct rw_err *ret_err);
/* The time until it ends or begins to follow counts against request_percentage, once. */
void rw_reading_count_time(struct rw_reading *r, struct rw_shard *s);

/* ---- turns.c ---- */

struct rw_search_memory {
    struct rw_account *account; /* a reference */
    enum { RW_SEARCH_GOES_ON, RW_SEARCH_GIVES_BACK, RW_SEARCH_WAITS } state;
    bool needs_turn, has_handed_out;
    bool is_evicted; /* it is to end: its reader has stalled, and others need the memory */
    int turns;       /* that it has had */
    int64_t retry_us;
    int64_t answering_us;
    int64_t stalled_us; /* since its reader last took something */
};

/* For its tasks, whenever its state has changed (memory.h). */
void rw_search_set_ceiling(const struct rw_search *search);
/* Before the result of a task is used: fails the run if any memory was refused. */
void rw_search_check_memory(struct rw_search *search);
/* In RW_SEARCH_GIVES_BACK. False: tasks are still out. */
bool rw_search_give_back(struct rw_search *search);
/* Does nothing unless that account has the turn. */
void rw_search_pass_turn(struct rw_search_engine *e, const struct rw_account *from);
void rw_search_memory_tick(struct rw_search *search, int64_t passed_us);

/* ---- search.c ---- */

enum rw_search_scope {
    RW_SEARCH_NODE,   /* all partitions here: the node is all there is */
    RW_SEARCH_SPREAD, /* those of a cluster, by asking their leaders */
    RW_SEARCH_SHARE   /* those in `listed`, for such a search */
};

struct rw_listed_partition {
    struct rw_uuid topic_id;
    int32_t index;
};

struct rw_search {
    struct rw_link link;
    struct rw_shard *shard;
    struct rw_search_args args;
    struct rw_reading reading;
    struct rw_run *run;
    struct rw_search_memory memory;
    bool has_rows; /* not groups */
    enum rw_search_scope scope;
    /* With one of these, its run reads no log. */
    struct rw_search_spread *spread;
    struct rw_subqueries *subqueries;
    struct rw_context *context;
    struct rw_query *waiting_query; /* that no run has taken */
    struct rw_listed_partition *listed;
    size_t n_listed;
    bool is_admitted, has_begun, is_paused, is_following;
    bool is_silent;      /* done() was called, or it was cancelled */
    size_t away;         /* messages and jobs that will come back */
    struct rw_link gets; /* of cold objects; gets.c */
    struct rw_msg wake;
    bool wake_is_sent;
    struct rw_timer tick;
    int64_t active_us; /* spent on reading since rows were last handed out */
    /* The job of rw_search_offload(). */
    struct rw_job offloaded;
    void (*offloaded_work)(void *arg), (*offloaded_then)(void *arg); /* NULL: there is none */
    size_t n_by, groups_out;
    bool groups_are_out;
    /* While it gathers, the run belongs to the shard that has this message. */
    struct rw_msg gather;
    bool is_gathering, may_gather, met_recovery;
    int64_t forgets_us;       /* when one that follows next looks for deleted topics */
    bool schemas_are_current; /* the registry's copy has caught up since it last gathered */
    uint64_t changes_seen;
    uint64_t held_back; /* by open transactions, in the partitions gathered so far */
};

RW_MUST int rw_search_start_as(struct rw_shard *s, enum rw_search_scope scope,
                               struct rw_query *take_query, const struct rw_search_args *args,
                               struct rw_search **ret_search, struct rw_err *ret_err);
/* A search for `outer`, with its rights and options. `outer` has to cancel it when it ends. */
RW_MUST int rw_search_start_inner(struct rw_search *outer, struct rw_query *take_query,
                                  struct rw_search_args args, struct rw_search **ret_search,
                                  struct rw_err *ret_err);
/* A message or job is back on the front shard. */
void rw_search_returned(struct rw_search *search);
/* Has it look at its state soon. */
void rw_search_wake(struct rw_search *search);

/* ---- errands.c: both end with rw_search_returned() ---- */

/* Tells the run the partitions of all shards. */
void rw_search_gather(struct rw_search *search);
/* Has the task executed by a job of the shard that owns its partition. */
void rw_search_send_task(struct rw_search *search, struct rw_task *task);

/* ---- gets.c ---- */

struct rw_search_gets {
    void (*done)(struct rw_search_gets *gets); /* perhaps at once */
    size_t out;
};

/* Gets the wanted ranges. What fails is noted in its range. */
void rw_search_get_ranges(struct rw_search *search, struct rw_fetched *f,
                          struct rw_search_gets *gets);
/* The run is over: a store that hangs must not keep the search. */
void rw_search_cancel_gets(struct rw_search *search);

/* ---- spread.c ---- */

/* Before the query is planned. NULL: no memory. */
struct rw_search_spread *rw_spread_new(const struct rw_query *q, const struct rw_search_args *args);
void rw_spread_free(struct rw_search_spread *x); /* NULL is fine */
/* As rw_run_take_rows(). The rows are valid until rw_spread_proceed(). */
bool rw_spread_take_rows(struct rw_search *search, const struct rw_search_row **ret_rows,
                         size_t *ret_n);
/* Asks the leaders for what is missing, and lets the run begin when they are done. */
void rw_spread_proceed(struct rw_search *search);
/* The run is over. */
void rw_spread_end(struct rw_search *search);

/* ---- subqueries.c ---- */

/* NULL: no memory. */
struct rw_subqueries *rw_subqueries_new(struct rw_search *search, struct rw_query *query);
void rw_subqueries_free(struct rw_subqueries *x); /* NULL is fine */
/* True: all of them are resolved. It may fail the run. */
bool rw_subqueries_proceed(struct rw_subqueries *x);
/* The run is over. */
void rw_subqueries_end(struct rw_subqueries *x);

/* ---- context.c ---- */

/* Sets q->context_topics, with the topics of their routes. Before the query's own are added. */
RW_MUST int rw_context_choose_topics(const struct rw_shard *s, const struct rw_principal *who,
                                     struct rw_query *q, struct rw_err *ret_err);
/* After that, and before the query is planned. */
RW_MUST int rw_context_new(struct rw_search *search, const struct rw_query *q,
                           struct rw_context **ret_context, struct rw_err *ret_err);
void rw_context_free(struct rw_context *x); /* NULL is fine */
/* Starts the searches that are due, and ends the run after the last row. */
void rw_context_proceed(struct rw_context *x);
/* As rw_run_take_rows() and rw_run_release_rows(). */
bool rw_context_take_rows(struct rw_context *x, const struct rw_search_row **ret_rows,
                          size_t *ret_n);
void rw_context_release_rows(struct rw_context *x);
/* The run is over. */
void rw_context_end(struct rw_context *x);

/* ---- share.c ---- */

void rw_search_end_sessions(struct rw_search_engine *e);
