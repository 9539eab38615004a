/* The folder or the prefix of a bucket that holds a backup, as a command opens it. Functions with a
 * `cli` return an exit code, and have told what went wrong. */
#pragma once

#include "backup/files.h"
#include "cli/command.h"
#include "cli/progress_bar.h"
#include "log/format/path.h"

#define RW_OPTIONS_OF_BUCKET                                                                       \
    {                                                                                              \
        "config",                                                                                  \
        'c',                                                                                       \
        RW_OPT_STRING,                                                                             \
        "FILE",                                                                                    \
        "for s3://: a broker's properties, with rollway.cold.*",                                   \
        "file"},                                                                                   \
    {                                                                                              \
        "set", 's', RW_OPT_LIST, "KEY=VALUE", "for s3://: one such setting", NULL                  \
    }

struct rw_backup_place {
    struct rw_cli *cli;
    struct rw_backup_copy copy;
    struct rw_progress progress;
    struct rw_path path;
    struct rw_file *lock;
};

/* As rw_backup_copy_init(), with a command's bucket, interrupt and progress bar. */
void rw_backup_copy_of_command(struct rw_backup_copy *c, struct rw_progress *progress);

/* It has to be closed also when this fails. */
int rw_backup_place_open(struct rw_cli *cli, const char *path, struct rw_backup_place *place);
/* Keeps others from writing or removing there until the close. waits: see in_bucket.h. */
int rw_backup_place_lock(struct rw_backup_place *place, bool waits);
void rw_backup_place_close(struct rw_backup_place *place);
/* Tells why a call of files.h has failed with `code`, on the file or log `what`. */
int rw_backup_place_fail(const struct rw_backup_place *place, const char *what, int code);

/* Creates it, unless it holds a log. */
int rw_backup_prepare_folder(struct rw_cli *cli, const struct rw_backup_copy *c, const char *dir);
int rw_backup_lock_folder(struct rw_cli *cli, const char *dir, struct rw_file **ret_lock);
/* The line of a backup's output for one log, of which `copied` files were new. */
void rw_backup_print_log(struct rw_cli *cli, const char *dest, const char *source,
                         const struct rw_backup_log *log, size_t copied);
