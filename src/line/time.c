/*
 * One interpreter of strftime's formats reads the usual forms, which are a table, and those that a
 * user names. Nothing is guessed here: an unclear zone or order of day and month is reported.
 */
#include "line/time.h"

#include <strings.h>
#include "base/assert.h"
#include "base/calendar.h"
#include "base/json_scan.h"
#include "base/lanes.h"
#include "base/text.h"
#include "line/level.h"
#include "line/text.h"

#define NS_PER_S INT64_C(1000000000)
#define DAY_S    86400

/*
 * The first that fits counts. Beyond strftime:
 *   %-  one of - / .         %1 %2  day and month in either order      %o  perhaps a zone
 *   %_  between day and clock       %L  what Hadoop and Spark write next: "INFO name:"
 */
static const char *const with_digit_first[] = {"%Y%-%m%-%d%_%H:%M:%S",
                                               "%Y-%m-%d-%H.%M.%S",
                                               "%Y%-%m%-%d%_%H:%M",
                                               "%d%-%b%-%Y%_%H:%M:%S",
                                               "%d %b %Y%_%H:%M:%S",
                                               "%d.%m.%Y%_%H:%M:%S",
                                               "%d.%m.%Y %H:%M",
                                               "%1%-%2%-%Y%_%H:%M:%S",
                                               "%1%-%2%-%Y %H:%M",
                                               "%Y%m%d%_%H:%M:%S",
                                               "%Y%m%d%_%H%M%S",
                                               "%y%m%d %H%M%S%L",
                                               "%y/%m/%d %H:%M:%S%L",
                                               "%m-%d %H:%M:%S.%f",
                                               "%m%d %H:%M:%S.%f",
                                               "%1.%2 %H:%M:%S",
                                               NULL};
static const char *const with_name_first[] = {"%b %d %H:%M:%S",       "%b %d %Y%_%H:%M:%S",
                                              "%b %d, %Y%_%H:%M:%S",  "%a %b %d %H:%M:%S%o %Y",
                                              "%a %b %d %Y %H:%M:%S", "%a, %d %b %Y %H:%M:%S",
                                              "%a %d %b %Y %H:%M:%S", NULL};

static const struct {
    char name[5];
    int16_t minutes;
} zones[] = {
    {"Z", 0},      {"UTC", 0},    {"GMT", 0},     {"WET", 0},     {"WEST", 60},  {"BST", 60},
    {"CET", 60},   {"MEZ", 60},   {"WAT", 60},    {"CEST", 120},  {"MESZ", 120}, {"EET", 120},
    {"SAST", 120}, {"CAT", 120},  {"EEST", 180},  {"MSK", 180},   {"EAT", 180},  {"IDT", 180},
    {"PKT", 300},  {"WIB", 420},  {"ICT", 420},   {"HKT", 480},   {"SGT", 480},  {"AWST", 480},
    {"JST", 540},  {"KST", 540},  {"ACST", 570},  {"AEST", 600},  {"ACDT", 630}, {"AEDT", 660},
    {"NZST", 720}, {"NZDT", 780}, {"NDT", -150},  {"BRT", -180},  {"ART", -180}, {"ADT", -180},
    {"NST", -210}, {"EDT", -240}, {"EST", -300},  {"CDT", -300},  {"MDT", -360}, {"MST", -420},
    {"PDT", -420}, {"PST", -480}, {"AKDT", -480}, {"AKST", -540}, {"HST", -600}};

/* These have several meanings, have changed, or are rare. They must not pass for UTC. */
static const char *const unclear_zones[] = {
    "CST",  "IST",  "AST",  "GST",  "SST", "MET",  "MEST", "MSD",  "HDT",  "WIT",  "WITA",
    "CHST", "ChST", "CLT",  "CLST", "COT", "PET",  "VET",  "UYT",  "PYT",  "PYST", "BOT",
    "ECT",  "BRST", "AMT",  "AMST", "TRT", "IRST", "IRDT", "AFT",  "NPT",  "BDT",  "MMT",
    "MYT",  "PHT",  "PHST", "UZT",  "AZT", "ALMT", "YEKT", "OMST", "NOVT", "KRAT", "IRKT",
    "YAKT", "VLAT", "SAMT", "FET",  "FJT", "PGT",  "MUT",  "AZOT", "LHST", NULL};

