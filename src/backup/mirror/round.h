/* What the files of a round share. Unless they are given another, they work on m->round. */
#pragma once

#include "admin/restoring.h"
#include "backup/mirror/mirror.h"
#include "backup/restore/steps.h"
#include "client/admin/group_list.h"
#include "client/offsets.h"

#define RW_MIRROR_ANEW_HINT    "delete the copy to mirror it again, or skip it with --exclude"
#define RW_MIRROR_EXCLUDE_KEY  "rollway.restore.exclude"
#define RW_MIRROR_DIVERGED_KEY "rollway.restore.diverged"
#define RW_MIRROR_EPOCHS_KEY   "rollway.restore.epochs"
/* With the source's id, it is the `moment` of the saved cluster. */
#define RW_MIRROR_MOMENT "cluster-"

static inline int64_t rw_mirror_now_ms(const struct rw_mirror *m)
{
    return rw_wall_ms(m->target.cluster->env->clock);
}

/* ---- the plan ---- */

/* describe.c: looks at both clusters, and at this one also if the source fails. */
RW_MUST int rw_round_load(struct rw_mirror *m, const struct rw_seen_topics *cached);
/* survey.c */
RW_MUST int rw_round_survey(struct rw_mirror *m);
/* schemas.c */
bool rw_round_copies_schemas_topic(const struct rw_mirror *m);
RW_MUST int rw_round_add_schemas(struct rw_mirror *m, bool is_dry);

/* ---- followed.c ---- */

static inline struct rw_followed *rw_followed_of(struct rw_link *it)
{
    return RW_CONTAINER(it, struct rw_followed, link);
}

/* Gives the lanes the plan's partitions, and takes the others from them. */
void rw_followed_update(struct rw_mirror *m);
/* NULL: it is not followed. */
struct rw_followed *rw_followed_find(const struct rw_mirror *m, const char *topic);
struct rw_copy *rw_followed_copy(const struct rw_mirror *m, const char *topic, int32_t partition);
struct rw_copy_progress rw_followed_progress(const struct rw_mirror *m, const struct rw_copy *c);
void rw_followed_drop(struct rw_mirror *m, struct rw_followed *f);
RW_MUST int rw_followed_store_times(struct rw_mirror *m);

/* starts.c */
void rw_followed_trim(struct rw_mirror *m);

/* ---- marks.c ---- */

/* m->from, and the source's live brokers. */
const char *rw_round_list_brokers(struct rw_mirror *m);
RW_MUST int rw_round_store_marks(struct rw_mirror *m);
/* Stores which copies have diverged. Retention or compaction at the source erases the evidence. */
RW_MUST int rw_round_store_diverged(struct rw_mirror *m);
/* Takes the next partition's off a value of RW_MIRROR_EPOCHS_KEY. -1: it is not known. */
int32_t rw_mirror_next_epoch(struct rw_str *list);
bool rw_mirror_is_marked_diverged(struct rw_known_settings topic, int32_t partition);

/* ---- positions.c ---- */

/* The committed offsets in this cluster, for rw_listed_offset(). */
RW_MUST int rw_mirror_list_committed(struct rw_mirror *m, struct rw_arena *arena,
                                     struct rw_group_list *ret_groups);
/* A copy for which the held ones wait. NULL: there is none. */
const struct rw_copy *rw_round_find_laggard(const struct rw_mirror *m);
/* Stores those that have become safe. */
void rw_round_advance_positions(struct rw_mirror *m);
void rw_round_store_positions(struct rw_mirror *m, struct rw_round *round);

/* ---- mirror.c, report.c ---- */

/* One of the mirror's four gets another, which may be NULL. A round that none has is freed. */
void rw_mirror_keep(struct rw_mirror *m, struct rw_round **place, struct rw_round *round);
/* Tells the admin's err as a fault, if rc is one. */
void rw_mirror_tell_failure(struct rw_mirror *m, int rc);
/* For m->once. */
void rw_mirror_tell_note(void *mirror, const char *text);
void rw_mirror_tell_fault(void *mirror, const char *text, const char *hint);
/* Makes the command's result partial, but unlike a fault does not hold up a promotion. */
void rw_mirror_tell_omission(struct rw_mirror *m, const char *text, const char *hint);
/* Warnings, and the topics that are refused or were deleted. */
void rw_round_tell_plan(struct rw_mirror *m);
/* Of a topic in this cluster: that it has a gap, or was promoted. */
void rw_mirror_tell_history(struct rw_mirror *m, const struct rw_seen_topic *t);
/* What keeps records or positions from following. */
void rw_round_tell_stalls(struct rw_mirror *m);

/* A set of hashes. */
bool rw_mirror_hashes_have(const struct rw_map *set, uint64_t hash);
void rw_mirror_hashes_add(struct rw_map *set, uint64_t hash);
