/* The words for records that the bucket lacks. An operator gives up or skips just what they name.
 */
#include "broker/cold/tier_private.h"

#include <inttypes.h>
#include "broker/partition/troubles.h"

enum { NAMED_MAX = 3 };

int64_t rw_tier_tell_gaps(const struct rw_partition *p, const struct rw_cold_listing *l,
                          const struct rw_cold_surveyor *s)
{
    struct rw_buf text = {0};
    int64_t from, to = s->start;
    size_t n = 0;
    for (; rw_cold_next_gap(l, s, to, &from, &to); n++)
        if (n < NAMED_MAX)
            rw_buf_printf(&text, "%sfrom %" PRId64 " to below %" PRId64, n ? " and " : "", from,
                          to);
    if (n > NAMED_MAX)
        rw_buf_printf(&text, " and in %zu more gaps below %" PRId64, n - NAMED_MAX, to);
    if (n > 0)
        rw_partition_trouble_begin(p, RW_TROUBLE_COLD_MISSING,
                                   "objects with offsets %s are missing or damaged",
                                   rw_buf_cstr(&text));
    rw_buf_deinit(&text);
    return n > 0 ? to : 0;
}
