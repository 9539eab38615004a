/*
 * Reads entries from the journal, formats them into a chunk and hands the chunk to the sink.
 *
 * `cursor->done`, where the next process resumes after a kill, moves only when the sink has the
 * lines. Each write is noted first (cursor->intent), so that the next process can tell whether it
 * happened.
 */
#include "logger/appender.h"

#include <string.h>
#include "base/crc32c.h"
#include "base/mem.h"
#include "env/env.h"
#include "logger/await.h"
#include "logger/consumers.h"
#include "logger/logger_name.h"
#include "os/os.h"
#include "os/ticks.h"

enum {
    FIRST_CHUNK = RW_LG_ENTRY_MAX,
    CHUNK_MAX = 1024 * 1024,
    LINES_AT_ONCE = 8192,
    READ_AHEAD = 2048, /* a backlog is larger than the processor's cache */
    SOON_US = 50000,
    SHARE = 10 /* of its time that an appender writes, at most, while it need not */
};
#define MS         1000000ll
#define BACKOFF_US (100 * 1000)
#define TICK_NS    (1000 * MS)

/* It may want what the thread that logs has locked. */
static bool calls_back(const struct rw_lg_sink *sink)
{
    return strcmp(sink->ops->type, "callback") == 0;
}

int rw_lg_appender_init(struct rw_lg_appender *a, struct rw_lg_map *map,
                        struct rw_lg_cursor *cursor, struct rw_lg_sink *sink,
                        const struct rw_lg_appender_options *options)
{
    memset(a, 0, sizeof(*a));
    a->o = *options;
    a->map = map;
    a->cursor = cursor;
    a->slot = (unsigned)(cursor - rw_lg_header(map)->cursors);
    a->sink = sink;
    a->known.map = map;
    a->read = a->upto = atomic_load(&cursor->done);
    a->breaker = (struct rw_lg_breaker){.limit = (unsigned)options->breaker_failures,
                                        .base_us = BACKOFF_US,
                                        .cap_us = options->breaker_pause_ms * 1000};
    a->cap = FIRST_CHUNK;
    a->text = rw_alloc(a->cap);
    if (!a->text || pthread_mutex_init(&a->lock, NULL) != 0) {
        rw_free(a->text);
        return RW_E_NOMEM;
    }
    memcpy(cursor->name, options->name, sizeof(cursor->name));
    /* A formatter of the program need not be ready for several threads. */
    int rc = RW_OK;
    rw_lg_await_wrote(a->slot, a->read);
    rw_lg_await_appender(a->slot, !calls_back(sink));
    if (options->consumers > 1 && sink->ops->lines && options->format.kind != RW_LG_CUSTOM)
        rc = rw_lg_consumers_new(a, (unsigned)options->consumers, &a->consumers);
    if (rc) {
        pthread_mutex_destroy(&a->lock);
        rw_free(a->text);
    }
    return rc;
}

void rw_lg_appender_deinit(struct rw_lg_appender *a)
{
    rw_lg_consumers_free(a->consumers);
    if (a->sink)
        a->sink->ops->free(a->sink);
    rw_lg_site_cache_deinit(&a->known);
    rw_lg_templates_deinit(&a->templates);
    pthread_mutex_destroy(&a->lock);
    rw_free(a->text);
    rw_free(a->index);
    rw_free(a->kept.p);
}

/* ---- reading ---- */

bool rw_lg_appender_takes_logger(const struct rw_lg_appender_options *o, const char *logger)
{
    for (unsigned i = 0; i < o->n_loggers; i++)
        if (rw_lg_name_below(logger, o->loggers[i]) || strcmp(o->loggers[i], "*") == 0)
            return true;
    return o->n_loggers == 0;
}

bool rw_lg_appender_wants(const struct rw_lg_appender *a, const struct rw_lg_entry *e)
{
    if ((int)rw_lg_entry_level(e) < a->o.level || e->skip >> a->slot & 1)
        return false;
    return !a->o.n_loggers || rw_lg_appender_takes_logger(&a->o, rw_lg_logger_name(a->map, e));
}

static bool grow_chunk(struct rw_lg_appender *a, size_t need)
{
    size_t cap = a->cap;
    while (cap < need)
        cap *= 2;
    char *p = rw_realloc(a->text, cap);
    if (!p)
        return false;
    a->text = p;
    a->cap = cap;
    return true;
}

/* One line behind the others. False: no memory. */
static bool format_view(struct rw_lg_appender *a)
{
    for (;;) {
        struct rw_lg_out o = {.p = a->text + a->n, .cap = a->cap - a->n};
        rw_lg_format_line(&a->o.format, &o, &a->view);
        if (o.n <= o.cap) {
            a->n += o.n;
            return true;
        }
        if (!grow_chunk(a, a->n + o.n))
            return false;
    }
}

