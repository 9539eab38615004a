/*
 * Fills damage with batches that do not fit into its bytes. They go into a new file: with the rest
 * of the segment around them, or alone if they continue its end. One rename commits that file and
 * its batch index, so a crash leaves the old segment or the new one. A damaged tail is truncated
 * before that rename, so after a crash its replacement may have to be fetched again. [R], [W]:
 * log.h.
 */
#pragma once

#include "log/format/entry.h"
#include "log/repair/scrub.h"

struct rw_splice {
    struct rw_segment *segment; /* held; sealed */
    uint64_t from, to;          /* its damaged bytes */
    struct rw_range damage;
    int64_t next; /* the offset that is to be added next */
    bool is_tail; /* no intact batch follows in the segment */
    bool is_full;
    bool allows_gaps, has_gaps;
    bool loses_records; /* the damaged bytes are kept */
    struct rw_file *file;
    uint64_t size;
    struct rw_buf entries; /* of the file */
    struct rw_entry last;  /* of them */
    char *path;
};

/* [W] For the damage before which the scrub stands. Rolls the log if that lies in its last segment.
 */
RW_MUST int rw_splice_begin(struct rw_log *log, const struct rw_scrub *s,
                            struct rw_splice **ret_splice);
/* [R] Takes those that lie in the damage. RW_E_RANGE: they do not go on at `next`. */
RW_MUST int rw_splice_add(struct rw_log *log, struct rw_splice *splice, struct rw_slice batches);
/* It may be finished: more is not needed, or can be added by a later one. */
static inline bool rw_splice_is_usable(const struct rw_splice *splice)
{
    return splice->next == splice->damage.below ||
           (splice->is_tail && splice->next > splice->damage.from);
}
/* [R] Completes and syncs the file. */
RW_MUST int rw_splice_finish(struct rw_log *log, struct rw_splice *splice);
/* [W] For a log that nobody reads meanwhile, and that is opened again next. RW_E_AGAIN: the segment
 * has left it. */
RW_MUST int rw_splice_install(struct rw_log *log, const struct rw_splice *splice);
/* Removes the file unless it was installed. splice may be NULL. */
void rw_splice_free(struct rw_splice *splice);
