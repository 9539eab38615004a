/*
 * Keeps a log's manifest in its file. A change is made in memory, and becomes durable with the
 * log's names, in rw_log_sync_directory().
 *
 * A broker's logs get a manifest. Any other program that writes to them keeps it true.
 */
#include "log/state/state.h"

#include "log/format/checkpoint.h"
#include "base/order.h"

/* The last process may have died before its sync, or that sync may have failed. A power failure
 * would then bring back an older manifest, which denies what is about to be stored. */
int rw_log_drop_cached_manifest(struct rw_log *log)
{
    struct rw_file *f;
    int rc = rw_file_open_in(log->env, log->dir, RW_MANIFEST_NAME, RW_OPEN_READ, &f);
    if (rc)
        return rc == RW_E_NOT_FOUND ? RW_OK : rc;
    rc = f->ops->sync_data(f);
    f->ops->advise(f, 0, 0, false);
    log->state.manifest_file.is_dirty = f->ops->is_cached(f, 0, RW_MANIFEST_BYTES);
    rw_file_close(f);
    return rc;
}

int rw_log_load_manifest(struct rw_log *log, struct rw_log_evidence *evidence)
{
    struct rw_manifest_file *file = &log->state.manifest_file;
    struct rw_buf bytes = {0};
    int rc = rw_file_load_in(log->env, log->dir, RW_MANIFEST_NAME, &bytes);
    const int slots =
        rc ? 0 : rw_manifest_decode(bytes.p, bytes.n, &log->state.manifest, &file->sequence);
    if (rc != RW_E_NOT_FOUND)
        evidence->manifest_state = slots > 0 ? RW_FILE_READABLE : RW_FILE_CORRUPT;
    if (slots > 0 && bytes.n >= RW_MANIFEST_BYTES)
        file->presence = RW_MANIFEST_PRESENT;
    else if (rw_log_is_served(log) || rc != RW_E_NOT_FOUND)
        file->presence = RW_MANIFEST_MISSING;
    file->is_dirty |= file->presence != RW_MANIFEST_PRESENT;
    rw_buf_deinit(&bytes);
    return rc == RW_E_NOT_FOUND || rc == RW_E_TOO_BIG ? RW_OK : rc;
}

void rw_log_note_number(struct rw_log *log, int64_t *number, int64_t value)
{
    rw_log_lock(log);
    log->state.manifest_file.is_dirty |= *number != value;
    *number = value;
    rw_log_unlock(log);
}

void rw_log_note_policy(struct rw_log *log)
{
    const bool is_synced_always = log->config.flush_messages == 1 || log->config.flush_ms == 0;
    if (!rw_log_is_served(log) || log->state.manifest.is_synced_always == is_synced_always)
        return;
    log->state.manifest.is_synced_always = is_synced_always;
    log->state.manifest_file.is_dirty = true;
}

void rw_log_apply_verdict(struct rw_log *log, const struct rw_recovery_verdict *v,
                          int64_t recovery_point, bool has_crashed)
{
    log->state.old_epochs_below = v->is_checkpoint_verified ? recovery_point : 0;
    log->state.are_epochs_unsynced = has_crashed;
    if (v->is_checkpoint_refuted && !log->read_only)
        rw_epochs_clear(&log->state.epochs);
    rw_log_note_first(log, v->first);
    log->state.agreed = (int32_t)rw_min(log->state.manifest.agreed_epoch, INT32_MAX);
}

