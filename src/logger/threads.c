/* The main loops of the collector and appender threads, and flushing. */
#include <errno.h>
#include <string.h>
#include <time.h>
#include "logger/await.h"
#include "logger/last_signal.h"
#include "logger/process.h"
#include "os/places.h"
#include "os/socket_out.h"
#include "os/task.h"
#include "os/ticks.h"
#include "os/word.h"

enum { IDLE_FACTOR = 5 };
#define TELL_EVERY_NS 10000000000ll
#define LOOK_AGAIN_NS 1000000000ll
#define LEFTOVERS_NS  250000000ll

struct timespec rw_lg_until(int64_t mono_ns)
{
    return (struct timespec){.tv_sec = mono_ns / 1000000000, .tv_nsec = mono_ns % 1000000000};
}

uint64_t rw_lg_slowest_cursor(const struct rw_lg_engine *e)
{
    uint64_t floor = UINT64_MAX;
    for (unsigned i = 0; i < e->n_appenders; i++) {
        uint64_t done = atomic_load_explicit(&e->appenders[i].cursor->done, memory_order_acquire);
        floor = done < floor ? done : floor;
    }
    return floor;
}

/* ---- collecting: `lock` is held ---- */

/* By the policies of the appenders. A journal that gets no more pages has room again only when it
 * is empty. */
static void make_room(struct rw_lg_engine *e)
{
    const uint64_t all = rw_lg_engine_header(e)->journal_bytes;
    for (unsigned i = 0; i < e->n_appenders; i++)
        (void)rw_lg_appender_drop(&e->appenders[i], e->collector.starved ? all : all / 4);
}

struct rw_lg_entry *rw_lg_room(struct rw_lg_engine *e, uint32_t size)
{
    struct rw_lg_entry *to = rw_lg_collector_room(&e->collector, rw_lg_slowest_cursor(e), size);
    if (to)
        return to;
    make_room(e);
    return rw_lg_collector_room(&e->collector, rw_lg_slowest_cursor(e), size);
}

/* *ret_full: there is more, but no room. */
static size_t collect(struct rw_lg_engine *e, bool *ret_full)
{
    size_t n = rw_lg_collect(&e->collector, rw_lg_slowest_cursor(e), ret_full);
    if (*ret_full) {
        make_room(e);
        n += rw_lg_collect(&e->collector, rw_lg_slowest_cursor(e), ret_full);
    }
    return n;
}

/* From this process and its children. `all`: everything that is there when this begins, as far as
 * there is room. */
static bool collect_with_children(struct rw_lg_engine *e, bool all, bool *ret_full)
{
    bool some = false, more;
    do {
        more = collect(e, ret_full) > 0;
        more |= rw_lg_fork_collect(e, ret_full);
        some |= more;
    } while (all && *ret_full && more);
    return some;
}

/* `lock` is held, but for the time of waiting. */
static bool wait_for_appenders(void *arg, uint64_t *ret_floor)
{
    struct rw_lg_engine *e = arg;
    *ret_floor = rw_lg_slowest_cursor(e);
    if (atomic_load(&rw_lg_engine_header(e)->head) + RW_LG_ENTRY_MAX * 2 <=
        *ret_floor + rw_lg_engine_header(e)->journal_bytes)
        return true;
    if (e->config.sync) {
        for (unsigned i = 0; i < e->n_appenders; i++)
            (void)rw_lg_appender_step(&e->appenders[i], atomic_load(&rw_lg_engine_header(e)->head));
    } else {
        struct timespec t = rw_lg_until(rw_os_mono_ns() + 20000000);
        pthread_cond_broadcast(&rw_lg_process.moved);
        pthread_cond_timedwait(&rw_lg_process.progress, &rw_lg_process.lock, &t);
    }
    *ret_floor = rw_lg_slowest_cursor(e);
    return !e->stop_collector;
}

static bool knows(void *arg, const char *path)
{
    return rw_lg_fork_is_attached(arg, path);
}

static bool meet(void *arg, const char *path)
{
    return rw_lg_fork_attach_child(arg, path);
}

