/* rollway topic alter (IncrementalAlterConfigs) and trim (DeleteRecords). */
#include "cli/commands.h"

#include <stdio.h>
#include "admin/topics.h"
#include "base/mem.h"
#include "cli/admin/alter_configs.h"
#include "cli/admin/describe_configs.h"
#include "cli/move/moves.h"
#include "cli/offsets.h"
#include "cli/ranges.h"
#include "cli/admin/results.h"
#include "client/consumer.h"
#include "os/os.h"

/* ---- alter ---- */

static int alter(struct rw_cli *cli, struct rw_cli_client *client, struct rw_arena *arena)
{
    int n = rw_cli_operand_count(cli);
    struct rw_str *names = rw_arena_array(arena, (size_t)n, sizeof(*names));
    for (int i = 0; i < n; i++)
        names[i] = rw_str(rw_cli_operand(cli, i));
    struct rw_alter what = {
        .type = RW_RESOURCE_TOPIC, .names = names, .n_names = n, .noun = "topic"};
    return rw_cli_alter(client, arena, &what);
}

static int change_replicas(struct rw_survey *s)
{
    int exit_code = rw_moves_plan_replicas(s, rw_cli_int(s->client->cli, "replicas", 0));
    exit_code = exit_code ? exit_code : rw_moves_check(s);
    return exit_code ? exit_code : rw_moves_carry_out(s);
}

/* ---- trim ---- */

struct trim {
    struct rw_cli *cli;
    struct rw_cli_client *client;
    struct rw_arena *arena;
    struct rw_topic *topic;
    struct rw_int_list partitions;
    int64_t *offsets;
    struct rw_results results;
};

/* From -o to the new log start offset of each partition. */
static int trim_offsets(struct trim *t)
{
    struct rw_offset_range range;
    struct rw_client_err *err = &t->client->err;
    const char *text = rw_cli_string(t->cli, "offset", "end");
    int n = t->partitions.n;
    if (!rw_parse_offsets(text, rw_wall_ms(rw_os_env()->clock), &range) ||
        range.to.kind != RW_POINT_NONE)
        return rw_client_fail(
            err, RW_E_INVAL,
            "\"%s\" is not a valid offset to trim to; examples: end, 47, +10, -10, @-7d", text);
    t->offsets = rw_arena_array(t->arena, (size_t)n + 1, sizeof(*t->offsets));
    int64_t when = range.from.kind == RW_POINT_TIME ? range.from.value
                   : range.from.kind == RW_POINT_END || range.from.kind == RW_POINT_FROM_END
                       ? RW_OFFSET_LATEST
                       : RW_OFFSET_EARLIEST;
    int rc = rw_list_offsets(t->client->cluster, t->topic, t->partitions.v, n, when, false,
                             t->offsets, err);
    for (int i = 0; i < n && rc == RW_OK; i++) {
        if (range.from.kind == RW_POINT_EXACT)
            t->offsets[i] = range.from.value;
        else if (range.from.kind == RW_POINT_FROM_START)
            t->offsets[i] = rw_offset_add(t->offsets[i], range.from.value);
        else if (range.from.kind == RW_POINT_FROM_END)
            t->offsets[i] = t->offsets[i] > range.from.value ? t->offsets[i] - range.from.value : 0;
        /* Nothing is that young: everything goes. -1 means the high watermark in this request. */
    }
    return rc;
}

static int trim_node(struct trim *t, int32_t node)
{
    struct rw_admin_partition *led =
        rw_arena_array(t->arena, (size_t)t->partitions.n + 1, sizeof(*led));
    struct rw_outcomes all = {0};
    int32_t n = 0;
    for (int i = 0; i < t->partitions.n; i++)
        if (t->topic->partitions[t->partitions.v[i]].leader == node)
            led[n++] = (struct rw_admin_partition){rw_str(t->topic->name), t->partitions.v[i],
                                                   .offset = t->offsets[i]};
    if (n == 0)
        return RW_OK;
    const int rc = rw_admin_ask_each(
        &t->client->admin, node, rw_build_delete_records(t->arena, led, n), t->topic->name, &all);
    for (const struct rw_outcome *o = all.of; !rc && o < all.of + all.n; o++) {
        char name[300];
        snprintf(name, sizeof(name), "%s-%d", t->topic->name, o->partition);
        rw_results_add(&t->results, rw_str(name), "trimmed", o->error,
                       rw_str(o->error == RW_KERR_POLICY_VIOLATION
                                  ? "the topic's cleanup.policy does not include delete"
                                  : NULL));
    }
    return rc;
}

