/* The types of log.h that other headers embed. Whoever only holds them need not be compiled again
 * when the log's functions change. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct rw_file;
struct rw_tail;

/* Settings in Kafka's words; all can change while the log is open (rw_log_configure). */
struct rw_log_config {
    int64_t segment_bytes;        /* segment.bytes */
    int64_t segment_ms;           /* segment.ms */
    int64_t segment_jitter_ms;    /* segment.jitter.ms */
    int64_t index_bytes_max;      /* segment.index.bytes */
    int64_t index_interval_bytes; /* index.interval.bytes */
    int64_t retention_ms;         /* retention.ms; -1: for ever */
    int64_t retention_bytes;      /* retention.bytes; -1: no limit */
    int64_t restored_ms;          /* rollway.restore.time.ms: no record counts as older; 0: none */
    int64_t flush_messages; /* flush.messages: sync at least every N records; see flush policy */
    int64_t flush_ms;       /* flush.ms */
    int64_t file_delete_delay_ms; /* file.delete.delay.ms */
    int64_t batch_bytes_max;      /* max.message.bytes */
    int64_t producer_expiry_ms;   /* producer.id.expiration.ms */
    int64_t delete_retention_ms;  /* delete.retention.ms */
    int64_t min_compaction_lag_ms, max_compaction_lag_ms;
    double min_dirty_ratio; /* min.cleanable.dirty.ratio */
    int64_t timestamp_before_max_ms;
    bool since_1970; /* refuse what is older: the library promises it, Kafka does not */
    int64_t timestamp_after_max_ms;
    bool log_append_time;      /* message.timestamp.type = LogAppendTime */
    bool cleanup_delete;       /* cleanup.policy contains delete */
    bool cleanup_compact;      /* cleanup.policy contains compact */
    bool preallocate;          /* reserve disk space ahead of the writer from the first append on */
    bool keep_reserved;        /* what is reserved when the log is closed stays so */
    int64_t zeros_ahead_bytes; /* write at most so many zeros ahead of the end of a log that is
                                  synced after small appends; 0: never */
};

/* The retention.ms that applies now: restored records of any age stay for a full period. */
static inline int64_t rw_log_age_max_ms(const struct rw_log_config *c, int64_t now_ms)
{
    return c->restored_ms > 0 && now_ms - c->restored_ms <= c->retention_ms ? -1 : c->retention_ms;
}

/* A piece of one segment file. Holds a reference: the file stays readable, even when retention
 * deletes the segment, until rw_log_range_release(). */
struct rw_log_range {
    struct rw_file *file;
    uint64_t at;
    size_t n; /* whole batches, except when min_one is false and the first is too large */
    const uint8_t *bytes; /* the same in memory (tail.h); NULL: they are only in the file */
    /* base offset of the first batch in it; above the one asked for only in a gap */
    int64_t first_offset;
    int64_t next_offset; /* where the next read begins, unless the range ends at damage */
    int64_t empty_below; /* where that batch ends, if compaction left it without records; else 0 */
    bool more; /* behind it, below `below`, lies what max_bytes or the segment's end kept out */
    void *hold;
    struct rw_tail *tail;
};
