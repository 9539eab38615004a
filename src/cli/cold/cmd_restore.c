/* rollway cold restore: brings the tiered topics of another cluster in from the bucket. */
#include "base/datetime.h"
#include "base/json.h"
#include "cli/cold/restore.h"
#include "cli/commands.h"
#include "cli/table.h"

enum { TIMEOUT_MS = 600000 };

static const char *status_of(const struct rw_restore *r, const struct rw_restored_topic *t)
{
    return !t->is_new ? "kept" : r->args->is_dry ? "planned" : "restored";
}

static void print_json(const struct rw_restore *r, bool is_done)
{
    struct rw_json j = rw_json_begin_array(rw_cli_out(r->cli), 2);
    for (const struct rw_restored_topic *t = r->topics; t < r->topics + r->n_topics; t++) {
        rw_json_object(&j, NULL);
        rw_json_cstr(&j, "topic", t->name);
        rw_json_cstr(&j, "status", status_of(r, t));
        rw_json_int(&j, "partitions", t->was->n_partitions);
        rw_json_int(&j, "replicas", t->replicas);
        rw_json_known(&j, "records", is_done ? t->records : -1);
        rw_json_known(&j, "missing", is_done ? t->missing : -1);
        rw_json_known(&j, "groups", is_done ? t->groups : -1);
        rw_json_end(&j);
    }
    rw_json_finish(&j);
}

static void print_table(const struct rw_restore *r, bool is_done)
{
    static const char *const columns[] = {"TOPIC",    "STATUS",   ">PARTITIONS", ">REPLICAS",
                                          ">RECORDS", ">MISSING", ">GROUPS",     NULL};
    struct rw_table table;
    rw_table_init(&table, columns);
    for (const struct rw_restored_topic *t = r->topics; t < r->topics + r->n_topics; t++) {
        rw_table_cell(&table, "%s", t->name);
        rw_table_cell(&table, "%s", status_of(r, t));
        rw_table_cell_known(&table, t->was->n_partitions);
        rw_table_cell_known(&table, t->replicas);
        rw_table_cell_known(&table, is_done ? t->records : -1);
        rw_table_cell_known(&table, is_done ? t->missing : -1);
        rw_table_cell_known(&table, is_done ? t->groups : -1);
    }
    rw_cli_print_table(r->cli, &table);
    rw_table_deinit(&table);
}

/* ACLs come first, so that no record is readable without them. Schemas come before the records,
 * and again after them, since an old cluster that still runs may have added both meanwhile. */
static int carry_out(struct rw_restore *r, int64_t latest_owner_ms)
{
    int status = r->args->no_acls ? RW_EXIT_OK : rw_restore_acls_and_quotas(r);
    if (!status)
        status = rw_restore_schemas(r, false);
    if (!status)
        status = rw_restore_topics(r);
    if (!status)
        status = rw_restore_schemas(r, false);
    if (!status && r->args->takes_over)
        status = rw_restore_take_over(r, latest_owner_ms);
    if (!status)
        status = rw_restore_groups(r);
    if (status && status != RW_EXIT_PARTLY)
        return status;
    const int holes = rw_restore_check_holes(r);
    return holes ? holes : status;
}

int rw_cold_restore(struct rw_cli_client *client, struct rw_arena *arena,
                    const struct rw_cold_restore_args *args)
{
    struct rw_cli *cli = client->cli;
    struct rw_restore r = {.cli = cli, .client = client, .arena = arena, .args = args};
    int64_t latest_owner_ms = 0;
    char time[RW_TIME_SIZE];
    int status = rw_restore_load_state(&r);
    if (status == RW_EXIT_NOT_FOUND && r.lacks_origin && args->is_forced)
        return args->is_dry ? RW_EXIT_OK : rw_restore_take_over(&r, 0);
    if (status)
        return status;
    rw_cli_note(cli, "the cluster %.*s as of %s, with %d ACLs and %d quotas", r.state.cluster_id.n,
                r.state.cluster_id.p, rw_time_format(time, r.from.time_ms), r.state.n_acls,
                r.state.n_quotas);
    status = rw_restore_plan_topics(&r);
    if (!status && (args->is_dry || !args->is_optional))
        status = rw_restore_schemas(&r, true);
    if (!status && args->takes_over)
        status = rw_restore_check_owners(&r, &latest_owner_ms);
    if (!status && !args->is_dry)
        status = carry_out(&r, latest_owner_ms);
    if ((!status || status == RW_EXIT_PARTLY) && !(args->is_optional && rw_cli_json(cli)))
        (rw_cli_json(cli) ? print_json : print_table)(&r, !args->is_dry);
    return status;
}

