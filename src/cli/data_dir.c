/* See data_dir.h. The broker itself sees no links: its file system follows them. */
#include "cli/data_dir.h"

#include <dirent.h>
#include <sys/stat.h>
#include "base/mem.h"
#include "log/format/checkpoint.h"
#include "log/datadir/inventory.h"
#include "log/format/path.h"

void rw_data_dir_mark(const struct rw_env *env, const char *dir, bool is_controller)
{
    struct rw_path path;
    if (rw_file_is_in(env, dir, RW_CONTROLLER_MARK) == is_controller)
        return;
    int rc = rw_path_join(&path, dir, RW_CONTROLLER_MARK, NULL);
    if (!rc)
        rc = is_controller ? rw_file_replace(env, path.s, "", 0, false)
                           : rw_file_remove(env, path.s);
    if (rc)
        rw_diag(env->diag, RW_WARN, "server", "could not change " RW_CONTROLLER_MARK,
                rw_kv_code("error", rc));
}

/* ---- links ---- */

/* Most file systems tell the type with the name, which spares a call for each partition. */
static bool is_linked_partition(const struct dirent *entry, const char *path)
{
    char topic[sizeof(entry->d_name)];
    int32_t partition;
    struct stat st;
    if (!rw_name_partition(entry->d_name, topic, &partition))
        return false;
    return entry->d_type == DT_UNKNOWN ? lstat(path, &st) == 0 && S_ISLNK(st.st_mode)
                                       : entry->d_type == DT_LNK;
}

static int lock_link(const struct rw_env *env, const char *path, struct rw_link_locks *locks,
                     struct rw_err *ret_err)
{
    struct rw_file *file = NULL;
    struct rw_file **grown =
        rw_array_grow(locks->files, locks->n, &locks->cap, sizeof(struct rw_file *));
    if (!grown)
        return rw_err_set(ret_err, RW_E_NOMEM, "out of memory");
    locks->files = grown;
    const int rc = rw_file_lock_in(env, path, RW_LOCK_NAME, &file);
    if (rc)
        rw_file_close(file);
    else
        locks->files[locks->n++] = file;
    if (rc != RW_E_LOCKED)
        return RW_OK;
    return rw_err_set(
        ret_err, rc, "%s is in use by another process (%s/" RW_LOCK_NAME " is locked)", path, path);
}

int rw_data_dir_lock_links(const struct rw_env *env, const char *dir, struct rw_link_locks *locks,
                           struct rw_err *ret_err)
{
    DIR *entries = opendir(dir);
    if (!entries)
        return RW_OK;
    int rc = RW_OK;
    for (const struct dirent *entry; !rc && (entry = readdir(entries));) {
        struct rw_path path;
        if (!rw_path_join(&path, dir, entry->d_name, NULL) && is_linked_partition(entry, path.s))
            rc = lock_link(env, path.s, locks, ret_err);
    }
    closedir(entries);
    return rc;
}

void rw_data_dir_unlock_links(struct rw_link_locks *locks)
{
    for (size_t i = 0; i < locks->n; i++)
        rw_file_close(locks->files[i]);
    rw_free(locks->files);
    *locks = (struct rw_link_locks){0};
}
