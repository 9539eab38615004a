/*
 * Changes that give a broker's log a new handle. Nobody else may use the log meanwhile. After an
 * error *log is the old handle, and may have gone offline.
 *
 * A replica that is copied anew keeps its *former copy* in a directory *-stray until the new one is
 * whole. Another replica may need batches that only the former copy has.
 */
#pragma once

#include "log/log.h"
#include "log/format/ranges.h"

struct rw_splice;

/* [R] A read has found that a segment's file was removed. rw_log_mend() records that as damage. */
bool rw_log_has_lost_segment(const struct rw_log *log);
/* Installs the splice, which may be NULL, and reads again what was read past damage. */
RW_MUST int rw_log_mend(struct rw_log **log, const struct rw_splice *splice);

/* rw_log_reset(), but the log becomes the former copy, unless there is one already. */
RW_MUST int rw_log_reset_aside(struct rw_log **log, int64_t offset);
/* rw_log_reset(), but the log is renamed to a directory *-stray that only an operator deletes. */
RW_MUST int rw_log_reset_to_stray(struct rw_log **log, int64_t offset);
bool rw_log_has_former(const struct rw_env *env, const char *dir, struct rw_uuid topic_id);
/* [R] As rw_log_read_unchecked(), and gives that copy's rw_log_dropped_below(). RW_E_NOT_FOUND:
 * there is no former copy. */
RW_MUST int rw_log_read_former(struct rw_log *log, int64_t offset, size_t max_bytes,
                               struct rw_log_range *ret_range, int64_t *ret_dropped_below);
/* Deletes it, or only renames it if it may be the last copy of some records: it has followed no
 * leader since `unclean_epoch`, or has offsets in `not_copied`. */
RW_MUST int rw_log_remove_former(const struct rw_env *env, const char *dir, struct rw_uuid topic_id,
                                 int32_t unclean_epoch, struct rw_range not_copied);
