/* Private to the query language: a cursor over the text. After the first error it is at the end,
 * so that every loop stops, and the error is checked once. */
#pragma once

#include "base/typed_time.h"
#include "search/query.h"
#include "line/text.h"

struct rw_parser {
    const char *start, *at, *end;
    struct rw_query *query;
    int64_t now_ms;
    int depth;
    int subquery_depth, subqueries;
    const char *operand; /* what follows the last operator */
    bool after_word;     /* the last filter was a bare word */
    bool is_translation; /* the text comes from rw_parser_translate() */
    struct rw_err err;
};

void rw_parser_fail(struct rw_parser *p, const char *where, const char *why);
/* Fails for lack of memory when `allocated` is NULL. */
bool rw_parser_got(struct rw_parser *p, const void *allocated);
/* Skips blanks. The next character; 0 at the end. */
char rw_parser_peek(struct rw_parser *p);
/* Takes exactly this text, if it is right here. */
bool rw_parser_take(struct rw_parser *p, const char *text);
/* The same after blanks. */
bool rw_parser_sign(struct rw_parser *p, const char *text);
/* The same for a whole word. */
bool rw_parser_keyword(struct rw_parser *p, const char *word);
bool rw_parser_at_quote(const struct rw_parser *p);
/* A quoted text, or what comes before a blank or one of `stops`. It lies in the query's arena. */
struct rw_str rw_parser_text(struct rw_parser *p, const char *stops);
/* The same, but backslashes are kept for a regular expression. */
struct rw_str rw_parser_pattern(struct rw_parser *p, const char *stops);

/* Up to the end, or to a bracket that it has not opened. */
void rw_parse_filters_and_pipes(struct rw_parser *p);

/* spelling.c. With a blank for each of Unicode's others, and without what is invisible. `out` has
 * room for the text and a NUL. */
struct rw_str rw_parser_plain_blanks(struct rw_str text, bool in_quotes_too, char *out);
enum { RW_PARSER_SPELLINGS_MAX = 3 };
/* The text, and the others that look the same. Returns how many. */
size_t rw_parser_spellings(struct rw_parser *p, struct rw_str text,
                           struct rw_str ret_texts[RW_PARSER_SPELLINGS_MAX]);
/* filters.c: up to the first pipe. */
void rw_parse_filters(struct rw_parser *p, struct rw_filter *parent);
/* Adds a regular expression that matches just this text. */
void rw_parser_put_literal(struct rw_buf *regex, struct rw_str text);
/* foreign.c: the filter of another language that is next, in Rollway's, and where it ends. Null:
 * there is none. `in_field`: the cursor is within name:( ). */
struct rw_str rw_parser_translate(struct rw_parser *p, bool in_field, const char **ret_end);
/* advice.c: for a query that is another system's as a whole, what to write instead. Else NULL. */
const char *rw_parser_other_language(struct rw_str query);
/* time.c: what follows "_time:". */
void rw_parse_time_range(struct rw_parser *p, struct rw_filter *parent, unsigned order);
/* Whether a time that was read at `where` may be used. It fails for what is likely months. */
bool rw_parser_accepts_time(struct rw_parser *p, const char *where, enum rw_typed reading);
/* subquery.c: what follows "in(". */
bool rw_parser_at_subquery(const struct rw_parser *p);
void rw_parse_subquery(struct rw_parser *p, struct rw_filter *parent, struct rw_str field);
/* pipes.c: what follows a "|". */
void rw_parse_pipe(struct rw_parser *p);
