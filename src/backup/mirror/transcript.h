/*
 * Turns what was fetched from a partition of the source into the batches of its copy, and has every
 * reason to stop that. Pure.
 *
 * After any interruption, the source is read again from the copy's last record on:
 *
 *   offset   7   8        | 9       the copy ends at 9
 *   copy     a            |
 *   source   a   marker   | b       goes on
 *   source   x   y        | z       was truncated, and has got other records since
 */
#pragma once

#include "backup/restore/batcher.h"
#include "batch/fetch_cursor.h"

enum rw_mirror_stop {
    RW_MIRROR_GOES_ON,
    RW_MIRROR_TRUNCATED,
    RW_MIRROR_DIVERGED,
    RW_MIRROR_UNVERIFIABLE,
    RW_MIRROR_OVERTAKEN,
    RW_MIRROR_MISSED_TOMBSTONES,
    RW_MIRROR_OLD_FORMAT,
    RW_MIRROR_DAMAGED
};

const char *rw_mirror_stop_text(enum rw_mirror_stop stop);

/* The copy may have records that the source has lost. */
static inline bool rw_mirror_stop_is_divergence(enum rw_mirror_stop stop)
{
    return stop == RW_MIRROR_TRUNCATED || stop == RW_MIRROR_DIVERGED;
}

struct rw_last_record {
    int64_t offset; /* -1: there is none */
    int64_t timestamp;
    uint32_t crc;
};

struct rw_mirror_rules {
    bool is_compacted;
    bool has_masks;       /* the copy has, so its values may differ */
    int64_t tombstone_ms; /* the source's delete.retention.ms */
    int64_t safe_ms;      /* as RW_MIRROR_CURRENT_KEY */
    bool keeps_start;     /* its cleanup.policy lacks "delete", so the copy cannot be trimmed */
    bool has_diverged;    /* earlier, so it continues only if the source shows its last record */
};

struct rw_transcript {
    struct rw_mirror_rules rules;
    struct rw_last_record last; /* of the copy, until the source has shown it too */
    int64_t at;                 /* the source's next offset */
    int64_t end;                /* the copy's, with all that the batcher has handed on */
    int64_t began_empty_ms;     /* while the first copy is under way; else 0 */
    bool may_be_truncated;      /* the source, since it last matched the copy */
    enum rw_mirror_stop stop;
};

/* Set `rules`, `last`, `end` and `may_be_truncated` first. The offsets are the source's. If it has
 * deleted offsets that the copy lacks, `at` is then beyond `end`. */
void rw_transcript_resume(struct rw_transcript *t, int64_t start, int64_t end, int64_t now_ms);

/* The source has shown that the copy is its beginning. */
static inline bool rw_transcript_agrees(const struct rw_transcript *t)
{
    return t->at >= t->end && t->last.offset < 0;
}

struct rw_transcriber {
    struct rw_batcher batcher;
    struct rw_records records;
    int64_t now_ms;
};

/* The answer to a Fetch at t->at. The source has no other batch below `next`.
 * All that comes before a reason to stop is copied. Fails as the batcher does. */
RW_MUST int rw_transcript_add(struct rw_transcript *t, struct rw_transcriber *by,
                              struct rw_fetch_cursor batches, int64_t next,
                              int64_t last_stable_offset);
