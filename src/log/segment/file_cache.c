/*
 * See file_cache.h.
 *
 * Invariants: a pinned file is open. A file is in a queue exactly if it is open, has its name and
 * is not pinned. Only the first pin and the last unpin take the mutex, so the active segment does
 * without it. It is never held across a system call.
 */
#include "log/segment/file_cache.h"

#include <stdatomic.h>
#include <string.h>

#include "base/assert.h"
#include "base/list.h"
#include "base/mem.h"
#include "log/format/path.h"

struct queue {
    struct rw_link files; /* the one that was used longest ago is first */
    atomic_size_t n;
};

struct rw_file_cache {
    const struct rw_env *env;
    struct rw_mutex *mutex;
    atomic_size_t refs; /* the log's, and one for each file */
    struct queue idle, dirty;
    size_t idle_max;
    atomic_bool is_stale, is_freed;
    char dir[];
};

struct cached_file {
    struct rw_file file; /* first: the interface */
    struct rw_file_cache *cache;
    struct rw_file *open; /* NULL: closed */
    struct queue *queue;  /* NULL: in none */
    struct rw_link link;
    int64_t base;
    const char *suffix, *stage;
    struct rw_stat seen; /* of a file that is only read */
    atomic_uint pins;
    atomic_bool is_dirty;
    atomic_bool is_parked; /* it is active, but not pinned for that */
    bool is_writable, is_active, is_nameless;
};

static struct cached_file *cached(struct rw_file *file)
{
    return (struct cached_file *)file;
}

static void lock(const struct rw_file_cache *c)
{
    c->env->sync->lock(c->env->sync, c->mutex);
}

static void unlock(const struct rw_file_cache *c)
{
    c->env->sync->unlock(c->env->sync, c->mutex);
}

int rw_file_cache_new(const struct rw_env *env, const char *dir, size_t idle_max,
                      struct rw_file_cache **ret_cache)
{
    const size_t n = strlen(dir) + 1;
    struct rw_file_cache *c = rw_zalloc(sizeof(*c) + n);
    const int rc = c ? env->sync->mutex_new(env->sync, &c->mutex) : RW_E_NOMEM;
    if (rc) {
        rw_free(c);
        return rc;
    }
    c->env = env;
    c->refs = 1;
    c->idle_max = idle_max;
    rw_list_init(&c->idle.files);
    rw_list_init(&c->dirty.files);
    memcpy(c->dir, dir, n);
    *ret_cache = c;
    return RW_OK;
}

static void unref(struct rw_file_cache *c)
{
    if (atomic_fetch_sub(&c->refs, 1) != 1)
        return;
    RW_ASSERT(c->idle.n == 0 && c->dirty.n == 0);
    c->env->sync->mutex_free(c->env->sync, c->mutex);
    rw_free(c);
}

void rw_file_cache_free(struct rw_file_cache *cache)
{
    if (!cache)
        return;
    cache->is_freed = true;
    unref(cache);
}

/* ---- closing ---- */

/* After each change of its state, under the mutex. */
static void requeue(struct cached_file *f)
{
    if (f->queue) {
        rw_list_remove(&f->link);
        f->queue->n--;
        f->queue = NULL;
    }
    if (f->open && !f->is_nameless && f->pins == 0) {
        f->queue = f->is_dirty ? &f->cache->dirty : &f->cache->idle;
        f->queue->n++;
        rw_list_push(&f->queue->files, &f->link);
    }
}

static struct cached_file *oldest(const struct queue *q)
{
    return RW_CONTAINER(q->files.next, struct cached_file, link);
}

/* Under the mutex. The caller closes the result without it. */
static struct rw_file *take_descriptor(struct cached_file *f)
{
    struct rw_file *open = f->open;
    RW_ASSERT(f->pins == 0);
    f->open = NULL;
    requeue(f);
    return open;
}

/* False: no more than `keep` are idle. */
static bool close_oldest(struct rw_file_cache *c, size_t keep)
{
    if (c->idle.n <= keep)
        return false;
    lock(c);
    struct rw_file *open = c->idle.n > keep ? take_descriptor(oldest(&c->idle)) : NULL;
    unlock(c);
    rw_file_close(open);
    return open != NULL;
}

