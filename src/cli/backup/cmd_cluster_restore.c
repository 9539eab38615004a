/* rollway cluster restore: shows the plan, asks, and takes the steps of cluster_restore.h. */
#include <inttypes.h>
#include "base/assert.h"
#include "base/human.h"
#include "base/json.h"
#include "base/mem.h"
#include "base/order.h"
#include "base/units.h"
#include "cli/backup/cluster_restore.h"
#include "cli/backup/users.h"
#include "cli/backup/verify.h"
#include "cli/commands.h"
#include "cli/table.h"
#include "os/os.h"

static bool wants_everything(const struct rw_cluster_restore *r)
{
    return rw_cli_operand_count(r->cli) == 1;
}

/* ---- the plan ---- */

static int64_t offsets_to_write(const struct rw_wanted_topic *t)
{
    int64_t n = 0;
    for (int32_t i = 0; rw_topic_is_written(t) && i < t->was->n_partitions; i++)
        if (t->logs[i])
            n += rw_max(0, t->logs[i]->end - rw_max(t->ends[i], t->logs[i]->start));
    return n;
}

static int64_t count_groups(const struct rw_cluster_restore *r, const struct rw_wanted_topic *t)
{
    const struct rw_saved_position *all = r->positions;
    int64_t n = 0;
    for (size_t i = 0; i < r->n_positions; i++)
        n += all[i].topic == t &&
             (i == 0 || all[i - 1].topic != t || !rw_str_eq(all[i - 1].group, all[i].group));
    return n;
}

static void print_plan(struct rw_cluster_restore *r)
{
    static const char *const columns[] = {"TOPIC",    "ACTION",  ">PARTITIONS", ">REPLICAS",
                                          ">OFFSETS", ">GROUPS", NULL};
    static const char *const actions[] = {"create", "continue", "keep", "refuse"};
    const bool is_json = rw_cli_json(r->cli);
    struct rw_table table;
    struct rw_json j = is_json ? rw_json_begin_array(rw_cli_out(r->cli), 2) : (struct rw_json){0};
    rw_table_init(&table, columns);
    for (struct rw_wanted_topic *t = r->topics; t < r->topics + r->n_topics; t++) {
        const int64_t numbers[] = {t->was->n_partitions, t->replicas, offsets_to_write(t),
                                   count_groups(r, t)};
        static const char *const keys[] = {"partitions", "replicas", "offsets", "groups"};
        rw_table_cell(&table, "%s", t->name);
        rw_table_cell(&table, "%s", actions[t->fate]);
        for (size_t i = 0; i < RW_COUNT(numbers); i++)
            rw_table_cell_known(&table, numbers[i]);
        if (!is_json)
            continue;
        rw_json_object(&j, NULL);
        rw_json_cstr(&j, "topic", t->name);
        rw_json_cstr(&j, "action", actions[t->fate]);
        for (size_t i = 0; i < RW_COUNT(numbers); i++)
            rw_json_known(&j, keys[i], numbers[i]);
        rw_json_cstr(&j, "reason", t->fate == RW_TOPIC_REFUSED ? t->why : NULL);
        rw_json_end(&j);
    }
    if (is_json)
        rw_json_finish(&j);
    else
        rw_cli_print_table(r->cli, &table);
    rw_table_deinit(&table);
}

static void warn_of_retention(struct rw_cluster_restore *r, const struct rw_wanted_topic *t,
                              int64_t age_ms)
{
    const struct rw_str policy = rw_cluster_restore_setting(r, t, "cleanup.policy");
    int64_t retention_ms = -1;
    if (rw_topic_is_written(t) && !rw_cli_has(r->cli, "keep-expired") &&
        !rw_str_is(policy, "compact") &&
        rw_units_parse_int(rw_cluster_restore_setting(r, t, "retention.ms"), &retention_ms) &&
        retention_ms >= 0 && age_ms > retention_ms / 2)
        rw_cli_note(r->cli, "%s: its retention will delete %s of these records; see --keep-expired",
                    t->name, age_ms > retention_ms ? "all" : "many");
}

