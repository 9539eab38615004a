/* rollway acl list, allow, deny and remove. */
#include "cli/commands.h"

#include "admin/access.h"
#include "cli/access/acls.h"
#include "cli/admin/results.h"
#include "cli/table.h"

/* ---- what the command line names ---- */

/* Each resource gets those of the operations that it has. One that fits nowhere is a mistake. */
static int operations_by_resource(struct rw_cli *cli, const struct rw_acl *resources, int n,
                                  uint32_t *bits)
{
    for (int k = 1; k < rw_cli_operand_count(cli); k++) {
        uint32_t anywhere = 0, here = 0;
        for (int i = 0; i < n; i++) {
            if (!rw_cli_acl_operations(rw_cli_operand(cli, k), resources[i].resource, &here))
                return rw_cli_usage(cli, RW_UNKNOWN_OPERATION, rw_cli_operand(cli, k));
            bits[i] |= here;
            anywhere |= here;
        }
        if (!anywhere)
            return rw_cli_usage(cli, "operation '%s' does not apply to a %s",
                                rw_cli_operand(cli, k),
                                rw_acl_resource_name(resources[0].resource));
    }
    for (int i = 0; i < n; i++) {
        if (rw_cli_operand_count(cli) == 1)
            bits[i] = 1u << RW_ACL_ANY;
        if (!bits[i])
            return rw_cli_usage(cli, "none of these operations applies to a %s",
                                rw_acl_resource_name(resources[i].resource));
    }
    return RW_EXIT_OK;
}

/* One ACL or filter for each resource and operation; the rest is as in `like`. */
static int acls_named(struct rw_cli *cli, struct rw_arena *arena, struct rw_acl like,
                      struct rw_acl **ret_acls, int *ret_n)
{
    struct rw_acl *resources = NULL;
    int n_resources = 0, n = 0;
    int code =
        rw_cli_acl_resources(cli, arena, !rw_cli_has(cli, "literal"), &resources, &n_resources);
    if (code)
        return code;
    if (n_resources == 0)
        return rw_cli_usage(
            cli, "specify a resource: --topic, --group, --transactional-id or --cluster");
    uint32_t *bits = rw_arena_array(arena, (size_t)n_resources, sizeof(*bits));
    struct rw_acl *acls = rw_arena_array(arena, (size_t)n_resources * 32, sizeof(*acls));
    like.principal = rw_acl_typed_principal(arena, rw_cli_operand(cli, 0));
    /* Kafka's tools can store other types, and those must be removable. */
    if (rw_cli_command(cli) != &rw_cmd_acl_remove &&
        (code = rw_cli_acl_check_principal(cli, like.principal)))
        return code;
    code = operations_by_resource(cli, resources, n_resources, bits);
    for (int i = 0; i < n_resources; i++)
        for (int8_t operation = 0; bits[i] >> operation; operation++) {
            if (!(bits[i] >> operation & 1))
                continue;
            acls[n] = like;
            acls[n].resource = resources[i].resource;
            acls[n].pattern = resources[i].pattern;
            acls[n].name = resources[i].name;
            acls[n++].operation = operation;
        }
    *ret_acls = acls;
    *ret_n = n;
    return code;
}

static void tell_result(struct rw_results *results, const struct rw_acl *acl, const char *done,
                        int16_t error, struct rw_str message)
{
    struct rw_buf text = {0};
    rw_acl_print(acl, &text);
    rw_results_add(results, rw_str(rw_buf_cstr(&text)), done, error, message);
    rw_buf_deinit(&text);
}

/* ---- allow, deny ---- */

static int create_acls(struct rw_cli *cli, struct rw_cli_client *client, struct rw_arena *arena)
{
    const struct rw_acl like = {
        .permission = rw_cli_command(cli) == &rw_cmd_acl_allow ? RW_ACL_ALLOW : RW_ACL_DENY,
        .host = rw_str(rw_cli_string(cli, "host", "*"))};
    struct rw_acl_hosts hosts;
    struct rw_acl *acls = NULL;
    struct rw_results results;
    struct rw_outcomes all;
    int n = 0;
    if (!rw_acl_hosts(like.host, &hosts))
        return rw_cli_usage(cli, "--host takes an address, or a network such as 10.0.0.0/8");
    int code = acls_named(cli, arena, like, &acls, &n);
    if (code)
        return code;
    code = rw_admin_ask_each(&client->admin, RW_ANY_NODE, rw_build_create_acls(arena, acls, n),
                             "the ACLs", &all);
    if (code)
        return rw_cli_client_fail(client, code);
    rw_results_begin(&results, client, "acl");
    for (int32_t i = 0; i < n; i++) {
        tell_result(&results, &acls[i], "added", all.of[i].error, all.of[i].why);
        rw_cli_acl_warn(cli, &acls[i]);
    }
    return rw_results_end(&results);
}

/* ---- remove ---- */

