/*
 * A lane copies the records of some partitions, on a thread and over connections of its own. Each
 * leader of the source has one Fetch under way, also while its last answer is being written.
 *
 * Whatever fails only interrupts the partitions that it concerns. They resume as after a start.
 */
#pragma once

#include "backup/mirror/transcript.h"
#include "backup/writer.h"
#include "base/list.h"
#include "client/fetcher.h"

/* A topic's latest gap, as the text of rw_copy_progress. It outlives the mirror, for the promotion.
 */
#define RW_MIRROR_GAP_KEY "rollway.restore.gap"

enum { RW_LANES = 4, RW_LANE_TEXT_SIZE = 256 };

struct rw_copy_progress {
    int64_t end;        /* stored, and known to be the source's beginning; -1: not known yet */
    int64_t current_ms; /* the copy has all that was committed before; 0: not known yet */
    int32_t epoch;      /* the source's leader epoch in which it last matched; -1: not known yet */
    enum rw_mirror_stop stop;
    int64_t failing_since_ms; /* since when it fails, with these words; 0: it does not */
    char error[RW_LANE_TEXT_SIZE];
    int64_t skipped; /* offsets that the source deleted before they were copied */
    char gap[80];    /* the latest of them, in words */
};

/* A partition. A round makes it, and its lane frees it. */
struct rw_copy {
    char topic[RW_LANE_TEXT_SIZE];
    int32_t index;
    struct rw_uuid source_id, target_id;
    struct rw_link link;

    /* The rounds'. */
    int64_t since_ms;
    int64_t source_end, seen_end; /* of the source and the copy, as last told */
    int64_t goal;                 /* the source's end just after the held positions were read */
    int64_t source_start, earlier_start; /* of the source: in this round, and in the one before */
    int64_t next_start;                  /* starts.c */

    /* Under the lock. Only the lane writes `progress`. */
    struct rw_mirror_rules rules;
    struct rw_copy_progress progress;
    int32_t stored_epoch;  /* as progress.epoch, from the copy's settings */
    bool can_lose_records; /* the source has one replica, or allows unclean elections */
    bool is_dropped;       /* no round touches it again */

    /* The lane's. */
    struct rw_transcript transcript;
    struct rw_fetch_partition *from; /* NULL: it is interrupted */
    int32_t from_epoch;              /* a leader change interrupts it */
    struct rw_write_partition to;
    bool is_fetched; /* the response that is being written covers it, with so many bytes */
    size_t fetched_bytes;
    int64_t resume_us;
    int failures;
    int64_t gap_end;
    int64_t stable_end, stable_ms; /* the source had it then, and the copy has yet to reach it */
};

/* What lanes and rounds share. */
struct rw_lanes_shared {
    struct rw_sync *sync;
    struct rw_mutex *lock;
    size_t n_copies;
    int64_t bytes, offsets; /* copied so far */
};

struct rw_lane {
    struct rw_admin *source, *target;
    struct rw_lanes_shared *shared;
    struct rw_link added; /* under the lock */

    struct rw_link copies, sources, targets;
    struct rw_transcriber transcriber;
    struct rw_copy *writing;
    struct rw_arena scratch;
    struct rw_fetcher *fetcher;
    struct rw_batch_writer writer; /* flushed after each response of the source */
    int64_t looked_us, resumed_us;
};

void rw_lane_init(struct rw_lane *l, struct rw_lanes_shared *shared);
/* Needs both admins, and runs until the source's dialer is canceled. */
void rw_lane_run(struct rw_lane *l);
void rw_lane_deinit(struct rw_lane *l);

static inline void rw_lanes_lock(const struct rw_lanes_shared *s)
{
    s->sync->lock(s->sync, s->lock);
}

static inline void rw_lanes_unlock(const struct rw_lanes_shared *s)
{
    s->sync->unlock(s->sync, s->lock);
}
