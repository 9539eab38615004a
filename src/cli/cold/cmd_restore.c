/* rollway cold restore: brings the tiered topics of another cluster in from the bucket. */
#include "base/datetime.h"
#include "base/json.h"
#include "cli/cold/restoring.h"
#include "cli/commands.h"
#include "cli/table.h"

enum { TIMEOUT_MS = 600000 };

static int list_states(struct rw_cli *cli, struct rw_cli_client *client, struct rw_arena *arena)
{
    static const char *const columns[] = {"ID", "CLUSTER", "FIRST", "LAST", ">TOPICS", NULL};
    struct rw_bucket_lives all = {0};
    struct rw_table table;
    struct rw_json j;
    int rc = rw_bucket_lives_ask(&client->admin, arena, &all);
    rc = rc || all.n > 0 ? rc : rw_bucket_fail_without_state(&client->admin, &all, arena);
    int status = rw_cli_client_status(client, rc);
    if (status)
        return status;
    rw_table_init(&table, columns);
    if (rw_cli_json(cli))
        j = rw_json_begin_array(rw_cli_out(cli), 2);
    for (size_t i = 0; i < all.n; i++) {
        char id[RW_UUID_TEXT_SIZE], time[RW_TIME_SIZE];
        struct rw_bucket_state s = {0};
        const int loaded = rw_cli_client_status(
            client, rw_bucket_state_load(&client->admin, all.at[i].newest.life, arena, &s));
        status = status ? status : loaded;
        if (loaded)
            continue;
        rw_uuid_format(s.name.life, id);
        if (rw_cli_json(cli)) {
            rw_json_object(&j, NULL);
            rw_json_cstr(&j, "id", id);
            rw_json_str(&j, "cluster_id", s.is.cluster_id);
            rw_json_int(&j, "first_ms", all.at[i].first_ms);
            rw_json_int(&j, "last_ms", s.name.time_ms);
            rw_json_int(&j, "topics", s.is.n_topics);
            rw_json_end(&j);
        }
        rw_table_cell(&table, "%s", id);
        rw_table_cell_n(&table, s.is.cluster_id.p, s.is.cluster_id.n);
        rw_table_cell(&table, "%s", rw_time_format(time, all.at[i].first_ms));
        rw_table_cell(&table, "%s", rw_time_format(time, s.name.time_ms));
        rw_table_cell(&table, "%d", s.is.n_topics);
    }
    if (rw_cli_json(cli))
        rw_json_finish(&j);
    else
        rw_cli_print_table(cli, &table);
    rw_table_deinit(&table);
    return status;
}

static int restore(struct rw_cli *cli, struct rw_cli_client *client, struct rw_arena *arena)
{
    const bool is_dry = rw_cli_has(cli, "dry");
    struct rw_cli_restore c;
    struct rw_restore *r = &c.restore;
    const int status = rw_cli_restore_init(&c, client, 0, arena);
    if (status || rw_cli_has(cli, "list"))
        return status ? status : list_states(cli, client, arena);
    r->args.accepts_fewer_replicas = true;
    int rc = rw_restore_load_bucket(r, rw_cli_string(cli, "from", NULL));
    rc = rc ? rc : rw_restore_prepare(r);
    rc = rc ? rc : rw_restore_tell_warnings(r);
    rc = rc ? rc : rw_restore_check_groups(r);
    rc = rc || is_dry ? rc : rw_restore_carry_out(r);
    if (!rc && r->plan.n_topics > 0)
        rw_cli_restore_print_tiered(cli, r, !is_dry);
    rw_restore_deinit(r);
    return rw_cli_restore_status(&c, rc);
}

static int run_cold_restore(struct rw_cli *cli)
{
    return rw_cli_with_client(cli, TIMEOUT_MS, restore);
}

static const struct rw_option options[] = {
    {"list", 0, RW_OPT_FLAG, NULL, "only show the clusters that have written to the bucket", NULL},
    {"from", 0, RW_OPT_STRING, "ID", "the id of the cluster to restore", NULL},
    {"dry", 0, RW_OPT_FLAG, NULL, "only show what would be restored", NULL},
    {"replace", 0, RW_OPT_FLAG, NULL,
     "replace a recreated topic; its records move to TOPIC.recreated", NULL},
    {"replicas", 'r', RW_OPT_INT, "N",
     "replicas of each topic; default: as before, or one on each broker", NULL},
    {"no-acls", 0, RW_OPT_FLAG, NULL, "skip ACLs and quotas", NULL},
    {"no-schemas", 0, RW_OPT_FLAG, NULL, "skip schemas", NULL},
    {"take-over", 0, RW_OPT_FLAG, NULL,
     "the old cluster is gone: retention and deletion may remove its objects", NULL},
    {"force", 0, RW_OPT_FLAG, NULL,
     "take over even if the old cluster may still be running, or the bucket has no state of it",
     NULL},
    {0}};

static const struct rw_example examples[] = {
    {"rollway cold restore", "a drill, or the first step after a loss"},
    {"rollway cold restore --take-over", "when the old cluster will not return"},
    {0}};

const struct rw_command rw_cmd_cold_restore = {
    .name = "cold restore",
    .operands = "[TOPIC...]",
    .operands_max = -1,
    .summary = "restore tiered topics from the bucket",
    .text = "Restores another cluster's tiered topics into a running cluster that uses the same "
            "bucket and prefix. This includes their settings, their records at the original "
            "offsets, the committed offsets of their consumer groups, and the old cluster's "
            "schemas, ACLs and quotas. No records are downloaded.\n\n"
            "In a cluster that was restored from a backup, the command adds the topics that were "
            "created after the backup.\n\n"
            "Without --take-over, none of the old cluster's objects are removed from the bucket, "
            "so that cluster may still be running. With --take-over, the command fails while the "
            "old cluster is running. The command can be run again: it keeps the topics that it has "
            "created, and offsets that groups have committed since.",
    .options = options,
    .examples = examples,
    .run = run_cold_restore,
};
