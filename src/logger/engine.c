/*
 * The public calls that control the logger: start, flush, reload, close; and the fork and exit
 * handlers.
 *
 * Closing frees the shared file's pages at once, but unmaps it only when no call can be using its
 * rings (retired_maps.c).
 */
#include "logger/engine.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include "base/crc32c.h"
#include "base/mem.h"
#include "logger/await.h"
#include "logger/last_signal.h"
#include "logger/process.h"
#include "logger/sink/memory.h"
#include "logger/spool/ship_thread.h"
#include "os/confined.h"
#include "os/console.h"
#include "os/task.h"
#include "os/ticks.h"
#include "os/word.h"

enum { LAST_WAIT_NS = 100000000, EXIT_MS = 2000 };
#define RELOAD_WAIT_NS 5000000000ll
#define REVIVE_NS      1000000000ll

struct rw_lg_process rw_lg_process = {.admin = PTHREAD_MUTEX_INITIALIZER,
                                      .lock = PTHREAD_MUTEX_INITIALIZER};

static pthread_once_t once = PTHREAD_ONCE_INIT;
static _Atomic bool orphan; /* a child whose parent had a logger */
static __thread char last_error[400];

/* ---- small things ---- */

static int set_last_error(int code, const char *text)
{
    snprintf(last_error, sizeof(last_error), "%s", text);
    return code;
}

int rw_lg_fail(int code, const struct rw_err *err)
{
    return set_last_error(code, err->text[0] ? err->text : rw_code_text(code));
}

const char *rollway_logger_error(void)
{
    return last_error;
}

/* What was said lately, by the hash of its words: seconds, with the hash above them. */
enum { SAID = 32 };
static _Atomic uint64_t said[SAID];

/* The same words again within a second. Two threads at once may both say it. */
static bool was_just_reported(const char *line, size_t n)
{
    uint32_t hash = rw_crc32c(0, line, n);
    uint32_t now = (uint32_t)(rw_os_mono_ns() / 1000000000) + 1;
    uint64_t last = atomic_exchange(&said[hash % SAID], (uint64_t)hash << 32 | now);
    return last >> 32 == hash && (uint32_t)last == now;
}

void rw_lg_report(const char *words, const char *appender, int code)
{
    char line[512];
    int n = snprintf(line, sizeof(line), "rollway logger: %s%s%s%s%s\n", words,
                     appender[0] ? ": appender " : "", appender, code ? ": " : "",
                     code ? rw_code_text(code) : "");
    size_t size = n < (int)sizeof(line) ? (size_t)n : sizeof(line) - 1;
    if (!was_just_reported(line, size))
        rw_os_write_stderr(line, size);
}

void rw_lg_report_limit(atomic_flag *told, const char *words)
{
    if (atomic_flag_test_and_set(told))
        return;
    RW_OS_NOT_CANCELLED;
    const int saved = errno;
    rw_lg_report(words, "", RW_OK);
    errno = saved;
}

static int64_t deadline_of(int timeout_ms)
{
    return timeout_ms < 0 ? INT64_MAX : rw_os_mono_ns() + (int64_t)timeout_ms * 1000000;
}

struct rw_lg_engine *rw_lg_running(void)
{
    return atomic_load(&orphan) ? NULL : rw_lg_process.engine;
}

bool rw_lg_has_logger(void)
{
    pthread_mutex_lock(&rw_lg_process.lock);
    const bool has = rw_lg_process.engine;
    pthread_mutex_unlock(&rw_lg_process.lock);
    return has;
}

static uint64_t all_lost(const struct rw_lg_engine *e)
{
    const struct rw_lg_lost lost = rw_lg_lost(e);
    return lost.by_calls + lost.by_appenders;
}

/* Why a flush has not ended in time. */
static int explain_timeout(const struct rw_lg_engine *e, struct rw_err *err)
{
    RW_LG_NO_LAST_SIGNAL;
    int rc = rw_err_set(err, RW_E_TIMEOUT, "some appender has not written everything in time");
    pthread_mutex_lock(&rw_lg_process.lock);
    for (unsigned i = 0; i < e->n_appenders; i++) {
        const struct rw_lg_appender *a = &e->appenders[i];
        if (atomic_load(&a->breaker_state) != RW_LG_CLOSED)
            rc = rw_err_set(err, RW_E_TIMEOUT, "appender %s cannot write, and its lines wait: %s",
                            a->o.name, rw_code_text(atomic_load(&a->counts.last_error)));
    }
    pthread_mutex_unlock(&rw_lg_process.lock);
    return rc;
}

