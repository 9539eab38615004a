/* The schema ids that a restore from a backup must not give again. Of `notes`, only the
 * callback is used. */
#pragma once

#include "backup/schemas/stored.h"
#include "client/admin/tell.h"

/* The highest id of the generations after `chosen`, or 0. Notes one that cannot be read. */
int32_t rw_generations_later_id(const struct rw_admin *notes, const struct rw_backup_copy *c,
                                const char *dest, const struct rw_generations *all,
                                const struct rw_generation *chosen);
/* For a data directory that was restored from `g`: its registry gives no id up to later_id, and
 * none that may have been given since. Notes where that cannot be done. */
RW_MUST int rw_restore_spare_ids(const struct rw_admin *notes, const char *data_dir,
                                 const struct rw_loaded_generation *g, int32_t later_id);