static int restore(struct rw_cli *cli, struct rw_cli_client *client, struct rw_arena *arena)
{
    const int64_t replicas = rw_cli_int(cli, "replicas", 1);
    const int n_topics = rw_cli_operand_count(cli);
    const char **topics = rw_arena_array(arena, (size_t)n_topics + 1, sizeof(*topics));
    if (!topics)
        return rw_cli_out_of_memory(cli);
    if (replicas < 1 || replicas > INT16_MAX)
        return rw_cli_usage(cli, "--replicas is 1 or more");
    if (rw_cli_has(cli, "force") && !rw_cli_has(cli, "take-over"))
        return rw_cli_usage(cli, "--force goes with --take-over");
    for (int i = 0; i < n_topics; i++)
        topics[i] = rw_cli_operand(cli, i);
    const struct rw_cold_restore_args args = {.from = rw_cli_string(cli, "from", NULL),
                                              .topics = topics,
                                              .n_topics = n_topics,
                                              .replicas = (int)rw_cli_int(cli, "replicas", 0),
                                              .is_dry = rw_cli_has(cli, "dry"),
                                              .no_acls = rw_cli_has(cli, "no-acls"),
                                              .no_schemas = rw_cli_has(cli, "no-schemas"),
                                              .takes_over = rw_cli_has(cli, "take-over"),
                                              .is_forced = rw_cli_has(cli, "force")};
    struct rw_restore r = {.cli = cli, .client = client, .arena = arena, .args = &args};
    return rw_cli_has(cli, "list") ? rw_restore_list_states(&r)
                                   : rw_cold_restore(client, arena, &args);
}

static int run_cold_restore(struct rw_cli *cli)
{
    return rw_cli_with_client(cli, TIMEOUT_MS, restore);
}

static const struct rw_option options[] = {
    {"list", 0, RW_OPT_FLAG, NULL, "only show the clusters that have written to the bucket", NULL},
    {"from", 0, RW_OPT_STRING, "ID", "which of them to restore", NULL},
    {"dry", 0, RW_OPT_FLAG, NULL, "only show what would be restored", NULL},
    {"replicas", 'r', RW_OPT_INT, "N", "default: as before, or one on each broker", NULL},
    {"no-acls", 0, RW_OPT_FLAG, NULL, "leave ACLs and quotas out", NULL},
    {"no-schemas", 0, RW_OPT_FLAG, NULL, "leave the schemas out", NULL},
    {"take-over", 0, RW_OPT_FLAG, NULL,
     "the old cluster is gone: retention and deletion may remove its objects", NULL},
    {"force", 0, RW_OPT_FLAG, NULL,
     "take over although the old cluster may live, or the bucket has nothing of it", NULL},
    {0}};

static const struct rw_example examples[] = {
    {"rollway cold restore", "a drill, or the first step after a loss"},
    {"rollway cold restore --take-over", "when the old cluster will not return"},
    {0}};

const struct rw_command rw_cmd_cold_restore = {
    .name = "cold restore",
    .operands = "[TOPIC...]",
    .operands_max = -1,
    .summary = "bring tiered topics back from the bucket",
    .text =
        "Creates in a running cluster the tiered topics of another that had the same bucket "
        "and prefix, with their settings, their records at their offsets, the offsets of their "
        "consumer groups, and that cluster's schemas, ACLs and quotas. No records are downloaded.\n"
        "\n"
        "In a cluster that was restored from a backup, it adds the topics that were made since.\n"
        "\n"
        "Without --take-over nothing of the old cluster is removed from the bucket, so it may "
        "still be running; with it, the command refuses while that cluster lives. "
        "It can be repeated: topics that it has made, and offsets "
        "that groups have committed since, are kept.",
    .options = options,
    .examples = examples,
    .run = run_cold_restore,
};
