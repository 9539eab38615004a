/* Reports what a generation lacks, and decides which of that makes a command's result partial
 * (cli/omission.h). */
#pragma once

#include "backup/manifest.h"
#include "backup/plan/plan.h"
#include "cli/command.h"

/* Notes what it lacks, and what only earlier generations have. */
void rw_generation_tell_gaps(struct rw_cli *cli, const struct rw_backup *manifest);
/* For the backup that made it. Data is an omission unless --no-users or --visible-only covers it.
 */
void rw_generation_report_backup(struct rw_cli *cli, const struct rw_backup *manifest);
/* For its restore. Holes in what is `wanted` are omissions, but not the kinds of state that the
 * backup never had. `plan` may be NULL. */
void rw_generation_report_restore(struct rw_cli *cli, const struct rw_backup *manifest,
                                  const struct rw_restore_args *wanted,
                                  const struct rw_restore_plan *plan);
