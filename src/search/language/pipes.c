/* What is done with the matches: extractions, at most one grouping, then sort, then limit. A filter
 * may stand anywhere before the limit. */
#include "base/units.h"
#include "search/language/parser.h"
#include "line/parse.h"
#include "search/extract.h"
#include "search/match.h"

#define STOPS "()|,:"

enum { TOP_DEFAULT = 10, ENTRY_LINES_MAX = 300 };

static struct rw_str parse_name(struct rw_parser *p)
{
    rw_parser_peek(p);
    struct rw_str name = rw_parser_text(p, STOPS);
    if (name.n == 0)
        rw_parser_fail(p, p->at, "expected a name");
    return name;
}

static int64_t parse_integer(struct rw_parser *p)
{
    int64_t n = 0;
    rw_parser_peek(p);
    const char *where = p->at;
    if (!rw_units_parse_int(rw_parser_text(p, STOPS), &n) || n < 0)
        rw_parser_fail(p, where, "expected a whole number");
    return n;
}

static void expect_closing(struct rw_parser *p)
{
    if (!rw_parser_sign(p, ")"))
        rw_parser_fail(p, p->at, "expected )");
}

static bool take_span(struct rw_parser *p, int64_t *ret_ms)
{
    const char *where = p->at;
    return rw_parser_accepts_time(p, where,
                                  rw_typed_span(rw_parser_text(p, STOPS), RW_SPAN_MS, ret_ms));
}

static void parse_step(struct rw_parser *p)
{
    const char *where = p->at;
    int64_t *step = &p->query->step_ms;
    if (!rw_parser_take(p, ":") || !take_span(p, step) || *step < 1)
        rw_parser_fail(p, where, "expected a step, as in _time:5m");
    if (!rw_parser_keyword(p, "offset"))
        return;
    const bool is_west = !rw_parser_sign(p, "+") && rw_parser_sign(p, "-");
    int64_t ms = 0;
    where = p->at;
    if (rw_typed_span(rw_parser_text(p, STOPS), RW_SPAN_MS, &ms) == RW_TYPED_UNREADABLE ||
        (ms != 0 && ms < 60000))
        rw_parser_fail(p, where, "expected the time zone's offset from UTC, such as 2h or -5h");
    p->query->origin_ms = is_west ? ms : -ms;
}

static void parse_names(struct rw_parser *p, struct rw_str *names, size_t *n)
{
    const bool bracket = rw_parser_sign(p, "(");
    do {
        struct rw_str name = parse_name(p);
        if (names == p->query->by && rw_str_is(name, "_time"))
            parse_step(p);
        else if (*n == RW_QUERY_NAMES_MAX)
            rw_parser_fail(p, p->at, "at most 32 fields can be named");
        else
            names[(*n)++] = name;
    } while (rw_parser_sign(p, ","));
    if (bracket)
        expect_closing(p);
}

static void parse_by(struct rw_parser *p)
{
    if (rw_parser_keyword(p, "by"))
        parse_names(p, p->query->by, &p->query->n_by);
}

static void parse_arguments(struct rw_parser *p, struct rw_query_stat *stat)
{
    const bool bracket = rw_parser_sign(p, "(");
    const char *where = p->at;
    if (stat->kind == RW_STAT_QUANTILE && stat->quantile == 0) {
        stat->quantile = rw_text_number(parse_name(p));
        if (!(stat->quantile >= 0 && stat->quantile <= 1) || !rw_parser_sign(p, ","))
            rw_parser_fail(p, where, "expected 0 to 1 and a field, as in quantile(0.99, took)");
    }
    if (stat->kind == RW_STAT_COUNT && bracket && !strchr("*)", rw_parser_peek(p)))
        stat->kind = RW_STAT_VALUES;
    if (stat->kind > RW_STAT_RATE)
        stat->field = parse_name(p);
    else
        rw_parser_sign(p, "*");
    if (bracket)
        expect_closing(p);
}

static const struct function {
    const char *name;
    enum rw_stat_kind kind;
    double quantile;
} functions[] = {
    {"count", RW_STAT_COUNT, 0},       {"count_uniq", RW_STAT_DISTINCT, 0},
    {"rate", RW_STAT_RATE, 0},         {"sum", RW_STAT_SUM, 0},
    {"avg", RW_STAT_AVG, 0},           {"min", RW_STAT_MIN, 0},
    {"max", RW_STAT_MAX, 0},           {"quantile", RW_STAT_QUANTILE, 0},
    {"median", RW_STAT_QUANTILE, 0.5}, {"p50", RW_STAT_QUANTILE, 0.5},
    {"p90", RW_STAT_QUANTILE, 0.9},    {"p95", RW_STAT_QUANTILE, 0.95},
    {"p99", RW_STAT_QUANTILE, 0.99},   {0},
};

