/*
 * A request to the Loki API. Its answers are single JSON documents, so a handler adds searches,
 * their results are collected, and a render function writes the answer on a worker. Errors are
 * sticky in `v.err`.
 */
#pragma once

#include "broker/query/routes.h"
#include "logql/metrics.h"

enum { RW_LOKI_LINES_MAX = 10000 };

struct rw_loki {
    struct rw_http_call *call;
    struct rw_logql logql; /* what was parsed last */
    int64_t now_ms, start_ns, end_ns, limit, fields_max;
    struct rw_str name; /* of the label or field in the path */
    bool instant, forward, categorize, by_label_names;

    struct rw_query *queries[RW_LOGQL_SELECTIONS_MAX];
    size_t n_queries, n_started;
    struct rw_search *search;   /* that runs */
    struct rw_account *account; /* of all its searches and their results; not for tail */

    /* Results. Groups go to v.buckets; with `names_only` their labels are one JSON string. */
    struct rw_logql_evaluation v;
    bool names_only;
    struct rw_search_row *rows;
    size_t n_rows;
    int64_t interval_ms; /* if set, rows that follow one sooner than this are left out */
    size_t head_bytes;   /* if set, only so much of each line is kept, and no headers */
    struct rw_loki_pattern *patterns;
    struct rw_search_progress cost;
    size_t n_unprobed; /* selections whose empty result is to be checked (logql/stored_probe.h) */
    bool matches_only_stored;

    void (*render)(struct rw_loki *l);
    struct rw_job job;
    struct rw_timer time_limit; /* of the job */
    bool canceled;              /* while a worker had it */
    struct rw_buf out;

    /* tail: the memory of the frame that is being rendered, while v.arena points to it. */
    struct rw_arena frame;
    uint64_t undecoded_told;
};

/* Reads start, end and since. NULL: the call has ended. */
struct rw_loki *rw_loki_begin(struct rw_http_call *call);
/* The same with a default period other than an hour. */
struct rw_loki *rw_loki_begin_since(struct rw_http_call *call, int64_t since_ms);
/* Into l->logql. False after an error. */
bool rw_loki_parse(struct rw_loki *l, struct rw_str text);
/* Parses a log query into l->logql; an empty one selects everything. False after an error. */
bool rw_loki_parse_lines(struct rw_loki *l, struct rw_str text);
/* NULL counts as lack of memory, and is returned after any error. */
struct rw_query *rw_loki_add(struct rw_loki *l, struct rw_query *take_query);
/* Adds a search for the first l->limit lines of l->logql. */
void rw_loki_add_lines(struct rw_loki *l);
/* Adds a search that groups the lines of `text` by a label, or by nothing yet if that is null. */
struct rw_query *rw_loki_add_groups(struct rw_loki *l, struct rw_str text, struct rw_str label);
void rw_loki_group_by(struct rw_loki *l, struct rw_query *q, struct rw_str label);
int64_t rw_loki_time_of(const struct rw_search_row *row);
/* Into the arena. NULL for NULL, and after an error. */
void *rw_loki_copy(struct rw_loki *l, const void *p, size_t n);
/* Runs the searches, renders, and ends the call. For another round, render() adds searches and
 * sets l->render. */
void rw_loki_answer(struct rw_loki *l, void (*render)(struct rw_loki *l));

/* Appends the array of streams. Uses l->v.arena. (loki_streams.c) */
void rw_loki_put_streams(struct rw_loki *l, const struct rw_search_row *rows, size_t n);

typedef void rw_loki_handler(struct rw_http_call *call);
rw_loki_handler rw_loki_query, rw_loki_query_range, rw_loki_volume, rw_loki_volume_range;
rw_loki_handler rw_loki_tail, rw_loki_patterns;
rw_loki_handler rw_loki_labels, rw_loki_series, rw_loki_index_stats;
rw_loki_handler rw_loki_detected_labels, rw_loki_detected_fields;