/* ---- opening ---- */

static int stat_name(const struct cached_file *f, struct rw_stat *ret_stat)
{
    struct rw_vfs *vfs = f->cache->env->vfs;
    struct rw_path path;
    const int rc = rw_path_of(&path, f->cache->dir, f->base, f->suffix, f->stage);
    return rc ? rc : vfs->ops->stat(vfs, path.s, ret_stat);
}

static int open_name(const struct cached_file *f, unsigned flags, struct rw_file **ret_open)
{
    struct rw_path path;
    int rc = rw_path_of(&path, f->cache->dir, f->base, f->suffix, f->stage);
    if (rc)
        return rc;
    do
        rc = rw_vfs_open(f->cache->env->vfs, path.s, flags, ret_open);
    while (rc == RW_E_LIMIT && close_oldest(f->cache, 0));
    return rc;
}

/* The id alone does not tell: that of a deleted file is given to the next. A parked file may have
 * grown, so the follower compares its last batch instead. */
static bool is_unchanged(const struct cached_file *f, const struct rw_stat *now)
{
    return f->seen.id == now->id &&
           (f->is_parked || (f->seen.size == now->size && f->seen.mtime_ms == now->mtime_ms));
}

/* Under the mutex. RW_E_AGAIN: it has to be opened. */
static int pin_if_open(struct cached_file *f)
{
    if (!f->open)
        return f->is_nameless || f->cache->is_freed ? RW_E_NOT_FOUND : RW_E_AGAIN;
    f->pins++;
    requeue(f);
    return RW_OK;
}

/* Meanwhile another thread may open it too, or give its name to another file. */
static int open_and_pin(struct cached_file *f)
{
    struct rw_file *open = NULL;
    struct rw_stat now = {0};
    int opened = open_name(f, f->is_writable ? RW_OPEN_WRITE : RW_OPEN_READ, &open);
    if (!opened && !f->is_writable)
        opened = stat_name(f, &now);
    lock(f->cache);
    if (!opened && !f->is_writable && !is_unchanged(f, &now))
        opened = RW_E_NOT_FOUND;
    int rc = pin_if_open(f);
    if (rc == RW_E_AGAIN && !opened) {
        f->open = open;
        open = NULL;
        rc = pin_if_open(f);
    }
    unlock(f->cache);
    rw_file_close(open);
    if (rc != RW_E_AGAIN)
        return rc;
    if (opened != RW_E_NOT_FOUND)
        return opened == RW_E_LIMIT || opened == RW_E_NOMEM ? opened : RW_E_IO;
    /* A writer rebuilds the other indexes while the log is open. */
    if (!f->is_writable || strcmp(f->suffix, RW_SUFFIX_LOG) == 0 ||
        strcmp(f->suffix, RW_SUFFIX_BATCHINDEX) == 0)
        f->cache->is_stale = true;
    return f->is_writable ? RW_E_IO : opened;
}

static int try_pin(struct cached_file *f)
{
    for (unsigned pins = f->pins; pins > 0;)
        if (atomic_compare_exchange_weak(&f->pins, &pins, pins + 1))
            return RW_OK;
    lock(f->cache);
    const int rc = pin_if_open(f);
    unlock(f->cache);
    return rc;
}

int rw_cached_file_pin(struct rw_file *file, struct rw_file **ret_open)
{
    int rc = try_pin(cached(file));
    if (rc == RW_E_AGAIN)
        rc = open_and_pin(cached(file));
    if (!rc && ret_open)
        *ret_open = cached(file)->open;
    return rc;
}

void rw_cached_file_unpin(struct rw_file *file)
{
    struct cached_file *f = cached(file);
    struct rw_file_cache *c = f->cache;
    for (unsigned pins = f->pins; pins > 1;)
        if (atomic_compare_exchange_weak(&f->pins, &pins, pins - 1))
            return;
    lock(c);
    RW_ASSERT(f->pins > 0);
    f->pins--;
    requeue(f);
    unlock(c);
    (void)close_oldest(c, c->idle_max);
}

/* ---- the calls of a file ---- */

