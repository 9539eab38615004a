/*
 * rollway/compat.h - for programs that move over: the functions of syslog(3) and the macros of
 * zlog, on rollway/logger.h.
 *
 * Included instead of <syslog.h> or <zlog.h>, nothing else of the program has to change. What is
 * logged goes to the appenders of the logger. A program that calls openlog() or syslog() and has
 * not started one gets one that writes to the system's log, as before; ROLLWAY_LOG in the
 * environment still says otherwise.
 *
 * syslog: LOG_EMERG, LOG_ALERT and LOG_CRIT are FATAL, LOG_NOTICE is INFO; syslog and journald
 * appenders get the priority as it was given. Where no logger can start, lines are sent without it.
 *
 * zlog, compared with its version 1.2:
 * - The file that zlog_init() takes has docs/logger/settings.md's keys, not zlog's rules.
 * - "notice" is INFO. A level of the program's own is the next lower one; below DEBUG, TRACE.
 * - A NULL category is the default logger. zlog_info() and the like are statements, no expressions.
 * - hzlog() writes one line, "2 bytes: 68 69", with the first 16 KiB.
 * - A thread has at most 8 keys of zlog_put_mdc(), in 256 bytes.
 * - Missing: zlog_set_record(), zlog_msg_t and zlog_record_fn (see rollway_logger_add_callback());
 *   zlog_profile() (see `rollway logger check`); zlog_version(); zlog_reload_from_string().
 */
#ifndef ROLLWAY_COMPAT_H
#define ROLLWAY_COMPAT_H

#include <stdio.h>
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

#define zlog_category_s rollway_logger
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
static inline int zlog_init_from_string(const char *settings)
{
    struct rollway_logger_options options;
    memset(&options, 0, sizeof(options));
    options.size = sizeof(options);
    options.settings = settings;
    return rollway_logger_start(&options) == 0 ? 0 : -1;
}
/* It has no result, so it waits for a slow destination and reports lost lines as exit() does. */
static inline void zlog_fini(void)
{
    rollway_logger_finish();
    (void)rollway_logger_close(5000);
}
ROLLWAY_API char *rollway_zlog_get_mdc(const char *key);
#define zlog_get_mdc            rollway_zlog_get_mdc
#define zlog_get_category(name) rollway_logger_get(name)
#define zlog_remove_mdc(key)    ((void)rollway_context_set(key, ROLLWAY_NONE_))
#define zlog_clean_mdc()        rollway_context_clear()

typedef enum {
    ZLOG_LEVEL_DEBUG = 20,
    ZLOG_LEVEL_INFO = 40,
    ZLOG_LEVEL_NOTICE = 60,
    ZLOG_LEVEL_WARN = 80,
    ZLOG_LEVEL_ERROR = 100,
    ZLOG_LEVEL_FATAL = 120
} zlog_level;

/* Of one of these, or of an enum rollway_level. */
static inline int rollway_zlog_level_(int level)
{
    return level >= ZLOG_LEVEL_FATAL   ? ROLLWAY_FATAL
           : level >= ZLOG_LEVEL_ERROR ? ROLLWAY_ERROR
           : level >= ZLOG_LEVEL_WARN  ? ROLLWAY_WARN
           : level >= ZLOG_LEVEL_INFO  ? ROLLWAY_INFO
           : level >= ZLOG_LEVEL_DEBUG ? ROLLWAY_DEBUG
           : level > ROLLWAY_OFF       ? ROLLWAY_TRACE
                                       : ROLLWAY_INT_(level);
}
static inline const zlog_category_t *rollway_zlog_logger_(const zlog_category_t *category)
{
    return category ? category : &rollway_default_logger;
}
static inline int zlog_level_enabled(const zlog_category_t *category, int level)
{
    return rollway_wanted(rollway_zlog_logger_(category), rollway_zlog_level_(level));
}
static inline int zlog_level_switch(zlog_category_t *category, int level)
{
    return category && rollway_logger_set_level(category->name, rollway_zlog_level_(level)) == 0
               ? 0
               : -1;
}

ROLLWAY_API void rollway_zlog(zlog_category_t *category, const char *file, size_t file_n,
                              const char *function, size_t function_n, long line, int level,
                              const char *format, ...) ROLLWAY_PRINTF_(8, 9);
ROLLWAY_API void rollway_vzlog(zlog_category_t *category, const char *file, size_t file_n,
                               const char *function, size_t function_n, long line, int level,
                               const char *format, va_list args) ROLLWAY_PRINTF_(8, 0);
ROLLWAY_API void rollway_hzlog(zlog_category_t *category, const char *file, size_t file_n,
                               const char *function, size_t function_n, long line, int level,
                               const void *bytes, size_t n);
#define zlog(...)  rollway_zlog(__VA_ARGS__)
#define vzlog(...) rollway_vzlog(__VA_ARGS__)
#define hzlog(...) rollway_hzlog(__VA_ARGS__)

#define ROLLWAY_ZLOG_(category, level, ...)                                                        \
    rollway_tof(rollway_zlog_logger_(category), level, __VA_ARGS__)
