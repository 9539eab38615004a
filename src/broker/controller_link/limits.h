/*
 * Apache Kafka's controller stores the limits of prefixes (meta/prefix_limits.h) but does not
 * enforce them, so the broker does. It cannot take single topics out of such a request, and rejects
 * all of it. Changes of settings are judged in rw_settings_try().
 *
 * Each function returns the reason for POLICY_VIOLATION, in the arena; null: ask the controller.
 */
#pragma once

#include "broker/shard.h"
#include "wire/messages.h"

/* `sent` is the request for the controller. The numbers that it leaves to the controller are
 * filled in for topics with limits, so that the controller creates what was judged. */
struct rw_str rw_link_creation_problem(const struct rw_shard *s,
                                       struct rw_create_topics_request *sent,
                                       struct rw_arena *arena);
struct rw_str rw_link_growth_problem(const struct rw_shard *s,
                                     const struct rw_create_partitions_request *in,
                                     struct rw_arena *arena);
struct rw_str rw_link_reassignment_problem(
    const struct rw_shard *s, const struct rw_alter_partition_reassignments_request *in,
    struct rw_arena *arena);
