/*
 * syslog(3) on the logger: see rollway/compat.h. A program that has not started a logger gets one
 * that writes to the system's log.
 *
 * Like their models these functions start it by themselves, so the first call is not for signal
 * handlers.
 */
#include "rollway/compat.h"

#include <stdio.h>
#include "base/buf.h"
#include "logger/await.h"
#include "logger/process.h"
#include "logger/sink/syslog.h"

struct rollway_logger *rollway_category_ = &rollway_default_logger;

static _Atomic int mask = 0xff;
static _Atomic bool ours;          /* the logger that runs was started here */
static char first_tag[RW_LG_NAME]; /* what it was started with */
static int first_facility;
static _Atomic int current_facility;
static struct rollway_logger *_Atomic current_logger = &rollway_default_logger;

static const char *facility_name(int facility)
{
    unsigned i = ((unsigned)facility & LOG_FACMASK) >> 3;
    return rw_lg_facility_names[i > 0 && i < RW_LG_FACILITIES ? i : 1];
}

static void adopt_started_logger(const char *ident, int facility)
{
    pthread_mutex_lock(&rw_lg_process.lock);
    if (rw_lg_process.engine)
        rw_lg_process.engine->skips_absent = true;
    pthread_mutex_unlock(&rw_lg_process.lock);
    snprintf(first_tag, sizeof(first_tag), "%s", ident ? ident : "");
    first_facility = facility;
    atomic_store(&current_facility, facility);
    atomic_store(&current_logger, &rollway_default_logger);
    atomic_store(&ours, true);
    rw_lg_write_through(RW_LG_FIRST_CALLS); /* su and login log, and then exec */
}

static void start_logger(const char *ident, int option, int facility)
{
    struct rw_buf settings;
    rw_buf_init(&settings);
    rw_buf_printf(&settings,
                  "level = trace\nappender.syslog.type = syslog\nappender.syslog.facility = %s\n",
                  facility_name(facility));
    if (option & LOG_PERROR)
        rw_buf_add_str(&settings, "appender.stderr.type = console\nappender.stderr.format = %m\n");
    struct rollway_logger_options options = {
        .size = sizeof(options), .name = ident, .settings = rw_buf_cstr(&settings)};
    /* When the program has one, that is where lines go. */
    if (!settings.failed && rollway_logger_start(&options) == 0)
        adopt_started_logger(ident, facility);
    rw_buf_deinit(&settings);
}

/* "": that of the start. */
static const char *current_tag(void)
{
    const char *name = atomic_load(&current_logger)->name;
    return name[0] ? strchr(name + strlen(RW_LG_OPENLOG), ':') + 1 : "";
}

/* Without a restart, which would lose the socket after chroot(2), and lines of other threads. */
static void set_tag_and_facility(const char *tag, int facility)
{
    static _Atomic bool has_too_many; /* half of the loggers stay for the program */
    char name[RW_LG_NAME] = "";
    if (strcmp(tag, first_tag) == 0 && !strchr(tag, '/')) /* an application's name has no slash */
        tag = "";
    if (tag[0] || facility != first_facility)
        snprintf(name, sizeof(name), RW_LG_OPENLOG "%s:%s",
                 facility != first_facility ? facility_name(facility) : "", tag);
    atomic_store(&current_facility, facility);
    struct rollway_logger *logger = rollway_logger_get(atomic_load(&has_too_many) ? "" : name);
    if (logger->id >= RW_LG_LOGGERS / 2)
        atomic_store(&has_too_many, true);
    atomic_store(&current_logger, logger);
}

void rollway_openlog(const char *ident, int option, int facility)
{
    start_logger(ident, option, facility);
    if (atomic_load(&ours))
        set_tag_and_facility(ident ? ident : current_tag(),
                             facility ? facility : atomic_load(&current_facility));
}

void rollway_closelog(void)
{
    atomic_store(&current_logger, &rollway_default_logger);
    if (atomic_exchange(&ours, false))
        (void)rollway_logger_close(5000);
}

int rollway_setlogmask(int new_mask)
{
    return new_mask ? atomic_exchange(&mask, new_mask) : atomic_load(&mask);
}

void rollway_vsyslog(int priority, const char *format, va_list args)
{
    static const int levels[8] = {ROLLWAY_FATAL, ROLLWAY_FATAL, ROLLWAY_FATAL, ROLLWAY_ERROR,
                                  ROLLWAY_WARN,  ROLLWAY_INFO,  ROLLWAY_INFO,  ROLLWAY_DEBUG};
    char whole[1024];
    size_t n = strlen(format);
    if (!(LOG_MASK(LOG_PRI(priority)) & atomic_load(&mask)))
        return;
    if (!atomic_load(&rw_lg_now.generation)) {
        int saved = errno;
        start_logger(NULL, 0, LOG_USER);
        errno = saved;
    }
    /* Many messages end with a line end, which is none of the message. */
    if (n > 0 && format[n - 1] == '\n' && n < sizeof(whole)) {
        memcpy(whole, format, n - 1);
        whole[n - 1] = 0;
        format = whole;
    }
    rollway_vlog(atomic_load(&current_logger), levels[LOG_PRI(priority)], format, args);
}

void rollway_syslog(int priority, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    rollway_vsyslog(priority, format, args);
    va_end(args);
}
