/*
 * struct rw_log, shared by the directories of src/log and by nobody else. Each of its parts belongs
 * to one directory, which alone changes it; open.c makes and frees them all.
 *
 * [L]: guarded by `mutex`, which comes before the file cache's, and is never held across a system
 * call that may wait. [W]: belongs to the one writer. The flush token is taken under the mutex; who
 * holds it may sync, truncate or close.
 */
#pragma once

#include <stdatomic.h>
#include "base/buf.h"
#include "log/format/epochs.h"
#include "log/format/manifest.h"
#include "log/format/resume_file.h"
#include "log/log.h"
#include "log/segment/segment.h"

/* ---- segment/ ---- */

/* What the open found of batch indexes. Only a read-only log leaves outdated ones in place. */
enum rw_entries_found { RW_ENTRIES_NONE, RW_ENTRIES_CURRENT, RW_ENTRIES_OUTDATED };

struct rw_log_files {
    struct rw_file_cache *cache;
    size_t idle_max;
    enum rw_entries_found entries;
    uint64_t dir_changes;    /* [L] counts the changes of names that matter */
    atomic_uint small_syncs; /* [L] to change. In a row; see zeros_ahead.c */
    atomic_int failure;      /* RW_OK, or what took the log offline */
};

/* ---- state/ ---- */

enum rw_manifest_presence {
    RW_MANIFEST_NOT_KEPT, /* the log has none, and gets none */
    RW_MANIFEST_MISSING,
    RW_MANIFEST_PRESENT
};

struct rw_manifest_file {
    enum rw_manifest_presence presence;
    uint64_t sequence; /* of the newest slot */
    bool is_dirty;
    bool is_due;  /* a flush must store it even if all records are durable */
    bool is_busy; /* somebody is storing it */
};

enum rw_cut_files { RW_CUTS_NONE, RW_CUTS_KEPT, RW_CUTS_GIVEN_UP };

/* See cut_file.h. */
struct rw_cuts {
    _Atomic enum rw_cut_files files;
    uint64_t bytes; /* that opening removed */
    uint64_t bytes_at_open;
    uint64_t bytes_to_restore; /* UINT64_MAX: the files have more than what this open has cut */
};

struct rw_log_state {
    atomic_int_least64_t start, end, durable;
    /* Read-only. If it is above the last intact batch, the batches up to it are corrupt. */
    _Atomic int64_t corrupt_end;
    atomic_bool contiguous; /* no gaps between offsets: the mark is there. [W] to change */

    struct rw_segment **segments; /* [L] ascending; the last one is active; never empty */
    size_t segments_n, segments_cap;
    uint64_t bytes;              /* [L] of all segments */
    struct rw_segment **deleted; /* [L] waiting to be renamed, then to be unlinked; oldest first */
    size_t deleted_n, deleted_cap;
    /* [L] The bases of segments that were deleted before their sync, while a power cut may bring
     * them back torn. first is INT64_MAX if there are none. */
    struct {
        int64_t first, last;
    } deleted_unsynced;

    bool flushing;       /* [L] the flush token is taken */
    uint64_t dir_synced; /* [L] how many of files.dir_changes are durable */

    struct rw_epochs epochs;  /* [L] */
    bool are_epochs_unsynced; /* with the token: their file was written without a sync */
    int64_t old_epochs_below; /* an earlier release's manifest has verified those of the cache */

    struct rw_manifest manifest;           /* [L] */
    struct rw_manifest_file manifest_file; /* [L] */
    atomic_int agreeing, agreed;           /* rw_log_agree(): what is wanted, and what is stored */

    /* [L] While the manifest has a replay_from: the end of the last corrupt range that a replay
     * skipped, and a range that covers all batches that were repaired in place since. */
    int64_t skipped_below;
    struct rw_range patched;
    struct rw_range undecided; /* [L] see rw_log_first_undecided() */
    _Atomic uint64_t repairs;  /* how often the damage has shrunk */
    int64_t missing_below;     /* see rw_log_missing_below() */
    atomic_bool has_adopted;   /* see damage.h */
    struct rw_cuts cuts;
};

/* ---- read/ ---- */

struct rw_log_readers {
    struct rw_tail *tail;     /* [L] to change; NULL: none */
    struct rw_log_pool *pool; /* [W] NULL: it keeps no tail */
    atomic_bool is_followed;  /* somebody has read near the end since the last tail was made */
};

