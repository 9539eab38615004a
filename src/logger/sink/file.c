/*
 * The file sink. Others may move, copy, truncate or remove the log at any time (logrotate), and no
 * line may be lost.
 *
 * A log is compressed only after it was moved, so a write is safe if the log still had its name
 * afterwards. Otherwise the write is undone and goes to the new file (late_write.h). After
 * copytruncate, the lines that the copy lacks are written again (copytruncate.h).
 *
 * Rotation happens only between chunks. With share = true the file is locked from mark() to the end
 * of write(), so the marked offset holds, and the next writer removes a line torn by a kill.
 */
#include "logger/sink/file.h"

#include <stdio.h>
#include <string.h>
#include <time.h>
#include "base/crc32c.h"
#include "base/datetime.h"
#include "base/mem.h"
#include "logger/engine.h"
#include "logger/sink/find_rotated.h"
#include "logger/sink/pid_logs.h"
#include "os/attribute.h"
#include "os/os.h"
#include "os/ticks.h"
#include "os/word.h"

enum {
    TAIL = 4096,
    TIDY_EVERY_MS = 60000,
    COPY_MS = 60000,    /* that a copy takes, from its last read to the cut */
    COPYING_MS = 250,   /* a copy that grows is looked at so often */
    TRUNCATE_MS = 5000, /* how long the end of a program waits for the truncation after a copy */
    REPEATS = 8,
    CHUNKS_A_FILE = 16
};

static struct rw_lg_file *file_of(struct rw_lg_sink *s)
{
    return (struct rw_lg_file *)s;
}

static int64_t now_ms(void)
{
    return rw_os_wall_ns() / 1000000;
}

static int64_t in_zone(struct rw_lg_file *f, int64_t ms)
{
    if (f->is_local)
        rw_os_zone_at(ms / 1000, &f->zone);
    return ms + (int64_t)f->zone.offset_s * 1000;
}

int64_t rw_lg_file_period(struct rw_lg_file *f, int64_t ms)
{
    return f->interval_ms ? in_zone(f, ms) / f->interval_ms : 0;
}

/* Cuts what stands behind the last line end, of the last `TAIL` bytes or from `from` on; *size is
 * what remains. */
static void truncate_torn_line(struct rw_lg_file *f, uint64_t *size)
{
    char tail[TAIL];
    uint64_t end = *size;
    while (end > 0) {
        uint64_t at = end > TAIL ? end - TAIL : 0;
        size_t n;
        if (rw_os_append_read(&f->file, at, tail, (size_t)(end - at), &n) || n != end - at)
            return;
        const char *line = memrchr(tail, '\n', n);
        if (line || at == 0) {
            end = line ? at + (uint64_t)(line - tail) + 1 : 0;
            break;
        }
        end = at;
    }
    /* A child may be writing through this descriptor; asking for the position waits for it. */
    uint64_t now;
    if (end == *size || rw_os_append_position(&f->file, &now) ||
        rw_os_append_size(&f->file, &now, NULL))
        return;
    if (now == *size && rw_os_append_cut(&f->file, end) == RW_OK)
        *size = end;
}

/* A last line without a newline that was there at the start is somebody else's, and stays. */
static int end_old_line(struct rw_lg_file *f, uint64_t *size)
{
    char last;
    size_t n;
    if (*size && *size == f->size_at_start && rw_os_append_peek(&f->file, *size - 1, &last) &&
        last != '\n') {
        int rc = rw_os_append_write(&f->file, "\n", 1, &n);
        if (rc)
            return rc;
        *size += n;
    }
    f->size_at_start = 0;
    return RW_OK;
}

/* ---- writing ---- */

static bool has_checksum(struct rw_os_append *f, uint64_t at, uint64_t length, uint32_t hash)
{
    char piece[TAIL];
    uint32_t crc = 0;
    while (length > 0) {
        size_t want = length < TAIL ? (size_t)length : TAIL, n;
        if (rw_os_append_read(f, at, piece, want, &n) || n != want)
            return false;
        crc = rw_crc32c(crc, piece, n);
        at += n;
        length -= n;
    }
    return crc == hash;
}

