/*
 * The generations of a cluster's backup (docs/formats/backup.md).
 *
 *     DEST/generations/20261122T154001.123Z.manifest
 *     DEST/data/t-0/00000000000000000000.log.89abcdef
 *
 * A manifest is written once, after all files that it names, and only prune.h removes either. A
 * backup with the one manifest DEST/rollway-backup.manifest counts as the generation "single".
 */
#pragma once

#include "cli/backup/place.h"

#define RW_GENERATIONS_FOLDER      "generations"
#define RW_GENERATIONS_DATA_FOLDER "data"

/* How two of the sentences of RW_FACT_LEFT_OUT begin. Pruning reads them, so they are format. */
#define RW_LEFT_OUT_HIDDEN "any topics that this user may not see"
#define RW_LEFT_OUT_USERS  "SCRAM users"

#define RW_OPTIONS_OF_GENERATION                                                                   \
    {"generation", 'g', RW_OPT_STRING, "ID", "which generation; default: the newest", NULL},       \
    {                                                                                              \
        "at", 0, RW_OPT_STRING, "TIME", "the newest generation up to this time", NULL              \
    }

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
    struct rw_generation name;
    struct rw_backup manifest;
    struct rw_path data; /* has the files, and a folder for each log */
};

RW_MUST int rw_generations_list(const char *dest, struct rw_generations *ret_all);
RW_MUST int rw_generation_load(const char *dest, const struct rw_generation *name,
                               struct rw_loaded_generation *ret_loaded);
/* Names it by its manifest's time. */
RW_MUST int rw_generation_save(const char *dest, struct rw_loaded_generation *g);
/* Only its manifest, durably. */
RW_MUST int rw_generation_remove(const char *dest, const struct rw_generation *name);
bool rw_generation_is_single(const struct rw_generation *name);
bool rw_generation_leaves_out(const struct rw_backup *manifest, const char *beginning);
/* The offsets that a restore of `chosen` must not give to new records: *ret_ends gets the name and
 * the highest end of each log of the later generations. Names count, because a restore changes the
 * ids. It needs rw_backup_deinit() in any case. Notes a generation that cannot be read. */
RW_MUST int rw_generations_later_ends(struct rw_cli *cli, const char *dest,
                                      const struct rw_generations *all,
                                      const struct rw_generation *chosen,
                                      struct rw_backup *ret_ends);

/* These return an exit code. This one fails if there is no generation. */
int rw_generations_find(const struct rw_backup_place *place, struct rw_generations *ret_all);
int rw_generation_find(struct rw_cli *cli, const struct rw_generations *all, const char *id,
                       size_t *ret_index);
/* By RW_OPTIONS_OF_GENERATION. */
int rw_generation_choose(struct rw_cli *cli, const struct rw_generations *all, size_t *ret_index);
/* Notes what it lacks, and what only earlier generations have. */
void rw_generation_tell_gaps(struct rw_cli *cli, const struct rw_backup *manifest);
