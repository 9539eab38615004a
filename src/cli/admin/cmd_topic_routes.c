/* rollway topic routes: shows and replaces a topic's routes, and tries them on sample lines. */
#include "cli/commands.h"

#include <errno.h>
#include "base/json.h"
#include "cli/connect.h"
#include "cli/input_file.h"
#include "cli/table.h"
#include "client/admin/configure.h"
#include "ingest/formats.h"
#include "meta/routing.h"
#include "os/os.h"

enum { SAMPLE_BYTES_MAX = 32 << 20 };

/* ---- showing ---- */

static void print_routes(struct rw_cli *cli, struct rw_str text)
{
    struct rw_route_text route;
    if (rw_cli_json(cli)) {
        struct rw_json j = rw_json_begin_array(rw_cli_out(cli), 2);
        while (rw_route_text_next(&text, &route)) {
            rw_json_object(&j, NULL);
            rw_json_str(&j, "filter", route.filter);
            rw_json_str(&j, "topic", route.topic);
            rw_json_end(&j);
        }
        rw_json_finish(&j);
        return;
    }
    struct rw_table t;
    rw_table_init(&t, (const char *const[]){">ROUTE", "TOPIC", "FILTER", NULL});
    for (int number = 1; rw_route_text_next(&text, &route); number++) {
        rw_table_cell(&t, "%d", number);
        rw_table_cell_n(&t, route.topic.p, route.topic.n);
        rw_table_cell_n(&t, route.filter.p, route.filter.n);
    }
    if (t.n_cells > 0)
        rw_cli_print_table(cli, &t);
    else
        rw_cli_note(cli, "no routes");
    rw_table_deinit(&t);
}

/* ---- the dry run ---- */

struct trial {
    struct rw_cli *cli;
    struct rw_str named;
    struct rw_router *router;
    struct rw_route_topics topics;
    struct rw_table table;
    struct rw_json json;
    int code;
};

static void try_record(void *arg, const struct rw_record *record)
{
    struct trial *t = arg;
    struct rw_route_choice choice;
    if (t->code ||
        (t->code = rw_router_choose(t->router, record, (struct rw_route_hints){0}, &choice)))
        return;
    const struct rw_str topic = choice.topic ? t->topics.names[choice.topic - 1] : t->named;
    const struct rw_str line = {(const char *)record->value.p, (int32_t)record->value.n};
    if (!rw_cli_json(t->cli)) {
        rw_table_cell_known(&t->table, choice.route ? choice.route : -1);
        rw_table_cell_n(&t->table, topic.p, topic.n);
        rw_table_cell_n(&t->table, line.p, line.n);
        return;
    }
    rw_json_object(&t->json, NULL);
    if (choice.route)
        rw_json_int(&t->json, "route", choice.route);
    else
        rw_json_null(&t->json, "route");
    rw_json_str(&t->json, "topic", topic);
    rw_json_str(&t->json, "line", line);
    rw_json_end(&t->json);
}

static void push_labels(struct rw_cli *cli, struct rw_ingest *in)
{
    for (int i = 0; i < rw_cli_count(cli, "label"); i++) {
        struct rw_str value = rw_str(rw_cli_list(cli, "label", i));
        const struct rw_str name = rw_text_cut(&value, '=');
        if (name.n <= 0 || value.n <= 0)
            rw_ingest_fail(in, "--label must look like NAME=VALUE");
        rw_ingest_push_label(in, name, value);
    }
}