/* Like fsync(2), it reports each loss once. */
static int flush_and_report(struct rw_lg_engine *e, int64_t deadline, struct rw_err *err)
{
    const int rc = rw_lg_flush(e, deadline);
    const uint64_t lost = all_lost(e), before = e->lost_at_flush;
    e->lost_at_flush = lost;
    if (lost > before)
        return rw_err_set(err, RW_E_IO, "%llu lines were lost since the last flush",
                          (unsigned long long)(lost - before));
    return rc ? explain_timeout(e, err) : RW_OK;
}

int rollway_logger_flush(int timeout_ms)
{
    if (rw_lg_self.collects)
        return set_last_error(RW_E_TIMEOUT, "a callback or formatter cannot wait for its own line");
    RW_OS_NOT_CANCELLED;
    struct rw_err err = {.text = ""};
    int64_t deadline = deadline_of(timeout_ms);
    pthread_mutex_lock(&rw_lg_process.admin);
    int rc = rw_lg_running() ? flush_and_report(rw_lg_running(), deadline, &err) : RW_OK;
    pthread_mutex_unlock(&rw_lg_process.admin);
    return rc ? rw_lg_fail(rc, &err) : RW_OK;
}

/* Drops are logged only every ten seconds otherwise. The notice needs a second flush. */
static void flush_and_log_drops(struct rw_lg_engine *e, int64_t deadline)
{
    atomic_store(&e->log_drops_at_flush, true);
    (void)rw_lg_flush(e, deadline);
}

/* A daemon may never log after daemon(3), while its children do, and exec or give up root. */
static void start_writer_for_children(void)
{
    RW_OS_NOT_CANCELLED;
    pthread_mutex_lock(&rw_lg_process.lock);
    const struct rw_lg_engine *e = rw_lg_process.engine;
    bool is_parents = e && e->pid != rw_os_process_id();
    bool is_needed = is_parents && rw_lg_fork_needs_writer(e);
    bool will_be_needed = is_parents && rw_lg_fork_is_daemon(e);
    pthread_mutex_unlock(&rw_lg_process.lock);
    if (!is_needed && will_be_needed)
        (void)rw_lg_start_in_child(); /* it takes over later: nothing to wait for */
    if (!is_needed || !rw_lg_start_in_child())
        return;
    int64_t until = rw_os_mono_ns() + REVIVE_NS;
    while (atomic_load(&rw_lg_await.takeover) && rw_os_mono_ns() < until)
        rw_os_pause(100000);
}

/* Not `admin`: its holder may be waiting for a full disk, and fork() must not. */
static void before_fork(void)
{
    if (atomic_load(&orphan) && !rw_os_is_confined())
        start_writer_for_children();
    rw_lg_await_before_fork();
    pthread_mutex_lock(&rw_lg_process.lock);
    rw_lg_names_lock(true);
    if (rw_lg_process.engine)
        rw_lg_fork_prepare(rw_lg_process.engine);
}

/* In the parent, and in the child, whose only thread is the one that has the locks. */
static void after_fork(void)
{
    rw_lg_names_lock(false);
    pthread_mutex_unlock(&rw_lg_process.lock);
}

static void make_conds(void)
{
    pthread_condattr_t attr;
    pthread_condattr_init(&attr);
    pthread_condattr_setclock(&attr, CLOCK_MONOTONIC);
    pthread_cond_init(&rw_lg_process.moved, &attr);
    pthread_cond_init(&rw_lg_process.progress, &attr);
    pthread_condattr_destroy(&attr);
}

/* The child has none of the threads, and nothing in the rings is its own. Its descriptor and its
 * mapping would keep the parent's lock alive. Only when a signal handler forks inside a call must
 * the mapping stay. */
