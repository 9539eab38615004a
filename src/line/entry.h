/* Entries of several lines: a stack trace or an SQL statement belongs to the line before. Pure. */
#pragma once

#include "line/record.h"

/* What is known of the entry that is being read. All zero: there is none. */
struct rw_line_entry {
    bool is_open;
    bool takes_any_text; /* its first line had a time, or a trace has begun */
    struct rw_str level; /* a name that lasts; null: it has none */
};

enum rw_line_place {
    RW_LINE_BEGINS,
    RW_LINE_BEGINS_CRASH, /* its level is the entry's, though it does not say so */
    RW_LINE_GOES_ON
};

/* Takes the next line, which is parsed into r. */
enum rw_line_place rw_line_entry_next(struct rw_line_entry *e, struct rw_line_record *r,
                                      bool has_time);
/* Gives a line that goes on with the entry its level and this time, as inner fields. */
RW_MUST int rw_line_entry_lend(const struct rw_line_entry *e, struct rw_str time,
                               struct rw_line_record *r);
