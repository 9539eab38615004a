/* See create.h. */
#include "log/create.h"

#include "base/crc32c.h"
#include "log/checkpoint.h"
#include "log/state.h"

/* Writes the checkpoint that the first flush would write, while the manifest and the directory
 * still await their syncs. A crash during the first flush can leave the same files.
 *
 * Only epoch 0 is safe to predict. A follower may copy older epochs than the current one, and
 * recovery would overwrite those with the checkpoint's. */
static int write_first_epoch(struct rw_log *log)
{
    static const char text[] = "0\n1\n0 0\n";
    struct rw_path path;
    int rc = rw_path_join(&path, log->dir, RW_EPOCHS_NAME, NULL);
    if (!rc)
        rc = rw_file_place(log->env, path.s, text, sizeof(text) - 1);
    if (rc)
        return rc;
    rw_log_note_number(log, &log->manifest.epochs_crc, rw_crc32c(0, text, sizeof(text) - 1));
    log->epochs.dirty = true; /* the first flush rewrites the file if the cache differs */
    return RW_OK;
}

static int prepare_epochs(struct rw_log *log, const struct rw_log_hints *hints)
{
    if (!log->is_served || rw_log_end(log) > 0)
        return RW_OK;
    if (log->is_new && hints->expects_epoch_zero)
        return write_first_epoch(log);
    /* An interrupted creation can leave a checkpoint without a checksum. On a full disk, the next
     * flush tries again. */
    const int rc = log->manifest.epochs_crc == RW_NO_EPOCHS_CRC ? rw_log_write_epochs(log) : RW_OK;
    return rc == RW_E_FULL ? RW_OK : rc;
}

/* Any sync that started after the log's directory was made covers its name. No log waits for
 * another log's sync, which may hang. */
static int sync_parent(const struct rw_log *log, struct rw_dir_syncs *syncs, uint64_t syncs_before)
{
    if (atomic_load(&syncs->succeeded) > syncs_before)
        return RW_OK;
    const uint64_t number = atomic_fetch_add(&syncs->started, 1) + 1;
    struct rw_path parent;
    int rc = rw_path_parent(&parent, log->dir);
    if (!rc)
        rc = log->env->vfs->ops->sync_dir(log->env->vfs, parent.s);
    if (!rc)
        atomic_store(&syncs->succeeded, number);
    return rc;
}

/* Recovery cannot tell a partition replica that never had a manifest from one that has lost it, and
 * would distrust its records. So this also holds if an earlier attempt has made the directory. */
static bool needs_manifest(const struct rw_log *log)
{
    return log->is_new || (log->is_replica && log->resumes && rw_log_end(log) == 0);
}

int rw_log_finish_creation(struct rw_log *log, const struct rw_log_hints *hints,
                           uint64_t syncs_before)
{
    int rc = prepare_epochs(log, hints);
    if (!rc)
        rc = rw_log_sync_manifest(log);
    if (!rc && log->manifest_file.is_dirty && needs_manifest(log))
        rc = RW_E_FULL; /* a log without records waits for room, as it does for its other files */
    if (!rc)
        rc = log->env->vfs->ops->sync_dir(log->env->vfs, log->dir);
    if (!rc)
        rc = sync_parent(log, hints->parent_syncs, syncs_before);
    log->is_new = false;
    return rc;
}
