/*
 * From a record's bytes into the image: decides whether it is applied, kept for Apache Kafka, or of
 * no account, and holds back what belongs to a transaction until it is known to count.
 */
#pragma once

#include "meta/image.h"
#include "meta/records.h"

/* The type and version of a record. RW_E_SHORT, RW_E_CORRUPT. */
RW_MUST int rw_meta_peek(struct rw_slice value, struct rw_meta_foreign *ret);
/* Takes in one record of the metadata log. RW_E_UNSUPPORTED: it matters, and a later version of
 * Kafka wrote it in a way that is not known here; meta->foreign names it. Otherwise RW_E_NOMEM,
 * RW_E_CORRUPT, RW_E_SHORT. After an error the image is not to be used any more. delta may be
 * NULL. */
RW_MUST int rw_meta_replay(struct rw_meta *meta, struct rw_slice value, struct rw_arena *arena,
                           struct rw_meta_delta *delta);
/* The same for whole batches of the log or of a snapshot. Checksums are the caller's matter. */
RW_MUST int rw_meta_replay_batches(struct rw_meta *meta, struct rw_slice bytes,
                                   struct rw_meta_delta *delta);
/* Words for the operator after one of the two has failed. Returns the code. */
int rw_meta_replay_explain(const struct rw_meta *meta, int code, struct rw_err *ret_err);
