/* Which function serves which method, and with which rights. */
#include "broker/rpc/methods.h"

#include "admin.pb-c.h"
#include "broker.pb-c.h"
#include "health.pb-c.h"
#include "search.pb-c.h"

#define MESSAGES(name) &pb__##name##_request__descriptor, &pb__##name##_response__descriptor
#define METHOD(service, method, name, begin)                                                       \
    "/rollway.v1." #service "Service/" #method, MESSAGES(name), begin, RW_HTTP_RPC
#define AS(request) (&rw_needs[RW_API_##request])

enum { RECORDS = 2 };

const struct rw_rpc_method rw_rpc_methods[] = {
    {METHOD(Broker, Produce, produce, rw_rpc_produce), RW_RPC_CHANGES, .needs = AS(PRODUCE),
     .bulk = RECORDS},
    {METHOD(Broker, ProduceStream, produce_stream, rw_rpc_produce), RW_RPC_STREAMS | RW_RPC_CHANGES,
     .needs = AS(PRODUCE), .bulk = RECORDS},
    {METHOD(Broker, Read, read, rw_rpc_read), RW_RPC_READS, .needs = AS(FETCH)},
    {METHOD(Broker, Consume, consume, rw_rpc_consume), RW_RPC_STREAMS_OUT | RW_RPC_READS,
     .needs = AS(FETCH)},
    {METHOD(Broker, ConsumeGroup, consume_group, rw_rpc_consume_group),
     RW_RPC_STREAMS | RW_RPC_CHANGES | RW_RPC_READS, .needs = AS(OFFSET_COMMIT)},
    {METHOD(Broker, Receive, receive, rw_rpc_receive),
     RW_RPC_STREAMS | RW_RPC_CHANGES | RW_RPC_READS, .needs = AS(SHARE_FETCH)},

    /* It sees the topics that the caller may read. */
    {METHOD(Search, Search, search, rw_rpc_search), .flags = RW_RPC_STREAMS_OUT | RW_RPC_READS},

    {METHOD(Admin, GetCluster, get_cluster, rw_rpc_get_cluster), .needs = AS(DESCRIBE_CLUSTER)},
    /* The lists have what the caller may describe. */
    {METHOD(Admin, ListTopics, list_topics, rw_rpc_list_topics), .flags = 0},
    {METHOD(Admin, ListDeletedTopics, list_deleted_topics, rw_rpc_list_deleted_topics), .flags = 0},
    {METHOD(Admin, ListGroups, list_groups, rw_rpc_list_groups), .flags = 0},
    {METHOD(Admin, ListTransactions, list_transactions, rw_rpc_list_transactions), .flags = 0},
    {METHOD(Admin, GetTopic, get_topic, rw_rpc_get_topic), .needs = AS(METADATA)},
    {METHOD(Admin, CreateTopic, create_topic, rw_rpc_create_topic), RW_RPC_CHANGES,
     .needs = AS(CREATE_TOPICS)},
    /* It needs AlterConfigs for settings, and Alter for partitions. */
    {METHOD(Admin, AlterTopic, alter_topic, rw_rpc_alter_topic), .flags = RW_RPC_CHANGES},
    {METHOD(Admin, TrimTopic, trim_topic, rw_rpc_trim_topic), RW_RPC_CHANGES,
     .needs = AS(DELETE_RECORDS)},
    {METHOD(Admin, DeleteTopic, delete_topic, rw_rpc_delete_topic), RW_RPC_CHANGES,
     .needs = AS(DELETE_TOPICS)},
    /* It looks at the further rights itself. */
    {METHOD(Admin, UndeleteTopic, undelete_topic, rw_rpc_undelete_topic), RW_RPC_CHANGES,
     .needs = AS(DELETE_TOPICS)},
    {METHOD(Admin, EraseDeletedTopic, erase_deleted_topic, rw_rpc_erase_deleted_topic),
     RW_RPC_CHANGES, .needs = AS(DELETE_TOPICS)},
    {METHOD(Admin, GetGroup, get_group, rw_rpc_get_group), .needs = AS(DESCRIBE_GROUPS)},
    /* It looks itself whether the caller may make changes: a dry run is none. */
    {METHOD(Admin, ResetOffsets, reset_offsets, rw_rpc_reset_offsets), .needs = AS(OFFSET_COMMIT)},
    {METHOD(Admin, DeleteGroup, delete_group, rw_rpc_delete_group), RW_RPC_CHANGES,
     .needs = AS(DELETE_GROUPS)},
    {METHOD(Admin, GetGroupSettings, get_group_settings, rw_rpc_get_group_settings),
     .needs = AS(DESCRIBE_CONFIGS)},
    {METHOD(Admin, GetTraffic, get_traffic, rw_rpc_get_traffic), .needs = AS(DESCRIBE_LOG_DIRS)},
    {METHOD(Admin, ListClients, list_clients, rw_rpc_list_clients), .needs = AS(DESCRIBE_CLUSTER)},
    {METHOD(Admin, ListUsers, list_users, rw_rpc_list_users),
     .needs = AS(DESCRIBE_USER_SCRAM_CREDENTIALS)},
    {METHOD(Admin, SetUser, set_user, rw_rpc_set_user), RW_RPC_CHANGES,
     .needs = AS(ALTER_USER_SCRAM_CREDENTIALS)},
    {METHOD(Admin, DeleteUser, delete_user, rw_rpc_delete_user), RW_RPC_CHANGES,
     .needs = AS(ALTER_USER_SCRAM_CREDENTIALS)},
    {METHOD(Admin, ListAcls, list_acls, rw_rpc_list_acls), .needs = AS(DESCRIBE_ACLS)},
    {METHOD(Admin, CreateAcl, create_acl, rw_rpc_create_acl), RW_RPC_CHANGES,
     .needs = AS(CREATE_ACLS)},
    {METHOD(Admin, DeleteAcl, delete_acl, rw_rpc_delete_acl), RW_RPC_CHANGES,
     .needs = AS(DELETE_ACLS)},
    {METHOD(Admin, ListQuotas, list_quotas, rw_rpc_list_quotas),
     .needs = AS(DESCRIBE_CLIENT_QUOTAS)},
    {METHOD(Admin, SetQuota, set_quota, rw_rpc_set_quota), RW_RPC_CHANGES,
     .needs = AS(ALTER_CLIENT_QUOTAS)},
    /* Limits are settings of all brokers, and need the same rights as quotas. */
    {METHOD(Admin, ListLimits, list_limits, rw_rpc_list_limits),
     .needs = AS(DESCRIBE_CLIENT_QUOTAS)},
    {METHOD(Admin, SetLimits, set_limits, rw_rpc_set_limits), RW_RPC_CHANGES,
     .needs = AS(ALTER_CLIENT_QUOTAS)},
    {METHOD(Admin, GetQuorum, get_quorum, rw_rpc_get_quorum), .needs = AS(DESCRIBE_QUORUM)},
    {METHOD(Admin, GetNode, get_node, rw_rpc_get_node), .needs = AS(DESCRIBE_LOG_DIRS)},
    {METHOD(Admin, GetNodeSettings, get_node_settings, rw_rpc_get_node_settings),
     .needs = AS(LIST_CONFIG_RESOURCES)},
    {METHOD(Admin, MayStop, may_stop, rw_rpc_may_stop), .needs = AS(DESCRIBE_QUORUM)},
    /* AlterConfigs on the cluster, as for any setting of a broker. */
    {METHOD(Admin, SetMaintenance, set_maintenance, rw_rpc_set_maintenance), RW_RPC_CHANGES,
     .needs = AS(ALTER_CLIENT_QUOTAS)},
    {METHOD(Admin, ElectLeaders, elect_leaders, rw_rpc_elect_leaders), RW_RPC_CHANGES,
     .needs = AS(ELECT_LEADERS)},
    {METHOD(Admin, MovePartition, move_partition, rw_rpc_move_partition), RW_RPC_CHANGES,
     .needs = AS(ALTER_PARTITION_REASSIGNMENTS)},
    {METHOD(Admin, CancelMove, cancel_move, rw_rpc_cancel_move), RW_RPC_CHANGES,
     .needs = AS(ALTER_PARTITION_REASSIGNMENTS)},
    /* Describe on the one that is named, or on each that is told. */
    {METHOD(Admin, GetTopicHistory, get_topic_history, rw_rpc_get_topic_history), .flags = 0},
    {METHOD(Admin, GetGroupHistory, get_group_history, rw_rpc_get_group_history), .flags = 0},
    /* One's own rights are no secret, and Metadata tells everybody where the brokers are. */
    {METHOD(Admin, GetAccess, get_access, rw_rpc_get_access), .flags = 0},
    {METHOD(Admin, ListConsoles, list_consoles, rw_rpc_list_consoles), .flags = 0},

    /* Write on the topic of its header. */
    {"/opentelemetry.proto.collector.logs.v1.LogsService/Export", .begin = rw_rpc_export_logs,
     RW_HTTP_INGEST},
    {"/grpc.health.v1.Health/Check", MESSAGES(health_check), rw_rpc_check_health,
     .guard = RW_HTTP_PUBLIC},
    {"/grpc.health.v1.Health/Watch", MESSAGES(health_check), rw_rpc_watch_health, RW_HTTP_PUBLIC,
     .flags = RW_RPC_STREAMS_OUT},
    {"/grpc.reflection.v1.ServerReflection/ServerReflectionInfo", .begin = rw_rpc_reflect,
     RW_HTTP_RPC, RW_RPC_STREAMS},
    {"/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo", .begin = rw_rpc_reflect,
     RW_HTTP_RPC, RW_RPC_STREAMS},
    {0}};

const struct rw_rpc_method *rw_rpc_find_method(const struct rw_rpc_method *table,
                                               struct rw_str path)
{
    while (table->path && !rw_str_is(path, table->path))
        table++;
    return table->path ? table : NULL;
}

struct rw_str rw_rpc_service_of(const struct rw_rpc_method *method)
{
    return (struct rw_str){method->path + 1, (int32_t)strcspn(method->path + 1, "/")};
}
