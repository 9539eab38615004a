/*
 * Runs a task of the share machine. A runner moves from shard to shard and belongs to the one it is
 * on. While it waits it holds nothing: a partition that closes wakes it, and it ends.
 */
#pragma once

#include "broker/cold/find_time.h"
#include "broker/coordinator/cell.h"
#include "broker/route/append.h"
#include "share/share.h"

/* So long a scan waits for records, and dead letters for a leader. Then the machine decides anew.
 */
enum { RW_SHARE_TASK_WAIT_US = 10000000 };

/* A task of another broker's machine. */
struct rw_share_guest {
    bool may_wait;
    void (*done)(struct rw_share_guest *g, const struct rw_share_task *t);
    struct rw_shard *shard; /* runner.c's */
};

struct rw_share_runner;
/* Runs on the shard of the task's partition, while that leads; again after each wake-up. */
typedef void rw_share_step(struct rw_share_runner *r, struct rw_partition *p);

struct rw_share_runner {
    struct rw_share_task *task;
    struct rw_shard *shard;
    rw_share_step *step;
    struct rw_waiter waiter;
    struct rw_timer timeout; /* ends the task without an error */
    int64_t wait_ends_us;    /* 0: it has not waited */
    struct rw_cell_ask report;
    struct rw_share_guest *guest; /* NULL: the task is of a cell of this broker */
    struct rw_msg way_back;       /* a guest's */
    bool may_wait;                /* a scan, for records */

    /* rw_share_runner_read() */
    struct rw_partition_job job;
    int (*read)(struct rw_share_runner *r, const struct rw_partition *p);
    struct rw_cold_view cold;
    int code;

    struct rw_buf found;         /* a scan's entries, or the batch of dead letters */
    int64_t below;               /* of a scan */
    struct rw_cold_search start; /* of a scan by time */
    int64_t unreadable_delays, first_unreadable; /* records that a scan met, and an offset */
    int32_t n_letters;
    struct rw_masks *masks; /* of their topic; may be NULL */
    struct rw_route_batch batch;
    struct rw_route_append append;
};

/* For the table of cell kinds. */
void rw_share_cell_configure(struct rw_machine *m, const struct rw_config *config);
void rw_share_run_task(struct rw_shard *s, struct rw_effect *take_effect);

/* guest->done() follows later on this shard, unless this fails. RW_E_NOMEM. */
RW_MUST int rw_share_run_guest(struct rw_shard *s, struct rw_share_task *take_task,
                               struct rw_share_guest *guest);
/* Has the leader of the task's partition run it. (remote_task.c) */
void rw_share_runner_delegate(struct rw_share_runner *r, int32_t broker);

/* Calls read() in a job, then `then`; NULL finishes the task.
 * If the log has to be opened first, or after RW_E_AGAIN, the first step runs again. */
void rw_share_runner_read(struct rw_share_runner *r, struct rw_partition *p,
                          int (*read)(struct rw_share_runner *r, const struct rw_partition *p),
                          rw_share_step *then);
/* The step runs again when the partition has more to read. After a while the task ends instead,
 * with nothing done. */
void rw_share_runner_wait(struct rw_share_runner *r, struct rw_partition *p);
/* Reports to the machine, and frees the runner. */
void rw_share_runner_finish(struct rw_share_runner *r, int code);

/* Counts and logs n records, if any, that were deleted before the group had finished them. */
void rw_share_report_expired(struct rw_shard *s, struct rw_str group, struct rw_share_id id,
                             int64_t n);

/* The first steps of the two kinds. */
rw_share_step rw_share_scan, rw_share_send_dead_letters;