void rw_lg_leftovers(struct rw_lg_engine *e, void (*what)(struct rw_lg_adoption *a))
{
    char other[sizeof(e->config.dir)];
    int rc = RW_OK;
    struct rw_lg_adoption a = {.collector = &e->collector,
                               .sites = &e->sites,
                               .dir = e->config.dir,
                               .name = e->config.name,
                               .config = &e->config,
                               .folder = e->folder,
                               .appenders = e->appenders,
                               .n_appenders = e->n_appenders,
                               .wait = wait_for_appenders,
                               .known = knows,
                               .living = meet,
                               .inherited = &e->inherited,
                               .number = e->number,
                               .arg = e};
    if (!e->number)
        return;
    what(&a);
    /* An earlier start may have chosen another folder, and so must children after a setuid(). */
    a.dir = other;
    bool look = e->config.dir_by_default || rw_os_user_id() != e->user;
    for (unsigned i = 0; look && rc != RW_E_NOT_FOUND; i++) {
        rc = rw_os_place(i, other, sizeof(other));
        if (!rc && strcmp(other, e->config.dir) != 0)
            what(&a);
    }
    if (a.held && what == rw_lg_adopt)
        e->adopt_ns = rw_os_mono_ns() + LOOK_AGAIN_NS;
    if (what == rw_lg_adopt_settle || what == rw_lg_adopt)
        e->has_leftovers = a.has_found && what == rw_lg_adopt_settle;
    e->rescued += a.records;
    e->family.taken += a.of_children;
    pthread_cond_broadcast(&rw_lg_process.moved);
}

/* To the other appenders, and to this one when it is back. */
static void log_breaker_state(const struct rw_lg_engine *e, struct rw_lg_appender *a)
{
    int state = (int)rw_lg_appender_breaker(a);
    int why = atomic_load(&a->breaker_state) ? atomic_load(&a->counts.last_error) : RW_E_TIMEOUT;
    bool open = state != RW_LG_CLOSED;
    if (open == (a->told_state != RW_LG_CLOSED))
        return;
    a->told_state = state;
    if (open)
        rollway_to(e->own, ROLLWAY_WARN, "an appender's breaker is open", "appender", a->o.name,
                   "why", rw_code_text(why));
    else
        rollway_to(e->own, ROLLWAY_INFO, "an appender writes again", "appender", a->o.name);
}

static void log_rotation_error(const struct rw_lg_engine *e, struct rw_lg_appender *a)
{
    int rc = atomic_exchange(&a->sink->rotation_error, RW_OK);
    if (rc)
        rollway_to(e->own, ROLLWAY_WARN, "the log can not be rotated", "appender", a->o.name, "why",
                   rw_code_text(rc));
}

static void log_dropped(const struct rw_lg_engine *e, struct rw_lg_appender *a)
{
    for (unsigned i = 0; i < RW_LG_LEVELS; i++) {
        uint64_t dropped = atomic_load(&a->counts.dropped[i]), n = dropped - a->told[i];
        a->told[i] = dropped;
        if (n)
            rollway_to(e->own, ROLLWAY_WARN, "records were dropped", "count", n, "of_level",
                       rw_lg_level_name(i), "appender", a->o.name);
    }
}

static void log_all_dropped(struct rw_lg_engine *e)
{
    for (unsigned i = 0; i < e->n_appenders; i++)
        log_dropped(e, &e->appenders[i]);
    struct rollway_logger_stats s = {.size = sizeof(s)};
    rw_lg_ring_stats(&s);
    for (int i = 0; i < ROLLWAY_LEVELS; i++) {
        uint64_t n = s.dropped[i] - e->told[i];
        e->told[i] = s.dropped[i];
        if (n)
            rollway_to(e->own, ROLLWAY_WARN, "records were dropped", "count", n, "of_level",
                       rw_lg_level_name((unsigned)i));
    }
}

static void log_suppressed(const struct rw_lg_engine *e)
{
    char pattern[RW_LG_LIMIT_PATTERN];
    uint64_t n;
    for (unsigned i = 0; rw_lg_limits_tell(i, pattern, &n); i++)
        if (n)
            rollway_to(e->own, ROLLWAY_INFO, "records were held back", "count", n, "limit",
                       pattern);
}

