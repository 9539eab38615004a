/*
 * Copies, compares and removes the files of a backup. Invariant: a file under its final name is
 * complete and synced; the caller syncs the directory before a manifest names it.
 */
#include "backup/files.h"

#include <string.h>
#include "base/crc32c.h"
#include "base/mem.h"
#include "base/text.h"
#include "log/format/checkpoint.h"
#include "log/format/path.h"

void rw_backup_copy_init(struct rw_backup_copy *c, const struct rw_env *env)
{
    rw_backup_copy_init_like(c, &(struct rw_backup_copy){.env = env});
}

void rw_backup_copy_init_like(struct rw_backup_copy *c, const struct rw_backup_copy *other)
{
    *c = *other;
    c->done = 0;
    c->chunk = rw_alloc(RW_BACKUP_CHUNK);
    c->other = rw_alloc(RW_BACKUP_CHUNK);
}

void rw_backup_copy_deinit(struct rw_backup_copy *c)
{
    rw_free(c->chunk);
    rw_free(c->other);
}

bool rw_backup_copy_is_stopped(const struct rw_backup_copy *c)
{
    return c->should_stop && c->should_stop();
}

void rw_backup_copy_advance(struct rw_backup_copy *c, uint64_t bytes)
{
    c->done += bytes;
    if (c->on_progress)
        c->on_progress(c->arg, c->done);
}

bool rw_in_bucket(const char *path)
{
    return rw_text_begins(rw_str(path), RW_BUCKET_SCHEME);
}

static int open_in(const struct rw_backup_copy *c, const char *dir, const char *name,
                   struct rw_file **ret_file)
{
    struct rw_path path;
    int rc = rw_path_join(&path, dir, name, NULL);
    return rc                  ? rc
           : rw_in_bucket(dir) ? c->bucket->open(path.s, ret_file)
                               : rw_vfs_open(c->env->vfs, path.s, RW_OPEN_READ, ret_file);
}

static int read_all(struct rw_file *f, uint64_t at, uint8_t *p, size_t n)
{
    size_t got = 0;
    int rc = rw_file_read_at(f, at, p, n, &got);
    return !rc && got != n ? RW_E_SHORT : rc;
}

/* Reads `size` bytes of `from`, writes them to `to` (NULL: does not), and gives their checksum. */
static int copy_with_checksum(struct rw_backup_copy *c, struct rw_file *from, struct rw_file *to,
                              uint64_t size, uint32_t *ret_crc)
{
    uint32_t crc = 0;
    for (uint64_t at = 0; at < size;) {
        size_t n = size - at < RW_BACKUP_CHUNK ? (size_t)(size - at) : RW_BACKUP_CHUNK;
        int rc = rw_backup_copy_is_stopped(c) ? RW_E_CANCELED : read_all(from, at, c->chunk, n);
        if (!rc && to) {
            rc = rw_file_write_at(to, at, c->chunk, n);
            c->target_failed |= rc != RW_OK;
        }
        if (rc)
            return rc;
        crc = rw_crc32c(crc, c->chunk, n);
        at += n;
        rw_backup_copy_advance(c, n);
    }
    *ret_crc = crc;
    return RW_OK;
}

/* Do both files begin with the same `size` bytes, and does `b` end there? */
static bool same_bytes(struct rw_backup_copy *c, struct rw_file *a, struct rw_file *b,
                       uint64_t size)
{
    uint64_t there = 0;
    if (b->ops->size(b, &there) || there != size)
        return false;
    for (uint64_t at = 0; at < size && !rw_backup_copy_is_stopped(c);) {
        size_t n = size - at < RW_BACKUP_CHUNK ? (size_t)(size - at) : RW_BACKUP_CHUNK;
        if (read_all(a, at, c->chunk, n) || read_all(b, at, c->other, n) ||
            memcmp(c->chunk, c->other, n) != 0)
            return false;
        at += n;
    }
    return !rw_backup_copy_is_stopped(c);
}