static void in_child(void)
{
    after_fork();
    /* The thread that held `admin` does not exist here. It may have been changing the retired maps,
     * so they stay mapped. */
    make_conds();
    (void)pthread_mutex_init(&rw_lg_process.admin, NULL);
    rw_lg_process.n_retired = 0;
    rw_lg_set_wake_word(NULL);
    memset(&rw_lg_await, 0, sizeof(rw_lg_await));
    rw_lg_shippers_forget();
    bool inside = rw_lg_self.acquiring || rw_lg_self.at.busy;
    rw_lg_self.ring = NULL;
    rw_lg_self_changed(&rw_lg_self);
    rw_lg_self.acquiring = 0;
    rw_lg_self.write_through_calls = 0;
    atomic_store(&rw_lg_now.generation, 0);
    rw_lg_names_publish(NULL);
    struct rw_lg_engine *e = rw_lg_process.engine;
    if (e && !atomic_load(&orphan))
        memcpy(&e->clock, &rw_lg_engine_header(e)->clock, sizeof(e->clock));
    if (rw_lg_caller.map.mem.p)
        rw_os_shared_forget(&rw_lg_caller.map.mem, inside);
    if (!e)
        return;
    atomic_store(&orphan, true);
    rw_lg_fork_begin_child(e);
    rw_lg_reserve_rings(e);
}

/* Nobody gets a result at exit. Standard error may be the destination that hangs. */
static void report_losses_at_end(struct rw_lg_engine *e)
{
    char line[80];
    size_t written;
    const uint64_t lost = all_lost(e);
    if (lost <= e->lost_at_end || rw_os_is_confined())
        return;
    e->lost_at_end = lost;
    const int n = snprintf(line, sizeof(line), "rollway logger: %llu lines were lost\n",
                           (unsigned long long)lost);
    (void)!rw_os_console_write(2, line, (size_t)n, LAST_WAIT_NS / 1000000, &written);
}

/* A program that ends without rollway_logger_close(): what other threads log from now on is for the
 * next start, and so is what a stalled destination has not taken. */
static void finish_without_close(struct rw_lg_engine *e)
{
    atomic_store(&e->log_drops_at_flush, true);
    int64_t deadline = rw_lg_drain(e, EXIT_MS * 1000000ll);
    if (rw_lg_flush(e, deadline) == RW_OK)
        rw_lg_before_end(e, deadline);
    if (atomic_load(&e->writes))
        rw_lg_refresh_metrics(e, deadline + LAST_WAIT_NS);
    report_losses_at_end(e);
}

/* Another thread may be in a flush or a reload. It may also hang, and be why the program ends. */
static bool lock_admin_at_end(void)
{
    const int64_t deadline = deadline_of(EXIT_MS);
    for (; pthread_mutex_trylock(&rw_lg_process.admin) != 0; rw_os_pause(100000))
        if (rw_os_mono_ns() >= deadline)
            return false;
    return true;
}

void rollway_logger_finish(void)
{
    RW_OS_NOT_CANCELLED;
    if (rw_lg_self.collects || !lock_admin_at_end())
        return;
    if (rw_lg_running())
        finish_without_close(rw_lg_running());
    pthread_mutex_unlock(&rw_lg_process.admin);
}

static void at_exit(void)
{
    if (rw_lg_self.collects || !lock_admin_at_end())
        return;
    struct rw_lg_engine *e = rw_lg_running();
    if (e)
        finish_without_close(e);
    if (e && atomic_load(&e->writes))
        rw_lg_write_through(UINT32_MAX); /* destructors and earlier atexit() handlers are to come */
    pthread_mutex_unlock(&rw_lg_process.admin);
}

static void once_only(void)
{
    rw_os_barrier_prepare();
    make_conds();
    pthread_atfork(before_fork, after_fork, in_child);
    (void)atexit(at_exit); /* refused: then all is for the next start */
}

void rw_lg_once(void)
{
    pthread_once(&once, once_only);
}