/* What went out of the lines is kept up to its last line end; the rest is taken back, when nobody
 * has written behind it. */
static size_t keep_lines(struct rw_lg_file *f, const char *p, uint64_t from, size_t n)
{
    const char *line = n ? memrchr(p, '\n', n) : NULL;
    size_t whole = line ? (size_t)(line - p) + 1 : 0;
    uint64_t size;
    /* Otherwise a piece of a line stays behind; the line itself comes again, whole. */
    if (whole < n && !f->inherited && rw_os_append_size(&f->file, &size, NULL) == RW_OK &&
        size == from + n)
        (void)!rw_os_append_cut(&f->file, from + whole);
    return whole;
}

/* The log was truncated. What was written since the copy is in neither file. */
static void recover_truncated_lines(struct rw_lg_file *f)
{
    uint64_t copied;
    if (rw_lg_find_finished_copy(&f->log, &f->recent, &copied))
        rw_lg_recent_get(&f->recent, copied, &f->owed);
    if (f->owed.failed) /* no memory */
        rw_buf_clear(&f->owed);
    rw_lg_recent_clear(&f->recent);
}

/* What is old goes, but for what a copy lacks that is being made: it may take its time until the
 * log is cut. */
static void forget_old_writes(struct rw_lg_file *f)
{
    uint64_t copied = UINT64_MAX, size;
    int64_t now = now_ms();
    if (!rw_lg_recent_is_old(&f->recent, now) || now < f->look_again_ms)
        return;
    if (rw_lg_find_pending_copy(&f->log, &f->recent, &f->file, COPY_MS, &copied))
        f->look_again_ms = now + COPYING_MS;
    /* One that was cut meanwhile has told nothing. */
    if (rw_os_append_size(&f->file, &size, NULL) == RW_OK && size >= rw_lg_recent_end(&f->recent))
        rw_lg_recent_forget(&f->recent, copied, now);
}

/* Whoever copies the log reads it. When nobody has since the write before, nor during this one,
 * there is no copy that may lack it. */
static void remember_write(struct rw_lg_file *f, uint64_t from, const char *p, size_t n)
{
    int64_t now = now_ms();
    if (f->file.was_read || f->share) /* which others write to, so that it can not be told */
        f->read_ms = now;
    f->file.was_read = false;
    if (n && now - f->read_ms < COPY_MS && now >= f->read_ms)
        rw_lg_recent_add(&f->recent, from, p, n, now);
    else if (n)
        rw_lg_recent_skip(&f->recent, from, p, n);
    forget_old_writes(f);
}

/* The log was moved around the write of n bytes at `from`, which was expected at `size`. Returns
 * how many of them need not be written again. */
static size_t leave_moved_log(struct rw_lg_file *f, const char *p, size_t n, uint64_t from,
                              uint64_t size)
{
    const struct rw_lg_late_write write = {.log = &f->log,
                                           .file = &f->file,
                                           .moved_after_ns = f->in_place_ns,
                                           .offset = from,
                                           .text = p,
                                           .n = n};
    /* A child's write may have moved the position. */
    bool ours = from == size || has_checksum(&f->file, from, n, rw_crc32c(0, p, n));
    rw_lg_file_unlock(f); /* other writers find it moved, and need not wait with us */
    size_t kept = ours ? rw_lg_undo_late_write(&write) : 0;
    rw_lg_file_close(f);
    f->moved = true;
    f->repeated++;
    return kept;
}

/*
 * Whole lines behind the `size` bytes that are there. RW_E_FENCED: the log was moved meanwhile, and
 * all but the first *ret_n bytes must go to the new one.
 */
static int append(struct rw_lg_file *f, const char *p, size_t n, uint64_t size, size_t *ret_n)
{
    uint64_t end = size + n;
    int rc = rw_os_append_write(&f->file, p, n, ret_n);
    f->dirty |= *ret_n > 0;
    if (!f->file.regular || *ret_n == 0)
        return rc;
    if (rw_os_append_position(&f->file, &end))
        end = size + *ret_n;
    uint64_t from = end - *ret_n;
    if (!rw_lg_file_in_place(f) && f->repeated < REPEATS && !f->inherited) {
        *ret_n = leave_moved_log(f, p, *ret_n, from, size);
        return *ret_n == n ? RW_OK : RW_E_FENCED;
    }
    f->repeated = 0;
    if (rc)
        *ret_n = keep_lines(f, p, from, *ret_n);
    if (from < rw_lg_recent_end(&f->recent))
        recover_truncated_lines(f);
    remember_write(f, from, p, *ret_n);
    return rc;
}

