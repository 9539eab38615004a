/*
 * A data directory: its lock, its identity, the clean-shutdown mark and the checkpoints beside the
 * partitions. The checkpoints are read once at open; from then on `checkpoints` is what the files
 * say, under the mutex, which is held while a file is written: the order of the writes is that of
 * the values.
 */
#include "log/datadir/dir.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/assert.h"
#include "base/mem.h"
#include "log/format/checkpoint.h"
#include "log/recovery/recovery.h"
#include "log/datadir/inventory.h"
#include "log/datadir/trash.h"
#include "log/format/path.h"

struct rw_log_dir {
    const struct rw_env *env;
    char *path;
    struct rw_file *lock;
    struct rw_log_dir_identity identity;
    bool clean;
    /* in the mark: Apache Kafka compares it with that of the last registration */
    int64_t broker_epoch;
    bool was_marked_cold; /* [L] since the open */
    struct rw_mutex *mutex;
    struct rw_offset_table checkpoints[RW_CHECKPOINT_HIGH_WATERMARK + 1]; /* [L] */
    uint64_t generation;                                                  /* [L] */
    struct rw_dir_syncs syncs;
};

struct rw_dir_syncs *rw_log_dir_syncs(struct rw_log_dir *d)
{
    return &d->syncs;
}

/* ---- checkpoints ---- */

const char *rw_checkpoint_name(enum rw_checkpoint which)
{
    return rw_item_name((enum rw_item)which);
}

/* Taking the mutex changes nothing that a caller of a const function could see. */
static void lock(const struct rw_log_dir *d)
{
    d->env->sync->lock(d->env->sync, d->mutex);
}

static void unlock(const struct rw_log_dir *d)
{
    d->env->sync->unlock(d->env->sync, d->mutex);
}

int64_t rw_log_dir_checkpoint(const struct rw_log_dir *d, enum rw_checkpoint which,
                              const char *topic, int32_t partition)
{
    lock(d);
    int64_t offset = rw_offset_table_find(&d->checkpoints[which], topic, partition);
    unlock(d);
    return offset;
}

uint64_t rw_log_dir_generation(const struct rw_log_dir *d)
{
    lock(d);
    uint64_t generation = d->generation;
    unlock(d);
    return generation;
}

/* [L] Writes the lines, unless making them has failed with `rc`. Takes them over in any case. */
static int replace_lines(struct rw_log_dir *d, enum rw_checkpoint which,
                         struct rw_offset_table *lines, int rc)
{
    if (!rc)
        rc = rw_offset_table_store(d->env, d->path, which, lines);
    struct rw_offset_table gone = *lines;
    if (!rc) {
        gone = d->checkpoints[which];
        d->checkpoints[which] = *lines;
    }
    rw_offset_table_deinit(&gone);
    return rc;
}

int rw_log_dir_set_checkpoint(struct rw_log_dir *d, enum rw_checkpoint which, const char *topic,
                              int32_t partition, int64_t offset)
{
    struct rw_offset_table changed = {0};
    int rc = RW_OK;
    lock(d);
    d->generation++;
    const struct rw_offset_table *now = &d->checkpoints[which];
    if (rw_offset_table_find(now, topic, partition) != offset) {
        rc = rw_offset_table_add_changed(&changed, now,
                                         (struct rw_checkpoint_entry){topic, partition, offset});
        rc = replace_lines(d, which, &changed, rc);
    }
    unlock(d);
    return rc;
}

/* [L] */
static int drop_topic(struct rw_log_dir *d, enum rw_checkpoint which, const char *topic)
{
    const struct rw_offset_table *now = &d->checkpoints[which];
    struct rw_offset_table kept = {0};
    int rc = RW_OK;
    for (size_t i = 0; i < now->n && !rc; i++)
        if (strcmp(now->at[i].topic, topic) != 0)
            rc = rw_offset_table_add(&kept, now->at[i].topic, now->at[i].partition,
                                     now->at[i].offset);
    return replace_lines(d, which, &kept, rc);
}

int rw_log_dir_forget_topic(struct rw_log_dir *d, const char *topic, int32_t partition)
{
    int rc = RW_OK;
    lock(d);
    d->generation++;
    for (size_t i = 0; i < RW_COUNT(d->checkpoints) && !rc; i++)
        if (rw_offset_table_find(&d->checkpoints[i], topic, partition) >= 0)
            rc = drop_topic(d, (enum rw_checkpoint)i, topic);
    unlock(d);
    return rc;
}

