/*
 * Appending to files that others may write, move, cut and remove at any time. Nothing here
 * remembers a position: the system is asked, since another process may have been there in between.
 */
#include "os/append_file.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <linux/magic.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/vfs.h>
#include <time.h>
#include <unistd.h>
#include "base/backoff.h"
#include "base/mem.h"
#include "os/os.h"
#include "os/ticks.h"

enum { LOCK_STEP_MIN_US = 50, LOCK_STEP_MAX_US = 5000, OPEN_ATTEMPTS = 8 };
#define FLAGS (O_APPEND | O_CLOEXEC | O_NONBLOCK | O_NOCTTY)

static int make_parent(const char *path)
{
    const char *slash = strrchr(path, '/');
    if (!slash || slash == path)
        return ENOENT;
    char *dir = rw_memdup(path, (size_t)(slash - path) + 1);
    if (!dir)
        return ENOMEM;
    dir[slash - path] = 0;
    int err = mkdir(dir, 0755) == 0 || errno == EEXIST ? 0 : errno;
    rw_free(dir);
    return err;
}

static int open_there(int dir, const char *path)
{
    int fd = rw_os_fd_apart(openat(dir, path, O_RDWR | FLAGS));
    if (fd < 0 && (errno == EACCES || errno == EPERM)) /* may be written, but not read */
        fd = rw_os_fd_apart(openat(dir, path, O_WRONLY | FLAGS));
    return fd;
}

/* A file system without modes is no reason to log nothing. */
static void set_owner_and_mode(int fd, const struct rw_os_access *access)
{
    unsigned mode = access->mode;
    if (access->group >= 0 && fchown(fd, (uid_t)-1, (gid_t)access->group) != 0)
        mode &= ~070u;
    if (access->owner >= 0 && fchown(fd, (uid_t)access->owner, (gid_t)-1) != 0)
        errno = 0; /* it stays ours */
    (void)fchmod(fd, (mode_t)mode);
}

/* For nobody else until its owner is known. */
static int create_private_file(int dir, const char *path, const struct rw_os_access *access)
{
    mode_t mode = (mode_t)access->mode & 0700;
    struct stat st;
    int fd = rw_os_fd_apart(openat(dir, path, O_RDWR | O_CREAT | O_EXCL | FLAGS, mode));
    /* A link to what is not there any more: the system makes it, if it lets us follow the link. */
    if (fd < 0 && errno == EEXIST && fstatat(dir, path, &st, AT_SYMLINK_NOFOLLOW) == 0 &&
        S_ISLNK(st.st_mode))
        fd = rw_os_fd_apart(openat(dir, path, O_RDWR | O_CREAT | FLAGS, mode));
    if (fd >= 0)
        set_owner_and_mode(fd, access);
    return fd;
}

/* Two steps, so that mode and owner are set (whatever the umask) only of what we made ourselves. */
static int open_or_make(int dir, const char *path, const struct rw_os_access *access,
                        bool *ret_made)
{
    for (int i = 0; i < OPEN_ATTEMPTS; i++) {
        int fd = open_there(dir, path);
        if (fd >= 0 || errno != ENOENT || !access)
            return fd;
        fd = create_private_file(dir, path, access);
        *ret_made = fd >= 0;
        if (fd >= 0)
            return fd;
        if (errno == ENOENT) {
            int err = dir == AT_FDCWD ? make_parent(path) : ENOENT;
            if (err) {
                errno = err;
                return -1;
            }
        } else if (errno != EEXIST)
            return -1;
    }
    return -1;
}

static int64_t ns_of(struct timespec t)
{
    return (int64_t)t.tv_sec * 1000000000 + t.tv_nsec;
}

/* File systems that move the time of the last read, if it lies before the last write, at each read
 * (mount(8), relatime). */
static bool notes_reads(int fd)
{
    struct statfs fs;
    return fstatfs(fd, &fs) == 0 && !(fs.f_flags & ST_NOATIME) &&
           (fs.f_type == EXT4_SUPER_MAGIC || fs.f_type == XFS_SUPER_MAGIC ||
            fs.f_type == BTRFS_SUPER_MAGIC || fs.f_type == TMPFS_MAGIC);
}

