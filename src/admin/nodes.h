/* Requests about the brokers, their disks and their features. */
#pragma once

#include "admin/topics.h"

/* All but the first are Rollway's own, and other brokers ignore them (schema/describe_cluster.txt).
 */
enum {
    RW_WITH_FENCED = 1,
    RW_WITH_METADATA_OFFSET = 2,
    RW_WITH_MAINTENANCE = 4,
    RW_WITH_FAULTS = 8,
    RW_WITH_CONTROLLERS_FAULTS = 16,
    RW_WITH_REPORT = 32,
    RW_WITH_CONTROLLERS_REPORTS = 64,
    RW_WITH_HTTP = 128
};

struct rw_admin_request rw_build_describe_cluster(struct rw_arena *arena, unsigned with);
/* With the operations that this user is allowed on the cluster. */
struct rw_admin_request rw_build_describe_cluster_operations(struct rw_arena *arena);
/* The states in the bucket, and the bytes of the newest one of this life, unless that is zero. */
struct rw_admin_request rw_build_list_cold_states(struct rw_arena *arena, struct rw_uuid life);
/* The disks of the broker that is asked, with the sizes of all its replicas. */
struct rw_admin_request rw_build_describe_disks(struct rw_arena *arena, bool with_room);
/* The same, for the replicas of one topic. */
struct rw_admin_request rw_build_describe_sizes(struct rw_arena *arena, struct rw_str topic,
                                                int32_t partitions);
/* The same, for several topics. */
struct rw_admin_request rw_build_describe_sizes_of(struct rw_arena *arena,
                                                   const struct rw_topic_spec *topics, int32_t n);
struct rw_admin_request rw_build_list_features(struct rw_arena *arena);
struct rw_admin_request rw_build_unregister(struct rw_arena *arena, int32_t broker);
