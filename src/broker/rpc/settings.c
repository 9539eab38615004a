/* See settings.h; and GetGroupSettings and GetNodeSettings. */
#include "broker/rpc/settings.h"

#include "broker/rpc/methods.h"

struct rw_rpc_request *rw_rpc_ask_settings(struct rw_rpc_call *call, struct rw_resource of)
{
    const struct rw_settings_query all = {.of = of};
    return rw_rpc_ask_admin(
        call, rw_rpc_here(call),
        rw_build_describe_settings(&call->arena, &all, 1, RW_WITH_DOCUMENTATION), RW_RPC_WRITE_US);
}

struct rw_rpc_request *rw_rpc_ask_node_settings(struct rw_rpc_call *call, int32_t node,
                                                struct rw_str *keys, int32_t n_keys)
{
    const struct rw_settings_query query = {rw_of_broker(&call->arena, node), keys, n_keys};
    return rw_rpc_ask_admin(
        call, node,
        rw_build_describe_settings(&call->arena, &query, 1, keys ? 0 : RW_WITH_DOCUMENTATION),
        rw_rpc_look_us(call, node));
}

Pb__Setting **rw_rpc_settings_of(struct rw_rpc_call *call, const struct rw_rpc_request *ask,
                                 size_t *ret_n)
{
    const struct rw_describe_configs_response *m = rw_rpc_accepted_answer(call, ask);
    if (!m)
        return NULL;
    Pb__Setting **all = rw_rpc_list(call, &pb__setting__descriptor, (size_t)m->results->n_configs);
    *ret_n = all ? (size_t)m->results->n_configs : 0;
    for (size_t i = 0; i < *ret_n; i++) {
        const struct rw_describe_configs_response_config *c = &m->results->configs[i];
        all[i]->name = rw_rpc_text(call, c->name);
        if (c->value.n >= 0)
            RW_PB_SET(all[i], value, rw_rpc_text(call, c->value));
        if (protobuf_c_enum_descriptor_get_value(&pb__source__descriptor, c->config_source))
            all[i]->source = (Pb__Source)c->config_source; /* the numbers are Kafka's */
        /* A topic's or group's keys are marked only for MirrorMaker's sake. */
        all[i]->read_only = c->read_only && m->results->resource_type == RW_RESOURCE_BROKER;
        all[i]->doc = rw_rpc_text(call, c->documentation);
    }
    return all;
}

static void answer_group_settings(struct rw_rpc_call *call)
{
    Pb__GetGroupSettingsResponse out = PB__GET_GROUP_SETTINGS_RESPONSE__INIT;
    out.settings = rw_rpc_settings_of(call, call->state, &out.n_settings);
    rw_rpc_reply(call, &out);
}

void rw_rpc_get_group_settings(struct rw_rpc_call *call)
{
    const Pb__GetGroupSettingsRequest *in = call->in;
    call->state = rw_rpc_ask_settings(call, RW_OF_GROUP(in->group));
    rw_rpc_then(call, answer_group_settings);
}

static void answer_node_settings(struct rw_rpc_call *call)
{
    const struct rw_rpc_request *ask = call->state;
    const struct rw_describe_configs_response *m = ask->response;
    Pb__GetNodeSettingsResponse out = PB__GET_NODE_SETTINGS_RESPONSE__INIT;
    if (m && m->n_results > 0)
        out.settings = rw_rpc_settings_of(call, ask, &out.n_settings);
    else
        rw_rpc_fail(call, RW_RPC_UNAVAILABLE, "broker %d does not answer", ask->node);
    rw_rpc_reply(call, &out);
}

void rw_rpc_get_node_settings(struct rw_rpc_call *call)
{
    const Pb__GetNodeSettingsRequest *in = call->in;
    if (rw_rpc_has_broker(call, in->node))
        call->state = rw_rpc_ask_node_settings(call, in->node, NULL, 0);
    rw_rpc_then(call, answer_node_settings);
}
