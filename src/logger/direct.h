/*
 * syslog(3) without a logger: the calling thread sends its line, with no more system calls than
 * libc makes for that. For a process that can have no rings, files or threads. Calls are serialised
 * by the lock here, which comes before all others.
 */
#pragma once

#include <stdarg.h>
#include <stdbool.h>
#include "rollway/logger.h"

void rw_lg_direct_lock(void);
void rw_lg_direct_unlock(void);
/* In a child of fork(), before all else. False: one was at the sink, which has to be opened anew.
 */
bool rw_lg_direct_forget_other_threads(void);

/* With the lock held: */

/* Whether the settings, with the environment's, ask for no appender but "syslog" and "stderr". */
bool rw_lg_direct_suffices(const struct rollway_logger_options *o);
/* Takes the levels and the appender "syslog" from them, and the socket of a parent's logger. */
void rw_lg_direct_open(const struct rollway_logger_options *o);
void rw_lg_direct_close(void);
/* `site` says the severity. What can not be sent is counted as dropped. `stderr_prefix`: NULL, or
 * the line goes to standard error, too. */
void rw_lg_direct_send(const struct rollway_site *site, const struct rollway_logger *logger,
                       int level, const char *stderr_prefix, const char *format, va_list args)
    ROLLWAY_PRINTF_(5, 0);
