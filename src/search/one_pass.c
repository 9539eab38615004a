/*
 * PCRE2's second matcher follows all ways through a pattern at once. It starts anew at each place
 * and counts the turns of "+", both of which take quadratic time, so the pattern is rewritten: it
 * skips to its beginning by itself, and a+ becomes aa*.
 */
#include "search/one_pass.h"

#define PCRE2_CODE_UNIT_WIDTH 8
#include <math.h>
#include <pcre2.h>
#include "base/buf.h"
#include "line/text.h"
#include "search/unicode.h"

/* A step compares each of its states with the others. A state takes 3 ints, in 2 lists. */
#define COMPARISONS_MAX 1e9
enum { INTS_PER_STATE = 6, STATES_MAX = 256, STATES_MIN = 8 };

/* Of the escape, class or character at p. */
static size_t item_length(const char *p, const char *end)
{
    const char *at = p + 1;
    if (*p == '\\' && at < end)
        at++;
    if (*p == '[') {
        at += at < end && *at == '^';
        at += at < end && *at == ']';
        while (at < end && *at != ']')
            at += *at == '\\' && at + 1 < end ? 2 : 1;
        at += at < end;
    }
    while (at < end && (*at & 0xc0) == 0x80)
        at++;
    return (size_t)(at - p);
}

/* False: it looks ahead, refers back, or has parts that item_length() does not know. */
static bool rewrite(const char *p, const char *end, struct rw_buf *out)
{
    static const char *const beyond[] = {"(?=", "(?!", "(?>", "(?<=", "(?<!", "(*",
                                         "[:",  "*+",  "++",  "?+",   "(?x",  NULL};
    for (size_t i = 0; beyond[i]; i++)
        if (memmem(p, (size_t)(end - p), beyond[i], strlen(beyond[i])))
            return false;
    for (size_t n; p < end; p += n) {
        n = item_length(p, end);
        if (*p == '\\' && n > 1 && rw_text_is_word(p[1]) && !strchr("dDwWsSbBAznrt", p[1]))
            return false;
        rw_buf_add(out, p, n);
        if (p + n < end && p[n] == '+' && !strchr(")}", *p)) {
            rw_buf_add(out, p, n++);
            rw_buf_add_u8(out, '*');
        }
    }
    return true;
}

/* This matcher takes only UTF-8. */
static void copy_as_utf8(struct rw_str text, struct rw_buf *out)
{
    enum { SUBSTITUTE = 0x1a };
    rw_buf_add(out, text.p, (size_t)text.n);
    for (int32_t i = 0; i < text.n && !out->failed; i++)
        if ((uint8_t)text.p[i] >= 0x80 && rw_unicode_at(text, i).code < 0)
            out->p[i] = SUBSTITUTE;
}

int rw_regex_test_in_one_pass(const char *pattern, size_t pattern_n, enum rw_regex_at at,
                              const void *text, size_t n)
{
    const double states = fmin(sqrt(COMPARISONS_MAX / (double)(n + 1)), STATES_MAX);
    struct rw_buf rewritten = {0}, subject = {0};
    int room[INTS_PER_STATE * STATES_MAX], rc = PCRE2_ERROR_NOMEMORY, error;
    pcre2_code *code = NULL;
    size_t where;
    rw_buf_add_str(&rewritten, at == RW_REGEX_ANYWHERE ? "(?s:.*)(?:"
                               : at == RW_REGEX_WHOLE  ? "(?s:"
                                                       : "(?:");
    const bool is_regular = rewrite(pattern, pattern + pattern_n, &rewritten);
    rw_buf_add_str(&rewritten, at == RW_REGEX_WHOLE ? ")\\z" : ")");
    if (is_regular && states >= STATES_MIN && !rewritten.failed)
        code = pcre2_compile(rewritten.p, rewritten.n,
                             PCRE2_UTF | PCRE2_ANCHORED | PCRE2_DOLLAR_ENDONLY | PCRE2_DUPNAMES |
                                 PCRE2_NO_AUTO_POSSESS,
                             &error, &where, NULL);
    pcre2_match_data *found = code ? pcre2_match_data_create(1, NULL) : NULL;
    if (found)
        copy_as_utf8((struct rw_str){text, (int32_t)n}, &subject);
    if (found && subject.p && !subject.failed)
        rc = pcre2_dfa_match(code, subject.p, n, 0, PCRE2_DFA_SHORTEST, found, NULL, room,
                             (size_t)states * INTS_PER_STATE);
    pcre2_match_data_free(found);
    pcre2_code_free(code);
    rw_buf_deinit(&rewritten);
    rw_buf_deinit(&subject);
    return rc >= 0 ? 1 : rc == PCRE2_ERROR_NOMATCH ? 0 : RW_E_TOO_BIG;
}
