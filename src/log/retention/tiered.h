/* What cold storage asks of a log. The log itself knows nothing of a bucket: its start is the local
 * start. [W], [R]: log.h */
#pragma once

#include "base/buf.h"
#include "log/log.h"
#include "log/format/manifest.h"

struct rw_producers;

/* A sealed segment is due when its newest record is so old, or so many bytes follow it. -1: not
 * for that reason. */
struct rw_log_lag {
    int64_t ms, bytes;
};

/* What lies at and above an offset. */
struct rw_log_backlog {
    int64_t due_below;    /* the segments below are sealed, due, and lie below `below` */
    int64_t first_end;    /* of the first segment; INT64_MAX: that is not sealed */
    int64_t first_due_ms; /* when that is due, unless the log grows; 0: it is */
    uint64_t bytes;       /* about */
};

/* [W] */
void rw_log_backlog(struct rw_log *log, int64_t from, int64_t below, struct rw_log_lag lag,
                    int64_t now_ms, struct rw_log_backlog *ret_backlog);

struct rw_log_drop {
    int64_t below;                 /* the bucket has all that lies below */
    int64_t stamp;                 /* for rw_log_offloaded() */
    int64_t age_max_ms, bytes_max; /* local.retention.*; -1: no limit */
    bool rolls;                    /* an active segment that only waits for the bucket is sealed */
};

/* [W] Deletes segments as rw_log_retain() does, by other limits, and only if their producers stay
 * known. Adds to *deleted. (retain.c) */
RW_MUST int rw_log_drop(struct rw_log *log, int64_t now_ms, const struct rw_log_drop *drop,
                        int *deleted);

/* [W] What was left to the bucket. rw_log_drop() makes that durable before the files go, which
 * needs no free space. */
struct rw_offloaded rw_log_offloaded(const struct rw_log *log);
/* [R] Durably raises it. */
RW_MUST int rw_log_store_offloaded(struct rw_log *log, struct rw_offloaded offloaded);

/* [W] The segments below were deleted, not dropped. That is durable before their files go. */
int64_t rw_log_deleted_below(const struct rw_log *log);
/* [R] Durably raises that offset, for records that are deleted from a bucket. */
RW_MUST int rw_log_store_deleted_below(struct rw_log *log, int64_t offset);

/* [R] Before dropped segments lose their files: makes the producer snapshot that follows them
 * durable, if there is one. */
void rw_log_sync_first_snapshot(struct rw_log *log);

/* [W] Where a new replica can begin: at the segment that has `offset`, or the log start. A snapshot
 * of the producers there is added to `snapshot`, unless it would lack a corrupt batch or producers
 * that the log awaits. RW_E_NOMEM. */
RW_MUST int rw_log_find_beginning(struct rw_log *log, int64_t offset, struct rw_buf *snapshot,
                                  int64_t *ret_offset);
/* [W] rw_log_reset(), with these producers. The snapshot may be empty. */
RW_MUST int rw_log_begin_at(struct rw_log *log, int64_t offset, struct rw_slice snapshot);

/*
 * Only snapshots tell of the batches that have left the disk. If none was intact, a retry of such a
 * batch would be stored again. All [W].
 */
bool rw_log_has_lost_producers(const struct rw_log *log);
/* While it does, batches that may be such retries get RW_E_TIMEOUT, and what it knows of
 * producers is neither stored nor handed on. */
void rw_log_await_producers(struct rw_log *log, bool awaits);
/* `earlier`: as the batches before the first segment leave them. RW_E_NOMEM. */
RW_MUST int rw_log_take_producers(struct rw_log *log, const struct rw_producers *earlier);
