/* Dates of other programs into the form of ISO 8601. */
#include "line/date.h"

#include <stdlib.h>
#include "base/datetime.h"
#include "base/json_scan.h"

bool rw_line_has_form_at(struct rw_str text, int32_t at, const char *form)
{
    for (; *form && at < text.n; form++, at++)
        if (*form == '9' ? text.p[at] < '0' || text.p[at] > '9'
                         : *form != '_' && text.p[at] != *form)
            return false;
    return !*form;
}

static bool digits(struct rw_str text, int32_t from, int32_t n)
{
    if (text.n < from + n)
        return false;
    for (int32_t i = from; i < from + n; i++)
        if (text.p[i] < '0' || text.p[i] > '9')
            return false;
    return true;
}

/* "12:00:00 +0100", "12:00:00 +0100 CET", "12:00:00 UTC". Other names of zones are ambiguous. */
static void join_zone(char *date)
{
    char *blank = strchr(date, ' ');
    if (!blank)
        return;
    const char *zone = blank + 1;
    if (*zone == '+' || *zone == '-' || *zone == 'Z') {
        size_t n = strcspn(zone, " ");
        memmove(blank, zone, n);
        blank[n] = 0;
    } else if (!strcmp(zone, "UTC") || !strcmp(zone, "GMT")) {
        memcpy(blank, "Z", 2);
    }
}

/* 2026-11-23 06:32:30,123 and 2026/11/23 06:32:30 */
static void iso(struct rw_str text, char *ret)
{
    size_t n = text.n < RW_LINE_DATE - 2 ? (size_t)text.n : RW_LINE_DATE - 2;
    for (size_t i = 0; i < n; i++) {
        char c = text.p[i];
        ret[i] = i < 10 && c == '/' ? '-' : i == 10 ? 'T' : c == ',' ? '.' : c;
    }
    ret[n] = 0;
    join_zone(ret);
}

/* From 1 on; 0: it is none. */
static int month_of(const char *name)
{
    static const char names[] = "JanFebMarAprMayJunJulAugSepOctNovDec";
    for (int i = 0; i < 12; i++)
        if (memcmp(name, names + 3 * i, 3) == 0)
            return i + 1;
    return 0;
}

static void write_iso_date(char *ret, const char *year, int month, const char *day,
                           const char *clock)
{
    memcpy(ret, year, 4);
    ret[4] = ret[7] = '-';
    ret[5] = (char)('0' + month / 10);
    ret[6] = (char)('0' + month % 10);
    ret[8] = day[0] == ' ' ? '0' : day[0];
    ret[9] = day[1];
    ret[10] = 'T';
    memcpy(ret + 11, clock, 8);
    ret[19] = 0;
}

/* 23/Nov/2026:06:32:30 +0000 */
static bool web(struct rw_str text, char *ret)
{
    const char *p = text.p;
    if (text.n < 20 || !digits(text, 0, 2) || p[2] != '/' || p[6] != '/' || !digits(text, 7, 4) ||
        !month_of(p + 3))
        return false;
    write_iso_date(ret, p + 7, month_of(p + 3), p, p + 12);
    if (text.n >= 26 && p[20] == ' ') {
        memcpy(ret + 19, p + 21, 5);
        ret[24] = 0;
    }
    return true;
}

/* Nov 23 06:32:30, Nov 23 2026 06:32:30 */
static bool syslog(struct rw_str text, char *ret)
{
    const char *p = text.p;
    if (text.n < 15 || !month_of(p) || p[3] != ' ' || !digits(text, 5, 1) || p[6] != ' ')
        return false;
    bool year = text.n >= 20 && digits(text, 7, 4);
    int32_t clock = year ? 12 : 7;
    if (!digits(text, clock, 2) || !digits(text, clock + 3, 2) || !digits(text, clock + 6, 2))
        return false;
    write_iso_date(ret, year ? p + 7 : "0000", month_of(p), p + 4, p + clock);
    return true;
}

static bool since_1970(struct rw_str text, char *ret)
{
    char copy[40], formatted[RW_TIME_SIZE];
    if (text.n >= (int32_t)sizeof(copy) || !rw_json_is_number(text))
        return false;
    memcpy(copy, text.p, (size_t)text.n);
    copy[text.n] = 0;
    double ms = strtod(copy, NULL) * 1000; /* exact to the millisecond */
    for (int i = 0; i < 3 && ms >= 1e14; i++)
        ms /= 1000;
    if (ms < 0 || ms >= 1e14)
        return false;
    memcpy(ret, rw_time_format(formatted, (int64_t)(ms + 0.01)), sizeof(formatted));
    return true;
}

