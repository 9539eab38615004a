/* See users.h. */
#include "cli/backup/users.h"

#include <stdlib.h>
#include "log/format/checkpoint.h"
#include "os/os.h"
#include "tls/seal.h"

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
    return path && out->n == 0 ? rw_cli_usage(cli, "the first line of %s is empty", path)
                               : RW_EXIT_OK;
}

static struct rw_str text_of(const struct rw_buf *b)
{
    return (struct rw_str){(const char *)b->p, (int32_t)b->n};
}

int rw_backup_read_users(struct rw_backup_place *place, const struct rw_loaded_generation *g,
                         struct rw_meta_records *list)
{
    static const char hint[] = "give the backup's --passphrase-file, or continue with --no-users";
    struct rw_cli *cli = place->cli;
    struct rw_buf passphrase = {0}, sealed = {0}, lines = {0};
    struct rw_err err;
    int rc = RW_OK;
    if (!g->manifest.users.name[0] || rw_cli_has(cli, "no-users"))
        return RW_EXIT_OK;
    int status = rw_backup_passphrase(cli, &passphrase);
    if (!status && passphrase.n == 0)
        status = rw_cli_fail(cli, RW_EXIT_USAGE, hint, "the backup's users are encrypted");
    if (!status && (rc = rw_backup_load_stored(g->copy, g->data.s, &g->manifest.users, &sealed)))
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
