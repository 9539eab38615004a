/* What goes wrong, in gRPC's terms: from our codes, from Kafka's errors, and to HTTP's statuses. */
#include "base/assert.h"
#include "broker/rpc/door.h"
#include "wire/error.h"

static const struct {
    const char *name;
    int http;
} statuses[] = {[RW_RPC_OK] = {"ok", 200},
                [RW_RPC_CANCELLED] = {"canceled", 503},
                [RW_RPC_UNKNOWN] = {"unknown", 500},
                [RW_RPC_INVALID_ARGUMENT] = {"invalid_argument", 400},
                [RW_RPC_DEADLINE_EXCEEDED] = {"deadline_exceeded", 504},
                [RW_RPC_NOT_FOUND] = {"not_found", 404},
                [RW_RPC_ALREADY_EXISTS] = {"already_exists", 409},
                [RW_RPC_PERMISSION_DENIED] = {"permission_denied", 403},
                [RW_RPC_RESOURCE_EXHAUSTED] = {"resource_exhausted", 429},
                [RW_RPC_FAILED_PRECONDITION] = {"failed_precondition", 400},
                [RW_RPC_ABORTED] = {"aborted", 409},
                [RW_RPC_OUT_OF_RANGE] = {"out_of_range", 400},
                [RW_RPC_UNIMPLEMENTED] = {"unimplemented", 501},
                [RW_RPC_INTERNAL] = {"internal", 500},
                [RW_RPC_UNAVAILABLE] = {"unavailable", 503},
                [RW_RPC_DATA_LOSS] = {"data_loss", 500},
                [RW_RPC_UNAUTHENTICATED] = {"unauthenticated", 401}};

const char *rw_rpc_status_name(enum rw_rpc_status status)
{
    return statuses[status].name;
}

int rw_rpc_http_status(enum rw_rpc_status status)
{
    return statuses[status].http;
}

/* ---- Kafka's errors ---- */

/* Of the others, those that may pass are UNAVAILABLE, and the rest INVALID_ARGUMENT. */
static const struct {
    int16_t error;
    enum rw_rpc_status status;
} errors[] = {{RW_KERR_UNKNOWN_SERVER_ERROR, RW_RPC_INTERNAL},
              {RW_KERR_OFFSET_OUT_OF_RANGE, RW_RPC_OUT_OF_RANGE},
              {RW_KERR_UNKNOWN_TOPIC_OR_PARTITION, RW_RPC_NOT_FOUND},
              {RW_KERR_GROUP_ID_NOT_FOUND, RW_RPC_NOT_FOUND},
              {RW_KERR_TOPIC_ALREADY_EXISTS, RW_RPC_ALREADY_EXISTS},
              {RW_KERR_NON_EMPTY_GROUP, RW_RPC_FAILED_PRECONDITION},
              {RW_KERR_POLICY_VIOLATION, RW_RPC_FAILED_PRECONDITION},
              {RW_KERR_TOPIC_DELETION_DISABLED, RW_RPC_FAILED_PRECONDITION},
              {RW_KERR_UNSUPPORTED_VERSION, RW_RPC_FAILED_PRECONDITION},
              {RW_KERR_UNKNOWN_MEMBER_ID, RW_RPC_ABORTED},
              {RW_KERR_FENCED_MEMBER_EPOCH, RW_RPC_ABORTED},
              {RW_KERR_STALE_MEMBER_EPOCH, RW_RPC_ABORTED},
              {RW_KERR_GROUP_MAX_SIZE_REACHED, RW_RPC_RESOURCE_EXHAUSTED},
              {RW_KERR_SHARE_SESSION_LIMIT_REACHED, RW_RPC_RESOURCE_EXHAUSTED},
              {RW_KERR_THROTTLING_QUOTA_EXCEEDED, RW_RPC_RESOURCE_EXHAUSTED},
              {RW_KERR_TOPIC_AUTHORIZATION_FAILED, RW_RPC_PERMISSION_DENIED},
              {RW_KERR_GROUP_AUTHORIZATION_FAILED, RW_RPC_PERMISSION_DENIED},
              {RW_KERR_CLUSTER_AUTHORIZATION_FAILED, RW_RPC_PERMISSION_DENIED}};