int rollway_logger_start(const struct rollway_logger_options *options)
{
    RW_OS_NOT_CANCELLED;
    rw_lg_once();
    pthread_mutex_lock(&rw_lg_process.admin);
    struct rw_err err = {.text = ""};
    int rc = rw_lg_process.engine ? rw_err_set(&err, RW_E_INVAL, "the logger runs already") : RW_OK;
    struct rw_lg_engine *e = rc ? NULL : rw_zalloc(sizeof(*e));
    if (!rc && !e)
        rc = RW_E_NOMEM;
    if (!rc)
        rc = rw_lg_keep_options(e, options, &err);
    if (!rc)
        rc = rw_lg_read_settings(e, &e->config, &err);
    if (!rc)
        rc = rw_lg_launch(e, &err);
    if (rc && e)
        rw_lg_engine_free(e);
    pthread_mutex_unlock(&rw_lg_process.admin);
    return rc ? rw_lg_fail(rc, &err) : RW_OK;
}

/* ---- reading the settings again ---- */

/* What sizes and policies rings have is settled at start. */
static void take_settings(struct rw_lg_engine *e, const struct rw_lg_config *c)
{
    memcpy(e->config.appenders, c->appenders, sizeof(e->config.appenders));
    e->config.n_appenders = c->n_appenders;
    memcpy(e->config.metrics_path, c->metrics_path, sizeof(e->config.metrics_path));
    e->config.metrics_ms = c->metrics_ms;
    e->config.write_level = c->write_level;
}

static void set_levels(const struct rw_lg_config *c)
{
    rw_lg_levels_set(c->levels, c->n_levels);
    rw_lg_write_level_set(c->write_level);
    rw_lg_limits_set(c->limits, c->n_limits);
}

/* Threads have ended and everything is written, or will be by the new appender of the same name.
 * The old ones are freed after that, when records move again: a broker's may take its time. */
static int replace_appenders(struct rw_lg_engine *e, const struct rw_lg_config *c,
                             struct rw_lg_sink *sinks[], struct rw_err *err)
{
    for (unsigned i = 0; i < e->n_appenders; i++)
        e->old[i] = e->appenders[i];
    e->n_old = e->n_appenders;
    e->n_appenders = 0;
    take_settings(e, c);
    return rw_lg_start_appenders(e, sinks, err);
}

/* Counts go on. What an appender had in memory because the journal had to go on goes with it, or is
 * dropped. */
static void inherit_appenders(struct rw_lg_engine *e)
{
    for (unsigned i = 0; i < e->n_old; i++) {
        struct rw_lg_appender *from = &e->old[i], *to = NULL;
        for (unsigned j = 0; j < e->n_appenders && !to; j++)
            if (strcmp(from->o.name, e->appenders[j].o.name) == 0)
                to = &e->appenders[j];
        rw_lg_appender_drop_chunk(from, !to);
        e->gone_lost += atomic_load(&from->sink_lost);
        if (to) {
            rw_lg_appender_inherit(to, from);
        } else {
            e->gone_written += atomic_load(&from->counts.written);
            e->gone_failed += rw_lg_appender_gave_up(from);
            e->gone_lost += rw_lg_appender_lost(from);
        }
    }
}

static void free_old(struct rw_lg_engine *e)
{
    for (unsigned i = 0; i < e->n_old; i++)
        rw_lg_appender_deinit(&e->old[i]);
    e->n_old = 0;
}

/* Another process writes: its settings are what counts for appenders, until it ends. */
static bool defer_to_writer(struct rw_lg_engine *e, const struct rw_lg_config *c)
{
    pthread_mutex_lock(&rw_lg_process.lock);
    while (e->begins)
        pthread_cond_wait(&rw_lg_process.progress, &rw_lg_process.lock);
    bool led = !atomic_load(&e->writes);
    if (led)
        take_settings(e, c);
    pthread_mutex_unlock(&rw_lg_process.lock);
    return led;
}