static void parse_stat(struct rw_parser *p)
{
    struct rw_query *q = p->query;
    const struct function *function = functions;
    rw_parser_peek(p);
    const char *where = p->at;
    while (function->name && !rw_parser_keyword(p, function->name))
        function++;
    if (!function->name || q->n_stats == RW_QUERY_NAMES_MAX) {
        rw_parser_fail(p, where,
                       "expected up to 32 of count, count_uniq, rate, sum, avg, min, max, median, "
                       "p90, p95, p99 and quantile");
        return;
    }
    struct rw_query_stat *stat = &q->stats[q->n_stats++];
    *stat = (struct rw_query_stat){function->kind, .quantile = function->quantile};
    parse_arguments(p, stat);
    stat->name = stat->field.n ? rw_text_between(where, p->at) : rw_str(function->name);
    if (rw_parser_keyword(p, "as"))
        stat->name = parse_name(p);
}

static void parse_stats(struct rw_parser *p)
{
    parse_by(p);
    do
        parse_stat(p);
    while (rw_parser_sign(p, ","));
    parse_by(p);
}

static void add_count(struct rw_query *q)
{
    q->stats[q->n_stats++] = (struct rw_query_stat){RW_STAT_COUNT, .name = RW_STR_LIT("count")};
}

static void parse_count(struct rw_parser *p)
{
    add_count(p->query);
    parse_arguments(p, &p->query->stats[0]);
    parse_by(p);
}

static void parse_uniq(struct rw_parser *p)
{
    add_count(p->query);
    rw_parser_keyword(p, "by");
    parse_names(p, p->query->by, &p->query->n_by);
}

static void parse_top(struct rw_parser *p)
{
    p->query->limit = rw_text_is_digit(rw_parser_peek(p)) ? parse_integer(p) : TOP_DEFAULT;
    p->query->sort = RW_STR_LIT("count");
    parse_uniq(p);
}

/* A statistic without "as" is named as it is written: avg(took). */
static struct rw_str parse_column(struct rw_parser *p)
{
    const struct rw_str name = parse_name(p);
    if (p->query->kind == RW_QUERY_ROWS || name.p + name.n != p->at || !rw_parser_take(p, "(") ||
        rw_parser_take(p, ")") || rw_parser_take(p, "*)"))
        return name;
    while (p->at < p->end && *p->at != ')')
        p->at++;
    expect_closing(p);
    return rw_text_between(name.p, p->at);
}

static void parse_sort(struct rw_parser *p)
{
    struct rw_query *q = p->query;
    if (q->limit >= 0)
        rw_parser_fail(p, p->at, "sort must come before limit, and cannot follow top");
    rw_parser_keyword(p, "by");
    bool bracket = rw_parser_sign(p, "(");
    const bool has_minus = rw_parser_sign(p, "-");
    q->sort = parse_column(p);
    bracket = bracket && !rw_parser_sign(p, ")");
    q->ascending = rw_parser_keyword(p, "asc") || !(rw_parser_keyword(p, "desc") || has_minus);
    if (bracket)
        expect_closing(p);
    if (q->kind == RW_QUERY_ROWS && rw_str_is(q->sort, "_time"))
        q->sort.n = 0;
}

static void parse_limit(struct rw_parser *p)
{
    int64_t limit = strchr("|)", rw_parser_peek(p)) ? TOP_DEFAULT : parse_integer(p);
    if (p->query->limit < 0 || limit < p->query->limit)
        p->query->limit = limit;
}

static void parse_fields(struct rw_parser *p)
{
    p->query->n_fields = 0;
    parse_names(p, p->query->fields, &p->query->n_fields);
}

static void parse_context(struct rw_parser *p)
{
    const char *where = p->at;
    p->query->entry_only = rw_parser_keyword(p, "entry");
    p->query->context = p->query->entry_only || rw_parser_keyword(p, "partition")
                            ? RW_CONTEXT_OF_PARTITION
                            : RW_CONTEXT_OF_STREAM;
    int64_t before = p->query->entry_only ? ENTRY_LINES_MAX : parse_integer(p);
    int64_t after = rw_text_is_digit(rw_parser_peek(p)) ? parse_integer(p) : before;
    if (before > RW_QUERY_CONTEXT_MAX || after > RW_QUERY_CONTEXT_MAX)
        rw_parser_fail(p, where, "context is at most 1000 lines each way");
    p->query->before = (int32_t)before;
    p->query->after = (int32_t)after;
}

