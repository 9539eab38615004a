/* See restoring.h. */
#include "cli/cold/restoring.h"

#include "base/assert.h"
#include "base/json.h"
#include "cli/table.h"

static void print_note(void *arg, const char *text)
{
    struct rw_cli_restore *c = arg;
    rw_progress_end(&c->progress);
    rw_cli_note(c->client->cli, "%s", text);
}

/* Conflicts of schemas come this way too, and make no restore partial. */
static void print_fault(void *arg, const char *text, const char *hint)
{
    struct rw_cli_restore *c = arg;
    rw_progress_end(&c->progress);
    rw_cli_fail(c->client->cli, c->caller.is_partial ? RW_EXIT_PARTLY : RW_EXIT_EXISTS, hint, "%s",
                text);
}

static void show_progress(void *arg, int64_t offsets, int64_t total)
{
    struct rw_cli_restore *c = arg;
    if (!c->progress.unit)
        rw_progress_start(&c->progress, c->client->cli, "offsets", total);
    rw_progress_update(&c->progress, offsets, 0, rw_progress_now());
}

void rw_cli_restore_begin(struct rw_cli_restore *c, struct rw_cli_client *client, int first_topic,
                          struct rw_arena *arena)
{
    struct rw_cli *cli = client->cli;
    const int n_topics = rw_cli_operand_count(cli) - first_topic;
    const char **topics = rw_arena_array(arena, (size_t)n_topics + 1, sizeof(*topics));
    *c = (struct rw_cli_restore){
        .client = client,
        .admin = {client->cluster, &client->err, print_note, .tell_arg = c},
        .caller = {&c->admin, print_fault,
                   .tell_progress = rw_cli_json(cli) ? NULL : show_progress},
        .restore.caller = &c->caller};
    for (int i = 0; i < n_topics; i++)
        topics[i] = rw_cli_operand(cli, first_topic + i);
    c->restore.args =
        (struct rw_restore_args){topics, n_topics, .no_schemas = rw_cli_has(cli, "no-schemas")};
}

int rw_cli_restore_read_replicas(struct rw_cli_restore *c)
{
    struct rw_cli *cli = c->client->cli;
    const int64_t replicas = rw_cli_int(cli, "replicas", 1);
    if (replicas < 1 || replicas > INT16_MAX)
        return rw_cli_usage(cli, "--replicas must be at least 1");
    c->restore.args.replicas = (int32_t)rw_cli_int(cli, "replicas", 0);
    return RW_EXIT_OK;
}

int rw_cli_restore_init(struct rw_cli_restore *c, struct rw_cli_client *client, int first_topic,
                        struct rw_arena *arena)
{
    struct rw_restore_args *args = &c->restore.args;
    rw_cli_restore_begin(c, client, first_topic, arena);
    const int status = rw_cli_restore_read_replicas(c);
    args->no_acls = rw_cli_has(client->cli, "no-acls");
    args->replaces = rw_cli_has(client->cli, "replace");
    args->takes_over = rw_cli_has(client->cli, "take-over");
    args->is_forced = rw_cli_has(client->cli, "force");
    return !status && args->is_forced && !args->takes_over
               ? rw_cli_usage(client->cli, "--force requires --take-over")
               : status;
}

int rw_cli_restore_status(struct rw_cli_restore *c, int rc)
{
    const struct rw_client_err *err = &c->client->err;
    rw_progress_end(&c->progress);
    if (rc && c->caller.needs_choice)
        return rw_cli_fail(c->client->cli, RW_EXIT_USAGE, err->hint, "%s", err->text);
    if (rc)
        return rw_cli_client_fail(c->client, rc);
    return c->caller.has_damage   ? RW_EXIT_UNHEALTHY
           : c->caller.is_partial ? RW_EXIT_PARTLY
                                  : RW_EXIT_OK;
}

