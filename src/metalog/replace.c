/*
 * Replaces the directory of a metadata log. The new one is written beside it as <name>.new and
 * synced. Only then does the old one go, and the new one take its name. So after a crash:
 *
 *   the log's name   <name>.new   what is done
 *   exists           exists       the new one may be incomplete, and is deleted
 *   is missing       exists       the new one is whole, and is renamed
 */
#include "metalog/metalog.h"
#include "metalog/snapshot_file.h"
#include "metalog/stored_log.h"
#include "log/format/checkpoint.h"
#include "log/format/entry.h"
#include "log/format/epochs.h"

struct places {
    struct rw_path log, next, old;
};

static int locate(const char *root, struct places *ret_places)
{
    int rc = rw_path_join(&ret_places->log, root, RW_METALOG_NAME, NULL);
    if (rc == RW_OK)
        rc = rw_path_join(&ret_places->old, root, RW_METALOG_NAME, ".old-delete");
    return rc ? rc : rw_path_join(&ret_places->next, root, RW_METALOG_NAME, ".new");
}

static int put_in_place(const struct rw_env *env, const char *root, const struct places *p)
{
    const int rc = env->vfs->ops->rename(env->vfs, p->next.s, p->log.s);
    return rc ? rc : env->vfs->ops->sync_dir(env->vfs, root);
}

int rw_stored_log_settle(const struct rw_env *env, const char *root)
{
    struct places p;
    struct rw_stat st;
    int rc = locate(root, &p);
    if (rc == RW_OK)
        rc = env->vfs->ops->stat(env->vfs, p.next.s, &st);
    if (rc)
        return rc == RW_E_NOT_FOUND ? RW_OK : rc;
    rc = env->vfs->ops->stat(env->vfs, p.log.s, &st);
    if (rc == RW_E_NOT_FOUND)
        return put_in_place(env, root, &p);
    return rc ? rc : rw_log_remove(env, p.next.s);
}

/* A later repair needs it if the last batch of an epoch is corrupt (examine.c). */
static int write_epoch_checkpoint(const struct rw_env *env, const char *dir,
                                  const struct rw_remains *whole)
{
    struct rw_epochs epochs;
    struct rw_buf text = {0};
    struct rw_path path;
    rw_epochs_init(&epochs);
    int rc = rw_path_join(&path, dir, RW_EPOCHS_NAME, NULL);
    bool ascend = true;
    for (size_t i = 0; i < whole->n && rc == RW_OK; i++) {
        ascend &= whole->rows[i].mark.epoch >= rw_epochs_latest(&epochs);
        if ((rc = rw_epochs_reserve(&epochs, 1)) == RW_OK)
            rw_epochs_assign(&epochs, whole->rows[i].mark.epoch, whole->rows[i].base);
    }
    rw_epochs_format(&epochs, &text);
    if (rc == RW_OK && ascend)
        rc = text.failed ? RW_E_NOMEM : rw_file_replace(env, path.s, text.p, text.n, true);
    rw_buf_deinit(&text);
    rw_epochs_deinit(&epochs);
    return rc;
}

static int write_batch_index(const struct rw_env *env, const char *dir,
                             const struct rw_remains *whole)
{
    struct rw_buf entries = {0};
    struct rw_path path;
    struct rw_batch b;
    int rc = rw_path_of(&path, dir, whole->snapshot.end, RW_SUFFIX_BATCHINDEX, NULL);
    for (const struct rw_remains_row *row = whole->rows; !rc && row < whole->rows + whole->n;
         row++) {
        rc = rw_batch_decode(whole->batches.p + row->at, row->size, &b);
        const struct rw_entry e = rc ? (struct rw_entry){0} : rw_entry_of(&b, row->at);
        rw_entry_add(&entries, &e);
    }
    if (rc == RW_OK)
        rc = entries.failed ? RW_E_NOMEM : rw_file_replace(env, path.s, entries.p, entries.n, true);
    rw_buf_deinit(&entries);
    return rc;
}

/* The state comes first, so that its mark shows an incomplete directory for what it is. The next
 * open of the log makes the other indexes. */
static int write_log(const struct rw_env *env, const char *dir, const struct rw_remains *whole,
                     const struct rw_quorum_state *state)
{
    struct rw_path segment;
    int rc = env->vfs->ops->mkdir(env->vfs, dir);
    if (rc == RW_OK)
        rc = rw_quorum_state_write(env, dir, state);
    if (rc == RW_OK && whole->snapshot_bytes.n > 0)
        rc = rw_snapshot_write(env, dir, whole->snapshot,
                               rw_slice(whole->snapshot_bytes.p, whole->snapshot_bytes.n));
    if (rc == RW_OK)
        rc = write_epoch_checkpoint(env, dir, whole);
    if (rc == RW_OK)
        rc = write_batch_index(env, dir, whole);
    if (rc == RW_OK)
        rc = rw_path_of(&segment, dir, whole->snapshot.end, RW_SUFFIX_LOG, NULL);
    return rc ? rc : rw_file_replace(env, segment.s, whole->batches.p, whole->batches.n, true);
}

/* Not by rw_log_remove(), which on a full disk deletes in place: a crash would leave a part of the
 * old log under the log's name. What is called *-delete goes at a broker's start at the latest. */
static int retire_old(const struct rw_env *env, const struct places *p, bool keeps_old)
{
    int rc = rw_log_remove(env, p->old.s);
    if (rc == RW_OK)
        rc = keeps_old ? rw_log_set_aside(env, p->log.s)
                       : env->vfs->ops->rename(env->vfs, p->log.s, p->old.s);
    return rc == RW_E_NOT_FOUND ? RW_OK : rc;
}

int rw_stored_log_replace(const struct rw_env *env, const char *root,
                          const struct rw_remains *whole, struct rw_quorum_state state,
                          bool keeps_old)
{
    struct places p;
    state.synced = rw_remains_last(whole);
    int rc = locate(root, &p);
    if (rc == RW_OK)
        rc = rw_stored_log_settle(env, root);
    if (rc == RW_OK)
        rc = write_log(env, p.next.s, whole, &state);
    if (rc == RW_OK)
        rc = env->vfs->ops->sync_dir(env->vfs, root);
    if (rc == RW_OK)
        rc = retire_old(env, &p, keeps_old);
    if (rc == RW_OK)
        rc = put_in_place(env, root, &p);
    return rc ? rc : rw_log_remove(env, p.old.s);
}