static void tell_the_rest(struct rw_cluster_restore *r)
{
    const int64_t age_ms = rw_wall_ms(rw_os_env()->clock) - r->generation.name.made_ms;
    const bool has_acls = wants_everything(r) && !rw_cli_has(r->cli, "no-acls");
    size_t n_users = 0;
    char age[RW_HUMAN_SIZE];
    for (size_t i = 0; i < r->users.n; i++) {
        const struct rw_user_scram_credential_record *u = r->users.items[i].m;
        const struct rw_user_scram_credential_record *before = i ? r->users.items[i - 1].m : NULL;
        n_users += !before || !rw_str_eq(before->name, u->name);
    }
    rw_cli_note(r->cli, "from generation %s, made %s ago; with %zu users, %zu ACLs and %zu quotas",
                r->generation.name.id, rw_human_ms(age, rw_max(age_ms, 0)), n_users,
                has_acls ? r->meta.acls.by_id.n : 0, has_acls ? r->meta.quotas.by_entity.n : 0);
    rw_generation_tell_gaps(r->cli, &r->generation.manifest);
    rw_cli_note(r->cli, "not restored: topic ids, producer ids, the records of aborted and open "
                        "transactions, and what queues had finished behind an unfinished record");
    for (struct rw_wanted_topic *t = r->topics; t < r->topics + r->n_topics; t++)
        warn_of_retention(r, t, age_ms);
}

static int report_refused(struct rw_cluster_restore *r)
{
    int status = RW_EXIT_OK;
    for (struct rw_wanted_topic *t = r->topics; t < r->topics + r->n_topics; t++)
        if (t->fate == RW_TOPIC_REFUSED)
            status = rw_cli_fail(r->cli, RW_EXIT_PARTLY,
                                 rw_cluster_topic(r->client->cluster, t->name)
                                     ? "delete that one, or restore beside it with --suffix"
                                     : NULL,
                                 "%s is not restored: %s", t->name, t->why);
    return status;
}

/* ---- carrying it out ---- */

static int check_files(struct rw_cluster_restore *r)
{
    int status = RW_EXIT_OK;
    for (struct rw_wanted_topic *t = r->topics; t < r->topics + r->n_topics; t++)
        for (int32_t i = 0; !status && rw_topic_is_written(t) && i < t->was->n_partitions; i++)
            if (t->logs[i])
                status = rw_verify_log_presence(&r->place, &r->generation, t->logs[i]);
    return status;
}

/* A topic whose files turn out to be damaged stays closed, and costs no other. */
static int write_records(struct rw_cluster_restore *r, bool *ret_has_damage)
{
    struct rw_backup_copy *copy = &r->place.copy;
    int64_t total = 0;
    int status = RW_EXIT_OK;
    for (struct rw_wanted_topic *t = r->topics; t < r->topics + r->n_topics; t++)
        total += offsets_to_write(t);
    copy->done = 0;
    rw_progress_start(&copy->progress, r->cli, "offsets", total);
    for (struct rw_wanted_topic *t = r->topics; t < r->topics + r->n_topics; t++) {
        if (status || !rw_topic_is_written(t))
            continue;
        status = rw_cluster_restore_records(r, t);
        rw_progress_end(&copy->progress);
        if (status == RW_EXIT_UNHEALTHY) {
            t->fate = RW_TOPIC_REFUSED;
            t->why = "its files in the backup are damaged, and it takes no writes";
            *ret_has_damage = true;
            status = RW_EXIT_OK;
        } else if (!status && !t->withheld && !rw_cli_json(r->cli))
            rw_cli_note(r->cli, "%s: its records are back", t->name);
    }
    rw_progress_end(&copy->progress);
    return status;
}

