/* Loggers begin a line with a time, a level, and names of threads, files or containers, in any
 * order. What reads like a sentence is the message, and a time in it is not the line's. */
#include "line/head.h"

#include "line/level.h"
#include "line/text.h"
#include "line/date.h"

#define SLOW_QUERY RW_STR_LIT("# Time: ") /* MySQL, MariaDB */

enum { LOOK_BYTES = 160, WORDS_BEFORE_TIME_MAX = 5, LEVEL_BYTES_MAX = 9, TIME_NUMBERS_MIN = 5 };

/* As glog and Kubernetes begin a line: "E0102 15:04:05", or with a year. */
static bool is_glog(struct rw_str text)
{
    const int32_t blank = text.n > 12 && rw_text_is_digit(text.p[5]) ? 9 : 5;
    return text.n > 8 && rw_text_is_digit(text.p[1]) && rw_text_is_among(text.p[0], "IWEF") &&
           rw_text_is_digit(text.p[4]) && text.p[blank] == ' ' && text.p[blank + 3] == ':';
}

/* ---- the time ---- */

static bool is_separator(char c)
{
    return c == ' ' || c == '\t' || c == ',' || c == ';' || c == '|';
}

static struct rw_str without(struct rw_str text, int32_t n)
{
    return (struct rw_str){text.p + n, text.n - n};
}

static struct rw_str skip_separators(struct rw_str text)
{
    while (text.n > 0 && is_separator(text.p[0]))
        text = without(text, 1);
    return text;
}

/* Takes a word, or what is in brackets. False: it is prose, or a pair. */
static bool take_head_word(struct rw_str *rest)
{
    struct rw_str word = {rest->p, 0};
    int32_t letters = 0;
    int depth = 0;
    bool is_data = false;
    while (word.n < rest->n && (depth > 0 || !is_separator(word.p[word.n]))) {
        const char c = word.p[word.n++];
        depth += (c == '[') - (c == ']');
        is_data |= depth <= 0 && (c == '=' || c == '"' || c == '{');
        letters += (uint8_t)c >= 0x80 || (rw_text_is_word(c) && !rw_text_is_digit(c));
        if (depth <= 0 && (c == ']' || (c == ':' && letters == word.n - 1)))
            break;
    }
    *rest = without(*rest, word.n);
    while (rest->n > 0 && rest->p[0] == ' ')
        *rest = without(*rest, 1);
    word.n -= word.p[word.n - 1] == ':';
    const bool names_container = rest->n > 0 && rest->p[0] == '|';
    return !is_data && (letters < word.n || names_container || rw_line_level(word) >= 0);
}

bool rw_line_head_is_prose(struct rw_str text)
{
    while ((text = skip_separators(text)).n > 0)
        if (!take_head_word(&text))
            return true;
    return false;
}

/* A number is a time only where a format has it so: first with a fraction (Squid), in brackets
 * (Nagios) or before a level; or before the same day written out. */
static bool read_unix_time(struct rw_str text, bool is_first, bool in_brackets,
                           struct rw_line_time *ret_time)
{
    enum { DIGITS = 10, DAY_S = 86400 };
    struct rw_line_time t, day;
    if (text.n <= DIGITS || text.p[0] != '1' || !rw_line_time_read(text, "%s", &t))
        return false;
    const struct rw_str rest = without(text, t.text.n);
    const int64_t into_day_s = rw_line_time_read(skip_separators(rest), "%Y%-%m%-%d", &day)
                                   ? t.unix_ns / 1000000000 - rw_line_clock_s(&day, 0)
                                   : INT64_MAX;
    const bool is_set_off = in_brackets ? rest.n > 0 && rest.p[0] == ']'
                                        : text.p[DIGITS] == '.' ||
                                              rw_line_head_level(rest).p == skip_separators(rest).p;
    if (!(is_first && is_set_off) && (into_day_s < -DAY_S || into_day_s > (int64_t)2 * DAY_S))
        return false;
    *ret_time = t;
    return true;
}

static bool read_audit_time(struct rw_str text, struct rw_line_time *ret_time)
{
    static const char sign[] = " msg=audit(";
    const char *p =
        memmem(text.p, text.n < LOOK_BYTES ? (size_t)text.n : LOOK_BYTES, sign, strlen(sign));
    return p &&
           rw_line_time_read(rw_text_between(p + strlen(sign), text.p + text.n), "%s", ret_time);
}

/* Web servers, proxies and load balancers have names of all kinds before it. */
static bool read_web_time(struct rw_str text, struct rw_line_time *ret_time)
{
    for (int32_t i = 0; i + 8 < text.n && i < LOOK_BYTES && text.p[i] != '"' && text.p[i] != '=';
         i++)
        if (text.p[i] == '[' && text.p[i + 3] == '/' && text.p[i + 7] == '/')
            return rw_line_time_read(without(text, i + 1), NULL, ret_time);
    return false;
}

/* A logger's name may be a plain word. But only loggers write a comma before milliseconds, and
 * Go's has slashes behind its prefix. */
static bool read_time_behind_name(struct rw_str text, struct rw_line_time *ret_time)
{
    text = skip_separators(text);
    return (rw_line_has_form_at(text, 0, "9999-99-99 99:99:99,999") ||
            rw_line_has_form_at(text, 0, "9999/99/99 99:99:99 ")) &&
           rw_line_time_read(text, NULL, ret_time);
}

static bool find_by_format(struct rw_str text, const char *format, struct rw_line_time *ret_time)
{
    for (int32_t i = 0; i < text.n && i < 4 * LOOK_BYTES; i++)
        if ((i == 0 || !rw_text_is_word(text.p[i - 1])) &&
            rw_line_time_read(without(text, i), format, ret_time))
            return true;
    return false;
}

