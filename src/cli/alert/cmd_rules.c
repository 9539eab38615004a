/* rollway alert check, load, show and delete. */
#include <stdlib.h>
#include "base/json.h"
#include "cli/alert/alert.h"
#include "cli/commands.h"
#include "cli/table.h"

/* The groups of all files that the command names. */
struct groups {
    struct rw_rule_file *files;
    int n_files;
};

/* Every file is checked, also after one has failed. */
static int read_files(struct rw_cli *cli, struct rw_arena *arena, struct groups *ret_groups)
{
    struct groups all = {.n_files = rw_cli_operand_count(cli)};
    int status = RW_EXIT_OK;
    all.files = rw_arena_array(arena, (size_t)all.n_files, sizeof(*all.files));
    for (int i = 0; i < all.n_files; i++) {
        const int read = rw_alert_read_file(cli, rw_cli_operand(cli, i), arena, &all.files[i]);
        status = status ? status : read;
    }
    *ret_groups = all;
    return status;
}

static void print_groups(struct rw_cli *cli, const struct groups *all)
{
    static const char *const columns[] = {"NAMESPACE", "GROUP", ">RULES", NULL};
    struct rw_table table;
    struct rw_buf json = {0};
    struct rw_json j = rw_json_begin_array(rw_cli_json(cli) ? rw_cli_out(cli) : &json, 2);
    rw_table_init(&table, columns);
    for (int i = 0; i < all->n_files; i++) {
        for (size_t k = 0; k < all->files[i].n_groups; k++) {
            const struct rw_rule_group *g = &all->files[i].groups[k];
            rw_table_cell_n(&table, g->space.p, g->space.n);
            rw_table_cell_n(&table, g->name.p, g->name.n);
            rw_table_cell(&table, "%zu", g->n_rules);
            rw_json_object(&j, NULL);
            rw_json_str(&j, "namespace", g->space);
            rw_json_str(&j, "group", g->name);
            rw_json_uint(&j, "rules", g->n_rules);
            rw_json_end(&j);
        }
    }
    rw_json_finish(&j);
    if (!rw_cli_json(cli))
        rw_cli_print_table(cli, &table);
    rw_table_deinit(&table);
    rw_buf_deinit(&json);
}

static bool names_broker(struct rw_cli *cli)
{
    return rw_cli_has(cli, "url") || rw_cli_has(cli, "brokers") ||
           rw_str(getenv("ROLLWAY_URL")).n > 0 || rw_str(getenv("ROLLWAY_BROKERS")).n > 0;
}

static int check_groups(struct rw_ruler_client *c)
{
    struct groups all = {0};
    const int status = read_files(c->cli, &c->arena, &all);
    if (status)
        return status;
    if (names_broker(c->cli))
        rw_alert_check_selectors(c, all.files, all.n_files);
    print_groups(c->cli, &all);
    return RW_EXIT_OK;
}

static int run_check(struct rw_cli *cli)
{
    if (names_broker(cli))
        return rw_alert_with_ruler(cli, check_groups);
    struct rw_ruler_client alone = {.cli = cli};
    rw_arena_init(&alone.arena, 0);
    const int status = check_groups(&alone);
    rw_arena_deinit(&alone.arena);
    return status;
}

/* ---- load ---- */

/* Of two groups with one name, the second would replace the first in silence. */
static bool has_namesake(const struct groups *all, const struct rw_rule_group *g)
{
    for (int i = 0; i < all->n_files; i++) {
        for (size_t k = 0; k < all->files[i].n_groups; k++) {
            const struct rw_rule_group *other = &all->files[i].groups[k];
            if (other == g)
                return false;
            if (rw_str_eq(other->space, g->space) && rw_str_eq(other->name, g->name))
                return true;
        }
    }
    return false;
}

static int settle_spaces(struct rw_cli *cli, const struct groups *all)
{
    for (int i = 0; i < all->n_files; i++) {
        for (size_t k = 0; k < all->files[i].n_groups; k++) {
            struct rw_rule_group *g = &all->files[i].groups[k];
            g->space = rw_str(rw_cli_string(cli, "namespace", g->space.p));
            const char *problem = rw_rules_name_problem(g->space);
            if (problem)
                return rw_cli_usage(cli, "the namespace %s: specify one with --namespace", problem);
            if (has_namesake(all, g))
                return rw_cli_fail(cli, RW_EXIT_FAILED, NULL,
                                   "%s: namespace %s already has a group %s",
                                   rw_cli_operand(cli, i), g->space.p, g->name.p);
        }
    }
    return RW_EXIT_OK;
}

static int load_groups(struct rw_ruler_client *c)
{
    struct groups all = {0};
    size_t n_loaded = 0;
    int status = read_files(c->cli, &c->arena, &all);
    status = status ? status : settle_spaces(c->cli, &all);
    for (int i = 0; !status && i < all.n_files; i++) {
        for (size_t k = 0; !status && k < all.files[i].n_groups; k++) {
            const struct rw_rule_group *g = &all.files[i].groups[k];
            rw_buf_clear(&c->request.call.form);
            rw_rules_write(g, &c->request.call.form);
            rw_alert_aim_at(c, g->space.p, NULL);
            status = rw_alert_ask(c, "POST");
            if (status && n_loaded > 0)
                rw_cli_note(c->cli, "the %zu groups before %s were loaded", n_loaded, g->name.p);
            n_loaded++;
        }
    }
    if (!status)
        print_groups(c->cli, &all);
    return status;
}

static int run_load(struct rw_cli *cli)
{
    return rw_alert_with_ruler(cli, load_groups);
}