static int write_topics(struct rw_cluster_restore *r, bool *ret_has_damage)
{
    struct rw_wanted_topic *last = NULL;
    int status = RW_EXIT_OK;
    for (struct rw_wanted_topic *t = r->topics; t < r->topics + r->n_topics; t++)
        if (!status && rw_topic_is_written(t))
            status = rw_cluster_restore_close(r, t);
    status = status ? status : write_records(r, ret_has_damage);
    for (struct rw_wanted_topic *t = r->topics; t < r->topics + r->n_topics; t++)
        last = rw_topic_is_written(t) ? t : last;
    status = status ? status : rw_cluster_restore_positions(r);
    for (struct rw_wanted_topic *t = r->topics; t < r->topics + r->n_topics; t++)
        if (!status && rw_topic_is_written(t))
            status = rw_cluster_restore_open(r, t, t == last);
    if (status)
        rw_cli_note(r->cli, "unfinished topics take no writes; the same command goes on from here");
    return status;
}

/* Where the two differ, what comes first stays. */
static bool has_newer_schemas_than_bucket(const struct rw_cluster_restore *r)
{
    const struct rw_cold_schemas_age *other = &r->schemas_in_bucket;
    return r->schemas_highest_id != other->highest_id
               ? r->schemas_highest_id > other->highest_id
               : r->generation.name.made_ms >= other->time_ms;
}

static int carry_out(struct rw_cluster_restore *r)
{
    bool has_damage = false;
    int status = wants_everything(r) ? rw_cluster_restore_access(r) : RW_EXIT_OK;
    const bool schemas_lead = has_newer_schemas_than_bucket(r);
    status = status || !schemas_lead ? status : rw_cluster_restore_schemas(r, false);
    status = status ? status : rw_cluster_restore_from_bucket(r, false);
    const int partly = status == RW_EXIT_PARTLY ? status : RW_EXIT_OK; /* the bucket has holes */
    if (status && !partly)
        return status;
    status = schemas_lead ? RW_EXIT_OK : rw_cluster_restore_schemas(r, false);
    status = status || !r->has_cold_storage ? status : rw_cluster_restore_plan(r);
    status = status ? status : write_topics(r, &has_damage);
    const int of_masks = rw_cluster_restore_report_withheld(r);
    if (status)
        return status;
    const int of_rules = wants_everything(r) && !rw_cli_has(r->cli, "no-alerts")
                             ? rw_cluster_restore_rules(r)
                             : RW_EXIT_OK;
    status = report_refused(r);
    if (has_damage)
        return RW_EXIT_UNHEALTHY;
    return status ? status : of_rules ? of_rules : of_masks ? of_masks : partly;
}

static int restore_generation(struct rw_cluster_restore *r)
{
    struct rw_cli *cli = r->cli;
    int status = rw_cluster_restore_load(r);
    status = status ? status : rw_cluster_restore_read_schemas(r);
    if (!status && !rw_cli_has(cli, "no-groups") && !rw_cli_has(cli, "suffix"))
        status = rw_cluster_restore_read_positions(r);
    status = status ? status : rw_cluster_restore_find_cold_storage(r);
    status = status ? status : rw_cluster_restore_plan(r);
    status = status ? status : check_files(r);
    status = status ? status : rw_cluster_restore_schemas(r, true);
    status = status ? status : rw_cluster_restore_from_bucket(r, true);
    if (status)
        return status;
    print_plan(r);
    if (rw_cli_flush(cli))
        return RW_EXIT_FAILED;
    tell_the_rest(r);
    status = rw_cluster_restore_warn_of_masks(r);
    if (status)
        return status;
    const int refused = report_refused(r);
    if (rw_cli_has(cli, "dry"))
        return refused;
    status = rw_cli_confirm(cli, "Restore this?");
    return status ? status : carry_out(r);
}