/* Where each record begins; also when it can not be told by the ends of lines. */
static bool indexed(const struct rw_lg_appender *a)
{
    return a->sink->ops->index || a->o.format.several;
}

static bool index_room(struct rw_lg_appender *a)
{
    struct rw_lg_line *p = rw_array_grow(a->index, a->lines, &a->index_cap, sizeof(*a->index));
    a->index = p ? p : a->index;
    return p;
}

/* False: the entry is damaged, or no memory. *ret_names is for the index. */
static bool format_entry(struct rw_lg_appender *a, const struct rw_lg_entry *e, uint8_t *ret_names)
{
    struct rw_lg_out o = {.p = a->text, .cap = a->cap, .n = a->n};
    if (rw_lg_template_line(&a->templates, &a->known, &a->o.format, e, &o, ret_names)) {
        a->n = o.n;
        return true;
    }
    if (!rw_lg_view(&a->known, e, (int64_t)e->ticks, &a->view) || !format_view(a))
        return false;
    *ret_names = indexed(a) ? rw_lg_view_names(&a->view) : 0;
    return true;
}

static void note_line(struct rw_lg_appender *a, const struct rw_lg_entry *e, size_t from,
                      uint8_t names)
{
    if (indexed(a))
        a->index[a->lines] = (struct rw_lg_line){.at = from,
                                                 .n = a->n - from,
                                                 .time_ns = (int64_t)e->ticks,
                                                 .thread = e->thread,
                                                 .logger = e->logger,
                                                 .level = (uint8_t)rw_lg_entry_level(e),
                                                 .names = names};
}

void rw_lg_appender_take(struct rw_lg_appender *a, const struct rw_lg_entry *e)
{
    uint8_t names;
    size_t from = a->n;
    if ((indexed(a) && !index_room(a)) || !format_entry(a, e, &names)) {
        atomic_fetch_add_explicit(&a->counts.failed, 1, memory_order_relaxed);
        return;
    }
    note_line(a, e, from, names);
    if (a->lines++ == 0)
        a->since_ns = rw_os_mono_coarse_ns();
    if (rw_lg_entry_level(e) > a->level)
        a->level = rw_lg_entry_level(e);
    uint32_t levels = atomic_load_explicit(&a->levels, memory_order_relaxed);
    if (!(levels >> rw_lg_entry_level(e) & 1))
        atomic_store_explicit(&a->levels, levels | 1u << rw_lg_entry_level(e),
                              memory_order_relaxed);
}

void rw_lg_appender_join(struct rw_lg_appender *a, struct rw_lg_appender *piece)
{
    uint32_t levels = atomic_load_explicit(&a->levels, memory_order_relaxed) |
                      atomic_load_explicit(&piece->levels, memory_order_relaxed);
    uint64_t lost = atomic_exchange(&piece->counts.failed, 0);
    bool fits = a->n + piece->n <= a->cap || grow_chunk(a, a->n + piece->n);
    if (a->lines == 0)
        a->since_ns = piece->since_ns;
    size_t n = 0; /* lines that have a place */
    for (bool index = indexed(a); fits && n < piece->lines; n++) {
        if (index && !index_room(a))
            break;
        if (index) {
            a->index[a->lines] = piece->index[n];
            a->index[a->lines].at += a->n;
        }
        a->lines++;
    }
    size_t bytes = n == piece->lines ? piece->n : piece->index && n ? piece->index[n].at : 0;
    memcpy(a->text + a->n, piece->text, bytes);
    a->n += bytes;
    lost += piece->lines - n;
    a->level = piece->level > a->level ? piece->level : a->level;
    atomic_store_explicit(&a->levels, levels, memory_order_relaxed);
    atomic_fetch_add_explicit(&a->counts.failed, lost, memory_order_relaxed);
    piece->n = piece->lines = 0;
    piece->level = 0;
    atomic_store_explicit(&piece->levels, 0, memory_order_relaxed);
}

static int64_t chunk_max(const struct rw_lg_appender *a)
{
    int64_t most = a->o.flush_bytes < CHUNK_MAX ? a->o.flush_bytes : CHUNK_MAX;
    int64_t sink = (int64_t)a->sink->chunk_max;
    return sink && sink < most ? sink : most;
}

