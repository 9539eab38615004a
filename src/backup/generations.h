/*
 * The generations of a cluster's backup (docs/formats/backup.md).
 *
 *     DEST/generations/20261122T154001.123Z.manifest
 *     DEST/data/t-0/00000000000000000000.log.89abcdef
 *
 * A manifest is written once, after all files that it names, and only pruning.h removes either. A
 * backup with the one manifest DEST/rollway-backup.manifest counts as the generation "single".
 */
#pragma once

#include "backup/files.h"
#include "log/format/path.h"

#define RW_GENERATIONS_FOLDER      "generations"
#define RW_GENERATIONS_DATA_FOLDER "data"

/* How some of the sentences of RW_FACT_LEFT_OUT begin. Other runs read them, so they are format. */
#define RW_LEFT_OUT_HIDDEN    "any topics that this user may not see"
#define RW_LEFT_OUT_SCHEMAS   "the schemas, if there are any"
#define RW_LEFT_OUT_ALERTS    "the alert rules, if there are any"
#define RW_LEFT_OUT_USERS     "SCRAM users"
#define RW_LEFT_OUT_OFFSETS   "committed offsets"
#define RW_LEFT_OUT_QUEUES    "the offsets of Kafka's share groups"
#define RW_LEFT_OUT_NEEDED    "schemas that are needed to decode "
#define RW_LEFT_OUT_WHICH     ", which " /* after the name of a partition; a restore reads it */
#define RW_LEFT_OUT_SHRUNK    "has lost records" /* after that: the kept copy has more */
#define RW_LEFT_OUT_PRESENT   "the present "     /* before a name whose earlier copy may be kept */
#define RW_LEFT_OUT_RESTORING RW_LEFT_OUT_WHICH "is being restored"

struct rw_generation {
    char id[24];
    int64_t made_ms;
};

/* Oldest first. The caller frees `at`. */
struct rw_generations {
    struct rw_generation *at;
    size_t n, cap;
};

/* One that was loaded. It needs rw_backup_deinit() of its manifest. */
struct rw_loaded_generation {
    const struct rw_backup_copy *copy; /* through which it is read */
    struct rw_generation name;
    struct rw_backup manifest;
    struct rw_path data; /* has the files, and a folder for each log */
};

RW_MUST int rw_generations_list(const struct rw_backup_copy *c, const char *dest,
                                struct rw_generations *ret_all);
RW_MUST int rw_generation_load(const struct rw_backup_copy *c, const char *dest,
                               const struct rw_generation *name,
                               struct rw_loaded_generation *ret_loaded);
/* Names it by its manifest's time. */
RW_MUST int rw_generation_save(const char *dest, struct rw_loaded_generation *g);
/* Only its manifest, durably. */
RW_MUST int rw_generation_remove(const struct rw_backup_copy *c, const char *dest,
                                 const struct rw_generation *name);
RW_MUST int rw_generation_path(const char *dest, const struct rw_generation *name,
                               struct rw_path *ret_manifest);
bool rw_generation_is_single(const struct rw_generation *name);
bool rw_generation_leaves_out(const struct rw_backup *manifest, const char *beginning);
/* Whether its user may have been unable to see this topic, or any if it is null. */
bool rw_generation_may_miss(const struct rw_backup *manifest, struct rw_str topic);

/* Where the files of one of its logs lie. */
RW_MUST int rw_generation_dir_of(const struct rw_loaded_generation *g,
                                 const struct rw_backup_log *log, struct rw_path *ret_dir);
/* Until each() fails. */
RW_MUST int rw_generation_each_file(const struct rw_loaded_generation *g,
                                    int (*each)(void *arg, const char *dir,
                                                const struct rw_backup_file *file),
                                    void *arg);
