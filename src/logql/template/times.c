/*
 * Times. As a value, a time is the text that Go prints for it, with its zone's offset for the name.
 * A layout shows how Go's reference time, Mon Jan 2 15:04:05 MST 2006, would be written.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include "base/assert.h"
#include "base/units.h"
#include "logql/template/functions.h"
#include "line/text.h"
#include "line/time.h"

#define NS_PER_S     1000000000
#define VALUE_LAYOUT "2006-01-02 15:04:05.999999999 -0700 MST"

struct moment {
    int64_t ns;
    int32_t offset_s;
};

/* The first that fits counts. */
static const struct element {
    const char *layout, *writes, *reads; /* for strftime() (NULL: it is a zone) and strptime() */
} elements[] = {
    {"2006", "%Y", "%Y"},   {"January", "%B", "%B"}, {"Jan", "%b", "%b"},    {"Monday", "%A", "%A"},
    {"Mon", "%a", "%a"},    {"MST", NULL, "%Z"},     {"Z07:00", NULL, "%z"}, {"Z0700", NULL, "%z"},
    {"-07:00", NULL, "%z"}, {"-0700", NULL, "%z"},   {"-07", NULL, "%z"},    {"Z07", NULL, "%z"},
    {"002", "%j", "%j"},    {"01", "%m", "%m"},      {"02", "%d", "%d"},     {"_2", "%e", "%e"},
    {"03", "%I", "%H"},     {"04", "%M", "%M"},      {"05", "%S", "%S"},     {"06", "%y", "%y"},
    {"15", "%H", "%H"},     {"1", "%-m", "%m"},      {"2", "%-d", "%d"},     {"3", "%-I", "%H"},
    {"4", "%-M", "%M"},     {"5", "%-S", "%S"},      {"PM", "%p", "%p"},     {"pm", "%P", "%p"}};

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

static void put_zone(struct rw_buf *out, const char *layout, int32_t offset_s)
{
    const int minutes = abs(offset_s) / 60;
    if (offset_s == 0 && *layout != '-') {
        rw_buf_add_str(out, *layout == 'Z' ? "Z" : "UTC");
        return;
    }
    rw_buf_printf(out, "%c%02d", offset_s < 0 ? '-' : '+', minutes / 60);
    if (strlen(layout) > 3 || *layout == 'M')
        rw_buf_printf(out, "%s%02d", strchr(layout, ':') ? ":" : "", minutes % 60);
}

static struct tm split_time(struct moment m)
{
    const time_t seconds = m.ns / NS_PER_S - (m.ns % NS_PER_S < 0) + m.offset_s;
    struct tm tm;
    gmtime_r(&seconds, &tm);
    return tm;
}

