/* Counts and statistics by time bucket and field values. Pure. */
#pragma once

#include "base/map.h"
#include "search/query.h"
#include "search/result.h"
#include "search/run/sketch.h"

struct rw_total {
    struct rw_total *next;
    struct rw_slice key;
    uint64_t records, bytes;
    struct rw_sketch sketches[]; /* one for each statistic of a field */
};

struct rw_totals {
    const struct rw_query *query;
    int code; /* the first error: RW_E_TOO_BIG, RW_E_NOMEM, RW_E_CORRUPT */
    uint64_t records;
    struct rw_arena arena; /* of its groups and their sketches */
    /* The rest is private. */
    uint64_t seed;
    size_t n_sketches;
    struct rw_map map;
    struct rw_total *first, *recent;
    struct rw_buf key;
};

void rw_totals_init(struct rw_totals *t, const struct rw_query *q, size_t memory_max,
                    uint64_t seed);
void rw_totals_deinit(struct rw_totals *t);
void rw_totals_clear(struct rw_totals *t);
size_t rw_totals_bytes(const struct rw_totals *t);
/* r stands for so many records with so many bytes. */
void rw_totals_add(struct rw_totals *t, struct rw_search_record *r, uint64_t records,
                   uint64_t bytes);
/* The group of a time and a value for each of `by`, for who counts into it and into `records` by
 * itself. Valid until t is cleared. NULL after an error. */
struct rw_total *rw_totals_find(struct rw_totals *t, int64_t ms, const struct rw_str *values);
void rw_totals_pack(const struct rw_totals *t, struct rw_buf *out);
void rw_totals_merge(struct rw_totals *t, struct rw_slice packed);

/* RW_E_INVAL: the query is sorted by a column that it does not have. */
RW_MUST int rw_totals_check(const struct rw_query *q, struct rw_err *ret_err);
/* Sorted and limited; they lie in t. now_ms ends an open time range for rates. */
RW_MUST int rw_totals_finish(struct rw_totals *t, int64_t now_ms,
                             struct rw_search_group **ret_groups, size_t *ret_n);