static int end_call(struct rw_file *file, int rc)
{
    rw_cached_file_unpin(file);
    return rc;
}

/* After the write, because a sync that began before its end may not cover it. */
static int end_write(struct rw_file *file, int rc)
{
    if (!cached(file)->is_dirty)
        cached(file)->is_dirty = true;
    return end_call(file, rc);
}

static int file_read_at(struct rw_file *file, uint64_t at, void *p, size_t n, size_t *ret_n)
{
    struct rw_file *f;
    const int rc = rw_cached_file_pin(file, &f);
    return rc ? rc : end_call(file, f->ops->read_at(f, at, p, n, ret_n));
}

static int file_size(struct rw_file *file, uint64_t *ret_size)
{
    struct rw_file *f;
    const int rc = rw_cached_file_pin(file, &f);
    return rc ? rc : end_call(file, f->ops->size(f, ret_size));
}

static int file_write_at(struct rw_file *file, uint64_t at, const struct rw_iov *iov, size_t n_iov)
{
    struct rw_file *f;
    const int rc = rw_cached_file_pin(file, &f);
    return rc ? rc : end_write(file, f->ops->write_at(f, at, iov, n_iov));
}

static int file_write_direct(struct rw_file *file, uint64_t at, const void *p, size_t n)
{
    struct rw_file *f;
    const int rc = rw_cached_file_pin(file, &f);
    return rc ? rc : end_write(file, f->ops->write_direct(f, at, p, n));
}

static int file_truncate(struct rw_file *file, uint64_t size)
{
    struct rw_file *f;
    const int rc = rw_cached_file_pin(file, &f);
    return rc ? rc : end_write(file, f->ops->truncate(f, size));
}

static int file_reserve(struct rw_file *file, uint64_t size)
{
    struct rw_file *f;
    const int rc = rw_cached_file_pin(file, &f);
    return rc ? rc : end_call(file, f->ops->reserve(f, size));
}

/* A closed file has nothing to sync. One whose sync has failed stays dirty, and so keeps the
 * descriptor that goes on failing. */
static int sync_file(struct rw_file *file, bool is_full)
{
    if (try_pin(cached(file)))
        return RW_OK;
    struct rw_file *f = cached(file)->open;
    cached(file)->is_dirty = false;
    const int rc = is_full ? f->ops->sync_full(f) : f->ops->sync_data(f);
    return rc ? end_write(file, rc) : end_call(file, rc);
}

static int file_sync_data(struct rw_file *file)
{
    return sync_file(file, false);
}

static int file_sync_full(struct rw_file *file)
{
    return sync_file(file, true);
}

static void file_advise(struct rw_file *file, uint64_t at, uint64_t n, bool will_need)
{
    struct rw_file *f;
    if (rw_cached_file_pin(file, &f))
        return;
    f->ops->advise(f, at, n, will_need);
    rw_cached_file_unpin(file);
}

/* To open a file may wait for the disk, too. */
static bool file_is_cached(struct rw_file *file, uint64_t at, uint64_t n)
{
    if (try_pin(cached(file)))
        return false;
    struct rw_file *f = cached(file)->open;
    const bool is_cached = f->ops->is_cached(f, at, n);
    rw_cached_file_unpin(file);
    return is_cached;
}

static void file_close(struct rw_file *file)
{
    struct cached_file *f = cached(file);
    f->pins -= f->is_active && !f->is_parked;
    rw_cached_file_discard(file);
    RW_ASSERT(!f->open);
    unref(f->cache);
    rw_free(f);
}

static const struct rw_vfs_ops ops = {
    .close = file_close,
    .read_at = file_read_at,
    .write_at = file_write_at,
    .write_direct = file_write_direct,
    .sync_data = file_sync_data,
    .sync_full = file_sync_full,
    .truncate = file_truncate,
    .reserve = file_reserve,
    .size = file_size,
    .advise = file_advise,
    .is_cached = file_is_cached,
};

/* ---- the life of a file ---- */

