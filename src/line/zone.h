/* Time zones: fixed offsets, and those of the zone database (RFC 8536). Pure. */
#pragma once

#include "base/buf.h"
#include "base/code.h"

/* Where the database's files come from. read() appends the one of that name, and may block. */
struct rw_zone_files {
    int (*read)(const void *arg, const char *name, struct rw_buf *out);
    const void *arg;
};

enum { RW_ZONE_NAME = 64 };

/* All zero is UTC. */
struct rw_zone {
    struct rw_buf file;
    const uint8_t *times, *kinds_at_times, *kinds; /* of the changes that the file lists */
    uint32_t n_times;
    int32_t offset_s, summer_offset_s; /* after the last of them */
    struct rw_zone_change {
        int month, week, weekday; /* month 0: there is no summer time */
        int32_t clock_s;
    } to_summer, to_winter;
};

/* "Europe/Berlin", "UTC" or "+02:00". RW_E_INVAL with words; deinit also then. */
RW_MUST int rw_zone_init(struct rw_zone *z, struct rw_str name, struct rw_zone_files files,
                         struct rw_err *ret_err);
void rw_zone_deinit(struct rw_zone *z);
int32_t rw_zone_offset_s(const struct rw_zone *z, int64_t unix_s);
/* When the zone's clocks showed this. Of an hour that they show twice, the first counts. */
int64_t rw_zone_unix_s(const struct rw_zone *z, int64_t clock_s);