/* ---- rotation ---- */

/* A log belongs to the period of its first line, however long it was empty before. */
static void update_period(struct rw_lg_file *f, uint64_t size, size_t more, int64_t ms)
{
    if (!size || (f->was_empty && rw_os_append_size(&f->file, &size, &ms) == RW_OK))
        f->period = rw_lg_file_period(f, ms);
    f->was_empty = !size && !more;
}

static bool rotation_is_due(struct rw_lg_file *f, uint64_t size, size_t more)
{
    return size > 0 && ((f->size_max && size + more > (uint64_t)f->size_max) ||
                        (f->interval_ms && rw_lg_file_period(f, now_ms()) != f->period));
}

static void tidy(struct rw_lg_file *f, int64_t ms)
{
    const struct rw_lg_keep *k = &f->keep;
    if (f->log.folder.fd >= 0 && (k->count || k->total_bytes || k->age_ms || k->compress))
        rw_lg_tidy_start(&f->tidy, &f->log, ms);
    if (f->log.folder.fd >= 0 && k->age_ms && f->pattern[0])
        rw_lg_pid_logs_expire(&f->log, f->pattern, ms - k->age_ms);
    f->tidied_ms = ms;
}

static int rotate(struct rw_lg_file *f, uint64_t size, int64_t now)
{
    char date[RW_TIME_SIZE];
    if (f->log.folder.fd < 0)
        return RW_E_UNSUPPORTED;
    rw_time_format(date, f->interval_ms ? f->period * f->interval_ms : in_zone(f, now));
    date[RW_LG_DATE] = 0;
    return rw_lg_rotate(&f->log, &f->keep, size, now, f->is_dated ? date : NULL);
}

/* A rotation that fails (no right to rename) does not keep lines from being written. */
static int rotate_if_due(struct rw_lg_file *f, size_t n, uint64_t *size)
{
    int64_t now = now_ms();
    update_period(f, *size, n, now);
    if (!rotation_is_due(f, *size, n) || now < f->rotate_again_ms)
        return RW_OK;
    int rc = rotate(f, *size, now);
    if (rc && rc != RW_E_NOT_FOUND) {
        if (!f->rotate_again_ms) { /* once, until it has worked again */
            rw_lg_report("the log can not be rotated and keeps growing", f->appender, rc);
            atomic_store(&f->sink.rotation_error, rc);
        }
        f->rotate_again_ms = now + TIDY_EVERY_MS;
        return RW_OK;
    }
    f->rotate_again_ms = 0;
    f->folder_dirty = true;
    rw_lg_file_close(f);
    f->moved = rc; /* by somebody else */
    rc = rw_lg_file_open_and_lock(f, size);
    if (!rc)
        update_period(f, *size, n, now_ms());
    tidy(f, now);
    return rc;
}

/* Whole lines of these n bytes, as many as one file may have. */
static size_t fitting(const struct rw_lg_file *f, const char *p, size_t n)
{
    if (!f->size_max || n <= (uint64_t)f->size_max)
        return n;
    const char *line = memrchr(p, '\n', (size_t)f->size_max);
    line = line ? line : memchr(p, '\n', n);
    return line ? (size_t)(line - p) + 1 : n;
}

/* Writes what is owed. The log may be cut once more meanwhile, and more be owed then. */
static int rewrite_lost_lines(struct rw_lg_file *f, uint64_t *size)
{
    struct rw_buf text = f->owed;
    size_t at = 0;
    int rc = RW_OK;
    rw_buf_init(&f->owed);
    while (!rc && at < text.n) {
        const char *p = (const char *)text.p + at;
        size_t n = fitting(f, p, text.n - at), done = 0;
        rc = rotate_if_due(f, n, size);
        if (!rc)
            rc = append(f, p, n, *size, &done);
        at += done;
        if (!rc || rc == RW_E_FENCED)
            rc = rw_lg_file_open_and_lock(f, size);
    }
    if (at < text.n) { /* in its order */
        rw_buf_add(&text, f->owed.p, f->owed.n);
        rw_buf_consume(&text, at);
        rw_buf_deinit(&f->owed);
        f->owed = text;
    } else
        rw_buf_deinit(&text);
    return rc;
}

