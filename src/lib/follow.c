/*
 * A read-only handle beside its writer: refreshing and waiting. While the directory is unchanged,
 * the cost of a refresh does not depend on the number of segments.
 *
 * Invariant: between calls, the handle has no file of a segment open. The program may not call
 * again for hours, and an open file would keep a deleted segment on the disk.
 */
#include "lib/follow.h"

#include <string.h>

#include "base/order.h"
#include "lib/record_index.h"
#include "log/follow/refresh.h"

enum {
    POLL_US = 10 * 1000,   /* polling takes in a busy writer's records in groups */
    IDLE_US = 200 * 1000,  /* after that long without a record, a cursor watches the directory */
    WATCH_US = 250 * 1000, /* and still polls this often, for a writer on another host */
    /* Upper bounds of a file system's timestamp resolution, with and without fractions. */
    FINE_TICK_US = 50 * 1000,
    COARSE_TICK_US = 2100 * 1000,
    REFRESH_TRIES = 100
};

int rollway_start_reading(struct rollway_log *log)
{
    int rc = log->options.read_only ? rollway_history_update(log) : rollway_history_open(log);
    if (rc >= 0)
        rc = rollway_record_index_new(log);
    return rollway_fail_code(log, rc, log->dir);
}

static int reload_checkpoints(struct rollway_log *log)
{
    const int rc = rw_inventory_refresh(&log->inventory, RW_ITEM_BIT(RW_ITEM_STARTS) |
                                                             RW_ITEM_BIT(RW_ITEM_RECOVERY_POINTS));
    const struct rw_log_facts facts =
        rw_inventory_find(&log->inventory, strrchr(log->dir, '/') + 1);
    if (log->inventory.checkpoints[RW_CHECKPOINT_RECOVERY_POINT].n > 0) /* it has changed */
        log->saved_point = facts.recovery_point;
    rw_inventory_deinit(&log->inventory);
    if (facts.start >= 0)
        log->saved_start = facts.start;
    return rc;
}

/* Two changes within one tick leave the same modification time. So a listing stays valid only if
 * it was made at least a tick after that time was first seen. False: the caller must list. */
static bool has_same_files(struct rollway_log *log)
{
    struct rollway_listed *listed = &log->listed;
    struct rw_stat st = {0};
    const int rc = log->env->vfs->ops->stat(log->env->vfs, log->dir, &st);
    const int64_t now = rw_mono_us(log->env->clock);
    if (rc || st.id != listed->id || st.mtime_ms != listed->mtime_ms)
        *listed = (struct rollway_listed){st.id, st.mtime_ms,         now,
                                          false, listed->must_reopen, listed->is_replaced};
    if (listed->is_valid)
        return true;
    listed->is_valid = now - listed->seen_us > (st.mtime_ms % 1000 ? FINE_TICK_US : COARSE_TICK_US);
    return false;
}

/* The history is read before the segments, so that no truncation falls between the two unseen. */
static int follow_history(struct rollway_log *log)
{
    struct rw_log_open_args unused = {0};
    const int change = rollway_history_update(log);
    if (change <= ROLLWAY_UNCHANGED)
        return change;
    log->listed = (struct rollway_listed){
        .must_reopen = true, .is_replaced = log->listed.is_replaced || change == ROLLWAY_REPLACED};
    return change == ROLLWAY_REPLACED ? rollway_load_state(log, &unused) : RW_OK;
}

static int follow_writer(struct rollway_log *log)
{
    const unsigned rewinds = rw_log_rewinds(log->log);
    int rc = follow_history(log);
    const bool is_same = has_same_files(log);
    /* Checkpoints are replaced by a rename, but a partition has them in another directory. */
    if (!rc && (!is_same || log->is_partition))
        rc = reload_checkpoints(log);
    if (!rc)
        rc = rw_log_follow(log->log,
                           &(struct rw_refresh_args){.start = log->saved_start,
                                                     .synced = log->saved_point,
                                                     .has_same_files = is_same,
                                                     .must_reopen = log->listed.must_reopen,
                                                     .keeps_start = !log->is_partition &&
                                                                    !log->listed.is_replaced});
    if (log->listed.must_reopen || rw_log_rewinds(log->log) != rewinds)
        atomic_fetch_add(&log->cuts, 2);
    if (rc)
        log->listed.is_valid = false;
    else
        log->listed.must_reopen = log->listed.is_replaced = false;
    return rc;
}

static void close_files(struct rollway_log *log)
{
    if (!log->keeps_files)
        rw_log_close_files(log->log);
}

int rollway_refresh(struct rollway_log *log)
{
    int rc, tries = 0;
    rollway_lock_append(log);
    /* The writer may delete a segment just before it is opened. */
    do
        rc = follow_writer(log);
    while (rc == RW_E_NOT_FOUND && ++tries < REFRESH_TRIES);
    close_files(log);
    rollway_unlock_append(log);
    return rollway_fail_code(log, rc, "refresh");
}

int rollway_end_reading(struct rollway_log *log)
{
    if (!log->options.read_only)
        return RW_OK;
    rollway_lock_append(log);
    close_files(log);
    const int change = rollway_history_check(log);
    /* Files that are kept open outlast their directory too. */
    const bool is_current =
        (change == ROLLWAY_UNCHANGED || (change == RW_E_NOT_FOUND && log->keeps_files)) &&
        !log->listed.must_reopen && !rw_log_is_stale(log->log);
    rollway_unlock_append(log);
    return is_current ? RW_OK : rollway_refresh(log);
}

int rollway_log_refresh(struct rollway_log *log)
{
    if (!log)
        return rollway_fail_null(NULL);
    return log->options.read_only ? rollway_refresh(log) : RW_OK;
}

static void sleep_for(struct rollway_log *log, int64_t us)
{
    struct rw_sync *sync = log->env->sync;
    rollway_lock_append(log);
    (void)sync->wait(sync, log->grown, log->append, us);
    rollway_unlock_append(log);
}

void rollway_pause(struct rollway_log *log)
{
    sleep_for(log, 1000);
}

int rollway_wait_for_writer(struct rollway_log *log, struct rollway_waiter *waiter, int64_t offset,
                            unsigned cuts, int64_t until_us)
{
    int64_t now = rw_mono_us(log->env->clock);
    if (waiter->offset != offset || !waiter->since_us) {
        waiter->offset = offset;
        waiter->since_us = now;
    }
    for (bool was_woken = false;; now = rw_mono_us(log->env->clock)) {
        /* It is armed before the refresh, so that no append falls between the two. After a change
         * that brought no record, such as a compaction, one poll limits the rate. */
        const bool watches = !was_woken && now < until_us && now - waiter->since_us >= IDLE_US &&
                             rw_os_dir_watch_arm(&waiter->watch, log->dir);
        const int rc = rollway_refresh(log);
        const bool has_more = rw_log_end(log->log) > offset || atomic_load(&log->cuts) != cuts;
        if (rc || has_more || now >= until_us)
            return rc ? rc : has_more;
        const int64_t us = rw_min(until_us - now, watches ? WATCH_US : POLL_US);
        if (watches)
            rw_os_dir_watch_wait(&waiter->watch, (int)((us + 999) / 1000));
        else
            sleep_for(log, us);
        was_woken = watches && !waiter->watch.is_armed;
    }
}
