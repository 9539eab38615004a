/*
 * The write side of cold storage, for the other rooms. Each replica of a tiered partition has a
 * tier: the shell of its machine (cold/tiering.h). Everything runs on the partition's shard.
 */
#pragma once

#include "broker/partition/cold.h"
#include "broker/partition/store.h"

/* ---- for service.c ---- */

extern const struct rw_partition_listener rw_tier_listener;

/* NULL: no memory. */
struct rw_cold *rw_cold_new(const struct rw_broker *b);
void rw_cold_free(struct rw_cold *cold); /* after the shards; NULL is fine */
/* Before the shard has partitions. */
void rw_cold_start(struct rw_shard *s);
/* On shard 0, after the survey of the data directory. */
void rw_cold_resume_purges(struct rw_shard *zero);
/* The same from any shard, after rw_cold_note_deleted(). */
void rw_cold_find_purges(struct rw_shard *s);
/* On shard 0, for a stop: done() follows when the bucket has all that is committed now, or cannot
 * get it. All calls together take at most rollway.cold.stop.timeout.ms, which ends at the time
 * given. */
void rw_cold_flush(struct rw_shard *zero, void (*done)(struct rw_shard *zero, int64_t by_us));
/* Also when the start was not made. */
void rw_cold_stop(struct rw_shard *s);
void rw_cold_measure(struct rw_shard *s, struct rw_metrics *sum);

/* ---- any replica ---- */

/* A reader has not found this object of a row. */
void rw_tier_object_missing(struct rw_partition *p, const struct rw_cold_name *name);
/* The metadata says that this topic was deleted, and a log of it is about to go: notes on disk that
 * its objects are to go too. Blocks. */
void rw_cold_note_deleted(const struct rw_broker *b, struct rw_uuid topic_id, const char *log_dir);

/* ---- a leader ---- */

struct rw_tier_standing {
    int64_t bytes, objects;
    int64_t lag_bytes; /* of its log, which the bucket lacks */
    int64_t lag_ms;    /* for so long a segment has been due */
};

/* False: it is not tiered, or does not lead. */
bool rw_tier_standing(struct rw_partition *p, struct rw_tier_standing *ret_standing);
/* Wakes w when the bucket has a log start offset of at least w->offset, or has failed, or with an
 * error when the leadership ends. False: there is nothing to wait for. */
bool rw_tier_wait_for_note(struct rw_partition *p, struct rw_waiter *w);
/* Objects that it puts now get this stamp. */
int64_t rw_tier_stamp(const struct rw_partition *p);
/* Followers may count on its rows below this offset. */
int64_t rw_tier_vouches_below(const struct rw_partition *p);
/* While objects are missing: they may count on its rows from *ret_from to below the result. */
int64_t rw_tier_vouches_behind_gaps(const struct rw_partition *p, int64_t *ret_from);

/* ---- a follower ---- */

/* Its leader has the records that it needs only in the bucket. */
void rw_tier_fell_behind(struct rw_partition *p);
/* It is to begin anew from a seed before it fetches. */
bool rw_tier_needs_seed(const struct rw_partition *p);
/* Its leader may count on its end from now on: no seed takes that back, unless it falls behind. */
void rw_tier_keep_log(struct rw_partition *p);
/* The same holds after a fetch, even if retention empties the log, until the log is truncated. */
void rw_tier_note_fetch(struct rw_partition *p);
/* Asks the leader for one. True: it has come, and the caller must make this cut now. */
bool rw_tier_take_seed(struct rw_partition *p, struct rw_cut *ret_cut);