static void tell_removed(struct rw_results *results,
                         const struct rw_delete_acls_response_filter_result *r)
{
    if (r->error_code)
        rw_results_add(results, rw_str(rw_cli_operand(results->client->cli, 0)), "removed",
                       r->error_code, r->error_message);
    for (int32_t i = 0; i < r->n_matching_acls; i++) {
        const struct rw_delete_acls_response_matching_acl *a = &r->matching_acls[i];
        const struct rw_acl acl = {
            a->resource_type, a->pattern_type, a->operation, a->permission_type,
            a->resource_name, a->principal,    a->host};
        tell_result(results, &acl, "removed", a->error_code, a->error_message);
    }
}

static int remove_acls(struct rw_cli *cli, struct rw_cli_client *client, struct rw_arena *arena)
{
    const struct rw_acl like = {.permission = rw_cli_has(cli, "deny") ? RW_ACL_DENY : RW_ACL_ALLOW,
                                .host = rw_str(rw_cli_string(cli, "host", NULL))};
    int n = 0;
    struct rw_acl *filters = NULL;
    struct rw_results results;
    void *response = NULL;
    int code = acls_named(cli, arena, like, &filters, &n);
    if (code)
        return code;
    code = rw_admin_ask(&client->admin, RW_ANY_NODE, rw_build_delete_acls(arena, filters, n),
                        &response);
    if (code)
        return rw_cli_client_fail(client, code);
    const struct rw_delete_acls_response *m = response;
    rw_results_begin(&results, client, "acl");
    for (int32_t i = 0; i < m->n_filter_results; i++)
        tell_removed(&results, &m->filter_results[i]);
    code = rw_results_end(&results);
    return results.n ? code
                     : rw_cli_fail(cli, RW_EXIT_NOT_FOUND,
                                   "see 'rollway acl list'; to remove a deny ACL, add --deny",
                                   "there is no such ACL");
}

/* ---- list ---- */

static void list_as_json(struct rw_cli *cli, const struct rw_acl_entry **all, size_t n)
{
    struct rw_json j = rw_json_begin_array(rw_cli_out(cli), 2);
    for (size_t i = 0; i < n; i++) {
        const struct rw_acl *a = &all[i]->acl;
        rw_json_object(&j, NULL);
        rw_json_str(&j, "principal", a->principal);
        rw_json_cstr(&j, "permission", a->permission == RW_ACL_ALLOW ? "allow" : "deny");
        rw_json_cstr(&j, "operation", rw_acl_operation_name(a->operation));
        rw_json_cstr(&j, "resource", rw_acl_resource_name(a->resource));
        rw_json_cstr(&j, "pattern", a->pattern == RW_ACL_PREFIXED ? "prefixed" : "literal");
        rw_json_str(&j, "name", a->name);
        rw_json_str(&j, "host", a->host);
        rw_json_end(&j);
    }
    rw_json_finish(&j);
}

static void list_as_table(struct rw_cli *cli, const struct rw_acl_entry **all, size_t n)
{
    struct rw_table t;
    rw_table_init(&t, (const char *const[]){"PRINCIPAL", "PERMISSION", "OPERATION", "RESOURCE",
                                            "NAME", "HOST", NULL});
    for (size_t i = 0; i < n; i++) {
        const struct rw_acl *a = &all[i]->acl;
        rw_table_cell_n(&t, a->principal.p, a->principal.n);
        rw_table_cell(&t, "%s", a->permission == RW_ACL_ALLOW ? "allow" : "deny");
        rw_table_cell(&t, "%s", rw_acl_operation_name(a->operation));
        rw_table_cell(&t, "%s", rw_acl_resource_name(a->resource));
        rw_table_cell(&t, "%.*s%s", a->name.n, a->name.p, a->pattern == RW_ACL_PREFIXED ? "*" : "");
        rw_table_cell_n(&t, a->host.p, a->host.n);
        rw_cli_acl_warn(cli, a);
    }
    if (n > 0)
        rw_cli_print_table(cli, &t);
    else
        rw_cli_note(cli, "no ACLs");
    rw_table_deinit(&t);
}

static int fetch_listed(struct rw_cli_client *client, struct rw_arena *arena, struct rw_acls *set)
{
    struct rw_cli *cli = client->cli;
    struct rw_acl filter = RW_ACL_FILTER_ALL, *resources = NULL;
    int n = 0, code = rw_cli_acl_resources(cli, arena, true, &resources, &n);
    if (rw_cli_operand_count(cli) > 0)
        filter.principal = rw_acl_typed_principal(arena, rw_cli_operand(cli, 0));
    if (!code && n == 0)
        return rw_cli_acls_fetch(client, arena, &filter, set);
    for (int i = 0; !code && i < n; i++) {
        filter.resource = resources[i].resource;
        filter.name = resources[i].name;
        filter.pattern = resources[i].pattern == RW_ACL_PREFIXED ? RW_ACL_PREFIXED : RW_ACL_MATCH;
        code = rw_cli_acls_fetch(client, arena, &filter, set);
    }
    return code;
}