/* The file that the next n bytes go to, and how long it is. */
static int prepare_write(struct rw_lg_file *f, size_t n, uint64_t *ret_size)
{
    *ret_size = 0;
    int rc = rw_lg_file_open_and_lock(f, ret_size);
    if (rc || !f->file.regular)
        return rc;
    rc = end_old_line(f, ret_size);
    if (rc)
        return rc;
    if (f->share && !f->inherited)
        truncate_torn_line(f, ret_size);
    if (rw_lg_recent_was_truncated(&f->recent, &f->file, *ret_size))
        recover_truncated_lines(f);
    while (!rc && f->owed.n)
        rc = rewrite_lost_lines(f, ret_size);
    return rc ? rc : rotate_if_due(f, n, ret_size);
}

static bool mark(struct rw_lg_sink *s, size_t n, struct rw_lg_mark *ret_mark)
{
    struct rw_lg_file *f = file_of(s);
    uint64_t size;
    f->prepared = prepare_write(f, n, &size);
    if (f->prepared || !f->file.regular)
        return false;
    *ret_mark = (struct rw_lg_mark){f->file.device, f->file.inode, size};
    return true;
}

static int write_chunk(struct rw_lg_sink *s, const struct rw_lg_chunk *chunk, size_t *ret_n)
{
    struct rw_lg_file *f = file_of(s);
    uint64_t size = 0;
    *ret_n = 0;
    int rc = f->prepared;
    f->prepared = RW_OK;
    if (!rc)
        rc = f->file.fd < 0 || (f->share && !f->locked) ? prepare_write(f, chunk->n, &size)
                                                        : rw_os_append_size(&f->file, &size, NULL);
    if (!rc)
        rc = append(f, chunk->p, chunk->n, size, ret_n);
    rw_lg_file_unlock(f);
    if (rc && rc != RW_E_AGAIN && rc != RW_E_FULL && rc != RW_E_FENCED)
        rw_lg_file_close(f); /* its device may be gone, and another one there at the next try */
    return rc;
}

static bool is_prompt(struct rw_lg_sink *s)
{
    const struct rw_lg_file *f = file_of(s);
    return f->file.fd >= 0 && f->file.is_local && f->sync == RW_LG_SYNC_NEVER;
}

static int sync_now(struct rw_lg_file *f)
{
    int rc = f->lost_sync; /* of a file that was rotated since */
    f->lost_sync = RW_OK;
    if (rc || f->file.fd < 0)
        return rc;
    f->synced_ms = now_ms();
    /* A sync that failed says nothing when it is tried again: it is reported once. */
    if (f->dirty)
        rc = rw_os_append_sync(&f->file);
    if (!rc && f->folder_dirty && f->log.folder.fd >= 0)
        rc = rw_os_folder_sync(&f->log.folder);
    f->dirty = f->folder_dirty = false;
    return rc;
}

static int sync_file(struct rw_lg_sink *s, bool flush)
{
    struct rw_lg_file *f = file_of(s);
    if (f->sync == RW_LG_SYNC_NEVER)
        return RW_OK;
    int64_t now = now_ms();
    bool due = now - f->synced_ms >= f->sync_ms || now < f->synced_ms;
    return f->sync == RW_LG_SYNC_ALWAYS || flush || due ? sync_now(f) : RW_OK;
}

/* ---- after a kill ---- */

