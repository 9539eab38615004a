/* See place.h. */
#include "cli/backup/place.h"

#include <inttypes.h>
#include "base/json.h"
#include "cli/backup/in_bucket.h"
#include "cli/log/checkpoints.h"
#include "cli/log/common.h"
#include "log/format/checkpoint.h"
#include "os/os.h"

#define LOCK_NAME ".rollway-backup.lock"

static void show_progress(void *progress, uint64_t done)
{
    rw_progress_update(progress, (int64_t)done, (int64_t)done, rw_progress_now());
}

void rw_backup_copy_of_command(struct rw_backup_copy *c, struct rw_progress *progress)
{
    rw_backup_copy_init(c, rw_os_env());
    c->bucket = &rw_in_bucket_calls;
    c->should_stop = rw_cli_interrupted;
    c->on_progress = show_progress;
    c->arg = progress;
}

int rw_backup_place_open(struct rw_cli *cli, const char *path, struct rw_backup_place *place)
{
    size_t n = strlen(path);
    *place = (struct rw_backup_place){.cli = cli};
    rw_backup_copy_of_command(&place->copy, &place->progress);
    if (n >= sizeof(place->path.s))
        return rw_cli_usage(cli, "the path of the backup is too long");
    n -= n > 1 && path[n - 1] == '/';
    memcpy(place->path.s, path, n);
    return rw_in_bucket(path) ? rw_in_bucket_open(cli, place->path.s) : RW_EXIT_OK;
}

int rw_backup_place_lock(struct rw_backup_place *place, bool waits)
{
    if (!rw_in_bucket(place->path.s))
        return rw_backup_lock_folder(place->cli, place->path.s, &place->lock);
    const int rc = rw_in_bucket_lock(place->path.s, waits);
    return rc ? rw_backup_place_fail(place, "its lock", rc) : RW_EXIT_OK;
}

void rw_backup_place_close(struct rw_backup_place *place)
{
    rw_file_close(place->lock);
    rw_in_bucket_close();
    rw_backup_copy_deinit(&place->copy);
}

int rw_backup_place_fail(const struct rw_backup_place *place, const char *what, int code)
{
    struct rw_cli *cli = place->cli;
    const char *path = place->path.s;
    if (code == RW_E_CANCELED)
        return rw_cli_fail(cli, RW_EXIT_INTERRUPTED, NULL,
                           "interrupted; run the command again to resume");
    if (rw_in_bucket_failure())
        return rw_cli_fail(cli, code == RW_E_LOCKED ? RW_EXIT_EXISTS : rw_cli_exit_of(code), NULL,
                           "%s: %s: %s", path, what, rw_in_bucket_failure());
    if (code == RW_E_CORRUPT || code == RW_E_NOT_FOUND)
        return rw_cli_fail(cli, RW_EXIT_UNHEALTHY,
                           "rollway backup verify shows which generations are intact",
                           "%s: %s is corrupt or missing", path, what);
    if (code == RW_E_UNSUPPORTED)
        return rw_cli_fail(cli, RW_EXIT_FAILED, NULL, "%s: another version of rollway has made %s",
                           path, what);
    return rw_cli_fail(cli, rw_cli_exit_of(code), NULL, "%s: %s: %s %s", path, what,
                       rw_code_text(code), rw_os_last_error());
}

int rw_backup_prepare_folder(struct rw_cli *cli, const struct rw_backup_copy *c, const char *dir)
{
    if (rw_log_is_log_dir(dir) || rw_log_is_data_dir(dir))
        return rw_cli_fail(cli, RW_EXIT_EXISTS, "give a directory that holds only backups",
                           "%s holds a log", dir);
    const int rc = rw_backup_make_dir(c, dir);
    return rc ? rw_cli_fail(cli, rw_cli_exit_of(rc), NULL, "%s", rw_os_last_error()) : RW_EXIT_OK;
}

int rw_backup_lock_folder(struct rw_cli *cli, const char *dir, struct rw_file **ret_lock)
{
    const int rc = rw_file_lock_in(rw_os_env(), dir, LOCK_NAME, ret_lock);
    if (rc == RW_E_LOCKED)
        return rw_cli_fail(cli, RW_EXIT_EXISTS, "wait for it", "another backup to %s is running",
                           dir);
    return rc ? rw_cli_fail(cli, rw_cli_exit_of(rc), NULL, "%s", rw_os_last_error()) : RW_EXIT_OK;
}

void rw_backup_print_log(struct rw_cli *cli, const char *dest, const char *source,
                         const struct rw_backup_log *log, size_t copied)
{
    if (!rw_cli_json(cli)) {
        rw_cli_note(cli, "%s: offsets %" PRId64 " to %" PRId64 ", %zu of %zu files copied to %s",
                    source, log->start, log->end, copied, log->files.n, dest);
        return;
    }
    struct rw_json j = rw_json_begin_object(rw_cli_out(cli), 0);
    rw_json_cstr(&j, "log", source);
    rw_json_cstr(&j, "backup", dest);
    rw_json_int(&j, "start_offset", log->start);
    rw_json_int(&j, "end_offset", log->end);
    rw_json_int(&j, "files", (int64_t)log->files.n);
    rw_json_int(&j, "copied", (int64_t)copied);
    rw_json_int(&j, "damaged", (int64_t)log->damaged);
    rw_json_finish(&j);
}
