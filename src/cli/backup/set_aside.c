/* See set_aside.h. */
#include "cli/backup/set_aside.h"

#include <inttypes.h>
#include <stdio.h>

int rw_backup_set_aside(struct rw_backup_copy *c, const struct rw_backup *backup,
                        const struct rw_backup_log *log, const char *dir, struct rw_path *ret_path)
{
    char name[40];
    snprintf(name, sizeof(name), "before-damage-%" PRId64, backup->made_ms);
    int rc = rw_path_join(ret_path, dir, name, NULL);
    if (!rc)
        rc = rw_backup_make_dir(ret_path->s);
    for (size_t i = 0; i < log->files.n && !rc; i++) {
        rc = rw_backup_duplicate(c, dir, ret_path->s, &log->files.at[i]);
        /* A file that the backup itself has lost must not stop all later backups. A restore of
         * the copy names it. */
        if (rc == RW_E_NOT_FOUND || rc == RW_E_CORRUPT)
            rc = RW_OK;
    }
    if (!rc)
        rc = rw_backup_sync_dir(ret_path->s);
    struct rw_backup_log only = *log;
    const struct rw_backup alone = {.made_ms = backup->made_ms, .logs = &only, .n = 1};
    return rc ? rc : rw_backup_save(ret_path->s, &alone);
}
