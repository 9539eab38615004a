/*
 * The bytes of cold objects that one task has, and those that it wants. A task never waits for the
 * store on its thread. What lacks bytes notes a range and returns RW_E_AGAIN; the broker gets the
 * wanted ranges, all at once, and executes the task again, which goes on where it was.
 *
 * A range that could not be had is an error only once it is needed, so ranges may be wanted on a
 * guess. That error is RW_E_AGAIN too, with `err` set: it must not be taken for damage that a
 * search can step over.
 */
#pragma once

#include "cold/block.h"
#include "cold/rows.h"
#include "search/batches.h"

/* What a partition had in the bucket when a job began. The log may drop more segments meanwhile. */
struct rw_cold_view {
    const struct rw_cold_rows *rows; /* may be NULL */
    int64_t start, local_start;
};

enum rw_range_kind { RW_RANGE_HEAD, RW_RANGE_TERMS, RW_RANGE_BLOCKS };

struct rw_fetched_range {
    struct rw_cold_name name;
    uint64_t at;
    size_t n;
    bool is_wanted;      /* whoever gets it clears this, and sets one of the next two */
    struct rw_buf bytes; /* n of them */
    struct rw_err err;
    /* The rest is private. */
    bool was_used, is_kept;
    enum rw_range_kind kind;
    struct rw_cold_head head; /* once it was used */
};

/* Zero-initialise. */
struct rw_fetched {
    const struct rw_cold_view *view; /* while a job runs */
    bool keeps_blocks;               /* in the search's cache too */
    bool is_waiting;                 /* for the wanted ranges, or only for a newer view */
    struct rw_err err;
    struct rw_fetched_range *ranges;
    size_t n;
    /* The rest is private. */
    size_t cap;
    struct rw_cold_unpacker *unpacker;
    struct rw_buf batches; /* of the block that was unpacked last */
    struct rw_source_key batches_key;
};

void rw_fetched_deinit(struct rw_fetched *f);
/* Forgets the ranges of one object; NULL: of all. */
void rw_fetched_drop(struct rw_fetched *f, const struct rw_cold_name *name);
void rw_fetched_drop_used_blocks(struct rw_fetched *f);
/* Of all its ranges. */
size_t rw_fetched_bytes(const struct rw_fetched *f);
/* False: it has or wants enough for a guess not to add more. */
bool rw_fetched_has_room(const struct rw_fetched *f);

/* All below are for a source with `fetched`. Each returns RW_OK, RW_E_AGAIN or RW_E_NOMEM. */

/* The row of an offset from the view's start up to the log's own. */
RW_MUST int rw_fetched_row(const struct rw_search_source *source, int64_t offset,
                           const struct rw_cold_row **ret_row);
/* Valid until its object is dropped. */
RW_MUST int rw_fetched_head(const struct rw_search_source *source, const struct rw_cold_object *o,
                            struct rw_cold_head *ret_head);

/* Positions among an object's terms. */
struct rw_terms_range {
    size_t from, to;
};

/* Copies terms, unchecked. If they have to be got, then together with all that is `near`. */
RW_MUST int rw_fetched_terms(const struct rw_search_source *source, const struct rw_cold_object *o,
                             struct rw_terms_range needed, struct rw_terms_range near,
                             size_t terms_size, void *ret_bytes);
/* On a guess: the blocks of these offsets, as far as there is room. */
void rw_fetched_want_blocks(const struct rw_search_source *source, int64_t from, int64_t to);
/*
 * Appends the batches that end above `from` and begin below `to` in the first block that may have
 * any, and the aborted transactions that overlap them. *ret_end: where the next block begins.
 */
RW_MUST int rw_fetched_batches(const struct rw_search_source *source, int64_t from, int64_t to,
                               struct rw_buf *out, struct rw_txn_index *aborted, int64_t *ret_end);
