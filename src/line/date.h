/* Times as log lines have them, in one form that can be compared. Pure. */
#pragma once

#include <stdbool.h>
#include "base/slice.h"

enum { RW_LINE_DATE = 48 };

/* In `form`, '9' stands for any digit and '_' for any byte. */
bool rw_line_has_form_at(struct rw_str text, int32_t at, const char *form);

/*
 * "2026-11-23T06:32:30.123Z" of a time in that form (with a blank for the T, slashes, a comma), of
 * one as web servers write them (23/Nov/2026:06:32:30 +0000) or syslog daemons (Nov 23 06:32:30:
 * its year is 0000), or of a number: seconds since 1970, milli-, micro- or nanoseconds, by its
 * size. A part of a date stays one: "2026-11". False: it is none.
 */
bool rw_line_date(struct rw_str text, char ret[RW_LINE_DATE]);
/* The same of "Sun Dec 04 04:47:44 2005" and "Sun, 04 Dec 2005 04:47:44 GMT". */
bool rw_line_date_with_weekday(struct rw_str text, char ret[RW_LINE_DATE]);
/* The same of the time with a year that begins a line of text, or that of an access log. */
bool rw_line_date_of_line(struct rw_str line, char ret[RW_LINE_DATE]);

bool rw_line_date_has_zone(const char *date);
/* "2026-11" is the first moment of that month, "2026-11-01T00:00:00.000000000": in this form dates
 * can be compared as text. Without a zone. */
void rw_line_date_complete(char date[RW_LINE_DATE]);
