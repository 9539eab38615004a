/* See needs.h. The rights are those that Apache Kafka asks for. */
#include "broker/authorization/needs.h"

#include "base/assert.h"

const struct rw_needs rw_needs[] = {
    /* records */
    [RW_API_PRODUCE] = {.topic = RW_OP_WRITE, .transaction = RW_OP_WRITE},
    [RW_API_FETCH] = {.topic = RW_OP_READ},
    [RW_API_LIST_OFFSETS] = {.topic = RW_OP_DESCRIBE},
    [RW_API_OFFSET_FOR_LEADER_EPOCH] = {.topic = RW_OP_DESCRIBE, .instead = RW_OP_CLUSTER_ACTION},
    [RW_API_DESCRIBE_PRODUCERS] = {.topic = RW_OP_READ},
    [RW_API_DELETE_RECORDS] = {.topic = RW_OP_DELETE},
    [RW_API_SHARE_FETCH] = {.topic = RW_OP_READ, .group = RW_OP_READ},
    [RW_API_SHARE_ACKNOWLEDGE] = {.topic = RW_OP_READ, .group = RW_OP_READ},

    /* topics and settings; those of brokers need the same operation on the cluster */
    [RW_API_METADATA] = {.topic = RW_OP_DESCRIBE},
    [RW_API_DESCRIBE_TOPIC_PARTITIONS] = {.topic = RW_OP_DESCRIBE},
    [RW_API_CREATE_TOPICS] = {.topic = RW_OP_CREATE, .instead = RW_OP_CREATE},
    [RW_API_DELETE_TOPICS] = {.topic = RW_OP_DELETE, .instead = RW_OP_DELETE},
    [RW_API_CREATE_PARTITIONS] = {.topic = RW_OP_ALTER},
    [RW_API_DESCRIBE_CONFIGS] = {.topic = RW_OP_DESCRIBE_CONFIGS, .group = RW_OP_DESCRIBE_CONFIGS},
    [RW_API_ALTER_CONFIGS] = {.topic = RW_OP_ALTER_CONFIGS, .group = RW_OP_ALTER_CONFIGS},
    [RW_API_INCREMENTAL_ALTER_CONFIGS] = {.topic = RW_OP_ALTER_CONFIGS,
                                          .group = RW_OP_ALTER_CONFIGS},

    /* groups */
    [RW_API_FIND_COORDINATOR] = {.group = RW_OP_DESCRIBE, .transaction = RW_OP_DESCRIBE},
    [RW_API_JOIN_GROUP] = {.group = RW_OP_READ},
    [RW_API_SYNC_GROUP] = {.group = RW_OP_READ},
    [RW_API_HEARTBEAT] = {.group = RW_OP_READ},
    [RW_API_LEAVE_GROUP] = {.group = RW_OP_READ},
    [RW_API_CONSUMER_GROUP_HEARTBEAT] = {.topic = RW_OP_DESCRIBE, .group = RW_OP_READ},
    [RW_API_SHARE_GROUP_HEARTBEAT] = {.topic = RW_OP_DESCRIBE, .group = RW_OP_READ},
    [RW_API_OFFSET_COMMIT] = {.topic = RW_OP_READ, .group = RW_OP_READ},
    [RW_API_ALTER_SHARE_GROUP_OFFSETS] = {.topic = RW_OP_READ, .group = RW_OP_READ},
    [RW_API_OFFSET_DELETE] = {.topic = RW_OP_READ, .group = RW_OP_DELETE},
    [RW_API_DELETE_SHARE_GROUP_OFFSETS] = {.topic = RW_OP_READ, .group = RW_OP_DELETE},
    [RW_API_OFFSET_FETCH] = {.topic = RW_OP_DESCRIBE, .group = RW_OP_DESCRIBE},
    [RW_API_DESCRIBE_SHARE_GROUP_OFFSETS] = {.topic = RW_OP_DESCRIBE, .group = RW_OP_DESCRIBE},
    [RW_API_CONSUMER_GROUP_DESCRIBE] = {.topic = RW_OP_DESCRIBE, .group = RW_OP_DESCRIBE},
    [RW_API_SHARE_GROUP_DESCRIBE] = {.topic = RW_OP_DESCRIBE, .group = RW_OP_DESCRIBE},
    [RW_API_DESCRIBE_GROUPS] = {.group = RW_OP_DESCRIBE},
    [RW_API_LIST_GROUPS] = {.group = RW_OP_DESCRIBE, .instead = RW_OP_DESCRIBE},
    [RW_API_DELETE_GROUPS] = {.group = RW_OP_DELETE},

    /* transactions */
    [RW_API_INIT_PRODUCER_ID] = {.transaction = RW_OP_WRITE},
    [RW_API_END_TXN] = {.transaction = RW_OP_WRITE},
    [RW_API_ADD_PARTITIONS_TO_TXN] = {.topic = RW_OP_WRITE, .transaction = RW_OP_WRITE},
    [RW_API_ADD_OFFSETS_TO_TXN] = {.group = RW_OP_READ, .transaction = RW_OP_WRITE},
    [RW_API_TXN_OFFSET_COMMIT] = {.topic = RW_OP_READ,
                                  .group = RW_OP_READ,
                                  .transaction = RW_OP_WRITE},
    [RW_API_WRITE_TXN_MARKERS] = {.cluster = RW_OP_CLUSTER_ACTION, .instead = RW_OP_ALTER},
    [RW_API_DESCRIBE_TRANSACTIONS] = {.topic = RW_OP_DESCRIBE, .transaction = RW_OP_DESCRIBE},
    [RW_API_LIST_TRANSACTIONS] = {.transaction = RW_OP_DESCRIBE},

    /* the cluster; a broker lists the brokers to everybody */
    [RW_API_DESCRIBE_CLUSTER] = {.cluster = RW_OP_DESCRIBE},
    [RW_API_DESCRIBE_ACLS] = {.cluster = RW_OP_DESCRIBE},
    [RW_API_DESCRIBE_USER_SCRAM_CREDENTIALS] = {.cluster = RW_OP_DESCRIBE},
    [RW_API_DESCRIBE_LOG_DIRS] = {.cluster = RW_OP_DESCRIBE},
    [RW_API_DESCRIBE_QUORUM] = {.cluster = RW_OP_DESCRIBE},
    [RW_API_LIST_PARTITION_REASSIGNMENTS] = {.cluster = RW_OP_DESCRIBE},
    [RW_API_LIST_CONFIG_RESOURCES] = {.cluster = RW_OP_DESCRIBE_CONFIGS},
    [RW_API_DESCRIBE_CLIENT_QUOTAS] = {.cluster = RW_OP_DESCRIBE_CONFIGS},
    [RW_API_ALTER_CLIENT_QUOTAS] = {.cluster = RW_OP_ALTER_CONFIGS},
    [RW_API_CREATE_ACLS] = {.cluster = RW_OP_ALTER},
    [RW_API_DELETE_ACLS] = {.cluster = RW_OP_ALTER},
    [RW_API_ALTER_USER_SCRAM_CREDENTIALS] = {.cluster = RW_OP_ALTER},
    [RW_API_ALTER_REPLICA_LOG_DIRS] = {.cluster = RW_OP_ALTER},
    [RW_API_ALTER_PARTITION_REASSIGNMENTS] = {.cluster = RW_OP_ALTER},
    [RW_API_ELECT_LEADERS] = {.cluster = RW_OP_ALTER},
    [RW_API_UPDATE_FEATURES] = {.cluster = RW_OP_ALTER},
    [RW_API_UNREGISTER_BROKER] = {.cluster = RW_OP_ALTER},
    [RW_API_ADD_RAFT_VOTER] = {.cluster = RW_OP_ALTER},
    [RW_API_REMOVE_RAFT_VOTER] = {.cluster = RW_OP_ALTER},
};