int rw_lg_reload(struct rw_lg_engine *e, struct rw_err *err)
{
    struct rw_lg_config *c = &e->next;
    struct rw_lg_sink *sinks[RW_LG_APPENDERS];
    int rc = rw_lg_read_settings(e, c, err);
    if (!rc && defer_to_writer(e, c)) {
        set_levels(c);
        return RW_OK;
    }
    for (unsigned i = 0; !rc && i < c->n_appenders; i++)
        rc = rw_lg_try_sink(c, i, false, err);
    if (rc)
        return rc;
    (void)rw_lg_flush(e, rw_os_mono_ns() + RELOAD_WAIT_NS);
    if (!rw_lg_try_stop_appenders(e, rw_os_mono_ns() + RELOAD_WAIT_NS))
        return rw_err_set(err, RW_E_TIMEOUT, "an appender hangs in its destination");
    (void)rw_lg_join_appenders(e, INT64_MAX);
    e->stop_appenders = false;
    rc = rw_lg_start_sinks(e, c, sinks, err);
    if (rc) {
        int resumed = rw_lg_start_appender_threads(e);
        return resumed ? rw_err_set(err, resumed, "no thread could be started") : rc;
    }
    pthread_mutex_lock(&rw_lg_process.lock);
    rc = replace_appenders(e, c, sinks, err);
    inherit_appenders(e);
    pthread_mutex_unlock(&rw_lg_process.lock);
    set_levels(c);
    if (!rc)
        rc = rw_lg_start_appender_threads(e);
    free_old(e);
    return rc ? rc : rw_lg_reload_thread_start(e);
}

/* Returns the path from before. Under `lock`, since a child of a fork() takes it over. */
static char *swap_settings_path(struct rw_lg_engine *e, char *path)
{
    pthread_mutex_lock(&rw_lg_process.lock);
    char *before = e->file;
    e->file = path;
    pthread_mutex_unlock(&rw_lg_process.lock);
    return before;
}

static int reload_from(struct rw_lg_engine *e, const char *file, struct rw_err *err)
{
    if (!file)
        return rw_lg_reload(e, err);
    char *path = rw_lg_settings_path(e, file);
    if (!path)
        return RW_E_NOMEM;
    char *before = swap_settings_path(e, path);
    int rc = rw_lg_reload(e, err);
    rw_free(rc ? swap_settings_path(e, before) : before);
    return rc;
}

int rollway_logger_reload(void)
{
    return rollway_logger_reload_from(NULL);
}

int rollway_logger_reload_from(const char *file)
{
    RW_OS_NOT_CANCELLED;
    struct rw_err err = {.text = ""};
    (void)rw_lg_start_in_child();
    pthread_mutex_lock(&rw_lg_process.admin);
    struct rw_lg_engine *e = rw_lg_running();
    int rc =
        e ? reload_from(e, file, &err) : rw_err_set(&err, RW_E_INVAL, "the logger does not run");
    pthread_mutex_unlock(&rw_lg_process.admin);
    return rc ? rw_lg_fail(rc, &err) : RW_OK;
}

void rollway_logger_reopen(void)
{
    pthread_mutex_lock(&rw_lg_process.lock);
    for (unsigned i = 0; rw_lg_running() && i < rw_lg_running()->n_appenders; i++)
        atomic_store(&rw_lg_running()->appenders[i].reopen, true);
    pthread_cond_broadcast(&rw_lg_process.moved);
    pthread_mutex_unlock(&rw_lg_process.lock);
}

/* ---- after fork ---- */

static struct rw_lg_engine *new_child_engine(const struct rw_lg_engine *old)
{
    struct rw_lg_engine *e = rw_zalloc(sizeof(*e));
    if (!e)
        return NULL;
    /* What the parent's threads were doing with the old one is unknown: it is left alone. */
    e->parents = old;
    memcpy(&e->config, &old->config, sizeof(e->config));
    e->skips_absent = old->skips_absent;
    e->file = old->file;
    e->settings = old->settings;
    memcpy(e->name, old->name, sizeof(e->name));
    memcpy(e->folder, old->folder, sizeof(e->folder));
    return e;
}

bool rw_lg_start_in_child(void)
{
    static __thread bool at_it __attribute__((tls_model("initial-exec"))); /* a signal has come */
    RW_OS_NOT_CANCELLED;
    int64_t until = rw_os_mono_ns() + REVIVE_NS;
    while (atomic_load(&orphan) && !at_it && rw_os_mono_ns() < until) {
        if (pthread_mutex_trylock(&rw_lg_process.admin) != 0) {
            rw_os_pause(100000); /* another thread is at it */
            continue;
        }
        at_it = true;
        struct rw_err err;
        struct rw_lg_engine *e =
            atomic_load(&orphan) ? new_child_engine(rw_lg_process.engine) : NULL;
        if (e && rw_lg_launch_child(e, &err) != RW_OK)
            rw_lg_report("the logger of a child could not start", err.text, err.code);
        atomic_store(&orphan, false);
        at_it = false;
        pthread_mutex_unlock(&rw_lg_process.admin);
    }
    return atomic_load(&rw_lg_now.generation) != 0;
}

