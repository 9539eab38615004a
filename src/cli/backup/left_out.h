/* Reports what a generation lacks, and decides which of that makes a command's result partial. */
#pragma once

#include "backup/manifest.h"
#include "backup/plan/plan.h"
#include "cli/command.h"

/* Notes what it lacks, and what only earlier generations have. */
void rw_generation_tell_gaps(struct rw_cli *cli, const struct rw_backup *manifest);
/* The same for a command that makes or restores it. What is `wanted`, and was not excluded by this
 * command's --no-users or by an option of the backup, is an omission (cli/omission.h). */
void rw_generation_report_gaps(struct rw_cli *cli, const struct rw_backup *manifest,
                               const struct rw_restore_args *wanted);
