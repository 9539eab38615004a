/* Tells when a power cut has left the newest records of a log only in its broker's journal. */
#pragma once

#include "cli/command.h"
#include "log/journal.h"

/* Keeps the journal of the last data directory, so that it is read once for all its logs. Starts as
 * zeros. */
struct rw_journal_check {
    struct rw_path data_dir;
    struct rw_journal_entries entries;
};

/* RW_EXIT_OK if the log in `dir` lacks nothing, or is no partition; otherwise it has said why. */
int rw_journal_check_log(struct rw_cli *cli, struct rw_journal_check *c, const char *dir);
void rw_journal_check_deinit(struct rw_journal_check *c);
