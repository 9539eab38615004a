/* Dates of other programs into the form of ISO 8601. */
#include "line/date.h"

#include <stdio.h>
#include <stdlib.h>
#include "base/datetime.h"
#include "line/text.h"
#include "line/time.h"

bool rw_line_has_form_at(struct rw_str text, int32_t at, const char *form)
{
    for (; *form && at < text.n; form++, at++)
        if (*form == '9' ? text.p[at] < '0' || text.p[at] > '9'
                         : *form != '_' && text.p[at] != *form)
            return false;
    return !*form;
}

static void write_date(const struct rw_line_time *t, char ret[RW_LINE_DATE])
{
    const unsigned minutes = (unsigned)abs(t->offset_s) / 60;
    int n = snprintf(ret, RW_LINE_DATE, "%04d-%02d-%02dT%02d:%02d:%02d.%09d", t->year, t->month,
                     t->day, t->hour, t->minute, t->second, t->ns);
    while (ret[n - 1] == '0')
        n--;
    n -= ret[n - 1] == '.';
    ret[n] = 0;
    if (t->zone == RW_LINE_OFFSET && minutes == 0)
        memcpy(ret + n, "Z", 2);
    else if (t->zone == RW_LINE_OFFSET)
        snprintf(ret + n, (size_t)(RW_LINE_DATE - n), "%c%02u:%02u", t->offset_s < 0 ? '-' : '+',
                 minutes / 60, minutes % 60);
}

/* 2026, 2026-11 or 2026/11/23. */
static bool write_part(struct rw_str text, char ret[RW_LINE_DATE])
{
    if (!rw_line_has_form_at(text, 0, "9999") || (text.n > 4 && !rw_text_is_among(text.p[4], "-/")))
        return false;
    snprintf(ret, RW_LINE_DATE, "%.*s", text.n, text.p);
    for (int i = 0; i <= 10 && ret[i]; i++)
        ret[i] = (char)(i == 10 ? 'T' : ret[i] == '/' ? '-' : ret[i]);
    return true;
}

bool rw_line_date(struct rw_str text, char ret[RW_LINE_DATE])
{
    struct rw_line_time t;
    if (!rw_line_time_of_value(text, NULL, &t))
        return write_part(text, ret);
    if (t.unix_ns)
        rw_time_format(ret, t.unix_ns / 1000000);
    else
        write_date(&t, ret);
    return t.order != RW_LINE_UNCLEAR_ORDER;
}

bool rw_line_date_has_zone(const char *date)
{
    return strlen(date) > 16 && date[16 + strcspn(date + 16, "Z+-")];
}

void rw_line_date_complete(char date[RW_LINE_DATE])
{
    static const char first[] = "0000-01-01T00:00:00.000000000";
    size_t n = strnlen(date, sizeof(first) - 1);
    for (size_t i = 10; i < n; i++)
        if (!strchr("T:.0123456789", date[i]))
            n = i;
    memcpy(date + n, first + n, sizeof(first) - n);
}