/* The sample is read as the body of a request is, so a stack trace has the level of its entry. */
static int try_lines(struct trial *t, struct rw_str sample)
{
    const struct rw_ingest_options options = {.rules = {.batch_bytes_max = SAMPLE_BYTES_MAX,
                                                        .now_ms = rw_wall_ms(rw_os_env()->clock),
                                                        .timestamp_before_max_ms = INT64_MAX,
                                                        .timestamp_after_max_ms = INT64_MAX},
                                              .bytes_max = SIZE_MAX,
                                              .emit = try_record,
                                              .emit_arg = t};
    struct rw_ingest in;
    rw_table_init(&t->table, (const char *const[]){">ROUTE", "TOPIC", "LINE", NULL});
    if (rw_cli_json(t->cli))
        t->json = rw_json_begin_array(rw_cli_out(t->cli), 2);
    rw_ingest_init(&in, &options);
    push_labels(t->cli, &in);
    rw_ingest_lines(&in, sample);
    int exit_code = RW_EXIT_OK;
    if (rw_ingest_finish(&in) || t->code) {
        rw_buf_clear(rw_cli_out(t->cli));
        exit_code =
            t->code ? rw_cli_out_of_memory(t->cli) : rw_cli_usage(t->cli, "%s", in.err.text);
    } else if (rw_cli_json(t->cli)) {
        rw_json_finish(&t->json);
    } else {
        rw_cli_print_table(t->cli, &t->table);
    }
    rw_ingest_deinit(&in);
    rw_table_deinit(&t->table);
    return exit_code;
}

static int try_routes(struct trial *t)
{
    const char *path = rw_cli_string(t->cli, "dry", NULL);
    struct rw_buf sample = {0};
    const int error = rw_cli_read_file(path, SAMPLE_BYTES_MAX, &sample);
    const int exit_code = error ? rw_cli_fail(t->cli, RW_EXIT_FAILED,
                                              error == EFBIG ? "a sample has at most 32 MiB" : NULL,
                                              "cannot read %s: %s", path, strerror(error))
                                : try_lines(t, rw_ingest_text(&sample));
    rw_buf_deinit(&sample);
    return exit_code;
}

/* ---- changing ---- */

static bool is_among(const struct rw_route_topics *topics, struct rw_str name)
{
    for (int i = 0; i < topics->n; i++)
        if (rw_str_eq(topics->names[i], name))
            return true;
    return false;
}

/* Senders would have to keep their lines until that is put right. */
static int check_topic(struct rw_cli_client *client, struct rw_arena *arena, const char *name)
{
    const struct rw_describe_configs_response_resource *settings = NULL;
    struct rw_str key = RW_STR_LIT("cleanup.policy");
    struct rw_topic *found;
    int rc = rw_cluster_get_topic(client->cluster, name, false, &found, &client->err);
    if (!rc)
        rc = rw_admin_ask_settings(&client->admin, RW_ANY_NODE,
                                   (struct rw_settings_query){RW_OF_TOPIC(name), &key, 1}, arena,
                                   &settings);
    const struct rw_str policy = rc ? RW_STR_NULL : rw_settings_value(settings, key.p);
    if (policy.n > 0 && memmem(policy.p, (size_t)policy.n, "compact", strlen("compact")))
        return rw_client_fail(&client->err, RW_E_INVAL,
                              "topic %s is compacted, and lines have no key", name);
    return rc;
}

static void warn_of_topics(struct rw_cli_client *client, struct rw_arena *arena,
                           const struct rw_route_topics *topics)
{
    for (int i = 0; i < topics->n; i++)
        if (check_topic(client, arena, rw_arena_cstr(arena, topics->names[i])))
            rw_cli_note(client->cli, "warning: a route cannot be followed: %s", client->err.text);
}

static int replace_routes(struct rw_cli_client *client, struct rw_arena *arena, const char *topic,
                          struct rw_str old, struct rw_str routes)
{
    const struct rw_route_topics before = rw_route_topics_of(old, rw_str(topic));
    const struct rw_route_topics after = rw_route_topics_of(routes, rw_str(topic));
    const struct rw_pair setting = {RW_STR_LIT(RW_ROUTES_KEY), routes.n > 0 ? routes : RW_STR_NULL};
    int rc = RW_OK;
    for (int i = 0; !rc && i < after.n; i++)
        rc = check_topic(client, arena, rw_arena_cstr(arena, after.names[i]));
    if (!rc)
        rc = rw_admin_alter_settings(&client->admin, (struct rw_resource)RW_OF_TOPIC(topic),
                                     &setting, 1, "setting the routes", arena);
    if (rc)
        return rw_cli_client_fail(client, rc);
    for (int i = 0; i < before.n; i++)
        if (!is_among(&after, before.names[i]))
            rw_cli_note(client->cli, "searches of %s no longer cover the lines in %.*s", topic,
                        before.names[i].n, before.names[i].p);
    print_routes(client->cli, routes);
    return RW_EXIT_OK;
}

