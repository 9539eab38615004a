/*
 * What a program has written, inside what a container's runtime, the journal, a syslog daemon or a
 * shipper has put around it. All who read lines keep to one order: unwrap, join by stream
 * (pieces.h, entry.h), then read the line. Pure.
 */
#pragma once

#include "line/prefix.h"
#include "line/record.h"

struct rw_line_wrapping {
    struct rw_str text;    /* the program's line, without its end; null: nothing is around it */
    struct rw_str message; /* the value that it is a part of ... */
    struct rw_str member;  /* ... and its name in a line of JSON; else null */
    struct rw_line_prefix prefix;
};

struct rw_line_wrapping rw_line_unwrap(struct rw_line_record *r);
/* JSON with members that a runtime or shipper adds, whether or not the rest is the program's. */
bool rw_line_is_shipped(const struct rw_line_record *r);
/* JSON with a level of its own and a sentence as its "log", which no shipper has marked. */
bool rw_line_may_be_programs_own(const struct rw_line_record *r, const struct rw_line_wrapping *w);
bool rw_line_is_of_journal(const struct rw_line_wrapping *w);
/* "stdout" or "stderr", if a container's runtime names it; else null. */
struct rw_str rw_line_output(const struct rw_line_record *r, const struct rw_line_wrapping *w);

/* The members of JSON that may hold a wrapped line. A null name ends the list. */
extern const struct rw_line_holder {
    struct rw_str name;
    bool needs_shipper; /* programs use the name too */
} rw_line_holders[];
/* False: this JSON is no wrapper. It costs less than parsing it. */
bool rw_line_may_hold_line(struct rw_str json);

/* Equal for the lines of one output of one container, file or process. 0: the line does not say. */
uint64_t rw_line_stream(const struct rw_line_record *r, const struct rw_line_wrapping *w);
/* A field of this name tells streams apart. */
bool rw_line_names_stream(struct rw_str name);
/* A stream is the sum of these, in any order. */
uint64_t rw_line_stream_part(struct rw_str name, struct rw_str value);

/* The array in `"MESSAGE":[27,91,...]`, as the journal writes a message that has colours or is not
 * UTF-8. Null: the line has none. */
struct rw_str rw_line_journal_bytes(struct rw_str line);