static void put_time(struct rw_buf *out, const char *layout, struct moment m)
{
    const int64_t fraction = (m.ns % NS_PER_S + NS_PER_S) % NS_PER_S;
    const struct tm tm = split_time(m);
    char text[32];
    while (*layout) {
        const size_t n = fraction_length(layout);
        const struct element *e = take_element(&layout);
        if (e && !e->writes)
            put_zone(out, e->layout, m.offset_s);
        else if (e)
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

/* `zone` is that of a text which names no offset. */
static bool parse_time(const char *layout, const char *text, const struct rw_zone *zone,
                       struct moment *ret)
{
    struct tm tm = {.tm_year = 70, .tm_mday = 1};
    int64_t fraction = 0;
    bool has_offset = false;
    while (text && *(layout += fraction_length(layout))) {
        const struct element *e = take_element(&layout);
        has_offset |= e && !strcmp(e->reads, "%z");
        if (e)
            text = read_element(e, text, &tm, &fraction);
        else if (*text++ != *layout++)
            return false;
    }
    const int64_t offset_s = tm.tm_gmtoff, clock_s = timegm(&tm);
    if (!text || *text || clock_s <= INT64_MIN / NS_PER_S || clock_s >= INT64_MAX / NS_PER_S)
        return false;
    const int64_t s = has_offset ? clock_s - offset_s : rw_zone_unix_s(zone, clock_s);
    ret->offset_s = has_offset ? (int32_t)offset_s : rw_zone_offset_s(zone, s);
    return !__builtin_mul_overflow(s, NS_PER_S, &ret->ns) &&
           !__builtin_add_overflow(ret->ns, fraction, &ret->ns);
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

static bool read_in_zone(struct rw_template_call *c, const char *layout, const struct rw_zone *zone,
                         struct moment *ret)
{
    if (parse_time(layout, argument(c, c->n - 1), zone, ret))
        return true;
    ret->offset_s = 0;
    if (parse_unix_time(c->args[c->n - 1], &ret->ns))
        return true;
    rw_template_fail(c, "a time does not match its layout");
    return false;
}

static bool read_last_argument(struct rw_template_call *c, const char *layout, struct moment *ret)
{
    static const struct rw_zone utc;
    return read_in_zone(c, layout, &utc, ret);
}

static void put_timestamp(struct rw_template_call *c)
{
    put_time(&c->out, VALUE_LAYOUT, (struct moment){c->pipeline->time_ns, 0});
}

static void put_now(struct rw_template_call *c)
{
    put_time(&c->out, VALUE_LAYOUT, (struct moment){c->pipeline->selection->now_ms * 1000000, 0});
}

static void convert_to_time(struct rw_template_call *c)
{
    struct moment m;
    if (read_last_argument(c, c->n > 1 ? argument(c, 0) : VALUE_LAYOUT, &m))
        put_time(&c->out, VALUE_LAYOUT, (struct moment){m.ns, c->n > 1 ? m.offset_s : 0});
}

/* Into p->zone. The broker's "Local" is UTC. */
static bool load_zone(struct rw_logql_pipeline *p, struct rw_str name)
{
    enum { FILE_WORK = 16 << 10 };
    if (name.n == 0 || rw_str_is(name, "Local"))
        name = RW_STR_LIT("UTC");
    if (rw_str_is(name, p->zone_name))
        return true;
    rw_zone_deinit(&p->zone);
    p->zone_name[0] = 0;
    if (!rw_logql_count_work(p, FILE_WORK))
        return false;
    if (rw_zone_init(&p->zone, name, p->selection->zone_files, NULL) != RW_OK) {
        p->failure = "toDateInZone does not know this zone; names such as Europe/Berlin need the "
                     "package tzdata";
        return false;
    }
    snprintf(p->zone_name, sizeof(p->zone_name), "%.*s", name.n, name.p);
    return true;
}

static void convert_in_zone(struct rw_template_call *c)
{
    struct moment m;
    if (load_zone(c->pipeline, c->args[1]) &&
        read_in_zone(c, argument(c, 0), &c->pipeline->zone, &m))
        put_time(&c->out, VALUE_LAYOUT, m);
}

/* The variant: whether the time keeps its zone. */
static void convert_to_text(struct rw_template_call *c)
{
    struct moment m;
    if (read_last_argument(c, VALUE_LAYOUT, &m))
        put_time(&c->out, argument(c, 0), (struct moment){m.ns, c->variant ? m.offset_s : 0});
}

static void convert_to_number(struct rw_template_call *c)
{
    struct moment m;
    if (read_last_argument(c, VALUE_LAYOUT, &m))
        rw_buf_printf(&c->out, "%" PRId64, m.ns / c->variant);
}

/* The variant is a conversion of strftime(). */
static void put_part(struct rw_template_call *c)
{
    const char format[] = {'%', '-', (char)c->variant, 0};
    char text[32];
    struct moment m;
    if (!read_last_argument(c, VALUE_LAYOUT, &m))
        return;
    const struct tm tm = split_time(m);
    rw_buf_add(&c->out, text, strftime(text, sizeof(text), format, &tm));
    c->is_typed = true;
}

const struct rw_template_function rw_template_time_methods[] = {
    {"Format", 2, convert_to_text, true},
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
    {"toDateInZone", 3, convert_in_zone, 0},
    {"date", 2, convert_to_text, 0},
    {"unixEpoch", 1, convert_to_number, NS_PER_S},
    {"unixEpochMillis", 1, convert_to_number, 1000000},
    {"unixEpochNanos", 1, convert_to_number, 1},
    {0}};
