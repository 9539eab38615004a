/* rollway topic create, delete, add-partitions: requests to the controller, a result per topic. */
#include "cli/commands.h"

#include <stdio.h>
#include "admin/topics.h"
#include "cli/ranges.h"
#include "cli/admin/results.h"
#include "cli/admin/trash.h"

/* ---- create ---- */

static int fill_configs(struct rw_cli *cli, struct rw_arena *arena, struct rw_topic_spec *t)
{
    int n = rw_cli_count(cli, "config");
    t->settings = rw_arena_array(arena, (size_t)n + 1, sizeof(*t->settings));
    for (int i = 0; i < n; i++) {
        char *value = rw_arena_alloc(arena, 32);
        struct rw_pair *c = &t->settings[t->n_settings++];
        const int exit_code =
            rw_config_split(cli, rw_cli_list(cli, "config", i), &c->name, &c->value, value);
        if (exit_code)
            return exit_code;
    }
    if (rw_cli_has(cli, "compact"))
        t->settings[t->n_settings++] =
            (struct rw_pair){RW_STR_LIT("cleanup.policy"), RW_STR_LIT("compact")};
    return RW_EXIT_OK;
}

static bool exists_already(int16_t error)
{
    return error == RW_KERR_TOPIC_ALREADY_EXISTS;
}

static int create(struct rw_cli *cli, struct rw_cli_client *client, struct rw_arena *arena)
{
    const int n = rw_cli_operand_count(cli);
    const bool is_dry = rw_cli_has(cli, "dry");
    int64_t partitions = rw_cli_int(cli, "partitions", -1),
            replicas = rw_cli_int(cli, "replicas", -1);
    if (partitions < -1 || partitions == 0 || partitions > 1000000)
        return rw_cli_usage(cli, "--partitions must be 1 or more, or -1 for the broker's default");
    if (replicas < -1 || replicas == 0 || replicas > INT16_MAX)
        return rw_cli_usage(cli, "--replicas must be 1 or more, or -1 for the broker's default");
    struct rw_topic_spec like = {.partitions = (int32_t)partitions, .replicas = (int16_t)replicas};
    struct rw_topic_spec *topics = rw_arena_array(arena, (size_t)n, sizeof(*topics));
    const int status = fill_configs(cli, arena, &like);
    if (status)
        return status;
    for (int i = 0; i < n; i++) {
        topics[i] = like;
        topics[i].name = rw_str(rw_cli_operand(cli, i));
    }
    struct rw_admin_request request = rw_build_create_topics(arena, topics, n, is_dry);
    request.is_harmless = rw_cli_has(cli, "if-not-exists") ? exists_already : NULL;
    return rw_results_of_request(client, RW_CONTROLLER, request, "topic",
                                 is_dry ? "could create" : "created");
}

/* ---- delete ---- */

static int delete_these(struct rw_cli_client *client, struct rw_arena *arena,
                        const struct rw_name_list *l)
{
    struct rw_str *names = rw_arena_array(arena, (size_t)l->n, sizeof(*names));
    for (int i = 0; i < l->n; i++)
        names[i] = rw_str(l->v[i]);
    return rw_results_of_request(client, RW_CONTROLLER,
                                 rw_build_delete_topics(arena, names, l->n, RW_ERASE_LATER),
                                 "topic", "deleted");
}

static int confirm(struct rw_cli *cli, const struct rw_name_list *l)
{
    const char *verb = rw_cli_has(cli, "now") ? "permanently erase" : "delete";
    char question[600];
    if (l->n == 1)
        snprintf(question, sizeof(question), "%s topic %s and all its records?", verb, l->v[0]);
    else
        snprintf(question, sizeof(question), "%s %d topics (%s, %s%s) and all their records?", verb,
                 l->n, l->v[0], l->v[1], l->n > 2 ? ", ..." : "");
    return rw_cli_confirm(cli, question);
}

static int delete (struct rw_cli *cli, struct rw_cli_client *client, struct rw_arena *arena)
{
    struct rw_name_list l = {NULL, 0};
    if (rw_cli_has(cli, "id") &&
        (!rw_cli_has(cli, "now") || rw_cli_has(cli, "regex") || rw_cli_operand_count(cli) > 1))
        return rw_cli_usage(cli, "--id needs --now and the name of one deleted topic");
    int rc = rw_cli_topics(client, 0, rw_cli_has(cli, "regex"), false, &l);
    if (rc == RW_EXIT_OK && l.n == 0)
        rc = rw_cli_fail(cli, RW_EXIT_NOT_FOUND, "rollway topic list shows the topics",
                         "no topic matches");
    if (rc == RW_EXIT_OK)
        rc = confirm(cli, &l);
    if (rc == RW_EXIT_OK)
        rc = rw_cli_has(cli, "now") ? rw_cli_erase_topics(client, &l, arena)
                                    : delete_these(client, arena, &l);
    rw_name_list_deinit(&l);
    return rc;
}

/* ---- add-partitions ---- */