static bool settled(struct rw_lg_sink *s, const struct rw_lg_mark *m, uint64_t length,
                    uint32_t hash)
{
    struct rw_lg_file *f = file_of(s);
    struct rw_os_append other = {.fd = -1}, *at = &f->file;
    uint64_t size = 0;
    bool found = false, ready = rw_lg_file_open_and_lock(f, &size) == RW_OK && f->file.regular;
    if (ready && (f->file.device != m->device || f->file.inode != m->inode)) {
        at = &other;
        ready = f->log.folder.fd >= 0 &&
                rw_lg_open_moved(&f->log.folder, m->device, m->inode, &other) == RW_OK;
    }
    if (ready)
        found = has_checksum(at, m->offset, length, hash);
    /* A partial write is taken back; in a shared file only its torn line, since the whole ones may
     * be another writer's. What can not be taken back is there twice. */
    bool is_partial = ready && !found && !f->inherited &&
                      rw_os_append_size(at, &size, NULL) == RW_OK && size > m->offset &&
                      size < m->offset + length;
    if (is_partial && !f->share)
        (void)!rw_os_append_cut(at, m->offset);
    else if (is_partial && at == &f->file)
        truncate_torn_line(f, &size);
    rw_os_append_close(&other);
    rw_lg_file_unlock(f);
    return found;
}

/* ---- the appender's other calls ---- */

static void reopen(struct rw_lg_sink *s)
{
    struct rw_lg_file *f = file_of(s);
    /* The same file stays open: after copytruncate its recent writes are still needed, and after
     * setuid() it may not be opened again. */
    if (f->file.fd >= 0 && f->file.regular && rw_lg_file_in_place(f) && rw_lg_file_is_at_path(f))
        return;
    rw_lg_file_close(f);
    f->prepared = RW_OK; /* the next write opens it */
}

/* A reload may come between a copy and the truncation. */
static void inherit(struct rw_lg_sink *s, struct rw_lg_sink *from)
{
    struct rw_lg_file *f = file_of(s), *old = file_of(from);
    if (f->file.fd < 0 || old->file.fd < 0 || f->file.device != old->file.device ||
        f->file.inode != old->file.inode)
        return;
    f->recent = old->recent;
    f->owed = old->owed;
    f->read_ms = old->read_ms;
    old->recent.n = 0;
    rw_buf_init(&old->owed);
}

/* Lines written since a copy was made are about to be truncated away, and nobody would be left to
 * write them again. So the end waits for the truncation. */
static void before_end(struct rw_lg_sink *s, int64_t deadline_ns)
{
    struct rw_lg_file *f = file_of(s);
    while (f->file.fd >= 0 && (f->recent.n || f->owed.n) && rw_lg_file_in_place(f)) {
        uint64_t copied, size;
        bool pending =
            rw_lg_find_pending_copy(&f->log, &f->recent, &f->file, TRUNCATE_MS, &copied) &&
            copied < rw_lg_recent_end(&f->recent);
        int rc = rw_os_append_size(&f->file, &size, NULL);
        if (!rc && (f->owed.n || rw_lg_recent_was_truncated(&f->recent, &f->file, size))) {
            rc = prepare_write(f, 0, &size);
            rw_lg_file_unlock(f);
        } else if (pending) {
            rw_os_pause(5000000);
        } else {
            return;
        }
        if (rc || rw_os_mono_ns() >= deadline_ns)
            return;
    }
}

/* A rotated file outlives its age by a tenth at most, or by a tick. */
static int64_t tidy_pause_ms(const struct rw_lg_file *f)
{
    const int64_t tenth = f->keep.age_ms / 10;
    return f->keep.age_ms && tenth < TIDY_EVERY_MS ? tenth : TIDY_EVERY_MS;
}

/* A log that was moved is given back at once, for its space, and made again when there is something
 * to write. */
static void tick(struct rw_lg_sink *s, int64_t ms)
{
    struct rw_lg_file *f = file_of(s);
    uint64_t size;
    if (f->sync == RW_LG_SYNC_INTERVAL)
        (void)sync_file(s, false);
    if (f->file.fd >= 0 && !(rw_lg_file_in_place(f) && rw_lg_file_is_at_path(f))) {
        reopen(s);
        f->moved = true;
    }
    /* By time it is rotated although nothing is written; and what was written last may have been
     * cut off. */
    bool over = f->interval_ms && rw_lg_file_period(f, ms) != f->period;
    if (f->file.fd >= 0 && f->file.regular && (over || f->recent.n || f->owed.n)) {
        (void)!prepare_write(f, 0, &size);
        rw_lg_file_unlock(f);
    }
    if (f->file.fd >= 0)
        forget_old_writes(f);
    if (f->file.regular && (ms - f->tidied_ms >= tidy_pause_ms(f) || ms < f->tidied_ms))
        tidy(f, ms);
}

