/* See links.h. Each step is judged on a descriptor, so a name that is exchanged meanwhile cannot
 * make one file pass for another. */
#include "collect/engine/links.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <stdio.h>
#include <string.h>
#include <sys/vfs.h>
#include <unistd.h>
#include "os/os.h"

enum { LINKS_MAX = 40 }; /* as Linux has it */

struct way {
    int at; /* O_PATH */
    struct rw_collect_target target;
    struct stat folder; /* the one before */
    int links;
    bool is_refused;
    struct rw_collect_blame *blame; /* may be NULL */
};

static int pass_path(struct way *w, char *path);

bool rw_collect_trusts(uid_t user)
{
    return user == 0 || user == geteuid();
}

static void move_way_to(struct way *w, int take_fd, const struct stat *status)
{
    if (w->at >= 0)
        close(w->at);
    w->at = take_fd;
    w->folder = w->target.status;
    w->target = (struct rw_collect_target){.status = *status};
}

/* Returns a descriptor. */
static int open_name(const struct way *w, const char *name, int flags, struct stat *ret_status)
{
    const int fd = openat(w->at, name, O_PATH | O_CLOEXEC | flags);
    if (fd >= 0 && fstat(fd, ret_status) == 0)
        return fd;
    const int rc = rw_os_code(errno);
    if (fd >= 0)
        close(fd);
    return rc;
}

/* Such links are the kernel's, and their text need not be a path: /proc/PID/root. */
static bool is_in_proc(int link)
{
    struct statfs fs;
    return fstatfs(link, &fs) == 0 && fs.f_type == PROC_SUPER_MAGIC;
}

static void blame_link(struct rw_collect_blame *blame, int link)
{
    char name[32];
    (void)snprintf(name, sizeof(name), "/proc/self/fd/%d", link);
    const ssize_t n = readlink(name, blame->link, sizeof(blame->link) - 1);
    blame->link[n < 0 ? 0 : n] = 0;
}

/* NOLINTNEXTLINE(misc-no-recursion): bounded by LINKS_MAX */
static int pass_link(struct way *w, int link, uid_t maker)
{
    char text[PATH_MAX];
    const ssize_t n = readlinkat(link, "", text, sizeof(text) - 1);
    if (n < 0 || ++w->links > LINKS_MAX)
        return rw_os_code(n < 0 ? errno : ELOOP);
    text[n] = 0;
    const int rc = pass_path(w, text);
    if (!rc && !rw_collect_trusts(maker)) {
        if (w->blame && !w->is_refused)
            blame_link(w->blame, link);
        w->is_refused |= maker != w->target.status.st_uid;
        w->target.linked_by = maker;
    }
    return rc;
}

/* NOLINTNEXTLINE(misc-no-recursion): bounded by LINKS_MAX */
static int pass_name(struct way *w, const char *name)
{
    struct stat status = {0};
    int fd = open_name(w, name, O_NOFOLLOW, &status);
    if (fd >= 0 && S_ISLNK(status.st_mode) && is_in_proc(fd)) {
        close(fd);
        fd = open_name(w, name, 0, &status);
    }
    if (fd < 0)
        return fd;
    if (!S_ISLNK(status.st_mode)) {
        move_way_to(w, fd, &status);
        return RW_OK;
    }
    const int rc = pass_link(w, fd, status.st_uid);
    close(fd);
    return rc;
}

/* NOLINTNEXTLINE(misc-no-recursion): bounded by LINKS_MAX */
static int pass_path(struct way *w, char *path)
{
    int rc = path[0] == '/' ? pass_name(w, "/") : RW_OK;
    for (const char *name; !rc && (name = strsep(&path, "/"));)
        rc = *name ? pass_name(w, name) : RW_OK;
    return rc;
}

/* A hard link does not tell who has made it: anybody may have who can write to its folder. Linux
 * prevents that only with fs.protected_hardlinks. */
static bool may_be_planted(const struct stat *file, const struct stat *folder)
{
    return S_ISREG(file->st_mode) && file->st_nlink > 1 && !(file->st_mode & S_IROTH) &&
           ((folder->st_mode & S_IWOTH) ||
            (!rw_collect_trusts(folder->st_uid) && folder->st_uid != file->st_uid));
}

/* w->at has to be closed, unless it is negative. */
static int follow_way(const char *path, struct rw_collect_blame *blame, struct way *w)
{
    char copy[PATH_MAX];
    const size_t size = strlen(path) + 1;
    *w = (struct way){.at = AT_FDCWD, .blame = blame};
    const int rc = size > sizeof(copy) ? RW_E_TOO_BIG : pass_path(w, memcpy(copy, path, size));
    if (!rc && (w->is_refused || may_be_planted(&w->target.status, &w->folder)))
        return RW_COLLECT_REFUSED;
    return rc;
}

int rw_collect_follow(const char *path, struct rw_collect_target *ret_target)
{
    struct way w;
    const int rc = follow_way(path, NULL, &w);
    if (w.at >= 0)
        close(w.at);
    if (!rc || rc == RW_COLLECT_REFUSED)
        *ret_target = w.target;
    return rc;
}

/* False: it is not refused. */
static bool blame_path(const char *path, struct rw_collect_blame *blame)
{
    struct way w;
    blame->why =
        "a link leads to it that neither root, the collector's user nor its owner has made";
    blame->link[0] = 0;
    const bool is_refused = follow_way(path, blame, &w) == RW_COLLECT_REFUSED;
    if (w.at >= 0)
        close(w.at);
    if (is_refused && !w.is_refused) {
        blame->why = "it has several names, and another user could have made this one as a hard "
                     "link: remove its other names, or collect it by a name in a folder that "
                     "only root or its owner can write";
        blame->link[0] = 0;
    }
    return is_refused;
}

void rw_collect_find_blame(const char *path, const char *label, struct rw_collect_blame *ret_blame)
{
    if (!blame_path(path, ret_blame) && label)
        (void)blame_path(label, ret_blame);
}

/* The judged file is still held, so no other can have got its inode. */
static int open_same(const char *path, const struct stat *judged)
{
    struct stat opened;
    const int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
    if (fd < 0)
        return rw_os_code(errno);
    if (fstat(fd, &opened) == 0 && opened.st_dev == judged->st_dev &&
        opened.st_ino == judged->st_ino)
        return fd;
    close(fd);
    return RW_E_AGAIN;
}

int rw_collect_open_followed(const char *path, struct stat *ret_status)
{
    struct way w;
    const int rc = follow_way(path, NULL, &w);
    const int fd = rc ? rc : open_same(path, &w.target.status);
    if (w.at >= 0)
        close(w.at);
    if (fd >= 0)
        *ret_status = w.target.status;
    return fd;
}
