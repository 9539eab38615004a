/* The directory that has a log's checkpoints: its data directory, or the log itself. */
#pragma once

#include "cli/command.h"
#include "log/datadir/inventory.h"

/* Keeps the inventory of the last one, so that it is read once for all its logs. Starts as
 * zeros. */
struct rw_log_home {
    struct rw_path dir;
    struct rw_inventory inventory;
    unsigned reported; /* its damaged items */
};

enum rw_home_strictness {
    RW_HOME_ANY_DAMAGE_FAILS,
    RW_HOME_LOSS_FAILS /* damage that another file makes up for is only named */
};

/* Reads nothing. `dir` has no links and no dots. */
void rw_log_home_enter(struct rw_log_home *home, const struct rw_path *dir, bool is_own);
/* Enters a directory of logs, and refreshes all its items. Returns an exit code. */
int rw_log_home_read(struct rw_cli *cli, struct rw_log_home *home, const char *dir);
/* Names the damaged files among those that were read, each once. Returns an exit code. */
int rw_log_home_report(struct rw_cli *cli, struct rw_log_home *home,
                       enum rw_home_strictness strictness);
void rw_log_home_deinit(struct rw_log_home *home);
