/* rollway acl check: the broker's decision, made here from its ACLs and settings, with the reason.
 */
#include "cli/commands.h"

#include "auth/rights.h"
#include "base/json.h"
#include "cli/access/acls.h"
#include "client/admin/configure.h"
#include "meta/reserved.h"
#include "meta/schemas.h"

struct question {
    struct rw_principal who;
    int8_t operation;
    struct rw_acl *about;
};

static int read_asker(struct rw_cli *cli, struct rw_arena *arena, struct rw_principal *who)
{
    struct rw_str name = rw_acl_typed_principal(arena, rw_cli_operand(cli, 0));
    const int code = rw_cli_acl_check_principal(cli, name);
    if (rw_text_skip(&name, RW_USER_PREFIX)) {
        who->name = name.p;
    } else if (rw_text_skip(&name, RW_GROUP_PREFIX)) {
        who->name = "*"; /* a member who has no ACLs of their own */
        who->groups = name.p;
    }
    for (int i = 0; i < rw_cli_count(cli, "member-of"); i++) {
        struct rw_str group = rw_str(rw_cli_list(cli, "member-of", i));
        (void)rw_text_skip(&group, RW_GROUP_PREFIX);
        who->groups =
            who->groups ? rw_arena_printf(arena, "%s\n%s", who->groups, group.p) : group.p;
    }
    return code;
}

static int read_question(struct rw_cli *cli, struct rw_arena *arena, struct question *q)
{
    const char *host = rw_cli_string(cli, "host", NULL);
    struct rw_acl_hosts hosts;
    int n = 0, code = rw_cli_acl_resources(cli, arena, false, &q->about, &n);
    if (!code)
        code = rw_cli_acl_operation(cli, rw_cli_operand(cli, 1), &q->operation);
    if (code)
        return code;
    if (n != 1)
        return rw_cli_usage(
            cli, "specify exactly one resource: --topic, --group, --transactional-id or --cluster");
    if (q->operation == RW_OP_ALL)
        return rw_cli_usage(cli, "specify a single operation: no request requires 'all'");
    if (host && (!rw_acl_hosts(rw_str(host), &hosts) || memcmp(hosts.first, hosts.last, 16) != 0))
        return rw_cli_usage(cli, "--host takes one address");
    if (host)
        memcpy(q->who.ip, hosts.first, sizeof(q->who.ip));
    return read_asker(cli, arena, &q->who);
}

/* Those of one broker; all should have the same. */
static int fetch_settings(struct rw_cli_client *client, struct rw_arena *arena,
                          struct rw_rules *rules)
{
    int rc = rw_cluster_refresh(client->cluster, NULL, 0, false, &client->err);
    if (rc)
        return rw_cli_client_fail(client, rc);
    const int32_t node = client->cluster->n_nodes > 0 ? client->cluster->nodes[0].id : 0;
    const struct rw_settings_query query = {.of = rw_of_broker(arena, node)};
    const struct rw_describe_configs_response_resource *all = NULL;
    if ((rc = rw_admin_settings(&client->admin, node, query, "the broker's settings", arena, &all)))
        return rw_cli_client_fail(client, rc);
    const struct rw_describe_configs_response_config *users = rw_settings_find(all, "super.users");
    rules->is_open_without_acl =
        rw_str_is(rw_settings_value(all, "allow.everyone.if.no.acl.found"), "true");
    if (users && users->is_sensitive)
        rw_cli_note(client->cli,
                    "warning: this broker does not show super.users and "
                    "allow.everyone.if.no.acl.found: the result is based only on the ACLs");
    if (users && users->value.n >= 0)
        rules->super_users = rw_arena_cstr(arena, users->value);
    return RW_EXIT_OK;
}

/* Whoever is refused the mark of _schemas is most likely refused because it is there. */
static int fetch_reserved(struct rw_cli_client *client, struct rw_arena *arena, struct rw_str name,
                          struct rw_rules *rules)
{
    struct rw_str key = RW_STR_LIT(RW_SCHEMAS_MARK);
    const struct rw_settings_query query = {{RW_RESOURCE_TOPIC, name}, &key, 1};
    const struct rw_describe_configs_response_resource *topic = NULL;
    rules->reserved = rw_reserved_topics(false);
    if (!rw_str_is(name, RW_SCHEMAS_TOPIC))
        return RW_EXIT_OK;
    const int rc = rw_admin_ask_settings(&client->admin, RW_ANY_NODE, query, arena, &topic);
    if (rc)
        return rw_cli_client_fail(client, rc);
    if (topic->error_code == RW_KERR_TOPIC_AUTHORIZATION_FAILED ||
        rw_str_is(rw_settings_value(topic, key.p), "true"))
        rules->reserved = rw_reserved_topics(true);
    return RW_EXIT_OK;
}