static int list_acls(struct rw_cli *cli, struct rw_cli_client *client, struct rw_arena *arena)
{
    struct rw_acls set = {0};
    size_t n = 0;
    const int code = fetch_listed(client, arena, &set);
    const struct rw_acl_entry **all = rw_acls_select(&set, &RW_ACL_FILTER_ALL, arena, &n);
    if (!code)
        (rw_cli_json(cli) ? list_as_json : list_as_table)(cli, all, n);
    rw_acls_deinit(&set);
    return code;
}

/* ---- the commands ---- */

static const struct rw_option list_options[] = {RW_ACL_RESOURCE_OPTIONS,
                                                {NULL, 0, RW_OPT_FLAG, NULL, NULL, NULL}};

static const struct rw_option create_options[] = {
    RW_ACL_RESOURCE_OPTIONS,
    {"host", 0, RW_OPT_STRING, "ADDRESS", "only from this address or network (10.0.0.0/8)", NULL},
    {"literal", 0, RW_OPT_FLAG, NULL, "treat a trailing * as part of the name, not as a wildcard",
     NULL},
    {NULL, 0, RW_OPT_FLAG, NULL, NULL, NULL}};

static const struct rw_option remove_options[] = {
    RW_ACL_RESOURCE_OPTIONS,
    {"deny", 0, RW_OPT_FLAG, NULL, "remove deny ACLs instead of allow ACLs", NULL},
    {"host", 0, RW_OPT_STRING, "ADDRESS", "only ACLs for this address or network", NULL},
    {"literal", 0, RW_OPT_FLAG, NULL, "treat a trailing * as part of the name, not as a wildcard",
     NULL},
    {NULL, 0, RW_OPT_FLAG, NULL, NULL, NULL}};

const struct rw_command rw_cmd_acl_list = {
    .name = "acl list",
    .operands = "[USER]",
    .operands_max = 1,
    .summary = "list ACLs",
    .text = "Given a topic, group or transactional id, lists all ACLs that apply to that name, "
            "including prefixed and wildcard ACLs.",
    .options = list_options,
    .examples = (const struct rw_example[]){{"rollway acl list", "list all ACLs"},
                                            {"rollway acl list --topic orders",
                                             "list the ACLs that apply to one topic"},
                                            {NULL, NULL}},
    .run_with_client = list_acls,
    .timeout_ms = RW_CLI_TIMEOUT_MS,
};

const struct rw_command rw_cmd_acl_allow = {
    .name = "acl allow",
    .operands = "USER OPERATION...",
    .operands_min = 2,
    .operands_max = -1,
    .summary = "give a user permissions",
    .text = "Operations are read, write, create, delete, alter, describe, describe-configs, "
            "alter-configs, cluster-action, idempotent-write and all. 'producer' stands for write, "
            "describe and create on topics and for the use of transactional ids; 'consumer' for "
            "read and describe on topics and read on groups. The user '*' matches every client, "
            "whether authenticated or not. In the place of a user, Group:NAME matches everyone "
            "whose token lists that group.",
    .options = create_options,
    .examples =
        (const struct rw_example[]){{"rollway acl allow shop producer --topic 'shop.*'",
                                     "write all topics with that prefix"},
                                    {"rollway acl allow billing consumer -t orders -g billing",
                                     "read one topic in one group"},
                                    {NULL, NULL}},
    .run_with_client = create_acls,
    .timeout_ms = RW_CLI_TIMEOUT_MS,
};

const struct rw_command rw_cmd_acl_deny = {
    .name = "acl deny",
    .operands = "USER OPERATION...",
    .operands_min = 2,
    .operands_max = -1,
    .summary = "deny operations to a user",
    .text = "A deny ACL overrides every allow ACL, but does not apply to super.users. Denying read "
            "does not hide a topic. To hide it, deny all.",
    .options = create_options,
    .examples = (const struct rw_example[]){{"rollway acl deny shop all --topic shop.wages",
                                             "exclude one topic from an allowed prefix"},
                                            {NULL, NULL}},
    .run_with_client = create_acls,
    .timeout_ms = RW_CLI_TIMEOUT_MS,
};

const struct rw_command rw_cmd_acl_remove = {
    .name = "acl remove",
    .operands = "USER [OPERATION...]",
    .operands_min = 1,
    .operands_max = -1,
    .summary = "remove ACLs",
    .text = "Removes the ACLs that 'acl allow' added with the same arguments. Without an "
            "operation, removes all of the user's allow ACLs for exactly these resource names. The "
            "change takes effect immediately, including on open connections.",
    .options = remove_options,
    .examples =
        (const struct rw_example[]){
            {"rollway acl remove shop write --topic 'shop.*'", "one permission"}, {NULL, NULL}},
    .run_with_client = remove_acls,
    .timeout_ms = RW_CLI_TIMEOUT_MS,
};
