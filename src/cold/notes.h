/*
 * What the empty notes in a partition's folder say (docs/formats/cold.md). Pure; listings are
 * sorted.
 *
 * A claim tells a cluster that another has taken its objects over. A start tells records that were
 * deleted from records that are missing. Both are in the listing that precedes every removal, so to
 * obey them costs no request.
 */
#pragma once

#include "cold/survey.h"

/* NULL: nobody has claimed that topic's folder. */
const struct rw_cold_name *rw_cold_latest_claim(const struct rw_cold_listing *l,
                                                struct rw_uuid topic_id);
/* Whether a cluster that took over at this time, or never (0), has to leave the folder alone. */
bool rw_cold_is_claimed_by_other(const struct rw_cold_listing *l, struct rw_uuid topic_id,
                                 int64_t taken_over_ms);
/* The offsets below it were deleted on purpose. */
int64_t rw_cold_deleted_below(const struct rw_cold_listing *l);
/* The same, as far as that is sure to hold for the records that the topic's objects still have. */
int64_t rw_cold_certain_start(const struct rw_cold_listing *l, struct rw_uuid topic_id);
/* The same for an empty log, which begins with its own objects or those of its sources. */
int64_t rw_cold_restored_start(const struct rw_cold_listing *l, const struct rw_cold_surveyor *s);

/* Adds the notes that the surveyor has to put before it removes anything to `due`, and those that
 * it may remove afterwards to `garbage`. RW_E_NOMEM. */
RW_MUST int rw_cold_notes_plan(const struct rw_cold_listing *l, const struct rw_cold_surveyor *s,
                               int32_t partition, int64_t taken_over_ms,
                               struct rw_cold_listing *due, struct rw_cold_listing *garbage);
