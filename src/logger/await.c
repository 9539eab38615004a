/* Waiting until a line is written. */
#include "logger/await.h"

#include <errno.h>
#include "logger/engine.h"
#include "logger/fork.h"
#include "os/ticks.h"
#include "os/word.h"

#define PATIENCE_NS 1000000000ll
#define FORKS_NS    100000000ll
#define SLOW_NS     10000000ll /* fork() waits no longer for a destination */

struct rw_lg_await rw_lg_await;

static __thread int64_t write_through_left_ns __attribute__((tls_model("initial-exec")));
static _Atomic uint32_t own;
static _Atomic uint32_t *_Atomic wake_word = &own;

_Atomic uint32_t *rw_lg_collector_wake_word(void)
{
    return atomic_load(&wake_word);
}

void rw_lg_wake_collector(void)
{
    rw_os_word_ring(atomic_load(&wake_word));
}

void rw_lg_set_wake_word(_Atomic uint32_t *to)
{
    _Atomic uint32_t *old = atomic_exchange(&wake_word, to ? to : &own);
    if (to)
        rw_os_word_ring(old);
}

static void tell_calls(void)
{
    if (atomic_load(&rw_lg_await.waiting))
        rw_os_word_ring(&rw_lg_await.progress);
}

void rw_lg_await_appender(unsigned slot, bool on)
{
    uint32_t bit = 1u << slot;
    bool is_on = atomic_load_explicit(&rw_lg_await.appenders, memory_order_relaxed) & bit;
    if (on && !is_on) {
        atomic_fetch_or(&rw_lg_await.appenders, bit);
    } else if (!on && is_on) {
        atomic_fetch_and(&rw_lg_await.appenders, ~bit);
        tell_calls();
    }
}

void rw_lg_await_takeover(bool is_pending)
{
    atomic_store(&rw_lg_await.takeover, is_pending);
    tell_calls();
}

/* What is stored is seen before `waiting` is looked at, or a call that begins to wait just now
 * would not be told. */
void rw_lg_await_wrote(unsigned slot, uint64_t upto)
{
    atomic_store(&rw_lg_await.written[slot], upto);
    tell_calls();
}

bool rw_lg_await_collected(uint64_t head)
{
    atomic_fetch_add(&rw_lg_await.rounds, 1);
    if (!atomic_load(&rw_lg_await.waiting) || atomic_load(&rw_lg_await.through) == head)
        return false;
    atomic_store(&rw_lg_await.through, head);
    return true;
}

/* Those that are waited for and have not written the journal up to `end`. */
static uint32_t behind(uint64_t end)
{
    uint32_t slow = 0, appenders = atomic_load(&rw_lg_await.appenders);
    for (unsigned i = 0; i < RW_LG_APPENDERS; i++)
        if (appenders >> i & 1 && atomic_load(&rw_lg_await.written[i]) < end)
            slow |= 1u << i;
    return slow;
}

/* What is in the ring up to `end` is in the journal, before *ret_at. The journal's head moves
 * before the ring's tail. */
static bool collected(const struct rw_lg_shared *h, const struct rw_lg_ring *r, uint64_t end,
                      uint64_t *ret_at)
{
    if (*ret_at == 0 && atomic_load(&r->tail) >= end)
        *ret_at = atomic_load(&h->head);
    return *ret_at > 0;
}

/* Those that are waited for and have not been in one step for `slow_ns`. */
static uint32_t prompt_appenders(int64_t slow_ns)
{
    uint32_t prompt = atomic_load(&rw_lg_await.appenders);
    int64_t now = rw_os_mono_ns();
    for (unsigned i = 0; i < RW_LG_APPENDERS; i++) {
        int64_t since = atomic_load(&rw_lg_await.busy_since_ns[i]);
        if (since && now - since >= slow_ns)
            prompt &= ~(1u << i);
    }
    return prompt;
}

static int64_t at_most(int64_t ns_from_now, int64_t until)
{
    int64_t now = rw_os_mono_ns();
    return until - now < ns_from_now ? until : now + ns_from_now;
}

/* False: this process has no writer, or none any more. */
static bool await_writer(const struct rw_lg_shared *h, int64_t slow_ns, int64_t until)
{
    if (!rw_lg_fork_has_writer())
        return false;
    const uint32_t overdue = atomic_load(&rw_lg_await.overdue);
    if (overdue && (int32_t)(atomic_load(&h->answered) - overdue) < 0 && slow_ns == INT64_MAX)
        return true; /* its destination is stalled: not each call waits for that */
    int rc = rw_lg_fork_request_flush(at_most(slow_ns, until));
    if (rc == RW_E_TIMEOUT && !atomic_load(&h->beat)) /* not slow: it has not come yet */
        rc = rw_lg_fork_request_flush(until);
    if (slow_ns == INT64_MAX)
        atomic_store(&rw_lg_await.overdue, rc == RW_E_TIMEOUT ? atomic_load(&h->asked) : 0);
    return rc != RW_E_NOT_FOUND;
}

