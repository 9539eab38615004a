/*
 * A value goes on over its strings and brackets, up to the next member, the end of its object or
 * the end of the line. Such text has no grammar, and this is how the unclear cases are decided:
 *
 *     text                        masked       removed
 *     password=a b                a b          a
 *     User(password=a,n=1)        a,n=1        a
 *     { password = a, n = 1}      a, n = 1     a
 *     password='a'. b             a'. b        'a'.
 */
#include "mask/ends.h"

#include "base/assert.h"
#include "base/trim.h"

/* ---- strings and brackets ---- */

int rw_quote_length(const char *p, const char *end)
{
    const int escape = rw_is_at(p, end, "\\");
    return rw_is_at(p + escape, end, RW_QUOTES) ? escape + 1 : 0;
}

/* The quote in it's does not end a string. */
static bool may_follow_string(char c, enum rw_hiding how)
{
    return how == RW_MASKED ? rw_text_is_among(c, RW_SPACE RW_CLOSERS ",;:>/&")
                            : !rw_text_is_word(c);
}

const char *rw_end_of_string(const char *p, const char *end, enum rw_hiding how)
{
    const int n = rw_quote_length(p, end);
    const char *quote = p;
    RW_ASSERT(n > 0);
    for (p += n; end - p >= n; p += *p == '\\' && p + 1 < end ? 2 : 1)
        if (*p == *quote && p[n - 1] == quote[n - 1] &&
            (p + n == end || may_follow_string(p[n], how)))
            return p;
    return end;
}

static const char *skip_string(const char *p, const char *end, enum rw_hiding how)
{
    p = rw_end_of_string(p, end, how);
    return p + rw_quote_length(p, end);
}

const char *rw_end_of_brackets(const char *p, const char *end, enum rw_hiding how)
{
    RW_ASSERT(rw_is_at(p, end, RW_OPENERS));
    int depth = 0;
    do {
        const int quote = rw_quote_length(p, end);
        const bool is_string = how == RW_MASKED ? quote == 1 && !rw_text_is_word(p[-1]) : quote > 0;
        depth += rw_is_at(p, end, RW_OPENERS) - rw_is_at(p, end, RW_CLOSERS);
        p = is_string ? skip_string(p, end, how) : p + 1;
    } while (p < end && depth > 0);
    return p;
}

/* ---- members ---- */

const char *rw_end_of_name(const char *p, const char *end)
{
    for (const char *from = p; p < end && p - from < RW_MEMBER_NAME_BYTES_MAX && rw_is_of_name(*p);)
        p++;
    return p;
}

bool rw_read_printed_member(const char *p, const char *end, struct rw_printed_member *ret_member)
{
    const int quote = rw_quote_length(p, end);
    const char *name = p + (quote ? quote : rw_is_at(p, end, ":@"));
    p = rw_end_of_name(name, end);
    if (p == name || rw_quote_length(p, end) != quote)
        return false;
    const char *sign = rw_skip(p + quote, end, " ");
    if (!rw_is_at(sign, end, "=:") || (sign + 1 < end && sign[1] == *sign))
        return false;
    const char *value = sign + 1 + (*sign == '=' && rw_is_at(sign + 1, end, ">"));
    const bool is_pair = *sign == '=' && value == p + 1;
    *ret_member = (struct rw_printed_member){
        rw_text_between(name, p), is_pair ? value : rw_skip(value, end, " "), *sign, is_pair};
    return true;
}

/* For a mask, the end of base64, as in "Basic dXNlcg= ", is no name with its sign. */
bool rw_is_next_member(const char *p, const char *end, char sign, enum rw_hiding how)
{
    struct rw_printed_member next;
    if (how == RW_REMOVED)
        return rw_read_printed_member(p, end, &next) && next.sign == sign;
    const char *name = p + rw_is_at(p, end, RW_QUOTES ":@"), *behind = rw_end_of_name(name, end);
    p = rw_skip(behind + rw_is_at(behind, end, RW_QUOTES), end, sign == '=' ? "" : RW_BLANKS);
    if (sign == '-')
        return behind > name && rw_text_begins(rw_text_between(p, end), "-> ");
    return behind > name && end - p >= 2 && *p == sign && !rw_is_at(p + 1, end, "=\r\n") &&
           (sign == ':' || !rw_is_at(p + 1, end, RW_BLANKS ",;"));
}

/* ---- values ---- */

static const struct {
    const char *line_ends, *after_object, *separators, *blanks;
} stops[] = {[RW_MASKED] = {"\r\n", RW_CLOSERS RW_SPACE ",;", RW_BLANKS, RW_BLANKS},
             [RW_REMOVED] = {"\n", RW_CLOSERS ",; \r\n\"", ",; ", " "}};

static bool ends_value(const char *p, const char *end, char sign, bool is_in_brackets,
                       enum rw_hiding how)
{
    const char *blanks = stops[how].blanks;
    if (how == RW_REMOVED && !is_in_brackets)
        return (uint8_t)*p <= ' ';
    if (rw_is_at(p, end, RW_CLOSERS))
        return is_in_brackets && (p + 1 == end || rw_is_at(p + 1, end, stops[how].after_object));
    if (!rw_is_at(p, end, stops[how].separators))
        return rw_is_at(p, end, stops[how].line_ends);
    if (rw_is_at(p, end, blanks) && rw_is_at(p - 1, end, blanks))
        return false; /* a run of blanks is looked through only once */
    return (sign == '=' || is_in_brackets) &&
           rw_is_next_member(rw_skip(p + 1, end, blanks), end, sign, how);
}

/* As in 'a', in b'a', and twice in 'a''b'. */
static bool opens_string(const char *value, const char *p, const char *end)
{
    return rw_quote_length(p, end) &&
           (p == value || rw_is_at(p - 1, end, p == value + 1 ? "bur" : RW_QUOTES));
}

const char *rw_end_of_value(const char *value, const char *end, char sign, bool is_in_brackets,
                            enum rw_hiding how)
{
    const char *p = value;
    while (p < end && !ends_value(p, end, sign, is_in_brackets, how)) {
        if (how == RW_REMOVED && opens_string(value, p, end)) {
            p = skip_string(p, end, how);
            if (rw_is_at(p, end, RW_CLOSERS ",;> "))
                break;
        } else {
            p = rw_is_at(p, end, RW_OPENERS) ? rw_end_of_brackets(p, end, how) : p + 1;
        }
    }
    const bool keeps_comma = how == RW_MASKED && rw_is_at(p, end, RW_BLANKS);
    return keeps_comma ? value + rw_trim_end(rw_text_between(value, p), ",;").n : p;
}
