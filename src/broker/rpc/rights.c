/* Whether a caller may do what it asks for, and how fast: broker/authorization decides, as for
 * Kafka. */
#include "broker/authorization/attribution.h"
#include "broker/authorization/quota.h"
#include "broker/rpc/methods.h"

enum { NAME_BYTES_MAX = 32767, QUOTA_MS = 1000 };

bool rw_rpc_may(const struct rw_rpc_call *call, enum rw_api_key as, enum rw_acl_resource resource,
                const char *name)
{
    return rw_may_ask_quietly(call->shard, &call->caller.who, &rw_needs[as], resource,
                              rw_str(name));
}

/* The cluster's name is "". */
static bool demand(struct rw_rpc_call *call, const struct rw_needs *needs,
                   enum rw_acl_resource resource, const char *name)
{
    if (!rw_may_ask(call->shard, &call->caller.who, needs, resource,
                    resource == RW_ON_CLUSTER ? RW_CLUSTER_NAME : rw_str(name)))
        rw_rpc_fail(call, rw_rpc_refusal(call), "user %.100s lacks the right %s on %s%s%.250s",
                    rw_principal_name(&call->caller.who),
                    rw_acl_operation_name((int)rw_needed(needs, resource)),
                    *name ? rw_acl_resource_name((int)resource) : "the cluster", *name ? " " : "",
                    name);
    return !call->has_ended;
}

bool rw_rpc_must(struct rw_rpc_call *call, enum rw_api_key as, enum rw_acl_resource resource,
                 const char *name)
{
    return demand(call, &rw_needs[as], resource, name);
}

bool rw_rpc_must_create(struct rw_rpc_call *call, const char *topic)
{
    return rw_rpc_must(call, RW_API_CREATE_TOPICS, RW_ON_TOPIC, topic);
}

static bool check_field(struct rw_rpc_call *call, const ProtobufCMessage *in, const char *field,
                        enum rw_acl_resource resource)
{
    const ProtobufCFieldDescriptor *f =
        protobuf_c_message_descriptor_get_field_by_name(in->descriptor, field);
    const char *name;
    if (!f)
        return true;
    memcpy((void *)&name, (const char *)in + f->offset, sizeof(name));
    if (!*name && call->first)
        return true;
    if (!*name || strlen(name) > NAME_BYTES_MAX) {
        rw_rpc_fail(call, RW_RPC_INVALID_ARGUMENT, "%s is %s", field,
                    *name ? "too long" : "missing");
        return false;
    }
    return demand(call, call->method->needs, resource, name);
}

bool rw_rpc_check_rights(struct rw_rpc_call *call, const ProtobufCMessage *in)
{
    const struct rw_needs *needs = call->method->needs;
    return !needs || ((!needs->cluster || demand(call, needs, RW_ON_CLUSTER, "")) &&
                      (!needs->group || check_field(call, in, "group", RW_ON_GROUP)) &&
                      (!needs->topic || check_field(call, in, "topic", RW_ON_TOPIC)));
}

/* Returns the pause in milliseconds. */
static int32_t spend_quota(struct rw_rpc_call *call, enum rw_quota_key key, size_t bytes)
{
    struct rw_shard *s = call->shard;
    return rw_quota_is_any_set(s)
               ? rw_quota_spend(s, rw_quota_of(s, &call->caller.who, RW_STR_NULL, key),
                                (double)bytes)
               : 0;
}

void rw_rpc_charge(struct rw_rpc_call *call, enum rw_quota_key key, const char *topic, size_t bytes)
{
    if (topic)
        rw_attribute_bytes(call->shard, &call->caller.who, "grpc", key, rw_str(topic), bytes);
    spend_quota(call, key, bytes);
}

bool rw_rpc_is_within_quota(struct rw_rpc_call *call, enum rw_quota_key key)
{
    const int32_t pause_ms = spend_quota(call, key, 0);
    rw_attribute_pause(call->shard, &call->caller.who, "grpc", key, pause_ms);
    if (pause_ms > 0) /* and looks again now and then: the quota may be raised */
        rw_rpc_wake_in(call, (pause_ms < QUOTA_MS ? pause_ms : QUOTA_MS) * INT64_C(1000));
    return pause_ms <= 0;
}
