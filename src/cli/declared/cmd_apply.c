/* rollway apply: read the files, fetch what they name, show the plan, and take its steps. */
#include "base/json.h"
#include "cli/commands.h"
#include "cli/declared/read.h"
#include "cli/declared/steps.h"
#include "cli/printable.h"

enum { APPLY_TIMEOUT_MS = 600000 };

static const char *const actions[] = {"create", "change", "delete", "conflict"};

/* ---- the plan, shown ---- */

/* As people write it. Null: there is none. */
static struct rw_str shown(const struct rw_step *s, struct rw_str name, struct rw_str value,
                           struct rw_arena *arena)
{
    return value.n < 0 ? value : rw_item_value_text(s->item, (struct rw_pair){name, value}, arena);
}

/* The step's differences, after those of a topic's layout. */
static size_t list_changes(const struct rw_step *s, struct rw_arena *arena,
                           struct rw_difference **ret_changes)
{
    struct rw_difference *all = rw_arena_array(arena, s->n_differences + 2, sizeof(*all));
    const bool is_new_topic = s->item->section == RW_SECTION_TOPICS && !s->was;
    size_t n = 0;
    if (s->adds_partitions || (is_new_topic && s->item->topic.partitions > 0))
        all[n++] = (struct rw_difference){
            RW_STR_LIT("partitions"),
            rw_str(s->was ? rw_arena_printf(arena, "%d", s->was->topic.partitions) : NULL),
            rw_str(rw_arena_printf(arena, "%d", s->item->topic.partitions))};
    if (is_new_topic && s->item->topic.replicas > 0)
        all[n++] =
            (struct rw_difference){RW_STR_LIT("replicas"), RW_STR_NULL,
                                   rw_str(rw_arena_printf(arena, "%d", s->item->topic.replicas))};
    for (size_t i = 0; s->action != RW_STEP_DELETE && i < s->n_differences; i++) {
        const struct rw_difference *d = &s->differences[i];
        all[n++] = (struct rw_difference){d->name, shown(s, d->name, d->was, arena),
                                          shown(s, d->name, d->is, arena)};
    }
    *ret_changes = all;
    return n;
}

static void print_step(struct rw_buf *out, const struct rw_step *s, struct rw_arena *arena)
{
    struct rw_difference *changes = NULL;
    const size_t n = s->item->section == RW_SECTION_ALERTS ? 0 : list_changes(s, arena, &changes);
    rw_buf_printf(out, "%s %s ", actions[s->action], rw_item_names[s->item->section]);
    rw_printable(out, s->item->name.p);
    rw_buf_printf(out, "%s%s\n", s->conflict ? ": " : "", s->conflict ? s->conflict : "");
    for (size_t i = 0; i < n; i++) {
        rw_buf_printf(out, "    %s: ", changes[i].name.p);
        if (changes[i].was.p) {
            rw_printable(out, changes[i].was.p);
            rw_buf_add_str(out, " -> ");
        }
        rw_printable(out, changes[i].is.p ? changes[i].is.p : "(removed)");
        rw_buf_add_u8(out, '\n');
    }
}

static void print_json(struct rw_cli *cli, const struct rw_apply_plan *plan, size_t n_taken,
                       struct rw_arena *arena)
{
    struct rw_json j = rw_json_begin_array(rw_cli_out(cli), 2);
    for (const struct rw_step *s = plan->steps; s < plan->steps + plan->n; s++) {
        struct rw_difference *changes;
        const size_t n = list_changes(s, arena, &changes);
        rw_json_object(&j, NULL);
        rw_json_cstr(&j, "action", actions[s->action]);
        rw_json_cstr(&j, "kind", rw_item_names[s->item->section]);
        rw_json_str(&j, "name", s->item->name);
        rw_json_cstr(&j, "conflict", s->conflict);
        rw_json_bool(&j, "applied", s < plan->steps + n_taken);
        rw_json_array(&j, "changes");
        for (size_t i = 0; i < n; i++) {
            rw_json_object(&j, NULL);
            rw_json_str(&j, "key", changes[i].name);
            rw_json_str(&j, "from", changes[i].was);
            rw_json_str(&j, "to", changes[i].is);
            rw_json_end(&j);
        }
        rw_json_end(&j);
        rw_json_end(&j);
    }
    rw_json_finish(&j);
}

/* ---- the plan, carried out ---- */

