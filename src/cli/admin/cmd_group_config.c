/* rollway group config: shows or changes the settings of one consumer group or share group. */
#include "cli/commands.h"

#include "cli/admin/alter_configs.h"
#include "cli/admin/describe_configs.h"

static int show_settings(struct rw_cli *cli, struct rw_cli_client *client, const char *group)
{
    struct rw_json j, *json = rw_cli_json(cli) ? &j : NULL;
    if (json) {
        j = rw_json_begin_object(rw_cli_out(cli), 2);
        rw_json_cstr(json, "group", group);
    }
    int code = rw_cli_configs(client, RW_RESOURCE_GROUP, group, NULL, false, json);
    if (code != RW_OK) {
        rw_buf_clear(rw_cli_out(cli));
        return rw_cli_client_fail(client, code);
    }
    if (json)
        rw_json_finish(json);
    return RW_EXIT_OK;
}

static int show_or_change(struct rw_cli *cli, struct rw_cli_client *client, struct rw_arena *arena)
{
    const struct rw_str group = rw_str(rw_cli_operand(cli, 0));
    const struct rw_alter what = {
        RW_RESOURCE_GROUP, &group,         1,
        "group",           .first_set = 1, .n_sets = rw_cli_operand_count(cli) - 1};
    if (what.n_sets || rw_cli_has(cli, "set") || rw_cli_has(cli, "delete"))
        return rw_cli_alter(client, arena, &what);
    return show_settings(cli, client, group.p);
}

static const struct rw_option options[] = {
    {"set", 's', RW_OPT_LIST, "KEY=VALUE", "set a key, like a KEY=VALUE operand; may be repeated",
     NULL},
    {"delete", 'd', RW_OPT_LIST, "KEY", "revert to the default; may be repeated", NULL},
    {"dry", 0, RW_OPT_FLAG, NULL, "validate the request without changing anything", NULL},
    {NULL, 0, RW_OPT_FLAG, NULL, NULL, NULL}};

static const struct rw_example examples[] = {
    {"rollway group config workers", "all settings"},
    {"rollway group config workers share.auto.offset.reset=earliest",
     "this works even before the group exists"},
    {NULL, NULL}};

const struct rw_command rw_cmd_group_config = {
    .name = "group config",
    .operands = "GROUP [KEY=VALUE...]",
    .operands_min = 1,
    .operands_max = -1,
    .summary = "show or change the settings of a group",
    .options = options,
    .examples = examples,
    .run_with_client = show_or_change,
    .timeout_ms = RW_CLI_TIMEOUT_MS,
};
