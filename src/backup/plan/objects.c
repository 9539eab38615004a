/* See objects.h. */
#include "backup/plan/objects.h"

#include <inttypes.h>
#include <stdio.h>
#include "base/order.h"
#include "cold/survey.h"

enum { STARTS_BYTES_MAX = 32767 }; /* of any setting's value */

struct rw_str rw_objects_sources(const struct rw_saved_topic *t, struct rw_arena *arena)
{
    const struct rw_str earlier = rw_known_own(t->settings, RW_SOURCE_KEY);
    char id[RW_UUID_TEXT_SIZE];
    rw_uuid_format(t->id, id);
    return earlier.n > 0 ? rw_str(rw_arena_printf(arena, "%.*s,%s", earlier.n, earlier.p, id))
                         : rw_arena_str(arena, id);
}

/* No object tells where such a partition was, so its start must be in the setting. */
static bool was_emptied(const struct rw_saved_partition *p)
{
    return p->start > 0 && p->start >= p->end;
}

static int digits_of(int64_t start)
{
    return snprintf(NULL, 0, "%" PRId64, start);
}

/* The bytes of the setting that those leave over, with a 0 for each other partition before them. */
static int64_t spare_bytes(const struct rw_saved_topic *t)
{
    int64_t left = STARTS_BYTES_MAX + 1, spare = left;
    for (int32_t i = 0; i < t->n_partitions; i++) {
        const bool counts = was_emptied(&t->partitions[i]);
        left -= 1 + digits_of(counts ? t->partitions[i].start : 0);
        spare = counts ? left : spare;
    }
    return spare;
}

bool rw_objects_starts_fit(const struct rw_saved_topic *t)
{
    return spare_bytes(t) >= 0;
}

struct rw_str rw_objects_starts(const struct rw_saved_topic *t, const int64_t *ends,
                                struct rw_arena *arena)
{
    struct rw_buf text = {0};
    size_t needed = 0;
    int64_t spare = spare_bytes(t);
    for (int32_t i = 0; i < t->n_partitions + (ends != NULL); i++) {
        const bool is_added = i == t->n_partitions, is_empty = ends && (is_added || ends[i] == 0);
        int64_t start = is_empty ? RW_COLD_NO_SOURCE : rw_max(t->partitions[i].start, 0);
        if (!is_added && !was_emptied(&t->partitions[i])) {
            start = digits_of(start) - 1 <= spare ? start : 0;
            spare -= digits_of(start) - 1;
        }
        rw_buf_printf(&text, "%s%" PRId64, i ? "," : "", start);
        /* A mark at the end holds for all partitions behind it. */
        if ((ends ? !is_empty || is_added : start > 0) && text.n <= STARTS_BYTES_MAX)
            needed = text.n;
    }
    const char *starts = rw_arena_printf(arena, "%.*s", (int)needed, rw_buf_cstr(&text));
    rw_buf_deinit(&text);
    return rw_str(starts);
}
