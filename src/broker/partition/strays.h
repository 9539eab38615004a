/*
 * Reports each directory *-stray of log.dirs that has records as the trouble records_set_aside,
 * until it is gone. It watches the data directory, so whoever sets records aside need not tell.
 */
#pragma once

#include "broker/shard.h"

/* On shard 0. RW_E_NOMEM. */
RW_MUST int rw_strays_start(struct rw_shard *zero);
/* It need not have started. */
void rw_strays_stop(struct rw_shard *zero);