int rw_log_dir_write_collected(struct rw_log_dir *d, enum rw_checkpoint which,
                               const struct rw_checkpoint_entry *entries, size_t n,
                               uint64_t generation)
{
    struct rw_offset_table lines = {0};
    lock(d);
    int rc = d->generation == generation ? RW_OK : RW_E_AGAIN;
    for (size_t i = 0; i < n && !rc; i++)
        rc = rw_offset_table_add(&lines, entries[i].topic, entries[i].partition, entries[i].offset);
    rc = replace_lines(d, which, &lines, rc);
    unlock(d);
    return rc;
}

/* ---- partitions ---- */

struct walk {
    struct rw_log_dir *d;
    struct rw_offset_table found; /* topic, partition; the offset is not used */
    struct rw_offset_table doomed;
};

static int see_name(void *arg, const char *name)
{
    struct walk *w = arg;
    char topic[512];
    int32_t partition;
    struct rw_path path;
    struct rw_stat st;
    if (strlen(name) >= sizeof(topic))
        return RW_OK;
    bool doomed = rw_name_ends(name, "-delete") && !rw_name_ends(name, RW_SUFFIX_TRASH);
    if (!doomed && !rw_name_partition(name, topic, &partition))
        return RW_OK;
    int rc = rw_path_join(&path, w->d->path, name, NULL);
    if (!rc)
        rc = w->d->env->vfs->ops->stat(w->d->env->vfs, path.s, &st);
    if (rc == RW_E_NOT_FOUND) /* but it was listed */
        rw_diag(w->d->env->diag, RW_ERROR, "log",
                "a partition is a link that leads nowhere: mount its disk, or remove the link",
                rw_kv_str("link", path.s));
    if (rc || !st.is_dir)
        return rc;
    return doomed ? rw_offset_table_add(&w->doomed, name, 0, 0)
                  : rw_offset_table_add(&w->found, topic, partition, 0);
}

/* The rest of a deletion that did not end. It is in nobody's way: what can not go stays. */
static void remove_doomed(struct rw_log_dir *d, const char *name)
{
    struct rw_path path;
    int rc = rw_path_join(&path, d->path, name, NULL);
    if (!rc)
        rc = rw_log_finish_remove(d->env, path.s);
    if (rc)
        rw_diag(d->env->diag, RW_WARN, "log", "could not delete what is left of a deleted log",
                rw_kv_str("dir", name), rw_kv_code("error", rc));
}

int rw_log_dir_partitions(struct rw_log_dir *d,
                          int (*each)(void *arg, const char *topic, int32_t partition,
                                      const char *path),
                          void *arg)
{
    struct walk w = {.d = d};
    int rc = d->env->vfs->ops->list(d->env->vfs, d->path, see_name, &w);
    for (size_t i = 0; i < w.doomed.n && !rc; i++)
        remove_doomed(d, w.doomed.at[i].topic);
    for (size_t i = 0; i < w.found.n && !rc; i++) {
        struct rw_path path;
        int n = snprintf(path.s, sizeof(path.s), "%s/%s-%" PRId32, d->path, w.found.at[i].topic,
                         w.found.at[i].partition);
        rc = n > 0 && (size_t)n < sizeof(path.s) ? RW_OK : RW_E_TOO_BIG;
        if (!rc)
            rc = each(arg, w.found.at[i].topic, w.found.at[i].partition, path.s);
    }
    rw_offset_table_deinit(&w.found);
    rw_offset_table_deinit(&w.doomed);
    return rc;
}

/* ---- open and close ---- */

static int make_dirs(const struct rw_env *env, const char *path)
{
    struct rw_stat st;
    struct rw_path parent;
    int rc = env->vfs->ops->stat(env->vfs, path, &st);
    if (rc == RW_OK)
        return st.is_dir ? RW_OK : RW_E_EXISTS;
    if (rc != RW_E_NOT_FOUND)
        return rc;
    rc = rw_path_parent(&parent, path);
    if (!rc && strcmp(parent.s, path) != 0)
        rc = make_dirs(env, parent.s);
    if (!rc)
        rc = env->vfs->ops->mkdir(env->vfs, path);
    if (rc == RW_E_EXISTS)
        rc = RW_OK;
    return rc ? rc : env->vfs->ops->sync_dir(env->vfs, parent.s);
}

