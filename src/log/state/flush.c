/*
 * Group commit. Whoever finds the flush token free syncs for everybody: segment after segment in
 * order, so that `durable` never jumps over a file that is not on disk. The others wait; when they
 * wake, their records are covered or one of them takes the token. Appenders never wait for it: the
 * mutex is not held across a sync.
 *
 * A failed sync is final. The kernel may have dropped the pages and marked them clean; a second
 * fdatasync would report a success that is none.
 */
#include "log/state/state.h"

#include "log/state/cut_file.h"
#include "log/segment/zeros_ahead.h"

#define SHORTAGE_WAIT_US (100 * 1000)
#define SHORTAGE_WAITS   100

void rw_log_take_token(struct rw_log *log)
{
    rw_log_lock(log);
    /* Without a limit: who has the token is in a sync and will come back. */
    while (log->state.flushing)
        (void)log->env->sync->wait(log->env->sync, log->flushed, log->mutex, -1);
    log->state.flushing = true;
    rw_log_unlock(log);
}

/* [L] */
static void release_token(struct rw_log *log)
{
    log->state.flushing = false;
    log->env->sync->broadcast(log->env->sync, log->flushed);
}

void rw_log_give_token(struct rw_log *log)
{
    rw_log_lock(log);
    release_token(log);
    rw_log_unlock(log);
}

/* The first segment with something unsynced; they form a suffix of the list. [L] */
static struct rw_segment *first_unsynced(const struct rw_log *log, int64_t *ret_covers)
{
    size_t i = log->state.segments_n;
    while (i > 0 && log->state.segments[i - 1]->synced < log->state.segments[i - 1]->size)
        i--;
    /* An empty active segment has nothing to sync, but may hide an unsynced one before it. */
    if (i == log->state.segments_n && i > 1 && log->state.segments[i - 1]->size == 0) {
        i--;
        while (i > 0 && log->state.segments[i - 1]->synced < log->state.segments[i - 1]->size)
            i--;
    }
    if (i == log->state.segments_n ||
        log->state.segments[i]->synced == log->state.segments[i]->size)
        return NULL;
    *ret_covers = i + 1 < log->state.segments_n ? log->state.segments[i + 1]->base
                                                : atomic_load(&log->state.end);
    return log->state.segments[i];
}

/* Somebody deleted or moved the file that is written to, and its records are gone when this process
 * ends, however well they were synced; or cut it, and they are gone now. A sealed segment may have
 * been deleted by retention. */
static int check_file(struct rw_log *log, const struct rw_segment *s, uint64_t size)
{
    struct rw_path path;
    uint64_t found = 0;
    int rc = rw_path_of(&path, log->dir, s->base, RW_SUFFIX_LOG, NULL);
    if (rc == RW_OK)
        rc = log->env->vfs->ops->path_size(log->env->vfs, path.s, &found);
    bool cut = rc == RW_OK && found < size;
    if (rc != RW_E_NOT_FOUND && !cut)
        return RW_OK;
    rw_log_lock(log);
    bool active = s == rw_log_active(log);
    rw_log_unlock(log);
    const char *what = cut ? "its file was cut or replaced" : "its files were deleted or moved";
    return active ? rw_log_fail(log, RW_E_IO, what, s->base) : RW_OK;
}

/* What a round of the flush covers. */
struct round {
    uint64_t size;
    uint32_t slots;
    struct rw_entry last;
    bool is_sealed;
};

/* Where the disk refuses the indexes, one loses its name: only a failure of that is one. */
static int sync_indexes(struct rw_log *log, struct rw_segment *s)
{
    int rc = rw_batch_index_sync(log, s);
    if (rc || (rw_segment_sync_indexes(s) == RW_OK && rw_log_sync_aborted_of(log, s) == RW_OK))
        return rc;
    rc = rw_log_disown_indexes(log, s);
    return rc ? rc : rw_log_sync_directory(log);
}

int rw_log_sync_sealed(struct rw_log *log, struct rw_segment *s)
{
    int rc = s->cut ? s->file->ops->sync_data(s->file) : RW_OK;
    if (!rc)
        rc = sync_indexes(log, s);
    return rc ? rw_log_fail(log, rc, "syncing a sealed segment", s->base) : RW_OK;
}