void rw_rpc_fail_kafka(struct rw_rpc_call *call, int16_t error, struct rw_str detail)
{
    enum rw_rpc_status status =
        rw_kerr_retriable(error) ? RW_RPC_UNAVAILABLE : RW_RPC_INVALID_ARGUMENT;
    for (size_t i = 0; i < RW_COUNT(errors); i++)
        if (errors[i].error == error)
            status = errors[i].status;
    if (detail.n <= 0)
        detail = rw_str(rw_kerr_text(error));
    rw_rpc_fail(call, status, "%.*s (%s)", detail.n, detail.p, rw_kerr_name(error));
}

bool rw_rpc_bears(struct rw_rpc_call *call, int16_t error, struct rw_str detail, int64_t *since_us)
{
    /* The own image has the topic, or the method would not have asked: another is behind. */
    if (error == RW_KERR_UNKNOWN_TOPIC_OR_PARTITION || error == RW_KERR_UNKNOWN_TOPIC_ID)
        error = RW_KERR_NOT_LEADER_OR_FOLLOWER;
    if (!*since_us)
        *since_us = rw_rpc_now_us(call);
    if (!rw_kerr_retriable(error) || rw_rpc_now_us(call) - *since_us >= RW_RPC_PATIENCE_US)
        rw_rpc_fail_kafka(call, error, detail);
    return !call->has_ended;
}

bool rw_rpc_retries(struct rw_rpc_call *call, int16_t error, struct rw_str detail,
                    rw_rpc_step *again)
{
    if (error && rw_rpc_bears(call, error, detail, &call->failing_since_us)) {
        call->step_at_us = rw_rpc_now_us(call) + RW_RPC_PAUSE_US;
        rw_rpc_then(call, again);
    }
    return error != 0;
}

/* ---- our codes ---- */

void rw_rpc_fail_err(struct rw_rpc_call *call, const struct rw_err *err)
{
    const int http = rw_http_status_of(err->code);
    rw_rpc_fail(call,
                err->code == RW_E_AUTH ? rw_rpc_refusal(call)
                : http == 503          ? RW_RPC_UNAVAILABLE
                : http == 500          ? RW_RPC_INTERNAL
                                       : RW_RPC_INVALID_ARGUMENT,
                "%s", err->text);
}

/* ---- what is missing ---- */

const struct rw_meta_topic *rw_rpc_topic(struct rw_rpc_call *call, const char *name)
{
    const struct rw_meta_topic *t = rw_meta_topic(rw_rpc_meta(call), rw_str(name));
    if (!t)
        rw_rpc_fail(call, RW_RPC_NOT_FOUND, "topic '%.250s' does not exist", name);
    return t;
}

const struct rw_meta_topic *rw_rpc_same_topic(struct rw_rpc_call *call, const char *name,
                                              struct rw_uuid id)
{
    const struct rw_meta_topic *t = rw_meta_topic_by_id(rw_rpc_meta(call), id);
    if (!t)
        rw_rpc_fail(call, RW_RPC_NOT_FOUND, "topic '%s' was deleted", name);
    return t;
}

bool rw_rpc_has_partition(struct rw_rpc_call *call, const struct rw_meta_topic *t, int32_t index)
{
    if (index < 0 || index >= t->n_partitions)
        rw_rpc_fail(call, RW_RPC_NOT_FOUND, "topic '%s' has partitions 0 to %d, not %d", t->name,
                    t->n_partitions - 1, index);
    return !call->has_ended;
}

bool rw_rpc_has_broker(struct rw_rpc_call *call, int32_t id)
{
    if (!rw_meta_broker(rw_rpc_meta(call), id))
        rw_rpc_fail(call, RW_RPC_NOT_FOUND, "the cluster has no broker %d", id);
    return !call->has_ended;
}