static int take_lock(struct rw_log_dir *d, struct rw_err *err)
{
    const int rc = rw_file_lock_in(d->env, d->path, RW_LOCK_NAME, &d->lock);
    if (rc == RW_E_LOCKED)
        return rw_err_set(err, rc,
                          "%s is in use by another process (%s/" RW_LOCK_NAME " is locked)",
                          d->path, d->path);
    return rc ? rw_err_set(err, rc, "cannot lock %s/" RW_LOCK_NAME ": %s", d->path,
                           rw_code_text(rc))
              : RW_OK;
}

struct rw_file *rw_log_dir_lock_file(const struct rw_log_dir *d)
{
    return d->lock;
}

/* Reads only. *ret_new: it has no identity yet. */
static int look_at_identity(struct rw_log_dir *d, const struct rw_log_dir_identity *want,
                            bool *ret_new, struct rw_err *err)
{
    int rc = rw_identity_read(d->env, d->path, &d->identity, err);
    *ret_new = rc == RW_E_NOT_FOUND && want;
    if (*ret_new) {
        d->identity = *want;
        return rw_identity_check_new(d->env, d->path, err);
    }
    return rc || !want ? rc : rw_identity_check_node(d->path, &d->identity, want->node_id, err);
}

/* A checkpoint that is missing or damaged is not fatal: recovery then looks at everything. */
static int take_inventory(struct rw_log_dir *d)
{
    struct rw_inventory inv = {.env = d->env, .dir = d->path};
    struct rw_path path;
    const int rc = rw_inventory_read(&inv, RW_ITEMS_OF_LOGS);
    for (enum rw_item item = 0; item < RW_ITEMS; item++)
        if (inv.items[item].code == RW_E_CORRUPT &&
            !rw_path_join(&path, d->path, rw_item_name(item), NULL))
            rw_diag(d->env->diag, RW_WARN, "log", "a checkpoint is damaged and ignored",
                    rw_kv_str("path", path.s));
    for (size_t i = 0; i < RW_COUNT(d->checkpoints); i++) {
        d->checkpoints[i] = inv.checkpoints[i];
        inv.checkpoints[i] = (struct rw_offset_table){0};
    }
    d->clean = inv.items[RW_ITEM_CLEAN_MARK].state == RW_ITEM_PRESENT;
    /* Without recovery points nothing would show that a log has lost its end since. */
    d->broker_epoch =
        inv.items[RW_ITEM_RECOVERY_POINTS].state == RW_ITEM_PRESENT ? inv.broker_epoch : -1;
    rw_inventory_deinit(&inv);
    return rc;
}

/* Removes the clean-shutdown mark durably: from now on a crash is a crash. Without one, only the
 * process may have died, between a rename and the sync of the directory. Then the names that were
 * read are in the cache alone: what is built on them must not see older ones come back. */
static int take_mark(struct rw_log_dir *d)
{
    const int rc = d->clean ? rw_file_unlink_in(d->env, d->path, RW_CLEAN_NAME) : RW_OK;
    return rc ? rc : d->env->vfs->ops->sync_dir(d->env->vfs, d->path);
}

static void remove_lock_file(const struct rw_log_dir *d)
{
    if (rw_file_unlink_in(d->env, d->path, RW_LOCK_NAME))
        rw_diag(d->env->diag, RW_WARN, "log", "an empty lock file was left",
                rw_kv_str("dir", d->path));
}

struct check {
    int (*run)(void *arg, const struct rw_log_dir *d, struct rw_err *ret_err);
    void *arg;
};

/* Everything that may speak against it, before the first change. */
static int check_before_open(struct rw_log_dir *d, const struct rw_log_dir_identity *want,
                             const struct check *check, bool *ret_new, struct rw_err *err)
{
    int rc = look_at_identity(d, want, ret_new, err);
    if (rc)
        return rc;
    rc = take_inventory(d);
    if (rc)
        return rw_err_set(err, rc, "cannot read %s: %s", d->path, rw_code_text(rc));
    return check->run ? check->run(check->arg, d, err) : RW_OK;
}

/* Whoever made the directory may have been killed before its name was durable. Where the parent
 * cannot be read, an administrator has made it. */
static int begin_directory(struct rw_log_dir *d)
{
    struct rw_path parent;
    int rc = rw_path_parent(&parent, d->path);
    if (!rc)
        rc = d->env->vfs->ops->sync_dir(d->env->vfs, parent.s);
    return rc == RW_E_IO ? rc : rw_identity_write(d->env, d->path, &d->identity);
}

