/* Runs of plain characters are required, unless a quantifier makes them or their group optional. */
#include "search/literals.h"

#include "line/text.h"

enum { DEPTH_MAX = 16, LITERAL_MAX = 128 };

struct pattern {
    struct rw_query *query;
    const char *at, *end;
    bool ignore_case, unknown;
    char literal[LITERAL_MAX];
    int32_t n;
};

enum repeat { ONCE, AT_LEAST_ONCE, OPTIONAL };

static void give_up(struct pattern *p)
{
    p->unknown = true;
    p->at = p->end;
}

/* Takes the next character if it is one of these. */
static bool take_one_of(struct pattern *p, const char *set)
{
    const bool found = p->at < p->end && *p->at && strchr(set, *p->at);
    p->at += found;
    return found;
}

static struct rw_filter *add_filter(struct pattern *p, struct rw_filter *parent, struct rw_filter f)
{
    struct rw_filter *added = rw_query_add(p->query, parent, f);
    if (!added)
        give_up(p);
    return added;
}

static void end_literal(struct pattern *p, struct rw_filter *all)
{
    if (p->n > 0)
        add_filter(p, all, (struct rw_filter){RW_FILTER_TEXT, .text = {p->literal, p->n}});
    p->n = 0;
}

static enum repeat read_quantifier(struct pattern *p)
{
    const enum repeat repeat = take_one_of(p, "+")     ? AT_LEAST_ONCE
                               : take_one_of(p, "*?{") ? OPTIONAL
                                                       : ONCE;
    if (repeat == ONCE)
        return ONCE;
    if (p->at[-1] == '{') {
        while (take_one_of(p, "0123456789,"))
            continue;
        if (!take_one_of(p, "}"))
            give_up(p);
    }
    take_one_of(p, "?+");
    return repeat;
}

static void skip_escape(struct pattern *p)
{
    if (take_one_of(p, "dDwWsSbBAzZnrt"))
        return;
    if (p->at == p->end || rw_text_is_word(*p->at) || (uint8_t)*p->at >= 0x80)
        give_up(p);
    else
        p->at++;
}

static void skip_class(struct pattern *p)
{
    take_one_of(p, "^");
    take_one_of(p, "]");
    while (p->at < p->end && !take_one_of(p, "]")) {
        const char c = *p->at++;
        if (c == '\\')
            skip_escape(p);
        else if (c == '[' && take_one_of(p, ":.="))
            give_up(p);
    }
}

/* The one character that the next item stands for; empty when it may be others. */
static struct rw_str read_item(struct pattern *p)
{
    const char *from = p->at;
    if (take_one_of(p, "\\")) {
        skip_escape(p);
        return (struct rw_str){p->at - 1, !rw_text_is_word(p->at[-1])};
    }
    if (take_one_of(p, "[")) {
        skip_class(p);
    } else if (take_one_of(p, "*+?")) {
        give_up(p);
    } else if (!take_one_of(p, ".^$")) {
        if (*p->at++ == '{' && take_one_of(p, "0123456789, "))
            give_up(p);
        while (p->at < p->end && p->at - from < 4 && (*p->at & 0xc0) == 0x80)
            p->at++;
        if (!p->ignore_case || (uint8_t)*from < 0x80) /* PCRE2 folds more letters than we do */
            return rw_text_between(from, p->at);
    }
    return RW_STR_LIT("");
}

static void read_character(struct pattern *p, struct rw_filter *all)
{
    const struct rw_str character = read_item(p);
    const enum repeat repeat = read_quantifier(p);
    if (repeat != OPTIONAL) {
        memcpy(p->literal + p->n, character.p, (size_t)character.n);
        p->n += character.n;
    }
    if (repeat != ONCE || character.n == 0 || p->n > LITERAL_MAX - 4)
        end_literal(p, all);
}

/* Of (?P<name>...) or (?<name>...). */
static bool take_group_name(struct pattern *p)
{
    if (!take_one_of(p, "P<"))
        return false;
    if (p->at[-1] == 'P' && !take_one_of(p, "<"))
        give_up(p);
    while (p->at < p->end && rw_text_is_word(*p->at))
        p->at++;
    if (!take_one_of(p, ">"))
        give_up(p);
    return true;
}

static struct rw_filter read_alternatives(struct pattern *p, int depth);

static void read_group(struct pattern *p, struct rw_filter *all, int depth)
{
    end_literal(p, all);
    if (take_one_of(p, "?") && !take_group_name(p)) {
        while (take_one_of(p, "ims"))
            p->ignore_case |= p->at[-1] == 'i';
        if (take_one_of(p, ")"))
            return;
        if (!take_one_of(p, ":>"))
            give_up(p);
    }
    if (depth == DEPTH_MAX)
        give_up(p);
    const struct rw_filter any = read_alternatives(p, depth + 1);
    if (!take_one_of(p, ")"))
        give_up(p);
    if (read_quantifier(p) != OPTIONAL)
        add_filter(p, all, any);
}

static struct rw_filter read_alternatives(struct pattern *p, int depth)
{
    struct rw_filter any = {.kind = RW_FILTER_OR};
    do {
        struct rw_filter *all = add_filter(p, &any, (struct rw_filter){.kind = RW_FILTER_AND});
        while (p->at < p->end && *p->at != '|' && *p->at != ')') {
            if (take_one_of(p, "("))
                read_group(p, all, depth);
            else
                read_character(p, all);
        }
        end_literal(p, all);
    } while (take_one_of(p, "|"));
    return any;
}

void rw_regex_literals(struct rw_query *q, struct rw_filter *all, struct rw_str pattern)
{
    struct pattern p = {.query = q, .at = pattern.p, .end = pattern.p + pattern.n};
    const struct rw_filter any = read_alternatives(&p, 0);
    if (!p.unknown && p.at == p.end)
        rw_query_add(q, all, any);
}
