/*
 * Tells from the types of the records in the metadata log whether a request whose answer was lost
 * can have been carried out. A busy cluster always commits something, but seldom the very kind of
 * change that was asked for.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>
#include "base/slice.h"

enum { RW_META_WRITTEN_TYPES = 32 }; /* the last stands for all later ones */

struct rw_meta_written {
    int64_t below[RW_META_WRITTEN_TYPES]; /* by type: where the last such record ends */
};

/* One whole batch of the log. */
void rw_meta_written_note(struct rw_meta_written *w, struct rw_slice batch);
/* Records of any type may lie below this offset, as after a snapshot. */
void rw_meta_written_note_all(struct rw_meta_written *w, int64_t below);
/* Whether a record at `since` or later may be the work of a request with this API key. */
bool rw_meta_written_may_answer(const struct rw_meta_written *w, int16_t api_key, int64_t since);
