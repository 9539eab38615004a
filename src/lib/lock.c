/*
 * The writer's lock.
 *
 * A lock belongs to an open file description, which fork() shares with the child. A pool worker
 * would therefore keep the log locked after the writer's death. So the process keeps a list of its
 * writers, and a child closes their lock files at once. Lock files are opened and closed only under
 * the list's mutex, which fork() takes too.
 */
#include "lib/lib.h"

#include <string.h>
#include <time.h>

#include "lib/parent_only.h"
#include "log/format/checkpoint.h"
#include "log/datadir/dir.h"
#include "os/inherited.h"

static pthread_mutex_t writers_mutex = PTHREAD_MUTEX_INITIALIZER;
static struct rw_link writers = {&writers, &writers};
static bool is_watching_forks;

static void lock_writers(void)
{
    pthread_mutex_lock(&writers_mutex);
}

static void unlock_writers(void)
{
    pthread_mutex_unlock(&writers_mutex);
}

/* In this order, because a writer opens its lock file with the list's mutex held. */
static void before_fork(void)
{
    lock_writers();
    rollway_parent_only_lock();
}

static void after_fork_in_parent(void)
{
    rollway_parent_only_unlock();
    unlock_writers();
}

static void drop_locks_in_child(void)
{
    struct rw_link *it;
    rollway_parent_only_drop();
    while ((it = rw_list_pop(&writers))) {
        struct rollway_log *log = RW_CONTAINER(it, struct rollway_log, writer);
        rw_os_file_drop_inherited(log->lock ? log->lock : rw_log_dir_lock_file(log->parent));
        log->is_inherited = true;
        log->flusher.wake = log->retainer.wake = NULL; /* threads are not inherited either */
        log->write_back.state = ROLLWAY_WRITE_BACK_NONE;
    }
    unlock_writers();
}

static void watch_forks(void)
{
    is_watching_forks = pthread_atfork(before_fork, after_fork_in_parent, drop_locks_in_child) == 0;
}

static bool is_locked_by_this_process(const char *home)
{
    RW_LIST_EACH (it, &writers)
        if (strcmp(RW_CONTAINER(it, struct rollway_log, writer)->home, home) == 0)
            return true;
    return false;
}

static void close_lock_file(struct rollway_log *log)
{
    rw_file_close(log->lock);
    log->lock = NULL;
}

/* 0: there is no such directory. */
static uint64_t directory_id(const struct rollway_log *log)
{
    struct rw_stat st;
    return log->env->vfs->ops->stat(log->env->vfs, log->home, &st) ? 0 : st.id;
}

bool rollway_is_locked_directory(const struct rollway_log *log)
{
    return directory_id(log) == log->locked_id;
}

static int open_lock_file(struct rollway_log *log)
{
    close_lock_file(log); /* an inherited one */
    log->locked_id = directory_id(log);
    const int rc = rw_file_lock_in(log->env, log->home, RW_LOCK_NAME, &log->lock);
    if (rc)
        close_lock_file(log);
    if (rc == RW_E_LOCKED)
        return rollway_fail(log, rc,
                            "%s is locked: another process writes this log; several can write it "
                            "if all set the option shared",
                            log->home);
    return rollway_fail_code(log, rc, log->home);
}

static int open_data_dir(struct rollway_log *log)
{
    struct rw_err err = {0};
    const int rc = rw_log_dir_open(log->env, log->home, NULL, &log->parent, &err);
    return rc ? rollway_fail(log, rc, "%s", err.text) : RW_OK;
}

static int try_lock(struct rollway_log *log)
{
    lock_writers();
    int rc = log->is_partition && !log->parent ? open_data_dir(log) : open_lock_file(log);
    if (!rc)
        rw_list_push(&writers, &log->writer);
    else if (rc == RW_E_LOCKED && is_locked_by_this_process(log->home))
        rc = rollway_fail(log, rc,
                          "%s is locked: this process already has it open for writing; share that "
                          "handle, close it, or open the log read-only",
                          log->home);
    unlock_writers();
    return rc;
}

/* Linux has no timed wait for a file lock. The pause is constant, because a backoff would favour
 * newcomers over those that have waited longest. False: the time is up. */
static bool pause_for_lock(const struct rollway_log *log, int64_t since_us, int64_t timeout_ms)
{
    static const struct timespec pause = {.tv_nsec = 5000000};
    if (timeout_ms >= 0 && (rw_mono_us(log->env->clock) - since_us) / 1000 >= timeout_ms)
        return false;
    nanosleep(&pause, NULL);
    return true;
}

int rollway_lock(struct rollway_log *log, int64_t timeout_ms)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, watch_forks);
    if (!is_watching_forks)
        return rollway_fail(log, RW_E_NOMEM, "out of memory");
    const int64_t since_us = rw_mono_us(log->env->clock);
    int rc = try_lock(log);
    while (rc == RW_E_LOCKED && pause_for_lock(log, since_us, timeout_ms)) {
        (void)rollway_fail(log, RW_OK, "%s", "");
        rc = try_lock(log);
    }
    return rc;
}

int rollway_lock_file(struct rollway_log *log, struct rw_file *file, int64_t timeout_ms)
{
    const int64_t since_us = rw_mono_us(log->env->clock);
    int rc = file->ops->lock(file);
    while (rc == RW_E_LOCKED && pause_for_lock(log, since_us, timeout_ms))
        rc = file->ops->lock(file);
    return rc;
}

void rollway_unlock_inherited(struct rollway_log *log)
{
    lock_writers();
    rw_list_remove(&log->writer);
    close_lock_file(log);
    unlock_writers();
}

void rollway_unlock(struct rollway_log *log, bool clean)
{
    if (!log->lock && !log->parent)
        return;
    lock_writers();
    rw_list_remove(&log->writer);
    /* The other partitions are as clean as they were. */
    rw_log_dir_close(log->parent, clean && log->parent && rw_log_dir_was_clean(log->parent));
    log->parent = NULL;
    close_lock_file(log);
    unlock_writers();
}