/* What was dropped and what the clock did is told in the log itself. */
static void log_own_events(struct rw_lg_engine *e)
{
    /* The collector also runs before calls are accepted, and after. Its lines would count as lost.
     */
    if (!atomic_load(&rw_lg_now.generation))
        return;
    if (e->collector.calibration.stepped_ns)
        rollway_to(e->own, ROLLWAY_WARN, "the clock was set back", "by_ms",
                   e->collector.calibration.stepped_ns / 1000000);
    for (unsigned i = 0; i < e->n_appenders; i++) {
        log_breaker_state(e, &e->appenders[i]);
        log_rotation_error(e, &e->appenders[i]);
    }
    int64_t now = rw_os_mono_coarse_ns();
    if (now < e->tell_ns)
        return;
    e->tell_ns = now + TELL_EVERY_NS;
    log_all_dropped(e);
    log_suppressed(e);
}

void *rw_lg_collector_run(void *arg)
{
    struct rw_lg_engine *e = arg;
    rw_os_task_name("rollway-collect");
    rw_lg_self.collects = 1;
    pthread_mutex_lock(&rw_lg_process.lock);
    while (!atomic_load(&e->writes) && rw_lg_fork_watch_writer(e))
        rw_lg_take_over(e);
    if (!e->stop_collector) {
        rw_lg_leftovers(e, rw_lg_inherited_adopt);
        rw_lg_leftovers(e, rw_lg_adopt);
        pthread_cond_broadcast(&rw_lg_process.progress);
    }
    while (!e->stop_collector) {
        _Atomic uint32_t *wake_word = rw_lg_collector_wake_word();
        uint32_t seen = atomic_load(wake_word);
        uint64_t asked = e->asked;
        bool full, some = collect_with_children(e, asked != e->answered, &full);
        log_own_events(e);
        if (e->adopt_ns && rw_os_mono_ns() >= e->adopt_ns) {
            e->adopt_ns = 0;
            rw_lg_leftovers(e, rw_lg_adopt_settled);
        }
        if (asked != e->answered && !full) {
            if (atomic_exchange(&e->log_drops_at_flush, false))
                log_all_dropped(e);
            e->answered = asked;
            atomic_store(&e->want, atomic_load(&rw_lg_engine_header(e)->head));
            pthread_cond_broadcast(&rw_lg_process.progress);
            some = true;
        }
        if (rw_lg_await_collected(atomic_load(&rw_lg_engine_header(e)->head)) || some)
            pthread_cond_broadcast(&rw_lg_process.moved);
        int64_t until = rw_os_mono_ns() + e->config.poll_us * 1000 * (some ? 1 : IDLE_FACTOR);
        pthread_mutex_unlock(&rw_lg_process.lock);
        rw_os_word_wait(wake_word, seen, until);
        pthread_mutex_lock(&rw_lg_process.lock);
    }
    pthread_mutex_unlock(&rw_lg_process.lock);
    return NULL;
}

/* Until the journal moves, or `deadline` (INT64_MAX: for ever). While a call does the appenders'
 * steps, their threads must not look at them. */
static void appender_sleep(const struct rw_lg_engine *e, int64_t deadline)
{
    const struct timespec t = rw_lg_until(deadline);
    if (deadline == INT64_MAX)
        pthread_cond_wait(&rw_lg_process.moved, &rw_lg_process.lock);
    else
        pthread_cond_timedwait(&rw_lg_process.moved, &rw_lg_process.lock, &t);
    while (e->is_lent)
        pthread_cond_wait(&rw_lg_process.progress, &rw_lg_process.lock);
}

void *rw_lg_appender_run(void *arg)
{
    struct rw_lg_appender *a = arg;
    struct rw_lg_engine *e = rw_lg_process.engine;
    rw_os_task_name("rollway-append");
    rw_lg_self.collects = 1; /* a callback that logs must not wait for itself */
    pthread_mutex_lock(&rw_lg_process.lock);
    while (!e->stop_appenders) {
        if (e->pause_appenders || e->is_lent) {
            pthread_cond_wait(e->is_lent ? &rw_lg_process.progress : &rw_lg_process.moved,
                              &rw_lg_process.lock);
            continue;
        }
        e->stepping++;
        uint64_t want = atomic_load(&e->want), through = atomic_load(&rw_lg_await.through);
        pthread_mutex_unlock(&rw_lg_process.lock);
        atomic_store(&rw_lg_await.busy_since_ns[a->slot], rw_os_mono_ns());
        int64_t next = rw_lg_appender_step(a, want);
        atomic_store(&rw_lg_await.busy_since_ns[a->slot], 0);
        if (atomic_load(&rw_lg_await.children))
            rw_lg_wake_collector(); /* the collector answers them */
        pthread_mutex_lock(&rw_lg_process.lock);
        e->stepping--;
        pthread_cond_broadcast(&rw_lg_process.progress);
        while (!e->stop_appenders && atomic_load(&rw_lg_engine_header(e)->head) == a->read &&
               atomic_load(&e->want) == want && atomic_load(&rw_lg_await.through) == through &&
               !atomic_load(&a->reopen) && !atomic_load(&a->end_by_ns) && rw_os_mono_ns() < next)
            appender_sleep(e, next);
        /* An appender that can not write now is not called again for each new record. */
        while (!e->stop_appenders && a->error && rw_os_mono_ns() < a->retry_ns)
            appender_sleep(e, a->retry_ns);
    }
    pthread_mutex_unlock(&rw_lg_process.lock);
    return NULL;
}

