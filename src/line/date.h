/* Times and parts of dates in one form that can be compared as text. Pure. */
#pragma once

#include <stdbool.h>
#include "base/slice.h"

enum { RW_LINE_DATE = 48 };

/* In `form`, '9' stands for any digit and '_' for any byte. */
bool rw_line_has_form_at(struct rw_str text, int32_t at, const char *form);

/* "2026-11-23T06:32:30.123+01:00" of any time that time.h reads; an unknown year is 0000. A part
 * of a date stays one: "2026-11". False: it is none, or the order of day and month is unclear. */
bool rw_line_date(struct rw_str text, char ret[RW_LINE_DATE]);
bool rw_line_date_has_zone(const char *date);
/* "2026-11" is the first moment of that month, "2026-11-01T00:00:00.000000000". Without a zone. */
void rw_line_date_complete(char date[RW_LINE_DATE]);