static int add_partitions(struct rw_cli *cli, struct rw_cli_client *client, struct rw_arena *arena)
{
    const bool is_dry = rw_cli_has(cli, "dry");
    int n = rw_cli_operand_count(cli);
    const bool is_total = rw_cli_has(cli, "total");
    int64_t num = rw_cli_int(cli, is_total ? "total" : "num", 0);
    if (is_total && rw_cli_has(cli, "num"))
        return rw_cli_usage(cli, "give --num or --total, not both");
    if (num < 1 || num > 1000000)
        return rw_cli_usage(cli, "%s, 1 or more",
                            is_total ? "--total must be the new number of partitions"
                                     : "specify the number of partitions to add with -n");
    struct rw_topic_spec *topics = rw_arena_array(arena, (size_t)n, sizeof(*topics));
    for (int i = 0; i < n; i++) {
        struct rw_topic *t;
        int code =
            rw_cluster_get_topic(client->cluster, rw_cli_operand(cli, i), false, &t, &client->err);
        if (code != RW_OK)
            return rw_cli_client_fail(client, code);
        topics[i] = (struct rw_topic_spec){
            rw_str(t->name), .partitions = (is_total ? 0 : t->n_partitions) + (int32_t)num};
    }
    return rw_results_of_request(client, RW_CONTROLLER,
                                 rw_build_add_partitions(arena, topics, n, is_dry), "topic",
                                 is_dry ? "could enlarge" : "enlarged");
}

/* ---- the commands ---- */

static const struct rw_option create_options[] = {
    {"partitions", 'p', RW_OPT_INT, "N", "number of partitions (default: the broker's)", NULL},
    {"replicas", 'r', RW_OPT_INT, "N", "replication factor (default: the broker's)", NULL},
    {"config", 'c', RW_OPT_LIST, "KEY=VALUE",
     "configuration, e.g. retention.ms=7d; may be repeated", NULL},
    {"compact", 0, RW_OPT_FLAG, NULL,
     "cleanup.policy=compact: keep only the latest record of each key", NULL},
    {"if-not-exists", 0, RW_OPT_FLAG, NULL, "succeed if the topic already exists", NULL},
    {"dry", 0, RW_OPT_FLAG, NULL, "validate the request without changing anything", NULL},
    {NULL, 0, RW_OPT_FLAG, NULL, NULL, NULL}};

static const struct rw_example create_examples[] = {
    {"rollway topic create logs -p 12", "twelve partitions"},
    {"rollway topic create users --compact -c segment.bytes=64MiB",
     "a compacted topic: records need a key, and do not expire"},
    {NULL, NULL}};

const struct rw_command rw_cmd_topic_create = {
    .name = "topic create",
    .aliases = "topics create, topic new",
    .operands = "TOPIC...",
    .operands_min = 1,
    .operands_max = -1,
    .summary = "create topics",
    .text = "Configuration values may have units: 7d for keys that end in .ms, 1GiB for sizes.",
    .options = create_options,
    .examples = create_examples,
    .run_with_client = create,
    .timeout_ms = RW_CLI_TIMEOUT_MS,
};

static const struct rw_option delete_options[] = {
    {"regex", 'r', RW_OPT_FLAG, NULL, "TOPIC is a regular expression", NULL},
    {"now", 0, RW_OPT_FLAG, NULL, "erase at once; a TOPIC may have been deleted before", NULL},
    {"id", 0, RW_OPT_STRING, "ID", "with --now: only the deleted topic with this id", NULL},
    {"yes", 'y', RW_OPT_FLAG, NULL, "do not ask for confirmation", NULL},
    {NULL, 0, RW_OPT_FLAG, NULL, NULL, NULL}};

const struct rw_command rw_cmd_topic_delete = {
    .name = "topic delete",
    .aliases = "topics delete, topic rm",
    .operands = "TOPIC...",
    .operands_complete = "topic",
    .operands_min = 1,
    .operands_max = -1,
    .summary = "delete topics and all their records",
    .text = "Asks for confirmation on a terminal. Otherwise, --yes is required. Without --now, the "
            "records stay on disk for a day by default, and rollway topic undelete brings the "
            "topic back.",
    .options = delete_options,
    .run_with_client = delete,
    .timeout_ms = RW_CLI_TIMEOUT_MS,
};

static const struct rw_option add_options[] = {
    {"num", 'n', RW_OPT_INT, "N", "how many partitions to add", NULL},
    {"total", 0, RW_OPT_INT, "N", "add partitions until the topic has N", NULL},
    {"dry", 0, RW_OPT_FLAG, NULL, "validate the request without changing anything", NULL},
    {NULL, 0, RW_OPT_FLAG, NULL, NULL, NULL}};

const struct rw_command rw_cmd_topic_add_partitions = {
    .name = "topic add-partitions",
    .aliases = "topics add-partitions",
    .operands = "TOPIC...",
    .operands_complete = "topic",
    .operands_min = 1,
    .operands_max = -1,
    .summary = "add partitions to topics",
    .text = "Afterwards, a key may map to a different partition. Existing records are not moved.",
    .options = add_options,
    .run_with_client = add_partitions,
    .timeout_ms = RW_CLI_TIMEOUT_MS,
};
