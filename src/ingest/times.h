/* Which time a line is stored under. A result of 0 means: that of its arrival. */
#pragma once

#include "ingest/batches.h"

/* Unix nanoseconds of a time that has a year. Without a zone it is UTC. */
int64_t rw_ingest_time_ns(struct rw_str text);
/* The same of a number that should be nanoseconds: seconds or milliseconds are a common slip. */
int64_t rw_ingest_unix_ns(int64_t number);

/* The line's timestamp in seconds as if it were UTC; 0 if it has none, or one with a zone. An
 * ambiguous date is the one nearer to `near_s`. */
int64_t rw_ingest_zoneless_clock_s(const struct rw_ingest *in, struct rw_str line, int64_t near_s);

/* Of JSON that begins with its time, as most does, and opens like in->plain_opening. 0: ask
 * rw_ingest_times_of(). */
int64_t rw_ingest_leading_time(struct rw_ingest *in, struct rw_str document, uint64_t *ret_opening);

struct rw_ingest_times {
    bool has_time;    /* the line has one; if it can not be used, in->why_untimed says why */
    int64_t outer_ns; /* the first one that is found, which may be a wrapper's */
    int64_t inner_ns; /* that of a wrapped line, if it wins; else 0 */
};

/* Of the line that is parsed into in->fields and unwrapped into w. */
struct rw_ingest_times rw_ingest_times_of(struct rw_ingest *in, struct rw_str line,
                                          const struct rw_line_wrapping *w);
/* For a line that a protocol carries beside the time at which it was read: the line's own time if
 * that has a zone, and else `read_ns`. */
int64_t rw_ingest_stated_time(struct rw_ingest *in, struct rw_str line, int64_t read_ns);
/* The same for the pairs that Telegraf sends as a line of Loki. */
int64_t rw_ingest_telegraf_time(struct rw_ingest *in, struct rw_str pairs, int64_t read_ns);
