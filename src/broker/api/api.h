/*
 * What handlers share: the image and the configuration at hand, strings that live long enough, and
 * the declaration of each handler. See broker/connection/request.h for what a handler may do with
 * its request.
 */
#pragma once

#include "broker/connection/conn.h"
#include "broker/advertised_address.h"
#include "broker/api/shared.h"
#include "broker/controller_link/link.h"
#include "broker/partition/partitions.h"
#include "meta/decide.h"
#include "broker/partition/store.h"
#include "broker/connection/request.h"
#include "wire/error.h"
#include "wire/messages.h"

rw_handler rw_handle_produce, rw_handle_fetch, rw_handle_list_offsets, rw_handle_metadata,
    rw_handle_api_versions, rw_handle_create_topics, rw_handle_delete_topics,
    rw_handle_delete_records, rw_handle_init_producer_id, rw_handle_offset_for_leader_epoch,
    rw_handle_describe_configs, rw_handle_alter_configs, rw_handle_create_partitions,
    rw_handle_incremental_alter_configs, rw_handle_describe_cluster, rw_handle_find_coordinator,
    rw_handle_sasl_handshake, rw_handle_sasl_authenticate, rw_handle_describe_log_dirs,
    rw_handle_search_share, rw_handle_describe_acls, rw_handle_describe_client_quotas,
    rw_handle_describe_user_scram_credentials;

/* share_groups.c, share_fetch.c */
rw_handler rw_handle_share_group_heartbeat, rw_handle_share_group_describe, rw_handle_share_fetch,
    rw_handle_share_acknowledge, rw_handle_describe_share_group_offsets,
    rw_handle_alter_share_group_offsets, rw_handle_delete_share_group_offsets;
rw_handler rw_handle_recent_traffic;
rw_handler rw_handle_list_deleted_topics, rw_handle_undelete_topic; /* trash.c */
rw_handler rw_handle_cold_objects, rw_handle_alert_rules, rw_handle_schema_registry;
/* share_peers.c */
rw_handler rw_handle_share_exchange, rw_handle_share_task;
/* Completes an answer to DescribeShareGroupOffsets, and ends the request. (share_lag.c) */
void rw_api_measure_share_lags(struct rw_request *req);

/* groups.c */
rw_handler rw_handle_join_group, rw_handle_sync_group, rw_handle_heartbeat, rw_handle_leave_group,
    rw_handle_offset_commit, rw_handle_offset_fetch, rw_handle_offset_delete, rw_handle_list_groups,
    rw_handle_describe_groups, rw_handle_delete_groups, rw_handle_consumer_group_heartbeat,
    rw_handle_consumer_group_describe;

/* Administration. */
rw_handler rw_handle_add_raft_voter, rw_handle_remove_raft_voter;
rw_handler rw_handle_describe_topic_partitions, rw_handle_describe_quorum,
    rw_handle_list_config_resources, rw_handle_elect_leaders,
    rw_handle_alter_partition_reassignments, rw_handle_list_partition_reassignments,
    rw_handle_alter_replica_log_dirs, rw_handle_unregister_broker, rw_handle_update_features,
    rw_handle_change_of_acls, rw_handle_change_of_security, rw_handle_delegation_token;

/* What has a configuration. */
enum {
    RW_API_RESOURCE_TOPIC = 2,
    RW_API_RESOURCE_BROKER = 4,
    RW_API_RESOURCE_LOGGERS = 8,
    RW_API_RESOURCE_CLIENT_METRICS = 16,
    RW_API_RESOURCE_GROUP = 32
};

static inline const struct rw_meta *rw_api_meta(const struct rw_request *req)
{
    return &req->shard->view->meta;
}

static inline const struct rw_broker_config *rw_api_config(const struct rw_request *req)
{
    return rw_config_broker(req->shard->config);
}

/* n zeroed elements in the request's arena. NULL only when memory ran out, also for n <= 0. */
static inline void *rw_api_array(struct rw_request *req, int32_t n, size_t size)
{
    return rw_arena_array(&req->arena, n > 0 ? (size_t)n : 1, size);
}

/* A topic that a request names. Its partitions are found on their shards: rw_fan_new_item(). */
struct rw_api_topic {
    const struct rw_meta_topic *meta; /* valid until the handler returns; NULL with an error */
    int16_t error;
};
/* By `id`, or by `name` when id is NULL. */
struct rw_api_topic rw_api_find_topic(const struct rw_request *req, struct rw_str name,
                                      const struct rw_uuid *id);