/* Reads on until the chunk is large or the journal ends. True: there is more. */
static bool read_journal(struct rw_lg_appender *a)
{
    const struct rw_lg_shared *h = rw_lg_header(a->map);
    uint64_t head = atomic_load_explicit(&h->head, memory_order_acquire);
    int64_t most = chunk_max(a);
    pthread_mutex_lock(&a->lock);
    uint64_t at = rw_lg_appender_next_to_read(a);
    const struct rw_lg_entry *e;
    rw_lg_appender_note_orphans(a);
    while ((int64_t)a->n < most && a->lines < LINES_AT_ONCE && (e = rw_lg_kept_next(a))) {
        rw_lg_appender_take(a, e);
        a->orphans = a->lines;
    }
    while (at < head && (int64_t)a->n < most && a->lines < LINES_AT_ONCE) {
        /* They take more at once than a small chunk may have. */
        if (a->consumers && most >= CHUNK_MAX / 2 && head - at > 2 * RW_LG_CONSUMERS_SPAN) {
            at = rw_lg_consumers_take(a->consumers, a, at, head);
            continue;
        }
        e = rw_lg_journal(a->map, at);
        __builtin_prefetch((const char *)e + READ_AHEAD);
        at += e->size & ~RW_LG_PAD;
        if (!(e->size & RW_LG_PAD) && rw_lg_appender_wants(a, e))
            rw_lg_appender_take(a, e);
    }
    a->read = at;
    bool more = at < head || a->kept.at < a->kept.n;
    pthread_mutex_unlock(&a->lock);
    a->upto = at;
    return more;
}

/* For sinks that want records: the next one is copied out, because a callback may take its time.
 * False: there is none. */
static bool read_event(struct rw_lg_appender *a)
{
    const struct rw_lg_shared *h = rw_lg_header(a->map);
    uint64_t head = atomic_load_explicit(&h->head, memory_order_acquire);
    pthread_mutex_lock(&a->lock);
    uint64_t at = rw_lg_appender_next_to_read(a);
    const struct rw_lg_entry *found = rw_lg_kept_next(a);
    while (at < head && !found) {
        const struct rw_lg_entry *e = rw_lg_journal(a->map, at);
        at += e->size & ~RW_LG_PAD;
        if (!(e->size & RW_LG_PAD) && rw_lg_appender_wants(a, e))
            found = e;
    }
    if (found) {
        memcpy(a->text, found, found->size);
        atomic_store_explicit(&a->levels, 1u << rw_lg_entry_level(found), memory_order_relaxed);
    }
    a->read = at;
    pthread_mutex_unlock(&a->lock);
    a->upto = at;
    return found;
}

/* ---- writing ---- */

static void advance_cursor(struct rw_lg_appender *a)
{
    /* The collector may have moved it further, when it dropped. */
    uint64_t done = atomic_load_explicit(&a->cursor->done, memory_order_relaxed);
    while (done < a->upto && !atomic_compare_exchange_weak(&a->cursor->done, &done, a->upto))
        ;
    atomic_store_explicit(&a->cursor->intent, 0, memory_order_release);
    rw_lg_await_wrote(a->slot, a->upto);
}

static void note_intent(struct rw_lg_appender *a)
{
    struct rw_lg_mark mark;
    if (!a->sink->ops->mark || !a->sink->ops->mark(a->sink, a->n, &mark))
        return;
    struct rw_lg_cursor *c = a->cursor;
    c->hash = a->sink->ops->all_or_none ? 0 : rw_crc32c(0, a->text, a->n);
    c->upto = a->upto;
    c->device = mark.device;
    c->inode = mark.inode;
    c->offset = mark.offset;
    c->length = a->n;
    atomic_store_explicit(&c->intent, 1, memory_order_release);
}

static void note_write_failure(struct rw_lg_appender *a, int rc, int64_t now)
{
    atomic_fetch_add_explicit(&a->counts.errors, 1, memory_order_relaxed);
    atomic_store_explicit(&a->counts.last_error_ns, rw_os_wall_ns(), memory_order_relaxed);
    atomic_store_explicit(&a->counts.last_error, rc, memory_order_relaxed);
    rw_lg_await_appender(a->slot, false);
    (void)rw_lg_breaker_failed(&a->breaker, now / 1000, rw_rand_u64(rw_os_env()->rand));
    atomic_store(&a->breaker_state, a->breaker.state);
    if (rc == RW_E_FULL && a->sink->ops->empties && a->breaker.retry_us > now / 1000 + SOON_US)
        a->breaker.retry_us = now / 1000 + SOON_US;
    a->retry_ns = a->breaker.retry_us * 1000;
    if (a->error != rc)
        rw_lg_report("an appender can not write: it tries again", a->o.name, rc);
    a->error = rc;
}

