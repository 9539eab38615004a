/* The topics of a running cluster, described in a few requests because it may be far away. */
#pragma once

#include "backup/plan/plan.h"
#include "client/admin/admin.h"
#include "client/offsets.h"

struct rw_seen_topic {
    struct rw_topic *there;
    struct rw_uuid id;
    int32_t n_partitions;
    const struct rw_offset_lookup *starts, *ends;
    int16_t error;
    struct rw_known_settings settings; /* also those that it inherits */
};

struct rw_seen_topics {
    struct rw_seen_topic *at; /* by name */
    size_t n;
    struct rw_known_settings defaults; /* that any of them inherits */
};

/* One pattern of --exclude. */
bool rw_mirror_pattern_matches(struct rw_str pattern, const char *name);
/* It is named, or none is and it is not excluded. */
bool rw_mirror_selects(const struct rw_restore_args *args, const char *topic);
/* It also exists, and is not internal to the brokers. */
bool rw_mirror_wants(const struct rw_restore_args *args, const struct rw_topic *t);
/* The wanted topics, and that of the schemas. Settings that `cached` has for the same topic id are
 * copied instead of requested; it may be NULL. */
RW_MUST int rw_seen_topics_ask(struct rw_admin *a, const struct rw_restore_args *args,
                               const struct rw_seen_topics *cached, struct rw_arena *arena,
                               struct rw_seen_topics *into);
/* Of all their partitions. One without a leader has -1. */
RW_MUST int rw_seen_offsets_ask(struct rw_admin *a, struct rw_arena *arena,
                                struct rw_seen_topics *all);
/* NULL: there is none. */
struct rw_seen_topic *rw_seen_topic(const struct rw_seen_topics *all, const char *name);
/* It is mirrored, or was opened by hand. */
bool rw_seen_awaits_promotion(const struct rw_seen_topic *t);
bool rw_seen_has_masks(const struct rw_seen_topic *t);
