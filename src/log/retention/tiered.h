/* What cold storage asks of a log. The log itself knows nothing of a bucket: its start is the local
 * start. [W], [R]: log.h */
#pragma once

#include "base/buf.h"
#include "log/log.h"
#include "log/format/manifest.h"
#include "log/write/producers_tiered.h"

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

/* [W] rw_log_reset(), with these producers. The snapshot may be empty. */
RW_MUST int rw_log_begin_at(struct rw_log *log, int64_t offset, struct rw_slice snapshot);
