/*
 * A run: one query on its way through the partitions. It hands out tasks, which may be executed on
 * any threads at the same time, and puts their results in order. All other functions belong to one
 * thread, and do not block.
 *
 *     rw_run_new, rw_run_add_partition ..., rw_run_begin
 *     until rw_run_is_over:  rw_run_next_task, rw_task_execute, rw_run_task_done, rw_run_take_rows
 */
#pragma once

#include "search/fetched.h"
#include "search/query.h"
#include "search/result.h"

struct rw_run;
struct rw_task;
struct rw_result_store;
struct rw_schema_finder;

struct rw_run_args {
    const struct rw_env *env;
    struct rw_cache *cache;
    struct rw_result_store *store; /* may be NULL */
    size_t tasks_max;              /* at a time */
    size_t page_rows;              /* rows that are put in order at a time */
    size_t memory_bytes;           /* for one table of groups; a quarter of it for one page */
    bool follow, no_cache, no_index;
    bool is_share;                          /* see share.h */
    struct rw_str position;                 /* see broker/search/search.h */
    const struct rw_schema_finder *schemas; /* may be NULL */
};

struct rw_run_partition {
    struct rw_str topic;
    struct rw_uuid topic_id;
    int32_t index;
    int64_t start, end; /* end: the last stable offset */
    bool named;         /* the query asks for this topic by name */
    bool is_small;      /* small.h; it has no cold records, and is known to be wanted */
    int owner;          /* a task takes several small logs only if they have the same */
};

/* Takes the query, also when it fails. */
RW_MUST int rw_run_new(struct rw_query *take_query, const struct rw_run_args *args,
                       struct rw_run **ret_run, struct rw_err *ret_err);
/* The same, but it takes the query only when it succeeds. */
RW_MUST int rw_run_new_for(struct rw_query *query, const struct rw_run_args *args,
                           struct rw_run **ret_run, struct rw_err *ret_err);
/* No task may be out. NULL is fine. */
void rw_run_free(struct rw_run *run);

/* False: the filter rules the partition out. Else it sets p->named. */
bool rw_run_wants(struct rw_run *run, struct rw_run_partition *p);
/* Before rw_run_begin(); and again, with later ends, whenever rw_run_is_waiting(). */
void rw_run_add_partition(struct rw_run *run, const struct rw_run_partition *p);
/* After the partitions were added: how many offsets lie behind their ends. */
void rw_run_set_held_back(struct rw_run *run, uint64_t records);
void rw_run_begin(struct rw_run *run);
/* Drops the partitions of topics that are missing at two calls in a row, also from the position:
 * the caller may not know of a new topic yet. False: tasks or rows are under way, so call again. */
bool rw_run_forget_deleted(struct rw_run *run, bool (*exists)(void *arg, struct rw_uuid topic_id),
                           void *arg);

/* NULL: none for now. */
struct rw_task *rw_run_next_task(struct rw_run *run);
/* Whose log it needs; NULL: none. */
const struct rw_run_partition *rw_task_partition(const struct rw_task *task);
/* It may be left out if all records of its log are earlier than this. INT64_MIN: it may not. */
int64_t rw_task_earliest_ms(const struct rw_task *task);
/* Blocks. `cold` is NULL where no log has records in a bucket. If it is left out, the partition
 * counts as deleted. True: the index needs repair. */
bool rw_task_execute(struct rw_task *task, struct rw_log *log, const struct rw_cold_view *cold);
/* NULL: it has done its turn. Else it is to be executed again, with a new view, when the wanted
 * ranges have been got; there may be none. */
struct rw_fetched *rw_task_waits_for(struct rw_task *task);
/* Before a task that waits is executed again. The run may have further tasks after it. */
void rw_run_task_waits(struct rw_run *run, struct rw_task *task);
/* It waits, and also for the copy of the registry to catch up (decoding.h). */
bool rw_task_wants_schemas(const struct rw_task *task);
/* Before it is executed: the copy has caught up since the run was told its partitions' ends. */
void rw_task_set_schemas_current(struct rw_task *task, bool is_current);
void rw_run_task_done(struct rw_run *run, struct rw_task *task);

/* False: nothing for now. The rows are valid until rw_run_release_rows(), the next call to make. */
bool rw_run_take_rows(struct rw_run *run, const struct rw_search_row **ret_rows, size_t *ret_n);
void rw_run_release_rows(struct rw_run *run);
void rw_run_position(const struct rw_run *run, struct rw_buf *out);

/* Ends it, and makes running tasks return soon. The first error stays. */
void rw_run_fail(struct rw_run *run, const struct rw_err *err);
/* For a run that has failed before it handed anything out: frees what it has found, and begins
 * again with the same partitions. False: not yet, tasks are out. */
bool rw_run_restart(struct rw_run *run);
/* Frees the read buffers of idle tasks, for a run that may wait for long. */
void rw_run_shrink(struct rw_run *run);
/* It follows, and has read all that it was told of. */
bool rw_run_is_waiting(const struct rw_run *run);
bool rw_run_is_over(const struct rw_run *run);
/* When it is over. NULL: it succeeded. */
const struct rw_err *rw_run_error(const struct rw_run *run);
/* When it is over. NULL: it has no groups to give. */
const struct rw_search_group *rw_run_groups(const struct rw_run *run, size_t *ret_n);

const struct rw_search_progress *rw_run_progress(struct rw_run *run);
/* What a subquery has not seen may be missing from the result, so the progress reports it too. */
void rw_run_add_doubts(struct rw_run *run, const struct rw_search_progress *of_subquery);
/* It goes on with the elapsed time and the doubts of the run that has waited for subqueries. */
void rw_run_replace(struct rw_run *run, const struct rw_run *earlier);
/* For rows that are handed out in its name. */
void rw_run_count_matches(struct rw_run *run, uint64_t n);
void rw_search_progress_add(struct rw_search_progress *sum, const struct rw_search_progress *more);
void rw_run_explain(struct rw_run *run, struct rw_buf *out);