size_t rollway_logger_memory(const char *appender, char *out, size_t size, size_t *ret_n)
{
    size_t all = 0;
    *ret_n = 0;
    pthread_mutex_lock(&rw_lg_process.lock);
    for (unsigned i = 0; rw_lg_running() && i < rw_lg_running()->n_appenders; i++) {
        const struct rw_lg_appender *a = &rw_lg_running()->appenders[i];
        if (strcmp(a->o.name, appender) == 0 && strcmp(a->sink->ops->type, "memory") == 0)
            all = rw_lg_memory_copy(a->sink, out, size, ret_n);
    }
    pthread_mutex_unlock(&rw_lg_process.lock);
    return all;
}

/* ---- close ---- */

static int64_t unwritten(const struct rw_lg_engine *e)
{
    uint64_t head = atomic_load(&rw_lg_engine_header(e)->head), floor = rw_lg_slowest_cursor(e);
    int64_t n = (int64_t)rw_lg_collector_waiting(&e->collector);
    if (!atomic_load(
            &e->writes)) /* somebody else has taken them, and not said yet that they are written */
        return n + (int64_t)(rw_lg_taken(e) - e->confirmed);
    for (uint64_t at = floor; at < head;) {
        const struct rw_lg_entry *entry = rw_lg_journal(e->collector.map, at);
        n += !(entry->size & RW_LG_PAD);
        at += entry->size & ~RW_LG_PAD;
    }
    return n;
}

int64_t rollway_logger_close(int timeout_ms)
{
    RW_OS_NOT_CANCELLED;
    int64_t deadline = deadline_of(timeout_ms), lost = 0;
    pthread_mutex_lock(&rw_lg_process.admin);
    struct rw_lg_engine *e = rw_lg_running();
    if (atomic_exchange(&orphan, false)) {
        rw_lg_process.engine = NULL; /* not this process's; its threads are not here */
        rw_lg_release_rings();
    }
    if (e) {
        flush_and_log_drops(e, deadline);
        const uint64_t lost_by_calls = rw_lg_lost(e).by_calls; /* later calls come too late */
        atomic_store(&rw_lg_now.generation, 0);
        rw_lg_rings_quiesce(e->collector.map);
        /* What came in between. */
        if (rw_lg_flush(e, deadline) == RW_OK)
            rw_lg_before_end(e, deadline);
        rw_lg_stop_threads(e);
        int64_t at_least = rw_os_mono_ns() + LAST_WAIT_NS;
        bool joined = rw_lg_join_appenders(e, deadline > at_least ? deadline : at_least);
        lost = unwritten(e);
        atomic_store(&rw_lg_engine_header(e)->has_left, joined);
        rw_lg_fork_leave(e);
        atomic_store(&rw_lg_engine_header(e)->closed, lost == 0);
        if (lost == 0 && atomic_load(&e->writes)) /* or who writes takes it away */
            rw_lg_map_unlink(e->collector.map);
        for (unsigned i = 0; joined && i < e->n_appenders; i++)
            lost += (int64_t)rw_lg_appender_memory_only(&e->appenders[i]);
        lost += (int64_t)(lost_by_calls + rw_lg_lost(e).by_appenders);
        /* Nobody who looks at it has it any more. */
        pthread_mutex_lock(&rw_lg_process.lock);
        rw_lg_process.engine = NULL;
        pthread_mutex_unlock(&rw_lg_process.lock);
        rw_lg_names_publish(NULL);
        if (joined) {
            rw_lg_retire(e->collector.map);
            rw_lg_engine_free(e);
        }
    }
    pthread_mutex_unlock(&rw_lg_process.admin);
    return lost;
}
