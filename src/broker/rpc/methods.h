/* The table of methods, and the rights that they need. */
#pragma once

#include "auth/quotas.h"
#include "broker/authorization/needs.h"
#include "broker/rpc/call.h"

enum rw_rpc_flag {
    RW_RPC_STREAMS_IN = 1,
    RW_RPC_STREAMS_OUT = 2,
    RW_RPC_STREAMS = 3,
    RW_RPC_CHANGES = 4, /* refused to callers who may only look */
    RW_RPC_READS = 8    /* it returns records */
};

struct rw_rpc_method {
    const char *path; /* "/package.Service/Method"; NULL ends a table */
    /* NULL: the method reads and writes bytes, and there is no JSON for it. */
    const ProtobufCMessageDescriptor *request, *response;
    rw_rpc_step *begin;
    enum rw_http_guard guard;
    unsigned flags;
    /* The row of Kafka's request for the same thing: it is applied to the cluster, and to the
     * fields `topic` and `group` if the request has them. May be NULL. A method's asks are made
     * with the broker's own rights, so all else it must check itself. */
    const struct rw_needs *needs;
    unsigned bulk; /* the number of a field that the method reads from the bytes itself */
};

extern const struct rw_rpc_method rw_rpc_methods[];

/* NULL: there is none. */
const struct rw_rpc_method *rw_rpc_find_method(const struct rw_rpc_method *table,
                                               struct rw_str path);
/* "package.Service" */
struct rw_str rw_rpc_service_of(const struct rw_rpc_method *method);

/* ---- rights.c ---- */

/* For leaving things out of a list, as Kafka's request with this key would. */
bool rw_rpc_may(const struct rw_rpc_call *call, enum rw_api_key as, enum rw_acl_resource resource,
                const char *name);
/* The same, but fails the call. */
bool rw_rpc_must(struct rw_rpc_call *call, enum rw_api_key as, enum rw_acl_resource resource,
                 const char *name);
bool rw_rpc_must_create(struct rw_rpc_call *call, const char *topic);
/* Those of the table. Only the first message of a call has to name its topic and group. */
bool rw_rpc_check_rights(struct rw_rpc_call *call, const ProtobufCMessage *in);
/* Counts records against the caller's quota, and as its usage of the topic unless that is NULL. */
void rw_rpc_charge(struct rw_rpc_call *call, enum rw_quota_key key, const char *topic,
                   size_t bytes);
/* Asked before records move, so that a client gains nothing by giving up and calling again. False:
 * the call is woken when the pause is over. */
bool rw_rpc_is_within_quota(struct rw_rpc_call *call, enum rw_quota_key key);

rw_rpc_step rw_rpc_produce, rw_rpc_read, rw_rpc_consume, rw_rpc_consume_group, rw_rpc_receive;
rw_rpc_step rw_rpc_search, rw_rpc_export_logs;
rw_rpc_step rw_rpc_get_cluster, rw_rpc_list_topics, rw_rpc_get_topic, rw_rpc_create_topic,
    rw_rpc_alter_topic, rw_rpc_trim_topic, rw_rpc_delete_topic;
rw_rpc_step rw_rpc_list_deleted_topics, rw_rpc_undelete_topic, rw_rpc_erase_deleted_topic;
rw_rpc_step rw_rpc_list_groups, rw_rpc_get_group, rw_rpc_reset_offsets, rw_rpc_delete_group;
rw_rpc_step rw_rpc_get_traffic, rw_rpc_get_group_settings, rw_rpc_list_transactions;
rw_rpc_step rw_rpc_list_users, rw_rpc_set_user, rw_rpc_delete_user, rw_rpc_list_acls,
    rw_rpc_create_acl, rw_rpc_delete_acl;
rw_rpc_step rw_rpc_list_clients;
rw_rpc_step rw_rpc_list_quotas, rw_rpc_set_quota, rw_rpc_get_access, rw_rpc_list_consoles;
rw_rpc_step rw_rpc_list_limits, rw_rpc_set_limits;
rw_rpc_step rw_rpc_get_node, rw_rpc_get_node_settings, rw_rpc_get_quorum, rw_rpc_elect_leaders,
    rw_rpc_move_partition, rw_rpc_cancel_move, rw_rpc_get_topic_history, rw_rpc_get_group_history;
rw_rpc_step rw_rpc_may_stop, rw_rpc_set_maintenance;
rw_rpc_step rw_rpc_check_health, rw_rpc_watch_health, rw_rpc_reflect;
