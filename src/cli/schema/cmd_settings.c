/* rollway schema level and mode: a setting of a subject, or its default. */
#include "base/json.h"
#include "cli/commands.h"
#include "cli/schema/subjects.h"

struct setting {
    const char *path, *put_as, *got_as; /* the names of its member */
    bool is_forced;
};

static int change(struct rw_cli_client *client, struct setting s, const char *subject,
                  struct rw_arena *arena)
{
    const char *value = rw_cli_string(client->cli, "set", NULL);
    struct rw_registry_reply reply;
    struct rw_buf body = {0};
    if (value) {
        struct rw_json j = rw_json_begin_object(&body, 0);
        rw_json_cstr(&j, s.put_as, value);
        rw_json_finish(&j);
    }
    const int status = rw_cli_ask_subject(client, value ? "PUT" : "DELETE", s.path, subject,
                                          s.is_forced ? "?force=true" : "",
                                          rw_str(rw_buf_cstr(&body)), arena, &reply);
    rw_buf_deinit(&body);
    return status;
}

static int show_or_change(struct rw_cli_client *client, struct setting s, struct rw_arena *arena)
{
    struct rw_cli *cli = client->cli;
    const char *subject = rw_cli_operand_count(cli) ? rw_cli_operand(cli, 0) : NULL;
    const bool sets = rw_cli_has(cli, "set"), unsets = rw_cli_has(cli, "unset");
    struct rw_registry_reply reply;
    if (sets && unsets)
        return rw_cli_usage(cli, "give --set or --unset");
    if (s.is_forced && !sets)
        return rw_cli_usage(cli, "--force needs --set");
    int status = sets || unsets ? change(client, s, subject, arena) : RW_EXIT_OK;
    if (status || ((sets || unsets) && rw_cli_quiet(cli)))
        return status;
    status = rw_cli_ask_subject(client, "GET", s.path, subject, "?defaultToGlobal=true",
                                RW_STR_NULL, arena, &reply);
    if (status || rw_cli_print_reply(cli, &reply))
        return status;
    const struct rw_str value = rw_cli_member_of(reply.body, s.got_as, arena);
    if (!value.p)
        return rw_cli_registry_garbled(client);
    rw_buf_printf(rw_cli_out(cli), "%.*s\n", value.n, value.p);
    return RW_EXIT_OK;
}

static int level(struct rw_cli *cli, struct rw_cli_client *client, struct rw_arena *arena)
{
    (void)cli;
    return show_or_change(
        client, (struct setting){"/config/", "compatibility", "compatibilityLevel", false}, arena);
}

static int mode(struct rw_cli *cli, struct rw_cli_client *client, struct rw_arena *arena)
{
    return show_or_change(
        client, (struct setting){"/mode/", "mode", "mode", rw_cli_has(cli, "force")}, arena);
}

static const struct rw_option level_options[] = {
    {"set", 0, RW_OPT_STRING, "LEVEL", "change it",
     "BACKWARD|BACKWARD_TRANSITIVE|FORWARD|FORWARD_TRANSITIVE|FULL|FULL_TRANSITIVE|NONE"},
    {"unset", 0, RW_OPT_FLAG, NULL, "revert the level and the normalize setting to the default",
     NULL},
    {0}};

static const struct rw_example level_examples[] = {
    {"rollway schema level", "the default"},
    {"rollway schema level orders-value --set FULL", "old and new readers read all records"},
    {0}};

const struct rw_command rw_cmd_schema_level = {
    .name = "schema level",
    .aliases = "schema compatibility",
    .operands = "[SUBJECT]",
    .operands_max = 1,
    .summary = "show or set a compatibility level",
    .text =
        "Without a subject, the command applies to the global default. With BACKWARD, a new schema "
        "must be able to read records written with the latest version. With FORWARD, the latest "
        "version must be able to read records written with the new schema. FULL requires both. The "
        "_TRANSITIVE variants check against every version. NONE disables the check.",
    .options = level_options,
    .examples = level_examples,
    .run_with_client = level,
    .timeout_ms = RW_CLI_TIMEOUT_MS};

static const struct rw_option mode_options[] = {
    {"set", 0, RW_OPT_STRING, "MODE", "change it", "READWRITE|READONLY|READONLY_OVERRIDE|IMPORT"},
    {"unset", 0, RW_OPT_FLAG, NULL, "revert to the default", NULL},
    {"force", 0, RW_OPT_FLAG, NULL, "enter IMPORT mode even if schemas exist", NULL},
    {0}};

static const struct rw_example mode_examples[] = {
    {"rollway schema mode orders-value --set READONLY", "freeze a subject"}, {0}};

const struct rw_command rw_cmd_schema_mode = {
    .name = "schema mode",
    .operands = "[SUBJECT]",
    .operands_max = 1,
    .summary = "show or set a mode of the registry",
    .text = "Without a subject, the command applies to the global default. READWRITE accepts "
            "changes, and READONLY rejects them. A global mode of READONLY_OVERRIDE overrides the "
            "modes of all subjects. In IMPORT mode, the caller supplies ids and versions.",
    .options = mode_options,
    .examples = mode_examples,
    .run_with_client = mode,
    .timeout_ms = RW_CLI_TIMEOUT_MS};
