/*
 * Tells a cursor whether its offset still means what it did. The file ".truncated-to" lists the
 * offset of each truncation twice, as a big-endian int64: once before it, and once after it and
 * before the next append. The second entry is for a reader that has read on in between.
 *
 * Only open handles read the file, so it is never synced. A read-only handle also keeps it open and
 * compares its inode, which shows that the directory was replaced.
 */
#pragma once

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>
#include "env/vfs.h"

struct rollway_log;

struct rollway_history {
    /* The entries in the file, and above them how often the directory was replaced. */
    _Atomic uint64_t version;
    /* Read-only, with `append`. While a file is open, no other one gets its id. */
    struct rw_file *anchor;
    uint64_t anchor_id;
    bool has_file; /* otherwise the anchor is the directory */
};

enum rollway_change { ROLLWAY_UNCHANGED, ROLLWAY_TRUNCATED, ROLLWAY_REPLACED };

/* For a writer that opens. It ends the truncation of a predecessor that was killed. */
RW_MUST int rollway_history_open(struct rollway_log *log);
/* The writer calls these around a truncation. */
RW_MUST int rollway_history_begin(struct rollway_log *log, int64_t offset);
RW_MUST int rollway_history_end(struct rollway_log *log);

/* Read-only, with `append`. Both return an enum rollway_change since the last update, or an error.
 */
RW_MUST int rollway_history_check(const struct rollway_log *log);
RW_MUST int rollway_history_update(struct rollway_log *log);

static inline bool rollway_history_is_truncating(uint64_t version)
{
    return version % 2 == 1;
}

/* The lowest offset to which the log was truncated between two versions. INT64_MAX: it was not.
 * -1: it was replaced. */
RW_MUST int rollway_history_lowest(const struct rollway_log *log, uint64_t from, uint64_t to,
                                   int64_t *ret_offset);
