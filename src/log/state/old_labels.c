/*
 * Releases up to 0.3.0 kept empty files with numbers in their names where the manifest is now. This
 * is the only code that knows them.
 *
 * They are removed when the manifest has what they say. Such a release makes them again when it
 * takes the log back, so those that an open finds are never older than the manifest.
 */
#include "log/state/state.h"

#include <stdlib.h>
#include <string.h>
#include "base/crc32c.h"
#include "base/order.h"
#include "log/format/checkpoint.h"

enum label { WHOLE_FROM, LISTED_FROM, EPOCHS_CRC, GAPS_BELOW, AGREED, GAP, HOLE, LABELS };

static const char *const suffixes[HOLE] = {
    [WHOLE_FROM] = ".rollway-whole",  [LISTED_FROM] = ".rollway-listed",
    [EPOCHS_CRC] = ".rollway-epochs", [GAPS_BELOW] = ".rollway-gaps",
    [AGREED] = ".rollway-agreed",     [GAP] = ".rollway-gap-from-"};

struct found {
    struct rw_log *log;
    int64_t values[LABELS]; /* -1: there is none */
    struct rw_ranges gaps;
    enum label removes_below;
};

/* LABELS: it is none. */
static enum label label_of(const char *name, int64_t *ret_value)
{
    const char *suffix;
    enum label label = WHOLE_FROM;
    *ret_value = 0;
    if (!rw_name_parse(name, ret_value, &suffix))
        return strcmp(name, ".rollway-hole") == 0 ? HOLE : LABELS;
    while (label < HOLE && strncmp(suffix, suffixes[label], strlen(suffixes[label])) != 0)
        label++;
    return label < HOLE ? label : LABELS;
}

bool rw_is_old_label(const char *name)
{
    int64_t value;
    return label_of(name, &value) != LABELS;
}

static int read_label(void *arg, const char *name)
{
    struct found *f = arg;
    int64_t value;
    const enum label label = label_of(name, &value);
    if (label == GAP)
        (void)rw_ranges_add(&f->gaps,
                            (struct rw_range){strtoll(strrchr(name, '-') + 1, NULL, 10), value});
    /* There are two where an older copy of the directory was put over it. */
    if (label != LABELS)
        f->values[label] = rw_max(f->values[label], value);
    return RW_OK;
}

static void take_labels(struct rw_manifest *m, const struct found *f)
{
    const int64_t *v = f->values;
    if (v[WHOLE_FROM] >= 0 || v[LISTED_FROM] >= 0) {
        m->first = rw_min(v[WHOLE_FROM] < 0 ? INT64_MAX : v[WHOLE_FROM],
                          v[LISTED_FROM] < 0 ? INT64_MAX : v[LISTED_FROM]);
        m->gaps = f->gaps;
    }
    m->indexed_from = m->old.sealed_below = INT64_MAX;
    m->old.epochs_crc = v[EPOCHS_CRC] < 0 ? m->old.epochs_crc : v[EPOCHS_CRC];
    m->agreed_epoch = rw_max(m->agreed_epoch, v[AGREED]);
    m->must_be_copied |= v[HOLE] >= 0;
}

static int remove_label(void *arg, const char *name)
{
    const struct found *f = arg;
    int64_t value;
    if (label_of(name, &value) >= f->removes_below)
        return RW_OK;
    return rw_file_unlink_in(f->log->env, f->log->dir, name);
}

static int remove_labels(struct found *f, enum label below)
{
    struct rw_vfs *vfs = f->log->env->vfs;
    f->removes_below = below;
    const int rc = vfs->ops->list(vfs, f->log->dir, remove_label, f);
    return rc ? rc : vfs->ops->sync_dir(vfs, f->log->dir);
}

int rw_log_convert_old_labels(struct rw_log *log)
{
    struct rw_vfs *vfs = log->env->vfs;
    struct found f = {.log = log, .values = {-1, -1, -1, -1, -1, -1, -1}};
    int rc = vfs->ops->list(vfs, log->dir, read_label, &f);
    if (rc)
        return rc;
    take_labels(&log->state.manifest, &f);
    if (!rw_log_keeps_manifest(log))
        log->state.manifest_file.presence = RW_MANIFEST_MISSING;
    log->state.manifest_file.is_dirty = true;
    if (log->read_only)
        return RW_OK;
    rc = rw_log_sync_directory(log);
    /* The promise goes before the gaps that it excuses. */
    if (!rc)
        rc = remove_labels(&f, EPOCHS_CRC);
    return rc ? rc : remove_labels(&f, LABELS);
}

/* ---- the sync point of embedded logs up to 0.6.0 ---- */

int rw_log_read_old_sync_point(const struct rw_log *log, int64_t *synced)
{
    enum { AT_CRC = 28, POINT_BYTES = 32 };
    struct rw_buf point = {0};
    int rc = rw_file_load_in(log->env, log->dir, RW_OLD_SYNC_POINT_NAME, &point);
    if (!rc && point.n == POINT_BYTES &&
        rw_load_be32(point.p + AT_CRC) == rw_crc32c(0, point.p, AT_CRC))
        *synced = rw_max(*synced, (int64_t)rw_load_be64(point.p));
    rw_buf_deinit(&point);
    return rc == RW_E_NOT_FOUND || (rc == RW_E_PERM && log->read_only) ? RW_OK : rc;
}