/* ---- write/ ---- */

/* The search for the producers' last five batches (producers_recall.c). */
enum rw_recall {
    RW_RECALL_PARTIAL, /* it has left out the producers that seemed silent */
    RW_RECALL_BLOCKED, /* it met corruption */
    RW_RECALL_COMPLETE
};

/* What the batches that have left the disk told of producers (producers_tiered.h). */
enum rw_earlier_producers { RW_PRODUCERS_KNOWN, RW_PRODUCERS_LOST, RW_PRODUCERS_AWAITED };

struct rw_resume {
    struct rw_resume_point noted; /* its base and position stay when it has been stored */
    size_t file_bytes;            /* of the last one */
    bool has_file;
};

/* [W] */
struct rw_log_writer {
    struct rw_producers producers;
    int64_t producers_loaded_at; /* the end of the log then */
    enum rw_earlier_producers earlier;
    enum rw_recall recall;
    uint64_t recalled_at; /* state.repairs, when that search was blocked */
    int64_t snapshot_at;  /* offset of the newest snapshot file, -1: none */
    struct rw_resume resume;
    struct rw_records scratch;
    struct rw_buf text;
    uint64_t reserve_max;     /* disk space to reserve at once; 0: the file system cannot */
    atomic_bool is_appending; /* see direct.h */
};

/* ---- compact/ ---- */

struct rw_log_compacted {
    int64_t clean_offset;
    int64_t due_ms; /* a pass is needed then even without new records; INT64_MAX: never */
};

/* [W] */
struct rw_log_compactor {
    struct rw_log_compacted progress;
    const struct rw_compaction *pass; /* while there is one, sealed segments stay in the list */
};

/* ---- follow/ ---- */

/* The last intact batch of the active segment. */
struct rw_last_batch {
    uint64_t at; /* UINT64_MAX: none is known */
    uint32_t crc;
    int64_t end; /* the offset after it; where the segment begins while there is none */
};

struct rw_log_follower {
    struct rw_last_batch last; /* [L] */
    int64_t opened_mark;       /* what the entries called synced, before the batches were read */
    atomic_uint rewinds;
};

/* ---- open.c ---- */

enum rw_log_kind {
    RW_LOG_OF_TOOL,    /* a command has opened the log of a broker or of another program */
    RW_LOG_STANDALONE, /* see verdict.h */
    RW_LOG_PARTITION,  /* a broker's, with resume points */
    RW_LOG_METADATA    /* it keeps a reserve like the coordinators' logs, but no resume point */
};

struct rw_log {
    const struct rw_env *env;
    char *dir;
    char *topic_name;
    struct rw_uuid topic_id;
    enum rw_log_kind kind;
    bool read_only;
    atomic_bool is_replica;
    struct rw_mutex *mutex;
    struct rw_cond *flushed;
    struct rw_log_config config; /* [L] to change; the writer reads it freely */
    /* What lies on the disk is what a clean close leaves, as long as the log ends there and
     * files.dir_changes is that. -1: it is not. */
    int64_t closed_end;
    uint64_t closed_changes;

    struct rw_log_files files;       /* owner: segment/ */
    struct rw_log_state state;       /* owner: state/ */
    struct rw_log_readers read;      /* owner: read/ */
    struct rw_log_writer write;      /* owner: write/ */
    struct rw_log_compactor compact; /* owner: compact/ */
    struct rw_log_follower follow;   /* owner: follow/ */
};

/* A broker hands out its records, so it gets a manifest, and checks what it reads. */
static inline bool rw_log_is_served(const struct rw_log *log)
{
    return !log->read_only && (log->kind == RW_LOG_PARTITION || log->is_replica);
}

static inline void rw_log_lock(const struct rw_log *log)
{
    log->env->sync->lock(log->env->sync, log->mutex);
}

static inline void rw_log_unlock(const struct rw_log *log)
{
    log->env->sync->unlock(log->env->sync, log->mutex);
}

static inline struct rw_segment *rw_log_active(const struct rw_log *log)
{
    return log->state.segments[log->state.segments_n - 1];
}

/* open.c. [W] Leaves the files as a clean close does. */
RW_MUST int rw_log_settle(struct rw_log *log);
