/* See data_owner.h. Users are told by number, since a container and its host name them
 * differently. */
#include "cli/data_owner.h"

#include <errno.h>
#include <fts.h>
#include <libgen.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "log/format/path.h"

static bool is_denied(const char *path, struct stat *ret_status)
{
    return stat(path, ret_status) == 0 &&
           access(path, R_OK | W_OK | (S_ISDIR(ret_status->st_mode) ? X_OK : 0)) != 0 &&
           errno == EACCES;
}

static void name_owner(const char *path, const struct stat *status, struct rw_buf *out)
{
    rw_buf_printf(out, "%s belongs to %u:%u with mode %03o, and this process runs as %u:%u: ", path,
                  status->st_uid, status->st_gid, status->st_mode & ACCESSPERMS, getuid(),
                  getgid());
}

/* The folder above may be /var/lib, which must keep its owner. */
static void hint_at_parent(const char *dir, char *copy, struct rw_buf *out)
{
    struct stat status;
    char *parent = dirname(copy);
    while (strlen(parent) > 2 && access(parent, F_OK) != 0)
        parent = dirname(parent);
    if (!is_denied(parent, &status))
        return;
    name_owner(parent, &status, out);
    if (access(parent, X_OK) == 0)
        rw_buf_printf(out, "create the directory with `install -d -o %u -g %u %s`", getuid(),
                      getgid(), dir);
    else
        rw_buf_printf(out, "allow access with `chmod a+x %s`", parent);
    rw_buf_add_str(out, " (for a container, on the host), or choose another with --data DIR");
}

static void hint_at_file(const char *dir, const char *path, const struct stat *status,
                         struct rw_buf *out)
{
    name_owner(path, status, out);
    if (status->st_uid == getuid())
        rw_buf_printf(out, "run `chmod -R u+rwX %s`", dir);
    else
        rw_buf_printf(out,
                      "run `chown -R %u:%u %s` (for a container, on the host's directory), or "
                      "start as the owner (for a container, with --user %u:%u)",
                      getuid(), getgid(), dir, status->st_uid, status->st_gid);
}

/* One start as root leaves files of root in a folder that has the right owner. */
static void hint_at_content(char *dir, struct rw_buf *out)
{
    char *const roots[] = {dir, NULL};
    FTS *walk = fts_open(roots, FTS_PHYSICAL | FTS_COMFOLLOW | FTS_NOCHDIR | FTS_NOSTAT, NULL);
    if (!walk)
        return;
    for (const FTSENT *file; (file = fts_read(walk));) {
        struct stat status;
        if (strcmp(file->fts_name, "lost+found") != 0 && is_denied(file->fts_path, &status)) {
            hint_at_file(dir, file->fts_path, &status, out);
            break;
        }
    }
    (void)fts_close(walk);
}

void rw_data_owner_hint(const char *dir, struct rw_buf *out)
{
    struct rw_path copy;
    (void)snprintf(copy.s, sizeof(copy.s), "%s", dir);
    if (access(dir, F_OK) != 0)
        hint_at_parent(dir, copy.s, out);
    else if (access(dir, W_OK) != 0 && errno == EROFS)
        rw_buf_printf(out, "%s is mounted read-only: mount it for writing", dir);
    else
        hint_at_content(copy.s, out);
}