/* Its time has not come yet. After a pause with the breaker open, what comes now is one attempt. */
static bool is_backing_off(struct rw_lg_appender *a, int64_t now)
{
    if (!rw_lg_breaker_may(&a->breaker, now / 1000))
        return true;
    atomic_store(&a->breaker_state, a->breaker.state);
    return false;
}

static void note_write_success(struct rw_lg_appender *a)
{
    if (a->error)
        rw_lg_report("an appender writes again", a->o.name, 0);
    a->error = 0;
    a->retry_ns = 0;
    rw_lg_await_appender(a->slot, !calls_back(a->sink));
    (void)rw_lg_breaker_succeeded(&a->breaker);
    atomic_store(&a->breaker_state, a->breaker.state);
    atomic_store_explicit(&a->levels, 0, memory_order_relaxed);
    atomic_store_explicit(&a->full_ns, 0, memory_order_relaxed);
    a->unsynced = true;
}

static void count_written(struct rw_lg_appender *a, size_t lines, size_t bytes)
{
    atomic_fetch_add_explicit(&a->counts.written, lines, memory_order_relaxed);
    atomic_fetch_add_explicit(&a->counts.bytes, bytes, memory_order_relaxed);
}

/* The first n bytes are out, which are whole lines, and so are some of the records. */
static void drop_written_lines(struct rw_lg_appender *a, size_t n)
{
    size_t lines = 0;
    for (size_t i = 0; !indexed(a) && i < n; i++)
        lines += a->text[i] == '\n';
    while (indexed(a) && lines < a->lines && a->index[lines].at + a->index[lines].n <= n)
        lines++;
    for (size_t i = lines; indexed(a) && i < a->lines; i++) {
        struct rw_lg_line *line = &a->index[i - lines];
        size_t out = a->index[i].at < n ? n - a->index[i].at : 0;
        *line = a->index[i];
        line->at += out - n;
        line->n -= out;
    }
    memmove(a->text, a->text + n, a->n - n);
    a->n -= n;
    lines = lines < a->lines ? lines : a->lines; /* a finished line may have several line ends */
    a->lines -= lines;
    a->orphans -= lines < a->orphans ? lines : a->orphans;
    count_written(a, lines, n);
}

/* Hands the chunk over. False: it stays, for later. */
static bool write_chunk(struct rw_lg_appender *a, int64_t now)
{
    if (a->n == 0) {
        advance_cursor(a);
        return true;
    }
    if (is_backing_off(a, now))
        return false;
    int rc;
    a->wrote_ns = rw_os_mono_ns();
    do {
        struct rw_lg_chunk chunk = {
            .index = a->index, .p = a->text, .n = a->n, .lines = a->lines, .level = a->level};
        size_t out = 0;
        note_intent(a);
        rc = a->sink->ops->write(a->sink, &chunk, &out);
        if (rc)
            drop_written_lines(a, out);
        if (rc == RW_E_AGAIN && out) /* slow, not away */
            (void)rw_lg_breaker_succeeded(&a->breaker);
    } while (rc == RW_E_FENCED); /* its file was moved meanwhile */
    if (rc) {
        atomic_store_explicit(&a->cursor->intent, 0, memory_order_release);
        note_write_failure(a, rc, now);
        return false;
    }
    count_written(a, a->lines, a->n);
    atomic_fetch_add_explicit(&a->counts.writes, 1, memory_order_relaxed);
    advance_cursor(a);
    a->n = a->lines = a->orphans = 0;
    a->level = 0;
    note_write_success(a);
    return true;
}

/* A line that comes alone is written at once; of many, those that come while the last write has
 * just been. */
static bool chunk_is_due(const struct rw_lg_appender *a, int64_t now)
{
    const struct rw_lg_shared *h = rw_lg_header(a->map);
    return a->n == 0 || now >= a->pause_ns || rw_lg_await_wants(a->slot) ||
           (int64_t)a->n >= chunk_max(a) || (int64_t)a->lines >= a->o.flush_records ||
           a->lines >= LINES_AT_ONCE || a->level >= (unsigned)a->o.flush_level ||
           now - a->since_ns >= a->o.flush_ms * MS ||
           a->upto - atomic_load_explicit(&a->cursor->done, memory_order_relaxed) >
               h->journal_bytes / 2;
}

static void sync_chunk(struct rw_lg_appender *a, bool all)
{
    if (!a->unsynced && !all) /* the sink may have put off the last sync */
        return;
    int rc = a->sink->ops->sync ? a->sink->ops->sync(a->sink, all) : RW_OK;
    if (rc)
        note_write_failure(a, rc, rw_os_mono_ns());
    a->unsynced = rc != RW_OK;
}

