/* rollway topic list --deleted, topic delete --now, and topic undelete. */
#include "cli/admin/trash.h"

#include "admin/topics.h"
#include "base/datetime.h"
#include "cli/admin/results.h"
#include "cli/commands.h"
#include "cli/omission.h"
#include "cli/table.h"
#include "client/admin/one_topic.h"
#include "wire/error.h"

#define LIST_HINT "rollway topic list --deleted shows the deleted topics that are kept"

typedef struct rw_list_deleted_topics_response trash;
typedef struct rw_list_deleted_topics_response_topic trashed;

#define NO_TRASH                                                                                   \
    "Apache Kafka and releases before 0.7.0 keep no deleted topics, and close the connection"

static int ask_for_trash(struct rw_cli_client *c, struct rw_arena *arena, const trash **ret_trash)
{
    void *response = NULL;
    const int rc =
        rw_admin_ask(&c->admin, RW_CONTROLLER, rw_build_list_deleted_topics(arena), &response);
    if (rc == RW_OK)
        *ret_trash = response;
    if (rc == RW_E_CLOSED)
        rw_client_hint(&c->err, NO_TRASH);
    return rc;
}

/* *ret_id stays as it is without the option. An exit code. */
static int read_id(struct rw_cli *cli, struct rw_uuid *ret_id)
{
    const char *text = rw_cli_string(cli, "id", NULL);
    if (text && !rw_uuid_parse(rw_str(text), ret_id))
        return rw_cli_usage(cli, "--id must be a topic id from rollway topic list --deleted");
    return RW_EXIT_OK;
}

/* ---- list ---- */

static void print_json(struct rw_cli *cli, const trashed *topics, int32_t n)
{
    struct rw_json j = rw_json_begin_array(rw_cli_out(cli), 2);
    for (const trashed *t = topics; t < topics + n; t++) {
        char id[RW_UUID_TEXT_SIZE], time[RW_TIME_SIZE];
        rw_uuid_format(t->topic_id, id);
        rw_json_object(&j, NULL);
        rw_json_str(&j, "topic", t->name);
        rw_json_cstr(&j, "id", id);
        rw_json_int(&j, "partitions", t->partitions);
        rw_json_cstr(&j, "deleted", rw_time_format(time, t->deleted_ms));
        rw_json_cstr(&j, "kept_until", rw_time_format(time, t->erase_ms));
        rw_json_end(&j);
    }
    rw_json_finish(&j);
}

static void print_table(struct rw_cli *cli, const trashed *topics, int32_t n)
{
    static const char *const names[] = {"TOPIC",      ">PARTITIONS", "DELETED",
                                        "KEPT-UNTIL", "ID",          NULL};
    struct rw_table table;
    rw_table_init(&table, names);
    for (const trashed *t = topics; t < topics + n; t++) {
        char id[RW_UUID_TEXT_SIZE], time[RW_TIME_SIZE];
        rw_uuid_format(t->topic_id, id);
        rw_table_cell_n(&table, t->name.p, t->name.n);
        rw_table_cell(&table, "%d", t->partitions);
        rw_table_cell(&table, "%s", rw_time_format(time, t->deleted_ms));
        rw_table_cell(&table, "%s", rw_time_format(time, t->erase_ms));
        rw_table_cell(&table, "%s", id);
    }
    rw_cli_print_table(cli, &table);
    rw_table_deinit(&table);
}

static bool is_named(struct rw_cli *cli, struct rw_str name)
{
    for (int i = 0; i < rw_cli_operand_count(cli); i++)
        if (rw_str_is(name, rw_cli_operand(cli, i)))
            return true;
    return rw_cli_operand_count(cli) == 0;
}

