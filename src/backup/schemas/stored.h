/* The schemas in a backup, which has them as the log of the registry's topic. */
#pragma once

#include "backup/generations.h"
#include "meta/schemas.h"
#include "registry/set.h"

/* Where a restore cannot set the floor of the ids, which is its argument. */
#define RW_SCHEMAS_FLOOR_ADVICE                                                                    \
    "Later records may use schemas that were not saved. Before anybody registers one, run: "       \
    "echo [] | rollway schema import --highest-id %d -"
#define RW_BACKUP_SCHEMAS_LOG RW_SCHEMAS_TOPIC "-0"

/* Adds nothing if it has no such log. */
RW_MUST int rw_backup_read_schemas(const struct rw_loaded_generation *g,
                                   struct rw_schema_set *into);