void rw_cli_restore_print_plan(struct rw_cli *cli, const struct rw_restore_plan *plan)
{
    static const char *const columns[] = {"TOPIC",    "ACTION",  ">PARTITIONS", ">REPLICAS",
                                          ">OFFSETS", ">GROUPS", NULL};
    static const char *const actions[] = {[RW_TOPIC_CREATED] = "create",
                                          [RW_TOPIC_CONTINUED] = "continue",
                                          [RW_TOPIC_KEPT] = "keep",
                                          [RW_TOPIC_REPLACED] = "keep",
                                          [RW_TOPIC_REFUSED] = "refuse"};
    const bool is_json = rw_cli_json(cli);
    struct rw_table table;
    struct rw_json j = is_json ? rw_json_begin_array(rw_cli_out(cli), 2) : (struct rw_json){0};
    rw_table_init(&table, columns);
    for (const struct rw_planned_topic *t = plan->topics; t < plan->topics + plan->n_topics; t++) {
        const int64_t numbers[] = {t->was->n_partitions, t->replicas, t->offsets, t->groups};
        static const char *const keys[] = {"partitions", "replicas", "offsets", "groups"};
        const char *action = t->is_repaired && t->fate == RW_TOPIC_KEPT          ? "repair"
                             : t->is->is_replaced && t->fate == RW_TOPIC_CREATED ? "replace"
                                                                                 : actions[t->fate];
        rw_table_cell(&table, "%s", t->is->name);
        rw_table_cell(&table, "%s", action);
        for (size_t i = 0; i < RW_COUNT(numbers); i++)
            rw_table_cell_known(&table, numbers[i]);
        if (!is_json)
            continue;
        rw_json_object(&j, NULL);
        rw_json_cstr(&j, "topic", t->is->name);
        rw_json_cstr(&j, "action", action);
        for (size_t i = 0; i < RW_COUNT(numbers); i++)
            rw_json_known(&j, keys[i], numbers[i]);
        rw_json_cstr(&j, "reason", t->why);
        rw_json_end(&j);
    }
    if (is_json)
        rw_json_finish(&j);
    else
        rw_cli_print_table(cli, &table);
    rw_table_deinit(&table);
}

void rw_cli_restore_print_tiered(struct rw_cli *cli, const struct rw_restore *r, bool is_done)
{
    static const char *const columns[] = {"TOPIC",    "STATUS",   ">PARTITIONS", ">REPLICAS",
                                          ">RECORDS", ">MISSING", ">GROUPS",     NULL};
    static const char *const keys[] = {"partitions", "replicas", "records", "missing", "groups"};
    const bool is_json = rw_cli_json(cli);
    const char *of_new = is_done ? "restored" : "planned";
    struct rw_json j = is_json ? rw_json_begin_array(rw_cli_out(cli), 2) : (struct rw_json){0};
    struct rw_table table;
    rw_table_init(&table, columns);
    for (size_t i = 0; i < r->plan.n_topics; i++) {
        const struct rw_planned_topic *t = &r->plan.topics[i];
        const char *status = t->is->exists ? "kept" : of_new;
        const int64_t numbers[] = {t->was->n_partitions, t->replicas,
                                   is_done ? r->topics[i].records : -1,
                                   is_done ? r->topics[i].missing : -1, is_done ? t->groups : -1};
        rw_table_cell(&table, "%s", t->is->name);
        rw_table_cell(&table, "%s", status);
        for (size_t k = 0; k < RW_COUNT(numbers); k++)
            rw_table_cell_known(&table, numbers[k]);
        if (!is_json)
            continue;
        rw_json_object(&j, NULL);
        rw_json_cstr(&j, "topic", t->is->name);
        rw_json_cstr(&j, "status", status);
        for (size_t k = 0; k < RW_COUNT(numbers); k++)
            rw_json_known(&j, keys[k], numbers[k]);
        rw_json_end(&j);
    }
    if (is_json)
        rw_json_finish(&j);
    else
        rw_cli_print_table(cli, &table);
    rw_table_deinit(&table);
}
