/* Building the index of a log, one stripe at a time. Blocks. Builders of one log may run at
 * the same time if they begin at different offsets. */
#pragma once

#include "search/index/stripe.h"

struct rw_build_args {
    size_t granule_bytes; /* of decompressed records */
    size_t stripe_bytes;
    size_t memory_bytes; /* a stripe ends early when its terms take so much; columns add a third */
    /* After each granule, with the bytes that were read from the log; it may sleep. False: give up
     * with RW_E_CANCELED. May be NULL. */
    bool (*pace)(void *arg, size_t bytes);
    void *arg;
    void (*give_way)(void); /* called between small steps; may be NULL */
    /* Where a build leaves its memory for the next one, which spares the page faults; may be NULL.
     * Builders may share it. */
    _Atomic(struct rw_terms *) *spare;
    bool is_cold;                /* no bitmaps of levels, which would be most of an object's head */
    _Atomic size_t *terms_gauge; /* is told what terms and columns take; may be NULL */
};

/* Writes a stripe that begins at `from` and ends at `to`, a batch's end, or when it is full. */
RW_MUST int rw_stripe_build(const struct rw_search_source *source, const struct rw_build_args *args,
                            int64_t from, int64_t to);
void rw_stripe_free_spare(_Atomic(struct rw_terms *) *spare);

/* ---- its steps, for who cuts the granules itself (of_object.c) ---- */

struct rw_stripe_builder;

/* Source and args must outlive it. NULL: no memory. */
struct rw_stripe_builder *rw_stripe_builder_new(const struct rw_search_source *source,
                                                const struct rw_build_args *args, int64_t from,
                                                uint64_t seed);
void rw_stripe_builder_free(struct rw_stripe_builder *b); /* NULL is fine */
void rw_stripe_begin_granule(struct rw_stripe_builder *b, struct rw_batches *reader);
/* Those of the batch, or the part of one, that the reader is at. */
RW_MUST int rw_stripe_add_records(struct rw_stripe_builder *b, struct rw_batches *reader);
void rw_stripe_end_granule(struct rw_stripe_builder *b, const struct rw_batches *reader,
                           int64_t to);
bool rw_stripe_is_full(const struct rw_stripe_builder *b);
/* Appends all of the stripe but its last section, which the caller then owns. */
RW_MUST int rw_stripe_finish(struct rw_stripe_builder *b, struct rw_buf *front,
                             struct rw_buf *ret_blocks);
