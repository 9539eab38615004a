/* The leader epochs of an open log, and the file leader-epoch-checkpoint. */
#include "log/state/state.h"

#include "base/crc32c.h"
#include "log/format/checkpoint.h"

void rw_log_epoch_end(struct rw_log *log, int32_t epoch, int32_t *ret_epoch, int64_t *ret_end)
{
    rw_log_lock(log);
    rw_epochs_end_of(&log->epochs, epoch, atomic_load(&log->end), ret_epoch, ret_end);
    rw_log_unlock(log);
}

void rw_log_trim_epochs(struct rw_log *log)
{
    struct rw_manifest *m = &log->manifest;
    const int64_t start = atomic_load(&log->start);
    if (start == atomic_load(&log->end) && log->epochs.n > 0 && log->epochs.at[0].start < start &&
        !m->must_be_copied) {
        log->manifest_file.is_dirty |= m->emptied_at != start;
        m->emptied_at = start;
        m->emptied_epoch = rw_epochs_at(&log->epochs, start - 1);
    }
    rw_epochs_truncate_start(&log->epochs, start);
}

int32_t rw_log_emptied_epoch(struct rw_log *log)
{
    rw_log_lock(log);
    const int64_t at = log->manifest.emptied_at, epoch = log->manifest.emptied_epoch;
    rw_log_unlock(log);
    return at > 0 && at == rw_log_start(log) && at == rw_log_end(log) ? (int32_t)epoch : -1;
}

/* [L] A checkpoint without entries does not show where it begins, so the manifest must. */
void rw_log_truncate_epochs(struct rw_log *log, int64_t offset)
{
    rw_epochs_truncate_end(&log->epochs, offset);
    if (log->epochs.n == 0 && log->manifest.emptied_at != offset) {
        log->manifest.emptied_at = offset;
        log->manifest.emptied_epoch = -1;
    }
}

int rw_log_load_epoch_checkpoint(struct rw_log *log, struct rw_log_evidence *e)
{
    struct rw_path path;
    struct rw_buf text = {0};
    int rc = rw_path_join(&path, log->dir, RW_EPOCHS_NAME, NULL);
    if (!rc)
        rc = rw_file_load(log->env, path.s, &text);
    if (!rc)
        rc = rw_epochs_parse(&log->epochs, (const char *)text.p, text.n);
    e->epochs_crc = rc ? RW_NO_EPOCHS_CRC : (int64_t)rw_crc32c(0, text.p, text.n);
    e->first_epoch_start = log->epochs.n ? log->epochs.at[0].start : INT64_MAX;
    log->epochs.dirty = rc && rc != RW_E_NOT_FOUND;
    rw_buf_deinit(&text);
    return rc != RW_E_NOT_FOUND && rw_read_has_failed(rc) ? rc : RW_OK;
}

/* Old segments have no other record of their epochs, so the file must never be lost while they are
 * left. A repair of the metadata log reads it too. */
int rw_log_write_epochs(struct rw_log *log, bool durably)
{
    struct rw_buf text = {0};
    struct rw_path path;
    rw_log_lock(log);
    durably |= log->manifest.indexed_from > 0 || log->is_metadata;
    const bool is_due = log->epochs.dirty || (durably && log->are_epochs_unsynced);
    if (is_due)
        rw_epochs_format(&log->epochs, &text);
    log->epochs.dirty = false;
    rw_log_unlock(log);
    if (!is_due)
        return RW_OK;
    int rc = text.failed ? RW_E_NOMEM : rw_path_join(&path, log->dir, RW_EPOCHS_NAME, NULL);
    if (!rc)
        rc = rw_file_replace(log->env, path.s, text.p, text.n, durably);
    rw_buf_deinit(&text);
    log->are_epochs_unsynced = !durably;
    rw_log_lock(log);
    log->epochs.dirty |= rc != RW_OK;
    rw_log_unlock(log);
    return rc;
}