bool rw_line_date(struct rw_str text, char ret[RW_LINE_DATE])
{
    if (digits(text, 0, 4) && (text.n == 4 || text.p[4] == '-' || text.p[4] == '/')) {
        iso(text, ret);
        return true;
    }
    return web(text, ret) || syslog(text, ret) || since_1970(text, ret);
}

/* ---- dates that text may follow ---- */

enum { SECONDS_END = 19, FRACTION_DIGITS_MAX = 9 };

/* Appends ".123" to a date that ends with its seconds. Returns where the text goes on. */
static int32_t append_fraction(struct rw_str text, int32_t at, char *date)
{
    int n = SECONDS_END;
    if (digits(text, at + 1, 1) && (text.p[at] == '.' || text.p[at] == ',')) {
        date[n++] = '.';
        for (at++; digits(text, at, 1); at++)
            if (n <= SECONDS_END + FRACTION_DIGITS_MAX)
                date[n++] = text.p[at];
    }
    date[n] = 0;
    return at;
}

static void append_zone(struct rw_str text, int32_t at, char *date)
{
    static const char *const forms[] = {"Z", "UTC", "GMT", "+99:99", "-99:99", "+9999", "-9999"};
    at += rw_line_has_form_at(text, at, " ");
    for (size_t i = 0; i < sizeof(forms) / sizeof(forms[0]); i++) {
        if (!rw_line_has_form_at(text, at, forms[i]))
            continue;
        const int32_t n = (int32_t)strlen(forms[i]);
        if (at + n < text.n && !strchr(" \t[]|:,;", text.p[at + n]))
            continue;
        const struct rw_str zone = n > 3 ? (struct rw_str){text.p + at, n} : RW_STR_LIT("Z");
        date += strlen(date);
        memcpy(date, zone.p, (size_t)zone.n);
        date[zone.n] = 0;
        return;
    }
}

bool rw_line_date_with_weekday(struct rw_str text, char ret[RW_LINE_DATE])
{
    const char *p = text.p;
    if (rw_line_has_form_at(text, 3, ", 99 ___ 9999 99:99:99") && month_of(p + 8)) {
        write_iso_date(ret, p + 12, month_of(p + 8), p + 5, p + 17);
        append_zone(text, 25, ret);
        return true;
    }
    if (!rw_line_has_form_at(text, 3, " ___ _9 99:99:99") || !month_of(p + 4))
        return false;
    write_iso_date(ret, "0000", month_of(p + 4), p + 8, p + 11);
    const int32_t end = append_fraction(text, SECONDS_END, ret);
    if (!rw_line_has_form_at(text, end, " 9999"))
        return false;
    memcpy(ret, p + end + 1, 4);
    return true;
}

static bool leading_iso(struct rw_str text, char *ret)
{
    if (!rw_line_has_form_at(text, 0, "9999_99_99_99:99:99"))
        return false;
    iso((struct rw_str){text.p, SECONDS_END}, ret);
    const int32_t end = append_fraction(text, SECONDS_END, ret);
    append_zone(text, end, ret);
    return !rw_line_has_form_at(text, end, " AM ") && !rw_line_has_form_at(text, end, " PM ");
}

/* 10.0.0.1 - - [23/Nov/2026:06:32:30 +0000]. Not one that a field or a sentence quotes. */
static bool access_log(struct rw_str line, char *ret)
{
    enum { LOOK_BYTES = 160 };
    int32_t at = 0;
    while (at < line.n && at < LOOK_BYTES && line.p[at] != '[' && line.p[at] != '"' &&
           line.p[at] != '=')
        at++;
    return rw_line_has_form_at(line, at, "[99/___/9999:99:99:99 _9999]") &&
           web((struct rw_str){line.p + at + 1, line.n - at - 1}, ret);
}

bool rw_line_date_of_line(struct rw_str line, char ret[RW_LINE_DATE])
{
    if (line.n < SECONDS_END || line.p[0] == '{')
        return false;
    const struct rw_str text = line.p[0] == '[' ? (struct rw_str){line.p + 1, line.n - 1} : line;
    return leading_iso(text, ret) || rw_line_date_with_weekday(text, ret) || access_log(line, ret);
}

/* ---- dates in the common form ---- */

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
