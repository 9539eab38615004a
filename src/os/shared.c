/*
 * Shared mappings. Pages are reserved before they are touched: a store into a page for which a file
 * system has no space ends the process (SIGBUS), and that must not be the end of a program that
 * only wanted to log.
 *
 * Not here: what becomes of a mapping whose file another program cuts. That ends the process too;
 * the files lie in a directory of the user alone.
 */
#include "os/shared.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <string.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>
#include "os/os.h"

#ifndef MADV_POPULATE_WRITE
#define MADV_POPULATE_WRITE 23
#endif

static int map(struct rw_os_shared *s, int flags)
{
    void *p = mmap(NULL, s->n, PROT_READ | PROT_WRITE, flags | MAP_NORESERVE, s->fd, 0);
    if (p == MAP_FAILED)
        return rw_os_fail(errno, "map", NULL);
    s->p = p;
    return RW_OK;
}

/* Somebody who looks for what the dead have left may have it for a moment, and take it away as
 * unfinished: RW_E_EXISTS. */
static int lock_new(int fd, const char *path)
{
    struct stat st;
    while (flock(fd, LOCK_EX) != 0)
        if (errno != EINTR)
            return rw_os_fail(errno, "lock", path);
    return fstat(fd, &st) == 0 && st.st_nlink == 0 ? RW_E_EXISTS : RW_OK;
}

static void drop_descriptor(struct rw_os_shared *s)
{
    if (s->fd >= 0)
        close(s->fd);
    s->fd = -1;
}

/* Without the file's descriptor. */
static bool can_reserve(const struct rw_os_shared *s)
{
    return madvise(s->p, 0, MADV_POPULATE_WRITE) == 0;
}

/* In an overlay, as in a container's root, a mapping holds the file below, and not the one that is
 * locked. Others would take its creator for dead, and remove it. */
static bool mapping_keeps_lock(int fd)
{
    struct statfs fs;
    return fstatfs(fd, &fs) == 0 && fs.f_type != OVERLAYFS_SUPER_MAGIC;
}

int rw_os_shared_create(const char *path, size_t n, struct rw_os_shared *ret_shared)
{
    struct rw_os_shared s = {.fd = -1, .n = n};
    if (!path) {
        int rc = map(&s, MAP_PRIVATE | MAP_ANONYMOUS);
        if (!rc)
            *ret_shared = s;
        return rc;
    }
    /* Beyond that limit a signal ends the process (SIGXFSZ). */
    struct rlimit most;
    if (getrlimit(RLIMIT_FSIZE, &most) == 0 && most.rlim_cur < n)
        return rw_os_fail(EFBIG, "extend", path);
    s.fd = rw_os_fd_apart(open(path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC | O_NOFOLLOW, 0600));
    if (s.fd < 0)
        return rw_os_fail(errno, "create", path);
    int rc = lock_new(s.fd, path);
    if (rc == RW_E_EXISTS) {
        close(s.fd);
        return rc;
    }
    if (!rc && ftruncate(s.fd, (off_t)n) != 0)
        rc = rw_os_fail(errno, "extend", path);
    if (!rc)
        rc = map(&s, MAP_SHARED);
    if (rc) {
        unlink(path);
        close(s.fd);
        return rc;
    }
    s.file = true;
    if (can_reserve(&s) && mapping_keeps_lock(s.fd))
        drop_descriptor(&s);
    *ret_shared = s;
    return RW_OK;
}

int rw_os_shared_open(const char *path, size_t least, struct rw_os_shared *ret_shared)
{
    struct rw_os_shared s = {.fd = rw_os_fd_apart(open(path, O_RDWR | O_CLOEXEC | O_NOFOLLOW)),
                             .file = true};
    if (s.fd < 0)
        return rw_os_fail(errno, "open", path);
    struct stat st;
    int rc = RW_OK;
    if (flock(s.fd, LOCK_EX | LOCK_NB) != 0)
        rc = errno == EWOULDBLOCK ? RW_E_LOCKED : rw_os_fail(errno, "lock", path);
    else if (fstat(s.fd, &st) != 0)
        rc = rw_os_fail(errno, "stat", path);
    else if (!S_ISREG(st.st_mode) || (uint64_t)st.st_size < least)
        rc = RW_E_SHORT;
    else {
        s.n = (size_t)st.st_size;
        rc = map(&s, MAP_SHARED);
    }
    if (rc) {
        close(s.fd);
        return rc;
    }
    *ret_shared = s;
    return RW_OK;
}

