/* rollway schema list, show and delete. */
#include "base/assert.h"
#include "base/json_scan.h"
#include "base/json.h"
#include "cli/commands.h"
#include "cli/printable.h"
#include "cli/schema/subjects.h"
#include "cli/table.h"

/* ---- list ---- */

struct row {
    struct rw_str subject, version, id, type;
    bool is_deleted;
};

static bool read_row(struct rw_str object, struct rw_arena *arena, struct row *ret_row)
{
    const struct rw_str type = rw_cli_member_of(object, "schemaType", arena);
    *ret_row = (struct row){
        rw_cli_member_of(object, "subject", arena), rw_cli_member_of(object, "version", arena),
        rw_cli_member_of(object, "id", arena), type.p ? type : RW_STR_LIT("AVRO"),
        rw_str_is(rw_cli_member_of(object, "deleted", arena), "true")};
    return ret_row->subject.p && ret_row->version.p && ret_row->id.p;
}

static void add_json(const struct row *r, bool is_first, struct rw_buf *out)
{
    rw_buf_add_str(out, is_first ? "{\"subject\":" : ",{\"subject\":");
    rw_json_quote(out, r->subject.p, (size_t)r->subject.n);
    rw_buf_printf(out, ",\"version\":%.*s,\"id\":%.*s,\"schemaType\":\"%.*s\",\"deleted\":%s}",
                  r->version.n, r->version.p, r->id.n, r->id.p, r->type.n, r->type.p,
                  r->is_deleted ? "true" : "false");
}

static void add_cells(const struct row *r, struct rw_table *table)
{
    const struct rw_str cells[] = {r->subject, r->version, r->id, r->type,
                                   rw_str(r->is_deleted ? "deleted" : "live")};
    for (size_t i = 0; i < RW_COUNT(cells); i++)
        rw_table_cell_n(table, cells[i].p, cells[i].n);
}

static int print_rows(struct rw_cli_client *client, struct rw_str list, const char *subject,
                      struct rw_arena *arena)
{
    struct rw_cli *cli = client->cli;
    struct rw_json_scan scan = rw_json_scan(list, NULL);
    struct rw_json_value v;
    struct rw_table table;
    struct rw_buf json = {0};
    struct row r;
    int rc = RW_OK, n = 0;
    rw_table_init(&table, (const char *[]){"SUBJECT", ">VERSION", ">ID", "TYPE", "STATE", NULL});
    while ((rc = rw_json_next_element(&scan, &v)) == RW_OK && read_row(v.text, arena, &r)) {
        if (subject && !rw_str_is(r.subject, subject))
            continue;
        add_json(&r, n++ == 0, &json);
        add_cells(&r, &table);
    }
    int status = RW_EXIT_OK;
    if (rc != RW_E_NOT_FOUND)
        status = rw_cli_registry_garbled(client);
    else if (n == 0 && subject)
        status =
            rw_cli_fail(cli, RW_EXIT_NOT_FOUND, "rollway schema list --all shows what there is",
                        "there is no subject %s, or you are not authorized to see it", subject);
    else if (rw_cli_json(cli))
        rw_buf_printf(rw_cli_out(cli), "[%s]\n", rw_buf_cstr(&json));
    else if (n == 0)
        rw_cli_note(cli, "no schemas; rollway schema register TOPIC-value FILE adds one");
    else
        rw_cli_print_table(cli, &table);
    rw_table_deinit(&table);
    rw_buf_deinit(&json);
    return status;
}

static int list(struct rw_cli *cli, struct rw_cli_client *client, struct rw_arena *arena)
{
    const char *subject = rw_cli_operand_count(cli) ? rw_cli_operand(cli, 0) : NULL;
    const char *which = rw_cli_has(cli, "all") ? "&deleted=true"
                        : subject              ? ""
                                               : "&latestOnly=true";
    struct rw_registry_reply reply;
    const int status = rw_cli_ask_subject(
        client, "GET", subject ? "/schemas?subjectPrefix=" : "/schemas?limit=-1/", subject, which,
        RW_STR_NULL, arena, &reply);
    return status ? status : print_rows(client, reply.body, subject, arena);
}

static const struct rw_option list_options[] = {
    {"all", 'a', RW_OPT_FLAG, NULL, "list every version, including soft-deleted ones", NULL}, {0}};

static const struct rw_example list_examples[] = {
    {"rollway schema list", "the latest version of each subject"},
    {"rollway schema list orders-value", "the versions of one subject"},
    {0}};

const struct rw_command rw_cmd_schema_list = {
    .name = "schema list",
    .operands = "[SUBJECT]",
    .operands_max = 1,
    .summary = "list subjects, or the versions of a subject",
    .text = "A subject is listed only if you have the Describe permission on its topic.",
    .options = list_options,
    .examples = list_examples,
    .run_with_client = list,
    .timeout_ms = RW_CLI_TIMEOUT_MS};

/* ---- show ---- */

static void print_lines(struct rw_cli *cli, struct rw_str text)
{
    struct rw_buf *out = rw_cli_out(cli);
    for (int32_t from = 0, to = 0; from < text.n; from = ++to) {
        while (to < text.n && text.p[to] != '\n')
            to++;
        if (rw_cli_stdout_is_terminal(cli))
            rw_printable_n(out, text.p + from, (size_t)(to - from));
        else
            rw_buf_add(out, text.p + from, (size_t)(to - from));
        rw_buf_add_u8(out, '\n');
    }
}

