/*
 * Formatters: one record to one line, its '\n' included. Pure: no allocation, no clock; what they
 * remember (the last second's text) lies in the formatter.
 */
#pragma once

#include "base/code.h"
#include "logger/format/view.h"

enum rw_lg_format_kind { RW_LG_LOGFMT, RW_LG_JSON, RW_LG_PATTERN, RW_LG_CUSTOM };

enum {
    RW_LG_PATTERN_PARTS = 32,
    RW_LG_END = 'e', /* a line end, unless there is one already */
    /* Forms of a date: that of our own; with %H, with HH; and from here on those that have a
     * name. */
    RW_LG_OURS = 0,
    RW_LG_PERCENTS,
    RW_LG_LETTERS,
    RW_LG_NAMED
};

struct rw_lg_pattern_part {
    char what;    /* the letter of the conversion; 0: text */
    uint8_t form; /* of a date */
    bool local;   /* not in UTC */
    uint16_t at,
        /* text, or what stands in {}; of a logger, n is how many parts; of a message, 0: escaped */
        n;
    int16_t width; /* negative: left-justified */
    uint16_t most; /* characters at most; 0: no limit */
};

struct rw_lg_format {
    enum rw_lg_format_kind kind;
    bool colour;      /* levels in colour, for terminals (logfmt and pattern) */
    bool site;        /* file, line and function too (logfmt and JSON) */
    bool thread;      /* and the thread */
    bool keeps_lines; /* nobody has chosen it, so a finished line is written as it is */
    char text[256];   /* of a pattern */
    struct rw_lg_pattern_part parts[RW_LG_PATTERN_PARTS];
    unsigned n_parts;
    bool several; /* a record may take more than one line */
    struct rw_lg_second second;
    struct rw_os_zone zone;
    rollway_formatter custom;
    void *custom_arg;
};

/* sink/callback.c. A formatter of the program; false: there is none of this name. */
bool rw_lg_formatter_find(const char *name, struct rw_lg_format *ret_format);
/*
 * "logfmt", "json", or a pattern: text with
 *   %d time (ISO 8601, UTC, microseconds)   %D local time   %d{yyyy-MM-dd HH:mm:ss,SSS}
 *   %d{%H:%M:%S} %d{ISO8601}
 *   %p level (%P upper case)   %c logger (%c{1} its last part)   %m message (%m{raw} as it is, with
 *   its line ends)
 *   %k fields as logfmt, with a blank before each   %X{key} one field   %t thread   %i process
 *   %F file   %L line   %M function   %n newline   %% percent
 * with "%-20.30c" as in printf, and the names that log4j and logback have for them. A pattern
 * without %n gets one at its end, unless the message ends with one. RW_E_INVAL with words.
 */
RW_MUST int rw_lg_format_init(const char *text, struct rw_lg_format *ret_format,
                              struct rw_err *ret_err);
/* When o was too small, o->n says how much room is enough: exactly what it takes, or, of a pattern
 * that pads or cuts, more. */
void rw_lg_format_line(struct rw_lg_format *f, struct rw_lg_out *o, const struct rw_lg_view *v);

void rw_lg_format_logfmt(struct rw_lg_format *f, struct rw_lg_out *o, const struct rw_lg_view *v);
void rw_lg_format_json(struct rw_lg_format *f, struct rw_lg_out *o, const struct rw_lg_view *v);
void rw_lg_format_pattern(struct rw_lg_format *f, struct rw_lg_out *o, const struct rw_lg_view *v);
void rw_lg_format_logfmt_value(struct rw_lg_out *o, const struct rw_lg_value *v);
void rw_lg_format_json_value(struct rw_lg_out *o, const struct rw_lg_value *v);
/* One field, with a blank before it. */
void rw_lg_format_logfmt_field(struct rw_lg_out *o, const struct rw_lg_field *field);
/* pattern_parse.c. Splits f->text. */
RW_MUST int rw_lg_format_pattern_init(struct rw_lg_format *f, struct rw_err *ret_err);
/* The form of a date that is not our own. */
const char *rw_lg_pattern_form(const struct rw_lg_format *f, const struct rw_lg_pattern_part *part,
                               size_t *ret_n);

/* The field as the line shows it: thread, file, line and func are called thread_ and so on where
 * the line has its own. `ret_other` is room for that. */
const struct rw_lg_field *rw_lg_format_field(const struct rw_lg_format *f,
                                             const struct rw_lg_field *field,
                                             struct rw_lg_field *ret_other);

#define RW_LG_NO_COLOUR "\x1b[0m"
const char *rw_lg_level_colour(unsigned level);
/* In colour when the format wants it. */
void rw_lg_put_level(const struct rw_lg_format *f, struct rw_lg_out *o, unsigned level, bool upper);