/* A whole copy of the first file->size bytes as dir/<name>; file->crc is what they must have. */
static int copy_to(struct rw_backup_copy *c, struct rw_file *from, const char *dir,
                   const char *name, const struct rw_backup_file *file)
{
    struct rw_vfs *vfs = c->env->vfs;
    struct rw_path tmp, path;
    struct rw_file *out = NULL;
    uint32_t crc = 0;
    int rc = rw_path_join(&tmp, dir, name, RW_SUFFIX_TMP);
    if (!rc)
        rc = rw_path_join(&path, dir, name, NULL);
    if (!rc)
        rc = rw_vfs_open(vfs, tmp.s, RW_OPEN_WRITE | RW_OPEN_CREATE | RW_OPEN_TRUNC, &out);
    c->target_failed |= rc != RW_OK;
    if (rc)
        return rc;
    rc = copy_with_checksum(c, from, out, file->size, &crc);
    bool read = rc == RW_OK;
    if (!rc && crc != file->crc) {
        rc = RW_E_CORRUPT;
        read = false;
    }
    if (!rc)
        rc = out->ops->sync_data(out);
    rw_file_close(out);
    if (!rc)
        rc = vfs->ops->rename(vfs, tmp.s, path.s);
    c->target_failed |= read && rc;
    if (rc) /* best effort: the next backup removes what is left */
        (void)vfs->ops->unlink(vfs, tmp.s);
    return rc;
}

int rw_backup_open_stored(const struct rw_backup_copy *c, const char *dir,
                          const struct rw_backup_file *file, struct rw_file **ret)
{
    char name[80];
    uint64_t size = 0;
    struct rw_file *f;
    rw_backup_stored_name(file, name);
    int rc = open_in(c, dir, name, &f);
    if (rc)
        return rc;
    rc = f->ops->size(f, &size);
    if (!rc && size != file->size)
        rc = RW_E_CORRUPT;
    if (rc)
        rw_file_close(f);
    else
        *ret = f;
    return rc;
}

int rw_backup_store_open(struct rw_backup_copy *c, struct rw_file *in, const char *to_dir,
                         struct rw_backup_file *file, bool *ret_copied)
{
    char name[80];
    struct rw_file *there = NULL;
    int rc = file->size == UINT64_MAX ? in->ops->size(in, &file->size) : RW_OK;
    if (!rc)
        rc = copy_with_checksum(c, in, NULL, file->size, &file->crc);
    if (rc)
        return rc;
    rw_backup_stored_name(file, name);
    if (open_in(c, to_dir, name, &there) == RW_OK) {
        bool same = same_bytes(c, in, there, file->size);
        rw_file_close(there);
        *ret_copied = !same;
        if (same)
            return RW_OK;
    }
    *ret_copied = true;
    if (rw_in_bucket(to_dir)) {
        struct rw_path path;
        rc = rw_path_join(&path, to_dir, name, NULL);
        return rc ? rc : c->bucket->put(path.s, in, NULL, file->size);
    }
    rc = copy_to(c, in, to_dir, name, file);
    return rc == RW_E_CORRUPT ? RW_E_AGAIN : rc;
}

int rw_backup_store(struct rw_backup_copy *c, const char *from_dir, const char *to_dir,
                    struct rw_backup_file *file, bool *ret_copied)
{
    struct rw_file *in;
    c->target_failed = false;
    int rc = open_in(c, from_dir, file->name, &in);
    if (rc)
        return rc;
    rc = rw_backup_store_open(c, in, to_dir, file, ret_copied);
    rw_file_close(in);
    return rc;
}

bool rw_backup_begins_with(struct rw_backup_copy *c, struct rw_file *in,
                           const struct rw_backup_file *file)
{
    uint32_t crc = 0;
    return !copy_with_checksum(c, in, NULL, file->size, &crc) && crc == file->crc;
}

