/* See cut_file.h. */
#include "log/state/cut_file.h"

#include "log/format/checkpoint.h"
#include "log/state/state.h"

/* ---- keeping ---- */

static int find_last_nonzero(struct rw_file *file, uint64_t from, uint64_t *to)
{
    uint8_t block[8 << 10];
    for (size_t n = 0; *to > from && n == 0;) {
        const size_t want = *to - from < sizeof(block) ? (size_t)(*to - from) : sizeof(block);
        const int rc = rw_file_read_at(file, *to - want, block, want, &n);
        if (rc)
            return rc;
        while (n > 0 && block[n - 1] == 0)
            n--;
        *to -= want - n;
    }
    return RW_OK;
}

/* Either [from, to) of the file, or the bytes. */
struct piece {
    struct rw_file *file;
    uint64_t from, to;
    struct rw_slice bytes;
};

/* A full disk must not keep a log closed, because only an open one can be trimmed. */
static int add_to_cut(struct rw_log *log, int64_t offset, struct piece piece)
{
    struct rw_vfs *vfs = log->env->vfs;
    struct rw_path path;
    struct rw_file *f = NULL;
    uint64_t size = 0;
    int rc = rw_path_of(&path, log->dir, offset, RW_SUFFIX_LOG, RW_SUFFIX_CUT);
    if (!rc)
        rc = rw_vfs_open(vfs, path.s, RW_OPEN_WRITE | RW_OPEN_CREATE, &f);
    if (!rc) {
        atomic_store(&log->state.cuts.files, RW_CUTS_KEPT);
        rc = f->ops->size(f, &size);
    }
    if (!rc)
        rc = piece.file ? rw_copy_bytes(piece.file, piece.from, piece.to, f, &size)
                        : rw_file_write_at(f, size, piece.bytes.p, piece.bytes.n);
    if (!rc)
        rc = f->ops->sync_data(f);
    rw_file_close(f);
    if (rc != RW_E_FULL)
        return rc ? rc : vfs->ops->sync_dir(vfs, log->dir);
    rw_diag(log->env->diag, RW_ERROR, "log", "the disk has no room to keep the bytes that are cut",
            rw_kv_str("path", path.s));
    return RW_OK;
}

int rw_log_keep_cut(struct rw_log *log, int64_t offset, struct rw_file *file, uint64_t from,
                    uint64_t to, bool may_cut)
{
    uint64_t end = to;
    const int rc = find_last_nonzero(file, from, &end);
    if (rc || end == from)
        return rc;
    if (!may_cut)
        return RW_E_CORRUPT;
    rw_diag(log->env->diag, RW_WARN, "log", "cutting off what a crash left unfinished",
            rw_kv_str("dir", log->dir), rw_kv_int("offset", offset),
            rw_kv_uint("bytes", to - from));
    log->state.cuts.bytes += to - from;
    if (log->state.cuts.bytes_to_restore != UINT64_MAX)
        log->state.cuts.bytes_to_restore += end - from;
    /* The metadata log knows its synced end exactly. A batch may end with a few zeros. */
    end = to - end < RW_BATCH_HEADER_SIZE ? to : end + RW_BATCH_HEADER_SIZE;
    return log->kind == RW_LOG_METADATA
               ? RW_OK
               : add_to_cut(log, offset, (struct piece){file, from, end, {0}});
}

int rw_log_keep_cut_batch(struct rw_log *log, struct rw_slice batch)
{
    log->state.cuts.bytes_to_restore = UINT64_MAX;
    return add_to_cut(log, rw_log_end(log), (struct piece){.bytes = batch});
}

void rw_log_note_older_cut(struct rw_log *log)
{
    atomic_store(&log->state.cuts.files, RW_CUTS_KEPT);
    log->state.cuts.bytes_to_restore = UINT64_MAX;
}

void rw_log_end_cutting(struct rw_log *log)
{
    log->state.cuts.bytes_at_open = log->state.bytes;
}

/* ---- removing ---- */

struct sweep {
    struct rw_log *log;
    const char *into; /* NULL: the files are deleted */
};

static int sweep_name(void *arg, const char *name)
{
    const struct sweep *s = arg;
    struct rw_vfs *vfs = s->log->env->vfs;
    struct rw_path from, to;
    const char *suffix;
    int64_t offset;
    if (!rw_name_parse(name, &offset, &suffix) || strcmp(suffix, RW_SUFFIX_LOG RW_SUFFIX_CUT) != 0)
        return RW_OK;
    int rc = rw_path_join(&from, s->log->dir, name, NULL);
    if (rc || !s->into)
        return rc ? rc : rw_file_remove(s->log->env, from.s);
    rc = rw_path_of(&to, s->into, offset, RW_SUFFIX_LOG, NULL);
    return rc ? rc : vfs->ops->rename(vfs, from.s, to.s);
}

static int sweep_cuts(struct rw_log *log, const char *into)
{
    struct rw_vfs *vfs = log->env->vfs;
    int rc = vfs->ops->list(vfs, log->dir, sweep_name, &(struct sweep){log, into});
    if (!rc && into)
        rc = vfs->ops->sync_dir(vfs, into);
    if (!rc)
        rc = vfs->ops->sync_dir(vfs, log->dir);
    atomic_store(&log->state.cuts.files, rc ? RW_CUTS_KEPT : RW_CUTS_NONE);
    return rc;
}

int rw_log_remove_cuts(struct rw_log *log)
{
    return sweep_cuts(log, NULL);
}

int rw_log_remove_restored_cut(struct rw_log *log)
{
    const struct rw_cuts *cuts = &log->state.cuts;
    const bool is_restored = cuts->bytes_to_restore > 0 && cuts->bytes_to_restore != UINT64_MAX &&
                             rw_log_bytes(log) >= cuts->bytes_at_open + cuts->bytes_to_restore;
    return is_restored ? rw_log_remove_cuts(log) : RW_OK;
}

int rw_log_quarantine_cuts(struct rw_log *log)
{
    struct rw_vfs *vfs = log->env->vfs;
    struct rw_path stray, parent;
    struct rw_uuid id;
    if (atomic_load(&log->state.cuts.files) == RW_CUTS_NONE)
        return RW_OK;
    log->env->rand->fill(log->env->rand, id.b, sizeof(id.b));
    int rc = rw_log_name_aside(log->dir, id, "stray", &stray);
    if (!rc)
        rc = rw_path_parent(&parent, log->dir);
    if (!rc)
        rc = vfs->ops->mkdir(vfs, stray.s);
    if (!rc)
        rc = vfs->ops->sync_dir(vfs, parent.s);
    if (!rc)
        rc = sweep_cuts(log, stray.s);
    return rc == RW_E_FULL ? RW_OK : rc; /* the next open tries again */
}

bool rw_log_give_up_cuts(struct rw_log *log)
{
    enum rw_cut_files kept = RW_CUTS_KEPT;
    return atomic_load(&log->state.cuts.files) == kept &&
           atomic_compare_exchange_strong(&log->state.cuts.files, &kept, RW_CUTS_GIVEN_UP);
}

uint64_t rw_log_cut_bytes(const struct rw_log *log)
{
    return log->state.cuts.bytes;
}
