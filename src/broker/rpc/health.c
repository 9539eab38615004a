/* gRPC's standard health check. It says what /readyz says, for the broker and each service. */
#include "broker/rpc/door.h"
#include "broker/service.h"
#include "health.pb-c.h"

#define STATUS(name) PB__HEALTH_CHECK_RESPONSE__SERVING_STATUS__##name

enum { WATCH_US = 1000000 };

static Pb__HealthCheckResponse__ServingStatus health_of(struct rw_rpc_call *call)
{
    const Pb__HealthCheckRequest *in = call->in;
    const struct rw_rpc_method *m = call->hub->methods;
    struct rw_buf reasons = {0};
    while (*in->service && m->path && !rw_str_is(rw_rpc_service_of(m), in->service))
        m++;
    if (!m->path)
        return STATUS(SERVICE_UNKNOWN);
    call->shard->broker->service->unready(call->shard, &reasons);
    const bool is_ready = !reasons.n && !reasons.failed;
    rw_buf_deinit(&reasons);
    return is_ready ? STATUS(SERVING) : STATUS(NOT_SERVING);
}

void rw_rpc_check_health(struct rw_rpc_call *call)
{
    Pb__HealthCheckResponse out = PB__HEALTH_CHECK_RESPONSE__INIT;
    out.status = health_of(call);
    if (out.status == STATUS(SERVICE_UNKNOWN))
        rw_rpc_fail(call, RW_RPC_NOT_FOUND, "there is no such service");
    rw_rpc_reply(call, &out);
}

static void tell_changed_health(struct rw_rpc_call *call)
{
    Pb__HealthCheckResponse *told = call->state;
    const Pb__HealthCheckResponse__ServingStatus now = health_of(call);
    rw_rpc_wake_in(call, WATCH_US);
    if (now == told->status || rw_rpc_is_full(call))
        return;
    told->status = now;
    const size_t begun = rw_rpc_begin(call);
    rw_pb_pack(&call->out, told);
    rw_rpc_send(call, begun);
}

void rw_rpc_watch_health(struct rw_rpc_call *call)
{
    call->state = rw_rpc_new(call, &pb__health_check_response__descriptor);
    rw_rpc_repeat(call, tell_changed_health);
}
