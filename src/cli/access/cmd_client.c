/* rollway client list: asks every broker for its clients, and prints their sum (admin/clients.h).
 */
#include "cli/commands.h"

#include "admin/clients.h"
#include "admin/nodes.h"
#include "auth/quotas.h"
#include "base/human.h"
#include "base/json.h"
#include "cli/connect.h"
#include "cli/omission.h"
#include "cli/table.h"
#include "wire/error.h"

/* For each broker, so that one that hangs leaves time for the others. */
enum { RESPONSE_US = 5000000 };

struct missing_broker {
    int32_t id;
    const char *why;
};

struct listing {
    unsigned by;
    const rw_client_row *rows;
    struct missing_broker *missing;
    int32_t n_rows, n_missing;
};

/* ---- output ---- */

static void print_json(struct rw_cli *cli, const struct listing *l)
{
    static const char *const keys[RW_CLIENT_KEYS] = {"user", "client_id", "software", "topic"};
    struct rw_json j = rw_json_begin_object(rw_cli_out(cli), 0);
    rw_json_array(&j, "clients");
    for (const rw_client_row *row = l->rows; row < l->rows + l->n_rows; row++) {
        rw_json_object(&j, NULL);
        for (enum rw_client_key key = 0; key < RW_CLIENT_KEYS; key++)
            if (l->by & 1U << key)
                rw_json_str(&j, keys[key], rw_client_name(row, key));
        rw_json_int(&j, "connections", row->connections);
        rw_json_int(&j, "bytes_in", row->bytes_in);
        rw_json_int(&j, "bytes_out", row->bytes_out);
        rw_json_int(&j, "bytes_in_per_second", rw_client_rate(row->rate_in));
        rw_json_int(&j, "bytes_out_per_second", rw_client_rate(row->rate_out));
        rw_json_int(&j, "idle_ms", row->idle_ms);
        rw_json_int(&j, "throttles", row->throttles);
        rw_json_array(&j, "throttled_by");
        for (int key = 0; key < RW_QUOTA_KEYS; key++)
            if (row->throttled_by & 1 << key)
                rw_json_cstr(&j, NULL, rw_quota_key_names[key]);
        rw_json_end(&j);
        rw_json_end(&j);
    }
    rw_json_end(&j);
    rw_json_array(&j, "missing");
    for (int32_t i = 0; i < l->n_missing; i++) {
        rw_json_object(&j, NULL);
        rw_json_int(&j, "node", l->missing[i].id);
        rw_json_cstr(&j, "reason", l->missing[i].why);
        rw_json_end(&j);
    }
    rw_json_end(&j);
    rw_json_finish(&j);
}

static void add_bytes(struct rw_cli *cli, struct rw_table *t, int64_t bytes)
{
    char text[RW_HUMAN_SIZE];
    if (rw_cli_plain(cli))
        rw_table_cell_known(t, bytes);
    else
        rw_table_cell(t, "%s", rw_human_bytes(text, (uint64_t)bytes));
}

static void add_quotas(struct rw_table *t, const rw_client_row *row)
{
    struct rw_buf text = {0};
    for (int key = 0; key < RW_QUOTA_KEYS; key++)
        if (row->throttled_by & 1 << key)
            rw_buf_printf(&text, "%s%s", text.n ? "," : "", rw_quota_key_names[key]);
    rw_table_cell(t, "%s", text.n ? rw_buf_cstr(&text) : "-");
    rw_buf_deinit(&text);
}

static void print_table(struct rw_cli *cli, const struct listing *l)
{
    static const char *const keys[RW_CLIENT_KEYS] = {"USER", "CLIENT-ID", "SOFTWARE", "TOPIC"};
    static const char *const figures[] = {">CONNECTIONS", ">IN/S",        ">OUT/S", ">IN",
                                          ">OUT",         "THROTTLED-BY", NULL};
    const char *headings[RW_TABLE_COLUMNS_MAX];
    struct rw_table t;
    int n = 0;
    for (int key = 0; key < RW_CLIENT_KEYS; key++)
        if (l->by & 1U << key)
            headings[n++] = keys[key];
    memcpy((void *)(headings + n), (const void *)figures, sizeof(figures));
    rw_table_init(&t, headings);
    for (const rw_client_row *row = l->rows; row < l->rows + l->n_rows; row++) {
        for (enum rw_client_key key = 0; key < RW_CLIENT_KEYS; key++) {
            const struct rw_str name = rw_client_name(row, key);
            if (l->by & 1U << key)
                rw_table_cell_n(&t, name.p, name.n > 0 ? name.n : -1);
        }
        rw_table_cell_known(&t, row->connections);
        add_bytes(cli, &t, rw_client_rate(row->rate_in));
        add_bytes(cli, &t, rw_client_rate(row->rate_out));
        add_bytes(cli, &t, row->bytes_in);
        add_bytes(cli, &t, row->bytes_out);
        add_quotas(&t, row);
    }
    rw_cli_print_table(cli, &t);
    rw_table_deinit(&t);
}

