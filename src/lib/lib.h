/*
 * What the files of librollway share: the handle behind include/rollway/log.h.
 *
 * Lock order: `append` (who may write: appenders, truncate, retain) before the mutex inside rw_log.
 * Nobody holds `append` across a sync, so that appenders share one fdatasync (rw_log_flush).
 */
#pragma once

#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include "base/list.h"
#include "batch/batch.h"
#include "batch/plain.h"
#include "env/env.h"
#include "lib/history.h"
#include "lib/identity.h"
#include "lib/request.h"
#include "log/datadir/inventory.h"
#include "log/log.h"
#include "log/format/path.h"
#include "rollway/log.h"

/* One name for an internal code and its public twin: the numbers are the same. */
_Static_assert(
    ROLLWAY_E_NOMEM == (int)RW_E_NOMEM && ROLLWAY_E_INVAL == (int)RW_E_INVAL &&
        ROLLWAY_E_CORRUPT == (int)RW_E_CORRUPT && ROLLWAY_E_TOO_BIG == (int)RW_E_TOO_BIG &&
        ROLLWAY_E_UNSUPPORTED == (int)RW_E_UNSUPPORTED && ROLLWAY_E_RANGE == (int)RW_E_RANGE &&
        ROLLWAY_E_NOT_FOUND == (int)RW_E_NOT_FOUND && ROLLWAY_E_LOCKED == (int)RW_E_LOCKED &&
        ROLLWAY_E_FULL == (int)RW_E_FULL && ROLLWAY_E_IO == (int)RW_E_IO &&
        ROLLWAY_E_OFFLINE == (int)RW_E_OFFLINE && ROLLWAY_E_PERM == (int)RW_E_PERM &&
        ROLLWAY_E_LIMIT == (int)RW_E_LIMIT && ROLLWAY_E_TIMEOUT == (int)RW_E_TIMEOUT &&
        ROLLWAY_E_CLOSED == (int)RW_E_CLOSED && ROLLWAY_E_SEQUENCE == (int)RW_E_SEQUENCE &&
        ROLLWAY_E_FENCED == (int)RW_E_FENCED && ROLLWAY_E_TIMESTAMP == (int)RW_E_TIMESTAMP &&
        ROLLWAY_E_RECORD == (int)RW_E_RECORD,
    "public and internal codes");

struct rollway_thread {
    pthread_t id;
    struct rw_cond *wake; /* with `append`; NULL: the thread does not run */
};

enum { ROLLWAY_UNSYNCED_BYTES = 64 << 20 };

enum rollway_write_back_state {
    ROLLWAY_WRITE_BACK_NONE,
    ROLLWAY_WRITE_BACK_RUNNING,
    ROLLWAY_WRITE_BACK_ENDED /* and not joined yet */
};

/* write_back.c. With `append`, except that the thread sets its last state. */
struct rollway_write_back {
    uint64_t bytes; /* appended since the last thread began */
    pthread_t thread;
    _Atomic(enum rollway_write_back_state) state;
};

/* The directory as a read-only log last listed it (follow.c). */
struct rollway_listed {
    uint64_t id;
    int64_t mtime_ms, seen_us;
    bool is_valid;
    bool must_reopen; /* the history has changed since the segments were opened */
    bool is_replaced; /* and it is that of another log */
};

/* The generations that a handle's readers know (fence.c). With `append`. */
struct rollway_fence {
    uint64_t at_open; /* for readers that are not listed */
    struct rollway_fetch *fetches;
    size_t n, cap;
    struct rollway_identity identity;
};

/* What a shared handle has beside the state of a read-only one. It is the beginning of a client
 * (share_client.c), which the files before that one reach only through `call`. */
struct rollway_share {
    /* Has the host carry out the request. ret_value may be NULL. */
    int (*call)(struct rollway_log *log, struct rollway_request *request, struct rw_slice batch,
                int64_t *ret_value);
    atomic_bool has_unsynced; /* it has appended without a sync since its last flush */
    _Atomic int64_t durable;  /* as of the last reply */
    uint64_t cut_bytes;
    uint32_t process; /* that opened it */
    struct rollway_log *handle;
};

