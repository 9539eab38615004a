/* Fields of the line that a message is, or has in it. Pure. */
#pragma once

#include "line/record.h"

/* Adds them behind the fields of r, as r->inner: those of logfmt, of an access log, or of a JSON
 * object and the pairs in the sentence around it. RW_E_NOMEM. */
int rw_line_look_inside(struct rw_str message, struct rw_line_record *r);
/* Where the first JSON object in a sentence begins; NULL: it has none. */
const char *rw_line_find_object(struct rw_str text);
/* The text itself if it has none, or if there is no memory. */
struct rw_str rw_line_without_colours(struct rw_str text, struct rw_arena *arena);
