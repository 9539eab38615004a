/*
 * Rings and threads: who gets which, how it gets room, and how to be sure that nobody
 * is inside one.
 *
 * A ring belongs to one thread. When the thread ends it is free for the next one, which goes on
 * where the first stopped; what the first has left in it is collected like everything else. Ring 0
 * is nobody's: signal handlers that come inside a call, threads that are ending, and threads for
 * which no ring is left share it under a lock (rw_lg_ring_enter_common).
 */
#include "logger/engine.h"

#include <errno.h>
#include <time.h>
#include "logger/context.h"
#include "logger/record.h"
#include "os/task.h"
#include "os/ticks.h"
#include "os/word.h"

enum { MARK = sizeof(uint64_t) }; /* behind each record there is a page to say that the lap ends */

struct rw_lg_caller rw_lg_caller;
struct rw_lg_counts rw_lg_counts;
__thread struct rw_lg_self rw_lg_self
    __attribute__((tls_model("initial-exec"))) = {.generation = UINT32_MAX};

void rw_lg_counts_reset(void)
{
    for (int l = 0; l < RW_LG_LEVELS; l++)
        atomic_store(&rw_lg_counts.dropped[l], 0);
    atomic_store(&rw_lg_counts.suppressed, 0);
}

/* In sync mode all calls wait, but for those that interrupt another one, which writes their records
 * as well. */
static uint8_t waits_from(const struct rw_lg_ring *r)
{
    if (atomic_load(&rw_lg_now.sync))
        return r->index ? 0 : UINT8_MAX;
    return (uint8_t)atomic_load(&rw_lg_now.write_level);
}

void rw_lg_write_level_set(int level)
{
    struct rw_lg_map *m = &rw_lg_caller.map;
    atomic_store(&rw_lg_now.write_level, level);
    for (unsigned i = 0; i < rw_lg_header(m)->rings; i++)
        atomic_store(&rw_lg_ring(m, i)->waits_from, waits_from(rw_lg_ring(m, i)));
}

void rw_lg_ring_enable(struct rw_lg_ring *r, uint32_t generation)
{
    r->tsc = rw_os_ticks_tsc;
    atomic_store(&r->waits_from, waits_from(r));
    atomic_store(&r->generation, generation);
}

/* The ring is the calling thread's from here on; busy, so that a close that comes now waits
 * (rw_lg_rings_quiesce). */
static bool take_over(struct rw_lg_ring *r, uint32_t generation)
{
    atomic_store(&r->busy, 1);
    bool mine =
        atomic_load(&rw_lg_now.generation) == generation && rw_lg_ring_own(r, rw_os_task_id());
    atomic_store(&r->busy, 0);
    return mine;
}

static void note_used(struct rw_lg_shared *h, uint32_t rings)
{
    uint32_t used = atomic_load(&h->rings_used);
    while (used < rings && !atomic_compare_exchange_weak(&h->rings_used, &used, rings))
        ;
}

struct rw_lg_ring *rw_lg_ring_acquire(uint32_t generation)
{
    struct rw_lg_map *m = &rw_lg_caller.map;
    unsigned rings = rw_lg_header(m)->rings;
    for (unsigned i = 1; i < rings; i++) {
        struct rw_lg_ring *r = rw_lg_ring(m, i);
        uint32_t nobody = 0;
        if (atomic_load_explicit(&r->used, memory_order_relaxed) ||
            !atomic_compare_exchange_strong(&r->used, &nobody, 1))
            continue;
        if (!rw_lg_ring_populate(m, r, rw_lg_ring_step(r))) {
            atomic_store(&r->used, 0);
            return NULL;
        }
        note_used(rw_lg_header(m), i + 1);
        if (!take_over(r, generation)) {
            atomic_store(&r->used, 0); /* full to the last byte, or closed in this moment */
            continue;
        }
        atomic_store(&r->owner_busy, &rw_lg_self.at.busy);
        rw_lg_ring_enable(r, generation);
        if (atomic_load(&rw_lg_now.generation) != generation) {
            atomic_store(&r->generation, RW_LG_NOBODY); /* closed in this moment */
            atomic_store(&r->used, 0);
            return NULL;
        }
        struct rw_lg_ring *before = rw_lg_self.ring;
        rw_lg_self.generation = generation;
        rw_lg_self.ring = r;
        rw_lg_self_changed(&rw_lg_self);
        if (before)
            atomic_store(&before->used, 0);
        rw_lg_self_register();
        return r;
    }
    return NULL;
}