static int sync_segment(struct rw_log *log, struct rw_segment *s, const struct round *r)
{
    int rc = rw_batch_index_sync_breaks(log, s);
    if (!rc)
        rc = s->file->ops->sync_data(s->file);
    if (!rc && !r->is_sealed)
        rc = check_file(log, s, r->size);
    if (!rc)
        rc = rw_batch_index_mark_synced(log, s, r->slots, r->last);
    return rc || !r->is_sealed ? rc : sync_indexes(log, s);
}

/* A directory is opened to be synced: without a descriptor for it nothing has been tried yet. */
static bool is_shortage(int code)
{
    return code == RW_E_LIMIT || code == RW_E_NOMEM;
}

int rw_log_sync_manifest(struct rw_log *log)
{
    const int rc = rw_log_store_manifest(log);
    return !rc || is_shortage(rc)
               ? rc
               : rw_log_fail(log, rc, "writing the manifest", atomic_load(&log->state.durable));
}

int rw_log_sync_directory(struct rw_log *log)
{
    int rc = rw_log_sync_manifest(log);
    if (rc)
        return rc;
    rw_log_lock(log);
    uint64_t changes = log->files.dir_changes;
    bool dirty = log->state.dir_synced != changes;
    rw_log_unlock(log);
    if (!dirty)
        return RW_OK;
    rc = log->env->vfs->ops->sync_dir(log->env->vfs, log->dir);
    if (rc)
        return is_shortage(rc) ? rc
                               : rw_log_fail(log, rc, "syncing the directory",
                                             atomic_load(&log->state.durable));
    rw_log_lock(log);
    if (changes > log->state.dir_synced)
        log->state.dir_synced = changes;
    rw_log_unlock(log);
    return RW_OK;
}

/* The batch indexes have the epochs, so a failure is no reason to stop. The checkpoint is synced
 * with a sealed segment, and then stands in for its batch index if that is lost. */
static void write_epochs(struct rw_log *log, bool durably)
{
    int rc = rw_log_write_epochs(log, durably);
    if (rc)
        rw_diag(log->env->diag, RW_WARN, "log", "cannot write the epoch checkpoint",
                rw_kv_str("dir", log->dir), rw_kv_code("error", rc));
}

static int flush_to(struct rw_log *log, int64_t target)
{
    int rc = RW_OK;
    for (;;) {
        rw_log_lock(log);
        int64_t covers = 0;
        struct rw_segment *s = first_unsynced(log, &covers);
        if (!s) {
            atomic_store(&log->state.durable, atomic_load(&log->state.end));
            rw_log_unlock(log);
            return RW_OK;
        }
        rw_segment_ref(s);
        const uint64_t size = s->size;
        const bool sealed = s->sealed;
        const struct round round = {size, s->batches.n, s->batches.last, sealed};
        rw_log_unlock(log);
        write_epochs(log, sealed);
        rc = rw_log_sync_directory(log);
        if (!rc && (rc = sync_segment(log, s, &round)) != RW_OK)
            rc = rw_log_fail(log, rc, "syncing a segment", s->base);
        rw_log_lock(log);
        bool again = s->sealed && !sealed; /* meanwhile: its indexes are still to be synced */
        if (!rc) {
            rw_zeros_ahead_note_sync(log, size - s->synced);
            s->synced = again ? size - 1 : size;
            if (covers > atomic_load(&log->state.durable))
                atomic_store(&log->state.durable, covers);
        }
        bool enough = atomic_load(&log->state.durable) >= target && !again;
        rw_log_unlock(log);
        rw_segment_unref(s);
        if (rc || enough)
            return rc;
    }
}

/* Retention has taken a segment that was not synced, and its file is still there. A power cut would
 * shorten it, and recovery would take its end for that of the log. [L] */
static bool has_unsynced_deleted(const struct rw_log *log)
{
    for (size_t i = 0; i < log->state.deleted_n; i++)
        if (!log->state.deleted[i]->renamed &&
            log->state.deleted[i]->synced < log->state.deleted[i]->size)
            return true;
    return false;
}

static int store_due_manifest(struct rw_log *log)
{
    rw_log_lock(log);
    const bool is_due = log->state.manifest_file.is_due;
    log->state.manifest_file.is_due = false;
    rw_log_unlock(log);
    const int rc = is_due ? rw_log_sync_directory(log) : RW_OK;
    if (rc) {
        rw_log_lock(log);
        log->state.manifest_file.is_due = true;
        rw_log_unlock(log);
    }
    return rc;
}

