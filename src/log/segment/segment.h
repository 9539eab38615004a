/*
 * One segment: the .log file and its indexes. Counted references: the log holds one, every
 * reader that works on the files outside the mutex holds another; the last one closes the files, so
 * that retention may remove a segment under a reader. The files have descriptors only on demand
 * (file_cache.h).
 *
 * [L] fields are guarded by the log's mutex; [W] fields belong to the writer.
 */
#pragma once

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>
#include "batch/batch.h"
#include "env/env.h"
#include "log/segment/batch_index.h"
#include "log/format/checked.h"
#include "log/segment/file_cache.h"
#include "log/format/index.h"
#include "log/log.h"
#include "log/format/txn_index.h"

enum rw_adoption { RW_ADOPTION_POSSIBLE, RW_ADOPTION_RUNNING, RW_ADOPTION_FAILED };

struct rw_segment {
    const struct rw_env *env;
    atomic_uint refs;
    int64_t base;
    struct rw_file_cache *files;
    struct rw_file *file;
    struct rw_index offsets, times;
    struct rw_batch_index batches;
    enum rw_adoption adoption;    /* [L] */
    int64_t next_base;            /* [L] of the next segment, from the roll on; 0 before */
    bool is_whole;                /* [L] no record is missing between its last batch and that */
    uint64_t size;                /* [L] bytes of whole batches: what readers may see */
    uint64_t synced;              /* [L] bytes known to be on disk */
    bool sealed;                  /* [L] no longer appended to; its indexes are synced with it */
    int64_t max_timestamp;        /* [L] -1: none */
    int64_t max_timestamp_offset; /* [L] an offset in the batch that has it */
    bool times_trusted;      /* [L] and that is the index's word: not all batches were looked at */
    int64_t noted_timestamp; /* [W] of the newest entry of the time index; -1: none */
    int64_t first_timestamp; /* [W] of the first batch; -1: none */
    int64_t created_ms;      /* [W] */
    int64_t jitter_ms;       /* [W] this segment rolls that much earlier */
    uint64_t indexed_at;     /* [W] position of the batch of the last index entry */
    uint64_t reserved;       /* [W] disk space reserved up to here */
    uint64_t file_end;    /* [W] size of the file; from `size` on it holds zeros (zeros_ahead.c) */
    bool cut;             /* [W] zeros were cut off, and the file was perhaps not synced since */
    bool may_be_unsynced; /* while opening: a crash may have come between its roll and its flush */
    bool keep_tail;       /* [W] bytes after `size` are evidence of damage: never cut them off */
    int64_t delete_at;    /* [L] deleted: when the files may be unlinked */
    bool renamed;         /* [L] deleted: the files are called so, too */
    bool replaced;        /* [L] another segment of the log holds its offsets now */
    bool is_swap;      /* read-only: the file is N.log.swap, and the index files are not its own */
    int64_t found_end; /* where the open found its last batch to end */
    struct rw_checked checked; /* [L] */
    atomic_bool unsent;        /* see unsent.h */
    atomic_bool mending;       /* somebody makes the indexes again */

    struct rw_txn_index aborted; /* [L] transactions whose abort markers lie in this segment */
    bool aborted_unsaved;        /* [W] the .txnindex file is behind */
    bool has_txn_file;           /* an intact one was found when the segment was opened */
    int64_t aborted_lost_from;   /* entries may be missing from here on; INT64_MAX: none are */
};

/* [L] The closing entry of a sealed segment whose last entry is `last`. */
static inline struct rw_entry rw_segment_closing(const struct rw_segment *s,
                                                 const struct rw_entry *last)
{
    return rw_entry_closing(s->size, s->is_whole ? s->next_base : rw_entry_end_offset(last));
}

/* Creates the files, replacing leftovers of the same name. */
RW_MUST int rw_segment_create(const struct rw_log *log, int64_t base,
                              const struct rw_log_config *config, struct rw_segment **ret_segment);
/* The same in two steps: a file with reserved space under a temporary name, then its real name and
 * the indexes. A spare that is not used must be discarded. */
RW_MUST int rw_segment_create_spare(const struct rw_log *log, int64_t base,
                                    const struct rw_log_config *config, uint64_t reserve,
                                    struct rw_segment **ret_segment);
RW_MUST int rw_segment_use_spare(struct rw_segment *s, const char *dir,
                                 const struct rw_log_config *config);
void rw_segment_discard_spare(struct rw_segment *s, const char *dir);
/* The same as N.log.cleaned, with indexes as rw_segment_new_indexes_aside() makes them. */
RW_MUST int rw_segment_create_cleaned(const struct rw_log *log, int64_t base,
                                      const struct rw_log_config *config,
                                      struct rw_segment **ret_segment);
