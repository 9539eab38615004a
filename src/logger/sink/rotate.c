/*
 * Rotates a log, then compresses and removes rotated files.
 *
 * A file is compressed into "<name>.gz.tmp", synced and renamed before the original is removed.
 * After a kill the lines are in at least one complete file, and the next round finishes the job.
 * Files are locked meanwhile, since several processes may rotate one log.
 *
 * Excess files are removed before each rotation, so disk use is bounded even when compression lags.
 * If a file is removed while it is being compressed, so is the result.
 */
#include "logger/sink/rotate.h"

#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include "base/datetime.h"
#include "logger/sink/rotated.h"
#include "logger/sink/tag.h"
#include "os/task.h"
#include "os/ticks.h"

enum { NAME = RW_OS_NAME + 32 };

static const char *const suffixes[] = {"", ".gz", ".zst"};

static void stamp(char *ret, int64_t ms)
{
    char iso[RW_TIME_SIZE];
    size_t n = 0;
    for (const char *p = rw_time_format(iso, ms); *p && n < RW_LG_STAMP; p++)
        if (*p != '-' && *p != ':')
            ret[n++] = *p;
    ret[n] = 0;
}

/*
 * From the youngest to the oldest: the first rotation that is too much and all behind it go, with
 * all their files. `coming`: beside one more of `size` bytes.
 */
static void retain(const struct rw_lg_log *log, const struct rw_lg_keep *k, int64_t now_ms,
                   bool coming, uint64_t size, const struct rw_lg_rotations *l)
{
    int64_t count = coming, total = (int64_t)size;
    bool over = false;
    for (size_t i = l->n; i-- > 0;) {
        const struct rw_lg_rotated *r = &l->files[i];
        count += i + 1 == l->n || r->ms != r[1].ms;
        total += (int64_t)r->size;
        over |= (k->count && count > k->count) || (k->total_bytes && total > k->total_bytes) ||
                (k->age_ms && now_ms - r->ms > k->age_ms);
        if (over)
            (void)rw_os_folder_remove(&log->folder, r->name);
    }
}

/* Tags the file `name` before it gets the name `to`. With `access`, a missing file is created. */
static int tag_as(const struct rw_os_folder *folder, const char *name,
                  const struct rw_os_access *access, const char *to, int64_t ms)
{
    struct rw_os_append file;
    int rc = rw_os_append_open_in(folder, name, access, &file);
    if (rc)
        return rc;
    rc = rw_lg_tag_write(&file, to, ms);
    rw_os_append_close(&file);
    return rc;
}

static int rename_to_date(const struct rw_lg_log *log, const char *date, unsigned long number,
                          int64_t ms)
{
    char to[NAME + 8];
    if (number)
        snprintf(to, sizeof(to), "%s.%s.%lu", log->name, date, number);
    else
        snprintf(to, sizeof(to), "%s.%s", log->name, date);
    const int rc = tag_as(&log->folder, log->name, NULL, to, ms);
    return rc ? rc : rw_os_folder_rename(&log->folder, log->name, to);
}

static int rename_to_time(const struct rw_lg_log *log, int64_t ms)
{
    char to[NAME], text[RW_LG_STAMP + 1];
    stamp(text, ms);
    snprintf(to, sizeof(to), "%s.%s", log->name, text);
    return rw_os_folder_rename(&log->folder, log->name, to);
}

int rw_lg_rotate(const struct rw_lg_log *log, const struct rw_lg_keep *keep, uint64_t size,
                 int64_t now_ms, const char *date)
{
    struct rw_lg_rotations l;
    int rc = rw_lg_rotations_list(log, &l);
    if (rc)
        return rc;
    /* A clock that was set back must not make the newest file look like the oldest. */
    int64_t ms = l.n && l.files[l.n - 1].ms >= now_ms ? l.files[l.n - 1].ms + 1 : now_ms;
    unsigned long number = date ? rw_lg_rotations_next_number(&l, log->name, date) : 0;
    retain(log, keep, now_ms, true, size, &l);
    rw_lg_rotations_free(&l);
    do {
        rc = date ? rename_to_date(log, date, number++, ms) : rename_to_time(log, ms++);
    } while (rc == RW_E_EXISTS);
    return rc;
}

/* ---- tidying ---- */

static bool there(const struct rw_lg_rotations *l, const char *name, size_t n, const char *suffix)
{
    for (size_t i = 0; i < l->n; i++)
        if (strncmp(l->files[i].name, name, n) == 0 && strcmp(l->files[i].name + n, suffix) == 0)
            return true;
    return false;
}

