/* Entries of several lines: a stack trace or an SQL statement belongs to the line before it in its
 * stream. Pure. */
#pragma once

#include "line/wrapper.h"

/* What is known of the entry that is being read. All zero: there is none. */
struct rw_line_entry {
    bool is_open;
    bool takes_any_text; /* its first line had a time, or a trace has begun */
    bool has_wrappers_time;
    bool awaits_rest; /* the last line was a piece */
    bool has_paused;  /* before the line that comes next */
    enum { RW_LINE_NO_QUERY, RW_LINE_QUERY_TIME, RW_LINE_IN_QUERY } query; /* of MySQL's slow log */
    struct rw_str level; /* a name that lasts; null: it has none */
    int64_t last_ms;
    /* For the caller; they are kept from entry to entry. */
    int64_t time_ns;
    bool is_time_inner; /* the program wrote it, and not a wrapper */
};

enum { RW_LINE_STREAMS_MAX = 128 };

/* The entries of streams whose lines are mixed. All zero: there are none. */
struct rw_line_entries {
    size_t made, last;
    uint64_t streams[RW_LINE_STREAMS_MAX];
    struct rw_line_entry at[RW_LINE_STREAMS_MAX]; /* the first is of the stream 0 */
};

/* By rw_line_stream(). Text that names no stream is of the one before, as in `journalctl`'s output.
 * Of more streams than there is room for, the oldest is forgotten. */
struct rw_line_entry *rw_line_entry_of(struct rw_line_entries *all, uint64_t stream, bool is_text);

enum rw_line_place {
    RW_LINE_BEGINS,
    RW_LINE_BEGINS_CRASH, /* its level is the entry's, though it does not say so */
    RW_LINE_GOES_ON
};

/* When the next line was written, if that is known: after a pause, a wrapped line goes on with the
 * entry only if it looks like a part of one. */
void rw_line_entry_tell_time(struct rw_line_entry *e, int64_t ms);
/* Takes the next line, which is parsed into r and unwrapped into w. */
enum rw_line_place rw_line_entry_next(struct rw_line_entry *e, struct rw_line_record *r,
                                      const struct rw_line_wrapping *w, bool has_time);
/* Gives a line that goes on with the entry its level and this time, as inner fields. */
RW_MUST int rw_line_entry_lend(const struct rw_line_entry *e, struct rw_str time,
                               struct rw_line_record *r);
