/*
 * Opens the log, and opens it again when its name leads to another file. Its folder stays open, so
 * this works after chroot(2).
 */
#include "logger/sink/file.h"

#include <time.h>
#include "logger/engine.h"
#include "logger/sink/tag.h"
#include "os/descriptor.h"
#include "os/places.h"
#include "os/task.h"
#include "os/ticks.h"
#include "os/word.h"

enum { LOCK_MS = 5000, REOPENS = 16, NEXT_MS = 100, MODE = 0640 };

void rw_lg_file_unlock(struct rw_lg_file *f)
{
    if (f->locked)
        rw_os_append_unlock(&f->file);
    f->locked = false;
}

void rw_lg_file_close(struct rw_lg_file *f)
{
    rw_lg_file_unlock(f);
    if (f->file.fd >= 0 && f->file.regular)
        rw_os_append_access(&f->file, &f->before);
    if (f->file.fd >= 0 && f->dirty && f->sync != RW_LG_SYNC_NEVER)
        f->lost_sync = rw_os_append_sync(&f->file);
    rw_os_append_close(&f->file);
    f->dirty = f->inherited = false;
}

bool rw_lg_file_in_place(struct rw_lg_file *f)
{
    const struct rw_os_folder *folder = f->log.folder.fd >= 0 ? &f->log.folder : NULL;
    if (!f->file.regular)
        return true;
    enum rw_os_at at = rw_os_append_at(&f->file, folder, folder ? f->log.name : f->path);
    /* A process that may not look any more writes on to what it has, as long as that is
     * somewhere. */
    return at == RW_OS_AT_HERE || (at == RW_OS_AT_UNSEEN && rw_os_append_is_linked(&f->file));
}

static bool has_path(const struct rw_lg_file *f)
{
    return f->log.folder.fd < 0 || rw_os_folder_same_root(&f->log.folder);
}

bool rw_lg_file_is_at_path(struct rw_lg_file *f)
{
    return !has_path(f) || rw_os_append_at(&f->file, NULL, f->path) != RW_OS_AT_ELSEWHERE;
}

/* ---- opening ---- */

/* What is not set is as it was with the file before. */
static struct rw_os_access access_of_new(const struct rw_lg_file *f)
{
    struct rw_os_access a = f->access;
    bool first = !f->before.mode;
    a.mode = a.mode ? a.mode : first ? MODE : f->before.mode;
    a.owner = a.owner >= 0 || first ? a.owner : f->before.owner;
    a.group = a.group >= 0 || first ? a.group : f->before.group;
    return a;
}

static int open_log(struct rw_lg_file *f, const struct rw_os_access *access)
{
    return has_path(f) ? rw_os_append_open_in(NULL, f->path, access, &f->file)
                       : rw_os_append_open_in(&f->log.folder, f->log.name, access, &f->file);
}

/*
 * logrotate gives the log another name, makes a new one, and then gives that its owner and mode. A
 * log that is there before it has made one, it takes for a mistake and moves away; so it has a
 * moment for that.
 */
static int open_next(struct rw_lg_file *f)
{
    int rc = open_log(f, NULL);
    for (int i = 0; i < NEXT_MS && (rc == RW_E_NOT_FOUND || rc == RW_E_PERM); i++) {
        rw_os_pause(1000000);
        rc = open_log(f, NULL);
    }
    return rc;
}

/* The folder in which the file lies, whatever links lead there. */
static void find_folder(struct rw_lg_file *f)
{
    struct rw_lg_log *log = &f->log;
    if (!f->file.regular || !has_path(f) ||
        rw_os_append_at(&f->file, &log->folder, log->name) == RW_OS_AT_HERE)
        return;
    rw_os_folder_close(&log->folder);
    if (rw_os_folder_of(f->path, &log->folder, log->name) == RW_OK &&
        rw_os_append_at(&f->file, &log->folder, log->name) != RW_OS_AT_HERE)
        rw_os_folder_close(&log->folder); /* a file without a name, of /proc */
}

