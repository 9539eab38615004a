/*
 * What a call does when its thread's ring is full: drop its record, drop the oldest ones, or wait,
 * by the overflow policy of its level. Every dropped record is counted.
 *
 * BREAKER waits as long as there is progress. A destination that is down does not end the progress,
 * because its appender then drops records (journal_full.c). But the collector itself may be stuck:
 * a formatter or the interrupted thread holds a lock that it needs, or no process can write for a
 * child. Then one call waits in vain, and later calls drop at once until there is progress again.
 */
#include "logger/engine.h"

#include <errno.h>
#include <time.h>
#include "base/order.h"
#include "logger/await.h"
#include "logger/record.h"
#include "os/task.h"
#include "os/ticks.h"
#include "os/word.h"

enum { LOOK_NS = 10000000 }; /* for what wakes nobody: a close, or pages that have become free */
enum { COMMON_SPINS = 10000, COMMON_PAUSE_NS = 200000 };

/* Drops records that were not collected until there is room. While the collector copies them, that
 * is a matter of less than a millisecond; if it takes longer, the new record is dropped instead. */
static void *drop_oldest(struct rw_lg_ring *r, uint32_t size)
{
    for (unsigned tries = 0; !rw_lg_ring_claim(r); tries++) {
        if (tries == 40)
            return NULL;
        rw_os_pause(50000);
    }
    void *p;
    while (!(p = rw_lg_ring_room(r, size))) {
        uint64_t tail = atomic_load_explicit(&r->tail, memory_order_relaxed);
        if (tail == atomic_load_explicit(&r->head, memory_order_relaxed))
            break; /* it is memory that lacks */
        const uint64_t *record = (const void *)(r->data + (tail & (r->bytes - 1)));
        if (rw_lg_record_is_owner(record[0]))
            atomic_store_explicit(&r->thread_at_tail, (uint32_t)record[1], memory_order_relaxed);
        else if (!(record[0] & RW_LG_RECORD_CONTROL))
            atomic_fetch_add_explicit(&r->dropped[rw_lg_record_level(record[0])], 1,
                                      memory_order_relaxed);
        atomic_store_explicit(&r->tail, rw_lg_record_next(record[0], tail, r->bytes),
                              memory_order_release);
    }
    rw_lg_ring_unclaim(r);
    return p;
}

/* Both sides exchange the word, so either the owner sees the new tail or is seen to sleep. */
void rw_lg_ring_wake(struct rw_lg_ring *r)
{
    if (atomic_exchange(&r->sleeps, 0))
        rw_os_word_wake(&r->sleeps);
}

static void sleep_without_room(struct rw_lg_ring *r, uint32_t size, int64_t until_ns)
{
    (void)atomic_exchange(&r->sleeps, 1);
    if (!rw_lg_ring_room(r, size))
        rw_os_word_wait(&r->sleeps, 1, until_ns);
}

/* One call's wait. */
struct wait {
    unsigned level;
    uint32_t generation;
    int64_t from_ns, now_ns;
    uint64_t progress;
    int64_t stalled_ns; /* since `progress` changed */
};

static struct wait begin_wait(unsigned level)
{
    const int64_t now_ns = rw_os_mono_ns();
    return (struct wait){.level = level,
                         .generation = atomic_load(&rw_lg_now.generation),
                         .from_ns = now_ns,
                         .now_ns = now_ns};
}

/* Never 0. */
static uint64_t progress_of(const struct rw_lg_ring *r)
{
    return 1 + atomic_load(&r->tail) + atomic_load(&rw_lg_header(&rw_lg_caller.map)->progress);
}

/* How long the call may sleep before it asks again. 0: it gives up. */
static int64_t next_sleep_ns(struct wait *w, struct rw_lg_ring *r)
{
    const enum rw_lg_overflow policy = rw_lg_caller.overflow[w->level];
    const int64_t wait_ns = rw_lg_caller.wait_ns[w->level], before_ns = w->now_ns;
    w->now_ns = rw_os_mono_ns();
    if (rw_lg_self.collects || !w->generation ||
        atomic_load(&rw_lg_now.generation) != w->generation)
        return 0;
    if (policy == RW_LG_BLOCK && wait_ns < 0)
        return LOOK_NS;
    if (policy == RW_LG_BLOCK)
        return rw_max(0, rw_min(LOOK_NS, wait_ns - (w->now_ns - w->from_ns)));
    if (policy != RW_LG_BREAKER)
        return 0;
    /* A thread that wakes late was stopped or starved, and so were the library's. */
    const int64_t slept_ns = rw_min(w->now_ns - before_ns, 10 * (int64_t)LOOK_NS);
    const uint64_t progress = progress_of(r);
    w->stalled_ns = progress == w->progress ? w->stalled_ns + slept_ns : 0;
    w->progress = progress;
    if (w->stalled_ns >= wait_ns)
        atomic_store(&r->gave_up_at, progress);
    return atomic_load(&r->gave_up_at) == progress ? 0 : LOOK_NS;
}

/* The file system of the rings is full, which no progress of the appenders changes. */
static bool lacks_pages(struct rw_lg_ring *r, uint32_t size)
{
    return atomic_load(&r->tail) == atomic_load(&r->head) && !rw_lg_ring_room(r, size);
}

static void *wait_for_room(struct rw_lg_ring *r, uint32_t size, unsigned level)
{
    struct wait w = begin_wait(level);
    void *p = NULL;
    int64_t sleep_ns = next_sleep_ns(&w, r);
    if (!sleep_ns)
        return NULL;
    for (; !p && sleep_ns; sleep_ns = next_sleep_ns(&w, r)) {
        if (rw_lg_caller.overflow[level] == RW_LG_BREAKER && lacks_pages(r, size))
            break;
        if (atomic_load(&rw_lg_now.sync))
            rw_lg_write_now();
        else
            rw_lg_wake_collector();
        sleep_without_room(r, size, w.now_ns + sleep_ns);
        p = rw_lg_ring_room(r, size);
    }
    atomic_fetch_add_explicit(&r->blocked, 1, memory_order_relaxed);
    atomic_fetch_add_explicit(&r->blocked_ns, (uint64_t)(w.now_ns - w.from_ns),
                              memory_order_relaxed);
    return p;
}

bool rw_lg_ring_enter_common(struct rw_lg_ring *r, unsigned level)
{
    for (unsigned tries = 0; tries < COMMON_SPINS; tries++)
        if (!atomic_exchange(&r->busy, 1))
            return true;
    for (struct wait w = begin_wait(level); next_sleep_ns(&w, r); rw_os_pause(COMMON_PAUSE_NS))
        if (!atomic_exchange(&r->busy, 1))
            return true;
    return false;
}

void *rw_lg_ring_overflow(struct rw_lg_ring *r, uint32_t size, unsigned level)
{
    RW_OS_NOT_CANCELLED;
    int saved = errno;
    void *p = NULL;
    switch (rw_lg_caller.overflow[level]) {
    case RW_LG_DROP_OLD:
        p = drop_oldest(r, size);
        break;
    case RW_LG_BLOCK:
    case RW_LG_BREAKER:
        p = wait_for_room(r, size, level);
        break;
    case RW_LG_DROP_NEW:
    default:
        break;
    }
    if (!p)
        atomic_fetch_add_explicit(&r->dropped[level], 1, memory_order_relaxed);
    errno = saved;
    return p;
}