/* A new file has the same in both slots. */
static int write_slots(struct rw_log *log, const struct rw_path *path, const uint8_t *slot)
{
    const struct rw_manifest_file *file = &log->state.manifest_file;
    const struct rw_iov slots[] = {{slot, RW_MANIFEST_SLOT_BYTES}, {slot, RW_MANIFEST_SLOT_BYTES}};
    const bool exists = file->presence == RW_MANIFEST_PRESENT;
    const uint64_t at = exists ? (file->sequence + 1) % 2 * RW_MANIFEST_SLOT_BYTES : 0;
    struct rw_file *f;
    int rc = rw_vfs_open(log->env->vfs, path->s, RW_OPEN_WRITE | RW_OPEN_CREATE, &f);
    if (rc)
        return rc;
    rc = f->ops->write_at(f, at, slots, exists ? 1 : 2);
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
    struct rw_manifest_file *file = &log->state.manifest_file;
    uint8_t slot[RW_MANIFEST_SLOT_BYTES];
    bool is_written;
    rw_log_lock(log);
    while (file->is_busy) /* a roll and a flush may both need it */
        (void)log->env->sync->wait(log->env->sync, log->flushed, log->mutex, -1);
    const bool is_due = file->is_dirty && rw_log_keeps_manifest(log) && !log->read_only;
    if (is_due)
        rw_manifest_encode(&log->state.manifest, file->sequence + 1, slot);
    file->is_busy = is_due;
    file->is_dirty = false;
    rw_log_unlock(log);
    if (!is_due)
        return RW_OK;
    const int rc = write_or_remove(log, slot, &is_written);
    rw_log_lock(log);
    const enum rw_manifest_presence now = is_written ? RW_MANIFEST_PRESENT : RW_MANIFEST_MISSING;
    if (!rc && file->presence != now) {
        file->presence = now;
        rw_log_note_name_change(log);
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
    if (epoch > log->state.agreeing)
        log->state.agreeing = epoch;
}

int32_t rw_log_agreed_epoch(const struct rw_log *log)
{
    return log->state.agreed;
}

int rw_log_store_agreement(struct rw_log *log)
{
    const int32_t epoch = log->state.agreeing;
    if (epoch <= log->state.agreed)
        return RW_OK;
    rw_log_note_number(log, &log->state.manifest.agreed_epoch, epoch);
    const int rc = rw_log_sync_directory(log);
    if (!rc)
        log->state.agreed = epoch;
    return rc;
}

/* ---- the segments that it names ---- */

void rw_log_note_first(struct rw_log *log, int64_t base)
{
    rw_log_note_number(log, &log->state.manifest.first, base);
}

bool rw_log_note_gap(struct rw_log *log, struct rw_range gap)
{
    const bool is_new = rw_ranges_add(&log->state.manifest.gaps, gap);
    log->state.manifest_file.is_dirty |= is_new;
    return is_new;
}

void rw_log_note_segments(struct rw_log *log)
{
    const struct rw_range before = {0, log->state.segments[0]->base};
    log->state.manifest_file.is_dirty |= rw_ranges_remove(&log->state.manifest.gaps, before);
    rw_log_note_first(log, before.below);
}

void rw_log_note_entries_current(struct rw_log *log)
{
    if (log->state.manifest.indexed_from == INT64_MAX)
        rw_log_note_number(log, &log->state.manifest.indexed_from, RW_NONE_INDEXED);
}

void rw_log_note_adopted(struct rw_log *log)
{
    int64_t from = RW_NONE_INDEXED;
    rw_log_lock(log);
    for (size_t i = log->state.segments_n; i > 0 && log->state.segments[i - 1]->batches.is_complete;
         i--)
        from = i == 1 ? 0 : log->state.segments[i - 1]->base;
    rw_log_unlock(log);
    rw_log_note_number(log, &log->state.manifest.indexed_from, from);
}

int64_t rw_log_expected_first(struct rw_log *log)
{
    rw_log_lock(log);
    const int64_t first = log->state.manifest_file.presence == RW_MANIFEST_PRESENT
                              ? log->state.manifest.first
                              : INT64_MAX;
    rw_log_unlock(log);
    return first;
}

void rw_log_note_deleted(struct rw_log *log)
{
    rw_log_note_number(log, &log->state.manifest.deleted_below, log->state.segments[0]->base);
}

void rw_log_raise_deleted(struct rw_log *log, int64_t below)
{
    rw_log_lock(log);
    log->state.manifest_file.is_dirty |= below > log->state.manifest.deleted_below;
    log->state.manifest.deleted_below = rw_max(log->state.manifest.deleted_below, below);
    rw_log_unlock(log);
}

void rw_log_raise_offloaded(struct rw_log *log, struct rw_offloaded offloaded)
{
    rw_log_lock(log);
    const struct rw_offloaded old = log->state.manifest.offloaded;
    if (offloaded.below == old.below ? offloaded.stamp > old.stamp : offloaded.below > old.below) {
        log->state.manifest.offloaded = offloaded;
        log->state.manifest_file.is_dirty = true;
    }
    rw_log_unlock(log);
}
