/* Starts and ends the threads of backup/copiers.h. */
#pragma once

#include "backup/copiers.h"
#include "cli/connect.h"

#define RW_OPTION_COPIERS                                                                          \
    {                                                                                              \
        "threads", 0, RW_OPT_INT, "N", "parallel partitions; default: one per core, up to 8", NULL \
    }

/* By that option, or by the machine. Returns an exit code. */
int rw_copiers_count(struct rw_cli *cli, int *ret_n);
/* Up to n, with the settings of `client` and `copy`. Each connects when it gets its first task.
 * Returns an exit code. */
int rw_copiers_open(struct rw_cli_client *client, const struct rw_backup_copy *copy, int n,
                    struct rw_copiers **ret_all);
/* None is busy. NULL is fine. */
void rw_copiers_close(struct rw_copiers *all);
