/* rollway schema register and check: a file is offered to a subject. */
#include <errno.h>
#include "base/encoding.h"
#include "base/json.h"
#include "base/text.h"
#include "base/utf8.h"
#include "cli/commands.h"
#include "cli/input_file.h"
#include "cli/printable.h"
#include "cli/schema/subjects.h"
#include "registry/members.h"

/* ---- the file ---- */

static int read_text(struct rw_cli *cli, const char *path, struct rw_buf *text)
{
    struct rw_buf file = {0};
    /* UTF-16 takes twice the room; the registry knows the exact limit. */
    const int error = rw_cli_read_file(path, 2 * (size_t)RW_SCHEMA_TEXT_MAX + 2, &file);
    const struct rw_slice bytes = rw_slice(file.p, file.n);
    const enum rw_encoding encoding = file.n ? rw_encoding_of(bytes, true) : RW_ENCODING_BYTES;
    if (encoding == RW_ENCODING_UTF16LE || encoding == RW_ENCODING_UTF16BE)
        (void)rw_utf16_to_utf8(encoding, bytes, true, text);
    else if (rw_looks_like_latin(bytes))
        rw_latin_to_utf8(bytes, text);
    else
        rw_buf_add(text, bytes.p, bytes.n);
    rw_buf_deinit(&file);
    if (rw_text_begins(rw_str(rw_buf_cstr(text)), "\xef\xbb\xbf"))
        rw_buf_consume(text, strlen("\xef\xbb\xbf"));
    if (error)
        return rw_cli_fail(cli, error == ENOENT ? RW_EXIT_NOT_FOUND : RW_EXIT_FAILED, NULL,
                           "cannot read %s: %s", path,
                           error == EFBIG ? "a schema can be at most 1 MiB" : strerror(error));
    if (encoding == RW_ENCODING_UTF32 || !rw_utf8_valid(text->p, text->n))
        return rw_cli_fail(cli, RW_EXIT_FAILED, NULL, "%s is not UTF-8 or UTF-16 text", path);
    return RW_EXIT_OK;
}

/* -1: it is not known. Avro is often kept in .json files too, and would pass as a JSON Schema. */
static int format_of_file(const char *path, struct rw_str text, struct rw_arena *arena)
{
    const char *dot = strrchr(path, '.');
    if (dot && strcmp(dot, ".avsc") == 0)
        return RW_SCHEMA_AVRO;
    if (dot && strcmp(dot, ".proto") == 0)
        return RW_SCHEMA_PROTOBUF;
    const struct rw_str type = rw_cli_member_of(text, "type", arena);
    if (rw_str_is(type, "object") || rw_cli_member_of(text, "$schema", arena).p)
        return RW_SCHEMA_JSON;
    return rw_str_is(type, "record") ? RW_SCHEMA_AVRO : -1;
}

/* ---- the request ---- */

/* NAME=SUBJECT:VERSION. A name may be a URL, and a subject may have colons. */
static int add_reference(struct rw_cli *cli, const char *given, struct rw_json *j)
{
    const char *equals = strchr(given, '='), *colon = strrchr(given, ':');
    int32_t version = 0;
    if (!equals || !colon || colon < equals || !rw_member_int(rw_str(colon + 1), &version))
        return rw_cli_usage(cli, "a reference must be NAME=SUBJECT:VERSION, not \"%s\"", given);
    rw_json_object(j, NULL);
    rw_json_str(j, "name", (struct rw_str){given, (int32_t)(equals - given)});
    rw_json_str(j, "subject", (struct rw_str){equals + 1, (int32_t)(colon - equals - 1)});
    rw_json_int(j, "version", version);
    rw_json_end(j);
    return RW_EXIT_OK;
}

static int write_body(struct rw_cli *cli, struct rw_str text, struct rw_arena *arena,
                      struct rw_buf *body)
{
    const char *path = rw_cli_operand(cli, 1), *type = rw_cli_string(cli, "type", NULL);
    const int format = type ? rw_member_choice(rw_str(type), rw_schema_type_names)
                            : format_of_file(path, text, arena);
    if (format < 0)
        return rw_cli_usage(cli, "specify the schema type of %s: --type avro, protobuf or json",
                            path);
    struct rw_json j = rw_json_begin_object(body, 0);
    rw_json_cstr(&j, "schemaType", rw_schema_type_names[format]);
    rw_json_str(&j, "schema", text);
    rw_json_array(&j, "references");
    int status = RW_EXIT_OK;
    for (int i = 0; !status && i < rw_cli_count(cli, "reference"); i++)
        status = add_reference(cli, rw_cli_list(cli, "reference", i), &j);
    rw_json_end(&j);
    rw_json_finish(&j);
    return status;
}

