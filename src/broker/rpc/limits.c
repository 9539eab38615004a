/* ListLimits reads the image. SetLimits goes through this broker's handler. */
#include <inttypes.h>
#include <stdio.h>
#include "admin.pb-c.h"
#include "broker/route/prefix_usage.h"
#include "broker/rpc/methods.h"
#include "broker/rpc/to_brokers.h"

static void describe_prefix(struct rw_rpc_call *call, Pb__PrefixLimits *out,
                            const struct rw_prefix_limits *p)
{
    out->prefix = rw_rpc_text(call, rw_limits_pattern(p));
    out->limits = rw_rpc_list(call, &pb__prefix_limits__limits_entry__descriptor, RW_LIMIT_KINDS);
    for (int kind = 0; out->limits && kind < RW_LIMIT_KINDS; kind++) {
        char number[32];
        if (p->of[kind] < 0)
            continue;
        (void)snprintf(number, sizeof(number), "%" PRId64, p->of[kind]);
        out->limits[out->n_limits]->key = rw_limit_names[kind];
        out->limits[out->n_limits++]->value = rw_rpc_text(call, rw_str(number));
    }
    out->partitions = p->partitions;
    if (p->bytes >= 0)
        RW_PB_SET(out, bytes, p->bytes);
    out->full = rw_prefix_is_full(p);
}

void rw_rpc_list_limits(struct rw_rpc_call *call)
{
    Pb__ListLimitsResponse out = PB__LIST_LIMITS_RESPONSE__INIT;
    struct rw_limit_set set;
    if (rw_prefix_usage_of(call->shard, &call->arena, &set)) {
        rw_rpc_no_memory(call);
        return;
    }
    out.prefixes = rw_rpc_list(call, &pb__prefix_limits__descriptor, set.n);
    for (; out.prefixes && out.n_prefixes < set.n; out.n_prefixes++)
        describe_prefix(call, out.prefixes[out.n_prefixes], &set.at[out.n_prefixes]);
    rw_rpc_reply(call, &out);
}

static void take_present_limits(struct rw_rpc_call *call, const char *prefix,
                                int64_t of[RW_LIMIT_KINDS])
{
    struct rw_limit_set set;
    if (rw_prefix_usage_of(call->shard, &call->arena, &set)) {
        rw_rpc_no_memory(call);
        return;
    }
    for (size_t i = 0; i < set.n; i++)
        if (rw_str_is(rw_limits_pattern(&set.at[i]), prefix))
            memcpy(of, set.at[i].of, sizeof(set.at[i].of));
}

void rw_rpc_set_limits(struct rw_rpc_call *call)
{
    const Pb__SetLimitsRequest *in = call->in;
    const char *problem = rw_limits_pattern_problem(rw_str(in->prefix));
    int64_t of[RW_LIMIT_KINDS];
    struct rw_err err;
    rw_limits_clear(of);
    if (in->keep_others)
        take_present_limits(call, in->prefix, of);
    for (size_t i = 0; !problem && i < in->n_limits; i++) {
        const struct rw_pair limit = {rw_str(in->limits[i]->key), rw_str(in->limits[i]->value)};
        const int kind = rw_limit_named(limit.name);
        if (in->keep_others && kind >= 0 && limit.value.n == 0)
            of[kind] = -1;
        else if (rw_limit_read(limit, of, &err))
            problem = err.text;
    }
    if (problem) {
        rw_rpc_fail(call, RW_RPC_INVALID_ARGUMENT, "%s", problem);
        return;
    }
    call->state = rw_rpc_ask_controller(
        call, rw_build_set_limits(&call->arena, rw_str(in->prefix), of), rw_rpc_reply_if_accepted);
}
