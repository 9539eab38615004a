/* Fields of the line that a message is, or has in it. Pure. */
#pragma once

#include "line/record.h"

/* Adds them behind the fields of r, as r->inner: those of logfmt, of an access log, or of a JSON
 * object and the pairs in the sentence around it. RW_E_NOMEM. */
int rw_line_look_inside(struct rw_str message, struct rw_line_record *r);
/*
 * After rw_line_record_look(): the fields that a wrapped line would also have without its wrapper,
 * which are its syslog header and those in its own message. They follow the inner ones and are not
 * counted in r, so they never override a field, time or level that was found without them.
 * RW_E_NOMEM.
 */
RW_MUST int rw_line_look_deeper(struct rw_line_record *r, size_t *ret_n);
/* Where the first JSON object in a sentence begins; NULL: it has none. */
const char *rw_line_find_object(struct rw_str text);
/* The text itself if it has none, or if there is no memory. */
struct rw_str rw_line_without_colours(struct rw_str text, struct rw_arena *arena);