static void parse_extract(struct rw_parser *p)
{
    enum { EXTRACTIONS_MAX = 16 };
    struct rw_line_pattern *compiled = NULL;
    struct rw_err err = {.text = "out of memory"};
    rw_parser_peek(p);
    const char *where = p->at;
    int n = 0;
    for (const struct rw_extraction *e = p->query->extractions; e; e = e->next)
        n++;
    if (n == EXTRACTIONS_MAX || p->query->sort.p)
        rw_parser_fail(p, where, "extract must come before sort, and can be used at most 16 times");
    if (!rw_parser_at_quote(p))
        rw_parser_fail(p, where, "expected a pattern in quotes, such as \"took <ms> ms\"");
    const struct rw_str pattern = rw_parser_text(p, STOPS);
    if (!p->err.code && rw_line_pattern_new(pattern, &compiled, &err) != RW_OK)
        rw_parser_fail(p, where, err.text);
    rw_line_pattern_free(compiled);
    const struct rw_str from = rw_parser_keyword(p, "from") ? parse_name(p) : RW_STR_LIT("");
    rw_parser_got(p, rw_query_extract(p->query, pattern, from));
}

static void parse_filter(struct rw_parser *p)
{
    struct rw_query *q = p->query;
    struct rw_filter *all = q->filter;
    struct rw_matcher *compiled = NULL;
    struct rw_err err;
    const char *where = p->at;
    if (q->limit >= 0)
        rw_parser_fail(p, where, "filter must come before limit, and cannot follow top");
    if (strchr("|", rw_parser_peek(p)))
        rw_parser_fail(p, where, "expected a filter, such as count:>10");
    for (const struct rw_extraction *e = q->extractions; e; e = e->next)
        all = e->filter;
    if (q->kind != RW_QUERY_ROWS && !q->having)
        q->having = rw_query_add(q, NULL, (struct rw_filter){.kind = RW_FILTER_AND});
    if (q->kind != RW_QUERY_ROWS && !rw_parser_got(p, all = q->having))
        return;
    rw_parse_filters(p, all);
    if (!p->err.code && all != q->filter && rw_matcher_new(all, &compiled, &err) != RW_OK)
        rw_parser_fail(p, where, err.text);
    rw_matcher_free(compiled);
}

static const struct pipe {
    const char *name;
    void (*parse)(struct rw_parser *p);
    enum { ANYWHERE, ON_ROWS, MAKES_GROUPS } place;
} pipes[] = {
    {"stats", parse_stats, MAKES_GROUPS},
    {"count", parse_count, MAKES_GROUPS},
    {"top", parse_top, MAKES_GROUPS},
    {"uniq", parse_uniq, MAKES_GROUPS},
    {"sort", parse_sort, ANYWHERE},
    {"limit", parse_limit, ANYWHERE},
    {"head", parse_limit, ANYWHERE},
    {"fields", parse_fields, ON_ROWS},
    {"context", parse_context, ON_ROWS},
    {"extract", parse_extract, ON_ROWS},
    {"filter", parse_filter, ANYWHERE},
    {"where", parse_filter, ANYWHERE},
    {0},
};

void rw_parse_pipe(struct rw_parser *p)
{
    struct rw_query *q = p->query;
    const struct pipe *pipe = pipes;
    rw_parser_peek(p);
    const char *where = p->at;
    while (pipe->name && !rw_parser_keyword(p, pipe->name))
        pipe++;
    if (!pipe->name && (rw_parser_take(p, "=") || rw_parser_take(p, "~"))) {
        rw_parser_fail(p, where, "this is LogQL; write *\"text\"* or ~\"regex\" without the bar");
    } else if (!pipe->name) {
        rw_parser_fail(p, where,
                       "expected stats, count, top, uniq, sort, limit, fields, context, extract or "
                       "filter; quote "
                       "text that has a |");
    } else if (pipe->place != ANYWHERE && q->kind != RW_QUERY_ROWS) {
        rw_parser_fail(p, where,
                       "only filter, sort and limit can follow stats, count, top or uniq");
    } else if (pipe->place == MAKES_GROUPS &&
               (q->limit >= 0 || q->sort.p || q->before || q->after)) {
        rw_parser_fail(p, where, "counting can not follow sort, limit or context");
    } else {
        if (pipe->place == MAKES_GROUPS)
            q->kind = RW_QUERY_GROUPS;
        pipe->parse(p);
    }
}
