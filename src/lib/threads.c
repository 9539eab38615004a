/*
 * The library's threads: one flushes for ROLLWAY_DURABLE_INTERVAL, and one applies retention.
 * They are separate because retention waits for a running compaction, which
 * must not delay a flush.
 */
#include "lib/lib.h"

static void *flusher_thread(void *arg)
{
    struct rollway_log *log = arg;
    struct rw_sync *sync = log->env->sync;
    rollway_lock_append(log);
    while (!log->closing) {
        (void)sync->wait(sync, log->flusher.wake, log->append,
                         log->options.flush_interval_ms * 1000);
        if (log->closing)
            break;
        /* A failure takes the log offline, which the next append reports; a full disk leaves the
         * records in memory for the next round. */
        int rc = rollway_write_buffer(log);
        rollway_unlock_append(log);
        if (!rc)
            (void)rollway_fail_code(
                log, log->share ? rollway_flush_own(log) : rollway_flush_and_save(log), "flushing");
        rollway_lock_append(log);
    }
    rollway_unlock_append(log);
    return NULL;
}

static void *retainer_thread(void *arg)
{
    struct rollway_log *log = arg;
    struct rw_sync *sync = log->env->sync;
    for (bool closing = false; !closing;) {
        /* An I/O error takes the log offline. Any other failure is retried, finally by close. */
        const int rc = rollway_retain(log);
        rollway_lock_append(log);
        if (!log->closing && (rc || log->share || !rw_log_is_too_large(log->log, INT64_MAX)))
            (void)sync->wait(sync, log->retainer.wake, log->append,
                             log->options.retention_check_ms * 1000);
        closing = log->closing;
        rollway_unlock_append(log);
    }
    return NULL;
}

static int start_thread(struct rollway_log *log, struct rollway_thread *thread,
                        void *(*run)(void *))
{
    struct rw_sync *sync = log->env->sync;
    const int rc = sync->cond_new(sync, &thread->wake);
    if (rc)
        return rc;
    if (rollway_thread_spawn(&thread->id, run, log) == RW_OK)
        return RW_OK;
    sync->cond_free(sync, thread->wake);
    thread->wake = NULL;
    return RW_E_LIMIT;
}

int rollway_threads_start(struct rollway_log *log)
{
    int rc = RW_OK;
    if (log->options.durability == ROLLWAY_DURABLE_INTERVAL)
        rc = start_thread(log, &log->flusher, flusher_thread);
    if (!rc && log->options.retention_check_ms > 0)
        rc = start_thread(log, &log->retainer, retainer_thread);
    if (!rc)
        return RW_OK;
    rollway_threads_stop(log);
    return rollway_fail(log, rc, "cannot start a background thread");
}

static void stop_thread(struct rollway_log *log, struct rollway_thread *thread)
{
    struct rw_sync *sync = log->env->sync;
    if (!thread->wake)
        return;
    rollway_lock_append(log);
    log->closing = true;
    sync->broadcast(sync, thread->wake);
    rollway_unlock_append(log);
    pthread_join(thread->id, NULL);
    sync->cond_free(sync, thread->wake);
    thread->wake = NULL;
}

void rollway_threads_stop(struct rollway_log *log)
{
    stop_thread(log, &log->flusher); /* first, because its writes wake the other */
    stop_thread(log, &log->retainer);
}