static void set_name(struct rw_lg_sink *s, const char *application, const char *appender)
{
    (void)application;
    snprintf(file_of(s)->appender, sizeof(file_of(s)->appender), "%s", appender);
}

static int is_complete(struct rw_lg_sink *s, struct rw_err *ret_err)
{
    const struct rw_lg_file *f = file_of(s);
    if (!f->path[0])
        return rw_err_set(ret_err, RW_E_INVAL, "path: a file appender needs one");
    if (f->is_dated && !f->interval_ms && !f->size_max)
        return rw_err_set(ret_err, RW_E_INVAL, "rotate.name: needs rotate.interval or rotate.size");
    if (f->is_local && !f->interval_ms && !f->is_dated)
        return rw_err_set(ret_err, RW_E_INVAL, "rotate.zone: needs rotate.interval, such as 1d");
    return RW_OK;
}

static int open_sink(struct rw_lg_sink *s, struct rw_err *ret_err)
{
    struct rw_lg_file *f = file_of(s);
    rw_lg_tidy_init(&f->tidy, &f->keep);
    if (f->size_max) /* full files, and none that is fuller than it may be */
        s->chunk_max = (size_t)(f->size_max / CHUNKS_A_FILE) + 1;
    int rc = rw_lg_file_open(f);
    if (rc == RW_E_FULL || rc == RW_E_IO || rc == RW_E_LIMIT)
        return RW_OK; /* that may pass */
    if (rc)
        return rw_err_set(ret_err, rc, "path: %s", rw_os_last_error());
    if (f->is_dated && f->file.regular && !rw_os_has_attributes(f->file.fd))
        return rw_err_set(ret_err, RW_E_UNSUPPORTED,
                          "rotate.name: date needs a file system with extended attributes");
    if (f->appender[0] && !f->has_predecessor)
        (void)!rw_os_append_size(&f->file, &f->size_at_start, NULL);
    if (f->file.regular) /* what an earlier process left half done */
        tidy(f, now_ms());
    return RW_OK;
}

static void finish_compression(struct rw_lg_sink *s)
{
    rw_lg_tidy_end(&file_of(s)->tidy, false);
}

static void free_sink(struct rw_lg_sink *s)
{
    struct rw_lg_file *f = file_of(s);
    uint64_t size;
    if (f->file.fd >= 0 && (f->recent.n || f->owed.n) && rw_lg_file_in_place(f))
        (void)!prepare_write(f, 0, &size);
    rw_lg_file_close(f);
    rw_lg_tidy_end(&f->tidy, true);
    rw_os_folder_close(&f->log.folder);
    rw_lg_recent_clear(&f->recent);
    rw_buf_deinit(&f->owed);
    rw_free(f);
}

static const struct rw_lg_sink_ops ops = {.type = "file",
                                          .lines = true,
                                          .named = set_name,
                                          .set = rw_lg_file_set,
                                          .check_settings = is_complete,
                                          .borrow = rw_lg_file_borrow,
                                          .open = open_sink,
                                          .mark = mark,
                                          .settled = settled,
                                          .write = write_chunk,
                                          .is_prompt = is_prompt,
                                          .sync = sync_file,
                                          .reopen = reopen,
                                          .inherit = inherit,
                                          .tick = tick,
                                          .before_end = before_end,
                                          .finish = finish_compression,
                                          .free = free_sink};

struct rw_lg_sink *rw_lg_sink_file(void)
{
    struct rw_lg_file *f = rw_zalloc(sizeof(*f));
    if (!f)
        return NULL;
    f->sink.ops = &ops;
    f->file.fd = f->borrowed.fd = f->log.folder.fd = f->tidy.log.folder.fd = -1;
    f->access = (struct rw_os_access){.mode = 0, .owner = -1, .group = -1};
    return &f->sink;
}
