/* Iterates over the batches that a Fetch response has for one partition. Pure. */
#pragma once

#include "batch/batch.h"

/* Without a list of aborted transactions (read_uncommitted), all data counts as committed. */
enum rw_fetched_kind { RW_FETCHED_COMMITTED, RW_FETCHED_ABORTED, RW_FETCHED_CONTROL };

struct rw_fetched_batch {
    struct rw_batch header;
    struct rw_slice bytes; /* the whole batch, inside the response */
    enum rw_fetched_kind kind;
};

/* It has the layout of the response's entries, so that their array is used in place. */
struct __attribute__((may_alias)) rw_fetch_aborted {
    int64_t producer_id, first_offset;
};

struct rw_fetch_cursor {
    struct rw_slice left;
    struct rw_fetch_aborted *aborted; /* an entry is overwritten when its marker is passed */
    int32_t n_aborted;
    bool skips_crcs;
};

/* Returns 1, or 0 at the end; a truncated last batch is ignored. RW_E_CORRUPT, or RW_E_UNSUPPORTED
 * for a message format older than Kafka 0.11: the cursor stays at that batch. */
RW_MUST int rw_fetch_cursor_next(struct rw_fetch_cursor *c, struct rw_fetched_batch *ret_batch);
/* The offset after the last complete batch, and at least `from`. It reads only the headers. */
int64_t rw_fetch_cursor_end(const struct rw_fetch_cursor *c, int64_t from);
