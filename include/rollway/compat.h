/*
 * rollway/compat.h - for programs that move over: the functions of syslog(3) and the macros of
 * zlog, on rollway/logger.h.
 *
 * Included instead of <syslog.h> or <zlog.h>, nothing else of the program has to change. What is
 * logged goes to the appenders of the logger. A program that calls openlog() or syslog() and has
 * not started one gets one that writes to the system's log, as before; ROLLWAY_LOG in the
 * environment still says otherwise.
 *
 * syslog: LOG_EMERG, LOG_ALERT and LOG_CRIT are FATAL, LOG_NOTICE is INFO. zlog: the file that
 * zlog_init() takes has the settings of docs/logger.md; "notice" is INFO.
 */
#ifndef ROLLWAY_COMPAT_H
#define ROLLWAY_COMPAT_H

#include <string.h>
#include <syslog.h>
#include "rollway/logger.h"

#ifdef __cplusplus
extern "C" {
#endif

/* ---- syslog(3) ---- */

ROLLWAY_API void rollway_openlog(const char *ident, int option, int facility);
ROLLWAY_API void rollway_syslog(int priority, const char *format, ...) ROLLWAY_PRINTF_(2, 3);
ROLLWAY_API void rollway_vsyslog(int priority, const char *format, va_list args)
    ROLLWAY_PRINTF_(2, 0);
ROLLWAY_API void rollway_closelog(void);
ROLLWAY_API int rollway_setlogmask(int mask);
#define openlog    rollway_openlog
#define syslog     rollway_syslog
#define vsyslog    rollway_vsyslog
#define closelog   rollway_closelog
#define setlogmask rollway_setlogmask

/* ---- zlog ---- */

typedef struct rollway_logger zlog_category_t;

/* 0, or -1: rollway_logger_error() says why. */
static inline int zlog_init(const char *file)
{
    struct rollway_logger_options options;
    memset(&options, 0, sizeof(options));
    options.size = sizeof(options);
    options.file = file && *file ? file : ROLLWAY_NONE_;
    return rollway_logger_start(&options) == 0 ? 0 : -1;
}
static inline int zlog_reload(const char *file)
{
    return rollway_logger_reload_from(file && *file ? file : ROLLWAY_NONE_) == 0 ? 0 : -1;
}
static inline int zlog_put_mdc(const char *key, const char *value)
{
    return rollway_context_set(key, value) == 0 ? 0 : -1;
}
#define zlog_fini()                ((void)rollway_logger_close(5000))
#define zlog_get_category(name)    rollway_logger_get(name)
#define zlog_remove_mdc(key)       ((void)rollway_context_set(key, ROLLWAY_NONE_))
#define zlog_clean_mdc()           rollway_context_clear()
#define zlog_fatal(category, ...)  rollway_tof(category, ROLLWAY_FATAL, __VA_ARGS__)
#define zlog_error(category, ...)  rollway_tof(category, ROLLWAY_ERROR, __VA_ARGS__)
#define zlog_warn(category, ...)   rollway_tof(category, ROLLWAY_WARN, __VA_ARGS__)
#define zlog_notice(category, ...) rollway_tof(category, ROLLWAY_INFO, __VA_ARGS__)
#define zlog_info(category, ...)   rollway_tof(category, ROLLWAY_INFO, __VA_ARGS__)
#define zlog_debug(category, ...)  rollway_tof(category, ROLLWAY_DEBUG, __VA_ARGS__)

#define vzlog_fatal(category, format, args)  rollway_vlog(category, ROLLWAY_FATAL, format, args)
#define vzlog_error(category, format, args)  rollway_vlog(category, ROLLWAY_ERROR, format, args)
#define vzlog_warn(category, format, args)   rollway_vlog(category, ROLLWAY_WARN, format, args)
#define vzlog_notice(category, format, args) rollway_vlog(category, ROLLWAY_INFO, format, args)
#define vzlog_info(category, format, args)   rollway_vlog(category, ROLLWAY_INFO, format, args)
#define vzlog_debug(category, format, args)  rollway_vlog(category, ROLLWAY_DEBUG, format, args)

#define zlog_level_enabled(category, level) rollway_wanted(category, level)
#define zlog_fatal_enabled(category)        rollway_wanted(category, ROLLWAY_FATAL)
#define zlog_error_enabled(category)        rollway_wanted(category, ROLLWAY_ERROR)
#define zlog_warn_enabled(category)         rollway_wanted(category, ROLLWAY_WARN)
#define zlog_notice_enabled(category)       rollway_wanted(category, ROLLWAY_INFO)
#define zlog_info_enabled(category)         rollway_wanted(category, ROLLWAY_INFO)
#define zlog_debug_enabled(category)        rollway_wanted(category, ROLLWAY_DEBUG)

/* The one category of a program that needs no more: it has the name that is given here. */
extern ROLLWAY_API struct rollway_logger *rollway_category_;
static inline int dzlog_set_category(const char *name)
{
    rollway_category_ = rollway_logger_get(name);
    return 0;
}
static inline int dzlog_init(const char *file, const char *name)
{
    return dzlog_set_category(name), zlog_init(file);
}
#define dzlog_fatal(...)            rollway_tof(rollway_category_, ROLLWAY_FATAL, __VA_ARGS__)
#define dzlog_error(...)            rollway_tof(rollway_category_, ROLLWAY_ERROR, __VA_ARGS__)
#define dzlog_warn(...)             rollway_tof(rollway_category_, ROLLWAY_WARN, __VA_ARGS__)
#define dzlog_notice(...)           rollway_tof(rollway_category_, ROLLWAY_INFO, __VA_ARGS__)
#define dzlog_info(...)             rollway_tof(rollway_category_, ROLLWAY_INFO, __VA_ARGS__)
#define dzlog_debug(...)            rollway_tof(rollway_category_, ROLLWAY_DEBUG, __VA_ARGS__)
#define vdzlog_fatal(format, args)  rollway_vlog(rollway_category_, ROLLWAY_FATAL, format, args)
#define vdzlog_error(format, args)  rollway_vlog(rollway_category_, ROLLWAY_ERROR, format, args)
#define vdzlog_warn(format, args)   rollway_vlog(rollway_category_, ROLLWAY_WARN, format, args)
#define vdzlog_notice(format, args) rollway_vlog(rollway_category_, ROLLWAY_INFO, format, args)
#define vdzlog_info(format, args)   rollway_vlog(rollway_category_, ROLLWAY_INFO, format, args)
#define vdzlog_debug(format, args)  rollway_vlog(rollway_category_, ROLLWAY_DEBUG, format, args)

#ifdef __cplusplus
}
#endif

#endif
