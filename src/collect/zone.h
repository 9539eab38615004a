/* Whether a log's timestamps without a zone are in the host's zone or in UTC. The newest line of a
 * file is about as old as the file's last modification, so the two can be compared. Pure. */
#pragma once

#include "ingest/batches.h"

enum rw_collect_zone {
    RW_COLLECT_ZONE_UNKNOWN, /* the file may have been copied or touched since */
    RW_COLLECT_ZONE_OTHER,   /* probably neither, but too uncertain to change a timestamp */
    RW_COLLECT_ZONE_HOST,
    RW_COLLECT_ZONE_UTC
};

/* The newest timestamp without a zone in these lines, read as UTC. 0: there is none. */
int64_t rw_collect_newest_clock_s(const struct rw_ingest *in, struct rw_str lines,
                                  int64_t modified_s);
/* `host_offset_s` is the host's offset from UTC at the time of the modification. */
enum rw_collect_zone rw_collect_judge_zone(int64_t clock_s, int64_t modified_s,
                                           int64_t host_offset_s);