struct cursor {
    const char *start, *at, *end;
    struct rw_line_time time;
};

/* ---- pieces ---- */

static char next_of(const struct cursor *c, int ahead)
{
    if (c->end - c->at <= ahead)
        return 0;
    return c->at[ahead];
}

static bool take_one_of(struct cursor *c, const char *set)
{
    const bool found = rw_text_is_among(next_of(c, 0), set);
    c->at += found;
    return found;
}

static bool take_blanks(struct cursor *c)
{
    const char *from = c->at;
    for (int n; (n = rw_text_blank_length(c->at, c->end)) > 0;)
        c->at += n;
    return c->at > from;
}

static bool take_number(struct cursor *c, int least, int most, int *ret)
{
    int n = 0;
    for (*ret = 0; n < most && rw_text_is_digit(next_of(c, 0)); n++)
        *ret = *ret * 10 + (*c->at++ - '0');
    return n >= least;
}

static struct rw_str take_letters(struct cursor *c)
{
    const char *from = c->at;
    while (rw_text_is_letter(next_of(c, 0)))
        c->at++;
    return rw_text_between(from, c->at);
}

/* Whole or its first letters. From 1 on; 0: it is none. */
static int take_name(struct cursor *c, const char *const *names)
{
    const struct rw_str word = take_letters(c);
    for (int i = 0; word.n >= 3 && names[i]; i++)
        if ((word.p[0] & ~32) == names[i][0] && !strncasecmp(word.p, names[i], (size_t)word.n))
            return i + 1;
    return 0;
}

static bool take_fraction(struct cursor *c)
{
    const char *from = c->at;
    for (int32_t unit = 100000000; rw_text_is_digit(next_of(c, 0)); unit /= 10)
        c->time.ns += (*c->at++ - '0') * unit;
    return c->at > from;
}

/* Behind a colon stands a count of milliseconds, which some write without leading zeros. */
static void take_part_of_second(struct cursor *c)
{
    struct cursor ahead = *c;
    int ms;
    if (rw_text_is_digit(next_of(c, 1)) && take_one_of(c, ".,")) {
        take_fraction(c);
    } else if (take_one_of(&ahead, ":") && take_number(&ahead, 1, 3, &ms) &&
               !rw_text_is_word(next_of(&ahead, 0))) {
        c->at = ahead.at;
        c->time.ns = ms * 1000000;
    }
}

static bool take_half_of_day(struct cursor *c)
{
    static const char *const halves[] = {"AM", "PM", "am", "pm", NULL};
    struct cursor ahead = *c;
    take_blanks(&ahead);
    const struct rw_str word = take_letters(&ahead);
    if (!rw_text_is_one_of(word, halves) || c->time.hour < 1 || c->time.hour > 12 ||
        rw_text_is_word(next_of(&ahead, 0)))
        return false;
    c->time.hour = c->time.hour % 12 + (rw_text_lower(word.p[0]) == 'p' ? 12 : 0);
    c->at = ahead.at;
    return true;
}

/* ---- zones ---- */

static bool take_offset(struct cursor *c, int hour_digits)
{
    struct cursor ahead = *c;
    int hours, minutes = 0;
    if (!take_one_of(&ahead, "+-") || !take_number(&ahead, hour_digits, 2, &hours))
        return false;
    ahead.at += next_of(&ahead, 0) == ':' && rw_text_is_digit(next_of(&ahead, 1));
    if ((rw_text_is_digit(next_of(&ahead, 0)) && !take_number(&ahead, 2, 2, &minutes)) ||
        hours > 14 || minutes > 59 || rw_text_is_word(next_of(&ahead, 0)) ||
        (next_of(&ahead, 0) == '.' && rw_text_is_digit(next_of(&ahead, 1))))
        return false;
    c->time.zone = RW_LINE_OFFSET;
    c->time.offset_s = (*c->at == '-' ? -60 : 60) * (hours * 60 + minutes);
    c->at = ahead.at;
    return true;
}

