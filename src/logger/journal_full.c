/*
 * Applies an appender's overflow policy, by level, when its backlog fills the journal. The
 * collector does this under the appender's lock.
 *
 * New entries always need the space of the oldest. DROP_OLD discards those. DROP_NEW moves them to
 * the appender's memory (at most the journal's size, lost at a kill) and discards later ones,
 * because the first lines tell what went wrong. BLOCK leaves them and the rings fill up. BREAKER
 * blocks while the destination works, however slowly, and drops the oldest while it fails or hangs.
 */
#include <string.h>
#include "base/mem.h"
#include "base/order.h"
#include "logger/appender.h"
#include "logger/await.h"
#include "os/ticks.h"

const struct rw_lg_entry *rw_lg_kept_next(struct rw_lg_appender *a)
{
    struct rw_lg_kept *k = &a->kept;
    if (k->at == k->n) {
        rw_free(k->p);
        *k = (struct rw_lg_kept){.p = NULL};
        return NULL;
    }
    const struct rw_lg_entry *e = (const void *)(k->p + k->at);
    k->at += e->size;
    atomic_fetch_sub_explicit(&a->kept_records, 1, memory_order_relaxed);
    return e;
}

/* False: there is no room. */
static bool keep(struct rw_lg_appender *a, const struct rw_lg_entry *e)
{
    struct rw_lg_kept *k = &a->kept;
    if (!k->p) {
        k->cap = rw_lg_header(a->map)->journal_bytes;
        k->p = rw_alloc(k->cap);
    }
    if (!k->p || k->n + e->size > k->cap)
        return false;
    memcpy(k->p + k->n, e, e->size);
    k->n += e->size;
    atomic_fetch_add_explicit(&a->kept_records, 1, memory_order_relaxed);
    return true;
}

static uint64_t progress_of(const struct rw_lg_appender *a)
{
    return rw_lg_appender_written_bytes(a) + atomic_load(&rw_lg_await.written[a->slot]);
}

/* One look counts for a tenth of the timeout at most: if the collector comes late, the process was
 * stopped or starved, and the appender could not write either. */
static void watch_progress(struct rw_lg_appender *a, int64_t now)
{
    struct rw_lg_stall *s = &a->stall;
    const uint64_t progress = progress_of(a);
    if (progress != s->progress) {
        *s = (struct rw_lg_stall){.progress = progress};
        atomic_fetch_add(&rw_lg_header(a->map)->progress, 1);
    } else {
        s->stalled_ns += rw_min(now - s->looked_ns, a->o.breaker_timeout_ms * 100000);
    }
    s->looked_ns = now;
}

static bool hangs(const struct rw_lg_appender *a)
{
    return a->stall.stalled_ns > a->o.breaker_timeout_ms * 1000000 &&
           a->stall.progress == progress_of(a);
}

enum rw_lg_breaker_state rw_lg_appender_breaker(const struct rw_lg_appender *a)
{
    return hangs(a) ? RW_LG_OPEN : (enum rw_lg_breaker_state)atomic_load(&a->breaker_state);
}

/* A full pipe or a locked file fails each attempt, but is only slow until it hangs. */
static bool works(const struct rw_lg_appender *a)
{
    const bool is_busy = a->sink->ops->lines && atomic_load(&a->counts.last_error) == RW_E_AGAIN;
    return !hangs(a) && (is_busy || atomic_load(&a->breaker_state) == RW_LG_CLOSED);
}

static bool waits(const struct rw_lg_appender *a, unsigned level, int64_t now)
{
    if (a->o.overflow[level] == RW_LG_BREAKER)
        return works(a);
    return a->o.overflow[level] == RW_LG_BLOCK &&
           (a->o.wait_ns[level] < 0 || now - atomic_load(&a->full_ns) < a->o.wait_ns[level]);
}

/* Something in the chunk, which is in memory only once the journal has gone over it, must not be
 * lost. */
