/*
 * Lets the writers of a shared log meet before a sync. Busy writers otherwise fall into two groups
 * that take turns, because the next sync begins while those of the last one are still on their way
 * back. So a sync waits for as many appends as the last one has seen, but at most half as long as
 * that one took. A lone writer never waits.
 */
#pragma once

#include "lib/lib.h"

struct rollway_cohort {
    struct rw_mutex *mutex;
    struct rw_cond *complete, *synced;
    uint64_t begun, ended; /* syncs */
    bool has_leader;       /* a thread waits for the others, or syncs */
    int waiting, expected; /* appends for the next sync */
    int64_t last_us;       /* that the last sync took */
};

/* rollway_cohort_deinit() is due also after a failure. */
RW_MUST int rollway_cohort_init(struct rollway_cohort *c, struct rw_sync *sync);
void rollway_cohort_deinit(struct rollway_cohort *c, struct rw_sync *sync);
/* Returns when the batch at `offset` is durable. Fails as rw_log_flush() does. */
RW_MUST int rollway_cohort_sync(struct rollway_cohort *c, struct rollway_log *writer,
                                int64_t offset);