static bool take_zone_name(struct cursor *c)
{
    static const char *const regions[] = {"Africa", "America", "Asia",      "Atlantic",
                                          "Europe", "Pacific", "Australia", NULL};
    const struct rw_str name = take_letters(c);
    if (next_of(c, 0) == '/' ? rw_text_is_one_of(name, regions)
                             : name.n >= 3 && name.n <= 4 && !rw_text_is_word(next_of(c, 0)) &&
                                   rw_text_is_one_of(name, unclear_zones)) {
        c->time.zone = RW_LINE_UNCLEAR_ZONE;
        return true;
    }
    for (size_t i = 0; name.n > 0 && name.n <= 4 && i < RW_COUNT(zones); i++) {
        if (name.p[0] != zones[i].name[0] || !rw_str_is(name, zones[i].name))
            continue;
        c->time.zone = RW_LINE_OFFSET;
        c->time.offset_s = zones[i].minutes * 60;
        return (zones[i].minutes == 0 && take_offset(c, 1)) ||
               (!rw_text_is_word(next_of(c, 0)) && next_of(c, 0) != '=');
    }
    return false;
}

static bool take_zone(struct cursor *c)
{
    struct cursor ahead = *c;
    take_one_of(&ahead, " ");
    if (!take_offset(&ahead, 2) && !take_zone_name(&ahead))
        return false;
    *c = ahead;
    return true;
}

bool rw_line_zone_offset(struct rw_str text, int32_t *ret_offset_s)
{
    struct cursor c = {text.p, text.p, text.p + text.n, {.zone = RW_LINE_NO_ZONE}};
    if (!take_zone(&c) || c.at != c.end || c.time.zone != RW_LINE_OFFSET)
        return false;
    *ret_offset_s = c.time.offset_s;
    return true;
}

/* ---- formats ---- */

static bool take_gap(struct cursor *c)
{
    if (take_one_of(c, "Tt_-:@"))
        return true;
    const bool has_comma = take_one_of(c, ",;");
    if (!take_blanks(c))
        return has_comma;
    return !take_one_of(c, "-@") || take_blanks(c);
}

/* Three pairs of digits say little by themselves. */
static bool take_level_and_name(struct cursor *c)
{
    int thread;
    take_blanks(c);
    if (take_number(c, 1, 9, &thread))
        take_blanks(c);
    const struct rw_str level = take_letters(c);
    if (level.n < 4 || rw_line_level(level) < 0 || !take_blanks(c))
        return false;
    while (c->at < c->end && *c->at != ' ')
        c->at++;
    return c->at[-1] == ':';
}

static bool take_unix_time(struct cursor *c)
{
    const char *from = c->at;
    while (rw_text_is_digit(next_of(c, 0)) ||
           (next_of(c, 0) == '.' && rw_text_is_digit(next_of(c, 1))))
        c->at++;
    c->time.unix_ns = rw_line_unix_ns(rw_text_between(from, c->at));
    return c->time.unix_ns > 0;
}

static bool take_format(struct cursor *c, const char *format);

/* `rest` is the format behind the letter. */
static bool is_number(char conversion)
{
    return conversion == 'Y' || conversion == 'y' || conversion == 'm' || conversion == 'd' ||
           conversion == 'H' || conversion == 'M' || conversion == 'S';
}

static bool take_conversion(struct cursor *c, char letter, const char *rest)
{
    struct rw_line_time *t = &c->time;
    const bool is_packed =
        (c->at > c->start && rw_text_is_digit(c->at[-1])) || (rest[0] == '%' && is_number(rest[1]));
    const int least = is_packed ? 2 : 1;
    switch (letter) {
    case 'Y':
        return take_number(c, 4, 4, &t->year) && t->year >= 1970;
    case 'y':
        return take_number(c, 2, 2, &t->year) && (t->year += t->year < 70 ? 2000 : 1900);
    case '1':
        t->order = RW_LINE_UNCLEAR_ORDER;
        return take_number(c, least, 2, &t->month);
    case 'm':
        return take_number(c, least, 2, &t->month);
    case 'b':
    case 'B':
        return (t->month = take_name(c, rw_month_names)) > 0;
    case 'a':
    case 'A':
        return take_name(c, rw_weekday_names) > 0;
    case '2':
    case 'd':
    case 'e':
        return take_number(c, least, 2, &t->day);
    case 'H':
    case 'I':
        return take_number(c, least, 2, &t->hour);
    case 'M':
        return take_number(c, least, 2, &t->minute);
    case 'S':
        if (!take_number(c, least, 2, &t->second))
            return false;
        if (!strstr(rest, "%f"))
            take_part_of_second(c);
        return true;
    case 'f':
        return take_fraction(c);
    case 'p':
        return take_half_of_day(c);
    case 'o':
        take_half_of_day(c);
        take_zone(c);
        return true;
    case 'z':
    case 'Z':
        return take_zone(c);
    case 's':
        return take_unix_time(c);
    case 'F':
    case 'T':
        return take_format(c, letter == 'F' ? "%Y-%m-%d" : "%H:%M:%S");
    case '_':
        return take_gap(c);
    case 'L':
        return take_level_and_name(c);
    default:
        return take_one_of(c, letter == '-' ? "-/." : "%");
    }
}

