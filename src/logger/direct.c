/* Drives a syslog sink from the calling thread. */
#include "logger/direct.h"

#include <stdio.h>
#include <string.h>
#include "base/buf.h"
#include "base/mem.h"
#include "logger/process.h"
#include "os/task.h"

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct rw_lg_sink *sink;

void rw_lg_direct_lock(void)
{
    pthread_mutex_lock(&lock);
}

void rw_lg_direct_unlock(void)
{
    pthread_mutex_unlock(&lock);
}

bool rw_lg_direct_forget_other_threads(void)
{
    if (pthread_mutex_trylock(&lock) == 0) {
        pthread_mutex_unlock(&lock);
        return true;
    }
    (void)pthread_mutex_init(&lock, NULL);
    sink = NULL; /* it may be half changed */
    return false;
}

/* As far as they can be read: a wrong line in the environment must not silence the program. */
static struct rw_lg_config *new_config(const struct rollway_logger_options *o,
                                       bool with_environment)
{
    struct rw_lg_config *c = rw_alloc(sizeof(*c));
    struct rw_err err;
    if (!c)
        return NULL;
    rw_lg_config_init(c);
    snprintf(c->name, sizeof(c->name), "%s", o->name ? o->name : rw_os_program());
    if (rw_lg_config_add(c, rw_slice(o->settings, strlen(o->settings)), "settings", &err) ==
            RW_OK &&
        with_environment)
        (void)!rw_lg_read_environment(c, &err);
    return c;
}

bool rw_lg_direct_suffices(const struct rollway_logger_options *o)
{
    struct rw_lg_config *c = new_config(o, true);
    bool suffices = true;
    for (unsigned i = 0; c && i < c->n_appenders; i++)
        suffices &= strcmp(c->appenders[i].type, i == 0 ? "syslog" : "console") == 0 &&
                    (i == 0 || strcmp(c->appenders[i].o.name, "stderr") == 0);
    rw_free(c);
    return suffices;
}

static bool open_sink(const struct rollway_logger_options *o, bool with_environment)
{
    struct rw_lg_config *c = new_config(o, with_environment);
    struct rw_err err;
    if (c && c->n_appenders > 0 && strcmp(c->appenders[0].type, "syslog") == 0 &&
        rw_lg_start_sink(rw_lg_process.engine, c->name, &c->appenders[0], true, &sink, &err) ==
            RW_OK)
        rw_lg_levels_set(c->levels, c->n_levels);
    rw_free(c);
    return sink;
}

void rw_lg_direct_open(const struct rollway_logger_options *o)
{
    rw_lg_direct_close();
    if (!open_sink(o, true))
        (void)open_sink(o, false);
}

void rw_lg_direct_close(void)
{
    if (sink)
        sink->ops->free(sink);
    sink = NULL;
}

static void copy_to_stderr(const char *prefix, struct rw_str text)
{
    struct rw_buf line;
    rw_buf_init(&line);
    rw_buf_printf(&line, "%s%.*s\n", prefix, text.n, text.p);
    if (!line.failed)
        rw_os_write_stderr((const char *)line.p, line.n);
    rw_buf_deinit(&line);
}

void rw_lg_direct_send(const struct rollway_site *site, const struct rollway_logger *logger,
                       int level, const char *stderr_prefix, const char *format, va_list args)
{
    static const struct rw_lg_part whole = {.type = ROLLWAY_T_CSTR_, .plain = 1};
    static char text[8192]; /* as much as a local syslog daemon takes */
    static struct rw_lg_view v;
    RW_OS_NOT_CANCELLED;
    if (vsnprintf(text, sizeof(text), format, args) < 0)
        snprintf(text, sizeof(text), "%s", format);
    size_t n = strlen(text);
    n -= n > 0 && text[n - 1] == '\n';
    v = (struct rw_lg_view){.time_ns = rw_os_wall_ns(),
                            .level = (uint8_t)level,
                            .logger = logger->name,
                            .logger_n = strlen(logger->name),
                            .message = site->message,
                            .message_n = strlen(site->message),
                            .process = rw_os_process_id(),
                            .parts = &whole,
                            .n_parts = 1,
                            .n_args = 1,
                            .args = {{.type = ROLLWAY_T_CSTR_, .p = text, .n = n}}};
    if (stderr_prefix)
        copy_to_stderr(stderr_prefix, (struct rw_str){text, (int32_t)n});
    if (!sink || sink->ops->event(sink, &v) != RW_OK)
        atomic_fetch_add(&rw_lg_counts.dropped[level], 1);
}
