/* The partitions that a data directory is known to have had, and lacks. */
#pragma once

#include "metalog/stored_topics.h"
#include "cli/command.h"
#include "log/datadir/inventory.h"

/* The partition `name` exists, but its records are on other nodes. */
bool rw_absent_has_moved_away(const struct rw_stored_topics *topics, int32_t node,
                              const char *name);

/* In the following, the inventory has all its items. */

bool rw_absent_had_metadata_log(const struct rw_inventory *inv);
/* Calls report() for each one that is MISSING or UNKNOWN. Both return an exit code, and any other
 * than OK and UNHEALTHY ends the search. */
int rw_absent_report(struct rw_cli *cli, const struct rw_inventory *inv, bool has_metadata,
                     int (*report)(void *arg, const char *name, struct rw_log_verdict verdict),
                     void *arg);
