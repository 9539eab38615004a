/* Makes a new log durable. docs/internals/design/recovery.md says what each sync protects. */
#include "log/recovery/recovery.h"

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
static bool needs_manifest(const struct rw_log *log, bool is_new)
{
    return is_new || (log->is_replica && log->kind == RW_LOG_PARTITION && rw_log_end(log) == 0);
}

int rw_log_finish_creation(struct rw_log *log, const struct rw_log_opening *opening)
{
    struct rw_dir_syncs unshared = {0}, *shared = opening->args->parent_syncs;
    int rc = rw_log_sync_manifest(log);
    if (!rc && log->state.manifest_file.is_dirty && needs_manifest(log, opening->is_new))
        rc = RW_E_FULL; /* a log without records waits for room, as it does for its other files */
    if (!rc)
        rc = log->env->vfs->ops->sync_dir(log->env->vfs, log->dir);
    if (!rc)
        rc = sync_parent(log, shared ? shared : &unshared, opening->syncs_before);
    if (opening->is_new)
        rw_log_note_names_synced(log);
    return rc;
}
