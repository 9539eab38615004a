/*
 * Times, in UTC. As a value, a time is the text that Go prints for it. A layout shows how Go's
 * reference time, Mon Jan 2 15:04:05 MST 2006, would be written.
 */
#include <inttypes.h>
#include <stdio.h>
#include <time.h>
#include "base/assert.h"
#include "base/units.h"
#include "logql/template/functions.h"
#include "line/text.h"

#define NS_PER_S     1000000000
#define VALUE_LAYOUT "2006-01-02 15:04:05.999999999 -0700 MST"

/* The first that fits counts. */
static const struct element {
    const char *layout, *writes, *reads; /* for strftime() and strptime() */
} elements[] = {{"2006", "%Y", "%Y"},     {"January", "%B", "%B"}, {"Jan", "%b", "%b"},
                {"Monday", "%A", "%A"},   {"Mon", "%a", "%a"},     {"MST", "UTC", "%Z"},
                {"Z07:00", "Z", "%z"},    {"Z0700", "Z", "%z"},    {"-07:00", "+00:00", "%z"},
                {"-0700", "+0000", "%z"}, {"-07", "+00", "%z"},    {"Z07", "Z", "%z"},
                {"002", "%j", "%j"},      {"01", "%m", "%m"},      {"02", "%d", "%d"},
                {"_2", "%e", "%e"},       {"03", "%I", "%H"},      {"04", "%M", "%M"},
                {"05", "%S", "%S"},       {"06", "%y", "%y"},      {"15", "%H", "%H"},
                {"1", "%-m", "%m"},       {"2", "%-d", "%d"},      {"3", "%-I", "%H"},
                {"4", "%-M", "%M"},       {"5", "%-S", "%S"},      {"PM", "%p", "%p"},
                {"pm", "%P", "%p"}};

static const struct element *take_element(const char **layout)
{
    for (const struct element *e = elements; e < elements + RW_COUNT(elements); e++) {
        if (**layout == e->layout[0] && !strncmp(*layout, e->layout, strlen(e->layout))) {
            *layout += strlen(e->layout);
            return e;
        }
    }
    return NULL;
}

/* Of ".000" or ",999"; 0: there is none. */
static size_t fraction_length(const char *layout)
{
    if (*layout != '.' && *layout != ',')
        return 0;
    size_t digits = strspn(layout + 1, layout[1] == '9' ? "9" : "0");
    return digits && digits <= 9 && !rw_text_is_digit(layout[1 + digits]) ? 1 + digits : 0;
}

/* ---- writing ---- */

/* Nines leave out the zeros at the end. */
static void put_fraction(struct rw_buf *out, const char *layout, size_t n, int64_t ns)
{
    char text[24];
    snprintf(text, sizeof(text), "%c%09" PRId64, *layout, ns);
    while (layout[1] == '9' && n && (n == 1 || text[n - 1] == '0'))
        n--;
    rw_buf_add(out, text, n);
}

#pragma GCC diagnostic ignored "-Wformat-nonliteral" /* no format is a user's */

static struct tm split_time(int64_t ns)
{
    const time_t seconds = ns / NS_PER_S - (ns % NS_PER_S < 0);
    struct tm tm;
    gmtime_r(&seconds, &tm);
    return tm;
}

static void put_time(struct rw_buf *out, const char *layout, int64_t ns)
{
    const int64_t fraction = (ns % NS_PER_S + NS_PER_S) % NS_PER_S;
    const struct tm tm = split_time(ns);
    char text[32];
    while (*layout) {
        const size_t n = fraction_length(layout);
        const struct element *e = take_element(&layout);
        if (e)
            rw_buf_add(out, text, strftime(text, sizeof(text), e->writes, &tm));
        else if (n)
            put_fraction(out, layout, n, fraction);
        else
            rw_buf_add(out, layout++, 1);
        layout += n;
    }
}

/* ---- reading ---- */

/* NULL: the text does not fit. Seconds may have a fraction, whatever the layout says. */
static const char *read_element(const struct element *e, const char *text, struct tm *tm,
                                int64_t *fraction)
{
    const char *end = strptime(text, e->reads, tm);
    if (end && !strcmp(e->reads, "%p"))
        tm->tm_hour = tm->tm_hour % 12 + (rw_text_lower(*text) == 'p' ? 12 : 0);
    if (end && !strcmp(e->reads, "%S") && (*end == '.' || *end == ',') && rw_text_is_digit(end[1]))
        for (int64_t unit = NS_PER_S / 10; rw_text_is_digit(*++end); unit /= 10)
            *fraction += (*end - '0') * unit;
    return end;
}