static bool take_format(struct cursor *c, const char *format)
{
    bool fits = true;
    for (; fits && *format; format++) {
        if (*format == '%' && format[1]) {
            format++;
            fits = take_conversion(c, *format, format + 1);
        } else if (*format == ' ') {
            fits = take_blanks(c) || format[1] == ' ';
        } else {
            fits = c->at < c->end && *c->at++ == *format;
        }
    }
    return fits;
}

const char *rw_line_time_format_problem(const char *format)
{
    bool has[128] = {false};
    for (const char *p = format; (p = strchr(p, '%')); p += 2) {
        if (!p[1] || !strchr("YymbBaAdeHIMSfpzZsFT%", p[1]))
            return "it knows %Y %y %m %b %d %a %H %I %M %S %f %p %z %F %T and %s";
        has[(int)p[1]] = true;
    }
    const bool has_day = has['F'] || ((has['d'] || has['e']) && (has['m'] || has['b'] || has['B']));
    return has_day || has['s'] ? NULL : "it needs a day and a month, as in %d/%m/%Y %H:%M:%S";
}

static void settle_order(struct rw_line_time *t)
{
    const int first = t->month, second = t->day;
    if (first > 12) {
        t->order = RW_LINE_DAY_FIRST;
        t->month = second;
        t->day = first;
    } else if (second > 12 || first == second) {
        t->order = first == second ? RW_LINE_FIXED_ORDER : RW_LINE_MONTH_FIRST;
    }
}

static int two_digits(const char *p)
{
    return (p[0] - '0') * 10 + (p[1] - '0');
}

/* A short cut for the first of the formats, as most programs write it. */
static bool take_iso_time(struct cursor *c)
{
    enum { BYTES = 19 };
    static const char form[] = "0000-00-00T00:00";
    static const rw_lanes slack = {9, 9, 9, 9, 0, 9, 9, 0, 9, 9, 0, 9, 9, 0, 9, 9};
    const char *p = c->at;
    if (c->end - p < BYTES ||
        rw_lanes_mask((rw_lanes)(rw_lanes_load(p) - rw_lanes_load(form) > slack)) || p[16] != ':' ||
        !rw_text_is_digit(p[17]) || !rw_text_is_digit(p[18]))
        return false;
    const int year = two_digits(p) * 100 + two_digits(p + 2);
    if (year < 1970)
        return false;
    c->time.year = year;
    c->time.month = two_digits(p + 5);
    c->time.day = two_digits(p + 8);
    c->time.hour = two_digits(p + 11);
    c->time.minute = two_digits(p + 14);
    c->time.second = two_digits(p + 17);
    c->at += BYTES;
    take_part_of_second(c);
    if (next_of(c, 0) == 'Z' && (next_of(c, 1) == 0 || next_of(c, 1) == ' ')) {
        c->time.zone = RW_LINE_OFFSET;
        c->at++;
    }
    return true;
}

static bool read_as(struct rw_str text, const char *format, struct rw_line_time *ret_time)
{
    struct cursor c = {text.p, text.p, text.p + text.n, {.zone = RW_LINE_NO_ZONE}};
    struct rw_line_time *t = &c.time;
    if (!((format == with_digit_first[0] && take_iso_time(&c)) || take_format(&c, format)) ||
        rw_text_is_digit(next_of(&c, 0)))
        return false;
    if (!t->zone && !t->unix_ns)
        take_conversion(&c, 'o', "");
    if (t->order)
        settle_order(t);
    if (!t->unix_ns && (t->month < 1 || t->month > 12 || t->day < 1 ||
                        t->day > rw_days_in_month(t->year, t->month) || t->hour > 23 ||
                        t->minute > 59 || t->second > 60 || t->year > 2261))
        return false;
    t->text = rw_text_between(c.start, c.at);
    *ret_time = *t;
    return true;
}

