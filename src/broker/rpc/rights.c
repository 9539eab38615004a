/* Whether a caller may do what it asks for, and how fast: broker/access decides, as for Kafka. */
#include "broker/access/quota.h"
#include "broker/rpc/methods.h"

enum { NAME_BYTES_MAX = 32767 };

static struct rw_str resource_name(enum rw_acl_resource resource, const char *name)
{
    return resource == RW_ON_CLUSTER ? RW_CLUSTER_NAME : rw_str(name);
}

bool rw_rpc_may(const struct rw_rpc_call *call, enum rw_acl_operation operation,
                enum rw_acl_resource resource, const char *name)
{
    return rw_may_quietly(call->shard, &call->caller.who, operation, resource,
                          resource_name(resource, name));
}

bool rw_rpc_must(struct rw_rpc_call *call, enum rw_acl_operation operation,
                 enum rw_acl_resource resource, const char *name)
{
    if (!rw_may(call->shard, &call->caller.who, operation, resource, resource_name(resource, name)))
        rw_rpc_fail(call, rw_rpc_refusal(call), "user %.100s lacks the right %s on %s%s%.250s",
                    rw_principal_name(&call->caller.who), rw_acl_operation_name((int)operation),
                    *name ? rw_acl_resource_name((int)resource) : "the cluster", *name ? " " : "",
                    name);
    return !call->has_ended;
}

bool rw_rpc_must_create(struct rw_rpc_call *call, const char *topic)
{
    return rw_rpc_may(call, RW_OP_CREATE, RW_ON_CLUSTER, "") ||
           rw_rpc_must(call, RW_OP_CREATE, RW_ON_TOPIC, topic);
}

static bool check_field(struct rw_rpc_call *call, const ProtobufCMessage *in, const char *field,
                        enum rw_acl_operation operation, enum rw_acl_resource resource)
{
    const char *name;
    if (!operation)
        return true;
    const unsigned at =
        protobuf_c_message_descriptor_get_field_by_name(in->descriptor, field)->offset;
    memcpy((void *)&name, (const char *)in + at, sizeof(name));
    if (!*name && call->first)
        return true;
    if (!*name || strlen(name) > NAME_BYTES_MAX) {
        rw_rpc_fail(call, RW_RPC_INVALID_ARGUMENT, "%s is %s", field,
                    *name ? "too long" : "missing");
        return false;
    }
    return operation == RW_OP_CREATE ? rw_rpc_must_create(call, name)
                                     : rw_rpc_must(call, operation, resource, name);
}

bool rw_rpc_check_rights(struct rw_rpc_call *call, const ProtobufCMessage *in)
{
    const struct rw_rpc_method *m = call->method;
    return (!m->cluster || rw_rpc_must(call, m->cluster, RW_ON_CLUSTER, "")) &&
           check_field(call, in, "group", m->group, RW_ON_GROUP) &&
           check_field(call, in, "topic", m->topic, RW_ON_TOPIC);
}

int64_t rw_rpc_charge(struct rw_rpc_call *call, bool is_write, size_t bytes)
{
    if (!rw_quota_is_any_set(call->shard))
        return 0;
    const struct rw_limit limit = rw_quota_of(call->shard, &call->caller.who, RW_STR_NULL,
                                              is_write ? RW_QUOTA_PRODUCE : RW_QUOTA_FETCH);
    return rw_rpc_now_us(call) + rw_quota_spend(call->shard, limit, (double)bytes) * INT64_C(1000);
}
