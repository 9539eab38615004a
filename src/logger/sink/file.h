/* The file appender's state, for file.c and its settings (file_settings.c). */
#pragma once

#include "logger/sink/copytruncate.h"
#include "logger/sink/rotate.h"
#include "logger/sink/sink.h"
#include "os/zone.h"

enum rw_lg_sync { RW_LG_SYNC_NEVER, RW_LG_SYNC_INTERVAL, RW_LG_SYNC_ALWAYS };

struct rw_lg_file {
    struct rw_lg_sink sink;
    /* settings */
    char appender[RW_LG_NAME]; /* "": not a logger's, and what is written need not be lines */
    char path[RW_LG_PATH];
    char pattern[2 * RW_LG_PATH];  /* the path as it was set, if that has %p; else "" */
    struct rw_os_access access;    /* of new files; mode 0, owner -1: as the one before */
    int64_t size_max, interval_ms; /* 0: not by it */
    struct rw_lg_keep keep;
    enum rw_lg_sync sync;
    int64_t sync_ms;
    bool share, creates_dirs;
    bool is_local, is_dated; /* rotate.zone, rotate.name */
    /* the file */
    struct rw_os_append file;
    struct rw_os_append borrowed; /* until the first open: used if that is not allowed */
    bool forked;                  /* other processes have `borrowed` too */
    bool inherited;       /* `file` shares offset and lock with other processes: it is never cut */
    struct rw_lg_log log; /* where `path` leads; no folder: that can not be told */
    struct rw_os_access before;
    bool locked, dirty, folder_dirty;
    bool moved;     /* somebody else has moved or removed it */
    int64_t period; /* of the interval, in which it was begun */
    bool was_empty; /* so another writer may begin it, in a later period */
    struct rw_os_zone zone;
    uint64_t size_at_start; /* 0 once its last line is known to be complete */
    bool has_predecessor;   /* a sink of the same path, before a reload or fork */
    /* the write */
    int prepared;          /* what mark() came to, for the write that follows */
    unsigned repeated;     /* writes in a row that went into a file which was moved meanwhile */
    int64_t in_place_ns;   /* when the log was last known to have its name */
    int64_t look_again_ms; /* for a copy that is being made */
    int64_t read_ms;       /* when somebody may have read the log, if only a part of it */
    struct rw_lg_recent recent;
    struct rw_buf owed; /* what a copy lacks: written before all else */
    int lost_sync;      /* what the last sync of a file that is closed by now came to */
    int64_t synced_ms, tidied_ms, rotate_again_ms;
    struct rw_lg_tidy tidy;
};

int rw_lg_file_set(struct rw_lg_sink *s, struct rw_str key, struct rw_str value,
                   struct rw_err *ret_err);

/* The number of the rotation interval that contains this time; 0 without an interval. */
int64_t rw_lg_file_period(struct rw_lg_file *f, int64_t ms);

/* ---- file_open.c ---- */

void rw_lg_file_borrow(struct rw_lg_sink *s, const struct rw_lg_sink *from, bool forked);
RW_MUST int rw_lg_file_open(struct rw_lg_file *f);
void rw_lg_file_close(struct rw_lg_file *f);
/* Opens the log when there is need to, and locks it when it is shared; *ret_size is how long it is.
 * RW_E_AGAIN: somebody keeps the lock, or moves it again and again. */
RW_MUST int rw_lg_file_open_and_lock(struct rw_lg_file *f, uint64_t *ret_size);
void rw_lg_file_unlock(struct rw_lg_file *f);
/* The log's name leads to the open file, as far as that can be seen; and so does the path that was
 * set. */
bool rw_lg_file_in_place(struct rw_lg_file *f);
bool rw_lg_file_is_at_path(struct rw_lg_file *f);
