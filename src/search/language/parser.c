/* The words and quoted texts of the query language, and a query as a whole. */
#include "search/language/parser.h"

void rw_parser_fail(struct rw_parser *p, const char *where, const char *why)
{
    int character = 1;
    for (const char *c = p->start; !p->err.code && c < where; c++)
        character += (*c & 0xc0) != 0x80;
    if (!p->err.code)
        rw_err_set(&p->err, RW_E_INVAL, "character %d: %s", character, why);
    p->at = p->end;
}

bool rw_parser_got(struct rw_parser *p, const void *allocated)
{
    if (!allocated) {
        rw_err_set(&p->err, RW_E_NOMEM, "out of memory");
        p->at = p->end;
    }
    return allocated != NULL;
}

static bool is_blank(char c)
{
    return (uint8_t)c <= ' ';
}

char rw_parser_peek(struct rw_parser *p)
{
    while (p->at < p->end && is_blank(*p->at))
        p->at++;
    return p->at < p->end ? *p->at : 0;
}

bool rw_parser_take(struct rw_parser *p, const char *text)
{
    size_t n = strlen(text);
    if ((size_t)(p->end - p->at) < n || memcmp(p->at, text, n) != 0)
        return false;
    p->at += n;
    return true;
}

bool rw_parser_sign(struct rw_parser *p, const char *text)
{
    return rw_parser_peek(p) && rw_parser_take(p, text);
}

bool rw_parser_keyword(struct rw_parser *p, const char *word)
{
    if (!rw_parser_sign(p, word))
        return false;
    if (p->at == p->end || is_blank(*p->at) || strchr("()|,\"", *p->at))
        return true;
    p->at -= strlen(word);
    return false;
}

bool rw_parser_at_quote(const struct rw_parser *p)
{
    return p->at < p->end && memchr("\"'`", *p->at, 3);
}

struct rw_str rw_parser_pattern(struct rw_parser *p, const char *stops)
{
    const char *from = p->at;
    /* Chat programs and documents turn quotes into these. */
    static const char *const quotes[][2] = {{"“", "”"}, {"‘", "’"}, {"„", "“"}, {"«", "»"}};
    for (size_t i = 0; i < sizeof(quotes) / sizeof(quotes[0]); i++) {
        const char *closing = rw_parser_take(p, quotes[i][0]) ? strstr(p->at, quotes[i][1]) : NULL;
        p->at = closing ? closing + strlen(quotes[i][1]) : from;
        if (closing)
            return rw_text_between(from + strlen(quotes[i][0]), closing);
    }
    if (!rw_parser_at_quote(p)) {
        while (p->at < p->end && !is_blank(*p->at) && !strchr(stops, *p->at))
            p->at++;
        return rw_text_between(from, p->at);
    }
    for (p->at++; p->at < p->end; p->at++) {
        if (*p->at == *from)
            return rw_text_between(from + 1, p->at++);
        p->at += *from == '"' && *p->at == '\\' && p->at + 1 < p->end;
    }
    rw_parser_fail(p, from, "this quote is not closed");
    return RW_STR_LIT("");
}

static bool is_escape(const char *at, const char *end)
{
    return end - at > 1 && *at == '\\' && at[1] && strchr("+-=&|><!(){}[]^\"~*?:/ ", at[1]);
}

/* A word as Kibana's users write it: a\/b\-c. Null, with nothing taken: it has no backslash, or
 * one of its own, as C:\temp\* has. */
static struct rw_str take_escaped_word(struct rw_parser *p, const char *stops)
{
    const char *end = p->at;
    bool has_escapes = false;
    for (; end < p->end && !is_blank(*end) && !strchr(stops, *end); end++) {
        if (*end == '\\' && !is_escape(end++, p->end))
            return RW_STR_NULL;
        has_escapes |= end > p->at && end[-1] == '\\';
    }
    char *word = has_escapes ? rw_arena_alloc(&p->query->arena, (size_t)(end - p->at)) : NULL;
    if (!has_escapes || !rw_parser_got(p, word))
        return RW_STR_NULL;
    int32_t n = 0;
    for (; p->at < end; p->at++)
        word[n++] = *(p->at += *p->at == '\\');
    return (struct rw_str){word, n};
}

struct rw_str rw_parser_text(struct rw_parser *p, const char *stops)
{
    const bool has_escapes = p->at < p->end && *p->at == '"';
    struct rw_str text = rw_parser_at_quote(p) ? RW_STR_NULL : take_escaped_word(p, stops);
    if (!text.p)
        text = rw_parser_pattern(p, stops);
    if (!has_escapes)
        return text;
    char *room = rw_arena_alloc(&p->query->arena, (size_t)text.n + 1);
    return rw_parser_got(p, room) ? rw_text_decode(text, room) : text;
}

void rw_parse_filters_and_pipes(struct rw_parser *p)
{
    rw_parse_filters(p, p->query->filter);
    while (rw_parser_sign(p, "|"))
        rw_parse_pipe(p);
}

int rw_query_parse(struct rw_str text, int64_t now_ms, struct rw_query **ret_query,
                   struct rw_err *ret_err)
{
    if (text.n > RW_QUERY_TEXT_MAX)
        return rw_err_set(ret_err, RW_E_INVAL, "a query has at most %d bytes", RW_QUERY_TEXT_MAX);
    struct rw_query *q = rw_query_new();
    char *room = q ? rw_arena_alloc(&q->arena, text.n > 0 ? (size_t)text.n + 1 : 1) : NULL;
    if (!room) {
        rw_query_free(q);
        return rw_err_set(ret_err, RW_E_NOMEM, "out of memory");
    }
    text = rw_parser_plain_blanks(text, false, room);
    struct rw_parser p = {text.p, text.p, text.p + text.n, .query = q, .now_ms = now_ms};
    rw_parse_filters_and_pipes(&p);
    if (rw_parser_peek(&p))
        rw_parser_fail(&p, p.at,
                       *p.at == ')' ? "this bracket was not opened" : "expected | or the end");
    if (p.err.code) {
        const char *advice = p.err.code == RW_E_INVAL ? rw_parser_other_language(text) : NULL;
        if (advice)
            rw_err_set(&p.err, RW_E_INVAL, "character 1: %s", advice);
        rw_query_free(q);
        return rw_err_set(ret_err, p.err.code, "%s", p.err.text);
    }
    rw_filter_take_range(q->filter, "_time", &q->from_ms, &q->to_ms);
    q->origin = (struct rw_query_origin){RW_ORIGIN_OWN, text, .now_ms = now_ms};
    *ret_query = q;
    return RW_OK;
}