/* False: the sink can not take it now; the record stays in `text`. */
static bool give_event(struct rw_lg_appender *a)
{
    const struct rw_lg_entry *e = (const void *)a->text;
    int rc = RW_E_CORRUPT;
    if (rw_lg_view(&a->known, e, (int64_t)e->ticks, &a->view))
        rc = a->sink->ops->event(a->sink, &a->view);
    a->pending = rc == RW_E_AGAIN;
    if (a->pending) {
        note_write_failure(a, rc, rw_os_mono_ns());
        return false;
    }
    if (rc)
        atomic_fetch_add_explicit(&a->counts.failed, 1, memory_order_relaxed);
    else
        count_written(a, 1, e->size);
    atomic_fetch_add_explicit(&a->counts.writes, 1, memory_order_relaxed);
    note_write_success(a);
    advance_cursor(a);
    return true;
}

/* A step ends at the journal's head as it was at its start. An appender that never catches up must
 * still sync, answer flushes and stop. */
static bool is_behind(const struct rw_lg_appender *a, uint64_t head)
{
    return a->upto < head || atomic_load(&a->kept_records);
}

static bool give_events(struct rw_lg_appender *a, int64_t now)
{
    if (is_backing_off(a, now))
        return false;
    uint64_t head = atomic_load(&rw_lg_header(a->map)->head);
    while (a->pending || (is_behind(a, head) && read_event(a)))
        if (!give_event(a))
            return false;
    advance_cursor(a);
    return true;
}

/* True: what is due was written, and *ret_more says whether the journal has more. */
static bool write_lines(struct rw_lg_appender *a, int64_t now, bool all, bool *ret_more)
{
    uint64_t head = atomic_load(&rw_lg_header(a->map)->head);
    do {
        *ret_more = read_journal(a);
        if (!all && !chunk_is_due(a, now))
            return true;
        if (!write_chunk(a, now))
            return false;
    } while (*ret_more && is_behind(a, head));
    return true;
}

static void tick(struct rw_lg_appender *a, int64_t now)
{
    if (now < a->tick_ns || !a->sink->ops->tick)
        return;
    a->sink->ops->tick(a->sink, rw_os_wall_ns() / MS);
    a->tick_ns = now + TICK_NS;
}

static int64_t retry_at(const struct rw_lg_appender *a)
{
    return a->sink->ops->tick && a->tick_ns < a->retry_ns ? a->tick_ns : a->retry_ns;
}

/* The slower the destination, the more lines go there at once. */
static void pause_writing(struct rw_lg_appender *a)
{
    int64_t now = rw_os_mono_ns(), least = a->o.flush_pause_ms * MS;
    int64_t share = (now - a->wrote_ns) * SHARE;
    a->pause_ns = now + (share > least ? share : least);
}

static void note_sink_losses(struct rw_lg_appender *a)
{
    if (a->sink->ops->lost)
        atomic_store(&a->sink_lost, a->sink->ops->lost(a->sink));
}

static int64_t write_what_is_due(struct rw_lg_appender *a, uint64_t want)
{
    int64_t now = rw_os_mono_ns();
    if (atomic_exchange(&a->reopen, false) && a->sink->ops->reopen)
        a->sink->ops->reopen(a->sink);
    /* First, for it may help: a log that was removed gives back its space on a disk that is
     * full. */
    tick(a, now);
    a->wrote_ns = 0;
    bool more = false, all = atomic_load_explicit(&a->flushed, memory_order_relaxed) < want;
    if (!a->sink->ops->lines) {
        if (!give_events(a, now))
            return retry_at(a);
    } else if (!write_lines(a, now, all, &more))
        return retry_at(a);
    sync_chunk(a, all);
    note_sink_losses(a);
    if (all && a->n == 0 && !a->unsynced)
        atomic_store(&a->flushed, a->upto);
    if (a->wrote_ns)
        pause_writing(a);
    if (more)
        return 0;
    int64_t latest = a->since_ns + a->o.flush_ms * MS;
    if (a->n)
        return latest < a->pause_ns ? latest : a->pause_ns;
    return a->sink->ops->tick ? a->tick_ns : INT64_MAX;
}

int64_t rw_lg_appender_step(struct rw_lg_appender *a, uint64_t want)
{
    int64_t next = write_what_is_due(a, want), end_by = atomic_load(&a->end_by_ns);
    if (end_by) {
        a->sink->ops->before_end(a->sink, end_by);
        note_sink_losses(a);
        atomic_store(&a->end_by_ns, 0);
    }
    atomic_store_explicit(&a->in_chunk, a->sink->ops->lines ? a->lines : a->pending,
                          memory_order_relaxed);
    return next;
}
