/*
 * See unused_dir.h. A directory is unused if it holds only the files that every start creates, and
 * its metadata log is intact from offset 0 and describes nothing but the node itself.
 *
 * A reset first renames the metadata log, and deletes it last. In between, the new name records
 * that the directory was found unused.
 */
#include "broker/unused_dir.h"

#include "base/assert.h"
#include "base/text.h"
#include "log/format/checkpoint.h"
#include "log/datadir/dir.h"
#include "log/datadir/inventory.h"
#include "log/format/path.h"
#include "meta/replay.h"
#include "metalog/stored_log.h"
#include "metalog/stored_quorum.h"
#include "wire/messages.h"

#define DISCARDED_LOG "rollway-unused-metadata"

struct directory {
    const struct rw_env *env;
    const char *path;
};

/* ---- the files ---- */

/* Includes the temporary files that a crash leaves. */
static bool is_bookkeeping(const char *name)
{
    const struct rw_str whole = {name, (int32_t)strlen(name)};
    for (enum rw_item item = 0; item < RW_ITEMS; item++) {
        struct rw_str rest = whole;
        if (rw_text_skip(&rest, rw_item_name(item)) && (!rest.n || rw_str_is(rest, RW_SUFFIX_TMP)))
            return true;
    }
    return rw_text_begins(whole, "rollway-founding") || rw_text_begins(whole, "rollway-reserve-");
}

static int check_entry(void *arg, const char *name)
{
    static const char *const others[] = {RW_METADATA_LOG_NAME, DISCARDED_LOG, RW_LOCK_NAME,
                                         "lost+found"};
    (void)arg;
    for (size_t i = 0; i < RW_COUNT(others); i++)
        if (strcmp(name, others[i]) == 0)
            return RW_OK;
    return is_bookkeeping(name) ? RW_OK : RW_E_EXISTS;
}

/* ---- the metadata log ---- */

static bool is_startup_record(struct rw_slice value)
{
    struct rw_meta_foreign record;
    if (rw_meta_peek(value, &record))
        return false;
    switch (record.type) {
    case RW_FEATURE_LEVEL_RECORD:
    case RW_REGISTER_BROKER_RECORD:
    case RW_BROKER_REGISTRATION_CHANGE_RECORD:
    case RW_FENCE_BROKER_RECORD:
    case RW_UNFENCE_BROKER_RECORD:
    case RW_NO_OP_RECORD:
        return true;
    default:
        return false;
    }
}

static bool is_startup_batch(struct rw_slice bytes)
{
    struct rw_batch batch;
    struct rw_records records = {0};
    struct rw_record record;
    if (rw_batch_decode(bytes.p, bytes.n, &batch))
        return false;
    if (rw_batch_is_control(&batch))
        return !rw_stored_quorum_names_others(bytes);
    int more = rw_records_open(&records, bytes.p, bytes.n);
    if (more == RW_OK) {
        do
            more = rw_records_next(&records, &record);
        while (more > 0 && is_startup_record(record.value));
    }
    rw_records_deinit(&records);
    return more == 0;
}

static bool has_unused_metadata(struct directory dir, int32_t node_id)
{
    struct rw_path path;
    struct rw_quorum_state state;
    if (rw_path_join(&path, dir.path, RW_METADATA_LOG_NAME, NULL) ||
        rw_quorum_state_read(dir.env, path.s, node_id, &state))
        return false;
    if (state.writer != RW_STATE_OURS || state.was_kafkas || state.leader_id != node_id ||
        state.has_joined || state.other_voter >= 0 || state.other_broker >= 0)
        return false;
    struct rw_remains log = {0};
    const struct rw_examination how = {&state, .was_clean = true};
    bool is_unused = rw_stored_log_examine(dir.env, dir.path, how, &log) == RW_OK &&
                     rw_remains_are_whole(&log) && log.snapshot.end == 0;
    for (size_t i = 0; is_unused && i < log.n; i++)
        is_unused = is_startup_batch(rw_slice(log.batches.p + log.rows[i].at, log.rows[i].size));
    rw_remains_deinit(&log);
    return is_unused;
}

bool rw_unused_dir_needs_reset(const struct rw_env *env, const struct rw_broker_config *b)
{
    struct rw_log_dir_identity had;
    struct rw_err err;
    struct rw_path log;
    struct rw_stat st;
    if (env->vfs->ops->list(env->vfs, b->log_dirs, check_entry, NULL) ||
        rw_path_join(&log, b->log_dirs, RW_METADATA_LOG_NAME, NULL))
        return false;
    if (env->vfs->ops->stat(env->vfs, log.s, &st) == RW_E_NOT_FOUND)
        return rw_file_is_in(env, b->log_dirs, DISCARDED_LOG);
    return rw_identity_read(env, b->log_dirs, &had, &err) == RW_OK &&
           (had.node_id != b->node_id || strcmp(had.cluster_id, b->cluster_id) != 0) &&
           has_unused_metadata((struct directory){env, b->log_dirs}, had.node_id);
}

/* ---- the reset ---- */

static int remove_bookkeeping(void *arg, const char *name)
{
    const struct directory *dir = arg;
    return is_bookkeeping(name) ? rw_file_remove_in(dir->env, dir->path, name) : RW_OK;
}

static int empty_directory(struct directory dir)
{
    struct rw_vfs *vfs = dir.env->vfs;
    struct rw_path log, discarded;
    int rc = rw_path_join(&log, dir.path, RW_METADATA_LOG_NAME, NULL);
    if (!rc)
        rc = rw_path_join(&discarded, dir.path, DISCARDED_LOG, NULL);
    if (rc)
        return rc;
    rc = vfs->ops->rename(vfs, log.s, discarded.s);
    if (!rc || rc == RW_E_NOT_FOUND)
        rc = vfs->ops->sync_dir(vfs, dir.path);
    if (!rc)
        rc = vfs->ops->list(vfs, dir.path, remove_bookkeeping, &dir);
    if (!rc)
        rc = rw_log_finish_remove(dir.env, discarded.s);
    return rc ? rc : vfs->ops->sync_dir(vfs, dir.path);
}

int rw_unused_dir_reset(const struct rw_env *env, const struct rw_broker_config *b,
                        struct rw_err *ret_err)
{
    struct rw_file *lock = NULL;
    if (!rw_unused_dir_needs_reset(env, b))
        return RW_OK;
    int rc = rw_file_lock_in(env, b->log_dirs, RW_LOCK_NAME, &lock);
    /* Its previous owner may have stored something before it released the lock. */
    if (!rc && rw_unused_dir_needs_reset(env, b)) {
        rw_diag(env->diag, RW_WARN, "broker",
                "the data directory has another identity but never stored anything: resetting it",
                rw_kv_str("dir", b->log_dirs));
        rc = empty_directory((struct directory){env, b->log_dirs});
    }
    rw_file_close(lock);
    if (rc == RW_E_LOCKED)
        return rw_err_set(ret_err, rc, "%s is in use by another process", b->log_dirs);
    return rc ? rw_err_set(ret_err, rc, "cannot reset the unused directory %s: %s", b->log_dirs,
                           rw_code_text(rc))
              : RW_OK;
}