static bool is_local(int fd)
{
    struct statfs fs;
    return fstatfs(fd, &fs) == 0 &&
           (fs.f_type == EXT4_SUPER_MAGIC || fs.f_type == XFS_SUPER_MAGIC ||
            fs.f_type == BTRFS_SUPER_MAGIC || fs.f_type == TMPFS_MAGIC ||
            fs.f_type == OVERLAYFS_SUPER_MAGIC);
}

/* Since the last write that was seen, not the last one: whoever reads between a look and a write
 * reads before that. */
static void note_reads(struct rw_os_append *f, const struct stat *st)
{
    int64_t read = ns_of(st->st_atim), written = ns_of(st->st_mtim);
    int64_t since = written < f->written_ns ? written : f->written_ns;
    f->was_read |= !f->notes_reads || (read >= since && read != f->born_ns);
    f->written_ns = written;
}

int rw_os_append_open_in(const struct rw_os_folder *folder, const char *name,
                         const struct rw_os_access *access, struct rw_os_append *ret_file)
{
    struct rw_os_append f = {.made = false};
    struct stat st;
    f.fd = open_or_make(folder ? folder->fd : AT_FDCWD, name, access, &f.made);
    if (f.fd < 0)
        return rw_os_fail(errno, "open", name);
    if (fstat(f.fd, &st) != 0) {
        int rc = rw_os_fail(errno, "stat", name);
        close(f.fd);
        return rc;
    }
    f.regular = S_ISREG(st.st_mode);
    f.device = (uint64_t)st.st_dev;
    f.inode = (uint64_t)st.st_ino;
    f.access = (struct rw_os_access){st.st_mode & 0777, st.st_uid, st.st_gid};
    f.notes_reads = f.regular && notes_reads(f.fd);
    f.is_local = f.regular && is_local(f.fd);
    f.born_ns = f.made ? ns_of(st.st_atim) : 0;
    f.written_ns = ns_of(st.st_mtim);
    *ret_file = f;
    return RW_OK;
}

int rw_os_append_open(const char *path, unsigned mode, struct rw_os_append *ret_file)
{
    const struct rw_os_access access = {.mode = mode, .owner = -1, .group = -1};
    return rw_os_append_open_in(NULL, path, mode ? &access : NULL, ret_file);
}

/* A program that closes all descriptors (closefrom(3), daemons do) takes ours along, and the number
 * may be its own file's by now. */
static bool is_ours(const struct rw_os_append *f, const struct stat *st)
{
    return (uint64_t)st->st_dev == f->device && (uint64_t)st->st_ino == f->inode;
}

void rw_os_append_close(struct rw_os_append *f)
{
    struct stat st;
    if (f->fd >= 0 && fstat(f->fd, &st) == 0 && is_ours(f, &st))
        close(f->fd);
    f->fd = -1;
}

void rw_os_append_access(const struct rw_os_append *f, struct rw_os_access *ret_access)
{
    struct stat st;
    if (fstat(f->fd, &st) == 0 && is_ours(f, &st))
        *ret_access = (struct rw_os_access){st.st_mode & 0777, st.st_uid, st.st_gid};
}

/* A pipe holds less than one chunk, so it is full many times even if its reader keeps up. */
static bool wait_for_room(int fd, int64_t *until_ns)
{
    enum { PATIENCE_NS = 100 * 1000 * 1000 };
    const int64_t now_ns = rw_os_mono_ns();
    if (!*until_ns)
        *until_ns = now_ns + PATIENCE_NS;
    return now_ns < *until_ns && poll(&(struct pollfd){.fd = fd, .events = POLLOUT}, 1,
                                      (int)((*until_ns - now_ns) / 1000000)) > 0;
}

int rw_os_append_write(struct rw_os_append *f, const char *p, size_t n, size_t *ret_n)
{
    int64_t until_ns = 0;
    *ret_n = 0;
    while (*ret_n < n) {
        ssize_t done = write(f->fd, p + *ret_n, n - *ret_n);
        if (done < 0 && errno == EINTR)
            continue;
        if (done < 0 && errno != EAGAIN)
            return rw_os_fail(errno, "write", NULL);
        if (done < 0 && wait_for_room(f->fd, &until_ns))
            continue;
        if (done < 0)
            return RW_E_AGAIN;
        if (done == 0)
            return RW_E_IO;
        *ret_n += (size_t)done;
    }
    return RW_OK;
}