/* Its lock is held, and it is where it was. `done`: only the last step is missing. */
static int compress_locked(struct rw_lg_tidy *t, struct rw_os_append *f,
                           const struct rw_lg_rotated *r, bool done)
{
    const char *name = r->name;
    char to[NAME], temp[NAME + 8];
    const struct rw_os_folder *folder = &t->log.folder;
    snprintf(to, sizeof(to), "%s%s", name, suffixes[t->keep.compress]);
    snprintf(temp, sizeof(temp), "%s.tmp", to);
    int rc = RW_OK;
    if (!done) {
        if (r->is_dated)
            rc = tag_as(folder, temp, &f->access, name, r->ms);
        if (!rc)
            rc = rw_lg_compress_file(f, folder, temp, t->keep.compress, &t->stop);
        if (!rc && !rw_os_append_is_linked(f)) /* it was too much meanwhile */
            rc = RW_E_CANCELED;
        if (!rc)
            rc = rw_os_folder_rename(folder, temp, to);
        if (rc)
            (void)rw_os_folder_remove(folder, temp);
    }
    if (rc == RW_E_EXISTS && r->is_dated) /* that file may be unrelated: keep the original */
        return RW_OK;
    if (rc && rc != RW_E_EXISTS)
        return rc;
    rc = rw_os_append_is_linked(f) ? rw_os_folder_sync(folder) : RW_E_NOT_FOUND;
    if (!rc)
        rc = rw_os_folder_remove(folder, name);
    if (rc == RW_E_NOT_FOUND) /* just now: syncing would only keep it longer */
        rc = rw_os_folder_remove(folder, to);
    return rc == RW_E_NOT_FOUND ? RW_OK : rc;
}

/* One file, under its lock; another process may be at it, or done with it. */
static int compress_one(struct rw_lg_tidy *t, const struct rw_lg_rotated *r, bool done)
{
    const char *name = r->name;
    struct rw_os_append f;
    int rc = rw_os_append_open_in(&t->log.folder, name, NULL, &f);
    if (rc)
        return rc == RW_E_NOT_FOUND ? RW_OK : rc;
    if (rw_os_append_lock(&f, 0) == RW_OK) {
        if (rw_os_append_at(&f, &t->log.folder, name) == RW_OS_AT_HERE)
            rc = compress_locked(t, &f, r, done);
        /* By name: a child that was forked meanwhile has the descriptor as well, and would keep the
         * lock. */
        rw_os_append_unlock(&f);
    }
    rw_os_append_close(&f);
    return rc == RW_E_CANCELED && !t->stop ? RW_OK : rc;
}

/* Whether there is work: something to compress, or half of it left behind by a process that was
 * killed. */
static bool has_work(const struct rw_lg_keep *keep, const struct rw_lg_rotations *l)
{
    for (size_t i = 0; i < l->n; i++)
        if (l->files[i].is_temporary || (!*l->files[i].suffix && keep->compress))
            return true;
    return false;
}

int rw_lg_tidy_once(struct rw_lg_tidy *t)
{
    struct rw_lg_rotations l = {0};
    int rc = rw_lg_rotations_list(&t->log, &l);
    for (size_t i = 0; !rc && i < l.n && !t->stop; i++) {
        const struct rw_lg_rotated *r = &l.files[i];
        const char *name = r->name;
        size_t n = (size_t)(r->suffix - name);
        if (!*r->suffix && t->keep.compress)
            rc = compress_one(t, r, there(&l, name, n, suffixes[t->keep.compress]));
        /* With its original there, somebody is at it, or it is written anew from its start. */
        else if (r->is_temporary && !there(&l, name, n, ""))
            (void)rw_os_folder_remove(&t->log.folder, name);
    }
    rw_lg_rotations_free(&l);
    return rc;
}

static void *tidy_thread(void *arg)
{
    struct rw_lg_tidy *t = arg;
    rw_os_task_name("rw-log-tidy");
    rw_os_task_idle();
    do {
        while (atomic_exchange(&t->again, false) && !t->stop)
            if (rw_lg_tidy_once(t))
                break; /* what fails is tried again at the next rotation, or in a minute */
        atomic_store(&t->running, false);
        /* A start between the two saw it run. */
    } while (atomic_load(&t->again) && !t->stop && !atomic_exchange(&t->running, true));
    return NULL;
}

void rw_lg_tidy_init(struct rw_lg_tidy *t, const struct rw_lg_keep *keep)
{
    memset(t, 0, sizeof(*t));
    t->keep = *keep;
    t->log.folder.fd = -1;
}

static void join(struct rw_lg_tidy *t)
{
    if (t->started)
        pthread_join(t->thread, NULL);
    t->started = false;
    rw_os_folder_close(&t->log.folder);
}

void rw_lg_tidy_start(struct rw_lg_tidy *t, const struct rw_lg_log *log, int64_t now_ms)
{
    struct rw_lg_rotations l;
    if (rw_lg_rotations_list(log, &l))
        return;
    retain(log, &t->keep, now_ms, false, 0, &l);
    bool work = has_work(&t->keep, &l);
    rw_lg_rotations_free(&l);
    if (!work)
        return;
    atomic_store(&t->again, true);
    if (atomic_exchange(&t->running, true))
        return;
    join(t);
    /* A descriptor of its own: the log may be closed, and be another one, while the thread runs. */
    t->started = rw_os_folder_open(&log->folder, ".", &t->log.folder) == RW_OK;
    memcpy(t->log.name, log->name, sizeof(t->log.name));
    t->started = t->started && pthread_create(&t->thread, NULL, tidy_thread, t) == 0;
    if (!t->started)
        atomic_store(&t->running, false); /* no thread: at the next rotation */
}

void rw_lg_tidy_end(struct rw_lg_tidy *t, bool stop)
{
    atomic_store(&t->stop, stop);
    join(t);
    atomic_store(&t->stop, false);
}