/* Opens N.log.swap, read-only. */
RW_MUST int rw_segment_open_swap(struct rw_log *log, int64_t base,
                                 const struct rw_log_config *config,
                                 struct rw_segment **ret_segment);
/* Opens the .log file; size = what the file has; `aborted` and `batches` are loaded. */
RW_MUST int rw_segment_open(struct rw_log *log, int64_t base, const struct rw_log_config *config,
                            bool read_only, struct rw_segment **ret_segment);
/* txn_files.c: reads the .txnindex file, if there is one. Damage sets aborted_lost_from. */
RW_MUST int rw_segment_load_aborted(struct rw_segment *s, const char *dir, bool read_only);
/* What has the name of the segment's .log file now. RW_E_NOT_FOUND: nothing. */
RW_MUST int rw_segment_stat(const struct rw_env *env, const char *dir, int64_t base,
                            struct rw_stat *ret_stat);
/* The same, of which only the file's id. `stage`: a suffix behind .log, or NULL. */
RW_MUST int rw_segment_file_id(const struct rw_env *env, const char *dir, int64_t base,
                               const char *stage, uint64_t *ret_id);
/* The largest timestamp of a segment; without one, when its file was last written. */
int64_t rw_log_newest_ms(struct rw_log *log, const struct rw_segment *s);
void rw_segment_ref(struct rw_segment *s);
/* s may be NULL. */
void rw_segment_unref(struct rw_segment *s);
/* The files of an active segment stay open. Each is active when it is created or opened. [W] */
RW_MUST int rw_segment_activate(struct rw_segment *s);
void rw_segment_deactivate(struct rw_segment *s);
/* Before its files lose their names. If anybody but the log holds it, the batches stay readable. */
void rw_segment_disown(struct rw_log *log, struct rw_segment *s);

/* Reads first_timestamp from the file unless it is known. [W] */
void rw_segment_load_first_timestamp(struct rw_segment *s);
/* Opens the index files and checks them by sampling against [0, size). False: at least one is
 * missing or wrong, none is attached. Sets max_timestamp. `end`: first offset after the segment;
 * INT64_MAX: it is the last one. */
bool rw_segment_load_indexes(struct rw_segment *s, bool read_only, int64_t end);
/* Attaches new, empty index files (old ones are unlinked: who reads them has them open). A file
 * that can not be created is done without. */
void rw_segment_new_indexes(struct rw_segment *s, const char *dir,
                            const struct rw_log_config *config);
/* The same under temporary names: for a segment whose indexes the next open takes on trust, because
 * it lies below the recovery point. A crash must find the old ones or whole new ones there. */
void rw_segment_new_indexes_aside(struct rw_segment *s, const char *dir,
                                  const struct rw_log_config *config);
/* Ends that: syncs them and gives them their names, which the caller makes durable; or removes them
 * (not whole), so that the next open tries again. */
RW_MUST int rw_segment_place_indexes(struct rw_segment *s, const char *dir, bool whole);
/* Notes a batch at position `at` in timestamps and, when due, in the indexes, whose tails must have
 * room. The caller holds the mutex when others can see the segment. */
void rw_segment_note(struct rw_segment *s, const struct rw_batch *batch, uint64_t at,
                     int64_t index_interval);
/* True when rw_segment_note() may need tails to be written first. */
static inline bool rw_segment_tails_full(const struct rw_segment *s)
{
    return s->offsets.tail_n == RW_INDEX_TAIL || s->times.tail_n == RW_INDEX_TAIL;
}
/* Adds the closing time entry, when there is room in the tail. The caller holds the mutex. */
void rw_segment_note_end(struct rw_segment *s);
/* Makes the indexes durable. Needed once the segment is no longer the last one: recovery looks at
 * the end of the last segment in any case, but takes the closing time entry of the others on trust,
 * and retention and look-ups by time decide by it. */
RW_MUST int rw_segment_sync_indexes(struct rw_segment *s);

/* One file of a segment, past the file cache. */
RW_MUST int rw_segment_open_file(const struct rw_env *env, const char *dir, int64_t base,
                                 const char *suffix, unsigned flags, struct rw_file **ret_file);
RW_MUST int rw_segment_load_file(const struct rw_env *env, const char *dir, int64_t base,
                                 const char *suffix, struct rw_buf *out);
/* One that is not there is fine. */
RW_MUST int rw_segment_remove_file(const struct rw_env *env, const char *dir, int64_t base,
                                   const char *suffix);
/* Renames the files of a segment to .deleted / unlinks those. */
RW_MUST int rw_segment_rename_deleted(const struct rw_env *env, const char *dir, int64_t base);
RW_MUST int rw_segment_unlink_deleted(const struct rw_env *env, const char *dir, int64_t base);
