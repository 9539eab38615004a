/*
 * What the node remembers of lines whose pieces come in several requests (ingest/cuts.h). The next
 * piece may come by another connection, so all shards share it. A write works on a copy.
 */
#pragma once

#include "broker/shard.h"
#include "ingest/cuts.h"

/* NULL: no memory. */
struct rw_cut_lines *rw_cut_lines_new(struct rw_sync *sync);
void rw_cut_lines_free(struct rw_cut_lines *l); /* l may be NULL */

/* For rw_free(). NULL: no memory. */
struct rw_ingest_cuts *rw_cut_lines_copy(struct rw_cut_lines *l);
void rw_cut_lines_merge(struct rw_cut_lines *l, const struct rw_ingest_cuts *copy);
