/* rollway schema take-over: gives another registry's topic the mark. */
#include "base/assert.h"
#include "cli/commands.h"
#include "cli/schema/registry.h"
#include "client/admin/configure.h"
#include "client/admin/group_admin.h"
#include "meta/schemas.h"

/* Confluent's registry and Karapace elect their writer in this group. */
static int check_group(struct rw_cli_client *client, struct rw_arena *arena)
{
    const char *name = rw_cli_string(client->cli, "group", "schema-registry");
    struct rw_remote_group group = rw_remote_group(client->cluster, name);
    struct rw_described_group described;
    const int rc = rw_remote_group_describe(&group, arena, &described, &client->err);
    if (rc)
        return rc == RW_E_NOT_FOUND ? RW_EXIT_OK : rw_cli_client_fail(client, rc);
    if (described.n_members == 0)
        return RW_EXIT_OK;
    return rw_cli_fail(client->cli, RW_EXIT_FAILED,
                       "stop every instance of it first: two writers would assign duplicate ids",
                       "another registry is running: the group %s has a member at %.*s", name,
                       described.members->host.n, described.members->host.p);
}

static int mark_topic(struct rw_cli_client *client, struct rw_arena *arena)
{
    const struct rw_pair marks[] = {{RW_STR_LIT("cleanup.policy"), RW_STR_LIT("compact")},
                                    {RW_STR_LIT(RW_SCHEMAS_MARK), RW_STR_LIT("true")}};
    const int rc = rw_admin_alter_settings(&client->admin, RW_OF_TOPIC(RW_SCHEMAS_TOPIC), marks,
                                           RW_COUNT(marks), "take over " RW_SCHEMAS_TOPIC, arena);
    return rw_cli_client_status(client, rc);
}

static int take_over(struct rw_cli *cli, struct rw_cli_client *client, struct rw_arena *arena)
{
    struct rw_topic *topic = NULL;
    struct rw_registry_reply reply;
    int rc = rw_cluster_get_topic(client->cluster, RW_SCHEMAS_TOPIC, false, &topic, &client->err);
    if (rc == RW_E_NOT_FOUND)
        return rw_cli_fail(cli, RW_EXIT_NOT_FOUND,
                           "the topic is created when the first schema is registered",
                           "there is no topic " RW_SCHEMAS_TOPIC " to take over");
    int status = rc ? rw_cli_client_fail(client, rc) : check_group(client, arena);
    if (status || (status = mark_topic(client, arena)))
        return status;
    /* Answered when the writer has loaded the topic. */
    if ((rc = rw_schemas_call(&client->admin, "GET", "/mode", RW_STR_NULL, arena, &reply)))
        return rw_cli_client_fail(client, rc);
    if (rw_cli_json(cli))
        rw_buf_add_str(rw_cli_out(cli), "{\"topic\":\"" RW_SCHEMAS_TOPIC "\",\"writer\":true}\n");
    else if (!rw_cli_quiet(cli))
        rw_buf_add_str(rw_cli_out(cli), "Rollway is now the only writer of " RW_SCHEMAS_TOPIC "\n");
    return RW_EXIT_OK;
}

static const struct rw_option options[] = {{"group", 'g', RW_OPT_STRING, "GROUP",
                                            "the other registry's group (default: schema-registry)",
                                            "group"},
                                           {0}};

static const struct rw_example examples[] = {
    {"rollway schema take-over", "after Karapace or Confluent's registry has been stopped"}, {0}};

const struct rw_command rw_cmd_schema_take_over = {
    .name = "schema take-over",
    .summary = "become the writer of another registry's topic",
    .text =
        "Rollway does not write to a topic " RW_SCHEMAS_TOPIC
        " that another registry created, so that registry continues to work. This command "
        "sets " RW_SCHEMAS_MARK
        "=true and cleanup.policy=compact on the topic. Rollway then accepts schema changes, and "
        "no client can write to the topic. Ids and versions continue from their current values.\n\n"
        "The command fails while the other registry's group has members. To undo the takeover, "
        "delete the setting " RW_SCHEMAS_MARK " from the topic.",
    .options = options,
    .examples = examples,
    .run_with_client = take_over,
    .timeout_ms = RW_CLI_TIMEOUT_MS};
