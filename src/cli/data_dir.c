/* See data_dir.h. The broker itself sees no links: its file system follows them. */
#include "cli/data_dir.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <sys/stat.h>
#include <unistd.h>
#include "base/assert.h"
#include "base/mem.h"
#include "cli/private_files.h"
#include "log/datadir/dir.h"
#include "log/format/checkpoint.h"
#include "log/datadir/inventory.h"
#include "log/format/path.h"

/* ---- modes ---- */

static bool is_brokers_name(const char *name)
{
    static const char *const patterns[] = {"rollway-*",      ".rollway-*", "*[-.]checkpoint",
                                           "*-stray",        "*-delete",   "*-future",
                                           RW_IDENTITY_FILE, RW_LOCK_NAME, RW_CLEAN_NAME};
    char topic[NAME_MAX + 1];
    int32_t partition;
    for (size_t i = 0; i < RW_COUNT(patterns); i++)
        if (fnmatch(patterns[i], name, 0) == 0)
            return true;
    return rw_name_partition(name, topic, &partition);
}

/* What belongs to another user stays as it is, and so does a directory like /tmp. */
static int close_to_others(int dir, const char *name)
{
    struct stat st;
    if (fstatat(dir, name, &st, 0) != 0)
        return errno == ENOENT ? 0 : errno;
    if (st.st_uid != geteuid() || !(st.st_mode & S_IRWXO) || (st.st_mode & S_ISVTX))
        return 0;
    return fchmodat(dir, name, st.st_mode & (S_IRWXU | S_ISGID), 0) == 0 ? 0 : errno;
}

/* The directory may be shared with other programs, or be a volume that belongs to root. Its mode
 * then stays, so the broker's entries are closed one by one. Returns an errno. */
static int close_entries(DIR *entries)
{
    bool is_shared = false;
    int error = 0;
    for (const struct dirent *entry; !error && (entry = readdir(entries));) {
        const char *name = entry->d_name;
        if (is_brokers_name(name))
            error = close_to_others(dirfd(entries), name);
        else if (strcmp(name, ".") != 0 && strcmp(name, "..") != 0)
            is_shared |= strcmp(name, "lost+found") != 0;
    }
    return error || is_shared ? error : close_to_others(dirfd(entries), ".");
}

void rw_data_dir_make_private(const struct rw_env *env, const char *dir)
{
    struct stat st;
    (void)rw_cli_make_files_private(dir);
    /* The broker's start reports a directory that cannot be read. */
    DIR *entries = stat(dir, &st) == 0 && (st.st_mode & S_IRWXO) ? opendir(dir) : NULL;
    if (!entries)
        return;
    const int error = close_entries(entries);
    closedir(entries);
    if (error)
        rw_diag(env->diag, RW_WARN, "server", "other users may be able to read the data directory",
                rw_kv_str("dir", dir), rw_kv_str("error", strerror(error)),
                rw_kv_str("hint", "run chmod 700 on it, or mount it with that mode"));
}

/* ---- the controller's mark ---- */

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
