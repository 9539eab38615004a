/* Which data directory and which topic a backup was made of. */
#pragma once

#include "backup/files.h"
#include "base/uuid.h"

/* Does the backup in `dir` have a cluster id or directory id that data_dir does not have? */
bool rw_backup_is_of_other_dir(const struct rw_backup_copy *c, const char *dir,
                               const struct rw_backup *b, const char *data_dir);
/* Of the log whose files are stored in `dir`. Zero: unknown. */
struct rw_uuid rw_backup_topic_id(const struct rw_backup_copy *c, const char *dir,
                                  const struct rw_backup_log *log);
/* Of the metadata log whose files are stored in `dir`: did other controllers share it? */
bool rw_backup_is_of_member(const struct rw_backup_copy *c, const char *dir,
                            const struct rw_backup_log *log);
