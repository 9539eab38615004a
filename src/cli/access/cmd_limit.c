/* rollway limit list, set and remove. */
#include "cli/commands.h"

#include <inttypes.h>
#include "admin/nodes.h"
#include "base/human.h"
#include "cli/access/limits.h"
#include "cli/admin/results.h"
#include "cli/omission.h"
#include "cli/table.h"
#include "meta/prefix_bytes.h"

/* ---- set, remove ---- */

/* Into `named`: the new limit, or 0 for one that is to be removed. */
static int read_operands(struct rw_cli *cli, bool removes, int64_t named[RW_LIMIT_KINDS])
{
    const char *problem = rw_limits_pattern_problem(rw_str(rw_cli_operand(cli, 0)));
    if (problem)
        return rw_cli_usage(cli, "%s", problem);
    rw_limits_clear(named);
    for (int i = 1; i < rw_cli_operand_count(cli); i++) {
        struct rw_str value = rw_str(rw_cli_operand(cli, i));
        const struct rw_str name = removes ? value : rw_text_cut(&value, '=');
        const int kind = rw_limit_named(name);
        struct rw_err err;
        if (kind >= 0 && named[kind] >= 0)
            return rw_cli_usage(cli, "%s is given twice", rw_limit_names[kind]);
        if (removes && kind >= 0)
            named[kind] = 0;
        else if (rw_limit_read((struct rw_pair){name, value}, named, &err))
            return rw_cli_usage(cli, "%s", err.text);
    }
    return RW_EXIT_OK;
}

static int change_limits(struct rw_cli *cli, struct rw_cli_client *client, struct rw_arena *arena)
{
    const bool removes = rw_cli_command(cli) == &rw_cmd_limit_remove;
    const struct rw_str pattern = rw_str(rw_cli_operand(cli, 0));
    int64_t named[RW_LIMIT_KINDS] = {0}, of[RW_LIMIT_KINDS];
    struct rw_limit_set set;
    struct rw_outcomes all;
    struct rw_results results;
    if (read_operands(cli, removes, named))
        return RW_EXIT_USAGE;
    int rc = rw_cli_limits_ask(&client->admin, arena, &set);
    if (rc)
        return rw_cli_client_fail(client, rc);
    const struct rw_prefix_limits *old =
        rw_limits_of_prefix(&set, (struct rw_str){pattern.p, pattern.n - 1});
    if (removes && !old)
        return rw_cli_fail(cli, RW_EXIT_NOT_FOUND, "see `rollway limit list`", "%s has no limits",
                           pattern.p);
    const bool keeps_others = old && rw_cli_operand_count(cli) > 1;
    for (int kind = 0; kind < RW_LIMIT_KINDS; kind++)
        if (named[kind] >= 0)
            of[kind] = removes ? -1 : named[kind];
        else
            of[kind] = keeps_others ? old->of[kind] : -1;
    rc = rw_admin_ask_each(&client->admin, RW_CONTROLLER, rw_build_set_limits(arena, pattern, of),
                           "the limits", &all);
    if (rc)
        return rw_cli_client_fail(client, rc);
    rw_results_begin(&results, client, "limits");
    rw_results_add(&results, pattern,
                   !removes       ? "set"
                   : keeps_others ? "changed"
                                  : "removed",
                   all.of->error, all.of->why);
    return rw_results_end(&results);
}

/* ---- list ---- */

/* A broker that does not respond is an omission: it may hold the only copy of a partition. */
static int count_use(struct rw_cli_client *client, struct rw_arena *arena, struct rw_limit_set *set)
{
    struct rw_cluster *c = client->cluster;
    const int rc = rw_cluster_refresh(c, NULL, -1, false, &client->err);
    if (rc)
        return rc;
    const int n = c->n_nodes;
    int32_t *ids = rw_admin_rows(arena, n, sizeof(*ids));
    const struct rw_describe_log_dirs_response **told = rw_admin_rows(arena, n, sizeof(void *));
    for (int i = 0; i < c->n_topics; i++)
        rw_limit_set_add_partitions(set, rw_str(c->topics[i]->name), c->topics[i]->n_partitions);
    for (int i = 0; i < n; i++)
        ids[i] = c->nodes[i].id;
    for (int i = 0; i < n; i++) {
        void *response = NULL;
        if (rw_admin_demand(&client->admin, ids[i], rw_build_describe_disks(arena, false),
                            "the sizes", &response))
            rw_cli_omit(client->cli, NULL, "the bytes on broker %d are not counted: %s", ids[i],
                        client->err.text);
        else
            told[i] = response;
    }
    return rw_limit_set_count_bytes(set, told, (size_t)n);
}