/* It stops at the first failure, so nothing is deleted unless all else has succeeded. */
static int take_steps(struct rw_declared_cluster *c, const struct rw_apply_plan *plan,
                      size_t *ret_taken)
{
    struct rw_cli *cli = c->client->cli;
    int status = RW_EXIT_OK;
    for (*ret_taken = 0; !status && *ret_taken < plan->n; *ret_taken += !status) {
        struct rw_arena scratch = {0};
        status = rw_cli_interrupted() ? RW_EXIT_INTERRUPTED
                                      : rw_step_take(c, &plan->steps[*ret_taken], &scratch);
        rw_arena_deinit(&scratch);
    }
    rw_cli_note(cli, "applied %zu of %zu steps%s", *ret_taken, plan->n,
                status ? "; run the command again to continue" : "");
    return status;
}

static int carry_out(struct rw_declared_cluster *c, const struct rw_apply_plan *plan,
                     struct rw_arena *arena, size_t *ret_taken)
{
    struct rw_cli *cli = c->client->cli;
    if (plan->n == 0) {
        rw_cli_note(cli, "no changes");
        return RW_EXIT_OK;
    }
    if (rw_cli_has(cli, "check"))
        return RW_EXIT_UNHEALTHY;
    if (plan->n_conflicts > 0)
        return rw_cli_fail(cli, RW_EXIT_FAILED, NULL,
                           "nothing was changed, because the plan has a conflict");
    const int status =
        plan->n_removals == 0
            ? RW_EXIT_OK
            : rw_cli_confirm(cli, rw_arena_printf(arena, "Apply the plan, with its %zu deletions?",
                                                  plan->n_removals));
    return status ? status : take_steps(c, plan, ret_taken);
}

static int read_prune(struct rw_cli *cli, struct rw_arena *arena, struct rw_patterns *ret_prune)
{
    const int n = rw_cli_count(cli, "prune");
    *ret_prune = (struct rw_patterns){rw_arena_array(arena, (size_t)n + 1, sizeof(char *)), n};
    for (int i = 0; i < n; i++) {
        const char *name = ret_prune->at[i] = rw_cli_list(cli, "prune", i);
        if (!*name || *name == '*')
            return rw_cli_usage(cli, "--prune needs a name, or a prefix such as 'shop.*'");
    }
    return RW_EXIT_OK;
}

static int apply_files(struct rw_cli *cli, struct rw_cli_client *client, struct rw_arena *arena)
{
    struct rw_declared_cluster cluster = {.client = client};
    struct rw_items declared = {.arena = arena}, current = {.arena = arena};
    struct rw_selection wanted = {.named = &declared};
    size_t n_taken = 0;
    int status = read_prune(cli, arena, &wanted.patterns);
    status = status ? status : rw_declared_read(cli, &declared);
    if (status)
        return status;
    status = rw_alert_open_ruler(&cluster.ruler, cli);
    for (enum rw_section section = 0; !status && section < RW_SECTIONS; section++)
        if (declared.sections & 1u << section)
            status = rw_declared_fetch(&cluster, section, &wanted, &current);
    if (!status) {
        rw_items_sort(&current);
        const struct rw_apply_plan plan = rw_apply_plan_make(&declared, &current, wanted.patterns);
        for (size_t i = 0; !rw_cli_json(cli) && i < plan.n; i++)
            print_step(rw_cli_out(cli), &plan.steps[i], arena);
        status = rw_cli_flush(cli) ? RW_EXIT_FAILED : carry_out(&cluster, &plan, arena, &n_taken);
        if (rw_cli_json(cli))
            print_json(cli, &plan, n_taken, arena);
    }
    rw_alert_close_ruler(&cluster.ruler);
    return status;
}

static const struct rw_option options[] = {
    {"check", 0, RW_OPT_FLAG, NULL, "only show the plan; exit with 8 unless it is empty", NULL},
    {"prune", 0, RW_OPT_LIST, "NAME",
     "delete what has this name or prefix ('shop.*') and is not declared", NULL},
    {"yes", 'y', RW_OPT_FLAG, NULL, "do not ask before deleting", NULL},
    RW_OPTIONS_OF_RULER,
    {0}};

const struct rw_command rw_cmd_apply = {
    .name = "apply",
    .operands = "FILE...",
    .operands_complete = "file",
    .operands_min = 1,
    .operands_max = -1,
    .summary = "make the cluster's configuration match YAML files",
    .text = "Validates all files, prints the plan, and applies it. A second run changes nothing. "
            "The files have the form that `rollway export` prints, and - is standard input.\n\n"
            "Nothing is deleted without --prune, not even a setting. With it, only the sections "
            "that appear in the files are pruned, and deletions come after all other steps.",
    .options = options,
    .examples =
        (const struct rw_example[]){
            {"rollway apply shop.yaml", "create and change what the file declares"},
            {"rollway apply --check teams/*.yaml", "detect drift"},
            {"rollway apply --prune 'shop.*' shop.yaml", "also delete the team's other topics"},
            {0}},
    .run_with_client = apply_files,
    .timeout_ms = APPLY_TIMEOUT_MS,
};
