/* ListAcls reads the image. CreateAcl and DeleteAcl go through this broker's handlers. */
#include "admin.pb-c.h"
#include "admin/access.h"
#include "auth/typed.h"
#include "broker/rpc/to_brokers.h"
#include "broker/rpc/methods.h"

static void describe_acl(struct rw_rpc_call *call, Pb__Acl *out, const struct rw_acl *acl)
{
    out->principal = rw_rpc_text(call, acl->principal);
    out->host = rw_rpc_text(call, acl->host);
    out->deny = acl->permission == RW_ACL_DENY;
    out->operation = rw_acl_operation_name(acl->operation);
    out->resource_type = rw_acl_resource_name(acl->resource);
    out->resource = rw_rpc_text(call, acl->name);
    out->prefix = acl->pattern == RW_ACL_PREFIXED;
    if (rw_acl_doubt(acl))
        RW_PB_SET(out, warning, rw_acl_doubt(acl));
}

void rw_rpc_list_acls(struct rw_rpc_call *call)
{
    Pb__ListAclsResponse out = PB__LIST_ACLS_RESPONSE__INIT;
    size_t n;
    const struct rw_acl_entry **all =
        rw_acls_select(&rw_rpc_meta(call)->acls, &RW_ACL_FILTER_ALL, &call->arena, &n);
    if (!all) {
        rw_rpc_no_memory(call);
        return;
    }
    out.enforced = rw_config_broker(call->shard->config)->access.has_authorizer;
    out.acls = rw_rpc_list(call, &pb__acl__descriptor, n);
    for (; out.acls && out.n_acls < n; out.n_acls++)
        describe_acl(call, out.acls[out.n_acls], &all[out.n_acls]->acl);
    rw_rpc_reply(call, &out);
}

/* 0: there is none. */
static int8_t resource_named(const char *name)
{
    for (int resource = RW_ON_TOPIC; resource <= RW_ON_USER; resource++)
        if (!strcmp(name, rw_acl_resource_name(resource)))
            return (int8_t)resource;
    return 0;
}

/* False: the call has ended. What passes names one ACL, also as a filter. */
static bool take_acl(struct rw_rpc_call *call, const Pb__Acl *in, struct rw_acl *ret)
{
    if (!in) {
        rw_rpc_fail(call, RW_RPC_INVALID_ARGUMENT, "acl is missing");
        return false;
    }
    *ret = (struct rw_acl){.resource = resource_named(in->resource_type),
                           .pattern = in->prefix ? RW_ACL_PREFIXED : RW_ACL_LITERAL,
                           .operation = (int8_t)rw_acl_operation_named(in->operation),
                           .permission = in->deny ? RW_ACL_DENY : RW_ACL_ALLOW,
                           .name = rw_str(in->resource),
                           .principal = rw_str(in->principal),
                           .host = rw_str(*in->host ? in->host : "*")};
    if (!ret->resource)
        rw_rpc_fail(call, RW_RPC_INVALID_ARGUMENT,
                    "resource_type must be such as topic, group, cluster or transactional-id");
    else if (!ret->operation)
        rw_rpc_fail(call, RW_RPC_INVALID_ARGUMENT,
                    "operation must be such as read, write, describe-configs or all");
    return !call->has_ended;
}

/* False: the call has ended. */
static bool read_as_typed(struct rw_rpc_call *call, const Pb__Acl *in, struct rw_acl *a)
{
    const bool is_nameless = a->resource == RW_ON_CLUSTER && a->name.n == 0;
    const struct rw_acl on =
        rw_acl_typed_resource(a->resource, is_nameless ? RW_CLUSTER_NAME : a->name, true);
    a->name = on.name;
    if (!in->prefix)
        a->pattern = on.pattern;
    a->principal = rw_acl_typed_principal(&call->arena, in->principal);
    if (!a->principal.p)
        rw_rpc_no_memory(call);
    else if (a->operation != RW_OP_ALL &&
             !(rw_acl_operations_of((enum rw_acl_resource)a->resource) >> a->operation & 1))
        rw_rpc_fail(call, RW_RPC_INVALID_ARGUMENT, "operation '%s' does not apply to a %s",
                    rw_acl_operation_name(a->operation), rw_acl_resource_name(a->resource));
    return !call->has_ended;
}

struct acl_creation {
    struct rw_acl acl;
    struct rw_rpc_request *ask;
};

static void acl_was_created(struct rw_rpc_call *call)
{
    const struct acl_creation *c = call->state;
    Pb__CreateAclResponse out = PB__CREATE_ACL_RESPONSE__INIT;
    Pb__Acl stored = PB__ACL__INIT;
    if (!rw_rpc_accepted_answer(call, c->ask))
        return;
    describe_acl(call, &stored, &c->acl);
    out.acl = ((const Pb__CreateAclRequest *)call->in)->typed ? &stored : NULL;
    rw_rpc_reply(call, &out);
}

void rw_rpc_create_acl(struct rw_rpc_call *call)
{
    const Pb__CreateAclRequest *in = call->in;
    struct acl_creation *c = call->state = rw_rpc_array(call, 1, sizeof(*c));
    if (!c || !take_acl(call, in->acl, &c->acl) ||
        (in->typed && !read_as_typed(call, in->acl, &c->acl)))
        return;
    const char *problem =
        in->typed ? rw_acl_doubt(&c->acl) : rw_principal_problem(c->acl.principal);
    if (problem)
        rw_rpc_fail(call, RW_RPC_INVALID_ARGUMENT, "%s", problem);
    else
        c->ask = rw_rpc_ask_controller(call, rw_build_create_acls(&call->arena, &c->acl, 1),
                                       acl_was_created);
}

static void acl_was_deleted(struct rw_rpc_call *call)
{
    const struct rw_delete_acls_response *m = rw_rpc_accepted_answer(call, call->state);
    if (m && m->filter_results->n_matching_acls < 1)
        rw_rpc_fail(call, RW_RPC_NOT_FOUND, "there is no such ACL");
    else if (m)
        rw_rpc_reply(call, NULL);
}

void rw_rpc_delete_acl(struct rw_rpc_call *call)
{
    struct rw_acl a;
    if (!take_acl(call, ((const Pb__DeleteAclRequest *)call->in)->acl, &a))
        return;
    call->state =
        rw_rpc_ask_controller(call, rw_build_delete_acls(&call->arena, &a, 1), acl_was_deleted);
}
