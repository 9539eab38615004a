/*
 * Synced records that are missing from a standalone log, which has no manifest to list them.
 *
 * Compaction and truncation leave gaps too, even at the end. A gap is a proven loss only if the log
 * is marked contiguous, or has shrunk since its clean close. A writer removes both marks, so it
 * first pads the segment before the gap with zeros. From then on the loss is a corrupt batch.
 */
#pragma once

#include "log/log.h"

/* The library's mark of a clean close. */
#define RW_CLOSE_MARK_NAME ".rollway-clean"

struct rw_close_mark {
    int64_t end;
    uint64_t bytes; /* of all segments */
};

/* RW_E_NOT_FOUND, RW_E_CORRUPT, or a failed read. */
RW_MUST int rw_close_mark_load(const struct rw_env *env, const char *dir,
                               struct rw_close_mark *ret_mark);

/* For a log whose batches end below `synced`. 1: the rest is lost. 0: nothing proves that. */
RW_MUST int rw_log_is_end_lost(struct rw_log *log, int64_t synced, bool is_contiguous);
/* [W] While opening: pads each segment that is followed by a loss, if the log's end is lost or
 * corrupt. Otherwise the contiguous mark stays, and so does the proof. */
RW_MUST int rw_log_preserve_losses(struct rw_log *log, int64_t synced, bool is_contiguous);
/* [W] Notes the gaps between the segments of a contiguous log as damage. */
RW_MUST int rw_log_note_losses(struct rw_log *log);
