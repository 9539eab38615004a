/* See users.h. */
#include "cli/backup/users.h"

#include <stdlib.h>
#include "base/base64.h"
#include "base/text.h"
#include "log/checkpoint.h"
#include "os/os.h"
#include "tls/seal.h"
#include "wire/backup.h"
#include "wire/error.h"

int rw_backup_passphrase(struct rw_cli *cli, struct rw_buf *out)
{
    const char *path = rw_cli_string(cli, "passphrase-file", NULL);
    const char *given = getenv("ROLLWAY_BACKUP_PASSPHRASE");
    const int rc = path ? rw_file_load(rw_os_env(), path, out) : RW_OK;
    if (rc)
        return rw_cli_fail(cli, rw_cli_exit_of(rc), NULL, "the passphrase: %s", rw_os_last_error());
    if (!path && given)
        rw_buf_add_str(out, given);
    out->n = strcspn(rw_buf_cstr(out), "\r\n");
    if (out->failed)
        return rw_cli_out_of_memory(cli);
    return path && out->n == 0 ? rw_cli_usage(cli, "the first line of %s is empty", path)
                               : RW_EXIT_OK;
}

int rw_backup_fetch_users(struct rw_cli_client *client, struct rw_buf *out)
{
    struct rw_describe_configs_request_resource asked = {.resource_type = RW_RESOURCE_SCRAM_KEYS,
                                                         .resource_name = RW_STR_LIT("")};
    const struct rw_describe_configs_request request = {.resources = &asked, .n_resources = 1};
    struct rw_arena arena;
    void *response = NULL;
    rw_arena_init(&arena, 0);
    int rc = rw_cli_client_call(client, RW_ANY_NODE, RW_API_DESCRIBE_CONFIGS, INT16_MAX, &request,
                                &arena, &response);
    const struct rw_describe_configs_response *m = response;
    if (!rc && (m->n_results != 1 || m->results->error_code == RW_KERR_INVALID_REQUEST))
        rc = rw_client_fail(&client->err, RW_E_UNSUPPORTED,
                            "this broker's version keeps the users' keys to itself");
    else if (!rc && m->results->error_code)
        rc = rw_client_fail_kafka(&client->err, m->results->error_code, NULL, 0,
                                  "the users' keys, which need Alter on the cluster");
    for (int32_t i = 0; !rc && i < m->results->n_configs; i++) {
        const struct rw_str line = m->results->configs[i].value;
        rw_buf_printf(out, "%.*s\n", line.n > 0 ? line.n : 0, line.p);
    }
    rw_arena_deinit(&arena);
    return !rc && out->failed ? rw_client_no_memory(&client->err) : rc;
}

static int parse_line(struct rw_str line, struct rw_buf *bytes, struct rw_meta_records *list)
{
    struct rw_meta_record record;
    rw_buf_clear(bytes);
    int rc = rw_base64_decode(RW_BASE64_STANDARD, line, bytes);
    if (rc)
        return rc == RW_E_NOMEM ? rc : RW_E_CORRUPT;
    /* The record points into it. */
    const char *kept =
        rw_arena_cstr(list->arena, (struct rw_str){(const char *)bytes->p, (int32_t)bytes->n});
    rc = kept ? rw_meta_record_decode(rw_slice(kept, bytes->n), list->arena, &record) : RW_E_NOMEM;
    if (rc || record.type != RW_USER_SCRAM_CREDENTIAL_RECORD)
        return rc ? rc : RW_E_CORRUPT;
    struct rw_user_scram_credential_record *added = rw_meta_add(list, record.type);
    if (added)
        *added = *(const struct rw_user_scram_credential_record *)record.m;
    return added ? RW_OK : RW_E_NOMEM;
}

int rw_backup_parse_users(struct rw_str lines, struct rw_meta_records *list)
{
    struct rw_buf bytes = {0};
    int rc = RW_OK;
    while (!rc && lines.n > 0)
        rc = parse_line(rw_text_cut(&lines, '\n'), &bytes, list);
    rw_buf_deinit(&bytes);
    return rc;
}

static struct rw_str text_of(const struct rw_buf *b)
{
    return (struct rw_str){(const char *)b->p, (int32_t)b->n};
}

int rw_backup_read_users(struct rw_backup_place *place, const struct rw_loaded_generation *g,
                         struct rw_meta_records *list)
{
    static const char hint[] = "give the backup's --passphrase-file, or go on with --no-users";
    struct rw_cli *cli = place->copy.cli;
    struct rw_buf passphrase = {0}, sealed = {0}, lines = {0};
    struct rw_err err;
    int rc = RW_OK;
    if (!g->manifest.users.name[0] || rw_cli_has(cli, "no-users"))
        return RW_EXIT_OK;
    int status = rw_backup_passphrase(cli, &passphrase);
    if (!status && passphrase.n == 0)
        status = rw_cli_fail(cli, RW_EXIT_USAGE, hint, "the backup's users are encrypted");
    if (!status && (rc = rw_backup_load_stored(g->data.s, &g->manifest.users, &sealed)))
        status = rw_backup_place_fail(place, RW_BACKUP_USERS, rc);
    if (!status &&
        (rc = rw_unseal(text_of(&passphrase), rw_slice(sealed.p, sealed.n), &lines, &err)))
        status = rw_cli_fail(cli, rw_cli_exit_of(rc), hint, "the backup's users: %s", err.text);
    if (!status && (rc = rw_backup_parse_users(text_of(&lines), list)))
        status = rw_backup_place_fail(place, RW_BACKUP_USERS, rc);
    rw_buf_deinit(&passphrase);
    rw_buf_deinit(&sealed);
    rw_buf_deinit(&lines);
    return status;
}