static void list_as_json(struct rw_cli *cli, const struct rw_limit_set *set)
{
    static const char *const keys[RW_LIMIT_KINDS] = {"max_partitions", "max_retention_ms",
                                                     "max_bytes", "min_replicas", "min_isr"};
    struct rw_json j = rw_json_begin_array(rw_cli_out(cli), 2);
    for (const struct rw_prefix_limits *p = set->at; p && p < set->at + set->n; p++) {
        rw_json_object(&j, NULL);
        rw_json_str(&j, "prefix", rw_limits_pattern(p));
        rw_json_int(&j, "partitions", p->partitions);
        rw_json_int(&j, "bytes", p->bytes);
        rw_json_bool(&j, "full", rw_prefix_is_full(p));
        for (int kind = 0; kind < RW_LIMIT_KINDS; kind++)
            if (p->of[kind] < 0)
                rw_json_null(&j, keys[kind]);
            else
                rw_json_int(&j, keys[kind], p->of[kind]);
        rw_json_end(&j);
    }
    rw_json_finish(&j);
}

static void add_limit(struct rw_table *t, const struct rw_prefix_limits *p, int kind)
{
    char text[RW_HUMAN_SIZE];
    rw_table_cell(t, "%s", p->of[kind] < 0 ? "-" : rw_limit_text(text, kind, p->of[kind]));
}

static void list_as_table(struct rw_cli *cli, const struct rw_limit_set *set)
{
    char text[RW_HUMAN_SIZE];
    struct rw_table t;
    rw_table_init(&t, (const char *const[]){"PREFIX", ">PARTITIONS", ">MAX", ">STORED", ">MAX",
                                            ">RETENTION", ">REPLICAS", ">MIN-ISR", "WRITES", NULL});
    for (const struct rw_prefix_limits *p = set->at; p && p < set->at + set->n; p++) {
        rw_table_cell(&t, "%s", rw_limits_pattern(p).p);
        rw_table_cell(&t, "%" PRId64, p->partitions);
        add_limit(&t, p, RW_LIMIT_PARTITIONS);
        rw_table_cell(&t, "%s", rw_human_bytes(text, (uint64_t)p->bytes));
        add_limit(&t, p, RW_LIMIT_BYTES);
        add_limit(&t, p, RW_LIMIT_RETENTION);
        add_limit(&t, p, RW_LIMIT_REPLICAS);
        add_limit(&t, p, RW_LIMIT_MIN_ISR);
        rw_table_cell(&t, "%s", rw_prefix_is_full(p) ? "rejected" : "accepted");
    }
    if (set->n > 0)
        rw_cli_print_table(cli, &t);
    else
        rw_cli_note(cli, "no limits");
    rw_table_deinit(&t);
}

static int list_limits(struct rw_cli *cli, struct rw_cli_client *client, struct rw_arena *arena)
{
    struct rw_limit_set set = {0};
    int rc = rw_cli_limits_ask(&client->admin, arena, &set);
    if (!rc && set.n > 0)
        rc = count_use(client, arena, &set);
    if (rc)
        return rw_cli_client_fail(client, rc);
    (rw_cli_json(cli) ? list_as_json : list_as_table)(cli, &set);
    return RW_EXIT_OK;
}

/* ---- the commands ---- */

const struct rw_command rw_cmd_limit_list = {
    .name = "limit list",
    .summary = "show the limits of topic prefixes, and their use",
    .text = "The use counts the topics that you may describe.",
    .examples = (const struct rw_example[]){{"rollway limit list", "one row for each prefix"},
                                            {NULL, NULL}},
    .run_with_client = list_limits,
    .timeout_ms = RW_CLI_TIMEOUT_MS,
};

const struct rw_command rw_cmd_limit_set = {
    .name = "limit set",
    .operands = "PREFIX LIMIT=VALUE...",
    .operands_min = 2,
    .operands_max = -1,
    .summary = "set limits for all topics with a prefix",
    .text = "PREFIX ends with *. The limits partitions and bytes are the most for all its topics "
            "together. For each topic, retention is the longest retention.ms, and replicas and "
            "min-isr are the lowest replication factor and min.insync.replicas. The prefix's other "
            "limits are kept.\n\n"
            "A change that would break a limit fails with POLICY_VIOLATION. At the limit on "
            "bytes, writes fail with a retriable error. Existing topics are not changed.",
    .examples =
        (const struct rw_example[]){
            {"rollway limit set 'shop.*' partitions=100 retention=7d bytes=50GiB", "for one team"},
            {"rollway limit set '*' replicas=3 min-isr=2", "for every topic"},
            {NULL, NULL}},
    .run_with_client = change_limits,
    .timeout_ms = RW_CLI_TIMEOUT_MS,
};

const struct rw_command rw_cmd_limit_remove = {
    .name = "limit remove",
    .operands = "PREFIX [LIMIT...]",
    .operands_min = 1,
    .operands_max = -1,
    .summary = "remove limits of a prefix",
    .examples = (const struct rw_example[]){{"rollway limit remove 'shop.*' bytes", "one limit"},
                                            {"rollway limit remove 'shop.*'", "all of them"},
                                            {NULL, NULL}},
    .run_with_client = change_limits,
    .timeout_ms = RW_CLI_TIMEOUT_MS,
};
