/* Makes a query of any origin again from rw_query_pack(). */
#pragma once

#include "line/zone.h"
#include "search/query.h"

/* RW_E_INVAL, RW_E_NOMEM. */
RW_MUST int rw_logql_unpack_query(struct rw_slice packed, struct rw_zone_files zones,
                                  struct rw_query **ret_query, struct rw_err *ret_err);
