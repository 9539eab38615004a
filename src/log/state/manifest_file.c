/*
 * Keeps a log's manifest in its file. A change is made in memory, and becomes durable with the
 * log's names, in rw_log_sync_directory().
 *
 * A broker's logs get a manifest. Any other program that writes to them keeps it true.
 */
#include "log/state/state.h"

#include "log/format/checkpoint.h"

/* The last process may have died before its sync, or that sync may have failed. A power failure
 * would then bring back an older manifest, which denies what is about to be stored. */
int rw_log_drop_cached_manifest(struct rw_log *log)
{
    struct rw_path path;
    struct rw_file *f;
    int rc = rw_path_join(&path, log->dir, RW_MANIFEST_NAME, NULL);
    if (!rc)
        rc = rw_vfs_open(log->env->vfs, path.s, RW_OPEN_READ, &f);
    if (rc)
        return rc == RW_E_NOT_FOUND ? RW_OK : rc;
    rc = f->ops->sync_data(f);
    f->ops->advise(f, 0, 0, false);
    log->manifest_file.is_dirty = f->ops->is_cached(f, 0, RW_MANIFEST_BYTES);
    rw_file_close(f);
    return rc;
}

int rw_log_load_manifest(struct rw_log *log, struct rw_log_evidence *evidence)
{
    struct rw_manifest_file *file = &log->manifest_file;
    struct rw_path path;
    struct rw_buf bytes = {0};
    int rc = rw_path_join(&path, log->dir, RW_MANIFEST_NAME, NULL);
    if (!rc)
        rc = rw_file_load(log->env, path.s, &bytes);
    file->is_kept = log->is_served || rc != RW_E_NOT_FOUND;
    const int slots =
        rc ? 0 : rw_manifest_decode(bytes.p, bytes.n, &log->manifest, &file->sequence);
    if (rc != RW_E_NOT_FOUND)
        evidence->manifest_state = slots > 0 ? RW_FILE_READABLE : RW_FILE_CORRUPT;
    file->exists = slots > 0 && bytes.n >= RW_MANIFEST_BYTES;
    file->is_dirty |= !file->exists;
    rw_buf_deinit(&bytes);
    return rc == RW_E_NOT_FOUND || rc == RW_E_TOO_BIG ? RW_OK : rc;
}

void rw_log_note_number(struct rw_log *log, int64_t *number, int64_t value)
{
    rw_log_lock(log);
    log->manifest_file.is_dirty |= *number != value;
    *number = value;
    rw_log_unlock(log);
}

/* A new file has the same in both slots. */
static int write_slots(struct rw_log *log, const struct rw_path *path, const uint8_t *slot)
{
    const struct rw_manifest_file *file = &log->manifest_file;
    const struct rw_iov slots[] = {{slot, RW_MANIFEST_SLOT_BYTES}, {slot, RW_MANIFEST_SLOT_BYTES}};
    const uint64_t at = file->exists ? (file->sequence + 1) % 2 * RW_MANIFEST_SLOT_BYTES : 0;
    struct rw_file *f;
    int rc = rw_vfs_open(log->env->vfs, path->s, RW_OPEN_WRITE | RW_OPEN_CREATE, &f);
    if (rc)
        return rc;
    rc = f->ops->write_at(f, at, slots, file->exists ? 1 : 2);
    if (!rc)
        rc = f->ops->sync_data(f);
    rw_file_close(f);
    return rc;
}

/* Some file systems need space even to overwrite. Without a manifest less damage is noticed; with
 * an outdated one, some would be imagined. */
static int write_or_remove(struct rw_log *log, const uint8_t *slot, bool *ret_is_written)
{
    struct rw_path path;
    int rc = rw_path_join(&path, log->dir, RW_MANIFEST_NAME, NULL);
    if (!rc)
        rc = write_slots(log, &path, slot);
    *ret_is_written = rc == RW_OK;
    return rc == RW_E_FULL ? rw_file_remove(log->env, path.s) : rc;
}

int rw_log_store_manifest(struct rw_log *log)
{
    struct rw_manifest_file *file = &log->manifest_file;
    uint8_t slot[RW_MANIFEST_SLOT_BYTES];
    bool is_written;
    rw_log_lock(log);
    while (file->is_busy) /* a roll and a flush may both need it */
        (void)log->env->sync->wait(log->env->sync, log->flushed, log->mutex, -1);
    const bool is_due = file->is_dirty && file->is_kept && !log->read_only;
    if (is_due)
        rw_manifest_encode(&log->manifest, file->sequence + 1, slot);
    file->is_busy = is_due;
    file->is_dirty = false;
    rw_log_unlock(log);
    if (!is_due)
        return RW_OK;
    const int rc = write_or_remove(log, slot, &is_written);
    rw_log_lock(log);
    if (!rc && file->exists != is_written) {
        file->exists = is_written;
        log->dir_changes += !log->is_new;
    }
    file->sequence += is_written;
    file->is_dirty |= !is_written;
    file->is_busy = false;
    log->env->sync->broadcast(log->env->sync, log->flushed);
    rw_log_unlock(log);
    return rc;
}

/* ---- the epoch with whose leader it agrees ---- */

void rw_log_agree(struct rw_log *log, int32_t epoch)
{
    if (epoch > log->agreeing)
        log->agreeing = epoch;
}

int32_t rw_log_agreed_epoch(const struct rw_log *log)
{
    return log->agreed;
}

int rw_log_store_agreement(struct rw_log *log)
{
    const int32_t epoch = log->agreeing;
    if (epoch <= log->agreed)
        return RW_OK;
    rw_log_note_number(log, &log->manifest.agreed_epoch, epoch);
    const int rc = rw_log_sync_directory(log);
    if (!rc)
        log->agreed = epoch;
    return rc;
}

/* ---- the segments that it names ---- */

void rw_log_note_adopted(struct rw_log *log)
{
    int64_t from = RW_NONE_INDEXED;
    rw_log_lock(log);
    for (size_t i = log->segments_n; i > 0 && log->segments[i - 1]->batches.is_complete; i--)
        from = i == 1 ? 0 : log->segments[i - 1]->base;
    rw_log_unlock(log);
    rw_log_note_number(log, &log->manifest.indexed_from, from);
}

int64_t rw_log_expected_first(struct rw_log *log)
{
    rw_log_lock(log);
    const int64_t first = log->manifest_file.exists ? log->manifest.first : INT64_MAX;
    rw_log_unlock(log);
    return first;
}

void rw_log_raise_offloaded(struct rw_log *log, struct rw_offloaded offloaded)
{
    rw_log_lock(log);
    const struct rw_offloaded old = log->manifest.offloaded;
    if (offloaded.below == old.below ? offloaded.stamp > old.stamp : offloaded.below > old.below) {
        log->manifest.offloaded = offloaded;
        log->manifest_file.is_dirty = true;
    }
    rw_log_unlock(log);
}
