/*
 * Whether a change of a topic keeps to the limits of its prefixes (prefix_limits.h). A topic may be
 * older than a limit that it breaks, so a change is rejected only if it makes that worse.
 *
 * A function that returns words gives the reason for POLICY_VIOLATION, in the arena; null: the
 * change is allowed. Of the policy, only the defaults of topics are read.
 */
#pragma once

#include "admin/topics.h"
#include "meta/decide.h"
#include "meta/prefix_limits.h"

/* For the topics of one request, whose new partitions count together. */
struct rw_limit_checks {
    const struct rw_meta *meta;
    const struct rw_meta_policy *policy;
    struct rw_arena *arena;
    struct rw_limit_set set;
    bool has_counted; /* the partitions of the image */
};

/* RW_E_NOMEM. */
RW_MUST int rw_limit_checks_init(struct rw_limit_checks *c, const struct rw_meta *meta,
                                 const struct rw_meta_policy *policy, struct rw_arena *arena);

/* The topic's numbers are not -1, and its settings are canonical. If it is allowed, its partitions
 * count from now on. has_default_isr_of_2: see replication.h. */
struct rw_str rw_limits_admit_topic(struct rw_limit_checks *c, const struct rw_topic_spec *topic,
                                    bool has_default_isr_of_2);
/* Likewise, for more partitions of a topic. */
struct rw_str rw_limits_admit_partitions(struct rw_limit_checks *c, const struct rw_meta_topic *t,
                                         int32_t added);
/* `own` would replace the topic's settings. */
struct rw_str rw_limits_settings_problem(const struct rw_limit_checks *c,
                                         const struct rw_meta_topic *t, const struct rw_pair *own,
                                         size_t n_own);
/* One of its partitions would get so many replicas. */
struct rw_str rw_limits_replicas_problem(const struct rw_limit_checks *c,
                                         const struct rw_meta_topic *t, int32_t partition,
                                         int32_t replicas);
