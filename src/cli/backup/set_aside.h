/* A log that was damaged since the last backup is copied with its damage, for the sake of its new
 * records. Its previous copy may be the only intact one, so it becomes a backup of its own. */
#pragma once

#include "backup/files.h"
#include "cli/backup/plan.h"
#include "log/format/path.h"

/* Whether the log is damaged, and its copy `old` may have what it lacks. */
bool rw_backup_is_worse_than(struct rw_backup_copy *c, const struct rw_backup_plan *p,
                             const struct rw_backup_log *old);

/* `log` is one of `backup`, with its files in `dir`. *ret_path is a directory in `dir`, which no
 * later backup touches. Doing it again gives the same. */
RW_MUST int rw_backup_set_aside(struct rw_cli *cli, struct rw_backup_copy *c,
                                const struct rw_backup *backup, const struct rw_backup_log *log,
                                const char *dir, struct rw_path *ret_path);
