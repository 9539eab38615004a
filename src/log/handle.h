/*
 * struct rw_log, shared by the files of this folder and by nobody else.
 *
 * Lock order: `mutex` comes before that of `files`, and is never held across a system call that may
 * wait. The flush token (`flushing`) is taken before it is needed without the mutex; who holds it
 * may sync, truncate or close.
 */
#pragma once

#include <stdatomic.h>
#include "base/buf.h"
#include "log/format/epochs.h"
#include "log/format/manifest.h"
#include "log/format/resume_file.h"
#include "log/log.h"
#include "log/segment/segment.h"

struct rw_log_compacted {
    int64_t clean_offset;
    int64_t due_ms; /* a pass is needed then even without new records; INT64_MAX: never */
};

struct rw_manifest_file {
    uint64_t sequence; /* of the newest slot */
    bool is_kept, exists, is_dirty, is_busy;
};

struct rw_resume {
    struct rw_resume_point noted; /* its base and position stay when it has been stored */
    size_t file_bytes;            /* of the last one */
    bool has_file;
};

enum rw_cuts { RW_CUTS_NONE, RW_CUTS_KEPT, RW_CUTS_GIVEN_UP };

struct rw_log {
    const struct rw_env *env;
    char *dir;
    char *topic_name;
    struct rw_uuid topic_id;
    bool read_only;
    bool is_served;     /* by a broker */
    bool is_standalone; /* see verdict.h */
    bool resumes;
    bool has_recalled_all;          /* also the batches of producers that seemed silent */
    _Atomic bool is_recall_blocked; /* that search met corruption, and none was repaired since */
    bool has_lost_producers, awaits_producers; /* see tiered.h */
    atomic_bool has_adopted;                   /* see damage.h */
    bool had_entries;                          /* the open has found current batch indexes */
    bool ignores_entries;                      /* read-only: they are outdated */
    int64_t old_epochs_below; /* an earlier release's manifest has verified those of the cache */
    bool is_manifest_due;     /* a flush must store it even if all records are durable */
    int64_t missing_below;    /* see rw_log_missing_below() */
    atomic_bool is_replica;
    bool no_cut;            /* while opening */
    bool is_new;            /* while opening: it made the directory, and syncs it once at its end */
    uint64_t cut_bytes;     /* that opening removed */
    atomic_bool contiguous; /* no gaps between offsets: the mark is there. The writer's to set */
    /* See cut_file.h. */
    _Atomic enum rw_cuts cuts;
    bool is_metadata;   /* it keeps a reserve like the coordinators' logs, but no resume point */
    bool has_older_cut; /* the files have more than what this open has cut */
    uint64_t bytes_at_open, bytes_to_restore;

    struct rw_mutex *mutex;
    struct rw_cond *flushed;
    struct rw_log_config config; /* [L] to change; the writer reads it freely */

    struct rw_file_cache *files;
    size_t idle_files_max;
    struct rw_segment **segments; /* [L] ascending; the last one is active; never empty */
    size_t segments_n, segments_cap;
    struct rw_segment **deleted; /* [L] waiting to be renamed, then to be unlinked; oldest first */
    size_t deleted_n, deleted_cap;
    uint64_t bytes;           /* [L] of all segments */
    bool flushing;            /* [L] the flush token is taken */
    uint64_t dir_changes;     /* [L] of names that matter ... */
    uint64_t dir_synced;      /* [L] ... and how many of them are durable */
    atomic_uint small_syncs;  /* [L] to change. In a row; see zeros_ahead.c */
    struct rw_epochs epochs;  /* [L] */
    bool are_epochs_unsynced; /* with the token: their file was written without a sync */

    struct rw_manifest manifest;           /* [L] */
    struct rw_manifest_file manifest_file; /* [L] */
    /* [L] While the manifest has a replay_from: the end of the last corrupt range that a replay
     * skipped, and a range that covers all batches that were repaired in place since. */
    int64_t skipped_below;
    struct rw_range patched;
    struct rw_range undecided; /* [L] see rw_log_first_undecided() */
    /* [L] The bases of segments that were deleted before their sync, while a power cut may bring
     * them back torn. first is INT64_MAX if there are none. */
    struct {
        int64_t first, last;
    } deleted_unsynced;
    atomic_int_least64_t start, end, durable;
    atomic_int agreeing, agreed; /* rw_log_agree(): what is wanted, and what is stored */
    atomic_int state;            /* RW_OK, or what took the log offline */

    atomic_bool is_appending; /* see direct.h */
    atomic_bool is_followed;  /* somebody has read near the end since the last tail was made */
    struct rw_tail *tail;     /* [L] to change; NULL: none */
    struct rw_log_pool *pool; /* [W] NULL: it keeps no tail */

    /* Of the writer alone. */
    struct rw_producers producers;
    int64_t producers_loaded_at; /* the end of the log then */
    struct rw_records scratch;
    struct rw_buf text;
    int64_t snapshot_at; /* offset of the newest snapshot file, -1: none */
    struct rw_resume resume;
    bool reserve_refused;
    struct rw_log_compacted compacted;
    bool compacting; /* a pass is under way: sealed segments stay in the list */
    /* What lies on the disk is what a clean close leaves, as long as the log ends there and
     * `dir_changes` is that. -1: it is not. */
    int64_t closed_end;
    uint64_t closed_changes;

    /* [L] The last batch of the active segment, as it was appended or seen (refresh.c). */
    uint64_t last_at;
    uint32_t last_crc;
    bool last_known;
    int64_t last_end; /* offset behind it; where the segment begins while there is none */
    /* Read-only. If it is above last_end, the batches up to it were synced and are corrupt. */
    _Atomic int64_t corrupt_end;
    int64_t opened_mark; /* what the entries called synced, before the batches were read */
    atomic_uint rewinds;
};

static inline void rw_log_lock(struct rw_log *log)
{
    log->env->sync->lock(log->env->sync, log->mutex);
}

static inline void rw_log_unlock(struct rw_log *log)
{
    log->env->sync->unlock(log->env->sync, log->mutex);
}

static inline struct rw_segment *rw_log_active(const struct rw_log *log)
{
    return log->segments[log->segments_n - 1];
}

/* [W] Leaves the files as a clean close does. */
RW_MUST int rw_log_settle(struct rw_log *log);

static inline void rw_log_remember_last(struct rw_log *log, uint64_t at, uint32_t crc)
{
    log->last_at = at;
    log->last_crc = crc;
    log->last_known = true;
}