static int open_steps(struct rw_log_dir *d, const struct rw_log_dir_identity *want,
                      const struct check *check, struct rw_err *err)
{
    bool is_new;
    /* First without the lock, which may be another program's, or a file that has to be made. */
    int rc = look_at_identity(d, want, &is_new, err);
    if (rc)
        return rc;
    rc = make_dirs(d->env, d->path);
    if (rc)
        return rw_err_set(err, rc, "cannot create %s: %s", d->path, rw_code_text(rc));
    bool had_lock_file = rw_file_is_in(d->env, d->path, RW_LOCK_NAME);
    rc = take_lock(d, err);
    if (rc)
        return rc;
    rc = check_before_open(d, want, check, &is_new, err);
    if (rc) {
        if (!had_lock_file)
            remove_lock_file(d);
        return rc;
    }
    if (is_new)
        rc = begin_directory(d);
    if (rc)
        return rw_err_set(err, rc, "cannot write %s/" RW_IDENTITY_FILE ": %s", d->path,
                          rw_code_text(rc));
    rc = take_mark(d);
    return rc ? rw_err_set(err, rc, "cannot write to %s: %s", d->path, rw_code_text(rc)) : RW_OK;
}

static void dir_free(struct rw_log_dir *d)
{
    for (size_t i = 0; i < RW_COUNT(d->checkpoints); i++)
        rw_offset_table_deinit(&d->checkpoints[i]);
    rw_file_close(d->lock);
    if (d->mutex)
        d->env->sync->mutex_free(d->env->sync, d->mutex);
    rw_free(d->path);
    rw_free(d);
}

int rw_log_dir_open_if(const struct rw_env *env, const char *path,
                       const struct rw_log_dir_identity *want,
                       int (*check)(void *arg, const struct rw_log_dir *d, struct rw_err *ret_err),
                       void *arg, struct rw_log_dir **ret_dir, struct rw_err *ret_err)
{
    struct rw_log_dir *d = rw_zalloc(sizeof(*d));
    if (!d)
        return rw_err_set(ret_err, RW_E_NOMEM, "out of memory");
    d->env = env;
    d->path = rw_strdup(path);
    int rc = d->path ? env->sync->mutex_new(env->sync, &d->mutex) : RW_E_NOMEM;
    if (!rc)
        rc = open_steps(d, want, &(struct check){check, arg}, ret_err);
    if (rc) {
        dir_free(d);
        return rc;
    }
    *ret_dir = d;
    return RW_OK;
}

int rw_log_dir_open(const struct rw_env *env, const char *path,
                    const struct rw_log_dir_identity *want, struct rw_log_dir **ret_dir,
                    struct rw_err *ret_err)
{
    return rw_log_dir_open_if(env, path, want, NULL, NULL, ret_dir, ret_err);
}

void rw_log_dir_identity(const struct rw_log_dir *d, struct rw_log_dir_identity *ret_identity)
{
    *ret_identity = d->identity;
}

int rw_log_dir_mark_cold(struct rw_log_dir *d)
{
    struct rw_log_dir_identity marked = d->identity;
    marked.has_cold_records = true;
    lock(d);
    const bool is_marked = d->identity.has_cold_records || d->was_marked_cold;
    const int rc = is_marked ? RW_OK : rw_identity_write(d->env, d->path, &marked);
    d->was_marked_cold = rc == RW_OK;
    unlock(d);
    return rc;
}

const char *rw_log_dir_path(const struct rw_log_dir *d)
{
    return d->path;
}

bool rw_log_dir_was_clean(const struct rw_log_dir *d)
{
    return d->clean;
}

void rw_log_dir_set_broker_epoch(struct rw_log_dir *d, int64_t epoch)
{
    d->broker_epoch = epoch;
}

int64_t rw_log_dir_broker_epoch(const struct rw_log_dir *d)
{
    return d->broker_epoch;
}

void rw_log_dir_close(struct rw_log_dir *d, bool clean)
{
    if (!d)
        return;
    struct rw_path path;
    if (clean && rw_path_join(&path, d->path, RW_CLEAN_NAME, NULL) == RW_OK) {
        char mark[64];
        int n = snprintf(mark, sizeof(mark), "{\"version\":0,\"brokerEpoch\":%" PRId64 "}",
                         d->broker_epoch);
        int rc = rw_file_replace(d->env, path.s, mark, (size_t)n, true);
        if (rc)
            /* Then the next start scans: slower, not wrong. */
            rw_diag(d->env->diag, RW_WARN, "log", "cannot leave the clean-shutdown mark",
                    rw_kv_str("path", path.s), rw_kv_code("error", rc));
    }
    dir_free(d);
}