struct rollway_log {
    const struct rw_env *env;
    struct rw_log *log;
    char *dir; /* where it really is; from find_place() on */
    /* where lock, checkpoints and clean mark lie: dir, or the data directory above it */
    char *home;
    bool is_partition;                  /* of the data directory `home` */
    struct rollway_log_options options; /* defaults filled in */
    struct rw_log_config config;
    struct rollway_share *share; /* NULL unless options.shared; options.read_only is then set */
    struct rw_file *lock;        /* of a log of its own */
    uint64_t locked_id;          /* of its directory */
    struct rw_log_dir *parent;   /* of a partition that is open for writing */
    struct rw_mutex *compact;    /* held for a whole compaction; taken before `append` */
    struct rw_mutex *append;
    struct rw_cond *grown; /* with `append`: the end moved */
    atomic_uint waiters;   /* cursors that wait for it */
    /* Truncations begun and ended: odd while one is under way. Read-only: those of the writer that
     * were noticed, twice. */
    atomic_uint cuts;
    struct rw_builder builder;
    struct rw_record_header *headers; /* scratch of the appender */
    size_t headers_cap;
    /* What the checkpoints of a log of its own say, durably; -1: not known. Read-only: what
     * was last read from them. */
    int64_t saved_point, saved_start;
    /* Of a tiered partition when it was opened: the records between the two are in the bucket. */
    int64_t cold_start, local_start;
    /* Of a partition: the broker's journal has its batches up to here, and would put them back. */
    int64_t journal_end;
    /* Of `home`. It is emptied after each use, since it may list 100,000 other partitions. */
    struct rw_inventory inventory;
    struct rollway_listed listed;
    struct rollway_history history;
    struct rollway_record_index *records;
    bool keeps_files; /* read-only: they stay open between calls, and so outlast a deletion */
    struct rollway_fence fence;
    int64_t unflushed; /* records since the last flush (COUNT) */
    bool buffering;    /* the builder holds records that are not in the file yet: so many as ... */
    struct rw_plain open; /* ... this counts, which runs ahead of the builder (append.c) */
    int64_t epoch;        /* leader epoch of new batches */
    struct rollway_thread flusher, retainer;
    struct rollway_write_back write_back;
    atomic_int retained;   /* segments deleted that rollway_log_retain() has not reported */
    bool closing;          /* with `append` */
    struct rw_link writer; /* in the list of this process's handles that hold a lock */
    bool is_inherited;     /* by fork(), and so without its lock; with `append` */
};

/* For a request of a shared handle that carries no batch. */
RW_MUST static inline int rollway_forward(struct rollway_log *log, struct rollway_request *request,
                                          int64_t *ret_value)
{
    return log->share->call(log, request, (struct rw_slice){0}, ret_value);
}

/* ---- errors (error.c) ---- */

