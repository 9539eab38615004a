/*
 * A partition's rows, and its log start where that lies below its segments. broker/cold/ fills the
 * bucket and stores the rows; this is what recovery, cuts, retention and settings do to them.
 *
 * The file of rows may be lost at any time. Then the checkpoint still has the log start, the
 * offsets up to the segments are a hole, and the leader or a listing of the bucket fills it.
 */
#pragma once

#include "broker/partition/partitions.h"
#include "cold/rows.h"

/* Some of its records are only in the bucket. */
static inline bool rw_partition_has_cold(const struct rw_partition *p)
{
    return p->part.start < p->part.local_start;
}

static inline bool rw_partition_uses_bucket(const struct rw_partition *p)
{
    return p->config.tier.is_enabled || p->cold.is_kept || rw_partition_has_cold(p);
}

static inline bool rw_partition_copies(const struct rw_partition *p)
{
    return p->config.tier.is_enabled && !p->config.tier.is_copy_disabled &&
           !p->config.log.cleanup_compact;
}

/* It was restored, and its leader has yet to find where it begins. */
static inline bool rw_partition_awaits_sources(const struct rw_partition *p)
{
    return p->part.end == 0 && p->config.tier.has_sources && p->config.tier.is_enabled &&
           p->cold.floor == 0 && !p->cold.has_no_sources;
}

/* Its log came from a backup, or was lost with every replica, and has got nothing since. The bucket
 * may have later records, whose offsets must not be given out again. */
bool rw_partition_awaits_objects(const struct rw_partition *p);

static inline bool rw_partition_awaits_bucket(const struct rw_partition *p)
{
    return rw_partition_awaits_sources(p) || rw_partition_awaits_objects(p);
}

/* For either reason, readers would be told a wrong end. A backup's records are served once the
 * store was tried. */
bool rw_partition_hides_log(const struct rw_partition *p);
/* A leader is looking for its end, or for rows that it lacks: a search has to wait. */
bool rw_partition_seeks_rows(const struct rw_partition *p);

/* The first offset of its segments that no row has. */
static inline int64_t rw_partition_uncopied(const struct rw_partition *p)
{
    return rw_cold_rows_reach(p->rows, p->part.local_start);
}

static inline bool rw_partition_lacks_rows(const struct rw_partition *p)
{
    return rw_cold_rows_reach(p->rows, p->part.start) < p->part.local_start;
}

/* It can serve the offsets from this one on. 0: it lacks no rows. */
static inline int64_t rw_partition_hole_below(const struct rw_partition *p)
{
    return rw_partition_lacks_rows(p) ? p->part.local_start : 0;
}

/* Disabling tiering has deleted the objects below this offset. 0 once all are uploaded again. */
static inline int64_t rw_partition_void_below(const struct rw_partition *p)
{
    return p->cold.offloaded.stamp < p->cold.floor ? p->cold.offloaded.below : 0;
}

/* Adds rows, in the place of those that it has for their offsets. RW_E_NOMEM. */
RW_MUST int rw_partition_add_rows(struct rw_partition *p, const struct rw_cold_row *rows, size_t n);
/* Forgets what its rows have from `end` on, and the rows that the start has passed. */
void rw_partition_clip_rows(struct rw_partition *p, int64_t end);
/* Objects with a lower stamp are void, and so are the records that only they have. */
void rw_partition_set_floor(struct rw_partition *p, int64_t floor);
/* Raises rw_partition_void_below() to what another replica knows, if this one lacks rows. */
void rw_partition_note_void(struct rw_partition *p, int64_t below);
/* Disabling tiering has deleted this replica's only copy of the records below the offset. Moves the
 * log start there, unless an earlier leader may have kept them: then it sets awaited_void. */
void rw_partition_trim_void(struct rw_partition *p, int64_t below);
/* While tiering is off, a leader's log starts at its first segment. */
void rw_partition_trim_untiered(struct rw_partition *p);
/* Moves the log start to `offset`, which is at most the local start. At rest too. */
void rw_partition_trim_cold(struct rw_partition *p, int64_t offset);

/* Runs retention for one open log. (retention.c) */
void rw_retention_apply(struct rw_partition *p);

/* What a follower gets from its leader to begin anew at a segment of the leader's log. */
struct rw_cold_seed {
    struct rw_cold_rows *rows;
    int64_t start, floor;
    int64_t offset;
    struct rw_buf snapshot; /* of the producers at `offset` */
};

/* seed may be NULL. */
void rw_cold_seed_free(struct rw_cold_seed *seed);

/* The rows that were stored since the file of rows was last written as a whole. */
#define RW_MORE_ROWS_NAME "rollway-cold-rows.more"

/* Removes both. Blocks. */
RW_MUST int rw_partition_remove_rows_files(const struct rw_partition *p);

/* ---- for this room ---- */

/* Before the job that opens the log; in it, which gives the least log start or a shortage. */
void rw_partition_cold_before_open(struct rw_partition *p);
RW_MUST int rw_partition_cold_read(struct rw_partition *p, int64_t *start);
/* Before the job that cuts the log; in it, before anything is taken away. */
void rw_partition_cold_before_cut(struct rw_partition *p);
RW_MUST int rw_partition_cold_cutting(const struct rw_partition *p);
/* Before the job that deletes old segments; in it, before them. */
void rw_partition_cold_before_prune(struct rw_partition *p);
void rw_partition_cold_pruning(const struct rw_partition *p);
/* The log has been recovered, cut or opened again. Returns the log start. */
int64_t rw_partition_cold_take_up(struct rw_partition *p, enum rw_part_event_kind kind);
/* The log start, of a log that starts at `local_start`. */
int64_t rw_partition_cold_start(const struct rw_partition *p, int64_t local_start);
/* Acts on it if tiering was switched off. */
void rw_partition_cold_review(struct rw_partition *p);
/* Adds the ids of the topics whose objects it has taken over. */
void rw_partition_list_sources(const struct rw_partition *p, struct rw_buf *ids);
void rw_partition_cold_free(struct rw_partition *p);
