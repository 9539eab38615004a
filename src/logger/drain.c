/* The flush at the end of a program: it waits for a slow destination, but not for a stalled one. */
#include "base/order.h"
#include "logger/last_signal.h"
#include "logger/process.h"
#include "os/word.h"

enum { LOOK_NS = 10000000 };

struct drain {
    /* Where the journal ends with all that was logged before. Other threads may log for ever. */
    uint64_t upto;
    uint64_t written[RW_LG_APPENDERS];
    bool is_behind;
};

/* Whether an appender that is behind has written since the last look. */
static bool has_moved(struct rw_lg_engine *e, struct drain *d, bool has_asked)
{
    RW_LG_NO_LAST_SIGNAL;
    bool moved = false;
    pthread_mutex_lock(&rw_lg_process.lock);
    if (has_asked && e->answered == e->asked && atomic_load(&e->want) < d->upto)
        d->upto = atomic_load(&e->want);
    d->is_behind = false;
    for (unsigned i = 0; i < e->n_appenders; i++) {
        const struct rw_lg_appender *a = &e->appenders[i];
        const uint64_t written = rw_lg_appender_written_bytes(a);
        if (atomic_load(&a->flushed) >= d->upto)
            continue;
        d->is_behind = true;
        moved |= written != d->written[i];
        d->written[i] = written;
    }
    pthread_mutex_unlock(&rw_lg_process.lock);
    return moved;
}

int64_t rw_lg_drain(struct rw_lg_engine *e, int64_t patience_ns)
{
    const struct rw_lg_shared *h = rw_lg_engine_header(e);
    /* Until the collector tells, a bound: an entry is at most twice as large as its record. */
    struct drain d = {.upto = atomic_load(&h->head) + h->journal_bytes +
                              2 * h->ring_bytes * atomic_load(&h->rings_used)};
    int64_t deadline_ns = rw_os_mono_ns() + patience_ns;
    if (!e->config.sync)
        (void)has_moved(e, &d, false);
    if (rw_lg_flush(e, deadline_ns) == RW_OK)
        return rw_os_mono_ns() + patience_ns;
    if (e->config.sync || rw_os_mono_ns() < deadline_ns)
        return deadline_ns; /* it has found that waiting is of no use */
    for (bool was_late = false;; rw_os_pause(LOOK_NS)) {
        /* If this thread wakes late, the process was stopped or starved, and the appenders could
         * not write either. They get that time back, but only once, so that the wait ends. */
        const int64_t now_ns = rw_os_mono_ns();
        if (!was_late && now_ns - deadline_ns > 2 * (int64_t)LOOK_NS) {
            was_late = true;
            deadline_ns = now_ns + rw_min(now_ns - deadline_ns, patience_ns);
        }
        if (has_moved(e, &d, true))
            deadline_ns = rw_os_mono_ns() + patience_ns;
        if (!d.is_behind || now_ns >= deadline_ns)
            return deadline_ns;
    }
}