void rw_lg_file_borrow(struct rw_lg_sink *s, const struct rw_lg_sink *from, bool forked)
{
    struct rw_lg_file *f = (struct rw_lg_file *)s;
    const struct rw_lg_file *old = (const struct rw_lg_file *)from;
    const struct rw_os_folder *folder = &old->log.folder;
    if (strcmp(f->path, old->path) != 0)
        return;
    f->forked = forked;
    f->has_predecessor = true;
    f->size_at_start = old->size_at_start;
    f->borrowed = old->file;
    f->borrowed.fd = rw_os_fd_copy(old->file.fd, old->file.device, old->file.inode);
    if (has_path(old))
        return;
    f->log = old->log;
    f->log.folder.fd = rw_os_fd_copy(folder->fd, folder->device, folder->inode);
}

static int use_borrowed(struct rw_lg_file *f)
{
    f->file = f->borrowed;
    f->borrowed.fd = -1;
    f->inherited = f->forked;
    return RW_OK;
}

static int create_log(struct rw_lg_file *f, const struct rw_os_access *access)
{
    int rc = open_log(f, access);
    const char *slash = strrchr(f->path, '/');
    if (rc != RW_E_NOT_FOUND || !f->creates_dirs || !slash || !has_path(f))
        return rc;
    rc = rw_os_make_folders(f->path, (size_t)(slash - f->path), 0755);
    return rc ? rc : open_log(f, access);
}

/* Tells other processes that this one is alive, and that the log may be deleted once it has ended
 * (pid_logs.h). Contents that were there before may be somebody else's. */
static void claim_pid_log(struct rw_lg_file *f)
{
    rw_os_folder_mark(&f->log.folder, rw_os_process_id());
    const int rc = f->was_empty ? rw_lg_tag_write(&f->file, f->log.name, 0) : RW_OK;
    if (rc && f->keep.age_ms && !f->before.mode)
        rw_lg_report("rotate.age will not delete this process's logs after it has ended, because "
                     "an extended attribute could not be set",
                     f->appender, rc);
}

int rw_lg_file_open(struct rw_lg_file *f)
{
    const struct rw_os_access access = access_of_new(f);
    int rc = f->moved ? open_next(f) : RW_E_NOT_FOUND;
    if (rc == RW_E_NOT_FOUND)
        rc = create_log(f, &access);
    if (rc == RW_E_PERM && f->borrowed.fd >= 0)
        rc = use_borrowed(f);
    rw_os_append_close(&f->borrowed);
    if (rc)
        return rc;
    uint64_t size = 0;
    int64_t now = rw_os_wall_ns() / 1000000, modified = now;
    rc = rw_os_append_size(&f->file, &size, &modified);
    f->period = rw_lg_file_period(f, size ? modified : now);
    f->was_empty = !rc && !size;
    f->folder_dirty |= f->file.made;
    f->moved = false;
    rw_lg_recent_clear(&f->recent);
    find_folder(f);
    if (f->pattern[0] && f->log.folder.fd >= 0)
        claim_pid_log(f);
    return rc;
}

int rw_lg_file_open_and_lock(struct rw_lg_file *f, uint64_t *ret_size)
{
    for (int i = 0; i < REOPENS; i++) {
        int rc = f->file.fd < 0 ? rw_lg_file_open(f) : RW_OK;
        if (rc)
            return rc;
        if (f->share && f->file.regular && !f->locked && !f->inherited) {
            rc = rw_os_append_lock(&f->file, LOCK_MS);
            if (rc)
                return rc == RW_E_TIMEOUT ? RW_E_AGAIN : rc;
            f->locked = true;
        }
        /* The descriptor may be somebody else's by now, and the file may have been moved while we
         * waited for the lock. */
        bool ours = rw_os_append_size(&f->file, ret_size, NULL) == RW_OK;
        f->in_place_ns = rw_os_wall_ns();
        if (ours && rw_lg_file_in_place(f))
            return RW_OK;
        rw_lg_file_close(f);
        f->moved = ours;
    }
    return RW_E_AGAIN;
}
