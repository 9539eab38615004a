/* See zone.h. */
#include "collect/zone.h"

#include <stdlib.h>
#include "base/order.h"
#include "ingest/formats.h"
#include "ingest/times.h"

enum { TOLERANCE_S = 60, ZONE_STEP_S = 1800, OFFSET_MAX_S = 14 * 3600 };

int64_t rw_collect_newest_clock_s(const struct rw_ingest *in, struct rw_str lines,
                                  int64_t modified_s)
{
    int64_t newest_s = 0;
    for (struct rw_str line; rw_ingest_take_line(&lines, &line);)
        newest_s = rw_max(newest_s, rw_ingest_zoneless_clock_s(in, line, modified_s));
    return newest_s;
}

enum rw_collect_zone rw_collect_judge_zone(int64_t clock_s, int64_t modified_s,
                                           int64_t host_offset_s)
{
    const int64_t offset_s = clock_s - modified_s;
    if (!clock_s || llabs(offset_s) > OFFSET_MAX_S + TOLERANCE_S)
        return RW_COLLECT_ZONE_UNKNOWN;
    if (llabs(offset_s - host_offset_s) <= TOLERANCE_S)
        return RW_COLLECT_ZONE_HOST;
    if (llabs(offset_s) <= TOLERANCE_S)
        return RW_COLLECT_ZONE_UTC;
    const bool is_after_modification = offset_s > host_offset_s + ZONE_STEP_S;
    const bool is_whole_step = (llabs(offset_s) + TOLERANCE_S) % ZONE_STEP_S <= 2L * TOLERANCE_S;
    const bool is_nearly_utc = host_offset_s != 0 && llabs(offset_s) < ZONE_STEP_S;
    return is_after_modification || is_nearly_utc || is_whole_step ? RW_COLLECT_ZONE_OTHER
                                                                   : RW_COLLECT_ZONE_UNKNOWN;
}
