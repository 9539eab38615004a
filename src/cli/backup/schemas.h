/* The schemas in a backup, which has them as the log of the registry's topic. */
#pragma once

#include "cli/backup/generations.h"
#include "meta/schemas.h"
#include "registry/set.h"

#define RW_BACKUP_SCHEMAS_LOG RW_SCHEMAS_TOPIC "-0"

/* Adds nothing if it has no such log. */
RW_MUST int rw_backup_read_schemas(const struct rw_loaded_generation *g,
                                   struct rw_schema_set *into);
/* The highest id of the generations after `chosen`, or 0. Notes one that cannot be read. */
int32_t rw_generations_later_id(struct rw_cli *cli, const char *dest,
                                const struct rw_generations *all,
                                const struct rw_generation *chosen);
/* For a data directory that was restored from `g`: its registry gives no id up to later_id, and
 * none that may have been given since. Notes where that cannot be done. */
RW_MUST int rw_restore_spare_ids(struct rw_cli *cli, const char *data_dir,
                                 const struct rw_loaded_generation *g, int32_t later_id,
                                 bool is_tiered);
