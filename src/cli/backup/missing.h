/* What a data directory is known to have had, and lacks. No earlier backup is needed to tell. */
#pragma once

#include "backup/manifest.h"
#include "cli/command.h"
#include "log/datadir/inventory.h"

/* After the logs of `dir` were copied: reports each log that is missing and that `now` has no
 * copy of. On a node that is only a broker, `now` keeps the copy that `before` has. Returns an exit
 * code. */
int rw_backup_report_missing(struct rw_cli *cli, const char *dir, const struct rw_inventory *inv,
                             const struct rw_backup *before, struct rw_backup *now);
