/* Requests that make, enlarge, trim, delete and describe topics. */
#pragma once

#include "admin/request.h"
#include "wire/erasure.h"

struct rw_topic_spec {
    struct rw_str name;
    int32_t partitions; /* -1: the brokers' default */
    int16_t replicas;   /* the same */
    struct rw_pair *settings;
    int32_t n_settings;
};

struct rw_admin_request rw_build_create_topics(struct rw_arena *arena,
                                               const struct rw_topic_spec *topics, int32_t n,
                                               bool is_dry);
/* Each topic is to have its `partitions` in all. */
struct rw_admin_request rw_build_add_partitions(struct rw_arena *arena,
                                                const struct rw_topic_spec *topics, int32_t n,
                                                bool is_dry);
struct rw_admin_request rw_build_delete_topics(struct rw_arena *arena, const struct rw_str *names,
                                               int32_t n, enum rw_erasure erasure);
/* DeleteTopics by id. A broker without a trash ignores `erasure`. */
struct rw_admin_request rw_build_erase_topics(struct rw_arena *arena, const struct rw_uuid *ids,
                                              int32_t n, enum rw_erasure erasure);
struct rw_admin_request rw_build_list_deleted_topics(struct rw_arena *arena);
/* id may be zero, and new_name null. */
struct rw_admin_request rw_build_undelete_topic(struct rw_arena *arena, struct rw_str name,
                                                struct rw_uuid id, struct rw_str new_name);
/* For their leader: each is to start at its offset; -1 is the high watermark. */
struct rw_admin_request rw_build_delete_records(struct rw_arena *arena,
                                                const struct rw_admin_partition *list, int32_t n);
/* Gives up the damage from the partition's offset to below `end`. To a leader that does not know
 * our fields, it is a DeleteRecords that deletes nothing. */
struct rw_admin_request rw_build_give_up(struct rw_arena *arena, struct rw_admin_partition p,
                                         int64_t end);
/* Metadata, which creates no topic. n -1: all that the user may see. */
struct rw_admin_request rw_build_describe_topics(struct rw_arena *arena, const struct rw_str *names,
                                                 int32_t n, bool with_permissions);
/* DescribeTopicPartitions, which also names the replicas that could lead. */
struct rw_admin_request rw_build_describe_partition(struct rw_arena *arena, struct rw_str topic,
                                                    int32_t index);
