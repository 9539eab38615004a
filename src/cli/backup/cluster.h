/* Makes of a running cluster, log by log, the data directory of a single broker. */
#pragma once

#include "cli/backup/moment.h"
#include "cli/connect.h"

struct rw_cluster_copy {
    struct rw_cli_client *client;
    const char *dir; /* where the logs are made */
    /* Each log when it is complete; it is removed afterwards. has_cold: it starts in a bucket.
     * Returns an exit code. */
    int (*take)(void *arg, const char *log_dir, bool has_cold);
    void *arg;
    bool skips_cold;
};

/* Writes its meta.properties. The ids follow from the cluster's. All return an exit code. */
int rw_cluster_copy_begin(const struct rw_cluster_copy *c);
int rw_cluster_copy_fix_moment(const struct rw_cluster_copy *c, struct rw_moment *moment);
/* Ends at the first failure. */
int rw_cluster_copy_logs(const struct rw_cluster_copy *c);
/* Where a log comes in a backup: from 0 to RW_BACKUP_RANKS - 1. */
int rw_backup_rank(const char *name);

enum { RW_BACKUP_RANKS = 3 };