/* ---- show and delete ---- */

/* An empty name would make the path that of more than was meant. */
static int aim_at_operands(struct rw_ruler_client *c)
{
    const int n = rw_cli_operand_count(c->cli);
    for (int i = 0; i < n; i++) {
        const char *problem = rw_rules_name_problem(rw_str(rw_cli_operand(c->cli, i)));
        if (problem)
            return rw_cli_usage(c->cli, "the %s %s", i ? "group" : "namespace", problem);
    }
    rw_alert_aim_at(c, rw_cli_operand(c->cli, 0), n > 1 ? rw_cli_operand(c->cli, 1) : NULL);
    return RW_EXIT_OK;
}

static int show_groups(struct rw_ruler_client *c)
{
    const struct rw_buf *body = &c->request.call.answer.body;
    int status = aim_at_operands(c);
    rw_buf_add_str(&c->path, "?format=file");
    status = status ? status : rw_alert_ask(c, "GET");
    if (!status)
        rw_buf_add(rw_cli_out(c->cli), body->p, body->n);
    return status;
}

static int run_show(struct rw_cli *cli)
{
    return rw_alert_with_ruler(cli, show_groups);
}

static int delete_groups(struct rw_ruler_client *c)
{
    const char *space = rw_cli_operand(c->cli, 0);
    const char *group = rw_cli_operand_count(c->cli) > 1 ? rw_cli_operand(c->cli, 1) : NULL;
    const char *question = rw_arena_printf(&c->arena, "Delete the rules of %s%s%s?",
                                           group ? group : "", group ? " in " : "", space);
    int status = aim_at_operands(c);
    status = status ? status : rw_cli_confirm(c->cli, question);
    status = status ? status : rw_alert_ask(c, "DELETE");
    if (!status && rw_cli_json(c->cli)) {
        struct rw_json j = rw_json_begin_object(rw_cli_out(c->cli), 2);
        rw_json_cstr(&j, "namespace", space);
        rw_json_cstr(&j, "group", group);
        rw_json_finish(&j);
    }
    return status;
}

static int run_delete(struct rw_cli *cli)
{
    return rw_alert_with_ruler(cli, delete_groups);
}

static const struct rw_option check_options[] = {RW_OPTIONS_OF_RULER, {0}};

static const struct rw_example check_examples[] = {
    {"rollway alert check rules/*.yaml", "validate rule files before committing them"}, {0}};

const struct rw_command rw_cmd_alert_check = {
    .name = "alert check",
    .operands = "FILE...",
    .operands_complete = "file",
    .operands_min = 1,
    .operands_max = -1,
    .summary = "validate alert rule files",
    .text = "Checks the YAML, the queries and the templates, without a broker. The files use "
            "Loki's format: groups of rules with alert, expr, for, labels and annotations. An expr "
            "is a LogQL metric query, or a search with a time window:\n\n"
            "    level:error _time:5m | count by service_name | filter count:>10\n\n"
            "If an option or the environment specifies a broker, the command also warns about each "
            "LogQL selector that matches no stream on that broker.",
    .options = check_options,
    .examples = check_examples,
    .run = run_check,
};

static const struct rw_option load_options[] = {
    {"namespace", 'n', RW_OPT_STRING, "NAME",
     "target namespace (default: the file's namespace, or the file name)", NULL},
    RW_OPTIONS_OF_RULER,
    {0}};

static const struct rw_example load_examples[] = {
    {"rollway alert load web.yaml", "load the rules into the namespace web"}, {0}};

const struct rw_command rw_cmd_alert_load = {
    .name = "alert load",
    .operands = "FILE...",
    .operands_complete = "file",
    .operands_min = 1,
    .operands_max = -1,
    .summary = "store alert rules and start evaluating them",
    .text =
        "Validates all files, then adds their rule groups, replacing groups with the same name. "
        "Other groups are unchanged. A rule whose name and labels are unchanged keeps its "
        "alerts.\n\n"
        "New groups run with your permissions. Replacing another user's group does not give it "
        "access to more topics. If ACLs are enabled, you need the Write permission on the topic "
        "__rollway_alerts. The command authenticates in the same way as `rollway search`.",
    .options = load_options,
    .examples = load_examples,
    .run = run_load,
};

static const struct rw_option show_options[] = {RW_OPTIONS_OF_RULER, {0}};

static const struct rw_example show_examples[] = {
    {"rollway alert show web > web.yaml", "a file to edit and load again"}, {0}};

const struct rw_command rw_cmd_alert_show = {
    .name = "alert show",
    .operands = "NAMESPACE [GROUP]",
    .operands_min = 1,
    .operands_max = 2,
    .summary = "print stored alert rules as a file",
    .options = show_options,
    .examples = show_examples,
    .prints_text = true,
    .run = run_show,
};

static const struct rw_option delete_options[] = {
    {"yes", 'y', RW_OPT_FLAG, NULL, "do not ask for confirmation", NULL}, RW_OPTIONS_OF_RULER, {0}};

static const struct rw_example delete_examples[] = {
    {"rollway alert delete web errors", "one group"},
    {"rollway alert delete --yes web", "all groups of a namespace"},
    {0}};

const struct rw_command rw_cmd_alert_delete = {
    .name = "alert delete",
    .operands = "NAMESPACE [GROUP]",
    .operands_min = 1,
    .operands_max = 2,
    .summary = "delete alert rules",
    .text = "Receivers are notified that the alerts of the deleted rules are resolved.",
    .options = delete_options,
    .examples = delete_examples,
    .run = run_delete,
};
