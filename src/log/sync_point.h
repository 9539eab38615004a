/*
 * The sync point tells recovery and readers how far an embedded log was synced. Its writer has no
 * thread for checkpoints, so it overwrites this small file after each sync of the active segment.
 *
 * The file is not synced: a power failure can leave an older point or none, but never one that is
 * too high. Other programs may truncate the log and ignore the file, so a point is valid only while
 * the batch that it names is in its place. The format is in docs/formats/directory.md.
 */
#pragma once

#include "log/log.h"

#define RW_SYNC_POINT_NAME ".sync-point"

struct rw_sync_point {
    int64_t offset;             /* everything below it was synced */
    int64_t base;               /* of the segment with the batch that ends at that offset */
    uint32_t last_at, last_end; /* positions of that batch */
    uint32_t last_crc;
};

/* [W] Makes every later flush store a point. A clean close removes the file, so the caller must
 * checkpoint the recovery point before it. */
RW_MUST int rw_sync_point_enable(struct rw_log *log);
/* Raises *synced to the stored point, if that is valid. */
RW_MUST int rw_sync_point_load(const struct rw_log *log, int64_t *synced);

/* These need the flush token, and do nothing unless sync points are enabled. */
void rw_sync_point_store(struct rw_log *log, const struct rw_sync_point *point);
/* Durably, before a truncation. */
RW_MUST int rw_sync_point_clear(struct rw_log *log);
RW_MUST int rw_sync_point_remove(struct rw_log *log);
