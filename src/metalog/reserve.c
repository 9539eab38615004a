/*
 * See reserve.h. There are several files, because another program may take what one of them frees,
 * and because btrfs frees no part of an extent.
 */
#include "metalog/reserve.h"

#include <stdio.h>
#include "base/order.h"
#include "log/format/path.h"

enum { FILES = 8, FILE_BYTES_MAX = 1 << 20, FILES_PER_DISK = 512 };

static int path_of(const char *root, int number, struct rw_path *ret_path)
{
    char name[32];
    (void)snprintf(name, sizeof(name), "rollway-reserve-%d", number);
    return rw_path_join(ret_path, root, name, NULL);
}

/* A copy of the directory has the names, but not the space. */
static int fill_file(struct rw_vfs *vfs, const char *root, int number, uint64_t bytes)
{
    struct rw_file *file = NULL;
    struct rw_path path;
    struct rw_stat st;
    int rc = path_of(root, number, &path);
    if (rc || (vfs->ops->stat(vfs, path.s, &st) == RW_OK && st.allocated >= bytes))
        return rc;
    rc = rw_vfs_open(vfs, path.s, RW_OPEN_WRITE | RW_OPEN_CREATE, &file);
    if (rc == RW_OK)
        rc = file->ops->reserve(file, bytes);
    rw_file_close(file);
    return rc;
}

int rw_reserve_fill(const struct rw_env *env, const char *root, struct rw_space space)
{
    const uint64_t bytes =
        (uint64_t)rw_min((int64_t)(space.total / FILES_PER_DISK), FILE_BYTES_MAX);
    int rc = RW_OK;
    /* What the reserve itself has freed is not taken back. */
    if (space.available <= bytes * FILES * 2)
        return RW_OK;
    for (int i = 0; i < FILES && rc == RW_OK; i++)
        rc = fill_file(env->vfs, root, i, bytes);
    return rc == RW_E_UNSUPPORTED ? RW_OK : rc;
}

static bool spend(const struct rw_env *env, const char *dir, int code, int files_kept)
{
    struct rw_path root, path;
    if (code != RW_E_FULL || rw_path_parent(&root, dir))
        return false;
    for (int i = FILES - 1; i >= files_kept; i--) {
        if (path_of(root.s, i, &path) || env->vfs->ops->unlink(env->vfs, path.s))
            continue;
        rw_diag(env->diag, RW_WARN, "metadata",
                "the disk is full, so a file of the reserve is spent: delete a topic or make room",
                rw_kv_int("files_left", i));
        return true;
    }
    return false;
}

bool rw_reserve_spend(const struct rw_env *env, const char *dir, int code)
{
    return spend(env, dir, code, 0);
}

bool rw_reserve_spend_on_partition(const struct rw_env *env, const char *dir, int code)
{
    return spend(env, dir, code, FILES / 2);
}
