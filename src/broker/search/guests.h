/*
 * The further partitions of a task that reads several small logs (search/run/small.h). A guest
 * gets no errand of its own, and is never waited for: one that cannot be read at once is left to a
 * later task, as whose first partition it gets the usual treatment.
 */
#pragma once

#include "broker/partition/small_log.h"
#include "search/run/small.h"

struct rw_search_guest {
    struct rw_partition *partition; /* held */
    struct rw_log *log;             /* NULL: it is closed */
    struct rw_small_log closed;
};

/* Zero-initialise. */
struct rw_search_guests {
    struct rw_small_logs logs; /* for rw_task_execute_small() */
    struct rw_search_guest at[RW_SMALL_GUESTS_MAX];
    size_t n, next;
    struct rw_buf batches; /* of the closed log that was read last */
};

/* On the owner's shard, before and after the job. */
void rw_search_guests_hold(struct rw_search_guests *g, struct rw_shard *owner,
                           const struct rw_task *task);
void rw_search_guests_release(struct rw_search_guests *g);
/* In the job. The copy is valid until the next one is read. False: the log has to be opened. */
bool rw_search_guests_copy(struct rw_search_guests *g, const struct rw_partition *p,
                           const struct rw_small_log *closed, struct rw_log_copy *ret_copy);
