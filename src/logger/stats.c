/* Statistics: what the rings, the appenders and the calls without a ring have counted. */
#include <stdio.h>
#include <string.h>
#include "logger/last_signal.h"
#include "logger/process.h"
#include "os/console.h"

static void add_rings(struct rollway_logger_stats *s, const struct rw_lg_map *m)
{
    for (unsigned i = 0; i < rw_lg_header(m)->rings; i++) {
        const struct rw_lg_ring *r = rw_lg_ring(m, i);
        s->accepted += atomic_load_explicit(&r->taken, memory_order_relaxed);
        s->blocked += atomic_load_explicit(&r->blocked, memory_order_relaxed);
        s->blocked_ns += atomic_load_explicit(&r->blocked_ns, memory_order_relaxed);
        s->truncated += atomic_load_explicit(&r->truncated, memory_order_relaxed);
        s->rings += atomic_load_explicit(&r->used, memory_order_relaxed);
        uint64_t peak = atomic_load_explicit(&r->peak, memory_order_relaxed);
        if (peak > s->ring_bytes_peak)
            s->ring_bytes_peak = peak;
        for (int l = 0; l < RW_LG_LEVELS; l++)
            s->dropped[l] += atomic_load_explicit(&r->dropped[l], memory_order_relaxed);
    }
}

void rw_lg_ring_stats(struct rollway_logger_stats *s)
{
    for (int l = 0; l < RW_LG_LEVELS; l++)
        s->dropped[l] = atomic_load(&rw_lg_counts.dropped[l]);
    s->suppressed = atomic_load(&rw_lg_counts.suppressed);
    const struct rw_lg_engine *e = rw_lg_running();
    if (e) {
        add_rings(s, e->collector.map);
        s->accepted += e->family.taken;
    }
}

static void add_appenders(struct rollway_logger_stats *s, const struct rw_lg_engine *e)
{
    s->rescued = e->rescued;
    s->written = e->gone_written;
    s->failed = e->gone_failed;
    for (unsigned i = 0; i < e->n_appenders; i++) {
        const struct rw_lg_appender *a = &e->appenders[i];
        s->written += atomic_load(&a->counts.written);
        s->failed += rw_lg_appender_gave_up(a);
        if (a->sink->ops->lost)
            s->failed += a->sink->ops->lost(a->sink);
    }
}

void rollway_logger_get_stats(struct rollway_logger_stats *stats)
{
    struct rollway_logger_stats s = {.size = sizeof(s)};
    pthread_mutex_lock(&rw_lg_process.lock);
    rw_lg_ring_stats(&s);
    if (rw_lg_running())
        add_appenders(&s, rw_lg_running());
    pthread_mutex_unlock(&rw_lg_process.lock);
    size_t n = stats->size && stats->size < sizeof(s) ? stats->size : sizeof(s);
    s.size = stats->size ? stats->size : sizeof(s);
    memcpy(stats, &s, n);
}

uint64_t rw_lg_appender_gave_up(const struct rw_lg_appender *a)
{
    uint64_t n = atomic_load(&a->counts.failed);
    for (int l = 0; l < RW_LG_LEVELS; l++)
        n += atomic_load(&a->counts.dropped[l]);
    return n;
}

/* A slow reader takes minutes for one chunk of the console. */
uint64_t rw_lg_appender_written_bytes(const struct rw_lg_appender *a)
{
    const bool is_console = strcmp(a->sink->ops->type, "console") == 0;
    return is_console ? rw_os_console_written() : atomic_load(&a->counts.bytes);
}

uint64_t rw_lg_appender_lost(const struct rw_lg_appender *a)
{
    const bool is_callback = strcmp(a->sink->ops->type, "callback") == 0;
    uint64_t n = is_callback ? 0 : atomic_load(&a->counts.failed);
    for (int l = 0; l < RW_LG_LEVELS; l++)
        n += atomic_load(&a->counts.dropped[l]);
    return n;
}

uint64_t rw_lg_lost_by_appenders(const struct rw_lg_engine *e)
{
    uint64_t n = e->gone_lost;
    for (unsigned i = 0; i < e->n_appenders; i++)
        n += rw_lg_appender_lost(&e->appenders[i]) + atomic_load(&e->appenders[i].sink_lost);
    return n;
}

struct rw_lg_lost rw_lg_lost(const struct rw_lg_engine *e)
{
    RW_LG_NO_LAST_SIGNAL;
    struct rollway_logger_stats s = {.size = sizeof(s)};
    struct rw_lg_lost lost = {.by_appenders = atomic_load(&rw_lg_engine_header(e)->writer_lost)};
    pthread_mutex_lock(&rw_lg_process.lock);
    rw_lg_ring_stats(&s);
    lost.by_appenders += rw_lg_lost_by_appenders(e);
    pthread_mutex_unlock(&rw_lg_process.lock);
    for (int l = 0; l < RW_LG_LEVELS; l++)
        lost.by_calls += s.dropped[l];
    return lost;
}

/* With `lock` held. */
static void one_appender(const struct rw_lg_appender *a, struct rollway_logger_appender_stats *s)
{
    const struct rw_lg_appender_counts *c = &a->counts;
    memcpy(s->name, a->o.name, sizeof(s->name));
    snprintf(s->type, sizeof(s->type), "%s", a->sink->ops->type);
    s->written = atomic_load(&c->written);
    s->failed = atomic_load(&c->failed);
    for (int l = 0; l < RW_LG_LEVELS; l++)
        s->dropped[l] = atomic_load(&c->dropped[l]);
    s->bytes = atomic_load(&c->bytes);
    s->writes = atomic_load(&c->writes);
    s->errors = atomic_load(&c->errors);
    s->waiting = atomic_load(&a->kept_records) + atomic_load(&a->in_chunk);
    uint64_t done = atomic_load(&a->cursor->done), head = atomic_load(&rw_lg_header(a->map)->head);
    s->waiting_bytes = head > done ? head - done : 0;
    s->breaker = (int)rw_lg_appender_breaker(a);
    s->last_error = atomic_load(&c->last_error);
    s->last_error_ns = atomic_load(&c->last_error_ns);
    if (s->last_error)
        snprintf(s->last_error_text, sizeof(s->last_error_text), "%s", rw_code_text(s->last_error));
    if (a->sink->ops->lost)
        s->lost = a->sink->ops->lost(a->sink);
    if (a->sink->ops->counts)
        a->sink->ops->counts(a->sink, s);
}

int rollway_logger_get_appender_stats(unsigned i, struct rollway_logger_appender_stats *stats)
{
    struct rollway_logger_appender_stats s = {.size = sizeof(s)};
    int rc = RW_E_NOT_FOUND;
    pthread_mutex_lock(&rw_lg_process.lock);
    const struct rw_lg_engine *e = rw_lg_running();
    if (e && i < e->n_appenders) {
        one_appender(&e->appenders[i], &s);
        rc = RW_OK;
    }
    pthread_mutex_unlock(&rw_lg_process.lock);
    size_t n = stats->size && stats->size < sizeof(s) ? stats->size : sizeof(s);
    if (!rc) {
        s.size = stats->size ? stats->size : sizeof(s);
        memcpy(stats, &s, n);
    }
    return rc;
}