/* The first page: what it says now into memory of this process, at the same address. */
static int keep_first_page(struct rw_os_shared *s, void **ret_live)
{
    size_t page = rw_os_page_bytes();
    void *live = mmap(NULL, page, PROT_READ | PROT_WRITE, MAP_SHARED, s->fd, 0);
    if (live == MAP_FAILED)
        return rw_os_fail(errno, "map", NULL);
    void *own =
        mmap(s->p, page, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED, -1, 0);
    if (own == MAP_FAILED) {
        munmap(live, page);
        return rw_os_fail(errno, "map", NULL);
    }
    memcpy(own, live, page);
    *ret_live = live;
    return RW_OK;
}

static bool begins_with_zeros(int fd)
{
    uint64_t first = 0;
    return pread(fd, &first, sizeof(first), 0) >= 0 && first == 0;
}

int rw_os_shared_attach(const char *path, size_t least, struct rw_os_shared *ret_shared,
                        void **ret_live)
{
    struct rw_os_shared s = {.fd = open(path, O_RDWR | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK),
                             .file = true};
    struct stat st;
    if (s.fd < 0)
        return rw_os_fail(errno, "open", path);
    int rc = RW_E_SHORT;
    if (fstat(s.fd, &st) == 0 && S_ISREG(st.st_mode) && (uint64_t)st.st_size >= least &&
        !begins_with_zeros(s.fd)) {
        s.n = (size_t)st.st_size;
        rc = map(&s, MAP_SHARED);
    }
    if (!rc)
        rc = keep_first_page(&s, ret_live);
    close(s.fd); /* there may be many of them */
    s.fd = -1;
    if (rc)
        rw_os_shared_close(&s);
    else
        *ret_shared = s;
    return rc;
}

void rw_os_shared_detach(struct rw_os_shared *s, void *live)
{
    if (live)
        munmap(live, rw_os_page_bytes());
    rw_os_shared_close(s);
}

void *rw_os_shared_page(void)
{
    void *p =
        mmap(NULL, rw_os_page_bytes(), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    return p == MAP_FAILED ? NULL : p;
}

const void *rw_os_shared_view(const char *path)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
    if (fd < 0)
        return NULL;
    void *p = mmap(NULL, rw_os_page_bytes(), PROT_READ, MAP_SHARED, fd, 0);
    close(fd);
    return p == MAP_FAILED ? NULL : p;
}

void rw_os_shared_end_view(const void *view)
{
    if (view)
        munmap((void *)(uintptr_t)view, rw_os_page_bytes());
}

int rw_os_shared_widen_view(const void *view, size_t n, struct rw_os_shared *ret_shared)
{
    /* With an old size of 0, mremap(2) makes a second mapping of the same file. */
    size_t page = rw_os_page_bytes();
    void *p = mremap((void *)(uintptr_t)view, 0, n, MREMAP_MAYMOVE);
    if (p == MAP_FAILED)
        return rw_os_fail(errno, "map", NULL);
    if (mmap(p, page, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED, -1, 0) ==
        MAP_FAILED) {
        int rc = rw_os_fail(errno, "map", NULL);
        munmap(p, n);
        return rc;
    }
    memcpy(p, view, page);
    *ret_shared = (struct rw_os_shared){.fd = -1, .file = true, .p = p, .n = n};
    return RW_OK;
}

