/* rollway quota list, set and remove. Operands say whose (user=ann) and what
 * (producer_byte_rate=1MB). */
#include "cli/commands.h"

#include "admin/access.h"
#include "cli/access/quotas.h"
#include "cli/admin/results.h"
#include "cli/table.h"
#include "wire/error.h"

/* ---- set, remove ---- */

struct change {
    int32_t n_parts, n_ops;
    struct rw_pair parts[RW_QUOTA_PARTS];
    struct rw_rate_change ops[RW_QUOTA_KEYS];
    unsigned named; /* bits: the parts, then the keys */
    bool removes, is_of_ip;
    struct rw_buf whose;
};

static int read_operand(struct rw_cli *cli, const char *text, struct change *c)
{
    const struct rw_str name = {text, (int32_t)strcspn(text, "=")};
    const char *value = text[name.n] ? text + name.n + 1 : NULL;
    const int part = rw_quota_part_named(name), key = rw_quota_key_named(name);
    if (part < 0 && key < 0)
        return rw_cli_usage(
            cli,
            "'%.*s' is not one of user, client-id, ip, producer_byte_rate, consumer_byte_rate, "
            "request_percentage, controller_mutation_rate and connection_creation_rate",
            name.n, name.p);
    const unsigned bit = 1u << (part >= 0 ? part : RW_QUOTA_PARTS + key);
    if (c->named & bit)
        return rw_cli_usage(cli, "%.*s is given twice", name.n, name.p);
    c->named |= bit;
    if (part >= 0 && !value)
        return rw_cli_usage(cli, "write %s=NAME, or '%s=*' for the default", text, text);
    if (part >= 0) {
        const struct rw_str who = rw_quota_typed_name(rw_str(value));
        const char *doubt = c->removes ? NULL : rw_quota_doubt(part, who);
        if (doubt)
            rw_cli_note(cli, "warning: '%s' may not work as intended: %s", text, doubt);
        c->parts[c->n_parts++] = (struct rw_pair){name, who};
        c->is_of_ip |= part == RW_QUOTA_IP;
        rw_buf_printf(&c->whose, "%s%s", c->whose.n ? " " : "", text);
        return RW_EXIT_OK;
    }
    struct rw_rate_change *op = &c->ops[c->n_ops++];
    *op = (struct rw_rate_change){.key = name, .is_removed = c->removes};
    if (c->removes && value)
        return rw_cli_usage(cli, "specify the quota to remove without a value: %.*s", name.n,
                            name.p);
    if (!c->removes && (!value || !rw_quota_typed_rate(key, value, &op->value)))
        return rw_cli_usage(cli, "%.*s needs a number above 0, as in %.*s=%s", name.n, name.p,
                            name.n, name.p, key <= RW_QUOTA_FETCH ? "10MB" : "50");
    return RW_EXIT_OK;
}

static int read_change(struct rw_cli *cli, struct change *c)
{
    for (int i = 0; i < rw_cli_operand_count(cli); i++)
        if (read_operand(cli, rw_cli_operand(cli, i), c))
            return RW_EXIT_USAGE;
    if (c->n_parts == 0)
        return rw_cli_usage(
            cli, "specify who the quota applies to: user=NAME, client-id=NAME or ip=ADDRESS");
    if (c->n_ops > 0)
        return RW_EXIT_OK;
    if (!c->removes)
        return rw_cli_usage(cli, "specify a quota, such as producer_byte_rate=10MB");
    for (int key = 0; key < RW_QUOTA_KEYS; key++)
        if ((key == RW_QUOTA_CONNECTIONS) == c->is_of_ip)
            c->ops[c->n_ops++] =
                (struct rw_rate_change){.key = rw_str(rw_quota_key_names[key]), .is_removed = true};
    return RW_EXIT_OK;
}

static int send_change(struct rw_cli_client *client, struct rw_arena *arena, struct change *c)
{
    const struct rw_admin_request request =
        rw_build_alter_quota(arena, c->parts, c->n_parts, c->ops, c->n_ops);
    struct rw_results results;
    struct rw_outcomes all;
    const int rc = rw_admin_ask_each(&client->admin, RW_ANY_NODE, request, "the quota", &all);
    if (rc)
        return rw_cli_client_fail(client, rc);
    rw_results_begin(&results, client, "quota");
    rw_results_add(&results, rw_str(rw_buf_cstr(&c->whose)), c->removes ? "removed" : "set",
                   all.of->error, all.of->why);
    return rw_results_end(&results);
}

