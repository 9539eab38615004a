/* See datetime.h. */
#include "base/datetime.h"

#include <stdio.h>
#include "base/calendar.h"

#define DAY_MS INT64_C(86400000)

/* The character `before`, unless it is 0, and exactly n digits. Returns their end. */
static inline char *put_digits(char *p, char before, int v, int n)
{
    if (before)
        *p++ = before;
    for (int i = n; i-- > 0; v /= 10)
        p[i] = (char)('0' + v % 10);
    return p + n;
}

const char *rw_time_format(char buf[RW_TIME_SIZE], int64_t ms)
{
    int64_t days = ms / DAY_MS, rest = ms % DAY_MS;
    if (rest < 0) {
        rest += DAY_MS;
        days--;
    }
    const struct rw_date d = rw_date_of(days);
    const int t = (int)rest;
    /* A search formats the time of every row, and printf would take longer than finding it. */
    char *p = d.year >= 0 && d.year <= 9999
                  ? put_digits(buf, 0, d.year, 4)
                  : buf + snprintf(buf, RW_TIME_SIZE, d.year > 0 ? "+%d" : "%04d", d.year);
    p = put_digits(p, '-', d.month, 2);
    p = put_digits(p, '-', d.day, 2);
    p = put_digits(p, 'T', t / 3600000, 2);
    p = put_digits(p, ':', t / 60000 % 60, 2);
    p = put_digits(p, ':', t / 1000 % 60, 2);
    p = put_digits(p, '.', t % 1000, 3);
    p[0] = 'Z';
    p[1] = 0;
    return buf;
}

/* Takes exactly n digits. */
static bool digits(struct rw_str *s, int n, int *ret)
{
    int v = 0;
    if (s->n < n)
        return false;
    for (int i = 0; i < n; i++) {
        if (s->p[i] < '0' || s->p[i] > '9')
            return false;
        v = v * 10 + (s->p[i] - '0');
    }
    s->p += n;
    s->n -= n;
    *ret = v;
    return true;
}

static bool skip_char(struct rw_str *s, char c)
{
    if (s->n < 1 || *s->p != c)
        return false;
    s->p++;
    s->n--;
    return true;
}

/* ":SS" and ".fff", both optional. */
static bool parse_seconds(struct rw_str *s, int *ret_ms)
{
    int second = 0, ms = 0, scale = 100;
    if (skip_char(s, ':')) {
        if (!digits(s, 2, &second) || second > 59)
            return false;
        if (skip_char(s, '.')) {
            int digit;
            if (!digits(s, 1, &digit))
                return false;
            do {
                ms += digit * scale;
                scale /= 10;
            } while (digits(s, 1, &digit));
        }
    }
    *ret_ms = second * 1000 + ms;
    return true;
}

/* Nothing, "Z" or "+hh:mm". */
static bool parse_zone(struct rw_str *s, int64_t *ret_offset_ms)
{
    int hour, minute = 0, sign;
    *ret_offset_ms = 0;
    if (s->n == 0 || skip_char(s, 'Z'))
        return s->n == 0;
    sign = skip_char(s, '-') ? -1 : skip_char(s, '+') ? 1 : 0;
    if (!sign || !digits(s, 2, &hour))
        return false;
    if (s->n > 0 && (skip_char(s, ':'), !digits(s, 2, &minute)))
        return false;
    *ret_offset_ms = sign * (hour * INT64_C(3600000) + minute * INT64_C(60000));
    return s->n == 0 && hour < 24 && minute < 60;
}

bool rw_time_parse(struct rw_str s, int64_t *ret_ms)
{
    int year, month, day, hour = 0, minute = 0, ms = 0;
    int64_t zone = 0;
    if (!digits(&s, 4, &year) || !skip_char(&s, '-') || !digits(&s, 2, &month) ||
        !skip_char(&s, '-') || !digits(&s, 2, &day) || month < 1 || month > 12 || day < 1 ||
        day > rw_days_in_month(year, month))
        return false;
    if (s.n > 0) {
        if ((!skip_char(&s, 'T') && !skip_char(&s, ' ')) || !digits(&s, 2, &hour) ||
            !skip_char(&s, ':') || !digits(&s, 2, &minute) || hour > 23 || minute > 59 ||
            !parse_seconds(&s, &ms) || !parse_zone(&s, &zone))
            return false;
    }
    *ret_ms = rw_days_of(year, month, day) * DAY_MS + hour * INT64_C(3600000) +
              minute * INT64_C(60000) + ms - zone;
    return true;
}

bool rw_time_parse_ns(struct rw_str text, int64_t *ret_ns)
{
    int64_t ms, fraction = 0, unit = 100000000;
    if (!rw_time_parse(text, &ms) || ms <= INT64_MIN / 1000000 || ms >= INT64_MAX / 1000000)
        return false;
    const char *p = memchr(text.p, '.', (size_t)text.n);
    for (; p && ++p < text.p + text.n && *p >= '0' && *p <= '9'; unit /= 10)
        fraction += (*p - '0') * unit;
    *ret_ns = ms * 1000000 + fraction % 1000000;
    return true;
}