static int check_file(struct rw_backup_copy *c, const char *dir, const struct rw_backup_file *file,
                      bool reads)
{
    struct rw_file *in;
    uint32_t crc = file->crc;
    int rc = rw_backup_open_stored(c, dir, file, &in);
    if (rc)
        return rc;
    if (reads)
        rc = copy_with_checksum(c, in, NULL, file->size, &crc);
    rw_file_close(in);
    return !rc && crc != file->crc ? RW_E_CORRUPT : rc;
}

static bool is_to_be_read(const struct rw_backup_copy *c, const char *dir,
                          const struct rw_backup_file *file)
{
    struct rw_vfs *vfs = c->env->vfs;
    struct rw_path path;
    struct rw_stat st;
    char name[80];
    if (rw_in_bucket(dir))
        return c->care == RW_READ_ALL;
    rw_backup_stored_name(file, name);
    return c->care != RW_READ_CHANGED || rw_path_join(&path, dir, name, NULL) ||
           vfs->ops->stat(vfs, path.s, &st) || st.mtime_ms >= c->checked_ms;
}

bool rw_backup_is_damage(const struct rw_backup_copy *c, int code)
{
    return !(c->bucket && c->bucket->failure()) &&
           (code == RW_E_CORRUPT || code == RW_E_NOT_FOUND || code == RW_E_SHORT);
}

int rw_backup_check_file(struct rw_backup_copy *c, const char *dir,
                         const struct rw_backup_file *file)
{
    return check_file(c, dir, file, is_to_be_read(c, dir, file));
}

int rw_backup_read_file(struct rw_backup_copy *c, const char *dir,
                        const struct rw_backup_file *file)
{
    return check_file(c, dir, file, true);
}

int rw_backup_count_intact(struct rw_backup_copy *c, const char *dir,
                           const struct rw_backup_file *files, size_t n, size_t *ret_n)
{
    if (rw_in_bucket(dir) && c->care != RW_READ_ALL)
        return c->bucket->count_present(dir, files, n, ret_n);
    size_t i = 0;
    int rc = RW_OK;
    while (i < n && (rc = rw_backup_check_file(c, dir, &files[i])) == RW_OK)
        i++;
    *ret_n = i;
    return rw_backup_is_damage(c, rc) ? RW_OK : rc;
}

static int copy_stored(struct rw_backup_copy *c, const char *dir, const char *to_dir,
                       const char *to_name, const struct rw_backup_file *file)
{
    struct rw_file *in;
    c->target_failed = false;
    int rc = rw_backup_open_stored(c, dir, file, &in);
    if (rc)
        return rc;
    rc = copy_to(c, in, to_dir, to_name, file);
    rw_file_close(in);
    return rc;
}

int rw_backup_fetch(struct rw_backup_copy *c, const char *dir, const char *to_dir,
                    const struct rw_backup_file *file)
{
    return copy_stored(c, dir, to_dir, file->name, file);
}

int rw_backup_duplicate(struct rw_backup_copy *c, const char *dir, const char *to_dir,
                        const struct rw_backup_file *file)
{
    char name[80];
    rw_backup_stored_name(file, name);
    return copy_stored(c, dir, to_dir, name, file);
}

/* ---- manifest ---- */

int rw_backup_load_file(const struct rw_backup_copy *c, const char *dir, const char *name,
                        struct rw_buf *out)
{
    struct rw_file *in;
    uint64_t size = 0;
    int rc = open_in(c, dir, name, &in);
    if (rc)
        return rc;
    rc = in->ops->size(in, &size);
    if (!rc && size > RW_SMALL_FILE_MAX)
        rc = RW_E_TOO_BIG;
    if (!rc && size > 0)
        rc = read_all(in, 0, rw_buf_extend(out, (size_t)size), (size_t)size);
    rw_file_close(in);
    return rc;
}

