/*
 * Rotated files of a file appender: their names, and what becomes of them.
 *
 * "app.log" becomes "app.log.20261123T014405.123Z" (UTC), in one rename. Numbers (app.log.1, .2
 * ...) would mean that each rotation renames every old file: a kill in the middle leaves a gap, two
 * processes get in each other's way, a file that is being compressed or read by a shipper changes
 * its name. Names with times sort by age, never change, and say what is in them: logrotate's
 * "dateext", log4j's filePattern with a date. rotated.h describes the names with only a date.
 */
#pragma once

#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>
#include "base/code.h"
#include "base/slice.h"
#include "os/append_file.h"

enum rw_lg_compress { RW_LG_COMPRESS_NONE, RW_LG_COMPRESS_GZIP, RW_LG_COMPRESS_ZSTD };

struct rw_lg_keep {
    int64_t count, total_bytes, age_ms; /* 0: without limit */
    enum rw_lg_compress compress;
};

enum { RW_LG_PATH = 512, RW_LG_STAMP = 20, RW_LG_DATE = 10 };

/* A log: its folder and its name there. */
struct rw_lg_log {
    struct rw_os_folder folder;
    char name[RW_OS_NAME];
};

/* Gives the log, of `size` bytes, its rotated name; the time is moved on when there is one of this
 * time, or a younger one, already. What is too much then is removed before, so that there are never
 * more files than `keep` allows. `date`, such as "2026-11-23", replaces the time in the name
 * unless it is NULL. */
RW_MUST int rw_lg_rotate(const struct rw_lg_log *log, const struct rw_lg_keep *keep, uint64_t size,
                         int64_t now_ms, const char *date);

/* Tidies up: removes what is too old or too much, and compresses; in a thread of its own with the
 * lowest priority, which ends when it is done. */
struct rw_lg_tidy {
    struct rw_lg_log log;
    struct rw_lg_keep keep;
    pthread_t thread;
    bool started;
    _Atomic bool running, stop, again;
};
void rw_lg_tidy_init(struct rw_lg_tidy *t, const struct rw_lg_keep *keep);
/* Removes, and starts the thread when there is something to compress; when it runs already, it goes
 * round once more. */
void rw_lg_tidy_start(struct rw_lg_tidy *t, const struct rw_lg_log *log, int64_t now_ms);
/* Waits for it; what is half compressed is left for the next time when `stop`. */
void rw_lg_tidy_end(struct rw_lg_tidy *t, bool stop);
/* What the thread does, for tests. */
RW_MUST int rw_lg_tidy_once(struct rw_lg_tidy *t);

/* compress.c: `from` into the file `to` of the folder and durable; its time, mode and owner are
 * kept. RW_E_CANCELED when *stop, or when `from` was removed meanwhile. `to` stays behind on
 * errors. */
RW_MUST int rw_lg_compress_file(struct rw_os_append *from, const struct rw_os_folder *folder,
                                const char *to, enum rw_lg_compress how, const _Atomic bool *stop);
/* The library for it is there, and loaded from now on: after chroot(2) it might not be found. */
bool rw_lg_compress_can(enum rw_lg_compress how);
/* The n bytes at offset `at` of a gzip file's contents. RW_E_CORRUPT: it ends before. */
RW_MUST int rw_lg_gunzip_at(const struct rw_os_append *f, uint64_t at, char *out, size_t n);
