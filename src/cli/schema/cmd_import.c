/* rollway schema import and export. */
#include <errno.h>
#include "backup/schemas/merge.h"
#include "base/encoding.h"
#include "base/text.h"
#include "base/utf8.h"
#include "cli/commands.h"
#include "cli/connect.h"
#include "cli/input_file.h"
#include "cli/private_files.h"
#include "cli/schema/other_registry.h"
#include "log/format/checkpoint.h"
#include "os/os.h"

/* ---- import ---- */

static int read_text(struct rw_slice bytes, struct rw_schema_set *into, struct rw_err *err)
{
    const enum rw_encoding encoding = rw_encoding_of(bytes, true);
    struct rw_buf plain = {0};
    if (encoding == RW_ENCODING_UTF32)
        return rw_err_set(err, RW_E_INVAL, "it is in UTF-32: save it as UTF-8");
    if (encoding == RW_ENCODING_UTF16LE || encoding == RW_ENCODING_UTF16BE)
        rw_utf16_to_utf8(encoding, bytes, true, &plain);
    else if (!rw_utf8_valid(bytes.p, bytes.n) && rw_looks_like_latin(bytes))
        rw_latin_to_utf8(bytes, &plain);
    bytes = plain.n > 0 ? rw_slice(plain.p, plain.n) : bytes;
    struct rw_str text = {(const char *)bytes.p, (int32_t)bytes.n};
    (void)rw_text_skip(&text, "\xef\xbb\xbf");
    const int rc = rw_schema_set_read(into, text, err);
    rw_buf_deinit(&plain);
    return rc;
}

static int read_file(struct rw_cli *cli, const char *path, struct rw_schema_set *into)
{
    struct rw_buf bytes = {0};
    struct rw_err err;
    const int error = rw_cli_read_file(path, 2 * (size_t)RW_SCHEMA_SET_BYTES_MAX, &bytes);
    const int rc = error ? RW_OK : read_text(rw_slice(rw_buf_cstr(&bytes), bytes.n), into, &err);
    rw_buf_deinit(&bytes);
    if (error)
        return rw_cli_fail(
            cli, error == ENOENT ? RW_EXIT_NOT_FOUND : RW_EXIT_FAILED,
            error == ENOENT ? "a registry's address must begin with http:// or https://" : NULL,
            "cannot read %s: %s", path, strerror(error));
    return rc ? rw_cli_fail(cli, RW_EXIT_FAILED, NULL, "nothing was imported: %s: %s", path,
                            err.text)
              : RW_EXIT_OK;
}

/* A source is made read-only for the move, and its successor must not be. */
static void leave_global_mode(struct rw_cli *cli, struct rw_schema_set *source)
{
    for (size_t i = 0; i < source->n_settings; i++) {
        struct rw_schema_set_settings *of = &source->settings[i];
        if (of->subject.n < 0 && of->own.mode > RW_SUBJECT_READWRITE)
            rw_cli_note(cli, "the source's global mode %s is not copied",
                        rw_subject_mode_names[of->own.mode]);
        of->own.mode = of->subject.n < 0 ? RW_SUBJECT_MODE_UNSET : of->own.mode;
    }
}

static void print_conflict(void *cli, const char *text, const char *hint)
{
    rw_cli_fail(cli, RW_EXIT_EXISTS, hint, "%s", text);
}

static void print_outcome(struct rw_cli *cli, const struct rw_schema_merge *m)
{
    const struct rw_schema_set *added = &m->lacking;
    if (rw_cli_json(cli))
        rw_buf_printf(rw_cli_out(cli),
                      "{\"versions\":%zu,\"settings\":%zu,\"present\":%zu,\"differing\":%zu,"
                      "\"highest_id\":%d}\n",
                      added->n_versions, added->n_settings, m->n_present, m->n_differing,
                      added->highest_id);
    else if (!rw_cli_quiet(cli))
        rw_buf_printf(
            rw_cli_out(cli),
            "%s %zu versions and %zu settings; %zu versions were there; new ids are above "
            "%d\n",
            rw_cli_has(cli, "dry") ? "would import" : "imported", added->n_versions,
            added->n_settings, m->n_present, added->highest_id);
}