/* Access logs begin with one, and it would be tried by every format. */
static bool is_ip_address(struct rw_str text)
{
    int32_t at = 0;
    for (int part = 0; part < 3; part++, at++) {
        const int32_t start = at;
        while (at - start < 3 && rw_text_is_digit(text.p[at]))
            at++;
        if (text.p[at] != '.')
            return false;
    }
    return true;
}

static bool begins_with_name(struct rw_str text)
{
    struct cursor month = {text.p, text.p, text.p + text.n, {.zone = RW_LINE_NO_ZONE}}, day = month;
    return take_name(&month, rw_month_names) || take_name(&day, rw_weekday_names);
}

bool rw_line_time_read(struct rw_str text, const char *format, struct rw_line_time *ret_time)
{
    enum { SHORTEST = 12 };
    if (format)
        return read_as(text, format, ret_time);
    if (text.n < SHORTEST || !rw_text_is_word(text.p[0]) || is_ip_address(text) ||
        (rw_text_is_letter(text.p[0]) && !begins_with_name(text)))
        return false;
    for (const char *const *f = rw_text_is_letter(text.p[0]) ? with_name_first : with_digit_first;
         *f; f++)
        if (read_as(text, *f, ret_time))
            return true;
    return false;
}

/* ---- numbers ---- */

/* As in 1.7e9. A double is exact to the millisecond. */
static int64_t unix_ns_with_exponent(struct rw_str number)
{
    double ms = rw_json_is_number(number) ? rw_text_number(number) * 1000 : 0;
    for (int i = 0; i < 3 && ms >= 1e14; i++)
        ms /= 1000;
    return ms > 0 && ms < 9e12 ? (int64_t)(ms + 0.01) * 1000000 : 0;
}

/* From 2001 on the units have 10, 13, 16 and 19 digits, before that one less. */
int64_t rw_line_unix_ns(struct rw_str number)
{
    enum { NS_DIGITS = 19 };
    uint64_t ns = 0;
    int32_t whole = 0, digits = 0;
    while (whole < number.n && rw_text_is_digit(number.p[whole]))
        whole++;
    for (int32_t i = 0; i < number.n; i++) {
        if (i == whole && number.p[i] == '.')
            continue;
        if (!rw_text_is_digit(number.p[i]))
            return unix_ns_with_exponent(number);
        if (digits++ < NS_DIGITS)
            ns = ns * 10 + (uint64_t)(number.p[i] - '0');
    }
    if (whole < 9 || whole > NS_DIGITS || whole % 3 == 2 || number.p[0] == '0')
        return 0;
    for (; digits < NS_DIGITS; digits++)
        ns *= 10;
    ns /= whole % 3 == 0 ? 10 : 1;
    return ns < 9 * (uint64_t)NS_PER_S * NS_PER_S ? (int64_t)ns : 0;
}

bool rw_line_time_of_value(struct rw_str value, const char *format, struct rw_line_time *ret_time)
{
    const int64_t ns = format ? 0 : rw_line_unix_ns(value);
    if (!ns)
        return rw_line_time_read(value, format, ret_time);
    *ret_time = (struct rw_line_time){.text = value, .unix_ns = ns};
    return true;
}

/* ---- the calendar ---- */

int rw_line_year_of(int64_t unix_s)
{
    return rw_date_of(unix_s / DAY_S - (unix_s % DAY_S < 0)).year;
}

int64_t rw_line_clock_s(const struct rw_line_time *t, int64_t now_ms)
{
    const int64_t tomorrow_s = now_ms / 1000 + DAY_S;
    const int in_day = (t->hour * 60 + t->minute) * 60 + t->second;
    int year = t->year ? t->year : rw_line_year_of(tomorrow_s);
    while (!t->year && (t->day > rw_days_in_month(year, t->month) ||
                        rw_days_of(year, t->month, t->day) * DAY_S + in_day > tomorrow_s))
        year--;
    return rw_days_of(year, t->month, t->day) * DAY_S + in_day;
}
