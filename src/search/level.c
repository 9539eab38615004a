/* The names and numbers that loggers use are known to line/level.c; here they become the seven
 * levels that Grafana has colours for. */
#include "search/level.h"

#include "line/level.h"
#include "line/text.h"

enum { LOOK_BYTES = 160, WORD_MAX = 9, TIME_NUMBERS_MIN = 5 };

const char *rw_search_level_name(enum rw_search_level level)
{
    static const char *const names[RW_SEARCH_LEVELS] = {"unknown", "trace", "debug",    "info",
                                                        "warn",    "error", "critical", "fatal"};
    return names[level];
}

static enum rw_search_level of_rank(int rank)
{
    static const enum rw_search_level levels[] = {
        RW_SEARCH_TRACE, RW_SEARCH_DEBUG,    RW_SEARCH_INFO,     RW_SEARCH_INFO, RW_SEARCH_WARN,
        RW_SEARCH_ERROR, RW_SEARCH_CRITICAL, RW_SEARCH_CRITICAL, RW_SEARCH_FATAL};
    return rank < 0 ? RW_SEARCH_UNKNOWN : levels[rank];
}

bool rw_search_level_parse(struct rw_str text, enum rw_search_level *ret_level)
{
    enum rw_search_level level = of_rank(rw_line_level(text));
    if (!level && !rw_str_is(text, "unknown"))
        return false;
    *ret_level = level;
    return true;
}

enum rw_search_level rw_search_level_of_field(struct rw_str name, struct rw_str value)
{
    return of_rank(rw_line_level_in(name, value));
}

/* Fewer names count than in a field: HTTP and CONFIG in a sentence are no levels. */
static enum rw_search_level of_word(struct rw_str word, bool set_off)
{
    static const char *const names[] = {"info",   "warn",  "error",  "debug", "warning",
                                        "trace",  "fatal", "notice", "crit",  "critical",
                                        "severe", "emerg", "alert",  "panic", "err",
                                        "inf",    "wrn",   "dbg",    "ftl",   NULL};
    char lower[WORD_MAX];
    for (int32_t i = 0; i < word.n; i++) {
        lower[i] = rw_text_lower(word.p[i]);
        if (lower[i] == word.p[i] && !set_off)
            return RW_SEARCH_UNKNOWN;
    }
    word.p = lower;
    return rw_text_is_one_of(word, names) ? of_rank(rw_line_level(word)) : RW_SEARCH_UNKNOWN;
}

/* As glog and Kubernetes begin a line: "E0102 15:04:05". */
static bool is_glog(struct rw_str text)
{
    return text.n > 8 && text.p[5] == ' ' && text.p[8] == ':' && rw_text_is_digit(text.p[1]) &&
           rw_text_is_digit(text.p[4]) && memchr("IWEF", text.p[0], 4);
}

/* As logrus begins a line on a terminal: "ERRO[0001]". */
static bool is_logrus(struct rw_str text)
{
    static const char *const names[] = {"TRAC[", "DEBU[", "ERRO[", "FATA[", "PANI[", NULL};
    return text.n > 5 && rw_text_is_one_of((struct rw_str){text.p, 5}, names);
}

enum rw_search_level rw_search_level_of_text(struct rw_str text)
{
    if (is_logrus(text))
        return of_rank(rw_line_level((struct rw_str){text.p, 4}));
    if (is_glog(text))
        return of_rank(rw_line_level((struct rw_str){text.p, 1}));
    enum rw_search_level level = RW_SEARCH_UNKNOWN;
    for (int32_t at = 0, numbers = 0, words = 0; !level && at < text.n && at < LOOK_BYTES; at++) {
        struct rw_str word = {text.p + at, 0};
        for (; at < text.n && rw_text_is_word(text.p[at]); at++)
            word.n++;
        if (word.n == 0 || rw_text_is_digit(word.p[0])) {
            numbers += word.n > 0;
            continue;
        }
        const bool follows_time = words++ == 0 && numbers >= TIME_NUMBERS_MIN;
        if (follows_time && word.n == 1 && memchr("VDIWEF", word.p[0], 6)) /* Android */
            level = of_rank(rw_line_level(word));
        else if (word.n >= 3 && word.n <= WORD_MAX)
            level = of_word(word, follows_time || (at < text.n && memchr("]:>|\t", text.p[at], 5)));
    }
    return level;
}