/* Closes `fd`. */
static void *map_word(int fd)
{
    struct stat st;
    void *p = MAP_FAILED;
    if (fstat(fd, &st) == 0 && S_ISREG(st.st_mode) && st.st_size == sizeof(uint64_t))
        p = mmap(NULL, rw_os_page_bytes(), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    close(fd);
    return p == MAP_FAILED ? NULL : p;
}

void *rw_os_shared_word_new(const char *path)
{
    int fd = open(path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (fd < 0)
        return NULL;
    /* Written, so that its page is there. Without space the file is too short to be mapped. */
    (void)!write(fd, &(uint64_t){0}, sizeof(uint64_t));
    return map_word(fd);
}

void *rw_os_shared_word_open(const char *path)
{
    int fd = open(path, O_RDWR | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
    return fd < 0 ? NULL : map_word(fd);
}

/* 0, or the errno of open(2) or flock(2). */
static int try_lock(const char *path)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
    int error = fd >= 0 && flock(fd, LOCK_SH | LOCK_NB) == 0 ? 0 : errno;
    if (fd >= 0)
        close(fd);
    return error;
}

bool rw_os_shared_is_owned(const char *path)
{
    return try_lock(path) == EWOULDBLOCK;
}

bool rw_os_shared_is_abandoned(const char *path)
{
    return try_lock(path) == 0;
}

bool rw_os_shared_is_out_of_reach(const char *path)
{
    int error = try_lock(path);
    return error == EACCES || error == EPERM || error == ENOENT || error == ENOTDIR;
}

/* The parts of the file that are there. */
static int copy_data(int fd, struct rw_os_shared *to, const char *path)
{
    off_t at = 0, size = (off_t)to->n;
    while (at < size) {
        off_t from = lseek(fd, at, SEEK_DATA);
        if (from < 0 && errno == ENXIO)
            return RW_OK;
        off_t end = from < 0 ? -1 : lseek(fd, from, SEEK_HOLE);
        if (end < 0)
            from = at, end = size; /* a file system that does not tell */
        for (at = from; at < end && at < size;) {
            ssize_t n = pread(fd, to->p + at, (size_t)((end < size ? end : size) - at), at);
            if (n <= 0)
                return rw_os_fail(n < 0 ? errno : EIO, "read", path);
            at += n;
        }
    }
    return RW_OK;
}

int rw_os_shared_copy(const char *path, size_t least, struct rw_os_shared *ret_shared)
{
    struct rw_os_shared s = {.fd = -1};
    struct stat st;
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
    if (fd < 0)
        return rw_os_fail(errno, "open", path);
    int rc = RW_OK;
    if (flock(fd, LOCK_SH | LOCK_NB) != 0)
        rc = errno == EWOULDBLOCK ? RW_E_LOCKED : rw_os_fail(errno, "lock", path);
    else if (fstat(fd, &st) != 0)
        rc = rw_os_fail(errno, "stat", path);
    else if (!S_ISREG(st.st_mode) || (uint64_t)st.st_size < least)
        rc = RW_E_SHORT;
    else {
        s.n = (size_t)st.st_size;
        rc = map(&s, MAP_PRIVATE | MAP_ANONYMOUS);
    }
    if (!rc)
        rc = copy_data(fd, &s, path);
    close(fd);
    if (rc)
        rw_os_shared_close(&s);
    else
        *ret_shared = s;
    return rc;
}

void rw_os_shared_tidy(const char *path)
{
    int fd = rw_os_fd_apart(open(path, O_RDWR | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK));
    struct stat st;
    if (fd < 0)
        return;
    if (flock(fd, LOCK_EX | LOCK_NB) == 0 && fstat(fd, &st) == 0 && S_ISREG(st.st_mode) &&
        begins_with_zeros(fd))
        (void)unlink(path);
    close(fd);
}

void rw_os_shared_withdraw(struct rw_os_shared *s, size_t n)
{
    if (!s->file) {
        size_t page = rw_os_page_bytes(), from = (n + page - 1) & ~(page - 1);
        rw_os_shared_release(s, from, s->n - from);
        return;
    }
    /* In one step, for somebody may be looking. */
    void *own = mmap(NULL, s->n, PROT_READ | PROT_WRITE,
                     MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    if (own == MAP_FAILED)
        return;
    memcpy(own, s->p, n);
    if (mremap(own, s->n, s->n, MREMAP_MAYMOVE | MREMAP_FIXED, s->p) == MAP_FAILED) {
        munmap(own, s->n);
        return;
    }
    drop_descriptor(s);
    s->file = false;
}

void rw_os_shared_forget(struct rw_os_shared *s, bool keep_mapped)
{
    if (!s->file)
        return;
    drop_descriptor(s);
    if (!keep_mapped)
        (void)mmap(s->p, s->n, PROT_READ | PROT_WRITE,
                   MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE | MAP_FIXED, -1, 0);
}

void rw_os_shared_close(struct rw_os_shared *s)
{
    if (s->p)
        munmap(s->p, s->n);
    drop_descriptor(s);
    *s = (struct rw_os_shared){.fd = -1};
}

size_t rw_os_page_bytes(void)
{
    return (size_t)sysconf(_SC_PAGESIZE);
}

bool rw_os_shared_populate(struct rw_os_shared *s, size_t at, size_t n)
{
    size_t page = rw_os_page_bytes(), from = at & ~(page - 1);
    n += at - from;
    if (madvise(s->p + from, n, MADV_POPULATE_WRITE) == 0)
        return true;
    if (errno != EINVAL)
        return false;
    /* Before Linux 5.14: the space is taken, the pages come with the first touch. */
    return s->fd < 0 || fallocate(s->fd, FALLOC_FL_KEEP_SIZE, (off_t)from, (off_t)n) == 0;
}

void rw_os_shared_release(struct rw_os_shared *s, size_t at, size_t n)
{
    (void)madvise(s->p + at, n, s->file ? MADV_REMOVE : MADV_DONTNEED);
}
