/*
 * A label is an empty file with a number in its name. It says what Kafka's files have no field for.
 * Changing one is a rename: atomic, without a sync of content, and possible on a full disk.
 *
 * Only a replica's log has labels. Any other open for writing removes them, since it would not keep
 * them true.
 */
#include "log/state.h"

#include <string.h>

#include "log/checkpoint.h"

static const char *const suffixes[RW_LABELS] = {
    [RW_LABEL_WHOLE_FROM] = RW_SUFFIX_WHOLE_FROM, [RW_LABEL_EPOCHS_CRC] = RW_SUFFIX_EPOCHS_CRC,
    [RW_LABEL_GAPS_BELOW] = RW_SUFFIX_GAPS_BELOW, [RW_LABEL_LISTED_FROM] = RW_SUFFIX_LISTED_FROM,
    [RW_LABEL_AGREED] = RW_SUFFIX_AGREED,
};

static int remove_label(struct rw_log *log, enum rw_label label, int64_t value)
{
    struct rw_path path;
    const int rc = rw_path_of(&path, log->dir, value, suffixes[label], NULL);
    return rc ? rc : rw_file_remove(log->env, path.s);
}

int rw_log_see_label(struct rw_log *log, int64_t value, const char *suffix)
{
    for (enum rw_label label = 0; label < RW_LABELS; label++) {
        if (strcmp(suffix, suffixes[label]) != 0)
            continue;
        /* There are two where an older copy of the directory was put over it. */
        int64_t unwanted = value;
        if (log->is_replica && value > log->labels[label])
            unwanted = atomic_exchange(&log->labels[label], value);
        log->dir_changes += unwanted != RW_NO_LABEL;
        return unwanted == RW_NO_LABEL ? RW_OK : remove_label(log, label, unwanted);
    }
    return RW_OK;
}

static int write_label(struct rw_log *log, enum rw_label label, int64_t value)
{
    struct rw_vfs *vfs = log->env->vfs;
    struct rw_path from, to;
    struct rw_file *f = NULL;
    int rc = rw_path_of(&to, log->dir, value, suffixes[label], NULL);
    if (!rc && log->labels[label] == RW_NO_LABEL)
        rc = rw_vfs_open(vfs, to.s, RW_OPEN_WRITE | RW_OPEN_CREATE, &f);
    else if (!rc && !(rc = rw_path_of(&from, log->dir, log->labels[label], suffixes[label], NULL)))
        rc = vfs->ops->rename(vfs, from.s, to.s);
    rw_file_close(f);
    return rc;
}

int rw_log_set_label(struct rw_log *log, enum rw_label label, int64_t value)
{
    const int64_t old = log->labels[label];
    if (!log->is_replica || old == value)
        return RW_OK;
    if (value != RW_NO_LABEL && write_label(log, label, value) == RW_OK) {
        log->labels[label] = value;
        return RW_OK;
    }
    /* Without a label less damage is noticed; with an outdated one, some would be imagined. */
    const int rc = old == RW_NO_LABEL ? RW_OK : remove_label(log, label, old);
    log->labels[label] = RW_NO_LABEL;
    return rc ? rw_log_fail(log, rc, "removing a label", old) : RW_OK;
}

int rw_log_create_label(struct rw_log *log, enum rw_label label, int64_t value)
{
    const int rc = write_label(log, label, value);
    if (rc)
        return rc;
    log->labels[label] = value;
    rw_log_lock(log);
    log->dir_changes++;
    rw_log_unlock(log);
    return RW_OK;
}

int rw_log_change_label(struct rw_log *log, enum rw_label label, int64_t value)
{
    const int64_t old = log->labels[label];
    const int rc = rw_log_set_label(log, label, value);
    rw_log_lock(log);
    log->dir_changes += log->labels[label] != old;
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

/* A disk that is too full for the label must not stop the partition. */
int rw_log_store_agreement(struct rw_log *log)
{
    const int32_t epoch = log->agreeing;
    if (epoch <= log->agreed)
        return RW_OK;
    int rc = rw_log_change_label(log, RW_LABEL_AGREED, epoch);
    if (!rc)
        rc = rw_log_sync_directory(log);
    if (!rc)
        log->agreed = epoch;
    return rc;
}
