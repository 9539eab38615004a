/* A query as bytes, for another broker. Pure. */
#pragma once

#include "search/pack.h"
#include "search/query.h"

/* Before it is planned, which changes it. Lack of memory is noted in `out`. */
void rw_query_pack(const struct rw_query *q, struct rw_buf *out);

/* The first part. Its text is a view. */
struct rw_query_origin rw_query_unpack_origin(struct rw_unpack *in);
/* The rest, over a query that was made from the origin. RW_E_INVAL, RW_E_NOMEM. */
RW_MUST int rw_query_unpack_members(struct rw_unpack *in, struct rw_query *q);