/* ---- room ---- */

static uint64_t *at(struct rw_lg_ring *r, uint64_t position)
{
    return (uint64_t *)(void *)(r->data + (position & (r->bytes - 1)));
}

/* The rest of the lap is left out. What is read from `at` on says so, before the head moves.
 * Returns the new head. */
static uint64_t wrap_ring(struct rw_lg_ring *r, uint64_t head)
{
    uint64_t next = (head | (r->bytes - 1)) + 1;
    *at(r, head) = RW_LG_RECORD_CONTROL;
    atomic_store_explicit(&r->head, next, memory_order_release);
    return next;
}

/* In so many bytes before the end of its pages, each call checks whether the ring is empty, which a
 * thread that logs in bursts sees only at their start. put.c gets room for one record at a time. */
static uint64_t watched_bytes(const struct rw_lg_ring *r)
{
    return rw_lg_ring_step(r) / 8;
}

/* `size` bytes at the head, in one piece, and the limit behind them: the end of a step, or what the
 * collector has not taken. */
static void *grant_room(struct rw_lg_ring *r, uint64_t head, uint64_t tail, uint32_t size)
{
    uint64_t from = head & (r->bytes - 1), step = rw_lg_ring_step(r);
    uint64_t end = (from + size + MARK + step - 1) & ~(step - 1);
    if (end > r->bytes)
        end = r->bytes;
    if (head + size - tail > r->bytes || !rw_lg_ring_populate(&rw_lg_caller.map, r, end))
        return NULL;
    if (end == r->there && end < r->bytes) {
        end -= watched_bytes(r);
        end = end > from + size ? end : from + size;
    }
    uint64_t most = tail + r->bytes, limit = head - from + end;
    r->limit = limit < most ? limit : most;
    return at(r, head);
}

/*
 * Room is given in steps. At the end of each, a ring in which nothing waits begins from its start
 * again: a thread that logs little touches little memory, and what it touches stays in the
 * processor's caches.
 */
void *rw_lg_ring_make_room(struct rw_lg_ring *r, uint32_t size)
{
    uint64_t head = atomic_load_explicit(&r->head, memory_order_relaxed);
    uint64_t tail = atomic_load_explicit(&r->tail, memory_order_acquire);
    uint64_t from = head & (r->bytes - 1), to_end = r->bytes - from;
    bool empty = tail == head;
    void *p = NULL;
    if (size <= to_end && !(empty && from >= rw_lg_ring_step(r) / 2))
        p = grant_room(r, head, tail, size);
    if (p || (empty && !from))
        return p;
    if (empty) {
        head = wrap_ring(r, head);
        /* The collector has nothing to do here, or does the same. */
        (void)atomic_compare_exchange_strong(&r->tail, &tail, head);
        return grant_room(r, head, head, size);
    }
    if (size <= to_end || head + to_end + size - tail > r->bytes)
        return NULL;
    return grant_room(r, wrap_ring(r, head), tail, size);
}

bool rw_lg_ring_own(struct rw_lg_ring *r, uint32_t thread)
{
    if (r->thread == thread)
        return true;
    uint64_t *record = rw_lg_ring_room(r, RW_LG_RECORD);
    if (!record)
        return false;
    record[0] = RW_LG_RECORD_CONTROL | rw_lg_record_head(0, RW_LG_OWNER, RW_LG_RECORD);
    record[1] = thread;
    r->thread = thread;
    rw_lg_ring_commit(r, RW_LG_RECORD);
    return true;
}

