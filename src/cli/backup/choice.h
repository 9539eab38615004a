/* Which generation a command works on, and what it says about the others. */
#pragma once

#include "backup/generations.h"
#include "cli/backup/place.h"

#define RW_OPTIONS_OF_GENERATION                                                                   \
    {"generation", 'g', RW_OPT_STRING, "ID", "which generation; default: the newest", NULL},       \
    {                                                                                              \
        "at", 0, RW_OPT_STRING, "TIME", "the newest generation up to this time", NULL              \
    }

/* The offsets that a restore of `chosen` must not give to new records: *ret_ends gets the name and
 * the highest end of each log of the later generations. Names count, because a restore changes the
 * ids. It needs rw_backup_deinit() in any case. Notes a generation that cannot be read. */
void rw_generations_later_ends(struct rw_cli *cli, const struct rw_backup_copy *c, const char *dest,
                               const struct rw_generations *all, const struct rw_generation *chosen,
                               struct rw_backup *ret_ends);

/* These return an exit code. This one fails if there is no generation. */
int rw_generations_find(const struct rw_backup_place *place, struct rw_generations *ret_all);
int rw_generation_find(struct rw_cli *cli, const struct rw_generations *all, const char *id,
                       size_t *ret_index);
/* By RW_OPTIONS_OF_GENERATION. */
int rw_generation_choose(struct rw_cli *cli, const struct rw_generations *all, size_t *ret_index);
