/* What a search hands out. */
#pragma once

#include "batch/batch.h"

/* For its fields and level, give it to rw_search_record_set(). */
struct rw_search_row {
    struct rw_str topic;
    int32_t partition;
    struct rw_record raw;
    bool context;     /* a neighbour of a match */
    bool follows_gap; /* in the context of streams: the row before is not its neighbour */
};

/* So many numbers were within 2 % of the value. */
struct rw_search_bin {
    double value;
    uint64_t count;
};

struct rw_search_group {
    int64_t time_ms;                  /* where its bucket starts; 0 without a step */
    const struct rw_str *values;      /* one for each of the query's `by`; empty: no such field */
    uint64_t count, bytes;            /* records, and the bytes of their lines */
    const double *stats;              /* one for each of the query's; NaN: there was no number */
    const struct rw_str *digits;      /* likewise: a long whole number, with a NUL; or empty */
    const struct rw_search_bin *bins; /* of RW_STAT_HISTOGRAM */
    size_t n_bins;
};

enum { RW_SEARCH_COLUMNS_MAX = 32 }; /* fields that a query may read from columns */

/* It travels between brokers as an array, so new counters go at its end. */
struct rw_search_progress {
    uint64_t partitions;
    uint64_t records_total, records_done; /* offsets to go through, and those dealt with */
    uint64_t records_unindexed;
    uint64_t records_scanned, bytes_scanned; /* read from the log; bytes after decompression */
    uint64_t bytes_skipped;                  /* that the index made it needless to read */
    uint64_t matches;
    uint64_t stripes, stripes_outside, stripes_cached, stripes_damaged;
    uint64_t granules_read, granules_cached, granules_counted;
    uint64_t skipped_by_time, skipped_by_words, skipped_by_labels; /* granules */
    uint64_t work_us, elapsed_us;
    uint64_t records_held_back; /* offsets from the last stable one to the high watermark */
    uint64_t records_undecoded; /* they name a schema, but were searched as they are stored */
    uint64_t granules_from_columns, skipped_by_columns;
    /* By the query's fields (run/columns.h): granules that were scanned and lack that column. */
    uint64_t lacking_columns[RW_SEARCH_COLUMNS_MAX];
};
