/* Points in time, as people type them. */
#include "cli/time_parse.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include "base/datetime.h"
#include "base/units.h"

/* RFC 3339 also allows lower case and a leap second. Changes the text. */
static bool parse_date(char *text, size_t n, int64_t *ret_ms)
{
    enum { SECONDS_AT = sizeof("2026-01-31T23:59") - 1 };
    for (size_t i = 0; i < n; i++)
        text[i] = (char)toupper((unsigned char)text[i]);
    const bool leaps = n > SECONDS_AT && strncmp(text + SECONDS_AT, ":60", 3) == 0;
    if (leaps)
        memcpy(text + SECONDS_AT, ":59", 3);
    if (!rw_time_parse(rw_str(text), ret_ms))
        return false;
    *ret_ms += leaps ? 1000 : 0;
    return true;
}

bool rw_parse_time(const char *text, size_t n, int64_t now_ms, int64_t *ret_ms)
{
    char copy[64];
    int64_t ms;
    if (n == 0 || n >= sizeof(copy))
        return false;
    memcpy(copy, text, n);
    copy[n] = 0;
    if (strcmp(copy, "now") == 0) {
        ms = now_ms;
    } else if (copy[0] == '-' && rw_units_parse_ms(rw_str(copy), &ms)) {
        if (rw_units_may_mean_months(rw_str(copy + 1))) /* a trim would delete too much */
            return false;
        ms += now_ms;
    } else if (strspn(copy, "0123456789") == n && rw_units_parse_int(rw_str(copy), &ms)) {
        const bool may_be_date = n == 8 && strncmp(copy, "20", 2) == 0; /* 20260131 */
        if (may_be_date || n == 12 || n > 13)
            return false;
        ms *= n == 13 ? 1 : 1000;
    } else if (!parse_date(copy, n, &ms)) {
        return false;
    }
    *ret_ms = ms < 0 ? 0 : ms; /* to a broker, negative times mean "latest" and the like */
    return true;
}

const char *rw_format_time(int64_t ms, char buf[RW_TIME_TEXT])
{
    struct tm tm;
    time_t s = (time_t)(ms >= 0 ? ms / 1000 : (ms - 999) / 1000);
    if (!gmtime_r(&s, &tm) || tm.tm_year > 8099) {
        snprintf(buf, RW_TIME_TEXT, "%" PRId64, ms);
        return buf;
    }
    size_t n = strftime(buf, RW_TIME_TEXT, "%Y-%m-%dT%H:%M:%S", &tm);
    snprintf(buf + n, RW_TIME_TEXT - n, ".%03dZ", (int)(ms - (int64_t)s * 1000));
    return buf;
}