static int run_cluster_restore(struct rw_cli *cli, struct rw_cli_client *client,
                               struct rw_arena *arena)
{
    struct rw_cluster_restore r = {
        .cli = cli, .client = client, .arena = arena, .users.arena = arena};
    const int64_t replicas = rw_cli_int(cli, "replicas", 1);
    if (replicas < 1 || replicas > INT16_MAX)
        return rw_cli_usage(cli, "--replicas is 1 or more");
    if (rw_cli_has(cli, "suffix") && wants_everything(&r))
        return rw_cli_usage(cli, "--suffix needs the names of topics");
    rw_meta_init(&r.meta);
    int status = rw_backup_place_open(cli, rw_cli_operand(cli, 0), &r.place);
    status = status ? status : restore_generation(&r);
    rw_backup_place_close(&r.place);
    rw_backup_deinit(&r.generation.manifest);
    rw_meta_deinit(&r.meta);
    rw_schema_set_deinit(&r.schemas);
    rw_free(r.all.at);
    return status;
}

static const struct rw_option options[] = {
    RW_OPTIONS_OF_GENERATION,
    RW_OPTION_PASSPHRASE,
    {"dry", 0, RW_OPT_FLAG, NULL, "only show what would be restored", NULL},
    {"yes", 'y', RW_OPT_FLAG, NULL, "do not ask", NULL},
    {"suffix", 0, RW_OPT_STRING, "TEXT", "add this to the topics' names, and leave groups out",
     NULL},
    {"replicas", 'r', RW_OPT_INT, "N", "of each topic; default: as before", NULL},
    {"keep-expired", 0, RW_OPT_FLAG, NULL, "give the topics retention.ms=-1", NULL},
    {"no-users", 0, RW_OPT_FLAG, NULL, "leave the users out", NULL},
    {"no-acls", 0, RW_OPT_FLAG, NULL, "leave ACLs and quotas out", NULL},
    {"no-groups", 0, RW_OPT_FLAG, NULL, "leave the backup's positions of groups and queues out",
     NULL},
    {"no-alerts", 0, RW_OPT_FLAG, NULL, "leave the alert rules out", NULL},
    {"no-schemas", 0, RW_OPT_FLAG, NULL, "leave the schemas out", NULL},
    {"no-cold", 0, RW_OPT_FLAG, NULL, "take nothing from the bucket of cold storage", NULL},
    {"take-over", 0, RW_OPT_FLAG, NULL, "the old cluster is gone: its cold objects become ours",
     NULL},
    RW_OPTIONS_OF_BUCKET,
    {0}};

static const struct rw_example examples[] = {
    {"rollway cluster restore --passphrase-file backup.key /backup/rollway", "everything"},
    {"rollway cluster restore --at -24h /backup/rollway orders", "one topic, as of yesterday"},
    {"rollway cluster restore --suffix .old /backup/rollway orders", "beside the present one"},
    {0}};

const struct rw_command rw_cmd_cluster_restore = {
    .name = "cluster restore",
    .operands = "BACKUP [TOPIC...]",
    .operands_complete = "dir",
    .operands_min = 1,
    .operands_max = -1,
    .summary = "bring a backup into a running cluster",
    .text = "Restores topics from a generation of `rollway cluster backup`: their settings and "
            "replica counts, their committed records at their offsets, their schemas, and the "
            "positions of groups "
            "and queues. Without TOPIC it restores all, and the users, ACLs, quotas, settings "
            "and alert rules too. The cluster may be empty or in use. It first shows the plan, and "
            "asks.\n"
            "\n"
            "If the cluster has the old one's bucket of cold storage, the newer records and tiered "
            "topics there are added, as by `rollway cold restore`.\n"
            "\n"
            "A topic takes no writes until it is whole. If the command is interrupted, run it "
            "again. A topic that the cluster has with other records is left alone, and the status "
            "is 7. It is 7 too if a topic's masks withhold records that they cannot check.",
    .options = options,
    .examples = examples,
    .run_with_client = run_cluster_restore,
};