static int try_flush(struct rw_log *log, int64_t target)
{
    if (atomic_load(&log->state.cuts.files) == RW_CUTS_GIVEN_UP && rw_log_remove_cuts(log))
        rw_diag(log->env->diag, RW_WARN, "log", "cannot remove the bytes that recovery has cut",
                rw_kv_str("dir", log->dir));
    rw_log_lock(log);
    const bool renames = has_unsynced_deleted(log);
    rw_log_unlock(log);
    int rc = renames ? rw_log_rename_deleted(log) : rw_log_sync_directory(log);
    if (!rc)
        rc = rw_log_store_agreement(log);
    if (!rc)
        rc = store_due_manifest(log);
    return rc ? rc : flush_to(log, target);
}

/* Makes their files idle. Nothing counts as durable by it, so it may miss a segment. */
static int sync_sealed_files(struct rw_log *log)
{
    int rc = RW_OK;
    rw_log_lock(log);
    for (size_t i = 0; !rc && i < log->state.segments_n; i++) {
        struct rw_segment *s = log->state.segments[i];
        if (!s->sealed || s->synced == s->size)
            continue;
        rw_segment_ref(s);
        rw_log_unlock(log);
        rc = s->file->ops->sync_data(s->file);
        if (!rc)
            rc = rw_segment_sync_indexes(s);
        if (!rc)
            rc = rw_batch_index_sync(log, s);
        if (rc)
            rc = rw_log_fail(log, rc, "syncing a sealed segment", s->base);
        rw_segment_unref(s);
        rw_log_lock(log);
    }
    rw_log_unlock(log);
    return rc;
}

/* The directory and the manifest need a descriptor, and the files that wait for this very flush may
 * hold the last ones. */
static int flush_with_token(struct rw_log *log, int64_t target)
{
    int rc = try_flush(log, target);
    if (rc != RW_E_LIMIT || atomic_load(&log->files.failure))
        return rc;
    rc = sync_sealed_files(log);
    if (rc)
        return rc;
    return rw_file_cache_close_idle(log->files.cache) ? try_flush(log, target) : RW_E_LIMIT;
}

int rw_log_flush_all(struct rw_log *log)
{
    return flush_with_token(log, atomic_load(&log->state.end));
}

/* A shortage is waited for `waits` times. */
static int flush(struct rw_log *log, int waits, int64_t *ret_durable)
{
    int64_t target = atomic_load(&log->state.end);
    int rc = RW_OK;
    rw_log_lock(log);
    while (!rc && !log->read_only) {
        /* A truncation may have taken away what was to be flushed. */
        if (target > atomic_load(&log->state.end))
            target = atomic_load(&log->state.end);
        if (atomic_load(&log->state.durable) >= target && !has_unsynced_deleted(log) &&
            log->state.agreeing <= log->state.agreed && !log->state.manifest_file.is_due &&
            atomic_load(&log->state.cuts.files) != RW_CUTS_GIVEN_UP)
            break;
        if (atomic_load(&log->files.failure)) {
            rc = RW_E_OFFLINE;
        } else if (log->state.flushing) {
            (void)log->env->sync->wait(log->env->sync, log->flushed, log->mutex, -1);
        } else {
            log->state.flushing = true;
            rw_log_unlock(log);
            rc = flush_with_token(log, target);
            rw_log_lock(log);
            release_token(log);
            if (is_shortage(rc) && waits-- > 0) {
                (void)log->env->sync->wait(log->env->sync, log->flushed, log->mutex,
                                           SHORTAGE_WAIT_US);
                rc = RW_OK;
            }
        }
    }
    rw_log_unlock(log);
    if (!rc && atomic_load(&log->files.failure))
        rc = RW_E_OFFLINE;
    if (!rc && ret_durable)
        *ret_durable = atomic_load(&log->state.durable);
    return rc;
}

int rw_log_flush(struct rw_log *log, int64_t *ret_durable)
{
    return flush(log, SHORTAGE_WAITS, ret_durable);
}

int rw_log_flush_now(struct rw_log *log, int64_t *ret_durable)
{
    return flush(log, 0, ret_durable);
}

void rw_log_note_names_synced(struct rw_log *log)
{
    log->state.dir_synced = log->files.dir_changes;
}
