/*
 * Small logs (rw_run_partition.is_small) are searched in less time than it takes to hand a task to
 * a thread. So each is one piece without a survey, and a task takes the pieces of several. The
 * first is the task's partition, and the others are its "guests".
 */
#pragma once

#include "search/batches.h"
#include "search/run/run.h"

enum { RW_SMALL_GUESTS_MAX = 31 };

/* Gives a task the logs of its guests, in their order. */
struct rw_small_logs {
    /* Blocks. Sets *ret_log, and *ret_copy if that is NULL. False: the task ends here, and later
     * tasks get the remaining guests. */
    bool (*next)(struct rw_small_logs *logs, struct rw_log **ret_log, struct rw_log_copy *ret_copy);
};

/* The i-th of those that are still to be read. NULL: it has no more. */
const struct rw_run_partition *rw_task_guest(const struct rw_task *task, size_t i);
/* For the next rw_task_execute() only. `copy` stands in for its log, if that is NULL. */
void rw_task_set_small_logs(struct rw_task *task, struct rw_log_copy copy,
                            struct rw_small_logs *guests);