static bool depends_on_address(const struct rw_acls *set, const struct question *q)
{
    const struct rw_acl_entry *e;
    for (size_t at = 0; (e = rw_map_next(&set->by_id, &at));) {
        struct rw_str user = e->acl.principal;
        const bool may_apply = rw_text_skip(&user, RW_USER_PREFIX)
                                   ? rw_str_is(user, "*") || rw_str_is(user, q->who.name)
                                   : q->who.groups != NULL;
        if (may_apply && !rw_str_is(e->acl.host, "*"))
            return true;
    }
    return false;
}

static int tell_verdict(struct rw_cli *cli, const struct rw_rules *rules, const struct question *q)
{
    const struct rw_verdict v =
        rw_rights_decide(rules, &q->who, (enum rw_acl_operation)q->operation,
                         (enum rw_acl_resource)q->about->resource, q->about->name);
    struct rw_buf why = {0};
    struct rw_json j;
    rw_verdict_print(&v, &why);
    if (rw_cli_json(cli)) {
        j = rw_json_begin_object(rw_cli_out(cli), 2);
        rw_json_bool(&j, "allowed", v.is_allowed);
        rw_json_cstr(&j, "why", rw_buf_cstr(&why));
        rw_json_finish(&j);
    } else if (!rw_cli_quiet(cli)) {
        rw_buf_printf(rw_cli_out(cli), "%s, because %s\n", v.is_allowed ? "allowed" : "denied",
                      rw_buf_cstr(&why));
    }
    if (!rw_cli_has(cli, "host") && v.reason != RW_REASON_SUPER_USER &&
        depends_on_address(rules->acls, q))
        rw_cli_note(cli,
                    "ACLs for specific addresses were ignored: specify an address with --host");
    rw_buf_deinit(&why);
    return v.is_allowed ? RW_EXIT_OK : RW_EXIT_FAILED;
}

static int check_right(struct rw_cli *cli, struct rw_cli_client *client, struct rw_arena *arena)
{
    struct question q = {0};
    struct rw_acls set = {0};
    struct rw_rules rules = {.acls = &set};
    struct rw_acl filter = RW_ACL_FILTER_ALL;
    int code = read_question(cli, arena, &q);
    if (code || !q.about || !q.who.name)
        return code;
    filter.resource = q.about->resource;
    filter.pattern = RW_ACL_MATCH;
    filter.name = q.about->name;
    code = rw_cli_acls_fetch(client, arena, &filter, &set);
    if (!code)
        code = fetch_settings(client, arena, &rules);
    if (!code)
        code = fetch_reserved(client, arena, q.about->name, &rules);
    filter.resource = RW_ON_CLUSTER;
    filter.name = RW_CLUSTER_NAME;
    if (!code && rw_rules_reserve(&rules, (enum rw_acl_operation)q.operation,
                                  (enum rw_acl_resource)q.about->resource, q.about->name))
        code = rw_cli_acls_fetch(client, arena, &filter, &set);
    if (!code)
        code = tell_verdict(cli, &rules, &q);
    rw_acls_deinit(&set);
    return code;
}

static const struct rw_option options[] = {
    {"topic", 't', RW_OPT_LIST, "NAME", "a topic", "topic"},
    {"group", 'g', RW_OPT_LIST, "NAME", "a consumer group or share group", "group"},
    {"transactional-id", 0, RW_OPT_LIST, "NAME", "a transactional id", NULL},
    {"cluster", 0, RW_OPT_FLAG, NULL, "the cluster itself", NULL},
    {"host", 0, RW_OPT_STRING, "ADDRESS", "the address that the user connects from", NULL},
    {"member-of", 0, RW_OPT_LIST, "NAME", "a group that the user's token lists", NULL},
    {NULL, 0, RW_OPT_FLAG, NULL, NULL, NULL}};

const struct rw_command rw_cmd_acl_check = {
    .name = "acl check",
    .operands = "USER OPERATION",
    .operands_min = 2,
    .operands_max = 2,
    .summary = "check whether a user is allowed an operation, and why",
    .text = "USER may also be Group:NAME. The exit status is 0 if the operation is allowed and 1 "
            "if it is denied. You need the "
            "Describe and DescribeConfigs permissions on the cluster.",
    .options = options,
    .examples = (const struct rw_example[]){{"rollway acl check billing read --topic orders",
                                             "show the ACL that decides the result"},
                                            {NULL, NULL}},
    .run_with_client = check_right,
    .timeout_ms = RW_CLI_TIMEOUT_MS,
};
