/* How a cursor of a read-only log waits for a writer in another process. */
#pragma once

#include "lib/lib.h"
#include "os/dir_watch.h"

struct rollway_waiter {
    struct rw_os_dir_watch watch;
    int64_t offset, since_us; /* it has waited for this offset since then; 0: not yet */
};

/* 1: the log ends above `offset`, or rollway_cuts() is no longer `cuts`. 0: the monotonic clock has
 * reached until_us. Or an error. */
RW_MUST int rollway_wait_for_writer(struct rollway_log *log, struct rollway_waiter *waiter,
                                    int64_t offset, unsigned cuts, int64_t until_us);
