/* What the syslog sink shares with openlog() of compat.c. */
#pragma once

/* A logger named "openlog:FACILITY:TAG" gives its records that facility and tag; an empty one is
 * the appender's. As part of the record they also hold when another process writes it. */
#define RW_LG_OPENLOG "openlog:"

enum { RW_LG_FACILITIES = 24 };
extern const char *const rw_lg_facility_names[RW_LG_FACILITIES];