int rw_cli_list_deleted(struct rw_cli_client *c, struct rw_arena *arena)
{
    const trash *all = NULL;
    int32_t n = 0;
    if (rw_cli_has(c->cli, "regex"))
        return rw_cli_usage(c->cli, "give --deleted or --regex, not both");
    const int rc = ask_for_trash(c, arena, &all);
    if (rc)
        return rw_cli_client_fail(c, rc);
    trashed *shown = rw_arena_array(arena, (size_t)all->n_topics + 1, sizeof(*shown));
    for (int32_t i = 0; i < all->n_topics; i++)
        if (is_named(c->cli, all->topics[i].name))
            shown[n++] = all->topics[i];
    if (rw_cli_json(c->cli))
        print_json(c->cli, shown, n);
    else if (n > 0 || rw_cli_plain(c->cli))
        print_table(c->cli, shown, n);
    else
        rw_cli_note(c->cli, "no deleted topics are kept");
    return RW_EXIT_OK;
}

/* ---- erase ---- */

static int add_outcomes(struct rw_results *results, struct rw_admin_request request)
{
    struct rw_cli_client *c = results->client;
    struct rw_outcomes all = {0};
    const int rc = request.n_outcomes == 0
                       ? RW_OK
                       : rw_admin_ask_each(&c->admin, RW_CONTROLLER, request, "topic", &all);
    for (int32_t i = 0; rc == RW_OK && i < all.n; i++)
        rw_results_add(results, all.of[i].name, "erased", all.of[i].error, all.of[i].why);
    return rc;
}

/* Running the command again would not help while a producer creates the topic each time. */
static void report_kept(struct rw_cli *cli, const char *name, struct rw_uuid id,
                        struct rw_arena *arena)
{
    char text[RW_UUID_TEXT_SIZE];
    rw_uuid_format(id, text);
    rw_cli_omit(
        cli, rw_arena_printf(arena, "rollway topic delete --now --id=%s %s erases it", text, name),
        "an earlier deleted topic %s is still kept", name);
}

/* A name stands for the existing topic if there is one. An earlier topic of that name may be the
 * one that the user is making room for. */
int rw_cli_erase_topics(struct rw_cli_client *c, const struct rw_name_list *names,
                        struct rw_arena *arena)
{
    struct rw_uuid only = {0};
    const trash *all = &(trash){0};
    int status = read_id(c->cli, &only);
    if (status)
        return status;
    int rc = ask_for_trash(c, arena, &all);
    if (rc == RW_E_CLOSED)
        rw_cli_note(c->cli, "cannot list the deleted topics: " NO_TRASH);
    if (rc == RW_OK || rc == RW_E_CLOSED)
        rc =
            rw_cluster_refresh(c->cluster, (const char *const *)names->v, names->n, false, &c->err);
    if (rc)
        return rw_cli_client_fail(c, rc);
    struct rw_str *existing = rw_arena_array(arena, (size_t)names->n, sizeof(*existing));
    struct rw_uuid *ids = rw_arena_array(arena, (size_t)all->n_topics + 1, sizeof(*ids));
    int32_t n_existing = 0, n_ids = 0;
    for (int i = 0; i < names->n; i++) {
        const struct rw_topic *known = rw_cluster_topic(c->cluster, names->v[i]);
        const bool means_deleted = !rw_uuid_is_zero(only) || !known || known->error;
        const int32_t n_before = n_ids;
        for (const trashed *t = all->topics; t < all->topics + all->n_topics; t++)
            if (rw_str_is(t->name, names->v[i]) &&
                (rw_uuid_is_zero(only) || rw_uuid_eq(only, t->topic_id)))
                ids[n_ids++] = t->topic_id;
        if (n_ids == n_before && !rw_uuid_is_zero(only))
            return rw_cli_fail(c->cli, RW_EXIT_NOT_FOUND, LIST_HINT,
                               "no deleted topic %s has this id", names->v[i]);
        for (int32_t k = n_before; k < n_ids && !means_deleted; k++)
            report_kept(c->cli, names->v[i], ids[k], arena);
        if (n_ids == n_before || !means_deleted) {
            n_ids = n_before;
            existing[n_existing++] = rw_str(names->v[i]);
        }
    }
    struct rw_results results;
    rw_results_begin(&results, c, "topic");
    rc = add_outcomes(&results, rw_build_delete_topics(arena, existing, n_existing, RW_ERASE_NOW));
    if (rc == RW_OK)
        rc = add_outcomes(&results, rw_build_erase_topics(arena, ids, n_ids, RW_ERASE_TRASHED));
    status = rw_results_end(&results);
    return rc ? rw_cli_client_fail(c, rc) : status;
}

