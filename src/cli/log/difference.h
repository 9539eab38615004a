/* Whether two replicas hold the same records, wherever they have rolled and compacted. */
#pragma once

#include "cli/log/replica.h"

/*
 * Reads both to their ends. Offsets that only one of them covers are no difference. RW_OK: equal;
 * RW_E_CORRUPT: they differ, or one is damaged; other codes: it cannot be told. Memory grows with
 * the keys that only one of them has compacted.
 */
RW_MUST int rw_replicas_compare(struct rw_replica_reader *a, struct rw_replica_reader *b,
                                bool are_compacted, struct rw_client_err *err);