/* A clock has a digit before a colon or a dot, or six digits in a row, and so has a Unix time
 * unless it has an exponent. A colour may interrupt either. */
bool rw_line_may_have_time(struct rw_str text)
{
    enum { RUN = 6 };
    int run = 0;
    for (int32_t i = 0; i < text.n; i++) {
        const char c = text.p[i];
        if (rw_text_is_digit(c)) {
            if (++run == RUN)
                return true;
        } else if (run > 0) {
            if (c == ':' || c == '.' || (c | 32) == 'e' || c == RW_TEXT_ESC)
                return true;
            run = 0;
        }
    }
    return false;
}

bool rw_line_head_time(struct rw_str text, const char *format, struct rw_line_time *ret_time)
{
    if (format)
        return find_by_format(text, format, ret_time);
    if (is_glog(text))
        return rw_line_time_read(without(text, 1), NULL, ret_time);
    if (text.n > SLOW_QUERY.n && text.p[0] == '#' &&
        !memcmp(text.p, SLOW_QUERY.p, (size_t)SLOW_QUERY.n))
        return rw_line_time_read(without(text, SLOW_QUERY.n), NULL, ret_time) ||
               rw_line_time_read(without(text, SLOW_QUERY.n), "%y%m%d %H:%M:%S", ret_time);
    struct rw_str rest = text;
    for (int words = 0; words <= WORDS_BEFORE_TIME_MAX && (rest = skip_separators(rest)).n > 0;
         words++) {
        const bool opens = rw_text_is_among(rest.p[0], "[(<\"'");
        const struct rw_str word = without(rest, opens);
        if (rw_line_time_read(word, NULL, ret_time) ||
            read_unix_time(word, words == 0, opens, ret_time))
            return true;
        if (take_head_word(&rest) || (words == 0 && rw_line_head_level(rest).p == rest.p))
            continue;
        if (read_time_behind_name(rest, ret_time))
            return true;
        break;
    }
    return read_web_time(text, ret_time) || read_audit_time(text, ret_time);
}

/* ---- the level ---- */

/* Fewer names count than in a field: HTTP and CONFIG in a sentence are no levels. */
static bool is_level(struct rw_str word, bool follows_time, bool leads, bool is_closed)
{
    static const char *const anywhere[] = {"info",   "warn",  "error",  "debug", "warning",
                                           "trace",  "fatal", "notice", "crit",  "critical",
                                           "severe", "emerg", "alert",  "panic", "err",
                                           "inf",    "wrn",   "dbg",    "ftl",   NULL};
    /* Of .NET, log15, Serilog, java.util.logging, PostgreSQL and MySQL. */
    static const char *const leading[] = {"fail", "dbug",  "trce",   "eror",    "vrb",       "trc",
                                          "fine", "finer", "finest", "verbose", "emergency", NULL};
    char lower[LEVEL_BYTES_MAX];
    bool is_upper = true;
    if (!is_closed && !follows_time && word.p[1] >= 'a') /* as most words of a sentence are */
        return false;
    if (rw_str_is(word, "LOG") || rw_str_is(word, "Note"))
        return is_closed && word.p[word.n] == (word.n == 3 ? ':' : ']');
    for (int32_t i = 0; i < word.n; i++) {
        lower[i] = rw_text_lower(word.p[i]);
        is_upper &= lower[i] != word.p[i];
    }
    word.p = lower;
    if (leads && (is_closed || (is_upper && follows_time)) && rw_text_is_one_of(word, leading))
        return true;
    return (is_upper || is_closed || follows_time) && rw_text_is_one_of(word, anywhere);
}

/* As logrus begins a line on a terminal: "ERRO[0001]". */
static bool is_logrus(struct rw_str text)
{
    static const char *const names[] = {"TRAC[", "DEBU[", "ERRO[", "FATA[", "PANI[", NULL};
    return text.n > 5 && rw_text_is_one_of((struct rw_str){text.p, 5}, names);
}

struct rw_str rw_line_head_level(struct rw_str text)
{
    if (is_logrus(text))
        return (struct rw_str){text.p, 4};
    for (int32_t at = 0, numbers = 0, words = 0; at < text.n && at < LOOK_BYTES; at++) {
        struct rw_str word = {text.p + at, 0};
        for (; at < text.n && rw_text_is_word(text.p[at]); at++)
            word.n++;
        if (word.n == 0 || rw_text_is_digit(word.p[0])) {
            numbers += word.n > 0;
            continue;
        }
        const bool leads = words++ == 0, follows_time = leads && numbers >= TIME_NUMBERS_MIN;
        const bool is_closed =
            at < text.n && text.p[at] != ' ' && rw_text_is_among(text.p[at], "]:>|\t");
        const bool is_android =
            follows_time && word.n == 1 && rw_text_is_among(word.p[0], "VDIWEF");
        if (is_android || is_glog(rw_text_between(word.p, text.p + text.n)))
            return (struct rw_str){word.p, 1};
        if (word.n >= 3 && word.n <= LEVEL_BYTES_MAX &&
            is_level(word, follows_time, leads, is_closed))
            return word;
    }
    return RW_STR_NULL;
}

struct rw_str rw_line_head_stated_level(struct rw_str text)
{
    struct rw_line_time time;
    const struct rw_str level = rw_line_head_level(text);
    if (!level.p || (level.p > text.p && rw_text_is_among(level.p[-1], "-/"))) /* %LINK-4-ERROR: */
        return RW_STR_NULL;
    const bool is_in_head = !rw_line_head_is_prose(rw_text_between(text.p, level.p)) ||
                            rw_line_head_time(text, NULL, &time);
    return is_in_head ? level : RW_STR_NULL;
}
