/* The SCRAM users of a backup: one line for each stored key as the broker tells it (wire/backup.h),
 * all encrypted under the operator's passphrase (tls/seal.h). All return an exit code. */
#pragma once

#include "backup/ask.h"
#include "cli/backup/choice.h"
#include "cli/connect.h"
#include "meta/records.h"

#define RW_OPTION_PASSPHRASE                                                                       \
    {                                                                                              \
        "passphrase-file", 0, RW_OPT_STRING, "FILE",                                               \
            "file whose first line is the passphrase for the users' credentials; default: "        \
            "$ROLLWAY_BACKUP_PASSPHRASE",                                                          \
            "file"                                                                                 \
    }

/* By that option. `out` stays empty if none was given. */
int rw_backup_passphrase(struct rw_cli *cli, struct rw_buf *out);
/* Adds a generation's to the list, unless it has none or --no-users was given. */
int rw_backup_read_users(struct rw_backup_place *place, const struct rw_loaded_generation *g,
                         struct rw_meta_records *list);
