/*
 * Puts a compacted file in the place of the segments [base, end), with Kafka's file names.
 *
 *   step                                      after a crash behind it
 *   1 N.log.cleaned and N.batchindex.swap     the files are deleted
 *     are written and synced
 *   2 the first is renamed to N.log.swap      steps 3 and 4 are done again
 *   3 the other old files are removed         the same
 *   4 N.batchindex and then N.log are         the three other indexes are rebuilt
 *     replaced
 *   5 those indexes get their names
 *
 * A repair skips step 3, and calls its file N.log.spliced in step 2.
 * The directory is synced between the steps. A read-only log reads N.log.swap where there is one.
 */
#include "log/format/checkpoint.h"
#include "log/compact/files.h"

int rw_log_rename_segment(const struct rw_log *log, int64_t base, const char *old_suffix,
                          const char *new_suffix)
{
    struct rw_path from, to;
    int rc = rw_path_of(&from, log->dir, base, RW_SUFFIX_LOG, old_suffix);
    if (!rc)
        rc = rw_path_of(&to, log->dir, base, RW_SUFFIX_LOG, new_suffix);
    return rc ? rc : log->env->vfs->ops->rename(log->env->vfs, from.s, to.s);
}

static int sync_names(const struct rw_log *log)
{
    return log->env->vfs->ops->sync_dir(log->env->vfs, log->dir);
}

int rw_swap_commit(const struct rw_log *log, int64_t base)
{
    return rw_log_rename_segment(log, base, RW_SUFFIX_CLEANED, RW_SUFFIX_SWAP);
}

/* Not found: an earlier try came this far. */
static int drop_stage(const struct rw_log *log, int64_t base, const char *suffix, const char *stage)
{
    struct rw_path from, to;
    int rc = rw_path_of(&from, log->dir, base, suffix, stage);
    if (!rc)
        rc = rw_path_of(&to, log->dir, base, suffix, NULL);
    if (!rc)
        rc = log->env->vfs->ops->rename(log->env->vfs, from.s, to.s);
    return rc && rc != RW_E_NOT_FOUND ? rc : sync_names(log);
}

int rw_log_install_files(const struct rw_log *log, int64_t base, const char *stage)
{
    int rc = sync_names(log);
    if (!rc)
        rc = drop_stage(log, base, RW_SUFFIX_BATCHINDEX, RW_SUFFIX_SWAP);
    return rc ? rc : drop_stage(log, base, RW_SUFFIX_LOG, stage);
}

/* Positions change, so the offset index goes first. The next open rebuilds it. */
int rw_log_install_repaired(const struct rw_log *log, int64_t base, const char *path,
                            const struct rw_buf *entries)
{
    struct rw_path index, committed;
    int rc = entries->failed
                 ? RW_E_NOMEM
                 : rw_path_of(&index, log->dir, base, RW_SUFFIX_BATCHINDEX, RW_SUFFIX_SWAP);
    if (!rc)
        rc = rw_segment_remove_file(log->env, log->dir, base, RW_SUFFIX_INDEX);
    if (!rc)
        rc = rw_file_replace(log->env, index.s, entries->p, entries->n, true);
    if (!rc)
        rc = rw_path_of(&committed, log->dir, base, RW_SUFFIX_LOG, RW_SUFFIX_SPLICED);
    if (!rc)
        rc = log->env->vfs->ops->rename(log->env->vfs, path, committed.s);
    return rc ? rc : rw_log_install_files(log, base, RW_SUFFIX_SPLICED);
}

struct swap {
    const struct rw_log *log;
    int64_t base, end;
};

static bool is_replaced(const struct swap *swap, const char *name)
{
    int64_t offset;
    const char *suffix;
    if (!rw_name_parse(name, &offset, &suffix) || offset >= swap->end)
        return false;
    /* An older snapshot may show a transaction as open whose marker is gone now. */
    if (strcmp(suffix, RW_SUFFIX_SNAPSHOT) == 0)
        return true;
    if (strcmp(suffix, RW_SUFFIX_LOG) == 0 || strcmp(suffix, RW_SUFFIX_BATCHINDEX) == 0)
        return offset > swap->base;
    return offset >= swap->base &&
           (rw_name_ends(suffix, "index") || strcmp(suffix, RW_SUFFIX_TXNCRC) == 0);
}

static int remove_if_replaced(void *arg, const char *name)
{
    const struct swap *swap = arg;
    if (!is_replaced(swap, name))
        return RW_OK;
    return rw_file_unlink_in(swap->log->env, swap->log->dir, name);
}

int rw_swap_complete(const struct rw_log *log, int64_t base, int64_t end)
{
    struct swap swap = {log, base, end};
    int rc = sync_names(log);
    if (!rc)
        rc = log->env->vfs->ops->list(log->env->vfs, log->dir, remove_if_replaced, &swap);
    return rc ? rc : rw_log_install_files(log, base, RW_SUFFIX_SWAP);
}

int rw_swap_check_current(const struct rw_log *log)
{
    for (size_t i = 0; i < log->state.segments_n; i++) {
        const struct rw_segment *s = log->state.segments[i];
        uint64_t id;
        /* In the order in which the names appear, so that a swap can not slip through. */
        int rc = rw_segment_file_id(log->env, log->dir, s->base, RW_SUFFIX_SWAP, &id);
        if (rc == RW_E_NOT_FOUND)
            rc = rw_segment_file_id(log->env, log->dir, s->base, NULL, &id);
        if (rc || id != rw_cached_file_id(s->file))
            return rc ? rc : RW_E_NOT_FOUND;
    }
    return RW_OK;
}
