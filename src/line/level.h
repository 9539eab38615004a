/* Recognizes log levels by their names and numbers. Pure. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include "base/slice.h"

/* From trace (0) to fatal (8), by the names that loggers, syslog and their users have for them; -1:
 * it is none. */
int rw_line_level(struct rw_str text);
/* The same for what a field of that name holds, which may be a number: 30, 3, 9, depending on who
 * counts. */
int rw_line_level_in(struct rw_str field, struct rw_str text);

enum { RW_LINE_STEPS_MAX = 20 };

/* Which numbers stand for which ranks. A step lasts up to the next one. */
struct rw_line_scale {
    size_t n;
    struct rw_line_step {
        int from, rank;
    } steps[RW_LINE_STEPS_MAX];
};

#define RW_LINE_SCALE_WORDS                                                                        \
    "syslog, nextcloud, dotnet, otel, python, pino, or up to 20 rising steps such as "             \
    "0:debug,1:info,2:warn"

/* NULL: no scale has this name. */
const struct rw_line_scale *rw_line_scale_named(struct rw_str name);
/* Reads RW_LINE_SCALE_WORDS. An empty text is a scale without steps. False: it is malformed. */
bool rw_line_scale_read(struct rw_str text, struct rw_line_scale *ret_scale);
/* As rw_line_level(), for a name or for a number on that scale. */
int rw_line_level_on(const struct rw_line_scale *scale, struct rw_str text);

/* The usual name of a rank; NULL for -1. */
const char *rw_line_level_name(int rank);