static int show(struct rw_cli *cli, struct rw_cli_client *client, struct rw_arena *arena)
{
    const int n = rw_cli_operand_count(cli);
    const char *version = n > 1 ? rw_cli_operand(cli, 1) : "latest";
    struct rw_registry_reply reply;
    if ((n > 0) == rw_cli_has(cli, "id"))
        return rw_cli_usage(cli, "give a subject or --id");
    const int status =
        n > 0 ? rw_cli_get_version(client, rw_cli_operand(cli, 0), version,
                                   strcmp(version, "latest") != 0, arena, &reply)
              : rw_cli_ask_subject(
                    client, "GET", "/schemas/ids/", NULL,
                    rw_arena_printf(arena, "/%lld", (long long)rw_cli_int(cli, "id", 0)),
                    RW_STR_NULL, arena, &reply);
    if (status || rw_cli_print_reply(cli, &reply))
        return status;
    const struct rw_str text = rw_cli_member_of(reply.body, "schema", arena);
    const struct rw_str references = rw_cli_member_of(reply.body, "references", arena);
    if (!text.p)
        return rw_cli_registry_garbled(client);
    if (rw_str_is(rw_cli_member_of(reply.body, "deleted", arena), "true"))
        rw_cli_note(cli, "this version is deleted");
    if (references.n > (int32_t)strlen("[]"))
        rw_cli_note(cli, "it refers to %.*s", references.n, references.p);
    print_lines(cli, text);
    return RW_EXIT_OK;
}

static const struct rw_option show_options[] = {
    {"id", 0, RW_OPT_INT, "N", "the schema with this id, in place of a subject", NULL}, {0}};

static const struct rw_example show_examples[] = {
    {"rollway schema show orders-value", "the latest version"},
    {"rollway schema show --id 7", "look up the schema id found in a record"},
    {0}};

const struct rw_command rw_cmd_schema_show = {
    .name = "schema show",
    .aliases = "schema get",
    .operands = "[SUBJECT [VERSION]]",
    .operands_max = 2,
    .summary = "print a schema",
    .text = "Prints the schema to standard output as the registry stores it. --json adds its id, "
            "type and references.",
    .options = show_options,
    .examples = show_examples,
    .run_with_client = show,
    .timeout_ms = RW_CLI_TIMEOUT_MS};

/* ---- delete ---- */

static int delete_versions(struct rw_cli *cli, struct rw_cli_client *client, struct rw_arena *arena)
{
    const char *subject = rw_cli_operand(cli, 0);
    const char *version = rw_cli_operand_count(cli) > 1 ? rw_cli_operand(cli, 1) : NULL;
    const bool erases = rw_cli_has(cli, "permanent");
    const char *question =
        rw_arena_printf(arena, "%s %s%s of %s%s?", erases ? "Erase" : "Delete",
                        version ? "version " : "", version ? version : "all versions", subject,
                        erases ? ", so that records with such a schema no longer decode" : "");
    const char *after = rw_arena_printf(arena, "%s%s%s", version ? "/versions/" : "",
                                        version ? version : "", erases ? "?permanent=true" : "");
    struct rw_registry_reply reply;
    int status = version ? rw_cli_check_version(cli, version) : RW_EXIT_OK;
    const int64_t asked_us = rw_cluster_now(client->cluster);
    if (status || (status = rw_cli_confirm(cli, question)))
        return status;
    if (client->cluster->deadline_us != INT64_MAX) /* thinking does not count */
        client->cluster->deadline_us += rw_cluster_now(client->cluster) - asked_us;
    status = rw_cli_ask_subject(client, "DELETE", "/subjects/", subject, after, RW_STR_NULL, arena,
                                &reply);
    if (!status && !rw_cli_print_reply(cli, &reply) && !rw_cli_quiet(cli))
        rw_buf_printf(rw_cli_out(cli), "%s version%s %.*s\n", erases ? "erased" : "deleted",
                      version ? "" : "s", reply.body.n, reply.body.p);
    return status;
}

static const struct rw_option delete_options[] = {
    {"permanent", 0, RW_OPT_FLAG, NULL, "permanently delete versions that are already soft-deleted",
     NULL},
    {"yes", 'y', RW_OPT_FLAG, NULL, "do not ask for confirmation", NULL},
    {0}};

static const struct rw_example delete_examples[] = {
    {"rollway schema delete orders-value 2", "one version"}, {0}};

const struct rw_command rw_cmd_schema_delete = {
    .name = "schema delete",
    .operands = "SUBJECT [VERSION]",
    .operands_min = 1,
    .operands_max = 2,
    .summary = "delete a subject, or one of its versions",
    .text = "By default, this is a soft delete: the version is excluded from lists and "
            "compatibility checks, but its records can still be decoded. Run the command again "
            "with --permanent to delete the version permanently. A schema id is removed with the "
            "last version that uses it.",
    .options = delete_options,
    .examples = delete_examples,
    .run_with_client = delete_versions,
    .timeout_ms = RW_CLI_TIMEOUT_MS};