static int change_quota(struct rw_cli *cli, struct rw_cli_client *client, struct rw_arena *arena)
{
    struct change c = {.removes = rw_cli_command(cli) == &rw_cmd_quota_remove};
    int code = read_change(cli, &c);
    if (!code)
        code = send_change(client, arena, &c);
    rw_buf_deinit(&c.whose);
    return code;
}

/* ---- list ---- */

static void list_as_json(struct rw_cli *cli, const struct rw_describe_client_quotas_response *m)
{
    static const char *const keys[RW_QUOTA_PARTS] = {"user", "client_id", "ip"};
    struct rw_json j = rw_json_begin_array(rw_cli_out(cli), 2);
    for (int32_t i = 0; i < m->n_entries; i++)
        for (int32_t k = 0; k < m->entries[i].n_values; k++) {
            rw_json_object(&j, NULL);
            for (int part = 0; part < RW_QUOTA_PARTS; part++)
                rw_json_str(&j, keys[part], rw_cli_quota_name(&m->entries[i], part));
            rw_json_str(&j, "quota", m->entries[i].values[k].key);
            rw_json_double(&j, "value", m->entries[i].values[k].value);
            rw_json_end(&j);
        }
    rw_json_finish(&j);
}

static void list_as_table(struct rw_cli *cli, const struct rw_describe_client_quotas_response *m)
{
    struct rw_table t;
    rw_table_init(&t, (const char *const[]){"USER", "CLIENT-ID", "IP", "QUOTA", ">VALUE", NULL});
    for (int32_t i = 0; i < m->n_entries; i++)
        for (int32_t k = 0; k < m->entries[i].n_values; k++) {
            const struct rw_describe_client_quotas_response_value *v = &m->entries[i].values[k];
            for (int part = 0; part < RW_QUOTA_PARTS; part++) {
                const struct rw_str name = rw_cli_quota_name(&m->entries[i], part);
                rw_table_cell_n(&t, name.p, name.n);
            }
            rw_table_cell_n(&t, v->key.p, v->key.n);
            rw_table_cell(&t, "%.15g", v->value);
        }
    if (m->n_entries > 0)
        rw_cli_print_table(cli, &t);
    else
        rw_cli_note(cli, "no quotas");
    rw_table_deinit(&t);
}

static int list_quotas(struct rw_cli *cli, struct rw_cli_client *client, struct rw_arena *arena)
{
    void *response;
    const int rc = rw_admin_demand(&client->admin, RW_ANY_NODE, rw_build_describe_quotas(arena),
                                   "the quotas", &response);
    if (rc)
        return rw_cli_client_fail(client, rc);
    const struct rw_describe_client_quotas_response *m = response;
    (rw_cli_json(cli) ? list_as_json : list_as_table)(cli, m);
    return RW_EXIT_OK;
}

/* ---- the commands ---- */

const struct rw_command rw_cmd_quota_list = {
    .name = "quota list",
    .summary = "show the quotas of users, clients and addresses",
    .examples = (const struct rw_example[]){{"rollway quota list", "* is a default"}, {NULL, NULL}},
    .run_with_client = list_quotas,
    .timeout_ms = RW_CLI_TIMEOUT_MS,
};

const struct rw_command rw_cmd_quota_set = {
    .name = "quota set",
    .operands = "WHOSE... QUOTA=VALUE...",
    .operands_min = 1,
    .operands_max = -1,
    .summary = "set per-broker quotas for a user, client or address",
    .text =
        "WHOSE is user=NAME, client-id=NAME, both, or ip=ADDRESS. The name '*' sets the default, "
        "which applies separately to each user, client or address that has no quota of its own.\n\n"
        "Users and clients have producer_byte_rate and consumer_byte_rate (bytes per second), "
        "request_percentage (of one thread's time) and controller_mutation_rate (partitions "
        "created or deleted per second). Addresses have connection_creation_rate.",
    .examples =
        (const struct rw_example[]){
            {"rollway quota set user=import producer_byte_rate=10MB", "for one user"},
            {"rollway quota set 'user=*' consumer_byte_rate=50MB",
             "set the default for all other users"},
            {NULL, NULL}},
    .run_with_client = change_quota,
    .timeout_ms = RW_CLI_TIMEOUT_MS,
};

const struct rw_command rw_cmd_quota_remove = {
    .name = "quota remove",
    .operands = "WHOSE... [QUOTA...]",
    .operands_min = 1,
    .operands_max = -1,
    .summary = "remove quotas",
    .examples =
        (const struct rw_example[]){
            {"rollway quota remove user=import", "remove all quotas of that user"}, {NULL, NULL}},
    .run_with_client = change_quota,
    .timeout_ms = RW_CLI_TIMEOUT_MS,
};