#define ROLLWAY_VZLOG_(category, level, format, args)                                              \
    rollway_vlog(rollway_zlog_logger_(category), level, format, args)
#define ROLLWAY_HZLOG_(category, level, bytes, n)                                                  \
    rollway_hzlog(category, __FILE__, sizeof(__FILE__), __func__, sizeof(__func__), __LINE__,      \
                  level, bytes, n)

#define zlog_fatal(category, ...)  ROLLWAY_ZLOG_(category, ROLLWAY_FATAL, __VA_ARGS__)
#define zlog_error(category, ...)  ROLLWAY_ZLOG_(category, ROLLWAY_ERROR, __VA_ARGS__)
#define zlog_warn(category, ...)   ROLLWAY_ZLOG_(category, ROLLWAY_WARN, __VA_ARGS__)
#define zlog_notice(category, ...) ROLLWAY_ZLOG_(category, ROLLWAY_INFO, __VA_ARGS__)
#define zlog_info(category, ...)   ROLLWAY_ZLOG_(category, ROLLWAY_INFO, __VA_ARGS__)
#define zlog_debug(category, ...)  ROLLWAY_ZLOG_(category, ROLLWAY_DEBUG, __VA_ARGS__)

#define vzlog_fatal(category, format, args)  ROLLWAY_VZLOG_(category, ROLLWAY_FATAL, format, args)
#define vzlog_error(category, format, args)  ROLLWAY_VZLOG_(category, ROLLWAY_ERROR, format, args)
#define vzlog_warn(category, format, args)   ROLLWAY_VZLOG_(category, ROLLWAY_WARN, format, args)
#define vzlog_notice(category, format, args) ROLLWAY_VZLOG_(category, ROLLWAY_INFO, format, args)
#define vzlog_info(category, format, args)   ROLLWAY_VZLOG_(category, ROLLWAY_INFO, format, args)
#define vzlog_debug(category, format, args)  ROLLWAY_VZLOG_(category, ROLLWAY_DEBUG, format, args)

#define hzlog_fatal(category, bytes, n)  ROLLWAY_HZLOG_(category, ROLLWAY_FATAL, bytes, n)
#define hzlog_error(category, bytes, n)  ROLLWAY_HZLOG_(category, ROLLWAY_ERROR, bytes, n)
#define hzlog_warn(category, bytes, n)   ROLLWAY_HZLOG_(category, ROLLWAY_WARN, bytes, n)
#define hzlog_notice(category, bytes, n) ROLLWAY_HZLOG_(category, ROLLWAY_INFO, bytes, n)
#define hzlog_info(category, bytes, n)   ROLLWAY_HZLOG_(category, ROLLWAY_INFO, bytes, n)
#define hzlog_debug(category, bytes, n)  ROLLWAY_HZLOG_(category, ROLLWAY_DEBUG, bytes, n)

#define zlog_fatal_enabled(category)  zlog_level_enabled(category, ROLLWAY_FATAL)
#define zlog_error_enabled(category)  zlog_level_enabled(category, ROLLWAY_ERROR)
#define zlog_warn_enabled(category)   zlog_level_enabled(category, ROLLWAY_WARN)
#define zlog_notice_enabled(category) zlog_level_enabled(category, ROLLWAY_INFO)
#define zlog_info_enabled(category)   zlog_level_enabled(category, ROLLWAY_INFO)
#define zlog_debug_enabled(category)  zlog_level_enabled(category, ROLLWAY_DEBUG)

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

#define dzlog(...)                 rollway_zlog(rollway_category_, __VA_ARGS__)
#define vdzlog(...)                rollway_vzlog(rollway_category_, __VA_ARGS__)
#define hdzlog(...)                rollway_hzlog(rollway_category_, __VA_ARGS__)
#define dzlog_level_enabled(level) zlog_level_enabled(rollway_category_, level)

#define hdzlog_fatal(bytes, n)  hzlog_fatal(rollway_category_, bytes, n)
#define hdzlog_error(bytes, n)  hzlog_error(rollway_category_, bytes, n)
#define hdzlog_warn(bytes, n)   hzlog_warn(rollway_category_, bytes, n)
#define hdzlog_notice(bytes, n) hzlog_notice(rollway_category_, bytes, n)
#define hdzlog_info(bytes, n)   hzlog_info(rollway_category_, bytes, n)
#define hdzlog_debug(bytes, n)  hzlog_debug(rollway_category_, bytes, n)

#define dzlog_fatal_enabled()  zlog_fatal_enabled(rollway_category_)
#define dzlog_error_enabled()  zlog_error_enabled(rollway_category_)
#define dzlog_warn_enabled()   zlog_warn_enabled(rollway_category_)
#define dzlog_notice_enabled() zlog_notice_enabled(rollway_category_)
#define dzlog_info_enabled()   zlog_info_enabled(rollway_category_)
#define dzlog_debug_enabled()  zlog_debug_enabled(rollway_category_)

#ifdef __cplusplus
}
#endif

#endif
