/* The names and numbers that loggers use are known to line/level.c; here they become the seven
 * levels that Grafana has colours for. */
#include "search/level.h"

#include "line/level.h"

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
