/* What the first words of a line of text say: its time and its level. Pure. */
#pragma once

#include "line/time.h"

/* The time before which no prose stands, so not that of "expires 2026-11-23 06:32:30". With a
 * `format` (time.h), the first that fits it. */
bool rw_line_head_time(struct rw_str text, const char *format, struct rw_line_time *ret_time);
/* The first word that is written like a level: ERROR, [warn], "info:", the E of E0102. Null: there
 * is none. */
struct rw_str rw_line_head_level(struct rw_str text);
/* The same where a logger has put it, and not a sentence such as "cannot open debug: no file". */
struct rw_str rw_line_head_stated_level(struct rw_str text);
/* It has a word that no logger puts before a message. */
bool rw_line_head_is_prose(struct rw_str text);
/* False: the text has no time in any of the usual forms, wherever one looks. It costs little. */
bool rw_line_may_have_time(struct rw_str text);
