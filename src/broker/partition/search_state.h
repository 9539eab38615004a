/* What search keeps in each partition. */
#pragma once

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

/* Its shard's. All zero: nothing is known yet. */
struct rw_partition_search {
    atomic_bool is_retired;  /* an index job gives up */
    bool is_left_behind;     /* it went to rest with records that wait for their index */
    bool is_logs;            /* by its first records ... */
    int64_t judged_end;      /* ... when it ended here; 0: they were not looked at */
    uint64_t judged_schemas; /* the registry's generation then; 0: none of them named a schema */
    bool is_surveyed;        /* the next three are what the directory had lately */
    int64_t tail, holes;
    uint64_t index_bytes;
    int64_t seen_end, grew_us; /* when the indexer saw it grow last */
    int64_t visited_us, built_us, retry_us;
    int64_t searched_end;         /* where it ended at the last search with a time range */
    int64_t dated_end, latest_ms; /* no record below that offset is later */
};
