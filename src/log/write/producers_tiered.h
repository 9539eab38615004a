/* Producer snapshots that stand in for batches which have left the disk. [W]: log.h. */
#pragma once

#include "base/buf.h"
#include "log/log.h"

struct rw_producers;

/* [W] Whether producer state at `offset` can stand in for the batches below it. It cannot
 * if the replay skipped one of them as corrupt, even if that batch has been repaired since. */
bool rw_log_knows_producers_at(const struct rw_log *log, int64_t offset);
/* Replaces `ps` by the snapshot at `offset`. After a failure it is empty. */
RW_MUST int rw_log_read_snapshot(const struct rw_log *log, int64_t offset, struct rw_producers *ps);
/* [W] Before the segments below the i-th are dropped: stores what they tell of producers.
 * False: that has failed, and a producer may yet repeat one of their batches. */
bool rw_log_keep_producers(struct rw_log *log, size_t i, int64_t now_ms);
/* [W] Where a new replica can begin: at the segment that has `offset`, or the log start. A snapshot
 * of the producers there is added to `snapshot`, unless it would lack a corrupt batch or producers
 * that the log awaits. RW_E_NOMEM. */
RW_MUST int rw_log_find_beginning(struct rw_log *log, int64_t offset, struct rw_buf *snapshot,
                                  int64_t *ret_offset);

/*
 * Only snapshots tell of the batches that have left the disk. If none was intact, a retry of such a
 * batch would be stored again. All [W].
 */
bool rw_log_has_lost_producers(const struct rw_log *log);
/* While such a log waits, batches that may be such retries get RW_E_TIMEOUT, and what it
 * knows of producers is neither stored nor handed on. */
void rw_log_await_producers(struct rw_log *log, bool awaits);
/* `earlier`: as the batches before the first segment leave them. RW_E_NOMEM. */
RW_MUST int rw_log_take_producers(struct rw_log *log, const struct rw_producers *earlier);
