/*
 * Reads the batches of many partitions, with one Fetch in flight per broker. It handles leader
 * changes, leader epochs, topic ids, fetch sessions, throttling, tiered reads, and leaders that
 * redirect readers to a follower.
 *
 *     rw_fetcher_assign(f, &(struct rw_fetch_range){topic, partition, start, end}, &p, &err);
 *     while (rw_fetcher_next(f, &event, &err) == 1)
 *         ...
 *
 * It buffers one response at a time, and its connections are its own until it is freed. Between two
 * events the caller may therefore use the cluster, and assign, seek, pause or remove any partition.
 * Not thread-safe.
 */
#pragma once

#include "batch/fetch_cursor.h"
#include "client/cluster.h"

#define RW_FETCH_NO_END INT64_MAX

/* Only max_bytes is required. */
struct rw_fetcher_options {
    int32_t max_bytes;           /* of a response, unless its first batch is larger */
    int32_t partition_max_bytes; /* 0: the partitions that are behind share max_bytes */
    /* The long poll of partitions that have caught up. */
    int32_t max_wait_ms, min_bytes;
    bool read_committed;
    bool skips_crcs;
    bool prefetches; /* sends the next Fetch before the caller reads a response */
    /* Reports every disconnect and leader change, for a caller that then checks for truncation. */
    bool never_retries;
    bool reads_replica; /* reads from the broker `replica`, whether or not it is the leader */
    int32_t replica;
};

/*
 * `end` is exclusive, and is an offset that the high watermark has reached. The first and the last
 * batch may extend beyond the range. With read_committed it also ends at an open transaction.
 *
 * A range with an end fails after about 20 s without a leader, or 45 s in which a quota or the
 * bucket withholds all records. With RW_FETCH_NO_END those waits are unlimited.
 */
struct rw_fetch_range {
    struct rw_topic *topic; /* of the fetcher's cluster; the id that it has now is enforced */
    int32_t partition;
    int64_t start, end;
    void *tag; /* the caller's */
};

/* An assigned partition. The caller may only write has_no_gaps. */
struct rw_fetch_partition {
    struct rw_fetch_range range;
    bool has_no_gaps; /* an empty response never advances the position */
    int64_t position; /* everything below it was delivered, or does not exist */
    /* From the last response, unless a follower lags behind an earlier one; -1 before the first. */
    int64_t high_watermark, last_stable_offset, log_start_offset;
    int64_t requested_ms; /* the wall clock when the request for that response was sent */
    int16_t kafka_error;  /* of the last response, even if it is being retried */
    /* Why the partition has failed, without its name:
     *   RW_E_RANGE        the position is outside the log
     *   RW_E_CORRUPT      the log is damaged at the position
     *   RW_E_UNSUPPORTED  an old message format
     *   RW_E_NOT_FOUND    the topic was deleted, or deleted and created again
     *   others            as from rw_client_fail_kafka() or the connection */
    struct rw_client_err err;
};

/* After END or ERROR the partition is paused. The others continue. */
enum rw_fetch_event_kind { RW_FETCH_BATCH, RW_FETCH_END, RW_FETCH_ERROR };

struct rw_fetch_event {
    enum rw_fetch_event_kind kind;
    struct rw_fetch_partition *partition;
    struct rw_fetched_batch batch; /* valid until the next rw_fetcher_next() or rw_fetcher_poll() */
};

struct rw_fetcher;

RW_MUST int rw_fetcher_new(struct rw_cluster *cluster, const struct rw_fetcher_options *options,
                           struct rw_fetcher **ret_fetcher, struct rw_client_err *err);
/* Call it before freeing the cluster, which gets the idle connections back. NULL is fine. */
void rw_fetcher_free(struct rw_fetcher *f);
void rw_fetcher_set_max_bytes(struct rw_fetcher *f, int32_t max_bytes);

/* These four do no I/O. The last three drop what is buffered for the partition. A partition must
 * not be assigned twice. */
RW_MUST int rw_fetcher_assign(struct rw_fetcher *f, const struct rw_fetch_range *range,
                              struct rw_fetch_partition **ret_partition, struct rw_client_err *err);
/* Sets a new range, and resumes a paused partition. */
void rw_fetcher_seek(struct rw_fetch_partition *p, int64_t start, int64_t end);
void rw_fetcher_pause(struct rw_fetch_partition *p);
/* Frees the partition. NULL is fine. */
void rw_fetcher_remove(struct rw_fetch_partition *p);

/* Waits for an event. Returns 1, 0 when all partitions are paused, RW_E_CANCELED or RW_E_NOMEM. For
 * RW_FETCH_ERROR, `err` gets a copy of the partition's. */
RW_MUST int rw_fetcher_next(struct rw_fetcher *f, struct rw_fetch_event *ret_event,
                            struct rw_client_err *err);
/* The same for a fetcher with one partition: 1, 0 at its end, or its error. */
RW_MUST int rw_fetcher_next_batch(struct rw_fetcher *f, struct rw_fetched_batch *ret_batch,
                                  struct rw_client_err *err);

/* ---- for callers with a loop of their own ---- */

/* Sends and receives until something is buffered (1) or the time is up (0). Fails as above. */
RW_MUST int rw_fetcher_poll(struct rw_fetcher *f, int64_t timeout_us, struct rw_client_err *err);
/* The next event that needs no I/O. */
bool rw_fetcher_next_buffered(struct rw_fetcher *f, struct rw_fetch_event *ret_event);
/* Instead of events: the next partition that the buffered response covers, or that has failed, with
 * all its batches (possibly none). Its position moves past them. NULL: there is no other. */
struct rw_fetch_partition *rw_fetcher_take(struct rw_fetcher *f,
                                           struct rw_fetch_cursor *ret_batches);
