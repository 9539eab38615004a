/* Turns a command's options into changes of settings, and reports the result. */
#include "cli/admin/alter_configs.h"

#include "admin/restoring.h"
#include "admin/settings.h"
#include "base/assert.h"
#include "base/text.h"
#include "cli/admin/results.h"
#include "client/admin/configure.h"

struct change_list {
    struct rw_setting_change *at;
    int32_t n;
};

static int add_change(struct rw_cli *cli, struct rw_arena *arena, const char *text,
                      enum rw_setting_operation op, struct change_list *list)
{
    struct rw_setting_change *c = &list->at[list->n++];
    char *value = rw_arena_alloc(arena, 32);
    *c = (struct rw_setting_change){.key = rw_str(text), .value = RW_STR_NULL, .operation = op};
    return op == RW_SETTING_DELETE ? RW_EXIT_OK
                                   : rw_config_split(cli, text, &c->key, &c->value, value);
}

static const struct {
    const char *option;
    enum rw_setting_operation op;
} changes[] = {{"set", RW_SETTING_SET},
               {"delete", RW_SETTING_DELETE},
               {"append", RW_SETTING_APPEND},
               {"subtract", RW_SETTING_SUBTRACT}};

static int read_changes(struct rw_cli *cli, struct rw_arena *arena, const struct rw_alter *what,
                        struct change_list *list)
{
    /* No setting of a group is a list. */
    const size_t n_changes =
        what->type == RW_RESOURCE_GROUP ? RW_SETTING_APPEND : RW_COUNT(changes);
    int total = what->n_sets, rc = RW_EXIT_OK;
    for (size_t i = 0; i < n_changes; i++)
        total += rw_cli_count(cli, changes[i].option);
    if (total == 0)
        return rw_cli_usage(
            cli, "nothing to change: specify key=value, --delete, --append or --subtract");
    list->at = rw_arena_array(arena, (size_t)total * (size_t)what->n_names, sizeof(*list->at));
    for (int k = 0; k < what->n_sets && rc == RW_EXIT_OK; k++)
        rc = add_change(cli, arena, rw_cli_operand(cli, what->first_set + k), RW_SETTING_SET, list);
    for (size_t i = 0; i < n_changes; i++)
        for (int k = 0; k < rw_cli_count(cli, changes[i].option) && rc == RW_EXIT_OK; k++)
            rc =
                add_change(cli, arena, rw_cli_list(cli, changes[i].option, k), changes[i].op, list);
    for (list->n = 0; list->n < total * what->n_names; list->n++) {
        list->at[list->n] = list->at[list->n % total];
        list->at[list->n].of = (struct rw_resource){what->type, what->names[list->n / total]};
    }
    return rc;
}

/* Such a limit may leave no room for a second connection. Any broker passes the change on. */
static bool changes_connection_limit(struct change_list list)
{
    for (int32_t i = 0; i < list.n; i++)
        if (rw_text_begins(list.at[i].key, "max.connections"))
            return true;
    return false;
}

/* Deleting max.message.bytes abandons a restore or a mirror. Brokers defer a change of that key
 * alone, because tools that apply declared settings make it too. */
static int abandon_restores(struct rw_cli_client *client, struct rw_arena *arena,
                            struct change_list *list)
{
    struct rw_str keys[] = {RW_STR_LIT(RW_CLOSING_KEY), RW_STR_LIT(RW_RESTORE_PENDING_KEY)};
    struct change_list all = {.at = rw_arena_array(arena, 2 * (size_t)list->n, sizeof(*all.at))};
    for (int32_t i = 0; i < list->n; i++) {
        const struct rw_setting_change *c = &list->at[i];
        const struct rw_describe_configs_response_resource *settings = NULL;
        if (rw_str_is(c->key, RW_RESTORE_PENDING_KEY))
            return RW_EXIT_OK; /* the command itself says what becomes of it */
        all.at[all.n++] = *c;
        if (c->operation != RW_SETTING_DELETE || !rw_str_is(c->key, RW_CLOSING_KEY))
            continue;
        const int rc = rw_admin_ask_settings(
            &client->admin, RW_CONTROLLER, (struct rw_settings_query){c->of, keys, RW_COUNT(keys)},
            arena, &settings);
        if (rc)
            return rw_cli_client_fail(client, rc);
        if (rw_settings_are_restoring(settings))
            all.at[all.n++] =
                rw_setting_becomes(c->of, RW_STR_LIT(RW_RESTORE_PENDING_KEY), RW_STR_NULL);
    }
    *list = all;
    return RW_EXIT_OK;
}

int rw_cli_alter(struct rw_cli_client *client, struct rw_arena *arena, const struct rw_alter *what)
{
    const bool is_dry = rw_cli_has(client->cli, "dry");
    struct change_list list = {0};
    int status = read_changes(client->cli, arena, what, &list);
    if (!status && what->type == RW_RESOURCE_TOPIC)
        status = abandon_restores(client, arena, &list);
    if (status)
        return status;
    return rw_results_of_request(client,
                                 changes_connection_limit(list) ? RW_ANY_NODE : RW_CONTROLLER,
                                 rw_build_alter_settings(arena, list.at, list.n, is_dry),
                                 what->noun, is_dry ? "could change" : "changed");
}
