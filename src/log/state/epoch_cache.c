/* The leader epochs of an open log, and the file leader-epoch-checkpoint. */
#include "log/state/state.h"

#include "base/crc32c.h"
#include "log/format/checkpoint.h"

void rw_log_epoch_end(struct rw_log *log, int32_t epoch, int32_t *ret_epoch, int64_t *ret_end)
{
    rw_log_lock(log);
    rw_epochs_end_of(&log->state.epochs, epoch, atomic_load(&log->state.end), ret_epoch, ret_end);
    rw_log_unlock(log);
}

void rw_log_trim_epochs(struct rw_log *log)
{
    struct rw_manifest *m = &log->state.manifest;
    const int64_t start = atomic_load(&log->state.start);
    if (start == atomic_load(&log->state.end) && log->state.epochs.n > 0 &&
        log->state.epochs.at[0].start < start && !m->must_be_copied) {
        log->state.manifest_file.is_dirty |= m->emptied_at != start;
        m->emptied_at = start;
        m->emptied_epoch = rw_epochs_at(&log->state.epochs, start - 1);
    }
    rw_epochs_truncate_start(&log->state.epochs, start);
}

int32_t rw_log_emptied_epoch(struct rw_log *log)
{
    rw_log_lock(log);
    const int64_t at = log->state.manifest.emptied_at, epoch = log->state.manifest.emptied_epoch;
    rw_log_unlock(log);
    return at > 0 && at == rw_log_start(log) && at == rw_log_end(log) ? (int32_t)epoch : -1;
}

/* [L] A checkpoint without entries does not show where it begins, so the manifest must. */
void rw_log_truncate_epochs(struct rw_log *log, int64_t offset)
{
    rw_epochs_truncate_end(&log->state.epochs, offset);
    if (log->state.epochs.n == 0 && log->state.manifest.emptied_at != offset) {
        log->state.manifest.emptied_at = offset;
        log->state.manifest.emptied_epoch = -1;
    }
}

int rw_log_load_epoch_checkpoint(struct rw_log *log, struct rw_log_evidence *e)
{
    struct rw_buf text = {0};
    int rc = rw_file_load_in(log->env, log->dir, RW_EPOCHS_NAME, &text);
    if (!rc)
        rc = rw_epochs_parse(&log->state.epochs, (const char *)text.p, text.n);
    e->epochs_crc = rc ? RW_NO_EPOCHS_CRC : (int64_t)rw_crc32c(0, text.p, text.n);
    e->first_epoch_start = log->state.epochs.n ? log->state.epochs.at[0].start : INT64_MAX;
    log->state.epochs.dirty = rc && rc != RW_E_NOT_FOUND;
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
    durably |= log->state.manifest.indexed_from > 0 || log->kind == RW_LOG_METADATA;
    const bool is_due = log->state.epochs.dirty || (durably && log->state.are_epochs_unsynced);
    if (is_due)
        rw_epochs_format(&log->state.epochs, &text);
    log->state.epochs.dirty = false;
    rw_log_unlock(log);
    if (!is_due)
        return RW_OK;
    int rc = text.failed ? RW_E_NOMEM : rw_path_join(&path, log->dir, RW_EPOCHS_NAME, NULL);
    if (!rc)
        rc = rw_file_replace(log->env, path.s, text.p, text.n, durably);
    rw_buf_deinit(&text);
    log->state.are_epochs_unsynced = !durably;
    rw_log_lock(log);
    log->state.epochs.dirty |= rc != RW_OK;
    rw_log_unlock(log);
    return rc;
}

int rw_log_reserve_epochs(struct rw_log *log, size_t n)
{
    return rw_epochs_reserve(&log->state.epochs, n);
}

void rw_log_note_epoch(struct rw_log *log, const struct rw_batch *batch)
{
    rw_epochs_assign(&log->state.epochs, batch->leader_epoch, batch->base_offset);
}

static bool are_equal(const struct rw_epochs *a, const struct rw_epochs *b)
{
    for (size_t i = 0; i < a->n && i < b->n; i++)
        if (a->at[i].epoch != b->at[i].epoch || a->at[i].start != b->at[i].start)
            return false;
    return a->n == b->n;
}

void rw_log_take_epochs(struct rw_log *log, struct rw_epochs take_found)
{
    struct rw_epochs checkpoint = log->state.epochs;
    log->state.epochs = take_found;
    rw_epochs_truncate_end(&log->state.epochs, rw_log_end(log));
    rw_log_trim_epochs(log);
    rw_epochs_truncate_end(&log->state.epochs, rw_log_end(log));
    log->state.epochs.dirty = checkpoint.dirty || !are_equal(&log->state.epochs, &checkpoint);
    rw_epochs_deinit(&checkpoint);
}
