/* What lies beside a log and belongs to it: the checkpoints of its own directory or of a data
 * directory. */
#pragma once

#include <stdbool.h>
#include <stdint.h>
#include "base/code.h"
#include "cli/log/home.h"

struct rw_log_beside {
    struct rw_path real;   /* the log's directory without dots, and links but a partition's own */
    struct rw_path parent; /* the directory that it lies in */
    const char *name;      /* its own name, in `real` */
    bool partition;        /* it is one of the partitions of a broker's data directory */
    struct rw_log_facts facts;
    int64_t start, recovery; /* to open it with */
};

/* RW_E_NOT_FOUND and what else the path's look-up gives. Enters `home`, which may be NULL for a
 * single look. */
RW_MUST int rw_log_beside_read(struct rw_log_home *home, const char *dir,
                               struct rw_log_beside *ret);
/* Only `real`, `parent` and `name`, for which no file is read. */
RW_MUST int rw_log_beside_find(const char *dir, struct rw_log_beside *ret);
/* Whether a log has lost records which were synced. `before` was read before it was opened; a
 * writer lowers the checkpoints before it cuts, so they are looked at again. Raises `before` to the
 * mark in the log's batch index. */
bool rw_log_is_short(struct rw_log_home *home, struct rw_log_beside *before, struct rw_log *log,
                     const struct rw_log_found *found);
bool rw_log_is_data_dir(const char *dir);
/* Names what is wrong with the files beside the segments of one log. Returns an exit code. */
int rw_log_beside_report(struct rw_cli *cli, struct rw_log_home *home, const char *dir,
                         enum rw_home_strictness strictness);
