/* _time:15m, _time:2026-11-22, _time:>=POINT and _time:[POINT, POINT) become comparisons. */
#include <math.h>
#include <stdio.h>
#include "base/datetime.h"
#include "base/units.h"
#include "search/language/parser.h"
#include <stdlib.h>
#include "line/date.h"
#include "line/time.h"

#define STOPS       "()|,]"
#define DAY_MS      INT64_C(86400000)
#define AGO_MS_MAX  (10000 * 366 * DAY_MS)
#define SECONDS_MIN INT64_C(946684800)    /* the year 2000; 2027 and 20261226 are no Unix times */
#define SECONDS_MAX INT64_C(100000000000) /* a larger Unix time is in milliseconds */

/* What a date names: [from, to). */
struct period {
    int64_t from, to;
};

struct rw_str rw_parser_time_text(struct rw_parser *p, const char *stops)
{
    const char *where = p->at;
    const struct rw_str text = rw_parser_text(p, stops);
    if (rw_units_may_mean_months(text))
        rw_parser_fail(p, where, "months are not a unit: write days (30d), or m for minutes");
    return text;
}

static bool is_clock(struct rw_str text)
{
    return rw_line_has_form_at(text, 0, "99:99") || rw_line_has_form_at(text, 0, "9:99");
}

static bool is_zone(struct rw_str text)
{
    int32_t offset_s;
    return rw_line_zone_offset(text, &offset_s);
}

/* The next word, if it is of that kind. */
static struct rw_str take_if(struct rw_parser *p, bool (*is)(struct rw_str text))
{
    struct rw_parser ahead = *p;
    rw_parser_peek(&ahead);
    const struct rw_str word = rw_parser_pattern(&ahead, STOPS);
    if (ahead.err.code || word.p + word.n != ahead.at || !is(word))
        return RW_STR_LIT("");
    p->at = ahead.at;
    return word;
}

/* Clock and zone may follow a day behind blanks, as the console and logs show them. */
static struct rw_str take_time(struct rw_parser *p)
{
    enum { DAY = 10 };
    const struct rw_str day = rw_parser_time_text(p, STOPS);
    if (!rw_line_has_form_at(day, 0, "9999-99-99"))
        return day;
    const struct rw_str clock = day.n == DAY ? take_if(p, is_clock) : RW_STR_LIT("");
    struct rw_str fraction = RW_STR_LIT("");
    if (clock.n == 8 && rw_line_has_form_at(rw_text_between(p->at, p->end), 0, ",999") &&
        !rw_line_has_form_at(rw_text_between(p->at, p->end), 0, ",9999")) {
        fraction = (struct rw_str){p->at + 1, 3};
        p->at += 4;
    }
    const struct rw_str zone = day.n + clock.n > DAY ? take_if(p, is_zone) : RW_STR_LIT("");
    int32_t offset_s = 0;
    char offset[16] = "";
    if (rw_line_zone_offset(zone, &offset_s))
        snprintf(offset, sizeof(offset), "%c%02d:%02d", offset_s < 0 ? '-' : '+',
                 abs(offset_s) / 3600, abs(offset_s) / 60 % 60);
    const char *whole =
        rw_arena_printf(&p->query->arena, "%.*s%s%.*s%s%.*s%s", day.n, day.p,
                        clock.n == 0        ? ""
                        : clock.p[1] == ':' ? "T0"
                                            : "T",
                        clock.n, clock.p, fraction.n ? "." : "", fraction.n, fraction.p, offset);
    return rw_parser_got(p, whole) ? rw_str(whole) : day;
}

static bool parse_ago(struct rw_str text, int64_t *ret_ms)
{
    if (text.n == 0 || !rw_text_is_digit(text.p[0]) || rw_text_is_digit(text.p[text.n - 1]))
        return false;
    if (rw_units_parse_ms(text, ret_ms))
        return *ret_ms <= AGO_MS_MAX;
    const double ms = memchr("smhd", text.p[text.n - 1], 4) ? rw_text_number(text) * 1000 : NAN;
    if (!(ms <= (double)AGO_MS_MAX))
        return false;
    *ret_ms = llround(ms);
    return true;
}

/* Takes Z, +01:00 or +0100 off the end of a date. Returns the offset from UTC. */
static int64_t take_zone(struct rw_str *date)
{
    const char *end = date->p + date->n;
    const int n = date->n > 6 && end[-3] == ':' ? 6 : 5;
    char epoch[RW_TIME_SIZE] = "";
    int64_t ms = 0;
    if (date->n > n)
        snprintf(epoch, sizeof(epoch), "1970-01-01T00:00%.3s:%.2s", end - n, end - 2);
    if (*epoch && memchr("+-", end[-n], 2) && rw_time_parse(rw_str(epoch), &ms))
        date->n -= n + (end[-n - 1] == ' ');
    else if (date->n > 0 && rw_text_lower(end[-1]) == 'z')
        date->n--;
    return -ms;
}

static int64_t month_ms(int64_t start)
{
    char later[RW_TIME_SIZE];
    const char *day_end = strchr(rw_time_format(later, start + 31 * DAY_MS), 'T');
    return (31 - (day_end[-1] - '1')) * DAY_MS; /* that was the 1st to 4th of the next month */
}

