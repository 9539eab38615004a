/* What the service and the partitions tell the search engine. */
#pragma once

#include "broker/partition/store.h"

struct rw_meta_delta;
struct rw_schema_finder;
struct rw_search_engine;
struct rw_terms;

/* NULL: no memory. */
struct rw_search_engine *rw_search_engine_new(struct rw_broker *b);
void rw_search_engine_free(struct rw_search_engine *e); /* NULL is fine */
/* On each shard, first: ends searches and indexing. */
void rw_search_engine_stop(struct rw_shard *s);
/* On each shard, last: drained() follows when no message or job of a search is under way. */
void rw_search_engine_drain(struct rw_shard *s, void (*drained)(struct rw_shard *s));
void rw_search_metadata_changed(struct rw_shard *s, const struct rw_meta_delta *delta);
void rw_search_engine_measure(struct rw_shard *s, struct rw_metrics *sum);

/* For struct rw_pack_log_args. */
const struct rw_schema_finder *rw_search_schemas(const struct rw_shard *s);
/* For struct rw_build_args. */
_Atomic(struct rw_terms *) *rw_indexer_spare(const struct rw_shard *s);

extern const struct rw_partition_listener rw_indexer_listener;
