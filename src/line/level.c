/*
 * Levels by the names and numbers that loggers write. Names mean the same everywhere; numbers do
 * not, so it is the field that says whose scale it is: 30 is a warning in Python's levelno, and
 * information in pino's level. A single digit in a field of a common name says nothing: 0 is the
 * worst in syslog, and debug in Nextcloud.
 */
#include "line/level.h"

#include <strings.h>
#include "base/text.h"

struct name {
    char text[14];
    uint8_t n;
    int8_t rank;
};

/* clang-format off */
#define NAME(text, rank) {text, sizeof(text) - 1, rank}

/* The most frequent come first. */
static const struct name names[] = {
    NAME("info", 2), NAME("error", 5), NAME("warn", 4), NAME("debug", 1), NAME("warning", 4),
    NAME("information", 2), NAME("err", 5), NAME("trace", 0), NAME("notice", 3), NAME("fatal", 8),
    NAME("critical", 6), NAME("crit", 6),
    /* abbreviations */
    NAME("i", 2), NAME("e", 5), NAME("w", 4), NAME("d", 1), NAME("f", 8), NAME("t", 0),
    NAME("v", 0), NAME("c", 6), NAME("n", 3), NAME("a", 7), NAME("inf", 2), NAME("wrn", 4),
    NAME("dbg", 1), NAME("trc", 0), NAME("vrb", 0), NAME("ftl", 8), NAME("pnc", 8),
    /* log15, .NET's console */
    NAME("eror", 5), NAME("dbug", 1), NAME("trce", 0), NAME("fail", 5),
    /* logrus, structlog */
    NAME("erro", 5), NAME("fata", 8), NAME("pani", 8), NAME("debu", 1), NAME("trac", 0),
    NAME("exception", 5),
    /* java.util.logging */
    NAME("severe", 5), NAME("config", 1), NAME("fine", 1), NAME("finer", 0), NAME("finest", 0),
    /* winston */
    NAME("verbose", 0), NAME("silly", 0), NAME("http", 1),
    /* syslog and others */
    NAME("success", 3), NAME("informational", 2), NAME("alert", 7), NAME("emerg", 8),
    NAME("emergency", 8), NAME("panic", 8), NAME("dpanic", 6),
    /* PostgreSQL, MySQL */
    NAME("log", 2), NAME("note", 3)};
/* clang-format on */

/* clang-format off */
#define SCALE(...)                                                                                 \
    {sizeof((struct rw_line_step[]){__VA_ARGS__}) / sizeof(struct rw_line_step), {__VA_ARGS__}}

static const struct rw_line_scale
    of_syslog = SCALE({0, 8}, {1, 7}, {2, 6}, {3, 5}, {4, 4}, {5, 3}, {6, 2}, {7, 1}, {8, -1}),
    of_nextcloud = SCALE({0, 1}, {1, 2}, {2, 4}, {3, 5}, {4, 8}, {5, -1}),
    of_dotnet = SCALE({0, 0}, {1, 1}, {2, 2}, {3, 4}, {4, 5}, {5, 6}, {6, -1}),
    of_otel = SCALE({1, 0}, {5, 1}, {9, 2}, {13, 4}, {17, 5}, {21, 8}, {25, -1}),
    of_python = SCALE({0, 0}, {10, 1}, {20, 2}, {25, 3}, {30, 4}, {40, 5}, {50, 6}),
    of_pino = SCALE({10, 0}, {20, 1}, {30, 2}, {40, 4}, {50, 5}, {60, 8}, {100, -1}),
    /* From 100 on, a number's size tells the scale: Monolog; java.util.logging from 700 on; log4j
     * and logback from 5000 on. */
    by_size = SCALE({100, 1}, {200, 2}, {250, 3}, {300, 4}, {400, 5}, {500, 6}, {550, 7}, {600, 8},
                    {700, 1}, {800, 2}, {900, 4}, {1000, 5}, {1001, -1}, {5000, 0}, {10000, 1},
                    {20000, 2}, {30000, 4}, {40000, 5}, {50000, 8}, {50001, -1});
/* clang-format on */

static int step_of(const struct rw_line_scale *scale, int number)
{
    int rank = -1;
    for (size_t i = 0; i < scale->n && scale->steps[i].from <= number; i++)
        rank = scale->steps[i].rank;
    return rank;
}