int rw_os_append_position(const struct rw_os_append *f, uint64_t *ret_position)
{
    off_t at = lseek(f->fd, 0, SEEK_CUR);
    if (at < 0)
        return rw_os_fail(errno, "seek", NULL);
    *ret_position = (uint64_t)at;
    return RW_OK;
}

int rw_os_append_size(struct rw_os_append *f, uint64_t *ret_size, int64_t *ret_modified_ms)
{
    struct stat st;
    if (fstat(f->fd, &st) != 0)
        return rw_os_fail(errno, "stat", NULL);
    if (!is_ours(f, &st))
        return rw_os_fail(EBADF, "stat", NULL);
    note_reads(f, &st);
    *ret_size = (uint64_t)st.st_size;
    if (ret_modified_ms)
        *ret_modified_ms = ns_of(st.st_mtim) / 1000000;
    return RW_OK;
}

int rw_os_append_read(const struct rw_os_append *f, uint64_t at, char *p, size_t n, size_t *ret_n)
{
    *ret_n = 0;
    while (*ret_n < n) {
        ssize_t done = pread(f->fd, p + *ret_n, n - *ret_n, (off_t)(at + *ret_n));
        if (done < 0 && errno == EINTR)
            continue;
        if (done < 0)
            return rw_os_fail(errno, "read", NULL);
        if (done == 0)
            break;
        *ret_n += (size_t)done;
    }
    return RW_OK;
}

bool rw_os_append_peek(const struct rw_os_append *f, uint64_t at, char *ret_byte)
{
    int flags = fcntl(f->fd, F_GETFL);
    bool is_unnoticed = flags >= 0 && fcntl(f->fd, F_SETFL, flags | O_NOATIME) == 0;
    bool found = pread(f->fd, ret_byte, 1, (off_t)at) == 1;
    if (is_unnoticed)
        (void)fcntl(f->fd, F_SETFL, flags);
    return found;
}

int rw_os_append_cut(struct rw_os_append *f, uint64_t size)
{
    return ftruncate(f->fd, (off_t)size) == 0 ? RW_OK : rw_os_fail(errno, "truncate", NULL);
}

int rw_os_append_sync(struct rw_os_append *f)
{
    if (fdatasync(f->fd) == 0 || errno == EINVAL) /* a terminal or a pipe has nothing to sync */
        return RW_OK;
    return rw_os_fail(errno, "sync", NULL);
}

enum rw_os_at rw_os_append_at(struct rw_os_append *f, const struct rw_os_folder *folder,
                              const char *name)
{
    struct stat st;
    if (fstatat(folder ? folder->fd : AT_FDCWD, name, &st, 0) != 0)
        return errno == EACCES ? RW_OS_AT_UNSEEN : RW_OS_AT_ELSEWHERE;
    if (!is_ours(f, &st))
        return RW_OS_AT_ELSEWHERE;
    note_reads(f, &st);
    return RW_OS_AT_HERE;
}

bool rw_os_append_is_linked(const struct rw_os_append *f)
{
    struct stat st;
    return fstat(f->fd, &st) == 0 && is_ours(f, &st) && st.st_nlink > 0;
}

/* Asked again and again instead of waited for: a process that was stopped while it had the lock
 * must not stop us too. */
int rw_os_append_lock(struct rw_os_append *f, int wait_ms)
{
    long step = LOCK_STEP_MIN_US;
    for (long waited = 0;; waited += step) {
        if (flock(f->fd, LOCK_EX | LOCK_NB) == 0)
            return RW_OK;
        if (errno == ENOLCK || errno == EOPNOTSUPP || errno == ENOSYS || errno == EINVAL)
            return RW_OK;
        if (errno != EWOULDBLOCK && errno != EINTR)
            return rw_os_fail(errno, "lock", NULL);
        if (waited >= (long)wait_ms * 1000)
            return RW_E_TIMEOUT;
        nanosleep(&(struct timespec){.tv_nsec = step * 1000}, NULL);
        step = rw_backoff(step, LOCK_STEP_MAX_US, 1);
    }
}

void rw_os_append_unlock(struct rw_os_append *f)
{
    if (f->fd >= 0)
        (void)flock(f->fd, LOCK_UN);
}

void rw_os_append_date_as(struct rw_os_append *f, const struct rw_os_append *other)
{
    struct stat st;
    if (fstat(other->fd, &st) == 0)
        (void)futimens(f->fd, (const struct timespec[]){st.st_atim, st.st_mtim});
}