/* ---- the command ---- */

static struct rw_str routes_of_operands(struct rw_cli *cli, struct rw_arena *arena)
{
    struct rw_buf text = {0};
    for (int i = 1; i < rw_cli_operand_count(cli); i++)
        rw_buf_printf(&text, "%s%s", i > 1 ? "\n" : "", rw_cli_operand(cli, i));
    const struct rw_str routes = rw_arena_str(arena, rw_buf_cstr(&text));
    rw_buf_deinit(&text);
    return routes;
}

static int run_routes(struct rw_cli *cli, struct rw_cli_client *client, struct rw_arena *arena)
{
    const char *topic = rw_cli_operand(cli, 0);
    const bool has_operands = rw_cli_operand_count(cli) > 1, clears = rw_cli_has(cli, "clear");
    const struct rw_describe_configs_response_resource *settings = NULL;
    struct rw_str key = RW_STR_LIT(RW_ROUTES_KEY);
    struct rw_err why;
    if (has_operands && clears)
        return rw_cli_usage(cli, "give routes or --clear, not both");
    if (rw_cli_has(cli, "label") && !rw_cli_has(cli, "dry"))
        return rw_cli_usage(cli, "--label requires --dry");
    const int rc = rw_admin_settings(&client->admin, RW_ANY_NODE,
                                     (struct rw_settings_query){RW_OF_TOPIC(topic), &key, 1}, topic,
                                     arena, &settings);
    if (rc)
        return rw_cli_client_fail(client, rc);
    const struct rw_str old = rw_settings_value(settings, RW_ROUTES_KEY);
    const struct rw_str routes = has_operands || clears ? routes_of_operands(cli, arena) : old;
    struct trial t = {cli, rw_str(topic), .topics = rw_route_topics_of(routes, rw_str(topic))};
    if (!has_operands || rw_cli_has(cli, "dry"))
        warn_of_topics(client, arena, &t.topics);
    if (!has_operands && !clears && !rw_cli_has(cli, "dry")) {
        print_routes(cli, routes);
        return RW_EXIT_OK;
    }
    if (rw_router_new(routes, t.named, &t.router, &why))
        return rw_cli_usage(cli, "%s", why.text);
    const int exit_code =
        rw_cli_has(cli, "dry") ? try_routes(&t) : replace_routes(client, arena, topic, old, routes);
    rw_router_free(t.router);
    return exit_code;
}

static const struct rw_option options[] = {
    {"dry", 0, RW_OPT_STRING, "FILE",
     "change nothing, and show where the lines of FILE would go (-: standard input)", "file"},
    {"label", 0, RW_OPT_LIST, "NAME=VALUE", "with --dry: a label of every line; may be repeated",
     NULL},
    {"clear", 0, RW_OPT_FLAG, NULL, "remove all routes", NULL},
    {NULL, 0, RW_OPT_FLAG, NULL, NULL, NULL}};

static const struct rw_example examples[] = {
    {"rollway topic routes logs 'level:debug -> logs-debug' 'level:>=error -> logs-errors'",
     "store debug lines and errors in topics with their own retention"},
    {"rollway topic routes logs --dry app.log", "where would these lines go?"},
    {NULL, NULL}};

const struct rw_command rw_cmd_topic_routes = {
    .name = "topic routes",
    .aliases = "topics routes",
    .operands = "TOPIC [ROUTE...]",
    .operands_complete = "topic",
    .operands_min = 1,
    .operands_max = -1,
    .summary = "show, try or replace the routes of a topic's log lines",
    .text =
        "A ROUTE is a filter in the search language, an arrow (->) and a topic that exists. The "
        "given routes replace all earlier ones. A line is stored in the topic of the first "
        "route that it matches, and otherwise in TOPIC. Routes apply to HTTP, OTLP, syslog and "
        "rollway collect, and not to Kafka producers.",
    .options = options,
    .examples = examples,
    .run_with_client = run_routes,
    .timeout_ms = RW_CLI_TIMEOUT_MS,
};