enum rw_acl_operation rw_needed(const struct rw_needs *needs, enum rw_acl_resource resource)
{
    const enum rw_acl_operation operation = resource == RW_ON_TOPIC     ? needs->topic
                                            : resource == RW_ON_GROUP   ? needs->group
                                            : resource == RW_ON_CLUSTER ? needs->cluster
                                                                        : needs->transaction;
    RW_ASSERT(operation);
    return operation;
}

bool rw_needs_are_waived(const struct rw_shard *s, const struct rw_principal *who,
                         const struct rw_needs *needs)
{
    return needs->instead && rw_may_quietly(s, who, needs->instead, RW_ON_CLUSTER, RW_CLUSTER_NAME);
}

/* Create and Delete on the cluster are wildcards too. Nodes need the reserved topics. */
static bool is_waived_for(const struct rw_shard *s, const struct rw_principal *who,
                          const struct rw_needs *needs, enum rw_acl_resource resource,
                          struct rw_str name)
{
    if (!rw_needs_are_waived(s, who, needs))
        return false;
    const struct rw_rules rules = rw_access_rules(s);
    return needs->instead == RW_OP_CLUSTER_ACTION ||
           !rw_rules_reserve(&rules, needs->instead, resource, name);
}

bool rw_may_ask(struct rw_shard *s, const struct rw_principal *who, const struct rw_needs *needs,
                enum rw_acl_resource resource, struct rw_str name)
{
    return is_waived_for(s, who, needs, resource, name) ||
           rw_may(s, who, rw_needed(needs, resource), resource, name);
}

bool rw_may_ask_quietly(const struct rw_shard *s, const struct rw_principal *who,
                        const struct rw_needs *needs, enum rw_acl_resource resource,
                        struct rw_str name)
{
    return is_waived_for(s, who, needs, resource, name) ||
           rw_may_quietly(s, who, rw_needed(needs, resource), resource, name);
}

/* Under another name, other ACLs would apply to its records. */
bool rw_may_undelete_topic(struct rw_shard *s, const struct rw_principal *who, struct rw_str name,
                           struct rw_str new_name)
{
    const bool renames = new_name.n >= 0 && !rw_str_eq(name, new_name);
    return rw_may_ask(s, who, &rw_needs[RW_API_DELETE_TOPICS], RW_ON_TOPIC, name) &&
           rw_may_create_topic(s, who, renames ? new_name : name) &&
           (!renames || rw_may(s, who, RW_OP_READ, RW_ON_TOPIC, name));
}