void rw_lg_write_now(void)
{
    if (rw_lg_self.collects)
        return;
    RW_OS_NOT_CANCELLED;
    int saved = errno;
    rw_lg_self.collects = 1;
    pthread_mutex_lock(&rw_lg_process.lock);
    if (rw_lg_process.engine) {
        bool full;
        (void)collect_with_children(rw_lg_process.engine, true, &full);
        uint64_t head = atomic_load(&rw_lg_engine_header(rw_lg_process.engine)->head);
        for (unsigned i = 0; i < rw_lg_process.engine->n_appenders; i++)
            (void)rw_lg_appender_step(&rw_lg_process.engine->appenders[i], head);
    }
    pthread_mutex_unlock(&rw_lg_process.lock);
    rw_lg_self.collects = 0;
    errno = saved;
}

/* With `admin` and `lock` held. */
static bool can_lend_appenders(const struct rw_lg_engine *e)
{
    if (!atomic_load(&e->writes) || e->stepping || e->pause_appenders || e->has_leftovers)
        return false;
    for (unsigned i = 0; i < e->n_appenders; i++) {
        const struct rw_lg_appender *a = &e->appenders[i];
        const struct rw_lg_sink_ops *ops = a->sink->ops;
        if (a->error || a->o.format.kind == RW_LG_CUSTOM || !ops->is_prompt ||
            !ops->is_prompt(a->sink))
            return false;
    }
    return true;
}

/* With `admin` and `lock` held. The collector goes on during the writes. */
static bool step_in_call(struct rw_lg_engine *e)
{
    bool full;
    (void)collect(e, &full);
    const uint64_t head = atomic_load(&rw_lg_engine_header(e)->head);
    e->is_lent = true;
    pthread_mutex_unlock(&rw_lg_process.lock);
    for (unsigned i = 0; i < e->n_appenders; i++)
        (void)rw_lg_appender_step(&e->appenders[i], head);
    pthread_mutex_lock(&rw_lg_process.lock);
    e->is_lent = false;
    pthread_cond_broadcast(&rw_lg_process.progress);
    return !full && rw_lg_all_flushed(e, head);
}

bool rw_lg_try_write_now(void)
{
    RW_OS_NOT_CANCELLED;
    RW_LG_NO_LAST_SIGNAL;
    if (rw_lg_self.collects || pthread_mutex_trylock(&rw_lg_process.admin) != 0)
        return false;
    const int saved = errno;
    bool is_written = false;
    rw_lg_self.collects = 1;
    if (pthread_mutex_trylock(&rw_lg_process.lock) == 0) {
        struct rw_lg_engine *e = rw_lg_running();
        is_written = e && can_lend_appenders(e) && step_in_call(e);
        pthread_mutex_unlock(&rw_lg_process.lock);
    }
    rw_lg_self.collects = 0;
    pthread_mutex_unlock(&rw_lg_process.admin);
    errno = saved;
    return is_written;
}

/* ---- flush ---- */

bool rw_lg_all_flushed(const struct rw_lg_engine *e, uint64_t upto)
{
    for (unsigned i = 0; i < e->n_appenders; i++)
        if (atomic_load(&e->appenders[i].flushed) < upto)
            return false;
    return true;
}

/* The daemon may have come since the appender's last attempt. */
static bool is_absent(struct rw_lg_sink *s)
{
    const char *path = atomic_load(&s->absent_socket);
    struct rw_os_out probe = {.fd = -1};
    bool absent = path && rw_os_out_unix(path, &probe) != RW_OK;
    rw_os_out_close(&probe);
    return absent;
}