static bool parse_time(const char *layout, const char *text, int64_t *ret_ns)
{
    struct tm tm = {.tm_year = 70, .tm_mday = 1};
    int64_t fraction = 0;
    while (text && *(layout += fraction_length(layout))) {
        const struct element *e = take_element(&layout);
        if (e)
            text = read_element(e, text, &tm, &fraction);
        else if (*text++ != *layout++)
            return false;
    }
    const long zone_s = tm.tm_gmtoff;
    return text && !*text && !__builtin_mul_overflow(timegm(&tm) - zone_s, NS_PER_S, ret_ns) &&
           !__builtin_add_overflow(*ret_ns, fraction, ret_ns);
}

/* Days, seconds, milli-, micro- or nanoseconds, by its size. */
static bool parse_unix_time(struct rw_str text, int64_t *ret_ns)
{
    const int64_t unit = text.n <= 5    ? INT64_C(86400) * NS_PER_S
                         : text.n <= 10 ? NS_PER_S
                         : text.n <= 13 ? 1000000
                         : text.n <= 16 ? 1000
                                        : 1;
    return rw_units_parse_int(text, ret_ns) && !__builtin_mul_overflow(*ret_ns, unit, ret_ns);
}

/* ---- functions ---- */

static const char *argument(struct rw_template_call *c, int i)
{
    const char *text = rw_arena_cstr(&c->pipeline->arena, c->args[i]);
    c->out.failed |= !text;
    return text ? text : "";
}

static bool read_last_argument(struct rw_template_call *c, const char *layout, int64_t *ret_ns)
{
    if (parse_time(layout, argument(c, c->n - 1), ret_ns) ||
        parse_unix_time(c->args[c->n - 1], ret_ns))
        return true;
    rw_template_fail(c, "a time does not fit its layout");
    return false;
}

static void put_timestamp(struct rw_template_call *c)
{
    put_time(&c->out, VALUE_LAYOUT, c->pipeline->time_ns);
}

static void put_now(struct rw_template_call *c)
{
    put_time(&c->out, VALUE_LAYOUT, c->pipeline->selection->now_ms * 1000000);
}

static void convert_to_time(struct rw_template_call *c)
{
    static const char *const utc[] = {"UTC", "Etc/UTC", "GMT", "Local", NULL};
    int64_t ns;
    if (c->n == 3 && !rw_text_is_one_of(c->args[1], utc))
        c->pipeline->failure = "toDateInZone knows the zone UTC only";
    if (read_last_argument(c, c->n > 1 ? argument(c, 0) : VALUE_LAYOUT, &ns))
        put_time(&c->out, VALUE_LAYOUT, ns);
}

static void convert_to_text(struct rw_template_call *c)
{
    int64_t ns;
    if (read_last_argument(c, VALUE_LAYOUT, &ns))
        put_time(&c->out, argument(c, 0), ns);
}

static void convert_to_number(struct rw_template_call *c)
{
    int64_t ns;
    if (read_last_argument(c, VALUE_LAYOUT, &ns))
        rw_buf_printf(&c->out, "%" PRId64, ns / c->variant);
}

/* The variant is a conversion of strftime(). */
static void put_part(struct rw_template_call *c)
{
    const char format[] = {'%', '-', (char)c->variant, 0};
    char text[32];
    int64_t ns;
    if (!read_last_argument(c, VALUE_LAYOUT, &ns))
        return;
    const struct tm tm = split_time(ns);
    rw_buf_add(&c->out, text, strftime(text, sizeof(text), format, &tm));
    c->is_number = true;
}

const struct rw_template_function rw_template_time_methods[] = {
    {"Format", 2, convert_to_text, 0},
    {"UTC", 1, convert_to_time, 0},
    {"Unix", 1, convert_to_number, NS_PER_S},
    {"UnixMilli", 1, convert_to_number, 1000000},
    {"UnixNano", 1, convert_to_number, 1},
    {"Year", 1, put_part, 'Y'},
    {"Month", 1, put_part, 'B'},
    {"Day", 1, put_part, 'd'},
    {"Weekday", 1, put_part, 'A'},
    {"Hour", 1, put_part, 'H'},
    {"Minute", 1, put_part, 'M'},
    {"Second", 1, put_part, 'S'},
    {0}};

const struct rw_template_function rw_template_times[] = {
    {"__timestamp__", 0, put_timestamp, 0},
    {"now", 0, put_now, 0},
    {"unixToTime", 1, convert_to_time, 0},
    {"toDate", 2, convert_to_time, 0},
    {"toDateInZone", 3, convert_to_time, 0},
    {"date", 2, convert_to_text, 0},
    {"unixEpoch", 1, convert_to_number, NS_PER_S},
    {"unixEpochMillis", 1, convert_to_number, 1000000},
    {"unixEpochNanos", 1, convert_to_number, 1},
    {0}};