static int trim_work(struct trim *t)
{
    char question[400];
    const char *name = rw_cli_operand(t->cli, 0);
    struct rw_client_err *err = &t->client->err;
    int rc = rw_cluster_get_topic(t->client->cluster, name, false, &t->topic, err);
    /* Which records go for ever is nothing to guess. */
    if (rw_cli_count(t->cli, "partitions") > 1)
        return rw_cli_usage(t->cli, "give --partitions once, with a list: 0,2,5-7");
    if (rw_cli_partitions(t->cli, &t->partitions) != RW_EXIT_OK)
        return RW_EXIT_USAGE;
    char all[32];
    if (rc == RW_OK && t->partitions.n == 0) {
        snprintf(all, sizeof(all), "0-%d", t->topic->n_partitions - 1);
        if (!rw_parse_partitions(all, &t->partitions))
            rc = rw_client_fail(err, RW_E_RANGE, "the partitions %s cannot be listed", all);
    }
    if (rc == RW_OK)
        rc = trim_offsets(t);
    if (rc != RW_OK)
        return rc == RW_E_INVAL ? rw_cli_usage(t->cli, "%s", err->text)
                                : rw_cli_client_fail(t->client, rc);
    snprintf(question, sizeof(question), "permanently delete all records of %s before %s?", name,
             rw_cli_string(t->cli, "offset", "end"));
    int confirmed = rw_cli_confirm(t->cli, question);
    if (confirmed != RW_EXIT_OK)
        return confirmed;
    rw_results_begin(&t->results, t->client, "partition");
    for (int i = 0; rc == RW_OK && i < t->client->cluster->n_nodes; i++)
        rc = trim_node(t, t->client->cluster->nodes[i].id);
    if (rc != RW_OK) {
        rw_buf_clear(rw_cli_out(t->cli));
        return rw_cli_client_fail(t->client, rc);
    }
    return rw_results_end(&t->results);
}

static int trim(struct rw_cli *cli, struct rw_cli_client *client, struct rw_arena *arena)
{
    struct trim t = {.cli = cli, .client = client, .arena = arena};
    int rc = trim_work(&t);
    rw_free(t.partitions.v);
    return rc;
}

/* ---- the commands ---- */

static int run_alter(struct rw_cli *cli)
{
    if (!rw_cli_has(cli, "replicas"))
        return rw_cli_has(cli, "limit") ? rw_cli_usage(cli, "--limit requires --replicas")
                                        : rw_cli_with_client(cli, RW_CLI_TIMEOUT_MS, alter);
    if (rw_cli_has(cli, "set") || rw_cli_has(cli, "delete") || rw_cli_has(cli, "append") ||
        rw_cli_has(cli, "subtract"))
        return rw_cli_usage(cli, "change --replicas and settings in separate commands");
    return rw_with_survey(cli, change_replicas);
}

static const struct rw_option alter_options[] = {
    {"set", 's', RW_OPT_LIST, "KEY=VALUE", "set a key, e.g. retention.ms=7d; may be repeated",
     NULL},
    {"delete", 'd', RW_OPT_LIST, "KEY", "revert to the broker's default; may be repeated", NULL},
    {"append", 0, RW_OPT_LIST, "KEY=VALUE", "add to a list, e.g. cleanup.policy=compact", NULL},
    {"subtract", 0, RW_OPT_LIST, "KEY=VALUE", "remove from a list", NULL},
    {"replicas", 'r', RW_OPT_INT, "N", "change the replication factor", NULL},
    RW_OPTION_LIMIT,
    {"dry", 0, RW_OPT_FLAG, NULL, "validate the request without changing anything", NULL},
    {NULL, 0, RW_OPT_FLAG, NULL, NULL, NULL}};

static const struct rw_example alter_examples[] = {
    {"rollway topic alter logs -s retention.ms=7d -s segment.bytes=256MiB", "keep a week"},
    {"rollway topic alter logs --replicas 3 --limit 50MiB", "replicate the topic to more brokers"},
    {NULL, NULL}};

const struct rw_command rw_cmd_topic_alter = {
    .name = "topic alter",
    .aliases = "topics alter, topic alter-config",
    .operands = "TOPIC...",
    .operands_complete = "topic",
    .operands_min = 1,
    .operands_max = -1,
    .summary = "change the configuration of topics",
    .text = "With --replicas, the command adds or removes replicas. " RW_MOVES_TEXT,
    .options = alter_options,
    .examples = alter_examples,
    .run = run_alter,
};

static const struct rw_option trim_options[] = {
    {"offset", 'o', RW_OPT_STRING, "OFFSET",
     "delete records before this offset: end, 47, -1000, @-7d (default end)", NULL},
    {"partitions", 'p', RW_OPT_STRING, "LIST", "only these partitions, e.g. 0,2,5-7", NULL},
    {"yes", 'y', RW_OPT_FLAG, NULL, "do not ask for confirmation", NULL},
    {NULL, 0, RW_OPT_FLAG, NULL, NULL, NULL}};

const struct rw_command rw_cmd_topic_trim = {
    .name = "topic trim",
    .aliases = "topics trim, topic trim-prefix",
    .operands = "TOPIC",
    .operands_complete = "topic",
    .operands_min = 1,
    .operands_max = 1,
    .summary = "delete the oldest records of a topic",
    .text = "Permanently deletes the records before the given offset, which becomes the log start "
            "offset.",
    .options = trim_options,
    .run_with_client = trim,
    .timeout_ms = RW_CLI_TIMEOUT_MS,
};