int rw_file_cache_open(struct rw_file_cache *cache, int64_t base, const char *suffix,
                       const char *stage, unsigned flags, struct rw_file **ret_file)
{
    const bool creates = flags & RW_OPEN_CREATE;
    struct cached_file *f = rw_alloc(sizeof(*f));
    if (!f)
        return RW_E_NOMEM;
    *f = (struct cached_file){.file = {&ops, cache->env->vfs},
                              .cache = cache,
                              .base = base,
                              .suffix = suffix,
                              .stage = stage,
                              .pins = 1,
                              .is_dirty = creates,
                              .is_writable = flags & RW_OPEN_WRITE,
                              .is_active = true,
                              .is_nameless = creates && stage};
    /* Before the file is opened: should it be replaced in between, it looks replaced later. */
    int rc = f->is_writable ? RW_OK : stat_name(f, &f->seen);
    if (!rc)
        rc = open_name(f, flags, &f->open);
    if (rc) {
        rw_free(f);
        return rc;
    }
    cache->refs++;
    *ret_file = &f->file;
    return RW_OK;
}

uint64_t rw_cached_file_id(struct rw_file *file)
{
    return cached(file)->seen.id;
}

int rw_cached_file_activate(struct rw_file *file)
{
    if (!file || (cached(file)->is_active && !cached(file)->is_parked))
        return RW_OK;
    const int rc = rw_cached_file_pin(file, NULL);
    if (!rc) {
        cached(file)->is_active = true;
        cached(file)->is_parked = false;
    }
    return rc;
}

void rw_cached_file_deactivate(struct rw_file *file)
{
    struct cached_file *f = cached(file);
    struct rw_stat now;
    if (!f || !f->is_active)
        return;
    /* Another process may have appended to it until now. */
    if (!f->is_writable && stat_name(f, &now) == RW_OK && now.id == f->seen.id) {
        lock(f->cache);
        f->seen.size = now.size;
        f->seen.mtime_ms = now.mtime_ms;
        unlock(f->cache);
    }
    f->is_active = false;
    if (!atomic_exchange(&f->is_parked, false))
        rw_cached_file_unpin(file);
}

void rw_cached_file_park(struct rw_file *file)
{
    struct cached_file *f = cached(file);
    RW_ASSERT(!f || !f->is_writable);
    if (f && f->is_active && !atomic_exchange(&f->is_parked, true))
        rw_cached_file_unpin(file);
}

static void set_nameless(struct cached_file *f, bool is_nameless)
{
    lock(f->cache);
    f->is_nameless = is_nameless;
    requeue(f);
    unlock(f->cache);
}

void rw_cached_file_placed(struct rw_file *file)
{
    if (!file)
        return;
    RW_ASSERT(cached(file)->is_active);
    cached(file)->stage = NULL;
    set_nameless(cached(file), false);
}

void rw_cached_file_disown(struct rw_file *file)
{
    if (file)
        set_nameless(cached(file), true);
}

void rw_cached_file_discard(struct rw_file *file)
{
    struct cached_file *f = cached(file);
    if (!f)
        return;
    lock(f->cache);
    f->is_nameless = true;
    struct rw_file *open = f->pins == 0 ? take_descriptor(f) : NULL;
    unlock(f->cache);
    rw_file_close(open);
}

/* ---- what the log has to see to ---- */

bool rw_file_cache_is_stale(const struct rw_file_cache *cache)
{
    return cache->is_stale;
}

size_t rw_file_cache_dirty(const struct rw_file_cache *cache)
{
    return cache->dirty.n;
}

bool rw_file_cache_close_idle(struct rw_file_cache *cache)
{
    bool has_closed = false;
    for (size_t n = cache->idle.n; n > 0; n--)
        has_closed |= close_oldest(cache, 0);
    return has_closed;
}

bool rw_file_cache_wants_sync(const struct rw_file_cache *cache)
{
    return cache->dirty.n > RW_DIRTY_FILES_MAX;
}

int rw_file_cache_sync_excess(struct rw_file_cache *cache)
{
    for (;;) {
        lock(cache);
        struct cached_file *f = rw_file_cache_wants_sync(cache) ? oldest(&cache->dirty) : NULL;
        unlock(cache);
        const int rc = f ? file_sync_data(&f->file) : RW_OK;
        if (rc || !f)
            return rc;
    }
}