/* The same, but refuses internal topics. */
struct rw_api_topic rw_api_find_writable_topic(const struct rw_request *req, struct rw_str name,
                                               const struct rw_uuid *id);

/* Memory ran out while the answer was made: there is none; the client reconnects and asks again. */
void rw_api_no_memory(struct rw_request *req);
/* rw_request_done() when the answer is complete, else rw_api_no_memory(). */
void rw_api_answer(struct rw_request *req, bool complete);
/* Copies broker ids out of the image, which may change before the answer is encoded. */
bool rw_api_copy_ids(struct rw_request *req, const int32_t *ids, int32_t n, int32_t **ret,
                     int32_t *ret_n);

/* What clients are told when the metadata could not be changed: a Kafka error and words. */
struct rw_api_failure {
    int16_t error;
    struct rw_str why;
};
struct rw_api_failure rw_api_failure(int code);
/*
 * The answer to a change, when nothing is to be added to it. `fail` puts what went wrong into it;
 * false for want of memory.
 */
void rw_api_end(struct rw_request *req, int code,
                bool (*fail)(struct rw_request *req, struct rw_api_failure f));

/* The same for an answer that has one error for the whole, or rows like those of the request. */
void rw_api_end_whole(struct rw_request *req, int code);

enum { RW_API_NO_TIMEOUT_MS = 30000 /* for a request that names none */ };
/* Parks the request and sends it to the controller, in this version. then() gets the code of struct
 * rw_link_ask; with RW_OK the answer is in req->out. (to_controller.c) */
void rw_api_forward_as(struct rw_request *req, int16_t version, int32_t timeout_ms,
                       void (*then)(struct rw_request *req, int code));
static inline void rw_api_forward(struct rw_request *req, int32_t timeout_ms,
                                  void (*then)(struct rw_request *req, int code))
{
    rw_api_forward_as(req, req->header.api_version, timeout_ms, then);
}

/* Creates what a CreateTopics request asks for and fills its response. (topic_creation.c) */
void rw_api_create_topics(struct rw_request *req, void (*then)(struct rw_request *req, int code));
/* Creates these topics with default settings, unless they exist. Refusals are logged; then() has to
 * look the topics up again. */
void rw_api_create_missing(struct rw_request *req, const struct rw_str *names, int32_t n,
                           void (*then)(struct rw_request *req));
/* The same for a coordinator's topic, which neither limits nor disk pressure hold back: users'
 * topics must not lock consumers out. */
void rw_api_create_internal(struct rw_request *req, struct rw_str name,
                            void (*then)(struct rw_request *req));

/* How clients reach a broker; this one through the listener that the request came in by. Port -1:
 * it has no such listener. False: no memory. (addresses.c) */
bool rw_api_advertised(struct rw_request *req, int32_t broker_id, struct rw_str *ret_host,
                       int32_t *ret_port);

/* Whether clients of this listener are told of the broker: it is not fenced, and has the listener.
 * This broker always is, so that no answer is without one. */
bool rw_api_is_listed(const struct rw_request *req, int32_t broker_id);
/* The replicas that are not. False: no memory. */
bool rw_api_offline_replicas(struct rw_request *req, const struct rw_meta_partition *p,
                             int32_t **ret_ids, int32_t *ret_n);

/* The NodeEndpoints of one answer; zeroed at first, in the request's arena. */
struct rw_api_nodes {
    struct rw_api_node {
        int32_t id, port;
        struct rw_str host, rack;
    } * items;
    int32_t n, cap;
};
/* KIP-951: the CurrentLeader that goes with NOT_LEADER_OR_FOLLOWER and FENCED_LEADER_EPOCH, whose
 * address is added to `nodes`. -1 and -1: none can be named. On the request's shard. */
void rw_api_current_leader(struct rw_request *req, struct rw_uuid topic_id, int32_t partition,
                           struct rw_api_nodes *nodes, int32_t *ret_id, int32_t *ret_epoch);

/* Names the records for which a batch was refused, if it was for records; `out` has its error
 * code. */
void rw_api_name_records(struct rw_request *req, const struct rw_append *a, struct rw_uuid topic_id,
                         struct rw_produce_response_partition *out);

/* A key's value for a topic with these settings of its own; describe_configs.c. False: no
 * memory. */
bool rw_api_topic_value(const struct rw_request *req, struct rw_arena *arena,
                        const struct rw_config_key *key, const struct rw_pair *own, size_t n_own,
                        bool has_default_isr_of_2, struct rw_str *ret_value,
                        enum rw_config_source *ret_source);