/* The watched bytes, if they begin at the limit and hold no record of the lap before. */
static uint32_t watched_behind_limit(const struct rw_lg_ring *r, uint64_t head)
{
    const uint64_t lap = head & ~(r->bytes - 1);
    if (r->there == r->bytes || r->limit != lap + r->there - watched_bytes(r) ||
        atomic_load_explicit(&r->tail, memory_order_acquire) < lap)
        return 0;
    return (uint32_t)watched_bytes(r) - MARK;
}

static void open_window(struct rw_lg_self *self, struct rw_lg_ring *r)
{
    struct rw_lg_window *w = &self->window;
    uint64_t head = atomic_load_explicit(&r->head, memory_order_relaxed);
    w->ring = r;
    w->closes = atomic_load(&rw_lg_now.closes); /* first: a close changes it last */
    w->generation = atomic_load(&r->generation);
    w->start = (uintptr_t)at(r, head);
    w->head = head;
    w->bytes = r->limit > head ? (uint32_t)(r->limit - head) : 0;
    w->watched = watched_behind_limit(r, head);
    self->at.used = 0;
}

void rw_lg_ring_leave(struct rw_lg_ring *r)
{
    struct rw_lg_self *self = &rw_lg_self;
    bool own = r->index != 0;
    if (self->quick && self->ring == r)
        open_window(self, r);
    atomic_store_explicit(&r->busy, 0, memory_order_release);
    atomic_signal_fence(memory_order_seq_cst);
    if (own)
        self->at.busy = 0;
}

/* ---- the end of a thread ---- */

static pthread_key_t key;
static pthread_once_t key_once = PTHREAD_ONCE_INIT;

static void release_ring_at_thread_exit(void *unused)
{
    (void)unused;
    struct rw_lg_ring *r = rw_lg_self.ring;
    rw_lg_self.left = 1;
    rw_lg_self.ring = NULL;
    rw_lg_self_changed(&rw_lg_self);
    rw_lg_names_lock(true); /* not while rw_lg_retire() copies the ring */
    if (r)
        atomic_store(&r->used, 0); /* of a start that was closed, too: then its map can go */
    rw_lg_names_lock(false);
    rw_lg_context_free(&rw_lg_self);
}

static void make_key(void)
{
    (void)pthread_key_create(&key, release_ring_at_thread_exit);
}

void rw_lg_self_changed(struct rw_lg_self *self)
{
    const struct rw_lg_ring *r = self->ring;
    self->quick = r && r->tsc && !rw_lg_caller.under_valgrind && !atomic_load(&rw_lg_now.sync) &&
                  !(self->context && self->context->n);
    atomic_signal_fence(memory_order_seq_cst);
    self->window.bytes = 0;
}

void rw_lg_self_register(void)
{
    pthread_once(&key_once, make_key);
    (void)pthread_setspecific(key, &rw_lg_self);
}

/* The fast path says so only in its thread's own memory, which saves it two stores. */
static bool is_in_use(const struct rw_lg_ring *r)
{
    return atomic_load(&r->busy) ||
           (atomic_load(&r->used) && rw_os_word_equals(atomic_load(&r->owner_busy), 1));
}

static bool others_have_rings(const struct rw_lg_map *m)
{
    for (unsigned i = 1; i < rw_lg_header(m)->rings; i++)
        if (rw_lg_ring(m, i) != rw_lg_self.ring && atomic_load(&rw_lg_ring(m, i)->used))
            return true;
    return false;
}

void rw_lg_rings_quiesce(struct rw_lg_map *m)
{
    for (unsigned i = 0; i < rw_lg_header(m)->rings; i++)
        atomic_store(&rw_lg_ring(m, i)->generation, RW_LG_NOBODY);
    atomic_fetch_add(&rw_lg_now.closes, 1);
    /* Every thread either sees that or has been seen inside. Who takes a ring, or enters the common
     * one, has a barrier of its own. */
    if (others_have_rings(m))
        rw_os_barrier_all_threads();
    for (unsigned i = 0, tries = 0; i < rw_lg_header(m)->rings; i++)
        for (; is_in_use(rw_lg_ring(m, i)) && tries < 20000; tries++)
            rw_os_pause(50000);
}
