/* From options to ACLs, and the ACLs of a cluster. */
#include "cli/access/acls.h"

#include "admin/access.h"
#include "auth/principal.h"
#include "base/assert.h"
#include "base/out_of_memory.h"

#define OP(name) (1u << RW_OP_##name)

int rw_cli_acl_resources(struct rw_cli *cli, struct rw_arena *arena, bool has_patterns,
                         struct rw_acl **ret_resources, int *ret_n)
{
    static const int8_t kinds[] = {RW_ON_TOPIC, RW_ON_GROUP, RW_ON_TRANSACTIONAL_ID};
    size_t room = 1;
    int n = 0;
    for (size_t k = 0; k < RW_COUNT(kinds); k++)
        room += (size_t)rw_cli_count(cli, rw_acl_resource_name(kinds[k]));
    struct rw_acl *all = rw_arena_array(arena, room, sizeof(*all));
    for (size_t k = 0; k < RW_COUNT(kinds); k++) {
        const char *option = rw_acl_resource_name(kinds[k]);
        for (int i = 0; i < rw_cli_count(cli, option); i++) {
            all[n] =
                rw_acl_typed_resource(kinds[k], rw_str(rw_cli_list(cli, option, i)), has_patterns);
            if (all[n++].name.n == 0)
                return rw_cli_usage(cli, "--%s needs a name; '*' matches all names", option);
        }
    }
    if (rw_cli_has(cli, "cluster"))
        all[n++] = rw_acl_typed_resource(RW_ON_CLUSTER, RW_CLUSTER_NAME, false);
    *ret_resources = all;
    *ret_n = n;
    return RW_EXIT_OK;
}

int rw_cli_acl_check_principal(struct rw_cli *cli, struct rw_str principal)
{
    const char *problem = rw_principal_problem(principal);
    return problem ? rw_cli_usage(cli, "'%.*s': %s", principal.n, principal.p, problem)
                   : RW_EXIT_OK;
}

int rw_cli_acl_operation(struct rw_cli *cli, const char *name, int8_t *ret_operation)
{
    const int operation = rw_acl_operation_named(name);
    if (!operation)
        return rw_cli_usage(cli, RW_UNKNOWN_OPERATION, name);
    *ret_operation = (int8_t)operation;
    return RW_EXIT_OK;
}

bool rw_cli_acl_operations(const char *name, int8_t resource, uint32_t *ret_bits)
{
    const int operation = rw_acl_operation_named(name);
    if (strcmp(name, "producer") == 0)
        *ret_bits = resource == RW_ON_TOPIC              ? OP(WRITE) | OP(DESCRIBE) | OP(CREATE)
                    : resource == RW_ON_TRANSACTIONAL_ID ? OP(WRITE) | OP(DESCRIBE)
                                                         : 0;
    else if (strcmp(name, "consumer") == 0)
        *ret_bits = resource == RW_ON_TOPIC   ? OP(READ) | OP(DESCRIBE)
                    : resource == RW_ON_GROUP ? OP(READ)
                                              : 0;
    else if (operation)
        *ret_bits =
            1u << operation & (rw_acl_operations_of((enum rw_acl_resource)resource) | OP(ALL));
    else
        return false;
    return true;
}

static void add_described(struct rw_acls *set, const struct rw_describe_acls_response_resource *r)
{
    for (int32_t i = 0; i < r->n_acls; i++) {
        const struct rw_describe_acls_response_acl *a = &r->acls[i];
        const struct rw_acl acl = {
            r->resource_type, r->pattern_type, a->operation, a->permission_type,
            r->resource_name, a->principal,    a->host};
        struct rw_uuid id = {0}; /* the answer has none */
        memcpy(id.b, &set->by_id.n, sizeof(set->by_id.n));
        if (!rw_acls_has(set, &acl))
            rw_assert_allocated(rw_acls_add(set, id, &acl));
    }
}

int rw_cli_acls_ask(struct rw_admin *admin, struct rw_arena *arena, const struct rw_acl *filter,
                    struct rw_acls *set)
{
    void *response;
    const int rc = rw_admin_demand(admin, RW_ANY_NODE, rw_build_describe_acls(arena, filter),
                                   "the ACLs", &response);
    if (rc)
        return rc;
    const struct rw_describe_acls_response *m = response;
    for (int32_t i = 0; i < m->n_resources; i++)
        add_described(set, &m->resources[i]);
    return RW_OK;
}

int rw_cli_acls_fetch(struct rw_cli_client *client, struct rw_arena *arena,
                      const struct rw_acl *filter, struct rw_acls *set)
{
    return rw_cli_client_status(client, rw_cli_acls_ask(&client->admin, arena, filter, set));
}

void rw_cli_acl_warn(struct rw_cli *cli, const struct rw_acl *acl)
{
    const char *why = rw_acl_doubt(acl);
    if (!why)
        return;
    struct rw_buf text = {0};
    rw_acl_print(acl, &text);
    rw_cli_note(cli, "warning: '%s' may not work as intended: %s", rw_buf_cstr(&text), why);
    rw_buf_deinit(&text);
}
