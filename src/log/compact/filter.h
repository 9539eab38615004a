/* Decides what stays of each batch. Batches come in the order of their offsets. No I/O. */
#pragma once

#include "base/map.h"
#include "log/compact/key_map.h"
#include "log/format/epochs.h"
#include "log/format/producers.h"
#include "log/format/txn_index.h"

/* Zero-initialise, then set the first group of fields. */
struct rw_compact_filter {
    struct rw_key_map map;
    struct rw_txn_index aborted;
    int64_t now_ms;
    int64_t seen_below;      /* every replica has what lies below */
    int64_t new_horizon_ms;  /* for batches that get one in this pass */
    int64_t next_horizon_ms; /* the earliest that something kept waits for; begins as INT64_MAX */

    int64_t dropped_below; /* behind the last tombstone or marker that has expired */

    struct rw_map producers;
    /* Ascending: the last offset that each live producer wrote, and the first of each epoch. */
    int64_t *headers;
    size_t headers_n, headers_at;
    struct rw_records records;
    struct rw_buf stays; /* a byte for each record of the current batch */
    struct rw_builder builder;
};

RW_MUST int rw_filter_set_headers(struct rw_compact_filter *f, const struct rw_producers *live,
                                  const struct rw_epochs *epochs);
void rw_filter_deinit(struct rw_compact_filter *f);

bool rw_filter_is_aborted(const struct rw_compact_filter *f, const struct rw_batch *b);
/* Data batches from `offset` on that end below the result are dropped whole. */
int64_t rw_filter_next_needed(struct rw_compact_filter *f, int64_t offset);
/* *ret_kept is `bytes` itself, a new batch that is valid until the next call, or empty.
 * `ends_group`: at least the header stays. */
RW_MUST int rw_filter_batch(struct rw_compact_filter *f, const struct rw_batch *b,
                            const uint8_t *bytes, bool ends_group, struct rw_slice *ret_kept);
