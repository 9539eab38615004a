/* What read/ offers to the layers above. Any thread may call. */
#pragma once

#include "log/state/state.h"

/* ---- read.c ---- */

/* Greatest entry of one of the segment's indexes whose field is <= value: 1. 0: there is
 * none. Negative: the index can not be read. */
int rw_log_hint(struct rw_log *log, const struct rw_index *x, struct rw_index_field field,
                int64_t value, uint8_t *ret_entry);
/* Position of the first batch in s that ends at or after `offset`. *ret_at == size: none.
 * `below`: where the next segment starts, or the log ends. The caller holds a reference. */
struct rw_locate {
    uint64_t at;
    struct rw_batch batch; /* valid when at < size */
};
RW_MUST int rw_log_locate(struct rw_log *log, struct rw_segment *s, uint64_t size, int64_t below,
                          int64_t offset, struct rw_locate *ret_locate);
/* A scan of the segment from `at` on that holds the batches against their entries. */
void rw_log_scan(struct rw_log *log, struct rw_segment *s, uint64_t at, uint64_t size,
                 int64_t below, void *room, size_t chunk, struct rw_scan *ret_scan);

/* ---- read_check.c ---- */

/* Ends the range before a damaged batch. RW_E_CORRUPT: nothing is left of it. `size`
 * and `below` are the segment's. */
RW_MUST int rw_log_check_range(struct rw_log *log, struct rw_segment *s, uint64_t size,
                               int64_t below, struct rw_log_range *range);
/* The same without the CRCs. */
RW_MUST int rw_log_check_headers(struct rw_log *log, struct rw_segment *s, uint64_t size,
                                 int64_t below, struct rw_log_range *range);
/* How many of these bytes that would read. */
uint64_t rw_log_unchecked_bytes(struct rw_log *log, struct rw_segment *s, uint64_t from,
                                uint64_t to);
void rw_log_forget_checked(struct rw_log *log, struct rw_segment *s, uint64_t from, uint64_t to);

/* ---- adopt.c ---- */

/* Reads the whole segment, and writes the entries that it lacks. `only_old`: unless it has
 * been adopted before. On a full disk it does nothing. Any thread. */
RW_MUST int rw_log_adopt(struct rw_log *log, struct rw_segment *s, bool only_old);

/* ---- index_repair.c ---- */

/* Makes the indexes of an open segment again from its batches, and says so. Nothing
 * happens while somebody else does, nor in a log that is read-only. Any thread; others read on
 * meanwhile. */
void rw_log_repair_indexes(struct rw_log *log, struct rw_segment *s);