static bool flush_is_over(const struct rw_lg_engine *e, uint64_t upto)
{
    for (unsigned i = 0; i < e->n_appenders; i++) {
        const struct rw_lg_appender *a = &e->appenders[i];
        if (atomic_load(&a->flushed) < upto && !(e->skips_absent && is_absent(a->sink)))
            return false;
    }
    return true;
}

/* Waits for progress until `deadline` (INT64_MAX: for ever). False: the time is over. */
static bool wait_progress(int64_t deadline)
{
    if (deadline == INT64_MAX)
        return pthread_cond_wait(&rw_lg_process.progress, &rw_lg_process.lock) == 0;
    struct timespec t = rw_lg_until(deadline);
    return pthread_cond_timedwait(&rw_lg_process.progress, &rw_lg_process.lock, &t) == 0 ||
           rw_os_mono_ns() < deadline;
}

void rw_lg_write_leftovers(struct rw_lg_engine *e)
{
    const int64_t deadline = rw_os_mono_ns() + LEFTOVERS_NS;
    pthread_mutex_lock(&rw_lg_process.lock);
    while (e->has_leftovers && wait_progress(deadline))
        ;
    const bool has_records = e->rescued > 0 && !e->config.sync;
    pthread_mutex_unlock(&rw_lg_process.lock);
    if (has_records)
        rw_lg_await_journal(deadline);
}

uint64_t rw_lg_taken(const struct rw_lg_engine *e)
{
    uint64_t n = 0;
    for (unsigned i = 0; i < atomic_load(&rw_lg_engine_header(e)->rings_used); i++)
        n += atomic_load_explicit(&rw_lg_ring(e->collector.map, i)->taken, memory_order_relaxed);
    return n;
}

int rw_lg_flush(struct rw_lg_engine *e, int64_t deadline)
{
    RW_LG_NO_LAST_SIGNAL;
    if (e->config.sync) {
        rw_lg_write_now();
        return rw_lg_all_flushed(e, atomic_load(&rw_lg_engine_header(e)->head)) ? RW_OK
                                                                                : RW_E_TIMEOUT;
    }
    if (!atomic_load(&e->writes)) {
        int rc = rw_lg_fork_request_flush(deadline);
        if (!rc)
            e->confirmed = rw_lg_taken(e);
        if (rc != RW_E_NOT_FOUND)
            return rc;
    }
    pthread_mutex_lock(&rw_lg_process.lock);
    uint64_t asked = ++e->asked;
    rw_lg_wake_collector();
    bool time = true;
    while (time && e->answered < asked)
        time = wait_progress(deadline);
    uint64_t upto = atomic_load(&e->want);
    while (time && !flush_is_over(e, upto))
        time = wait_progress(deadline);
    bool done = e->answered >= asked && rw_lg_all_flushed(e, upto);
    pthread_mutex_unlock(&rw_lg_process.lock);
    return done ? RW_OK : RW_E_TIMEOUT;
}

bool rw_lg_try_stop_appenders(struct rw_lg_engine *e, int64_t deadline)
{
    pthread_mutex_lock(&rw_lg_process.lock);
    e->pause_appenders = true;
    while (e->stepping && wait_progress(deadline))
        ;
    bool idle = e->stepping == 0;
    e->stop_appenders = idle;
    e->pause_appenders = false;
    pthread_cond_broadcast(&rw_lg_process.moved);
    pthread_mutex_unlock(&rw_lg_process.lock);
    return idle;
}

void rw_lg_before_end(struct rw_lg_engine *e, int64_t deadline)
{
    RW_LG_NO_LAST_SIGNAL;
    if (rw_lg_self.collects || !atomic_load(&e->writes))
        return;
    pthread_mutex_lock(&rw_lg_process.lock);
    for (unsigned i = 0; i < e->n_appenders; i++)
        if (e->appenders[i].sink->ops->before_end)
            atomic_store(&e->appenders[i].end_by_ns, deadline);
    pthread_cond_broadcast(&rw_lg_process.moved);
    for (unsigned i = 0; i < e->n_threads; i++)
        while (atomic_load(&e->appenders[i].end_by_ns) && wait_progress(deadline))
            ;
    pthread_mutex_unlock(&rw_lg_process.lock);
    if (e->config.sync)
        rw_lg_write_now();
}