/* A month, day, hour, minute, second or millisecond. */
static bool parse_date(const struct rw_parser *p, struct rw_str date, struct period *ret)
{
    enum { MONTH = 7, DAY = 10, HOUR = 13, MINUTE = 16, SECOND = 19 }; /* lengths of their texts */
    const int64_t zone = take_zone(&date);
    int64_t from, length = DAY_MS;
    char whole[64];
    snprintf(whole, sizeof(whole), "%.*s%s", date.n, date.p,
             date.n == MONTH  ? "-01"
             : date.n == HOUR ? ":00"
                              : "");
    if (rw_str_is(date, "today") || rw_str_is(date, "yesterday"))
        from = ((p->now_ms + zone) / DAY_MS - rw_str_is(date, "yesterday")) * DAY_MS;
    else if (!rw_time_parse(rw_str(whole), &from))
        return false;
    else if (date.n != DAY)
        length = date.n == MONTH    ? month_ms(from)
                 : date.n == HOUR   ? 3600000
                 : date.n == MINUTE ? 60000
                 : date.n == SECOND ? 1000
                                    : 1;
    *ret = (struct period){from - zone, from - zone + length};
    return true;
}

static int64_t unix_ms(int64_t v)
{
    while (v >= SECONDS_MAX * 1000) /* microseconds, nanoseconds */
        v /= 1000;
    return v < SECONDS_MAX ? v * 1000 : v;
}

/* A day or month is included or excluded as a whole; a time of day is an instant. */
static struct period parse_point(struct rw_parser *p)
{
    rw_parser_peek(p);
    const char *where = p->at;
    const bool relative = rw_parser_take(p, "now-") || rw_parser_take(p, "-");
    struct rw_str text = take_time(p);
    struct period date;
    int64_t v, ms = 0;
    if (parse_ago(text, &v))
        ms = p->now_ms - v;
    else if (!relative && rw_str_is(text, "now"))
        ms = p->now_ms;
    else if (!relative && parse_date(p, text, &date))
        return date.to - date.from >= DAY_MS ? date : (struct period){date.from, date.from + 1};
    else if (!relative && rw_units_parse_int(text, &v) && (v == 0 || v >= SECONDS_MIN))
        ms = unix_ms(v);
    else
        rw_parser_fail(p, where, "expected a time, such as 2026-11-22T15:40Z, now or now-1h");
    return (struct period){ms, ms + 1};
}

static void add_bound(struct rw_parser *p, struct rw_filter *all, unsigned order, int64_t ms)
{
    rw_parser_got(p, rw_query_compare(p->query, all, "_time", order, ms));
}

static void add_point(struct rw_parser *p, struct rw_filter *all, unsigned order,
                      struct period point)
{
    const bool at_its_end = order == RW_GREATER || order == (RW_LESS | RW_EQUAL);
    add_bound(p, all, order, at_its_end ? point.to - 1 : point.from);
}

static void parse_interval(struct rw_parser *p, struct rw_filter *all, bool closed)
{
    const char *where = p->at;
    struct period from = {INT64_MIN, INT64_MIN};
    if (!rw_parser_sign(p, "*"))
        add_point(p, all, closed ? RW_GREATER | RW_EQUAL : RW_GREATER, from = parse_point(p));
    if (!rw_parser_sign(p, ",") && !rw_parser_keyword(p, "TO"))
        rw_parser_fail(p, p->at, "expected a comma and the end of the range");
    if (!rw_parser_sign(p, "*")) {
        const struct period to = parse_point(p);
        add_point(p, all, rw_parser_peek(p) == ']' ? RW_LESS | RW_EQUAL : RW_LESS, to);
        if (to.to <= from.from)
            rw_parser_fail(p, where, "this range ends before it begins");
    }
    if (!rw_parser_sign(p, "]") && !rw_parser_sign(p, ")"))
        rw_parser_fail(p, p->at, "expected ] or )");
}

static void parse_period(struct rw_parser *p, struct rw_filter *all)
{
    const char *where = p->at;
    struct rw_str text = take_time(p);
    struct period date;
    int64_t ms;
    if (parse_ago(text, &ms)) {
        add_bound(p, all, RW_GREATER | RW_EQUAL, p->now_ms - ms);
    } else if (parse_date(p, text, &date)) {
        add_bound(p, all, RW_GREATER | RW_EQUAL, date.from);
        add_bound(p, all, RW_LESS, date.to);
    } else {
        rw_parser_fail(p, where, "expected a period, such as 15m, 2026-11-22 or [now-2h, now-1h)");
    }
}

void rw_parse_time_range(struct rw_parser *p, struct rw_filter *parent, unsigned order)
{
    struct rw_filter *all =
        rw_query_add(p->query, parent, (struct rw_filter){.kind = RW_FILTER_AND});
    if (!rw_parser_got(p, all))
        return;
    if (order)
        add_point(p, all, order, parse_point(p));
    else if (rw_parser_take(p, "[") || rw_parser_take(p, "("))
        parse_interval(p, all, p->at[-1] == '[');
    else
        parse_period(p, all);
}