/* Waits for the ring's records up to `end`. Returns the appenders that were too slow. */
static uint32_t await_ring(const struct rw_lg_shared *h, const struct rw_lg_ring *r, uint64_t end,
                           int64_t slow_ns, int64_t until)
{
    uint64_t at = 0;
    if (await_writer(h, slow_ns, until) || rw_lg_self.collects)
        return 0;
    atomic_fetch_add(&rw_lg_await.waiting, 1);
    rw_lg_wake_collector();
    while (atomic_load(&r->generation) != RW_LG_NOBODY && rw_os_mono_ns() < until) {
        uint32_t progress = atomic_load(&rw_lg_await.progress);
        bool are_to_come = atomic_load(&rw_lg_await.takeover);
        uint32_t prompt = prompt_appenders(slow_ns);
        if (!are_to_come && (!prompt || (collected(h, r, end, &at) && !(behind(at) & prompt))))
            break;
        rw_os_word_wait(&rw_lg_await.progress, progress, at_most(slow_ns, until));
    }
    atomic_fetch_sub(&rw_lg_await.waiting, 1);
    return rw_os_mono_ns() >= until ? behind(at ? at : atomic_load(&h->head)) : 0;
}

/* Leaving turns the fast path on, which never waits. */
static void leave_ring(struct rw_lg_ring *r)
{
    rw_lg_ring_leave(r);
    if (rw_lg_self.write_through_calls)
        rw_lg_self_changed(&rw_lg_self);
}

void rw_lg_await_written(struct rw_lg_ring *r)
{
    /* Its memory stays for as long as this thread has the ring, whoever closes the logger
     * meanwhile. */
    const struct rw_lg_shared *h = rw_lg_header(&rw_lg_caller.map);
    uint64_t end = atomic_load(&r->head);
    const bool may_write = rw_lg_self.may_write && r->index; /* ring 0 is a signal handler's */
    leave_ring(r);
    if (atomic_load(&rw_lg_now.sync))
        rw_lg_write_now();
    else if (!may_write || !rw_lg_try_write_now())
        atomic_fetch_and(&rw_lg_await.appenders,
                         ~await_ring(h, r, end, INT64_MAX, rw_os_mono_ns() + PATIENCE_NS));
}

void rw_lg_write_through(uint32_t calls)
{
    write_through_left_ns = PATIENCE_NS;
    rw_lg_self.write_through_calls = calls;
    rw_lg_self_changed(&rw_lg_self);
}

void rw_lg_await_write_through(struct rw_lg_ring *r)
{
    const struct rw_lg_shared *h = rw_lg_header(&rw_lg_caller.map);
    uint64_t end = atomic_load(&r->head);
    int64_t from = rw_os_mono_ns();
    rw_lg_self.write_through_calls--;
    leave_ring(r);
    if (!atomic_load(&rw_lg_now.sync))
        (void)await_ring(h, r, end, PATIENCE_NS, from + write_through_left_ns);
    write_through_left_ns -= rw_os_mono_ns() - from;
    if (write_through_left_ns <= 0)
        rw_lg_self.write_through_calls = 0;
}

void rw_lg_await_journal(int64_t until_ns)
{
    const struct rw_lg_map *m = &rw_lg_caller.map;
    (void)await_ring(rw_lg_header(m), rw_lg_ring(m, 0), 0, INT64_MAX, until_ns);
}

void rw_lg_await_all(int64_t until_ns)
{
    const struct rw_lg_map *m = &rw_lg_caller.map;
    if (!atomic_load(&rw_lg_now.generation) || atomic_load(&rw_lg_now.sync))
        return;
    const struct rw_lg_shared *h = rw_lg_header(m);
    if (await_writer(h, INT64_MAX, until_ns))
        return;
    /* The round that is under way may have passed a child's ring already. */
    const uint32_t rounds = atomic_load(&rw_lg_await.rounds);
    while (atomic_load(&rw_lg_await.rounds) - rounds < 2 && rw_os_mono_ns() < until_ns) {
        rw_lg_wake_collector();
        rw_os_pause(100000);
    }
    for (unsigned i = 0; i < atomic_load(&h->rings_used) && atomic_load(&h->head); i++) {
        const struct rw_lg_ring *r = rw_lg_ring(m, i);
        (void)await_ring(h, r, atomic_load(&r->head), INT64_MAX, until_ns);
    }
}

void rw_lg_await_before_fork(void)
{
    static _Atomic int64_t left_ns = FORKS_NS;
    const struct rw_lg_ring *r = rw_lg_self.ring;
    if (!r || atomic_load(&r->generation) == RW_LG_NOBODY || atomic_load(&rw_lg_now.sync) ||
        atomic_load(&left_ns) <= 0)
        return;
    int64_t from = rw_os_mono_ns();
    (void)await_ring(rw_lg_header(&rw_lg_caller.map), r, atomic_load(&r->head), SLOW_NS,
                     from + atomic_load(&left_ns));
    atomic_fetch_sub(&left_ns, rw_os_mono_ns() - from);
}
