/*
 * Syncs a log in the background after every 64 MiB, whatever its durability. An open after a kill
 * checks and syncs all that was not synced, which could otherwise be a whole segment.
 *
 * Each sync has a thread of its own, so a program that writes little never has one.
 */
#include "lib/lib.h"

#include <signal.h>

int rollway_thread_spawn(pthread_t *ret_id, void *(*run)(void *), void *arg)
{
    /* The thread inherits this mask, so it never receives a signal meant for the program. */
    sigset_t all, before;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    const int error = pthread_create(ret_id, NULL, run, arg);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    return error ? RW_E_LIMIT : RW_OK;
}

static void *write_back_thread(void *arg)
{
    struct rollway_log *log = arg;
    /* A failed sync takes the log offline, which the next append reports. */
    (void)rollway_fail_code(log, rollway_flush_and_save(log), "flushing");
    log->write_back.state = ROLLWAY_WRITE_BACK_ENDED;
    return NULL;
}

void rollway_write_back_join(struct rollway_log *log)
{
    if (log->write_back.state != ROLLWAY_WRITE_BACK_NONE)
        pthread_join(log->write_back.thread, NULL);
    log->write_back.state = ROLLWAY_WRITE_BACK_NONE;
}

void rollway_write_back_count(struct rollway_log *log, size_t bytes)
{
    struct rollway_write_back *w = &log->write_back;
    w->bytes += bytes;
    if (w->bytes < ROLLWAY_UNSYNCED_BYTES || w->state == ROLLWAY_WRITE_BACK_RUNNING ||
        log->options.durability == ROLLWAY_DURABLE_EACH)
        return;
    rollway_write_back_join(log);
    w->bytes = 0;
    w->state = ROLLWAY_WRITE_BACK_RUNNING;
    if (rollway_thread_spawn(&w->thread, write_back_thread, log))
        w->state = ROLLWAY_WRITE_BACK_NONE; /* the next sync covers these bytes too */
}