static int run_import(struct rw_cli *cli, struct rw_cli_client *client, struct rw_arena *arena)
{
    const char *from = rw_cli_operand(cli, 0);
    const int64_t highest_id = rw_cli_int(cli, "highest-id", 0);
    struct rw_schema_set source = {0};
    struct rw_schema_merge m = {&client->admin,
                                print_conflict,
                                "the source",
                                "records refer to schemas by id, so registries that assigned the "
                                "same id cannot be merged: import into an empty registry",
                                .updates = rw_cli_has(cli, "update"),
                                .names_unparsed = true};
    (void)arena;
    if (highest_id < 0 || highest_id >= INT32_MAX)
        return rw_cli_usage(cli, "--highest-id must be a number from 0 to %d", INT32_MAX - 1);
    int status = rw_text_begins(rw_str(from), "http://") || rw_text_begins(rw_str(from), "https://")
                     ? rw_other_registry_read(cli, from, &source)
                     : read_file(cli, from, &source);
    source.highest_id = highest_id > source.highest_id ? (int32_t)highest_id : source.highest_id;
    if (!status)
        leave_global_mode(cli, &source);
    status = status ? status : rw_cli_client_status(client, rw_schema_merge_plan(&m, &source));
    if (!status)
        rw_schema_merge_tell(&m, &source);
    if (!status && !rw_cli_has(cli, "dry"))
        status = rw_cli_client_status(client, rw_schema_merge_carry_out(&m));
    if (!status)
        print_outcome(cli, &m);
    status = !status && source.n_left_out + m.with_other_guid.n + m.misread.n > 0 ? RW_EXIT_PARTLY
                                                                                  : status;
    rw_schema_merge_deinit(&m);
    rw_schema_set_deinit(&source);
    return status;
}

static const struct rw_option import_options[] = {
    {"dry", 0, RW_OPT_FLAG, NULL, "only compare, and show what would be imported", NULL},
    {"update", 0, RW_OPT_FLAG, NULL,
     "overwrite compatibility levels, modes and soft deletions that differ from the source", NULL},
    {"highest-id", 0, RW_OPT_INT, "ID", "assign only ids above this one to new schemas", NULL},
    {"source-ca", 0, RW_OPT_STRING, "FILE", "the CA certificate for verifying the source", "file"},
    {"source-cert", 0, RW_OPT_STRING, "FILE", "a client certificate for the source", "file"},
    {"source-key", 0, RW_OPT_STRING, "FILE", "the private key of the client certificate", "file"},
    {0}};

static const struct rw_example import_examples[] = {
    {"rollway schema import http://old-registry:8081", "from a running registry"},
    {"rollway schema import schemas.json", "from a file written by rollway schema export"},
    {0}};

const struct rw_command rw_cmd_schema_import = {
    .name = "schema import",
    .operands = "URL|FILE",
    .operands_complete = "file",
    .operands_min = 1,
    .operands_max = 1,
    .summary = "copy another registry's schemas, with their ids",
    .text = "Imports all subjects, including soft-deleted ones, with their ids, versions, "
            "references, compatibility levels and modes. The global mode is not changed. FILE is "
            "an export or a JSON list of versions, and - is standard input.\n\n"
            "If an id, GUID or version conflicts with one in this registry, nothing is changed and "
            "the exit status is 6. The command is safe to run again, even after it was killed. It "
            "requires the Alter permission on the cluster.\n\n"
            "Give the source's credentials as USER:PASSWORD in ROLLWAY_SOURCE_LOGIN or in the URL, "
            "or as a bearer token in ROLLWAY_SOURCE_TOKEN.",
    .options = import_options,
    .examples = import_examples,
    .run_with_client = run_import};

/* ---- export ---- */

static int run_export(struct rw_cli *cli, struct rw_cli_client *client, struct rw_arena *arena)
{
    const char *path = rw_cli_operand_count(cli) > 0 ? rw_cli_operand(cli, 0) : "-";
    const bool is_file = strcmp(path, "-") != 0;
    struct rw_schema_set all = {0};
    struct rw_buf text = {0};
    (void)arena;
    (void)rw_cli_make_files_private(NULL);
    int rc = rw_schemas_export(&client->admin, &all);
    int status = rc ? rw_cli_client_fail(client, rc) : RW_EXIT_OK;
    if (!status)
        rw_schema_set_write(&all, is_file ? &text : rw_cli_out(cli));
    if (!status && is_file && (rc = rw_file_replace(rw_os_env(), path, text.p, text.n, true)))
        status = rw_cli_fail(cli, rw_cli_exit_of(rc), NULL, "%s", rw_os_last_error());
    if (!status && all.n_left_out > 0)
        status = rw_cli_fail(
            cli, RW_EXIT_PARTLY, NULL,
            "schema contexts or duplicate ids written by another registry are left out");
    rw_buf_deinit(&text);
    rw_schema_set_deinit(&all);
    return status;
}

static const struct rw_example export_examples[] = {
    {"rollway schema export schemas.json", "the file is replaced only when the export is complete"},
    {0}};

const struct rw_command rw_cmd_schema_export = {
    .name = "schema export",
    .operands = "[FILE]",
    .operands_complete = "file",
    .operands_max = 1,
    .summary = "write all schemas to a file, for an import",
    .text = "Writes a consistent snapshot of all versions with their ids, the compatibility levels "
            "and modes, the permanently deleted ids and the highest id. Without FILE, the JSON "
            "goes to standard output. Requires the Alter permission on the cluster.",
    .examples = export_examples,
    .run_with_client = run_export,
    .timeout_ms = RW_CLI_TIMEOUT_MS};