static int offer_file(struct rw_cli_client *client, const char *before, struct rw_arena *arena,
                      struct rw_registry_reply *ret_reply)
{
    struct rw_cli *cli = client->cli;
    struct rw_buf text = {0}, body = {0};
    int status = read_text(cli, rw_cli_operand(cli, 1), &text);
    if (!status)
        status =
            write_body(cli, (struct rw_str){rw_buf_cstr(&text), (int32_t)text.n}, arena, &body);
    if (!status)
        status = rw_cli_ask_subject(client, "POST", before, rw_cli_operand(cli, 0),
                                    rw_cli_has(cli, "normalize")
                                        ? "/versions?verbose=true&normalize=true"
                                        : "/versions?verbose=true",
                                    rw_str(rw_buf_cstr(&body)), arena, ret_reply);
    rw_buf_deinit(&text);
    rw_buf_deinit(&body);
    return status;
}

/* ---- the commands ---- */

static int register_file(struct rw_cli *cli, struct rw_cli_client *client, struct rw_arena *arena)
{
    struct rw_registry_reply reply = {0};
    const int status = offer_file(client, "/subjects/", arena, &reply);
    if (status || rw_cli_print_reply(cli, &reply) || rw_cli_quiet(cli))
        return status;
    const struct rw_str id = rw_cli_member_of(reply.body, "id", arena);
    const struct rw_str version = rw_cli_member_of(reply.body, "version", arena);
    if (!id.p || !version.p)
        return rw_cli_registry_garbled(client);
    rw_buf_printf(rw_cli_out(cli), "version %.*s, id %.*s\n", version.n, version.p, id.n, id.p);
    return RW_EXIT_OK;
}

static void print_reasons(struct rw_cli *cli, struct rw_str list, struct rw_arena *arena)
{
    struct rw_json_scan scan = rw_json_scan(list, NULL);
    struct rw_json_value v;
    struct rw_str reason;
    while (list.p && !rw_json_next_element(&scan, &v) && !rw_member_text(&v, arena, &reason)) {
        rw_printable_n(rw_cli_out(cli), reason.p, (size_t)reason.n);
        rw_buf_add_u8(rw_cli_out(cli), '\n');
    }
}

static int check_file(struct rw_cli *cli, struct rw_cli_client *client, struct rw_arena *arena)
{
    struct rw_registry_reply reply = {0};
    const int status = offer_file(client, "/compatibility/subjects/", arena, &reply);
    if (status)
        return status;
    const bool fits = rw_str_is(rw_cli_member_of(reply.body, "is_compatible", arena), "true");
    if (!rw_cli_print_reply(cli, &reply) && !rw_cli_quiet(cli)) {
        rw_buf_add_str(rw_cli_out(cli), fits ? "compatible\n" : "");
        print_reasons(cli, rw_cli_member_of(reply.body, "messages", arena), arena);
    }
    return fits ? RW_EXIT_OK
                : rw_cli_fail(cli, RW_EXIT_FAILED, "rollway schema level shows the rule",
                              "%s is not compatible with %s", rw_cli_operand(cli, 1),
                              rw_cli_operand(cli, 0));
}

static const struct rw_option options[] = {
    {"type", 't', RW_OPT_STRING, "TYPE", "avro, protobuf or json (default: detected from the file)",
     "avro|protobuf|json"},
    {"reference", 'r', RW_OPT_LIST, "NAME=SUBJECT:N",
     "a schema version that this schema references; may be repeated", NULL},
    {"normalize", 0, RW_OPT_FLAG, NULL,
     "normalize the schema first (sort it and qualify its names)", NULL},
    {0}};

static const struct rw_example register_examples[] = {
    {"rollway schema register orders-value order.avsc", "for the values of the topic orders"},
    {"rollway schema register orders-value order.proto -r money.proto=money:1", "with an import"},
    {0}};

const struct rw_command rw_cmd_schema_register = {
    .name = "schema register",
    .aliases = "schema create",
    .operands = "SUBJECT FILE",
    .operands_complete = "file",
    .operands_min = 2,
    .operands_max = 2,
    .summary = "add a version to a subject",
    .text =
        "The schema must satisfy the subject's compatibility level. If the subject already has the "
        "schema, its version and id are unchanged. If FILE is -, standard input is read. The NAME "
        "of a reference is an Avro full name, a Protobuf import path, or a JSON Schema $ref.",
    .options = options,
    .examples = register_examples,
    .run_with_client = register_file,
    .timeout_ms = RW_CLI_TIMEOUT_MS};

static const struct rw_example check_examples[] = {
    {"rollway schema check orders-value order.avsc", "check a change before merging it"}, {0}};

const struct rw_command rw_cmd_schema_check = {
    .name = "schema check",
    .operands = "SUBJECT FILE",
    .operands_complete = "file",
    .operands_min = 2,
    .operands_max = 2,
    .summary = "test whether a schema is compatible with a subject",
    .text = "Nothing is stored. If the schema is incompatible, the reasons are printed and the "
            "exit status is 1.",
    .options = options,
    .examples = check_examples,
    .run_with_client = check_file,
    .timeout_ms = RW_CLI_TIMEOUT_MS};