int rw_backup_load_stored(const struct rw_backup_copy *c, const char *dir,
                          const struct rw_backup_file *file, struct rw_buf *out)
{
    char name[80];
    rw_backup_stored_name(file, name);
    const int rc = rw_backup_load_file(c, dir, name, out);
    return !rc && rw_crc32c(0, out->p, out->n) != file->crc ? RW_E_CORRUPT : rc;
}

int rw_backup_load(const struct rw_backup_copy *c, const char *dir, const char *name,
                   struct rw_backup *ret_backup)
{
    struct rw_buf text;
    *ret_backup = (struct rw_backup){0};
    rw_buf_init(&text);
    int rc = rw_backup_load_file(c, dir, name, &text);
    if (!rc)
        rc = rw_backup_parse((const char *)text.p, text.n, ret_backup);
    rw_buf_deinit(&text);
    if (rc)
        rw_backup_deinit(ret_backup);
    return rc;
}

int rw_backup_save(const struct rw_backup_copy *c, const char *dir, const char *name,
                   const struct rw_backup *b)
{
    struct rw_path path;
    struct rw_buf text;
    rw_buf_init(&text);
    rw_backup_print(&text, b);
    int rc = rw_path_join(&path, dir, name, NULL);
    if (!rc)
        rc = rw_in_bucket(dir) ? c->bucket->put(path.s, NULL, text.p, text.n)
                               : rw_file_replace(c->env, path.s, text.p, text.n, true);
    rw_buf_deinit(&text);
    return rc;
}

/* ---- directories ---- */

int rw_backup_make_dir(const struct rw_backup_copy *c, const char *dir)
{
    struct rw_vfs *vfs = c->env->vfs;
    struct rw_path parent;
    struct rw_stat st;
    if (rw_in_bucket(dir))
        return RW_OK;
    int rc = vfs->ops->mkdir(vfs, dir);
    if (rc == RW_E_EXISTS) {
        rc = vfs->ops->stat(vfs, dir, &st);
        return rc || st.is_dir ? rc : RW_E_EXISTS;
    }
    if (!rc)
        rc = rw_path_parent(&parent, dir);
    return rc ? rc : vfs->ops->sync_dir(vfs, parent.s);
}

int rw_backup_sync_dir(const struct rw_backup_copy *c, const char *dir)
{
    struct rw_vfs *vfs = c->env->vfs;
    return rw_in_bucket(dir) ? RW_OK : vfs->ops->sync_dir(vfs, dir);
}

int rw_backup_list(const struct rw_backup_copy *c, const char *dir,
                   int (*each)(void *arg, const char *name), void *arg)
{
    struct rw_vfs *vfs = c->env->vfs;
    if (rw_in_bucket(dir))
        return c->bucket->list(dir, each, arg);
    const int rc = vfs->ops->list(vfs, dir, each, arg);
    return rc == RW_E_NOT_FOUND ? RW_OK : rc;
}

int rw_backup_remove(const struct rw_backup_copy *c, const char *dir, const char *name)
{
    struct rw_path path;
    const int rc = rw_path_join(&path, dir, name, NULL);
    return rc ? rc : rw_in_bucket(dir) ? c->bucket->remove(path.s) : rw_file_remove(c->env, path.s);
}

struct removal {
    const struct rw_backup_copy *copy;
    const char *dir;
};

static int remove_one(void *arg, const char *name)
{
    const struct removal *r = arg;
    return rw_backup_remove(r->copy, r->dir, name);
}

int rw_backup_remove_dir(const struct rw_backup_copy *c, const char *dir)
{
    struct rw_vfs *vfs = c->env->vfs;
    int rc = vfs->ops->list(vfs, dir, remove_one, &(struct removal){c, dir});
    if (!rc)
        rc = vfs->ops->rmdir(vfs, dir);
    return rc == RW_E_NOT_FOUND ? RW_OK : rc;
}
