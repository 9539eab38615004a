/*
 * Reads a log piece by piece to find damage before a reader does, and overwrites damage with the
 * batches that its entries name. It keeps the set of damage.h true for what it has read.
 * [R] as in log.h; not beside a truncation.
 */
#pragma once

#include "base/buf.h"
#include "log/log.h"
#include "log/format/ranges.h"

struct rw_segment;

/* Set `offset` to where it is to begin; the rest starts as zeros. */
struct rw_scrub {
    int64_t offset;             /* everything below has been read */
    struct rw_segment *segment; /* held; NULL: the one with `offset` is next */
    uint64_t at;                /* behind the last intact batch */
    uint64_t bytes_read;
    /* After RW_E_CORRUPT: these bytes from `at` on should hold the offsets up to damage_below. */
    uint64_t damage_bytes;
    int64_t damage_below;
};

/* [R] Moves it to the batch that has `offset`, or to an earlier one. */
void rw_scrub_seek(struct rw_log *log, struct rw_scrub *s, int64_t offset);
/* [R] Reads about `bytes`. 1: there is more below `below`. 0: done. RW_E_CORRUPT: it stands before
 * damage, and finds it again unless that is patched or skipped. */
RW_MUST int rw_scrub_step(struct rw_log *log, struct rw_scrub *s, int64_t below, uint64_t bytes);
/* The leader epoch that the log has noted for that offset. */
int32_t rw_scrub_epoch_at(struct rw_log *log, int64_t offset);
/* [R] The first of another replica's batches, as far as they are known to be this log's: they have
 * the leader epoch that it has at their offsets, or lie below what both know to be committed. */
struct rw_slice rw_scrub_vouched(struct rw_log *log, const struct rw_scrub *s,
                                 struct rw_slice batches, int64_t committed);
/* [R] Whether the first damaged header, or the one behind the damage, is that of another batch than
 * these have there. Epochs do not tell that after a disk was put back in time. */
bool rw_scrub_contradicts(struct rw_log *log, const struct rw_scrub *s, struct rw_slice batches);
/* [R] Durably overwrites the damage, or its beginning, with those batches that equal its entries.
 * RW_E_RANGE: the first entry is lost, or matches none of them; nothing is written. */
RW_MUST int rw_scrub_patch(struct rw_log *log, const struct rw_scrub *s, struct rw_slice batches);
/* [R] The same for one batch of the journal, anywhere in the log. */
RW_MUST int rw_scrub_restore(struct rw_log *log, struct rw_slice batch);
void rw_scrub_skip_damage(struct rw_scrub *s);
/* Lets go of the segment; also after the log was closed. */
void rw_scrub_deinit(struct rw_scrub *s);
