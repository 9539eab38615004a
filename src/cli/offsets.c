/* The language of -o. A time may hold colons itself: a range of times is cut where both halves are
 * times. */
#include "cli/offsets.h"

#include <string.h>
#include <strings.h>
#include "base/typed_time.h"
#include "base/units.h"

int64_t rw_offset_add(int64_t offset, int64_t n)
{
    return n > INT64_MAX - offset ? INT64_MAX : offset + n;
}

int64_t rw_offset_within(int64_t offset, int64_t start, int64_t end)
{
    return offset < start ? start : offset > end ? end : offset;
}

int64_t rw_offset_at(struct rw_offset_point point, int64_t start, int64_t end)
{
    switch (point.kind) {
    case RW_POINT_START:
        return start;
    case RW_POINT_END:
        return end;
    case RW_POINT_EXACT:
        return point.value;
    case RW_POINT_FROM_START:
        return rw_offset_add(start, point.value);
    case RW_POINT_FROM_END:
        return rw_offset_within(end - point.value, start, end);
    case RW_POINT_NONE:
    case RW_POINT_TIME:
        break;
    }
    return INT64_MAX;
}

/* What may be months is refused, because a trim would delete too much. */
static bool read_time(const char *text, size_t n, int64_t now_ms, int64_t *ret_ms)
{
    enum { HOUR_MS = 3600000 };
    struct rw_typed_point t;
    if (rw_typed_point((struct rw_str){text, (int32_t)n}, RW_POINT_OF_OPTION, now_ms, &t) !=
        RW_TYPED_CLEAR)
        return false;
    if (t.length_ms == HOUR_MS && text[n] == ':' && text[n + 1] &&
        strlen(text + n) <= strlen(":99"))
        return false;              /* 2026-01-31T10:99 is a slip, not a range that ends in 1970 */
    *ret_ms = t.ms < 0 ? 0 : t.ms; /* to a broker, negative times mean "latest" and the like */
    return true;
}

static bool times(const char *text, int64_t now_ms, struct rw_offset_range *r)
{
    size_t n = strlen(text);
    int64_t t;
    if (text[0] == ':') {
        r->from.kind = RW_POINT_START;
        r->to.kind = RW_POINT_TIME;
        return read_time(text + 1, n - 1, now_ms, &r->to.value);
    }
    r->from.kind = RW_POINT_TIME;
    if (n && text[n - 1] == ':')
        n--;
    if (read_time(text, n, now_ms, &r->from.value))
        return true;
    if (n >= 4 && n <= 5 && text[n - 3] == ':' && strspn(text, "0123456789:") == n)
        return false; /* 10:30 is meant as a time of day, not as two seconds in 1970 */
    for (const char *colon = strchr(text, ':'); colon; colon = strchr(colon + 1, ':')) {
        if (read_time(text, (size_t)(colon - text), now_ms, &t) &&
            read_time(colon + 1, strlen(colon + 1), now_ms, &r->to.value)) {
            r->from.value = t;
            r->to.kind = RW_POINT_TIME;
            return true;
        }
    }
    return false;
}

/* One side of "n:m". */
static bool point(const char *text, struct rw_offset_point *p)
{
    if (strcasecmp(text, "start") == 0 || strcasecmp(text, "beginning") == 0 ||
        strcasecmp(text, "earliest") == 0) {
        p->kind = RW_POINT_START;
        return true;
    }
    if (strcasecmp(text, "end") == 0 || strcasecmp(text, "latest") == 0) {
        p->kind = RW_POINT_END;
        return true;
    }
    if (!rw_units_parse_int(rw_str(text), &p->value) || p->value == INT64_MIN)
        return false;
    p->kind = text[0] == '+'   ? RW_POINT_FROM_START
              : text[0] == '-' ? RW_POINT_FROM_END
                               : RW_POINT_EXACT;
    if (p->value == INT64_MIN)
        return false; /* has no opposite */
    if (p->value < 0)
        p->value = -p->value;
    return true;
}

bool rw_parse_offsets(const char *text, int64_t now_ms, struct rw_offset_range *ret_range)
{
    struct rw_offset_range r = {{RW_POINT_NONE, 0}, {RW_POINT_NONE, 0}};
    char half[64];
    bool ok = false;
    size_t n = strlen(text);
    const char *colon = strchr(text, ':');
    if (text[0] == '@') {
        ok = times(text + 1, now_ms, &r);
    } else if (strncmp(text, "s@", 2) == 0) {
        r.from.kind = RW_POINT_TIME;
        ok = read_time(text + 2, n - 2, now_ms, &r.from.value);
    } else if (strncmp(text, "e@", 2) == 0) {
        r.from.kind = RW_POINT_START;
        r.to.kind = RW_POINT_TIME;
        ok = read_time(text + 2, n - 2, now_ms, &r.to.value);
    } else if (!colon) {
        ok = point(text, &r.from);
    } else if ((size_t)(colon - text) < sizeof(half)) {
        memcpy(half, text, (size_t)(colon - text));
        half[colon - text] = 0;
        r.from.kind = RW_POINT_START;
        ok = (half[0] == 0 || point(half, &r.from)) && (colon[1] == 0 || point(colon + 1, &r.to)) &&
             n > 1;
    }
    if (ok)
        *ret_range = r;
    return ok;
}