static bool chunk_waits(const struct rw_lg_appender *a, int64_t now)
{
    uint32_t levels = atomic_load_explicit(&a->levels, memory_order_relaxed);
    for (unsigned i = 0; i < RW_LG_LEVELS; i++)
        if (levels >> i & 1 && waits(a, i, now))
            return true;
    return false;
}

/* From a->read to `end`, or to the first one that waits. */
static void make_way(struct rw_lg_appender *a, uint64_t end, int64_t now)
{
    a->read = rw_lg_appender_next_to_read(a);
    while (a->read < end) {
        const struct rw_lg_entry *e = rw_lg_journal(a->map, a->read);
        if (!(e->size & RW_LG_PAD) && rw_lg_appender_wants(a, e)) {
            unsigned level = rw_lg_entry_level(e);
            if (waits(a, level, now))
                return;
            if (a->o.overflow[level] != RW_LG_DROP_NEW || !keep(a, e))
                atomic_fetch_add_explicit(&a->counts.dropped[level], 1, memory_order_relaxed);
        }
        a->read += e->size & ~RW_LG_PAD;
    }
}

bool rw_lg_appender_drop(struct rw_lg_appender *a, uint64_t room)
{
    const struct rw_lg_shared *h = rw_lg_header(a->map);
    uint64_t head = atomic_load_explicit(&h->head, memory_order_relaxed);
    uint64_t done = atomic_load(&a->cursor->done);
    if (done + h->journal_bytes >= head + room)
        return true;
    int64_t now = rw_os_mono_ns();
    if (!atomic_load(&a->full_ns))
        atomic_store(&a->full_ns, now);
    watch_progress(a, now);
    if (pthread_mutex_trylock(&a->lock) != 0)
        return false;
    bool can = !chunk_waits(a, now);
    if (can) {
        uint64_t end = head + room - h->journal_bytes;
        make_way(a, end < head ? end : head, now);
        while (done < a->read && !atomic_compare_exchange_weak(&a->cursor->done, &done, a->read))
            ;
        can = a->read + h->journal_bytes >= head + room;
    }
    pthread_mutex_unlock(&a->lock);
    return can;
}

static void move_counts(struct rw_lg_appender_counts *to, struct rw_lg_appender_counts *from)
{
    to->written = from->written;
    to->failed = from->failed;
    for (int i = 0; i < RW_LG_LEVELS; i++)
        to->dropped[i] = from->dropped[i];
    to->bytes = from->bytes;
    to->writes = from->writes;
    to->errors = from->errors;
    to->last_error = from->last_error;
    to->last_error_ns = from->last_error_ns;
}

void rw_lg_appender_inherit(struct rw_lg_appender *to, struct rw_lg_appender *from)
{
    move_counts(&to->counts, &from->counts);
    memcpy(to->told, from->told, sizeof(to->told));
    if (to->sink->ops->inherit && to->sink->ops == from->sink->ops)
        to->sink->ops->inherit(to->sink, from->sink);
    to->kept = from->kept;
    to->kept_records = from->kept_records;
    from->kept = (struct rw_lg_kept){.p = NULL};
}

void rw_lg_appender_note_orphans(struct rw_lg_appender *a)
{
    if (atomic_load(&a->cursor->done) >= a->upto)
        a->orphans = a->lines;
}

/* Of the chunk. The journal goes over all of what was read until then, which are the first
 * lines. */
static uint64_t gone_over(const struct rw_lg_appender *a)
{
    uint64_t waiting = a->sink->ops->lines ? a->lines : a->pending;
    return atomic_load(&a->cursor->done) >= a->upto ? waiting : a->orphans;
}

uint64_t rw_lg_appender_memory_only(const struct rw_lg_appender *a)
{
    return gone_over(a) + atomic_load(&a->kept_records);
}

void rw_lg_appender_drop_chunk(struct rw_lg_appender *a, bool all)
{
    atomic_fetch_add_explicit(&a->counts.failed, gone_over(a), memory_order_relaxed);
    for (const struct rw_lg_entry *e; all && (e = rw_lg_kept_next(a));)
        atomic_fetch_add_explicit(&a->counts.dropped[rw_lg_entry_level(e)], 1,
                                  memory_order_relaxed);
}