/* ---- asking ---- */

/* Fails if the user lacks the permission, and otherwise lists the broker as missing. */
static int ask_broker(struct rw_cli_client *c, const struct rw_describe_cluster_response_broker *b,
                      struct rw_client_summary *summary, struct listing *l)
{
    void *response = NULL;
    const int rc =
        b->is_fenced ? RW_OK
                     : rw_admin_ask_once(&c->admin, b->broker_id,
                                         rw_build_describe_clients(summary->arena, &summary->query),
                                         &response);
    const struct rw_describe_cluster_response *m = rc ? NULL : response;
    if (rc == RW_E_CANCELED)
        return rw_cli_client_fail(c, rc);
    if (m && m->error_code == RW_KERR_CLUSTER_AUTHORIZATION_FAILED)
        return rw_cli_fail(c->cli, RW_EXIT_AUTH, "`rollway acl allow` grants permissions",
                           "listing the clients needs Describe on the cluster");
    const char *why = rw_client_summary_add_response(summary, b->is_fenced, m);
    if (why) {
        l->missing[l->n_missing++] = (struct missing_broker){b->broker_id, why};
        rw_cli_omit(c->cli, NULL, "the clients of broker %d are missing, because it %s%s%s",
                    b->broker_id, why, rc ? ": " : "", rc ? c->err.text : "");
    }
    return RW_EXIT_OK;
}

static int list_clients(struct rw_cli *cli, struct rw_cli_client *c, struct rw_arena *arena)
{
    struct rw_client_summary summary = {.arena = arena,
                                        .query = {.only_throttled = rw_cli_has(cli, "throttled"),
                                                  .with_idle = rw_cli_has(cli, "all")}};
    struct rw_err err;
    void *response;
    for (int key = 0; key < RW_CLIENT_KEYS; key++)
        summary.query.only[key] = rw_str(rw_cli_string(cli, rw_client_key_names[key], ""));
    if (rw_client_query_complete(&summary.query, rw_str(rw_cli_string(cli, "by", "")), &err))
        return rw_cli_usage(cli, "%s", err.text);
    c->cluster->options.request_timeout_us = RESPONSE_US;
    int rc =
        rw_admin_demand(&c->admin, RW_ANY_NODE, rw_build_describe_cluster(arena, RW_WITH_FENCED),
                        "the brokers", &response);
    if (rc)
        return rw_cli_client_fail(c, rc);
    const struct rw_describe_cluster_response *all = response;
    struct listing l = {.by = summary.query.by,
                        .missing = rw_admin_rows(arena, all->n_brokers, sizeof(*l.missing))};
    for (int32_t i = 0; i < all->n_brokers && rc == RW_EXIT_OK; i++)
        rc = ask_broker(c, &all->brokers[i], &summary, &l);
    l.rows = rw_client_summary_finish(&summary, &l.n_rows);
    if (rc == RW_EXIT_OK)
        (rw_cli_json(cli) ? print_json : print_table)(cli, &l);
    return rc;
}

static const struct rw_option options[] = {
    {"by", 0, RW_OPT_STRING, "KEYS",
     "group by these of user, client-id, software and topic (default: the first three)",
     "user|client-id|software|topic"},
    {"user", 0, RW_OPT_STRING, "NAME", "only this user", NULL},
    {"client-id", 0, RW_OPT_STRING, "ID", "only this client id", NULL},
    {"software", 0, RW_OPT_STRING, "TEXT", "only this software and version", NULL},
    {"topic", 't', RW_OPT_STRING, "TOPIC", "only the traffic of this topic", "topic"},
    {"throttled", 0, RW_OPT_FLAG, NULL, "only rows that a quota throttled in the last minute",
     NULL},
    {"all", 'a', RW_OPT_FLAG, NULL, "include clients that disconnected over ten minutes ago", NULL},
    {NULL, 0, RW_OPT_FLAG, NULL, NULL, NULL}};

static const struct rw_example examples[] = {
    {"rollway client list --by user", "which users cause the load"},
    {"rollway client list --topic 'shop.*'", "who writes or reads these topics"},
    {"rollway client list --by software", "which client libraries are in use"},
    {"rollway client list --throttled", "who has reached a quota"},
    {NULL, NULL}};

const struct rw_command rw_cmd_client_list = {
    .name = "client list",
    .summary = "show connections and traffic by user, client and topic",
    .text = "The rows are summed over all brokers, and the busiest come first. IN is the bytes of "
            "records that clients have sent, and OUT the bytes that they have received, since each "
            "broker started. The rates are averages over about the last minute. A name that ends "
            "in * selects all names with that prefix.\n\n"
            "The command needs Describe on the cluster. If a broker is down or too old to count "
            "clients, the command reports that broker, lists the clients of the others, and exits "
            "with code 7.",
    .options = options,
    .examples = examples,
    .run_with_client = list_clients,
    .timeout_ms = RW_CLI_TIMEOUT_MS,
};