/* Remembers words for rollway_log_error() on this thread and returns code. log may be NULL. */
int rollway_fail(const struct rollway_log *log, int code, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* The same with the words of the code and of the last failed system call. Passes RW_OK through. */
int rollway_fail_code(const struct rollway_log *log, int code, const char *what);
/* RW_E_INVAL for a call without what it works on or where it should put the answer. log may be
 * NULL. */
int rollway_fail_null(const struct rollway_log *log);

/* ---- beside the segments (state.c) ---- */

/* Does `dir` name a partition of a data directory? *ret_path is then its absolute path there, also
 * if that is a link: a partition that was moved to another disk has the name, the lock and the
 * checkpoints of its link. */
bool rollway_find_partition(const struct rw_env *env, const char *dir, struct rw_path *ret_path);
/* Finds out what log->dir is and fills in dir, home and is_partition. INVAL: no log, but a data
 * directory. NOT_FOUND: nothing, and it must exist. */
RW_MUST int rollway_find_place(struct rollway_log *log);
/* What the last owner left: recovery point, start offset, whether it closed cleanly. Removes the
 * mark of a clean close. */
RW_MUST int rollway_load_state(struct rollway_log *log, struct rw_log_open_args *args);
/* Writes recovery point (not above `below`) and start offset, where they changed. Always durably: a
 * power cut must not leave less of an older one, or what was trimmed would come back, and damage be
 * cut off. */
RW_MUST int rollway_save_state(struct rollway_log *log, int64_t below);
/* Keeps the scan after a crash short. Call it after appends and flushes. `append` is held. */
void rollway_save_progress(struct rollway_log *log);
/* rw_log_flush() and then that. It takes `append`. */
RW_MUST int rollway_flush_and_save(struct rollway_log *log);
/* After everything was closed cleanly. */
RW_MUST int rollway_save_mark(struct rollway_log *log, int64_t end);

/* ---- write_back.c ---- */

/* The thread blocks all signals. RW_E_LIMIT. */
RW_MUST int rollway_thread_spawn(pthread_t *ret_id, void *(*run)(void *), void *arg);
/* After an append of so many bytes. `append` is held. */
void rollway_write_back_count(struct rollway_log *log, size_t bytes);
/* Waits for a running sync, which takes `append`. Nobody may append meanwhile. */
void rollway_write_back_join(struct rollway_log *log);

/* ---- follow.c ---- */

/* Damage that a read-only log sees may be the writer of another process in the middle of something,
 * also when no truncation was heard of: what he takes back and writes again the same is none. It is
 * looked at so many times more, a millisecond apart, before it is believed. */
enum { ROLLWAY_DOUBTS_MAX = 5 };
/* Prepares what cursors need. It comes after the lock, and before the segments are opened. */
RW_MUST int rollway_start_reading(struct rollway_log *log);
void rollway_pause(struct rollway_log *log);
/* Read-only: takes in what the writer did, and what he says about the start. Takes `append`. */
RW_MUST int rollway_refresh(struct rollway_log *log);
/* A call that has read segments ends with this. A read-only handle closes them, and refreshes if
 * the writer has truncated or replaced any. Takes `append`. */
RW_MUST int rollway_end_reading(struct rollway_log *log);

/* Keeps the offsets of a shared handle current, as those of any writer are. If that fails they are
 * the last known ones, and the next read reports the failure. */
static inline void rollway_look_if_shared(const struct rollway_log *log)
{
    if (log->share)
        (void)!rollway_refresh(log->share->handle);
}

/* ---- lock.c ---- */

/* Becomes the only writer: of the log, or of the data directory that it is a partition of. */
RW_MUST int rollway_lock(struct rollway_log *log, int64_t timeout_ms);
/* Undoes that for a handle that was inherited by fork(), whose data directory stays open. */
void rollway_unlock_inherited(struct rollway_log *log);
/* Whether log->dir still names the directory that this writer has locked. */
bool rollway_is_locked_directory(const struct rollway_log *log);
/* Locks another file, and waits for it up to timeout_ms. */
RW_MUST int rollway_lock_file(struct rollway_log *log, struct rw_file *file, int64_t timeout_ms);
/* clean: leaves the mark of a data directory. */
void rollway_unlock(struct rollway_log *log, bool clean);

/* ---- handle.c ---- */

/* Takes the options and finds the directory. A failure's words are for the NULL log. */
RW_MUST int rollway_handle_new(const char *dir, const struct rollway_log_options *options,
                               struct rollway_log **ret_log);
/* Takes the lock and recovers the log. */
RW_MUST int rollway_handle_load(struct rollway_log *log);
/* The limits that this handle's options set. */
struct rollway_limits rollway_limits_of(const struct rollway_log *log);
/* Lets them apply to what a writer does next. `append` is held. */
void rollway_limits_apply(struct rollway_log *log, const struct rollway_limits *limits);
/* INVAL for NULL, PERM for a read-only log, LOCKED for a shared one that was inherited. */
RW_MUST int rollway_check_writable(struct rollway_log *log);
/* Closes and frees it after a failure, whose words go to the NULL log. Returns code. */
int rollway_handle_abandon(struct rollway_log *log, int code);
/* log->log is closed already. */
void rollway_handle_free(struct rollway_log *log);
/* Takes the lock for a handle that was inherited by fork(). `append` is held. */
RW_MUST int rollway_lock_inherited(struct rollway_log *log);

/* ---- append.c ---- */

static inline void rollway_lock_append(struct rollway_log *log)
{
    log->env->sync->lock(log->env->sync, log->append);
}
static inline void rollway_unlock_append(struct rollway_log *log)
{
    log->env->sync->unlock(log->env->sync, log->append);
}
static inline void rollway_lock_compact(struct rollway_log *log)
{
    log->env->sync->lock(log->env->sync, log->compact);
}
static inline void rollway_unlock_compact(struct rollway_log *log)
{
    log->env->sync->unlock(log->env->sync, log->compact);
}
/* Writes the records that were gathered in memory. Every change of the files begins with this.
 * `append` is held. */
RW_MUST int rollway_write_buffer(struct rollway_log *log);
/* One batch, without a sync. `built`: its header, if this library made it; else it is validated.
 * `append` is held. */
RW_MUST int rollway_append_bytes(struct rollway_log *log, uint8_t *p, size_t n,
                                 const struct rw_batch *built, struct rw_append_info *ret_info);
/* A shared handle's flush, which has nothing to do if its own records are durable. */
RW_MUST int rollway_flush_own(struct rollway_log *log);
/* What a reader of this handle must see first: read-only, what the writer did; else what is
 * gathered. */
RW_MUST int rollway_catch_up(struct rollway_log *log);
/* The end, with the records that were gathered in memory. `append` is held. */
static inline int64_t rollway_end(const struct rollway_log *log)
{
    return rw_log_end(log->log) + (log->buffering ? (int64_t)log->open.offset_delta : 0);
}

/* ---- manage.c ---- */

/* How often the log was truncated; waits while it is. What was read before it changed may be gone,
 * and what looked damaged may have been cut while it was looked at. */
unsigned rollway_cuts(struct rollway_log *log);

/* ---- reserve.c ---- */

/* Allocates as much of the reserve as fits. */
void rollway_reserve_fill(const struct rollway_log *log);
/* After RW_E_FULL. If it returns true, the caller retries and then fills the reserve again. */
bool rollway_reserve_release(const struct rollway_log *log);

/* ---- fence.c ---- */

/* How long a call waits for the lock of a reader's file, of the identity, or of the generation. */
enum { ROLLWAY_FILE_LOCK_MS = 60000 };
/* Notes the identity and the generation of the log that the handle is about to read. */
RW_MUST int rollway_fence_open(struct rollway_log *log);
void rollway_fence_close(struct rollway_log *log);
/* A truncation holds this lock from before it lowers the readers' offsets until the records are
 * gone. The caller closes what it finds in *ret_lock, also after a failure. */
RW_MUST int rollway_fence_lock(struct rollway_log *log, struct rw_file **ret_lock);
RW_MUST int rollway_fence_generation(const struct rollway_log *log, uint64_t *ret_generation);
/* Begins a new generation. Only the writer calls it. */
RW_MUST int rollway_fence_raise(const struct rollway_log *log);
/* Set and get the generation in which a reader may commit. Both take `append`. */
RW_MUST int rollway_fence_lift(struct rollway_log *log, const char *reader, uint64_t generation);
uint64_t rollway_fence_known(struct rollway_log *log, const char *reader);

/* ---- readers.c ---- */

/* The lowest committed offset of all named readers; 0 if there is none. */
RW_MUST int rollway_committed_by_all(struct rollway_log *log, int64_t *ret_offset);
/* Fences all readers and moves committed offsets above `end` back to it, before those offsets are
 * assigned again. */
RW_MUST int rollway_rewind_readers(struct rollway_log *log, int64_t end);
/* For a writer that opens: rewinds if a committed offset is above the end of the log, and gives the
 * log its identity. */
RW_MUST int rollway_recover_readers(struct rollway_log *log);

/* ---- retention.c ---- */

/* Applies a writer's limits, and adds the segments that it deletes to *deleted. */
RW_MUST int rollway_retain_within(struct rollway_log *log, const struct rollway_limits *limits,
                                  atomic_int *deleted);
/* Applies the handle's own limits, and counts the segments in log->retained. */
RW_MUST int rollway_retain(struct rollway_log *log);

/* ---- threads.c ---- */

/* Starts the threads that the options ask for: all or none. */
RW_MUST int rollway_threads_start(struct rollway_log *log);
void rollway_threads_stop(struct rollway_log *log);

/* ---- unshared.c ---- */

/* Open and close a handle without options.shared. The first takes a new handle, and frees it if it
 * fails. */
RW_MUST int rollway_unshared_open(struct rollway_log *log);
RW_MUST int rollway_unshared_close(struct rollway_log *log);
