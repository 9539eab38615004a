/*
 * Damage is a set of offset ranges. Recovery and scrub.h add to it, and scrub.h takes out what it
 * finds intact again. The records before and behind a range stay readable. [R], [W]: log.h.
 */
#pragma once

#include "log/log.h"
#include "log/format/ranges.h"

/* [R] A range below the log start is of first segments that are missing. */
void rw_log_damage(struct rw_log *log, struct rw_ranges *ret_damage);
/* [R] */
bool rw_log_is_damaged(struct rw_log *log);
/* [R] Nobody is to look for these offsets any more. */
void rw_log_forget_damage(struct rw_log *log, struct rw_range range);
/* [R] Makes the set durable. */
RW_MUST int rw_log_store_damage(struct rw_log *log);

/* [R] What it knows of producers and transactions was read past damage, and may be wrong. Each open
 * reads that again. */
bool rw_log_has_unread_producers(struct rw_log *log);
/* [R] Whether rw_log_aborted() is reliable for the batches from `offset` on. A batch's outcome
 * depends only on its producer's next marker, so it is reliable after the last skipped batch.
 * An unreliable outcome must not be stored in a place that the next open does not rebuild. */
bool rw_log_knows_aborted_from(struct rw_log *log, int64_t offset);

/* [R] From here on no tombstone or marker has expired in this copy, or in one that it was copied
 * from. Only there can it be mixed with a copy that has compacted differently. */
int64_t rw_log_dropped_below(struct rw_log *log);

/* [R] A replica whose batches may all be intact, but which only a new copy can mend: it may lack
 * tombstones, or nothing confirms its leader epochs. This lasts until it begins anew. */
bool rw_log_must_be_copied(struct rw_log *log);
/* [R] Durably. */
RW_MUST int rw_log_demand_copy(struct rw_log *log);
/* [R] Since the open began, a break was adopted without anything to confirm its header. */
bool rw_log_has_adopted(const struct rw_log *log);
/* No leader can check such a log for divergence, so it has to be copied again. */
bool rw_log_has_lost_epochs(struct rw_log *log);

/* [R] This replica has lost synced records. The flag is set if the log ends below its synced
 * mark, or adopts a break. Appends do not clear it, because more may be lost than the mark shows.
 */
bool rw_log_was_short(struct rw_log *log);
/* [R] The next flush stores the flag. */
void rw_log_set_short(struct rw_log *log, bool was_short);
/* [R] The synced mark, if it made this open set the flag; otherwise INT64_MAX. */
int64_t rw_log_missing_below(const struct rw_log *log);

/* [R] The base offset that the first segment should have; INT64_MAX: unknown. */
int64_t rw_log_expected_first(struct rw_log *log);
