/* See evidence.h. */
#include "log/recovery/evidence.h"

static int examine_size(const struct rw_log_listing *l, struct rw_log_evidence *e)
{
    struct rw_stat st = {0};
    const int rc =
        l->bases_n == 1 ? rw_segment_stat(l->log->env, l->log->dir, l->bases[0], &st) : RW_OK;
    e->is_empty = l->bases_n <= 1 && st.size == 0;
    return rc;
}

int rw_log_gather_evidence(const struct rw_log_listing *l, const struct rw_log_open_args *args,
                           struct rw_log_evidence *e)
{
    struct rw_log *log = l->log;
    *e = (struct rw_log_evidence){.is_served = rw_log_is_served(log),
                                  .is_replica = log->is_replica,
                                  .is_compacted = log->config.cleanup_compact,
                                  .is_untiered = args->is_untiered,
                                  .start = args->start_offset,
                                  .synced = args->synced,
                                  .committed = args->committed,
                                  .first_base = l->bases_n ? l->bases[0] : -1,
                                  .last_base = l->bases_n ? l->bases[l->bases_n - 1] : -1,
                                  .has_own_files = l->has_own_files,
                                  .has_old_labels = l->has_old_labels,
                                  .has_lock_file = l->has_lock_file,
                                  .manifest = &log->state.manifest};
    int rc = args->clean || log->read_only ? RW_OK : rw_log_drop_cached_manifest(log);
    if (!rc)
        rc = rw_log_load_manifest(log, e);
    e->was_synced_always = log->state.manifest.is_synced_always;
    rw_log_note_policy(log);
    if (!rc && l->has_old_labels)
        rc = rw_log_convert_old_labels(log);
    if (!rc && l->has_sync_point)
        rc = rw_log_read_old_sync_point(log, &e->synced);
    if (!rc)
        rc = rw_log_load_epoch_checkpoint(log, e);
    if (!rc)
        rc = rw_log_allow_for_kafka(log);
    return rc || !rw_log_is_served(log) || e->manifest_state == RW_FILE_READABLE
               ? rc
               : examine_size(l, e);
}
