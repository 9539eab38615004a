/* The files that a generation names, and whether they are what it says. */
#pragma once

#include "base/map.h"
#include "cli/backup/generations.h"

/* Paths of stored files. Zero-initialise. */
struct rw_file_set {
    struct rw_map paths;
};

/* 1: it is new there. 0: it was there. RW_E_NOMEM, RW_E_TOO_BIG. */
int rw_file_set_add(struct rw_file_set *set, const char *dir, const struct rw_backup_file *file);
bool rw_file_set_has(const struct rw_file_set *set, const char *path);
void rw_file_set_deinit(struct rw_file_set *set);

/* Where the files of one of its logs lie. */
RW_MUST int rw_generation_dir_of(const struct rw_loaded_generation *g,
                                 const struct rw_backup_log *log, struct rw_path *ret_dir);
/* Until each() fails. */
RW_MUST int rw_generation_each_file(const struct rw_loaded_generation *g,
                                    int (*each)(void *arg, const char *dir,
                                                const struct rw_backup_file *file),
                                    void *arg);

/* These return an exit code, RW_EXIT_UNHEALTHY if they have named a file that is damaged or
 * missing. The first downloads nothing from a bucket. */
int rw_verify_log_presence(struct rw_backup_place *place, const struct rw_loaded_generation *g,
                           const struct rw_backup_log *log);
int rw_verify_presence(struct rw_backup_place *place, const struct rw_loaded_generation *g);

/* What has been read, so that a file which generations share is read once. Zero-initialise. */
struct rw_verified {
    struct rw_file_set seen, bad;
};

/* Reads every byte. */
int rw_verify_contents(struct rw_backup_place *place, const struct rw_loaded_generation *g,
                       struct rw_verified *so_far);
