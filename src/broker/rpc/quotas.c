/* ListQuotas reads the image. SetQuota goes through this broker's handler. */
#include <stdio.h>
#include "admin.pb-c.h"
#include "admin/access.h"
#include "auth/typed.h"
#include "broker/rpc/methods.h"
#include "broker/rpc/to_brokers.h"

static void describe_quota(struct rw_rpc_call *call, Pb__Quota *out, const struct rw_quota *q)
{
    out->entity = rw_rpc_list(call, &pb__quota_name__descriptor, RW_QUOTA_PARTS);
    out->rates = rw_rpc_list(call, &pb__quota__rates_entry__descriptor, RW_QUOTA_KEYS);
    for (int part = 0; out->entity && part < RW_QUOTA_PARTS; part++) {
        if (!q->entity.has[part])
            continue;
        Pb__QuotaName *name = out->entity[out->n_entity++];
        name->type = rw_quota_part_names[part];
        if (q->entity.names[part].n >= 0)
            RW_PB_SET(name, name, rw_rpc_text(call, q->entity.names[part]));
    }
    for (int key = 0; out->rates && key < RW_QUOTA_KEYS; key++) {
        char number[32];
        if (q->values[key] <= 0)
            continue;
        (void)snprintf(number, sizeof(number), "%.15g", q->values[key]);
        out->rates[out->n_rates]->key = rw_quota_key_names[key];
        out->rates[out->n_rates++]->value = rw_rpc_text(call, rw_str(number));
    }
}

void rw_rpc_list_quotas(struct rw_rpc_call *call)
{
    const struct rw_quotas *set = &rw_rpc_meta(call)->quotas;
    const struct rw_quota **all = rw_quotas_sorted(set, &call->arena);
    Pb__ListQuotasResponse out = PB__LIST_QUOTAS_RESPONSE__INIT;
    if (!all) {
        rw_rpc_no_memory(call);
        return;
    }
    out.quotas = rw_rpc_list(call, &pb__quota__descriptor, set->by_entity.n);
    for (; out.quotas && out.n_quotas < set->by_entity.n; out.n_quotas++)
        describe_quota(call, out.quotas[out.n_quotas], all[out.n_quotas]);
    rw_rpc_reply(call, &out);
}

static double parse_rate(struct rw_rpc_call *call, const char *key, const char *text)
{
    const Pb__SetQuotaRequest *in = call->in;
    const int with_units_of = in->typed_rates ? rw_quota_key_named(rw_str(key)) : -1;
    double rate = 0;
    if (!rw_quota_typed_rate(with_units_of, text, &rate))
        rw_rpc_fail(call, RW_RPC_INVALID_ARGUMENT, "%.100s must be a number above 0, not '%.100s'",
                    key, text);
    return rate;
}

static struct rw_pair parse_name(struct rw_rpc_call *call, const Pb__QuotaName *of)
{
    struct rw_pair p = {rw_str(of->type), of->has_name_case ? rw_str(of->name) : RW_STR_NULL};
    if (!((const Pb__SetQuotaRequest *)call->in)->typed_entity)
        return p;
    p.value = rw_quota_typed_name(p.value);
    const char *doubt = rw_quota_doubt(rw_quota_part_named(p.name), p.value);
    if (doubt)
        rw_rpc_fail(call, RW_RPC_INVALID_ARGUMENT, "'%.100s': %s", of->name, doubt);
    return p;
}

void rw_rpc_set_quota(struct rw_rpc_call *call)
{
    const Pb__SetQuotaRequest *in = call->in;
    struct rw_pair *whose = rw_rpc_array(call, in->n_entity, sizeof(*whose));
    struct rw_rate_change *rates = rw_rpc_array(call, in->n_set + in->n_unset, sizeof(*rates));
    int32_t n = 0;
    if (!in->n_entity)
        rw_rpc_fail(call, RW_RPC_INVALID_ARGUMENT, "entity is missing");
    if (call->has_ended)
        return;
    for (size_t i = 0; i < in->n_entity; i++)
        whose[i] = parse_name(call, in->entity[i]);
    for (size_t i = 0; i < in->n_set; i++)
        rates[n++] = (struct rw_rate_change){
            rw_str(in->set[i]->key), .value = parse_rate(call, in->set[i]->key, in->set[i]->value)};
    for (size_t i = 0; i < in->n_unset; i++)
        rates[n++] = (struct rw_rate_change){rw_str(in->unset[i]), .is_removed = true};
    call->state = rw_rpc_ask_controller(
        call, rw_build_alter_quota(&call->arena, whose, (int32_t)in->n_entity, rates, n),
        rw_rpc_reply_if_accepted);
}