static bool read_number(struct rw_str text, int *ret_number)
{
    const int32_t sign = text.n > 0 && text.p[0] == '-';
    int v = 0;
    if (text.n < 1 + sign || text.n > 6)
        return false;
    for (int32_t i = sign; i < text.n; i++) {
        if (!rw_text_is_digit(text.p[i]))
            return false;
        v = v * 10 + (text.p[i] - '0');
    }
    *ret_number = sign ? -v : v;
    return true;
}

static bool is_name(struct rw_str text, const struct name *name)
{
    if (text.n != name->n || rw_text_lower(text.p[0]) != name->text[0])
        return false;
    for (int32_t i = 1; i < text.n; i++)
        if (rw_text_lower(text.p[i]) != name->text[i])
            return false;
    return true;
}

/* Without blanks, the colours that some write around it, and the distance of "INFO+2", "DEBUG-4",
 * "ERROR2". */
static struct rw_str bare(struct rw_str text, bool *ret_below)
{
    const char *p = text.p, *end = text.p + text.n, *m;
    if (p < end && *p == '\x1b' && (m = memchr(p, 'm', (size_t)text.n)) != NULL) {
        p = m + 1;
        const char *escape = memchr(p, '\x1b', (size_t)(end - p));
        end = escape ? escape : end;
    }
    while (p < end && *p == ' ')
        p++;
    while (end > p && end[-1] == ' ')
        end--;
    const char *digits = end;
    while (digits > p && digits[-1] >= '0' && digits[-1] <= '9')
        digits--;
    *ret_below = digits < end && digits > p && digits[-1] == '-';
    if (digits < end && digits > p && (digits[-1] == '+' || digits[-1] == '-'))
        digits--;
    return (struct rw_str){p, (int32_t)((digits > p ? digits : end) - p)};
}

int rw_line_level(struct rw_str text)
{
    bool below = false;
    if (text.n < 1)
        return -1;
    char last = text.p[text.n - 1];
    if (text.p[0] <= ' ' || last <= '9')
        text = bare(text, &below);
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++)
        if (is_name(text, &names[i]))
            return below && names[i].rank > 0 ? names[i].rank - 1 : names[i].rank;
    return -1;
}

static bool ends_with(struct rw_str text, const char *end)
{
    const size_t n = strlen(end);
    return (size_t)text.n >= n && strncasecmp(text.p + text.n - n, end, n) == 0;
}

int rw_line_level_in(struct rw_str field, struct rw_str text)
{
    int number;
    if (!read_number(text, &number))
        return rw_line_level(text);
    if (rw_str_is(field, "levelno") || rw_str_is(field, "level_number"))
        return step_of(&of_python, number);
    if (field.n > 6 && ends_with(field, "number"))
        return step_of(&of_otel, number);
    if (rw_str_is(field, "PRIORITY") || rw_str_is(field, "syslog_severity"))
        return step_of(&of_syslog, number);
    return step_of(number < 100 ? &of_pino : &by_size, number);
}

int rw_line_level_on(const struct rw_line_scale *scale, struct rw_str text)
{
    int number;
    return read_number(text, &number) ? step_of(scale, number) : rw_line_level(text);
}

const struct rw_line_scale *rw_line_scale_named(struct rw_str name)
{
    static const struct {
        const char *name;
        const struct rw_line_scale *scale;
    } scales[] = {{"syslog", &of_syslog}, {"nextcloud", &of_nextcloud}, {"dotnet", &of_dotnet},
                  {"otel", &of_otel},     {"python", &of_python},       {"pino", &of_pino}};
    for (size_t i = 0; i < sizeof(scales) / sizeof(scales[0]); i++)
        if (rw_str_is(name, scales[i].name))
            return scales[i].scale;
    return NULL;
}

bool rw_line_scale_read(struct rw_str text, struct rw_line_scale *ret_scale)
{
    const struct rw_line_scale *named = rw_line_scale_named(text);
    struct rw_line_scale scale = {0};
    while (!named && text.n > 0) {
        struct rw_str step = rw_text_cut(&text, ',');
        int from;
        if (scale.n == RW_LINE_STEPS_MAX || !read_number(rw_text_cut(&step, ':'), &from) ||
            rw_line_level(step) < 0 || (scale.n > 0 && from <= scale.steps[scale.n - 1].from))
            return false;
        scale.steps[scale.n++] = (struct rw_line_step){from, rw_line_level(step)};
    }
    *ret_scale = named ? *named : scale;
    return true;
}

const char *rw_line_level_name(int rank)
{
    static const char *const by_rank[] = {"trace", "debug",    "info",  "notice", "warn",
                                          "error", "critical", "alert", "fatal"};
    return rank < 0 ? NULL : by_rank[rank];
}