/* ---- undelete ---- */

static const char *hint_for(int16_t error)
{
    if (error == RW_KERR_TOPIC_ALREADY_EXISTS)
        return "a client may have created it again; choose another name with --as";
    if (error == RW_KERR_POLICY_VIOLATION)
        return "choose another prefix with --as, or ask an administrator to lift the limit until "
               "the topic is undeleted and changed";
    if (error == RW_KERR_TOPIC_AUTHORIZATION_FAILED)
        return "this needs Delete on the old name and Create on the new one, and with --as also "
               "Read on the old name";
    return error == RW_KERR_UNKNOWN_TOPIC_OR_PARTITION ? LIST_HINT
           : error == RW_KERR_INVALID_REQUEST          ? LIST_HINT ", with the ids for --id"
                                                       : NULL;
}

static int undelete(struct rw_cli *cli, struct rw_cli_client *c, struct rw_arena *arena)
{
    const char *name = rw_cli_operand(cli, 0), *new_name = rw_cli_string(cli, "as", name);
    struct rw_uuid id = {0};
    int status = read_id(cli, &id);
    if (status)
        return status;
    const struct rw_admin_request request = rw_build_undelete_topic(
        arena, rw_str(name), id, rw_cli_has(cli, "as") ? rw_str(new_name) : RW_STR_NULL);
    const int rc = rw_admin_demand(&c->admin, RW_CONTROLLER, request,
                                   rw_arena_printf(arena, "topic %s", name), NULL);
    if (rc == RW_E_CLOSED)
        rw_client_hint(&c->err, NO_TRASH);
    else if (rc && hint_for(c->err.kafka))
        rw_client_hint(&c->err, "%s", hint_for(c->err.kafka));
    if (rc)
        return rw_cli_client_fail(c, rc);
    /* The replicas open their logs and compare them first. */
    const bool is_served = rw_admin_await_leaders(&c->admin, new_name, arena) == RW_OK;
    struct rw_results results;
    rw_results_begin(&results, c, "topic");
    rw_results_add(&results, rw_str(new_name), "undeleted", RW_KERR_NONE, RW_STR_NULL);
    status = rw_results_end(&results);
    return is_served ? status
                     : rw_cli_fail(cli, RW_EXIT_PARTLY, "rollway cluster health says why",
                                   "topic %s cannot be read yet: %s", new_name, c->err.text);
}

static const struct rw_option undelete_options[] = {
    {"as", 0, RW_OPT_STRING, "NAME", "give it this name instead of its old one", NULL},
    {"id", 0, RW_OPT_STRING, "ID", "the topic's id, if several deleted topics have its name", NULL},
    {NULL, 0, RW_OPT_FLAG, NULL, NULL, NULL}};

static const struct rw_example undelete_examples[] = {
    {"rollway topic undelete orders", "with its records, settings and committed offsets"},
    {"rollway topic undelete orders --as orders.old", "if a producer has created orders again"},
    {NULL, NULL}};

const struct rw_command rw_cmd_topic_undelete = {
    .name = "topic undelete",
    .aliases = "topics undelete",
    .operands = "TOPIC",
    .operands_min = 1,
    .operands_max = 1,
    .summary = "bring a deleted topic back",
    .text = "A deleted topic is kept for a day by default, and rollway topic list --deleted shows "
            "it. The command waits until every partition can be read.",
    .options = undelete_options,
    .examples = undelete_examples,
    .run_with_client = undelete,
    .timeout_ms = RW_CLI_TIMEOUT_MS,
};
