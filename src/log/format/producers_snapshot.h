/* Producer snapshots that stand in for batches which have left the disk. See producers.h. */
#pragma once

#include "log/format/producers.h"

struct rw_log;

/* rw_producers_snapshot_encode(), with an entry for each batch of a producer. */
void rw_producers_snapshot_encode_all(const struct rw_producers *ps, struct rw_buf *out);

/* tiered.c. [W] Whether producer state at `offset` can stand in for the batches below it. It cannot
 * if the replay skipped one of them as corrupt, even if that batch has been repaired since. */
bool rw_log_knows_producers_at(const struct rw_log *log, int64_t offset);
/* tiered.c. Replaces `ps` by the snapshot at `offset`. After a failure it is empty. */
RW_MUST int rw_log_read_snapshot(const struct rw_log *log, int64_t offset, struct rw_producers *ps);
/* tiered.c. [W] Before the segments below the i-th are dropped: stores what they tell of producers.
 * False: that has failed, and a producer may yet repeat one of their batches. */
bool rw_log_keep_producers(struct rw_log *log, size_t i, int64_t now_ms);
