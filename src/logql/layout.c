/*
 * Formats a query. Only the space between its tokens changes, so it means the same, and strings and
 * comments stay as they were written. What does not fit a line is broken from the outside in: at
 * operators, inside brackets, before stages.
 */
#include "logql/lexer.h"
#include "line/text.h"

enum { WIDTH = 100, INDENT = 2 };

struct layout {
    struct rw_buf *out;
    const char *done; /* the query is written up to here */
    int column;       /* 0: nothing is on the line yet */
};

static bool is_sign(const struct rw_token *t, const char *signs)
{
    return t->text.n == 1 && strchr(signs, t->text.p[0]);
}

static bool is_matcher(const struct rw_token *t)
{
    static const char *const signs[] = {"=", "!=", "=~", "!~", NULL};
    return t->role == RW_TOKEN_PLAIN && rw_text_is_one_of(t->text, signs);
}

/* Between t[-1] and t. */
static bool needs_blank(const struct rw_token *t)
{
    if (is_sign(t - 1, "({[") || is_sign(t, ")}],") || is_matcher(t - 1) || is_matcher(t))
        return false;
    return is_sign(t, "[") ? !is_sign(t - 1, "})")
                           : !is_sign(t, "(") || t[-1].role != RW_TOKEN_FUNCTION;
}

static bool fits_line(const struct rw_token *from, const struct rw_token *to, int column)
{
    column += from->text.n;
    for (const struct rw_token *t = from + 1; t < to && column <= WIDTH; t++) {
        const char *gap = t[-1].text.p + t[-1].text.n;
        if (memchr(gap, '#', (size_t)(t->text.p - gap)))
            return false;
        column += needs_blank(t) + t->text.n;
    }
    return column <= WIDTH;
}

static void put_word(struct layout *l, struct rw_str text, int indent, bool blank)
{
    int blanks = l->column ? blank : indent;
    rw_buf_printf(l->out, "%*s", blanks, "");
    rw_buf_add(l->out, text.p, (size_t)text.n);
    l->column += blanks + text.n;
    l->done = text.p + text.n;
}

static void end_line(struct layout *l)
{
    rw_buf_add_str(l->out, l->column ? "\n" : "");
    l->column = 0;
}

static void put_comments(struct layout *l, const char *end, int indent)
{
    for (const char *from; (from = memchr(l->done, '#', (size_t)(end - l->done)));) {
        const char *to = memchr(from, '\n', (size_t)(end - from));
        if (memchr(l->done, '\n', (size_t)(from - l->done)))
            end_line(l);
        put_word(l, rw_text_without_line_end(rw_text_between(from, to ? to : end)), indent, true);
        end_line(l);
    }
}

static void put_token(struct layout *l, const struct rw_token *t, int indent, bool on_new_line)
{
    put_comments(l, t->text.p, indent);
    if (on_new_line)
        end_line(l);
    put_word(l, t->text, indent, l->column && needs_blank(t));
}

static const struct rw_token *closing_bracket(const struct rw_token *t)
{
    for (int depth = 1; depth;) {
        t++;
        depth += is_sign(t, "(") - is_sign(t, ")");
    }
    return t;
}

/* Begins on a new line. */
static void put_block(struct layout *l, const struct rw_token *from, const struct rw_token *to,
                      int indent)
{
    const bool broken = !fits_line(from, to, indent);
    for (const struct rw_token *t = from; t < to; t++) {
        const bool is_stage = t->role == RW_TOKEN_STAGE;
        put_token(l, t, indent + (is_stage ? INDENT : 0),
                  t == from || (broken && (is_stage || t->role == RW_TOKEN_OPERATOR)));
        if (t->role != RW_TOKEN_BLOCK)
            continue;
        const struct rw_token *close = closing_bracket(t);
        if (fits_line(t, close + 1, l->column - 1)) {
            while (t < close)
                put_token(l, ++t, indent, false);
        } else {
            put_block(l, t + 1, close, indent + INDENT);
            put_token(l, close, indent, true);
            t = close;
        }
    }
}

int rw_logql_lay_out(struct rw_str text, struct rw_arena *arena, struct rw_buf *out,
                     struct rw_err *ret_err)
{
    struct rw_logql query = {.text = text};
    struct rw_lexer x = {.arena = arena,
                         .query = &query,
                         .tokens = rw_arena_array(arena, (size_t)text.n + 1, sizeof(*x.tokens))};
    struct layout l = {.out = out, .done = text.p};
    int rc = x.tokens ? rw_logql_parse_query(&x, ret_err)
                      : rw_err_set(ret_err, RW_E_NOMEM, "out of memory");
    if (rc)
        return rc;
    put_block(&l, x.tokens, x.tokens + x.n_tokens, 0);
    put_comments(&l, x.end, 0);
    return out->failed ? rw_err_set(ret_err, RW_E_NOMEM, "out of memory") : RW_OK;
}
