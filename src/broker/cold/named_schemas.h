/* While the registry's writer is away, records may be uploaded if this broker knows their schemas.
 */
#pragma once

#include "broker/shard.h"
#include "log/log.h"

/* For jobs: of the records in [from, to). RW_E_NOT_FOUND: one names a schema that the copy lacks.
 */
RW_MUST int rw_cold_check_named_schemas(const struct rw_broker *b, struct rw_log *log, int64_t from,
                                        int64_t to);
