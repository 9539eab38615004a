/*
 *     "password": "a b"     'password': b'a b'    :password=>"a b"     [password] => a b
 *     password=a b n=1      User(password=a, n=1) Password: a b        ?password=a&n=1
 *     --password a          <password>a</password>    {"name":"password","value":"a"}
 *     PASSWORD 'a b'        setPassword("a b")    {cookie=a=1; b=2, n=1}
 *     Map(password -> a b, n -> 1)
 *
 * Most of these have no grammar, so where the end of a value is unclear, more is masked.
 */
#include "mask/values.h"

#include <strings.h>
#include "base/lanes.h"
#include "base/trim.h"
#include "mask/ends.h"

struct member {
    const char *begin, *end; /* of the text */
    struct rw_str name;      /* with its earlier words */
    char before;             /* the name; 0: nothing */
    char sign;
    bool is_quoted, is_json, is_in_brackets;
};

static const char *skip_to(const char *p, const char *end, const char *set)
{
    while (p < end && !rw_is_at(p, end, set))
        p++;
    return p;
}

static inline __attribute__((always_inline)) bool take_text(const char **p, const char *end,
                                                            const char *text)
{
    const bool found = rw_text_begins(rw_text_between(*p, end), text);
    *p += found ? strlen(text) : 0;
    return found;
}

/* Of YAML: the lines behind p that are indented further than the name is. */
static const char *end_of_block(const struct member *m, const char *p)
{
    const char *line = m->name.p;
    while (line > m->begin && line[-1] != '\n' && m->name.p - line < RW_MEMBER_NAME_BYTES_MAX)
        line--;
    const ptrdiff_t indent = rw_skip(line, m->name.p, RW_BLANKS) - line;
    for (p = skip_to(p, m->end, "\n"); p < m->end; p = skip_to(p + 1, m->end, "\n")) {
        const char *first = rw_skip(p + 1, m->end, RW_BLANKS);
        if (first - p - 1 <= indent && !rw_is_at(first, m->end, "\r\n-"))
            break;
    }
    return p;
}

/* ---- what follows a name ---- */

static struct rw_span span_of(const struct member *m, const char *from, const char *to)
{
    return (struct rw_span){(int32_t)(from - m->begin), .to = (int32_t)(to - m->begin)};
}

static struct rw_span read_json(const struct member *m, const char *p)
{
    const char *to = rw_is_at(p, m->end, RW_OPENERS) ? rw_end_of_brackets(p, m->end, RW_MASKED)
                                                     : skip_to(p, m->end, ",}]\r\n");
    struct rw_span span = span_of(m, p, p + rw_trim_end(rw_text_between(p, to), RW_BLANKS).n);
    span.quoting = 1;
    return span;
}

/* A value with pairs of its own, such as a cookie, goes on behind their semicolons. */
static struct rw_span read_unquoted(const struct member *m, const char *value)
{
    const char *p = rw_end_of_value(value, m->end, m->sign, m->is_in_brackets, RW_MASKED);
    const bool has_pairs = skip_to(value, p, "=") < p;
    while (has_pairs && rw_is_at(p, m->end, ";"))
        p = rw_end_of_value(rw_skip(p, m->end, RW_BLANKS ";"), m->end, m->sign, m->is_in_brackets,
                            RW_MASKED);
    return span_of(m, value, p);
}

/* `sign_end` is behind the sign. */
static struct rw_span read_value(const struct member *m, const char *sign_end)
{
    const bool is_parameter = m->sign == '=' && rw_text_is_among(m->before, "?&");
    const char *end = m->end, *p = rw_skip(sign_end, end, m->is_json ? RW_SPACE : RW_BLANKS);
    const char *quote = p + (rw_is_at(p, end, "burBUR") && rw_is_at(p + 1, end, RW_QUOTES));
    if (is_parameter && !rw_is_at(sign_end, end, RW_QUOTES))
        return span_of(m, sign_end, skip_to(sign_end, end, RW_SPACE "&"));
    if (rw_is_at(quote, end, RW_QUOTES))
        return span_of(m, quote + 1, rw_end_of_string(quote, end, RW_MASKED));
    if (rw_is_at(p, end, "\\") && rw_is_at(rw_skip(p, end, "\\"), end, "\"'"))
        return span_of(m, p, p); /* a string, once its layer is off */
    if (m->is_json)
        return read_json(m, p);
    if (m->sign == ':' && rw_is_at(rw_skip(p, end, "|>+-"), end, "\r\n"))
        return span_of(m, rw_skip(p, end, RW_SPACE), end_of_block(m, p));
    if (p > sign_end && m->sign == '=' && rw_is_next_member(p, end, '=', RW_MASKED))
        return span_of(m, p, p);
    return read_unquoted(m, p);
}

static struct rw_span read_element(const struct member *m, const char *p)
{
    const char *value = skip_to(p, m->end, "<>");
    if (!rw_is_at(value, m->end, ">") || value[-1] == '/')
        return span_of(m, p, p);
    for (p = ++value; (p = memmem(p, (size_t)(m->end - p), "</", 2)); p += 2) {
        const char *name = p + 2, *behind = rw_end_of_name(name, m->end);
        if (rw_is_at(behind, m->end, ":"))
            behind = rw_end_of_name(name = behind + 1, m->end);
        if (rw_str_eq(rw_text_between(name, behind), m->name))
            return span_of(m, value, p);
    }
    return span_of(m, value, m->end);
}

static bool is_element(const struct member *m)
{
    const char *p = m->name.p;
    if (m->before == ':') /* <wsse:Password> */
        for (p--;
             p > m->begin && m->name.p - p < RW_MEMBER_NAME_BYTES_MAX && rw_text_is_word(p[-1]);)
            p--;
    return p > m->begin && p[-1] == '<';
}

static struct rw_span read_option(const struct member *m, const char *p)
{
    p = rw_skip(p, m->end, m->is_quoted ? RW_BLANKS "," : RW_BLANKS);
    if (rw_is_at(p, m->end, RW_QUOTES))
        return span_of(m, p + 1, rw_end_of_string(p, m->end, RW_MASKED));
    return span_of(m, p,
                   take_text(&(const char *){p}, m->end, "--") ? p : skip_to(p, m->end, RW_SPACE));
}

static struct rw_span read_behind_sign(struct member m, const char *sign)
{
    m.sign = *sign;
    m.is_json &= m.sign == ':';
    if (!take_text(&sign, m.end, "=> ") && !take_text(&sign, m.end, ":= "))
        sign += 1 + (rw_is_at(sign + 1, m.end, ">") && m.sign == '=' &&
                     (m.is_quoted || m.before == ':'));
    return read_value(&m, sign);
}

/* Scala's maps. Outside brackets, the value is the rest of the line. */
static struct rw_span read_behind_arrow(struct member m, const char *arrow_end)
{
    m.sign = '-';
    m.is_json = false;
    return read_value(&m, arrow_end);
}

/* ---- a name beside its value ---- */

static const char *skip_back(const char *begin, const char *p, const char *set)
{
    while (p > begin && rw_text_is_among(p[-1], set))
        p--;
    return p;
}

static const char *start_of_name(const char *begin, const char *p)
{
    for (const char *from = p;
         p > begin && from - p < RW_MEMBER_NAME_BYTES_MAX && rw_is_of_name(p[-1]);)
        p--;
    return p;
}

/* The opening quote of the string that closes at p, else `begin`. */
static const char *start_of_string(const char *begin, const char *p)
{
    const char quote = *p;
    while (p > begin && (*--p != quote || (p - skip_back(begin, p, "\\")) % 2))
        continue;
    return p;
}

static bool ends_with_word(const char *begin, const char *end, const char *word)
{
    const size_t n = strlen(word);
    return (size_t)(end - begin) >= n && strncasecmp(end - n, word, n) == 0;
}

/* Whether the member "value" begins at p. */
static bool read_if_value(const struct member *m, const char *p, struct rw_span *ret_value)
{
    struct member v = *m;
    const char *name = p + rw_is_at(p, m->end, RW_QUOTES), *behind = rw_end_of_name(name, m->end);
    if (behind - name != strlen("value") || !ends_with_word(name, behind, "value") ||
        (name > p && !rw_is_at(behind, m->end, RW_QUOTES)))
        return false;
    v.name = rw_text_between(name, behind);
    v.before = (char)(name > m->begin ? name[-1] : 0);
    v.is_quoted = rw_is_at(behind, m->end, RW_QUOTES);
    v.is_json = rw_is_at(behind, m->end, "\"");
    const char *sign = rw_skip(behind + v.is_quoted, m->end, RW_SPACE);
    if (!rw_is_at(sign, m->end, "=:"))
        return false;
    *ret_value = read_behind_sign(v, sign);
    return true;
}

/* Moves *p over the later members of an object, a tag or a line. */
static bool find_later(const struct member *m, const char **p, const char *stops,
                       struct rw_span *ret_value)
{
    while (*p < m->end && !rw_is_at(*p, m->end, stops) && (**p != '>' || (*p)[-1] == '=')) {
        if (read_if_value(m, *p, ret_value))
            return true;
        if (rw_is_at(*p, m->end, RW_OPENERS))
            *p = rw_end_of_brackets(*p, m->end, RW_MASKED);
        else if (rw_is_of_name(**p))
            *p = rw_end_of_name(*p, m->end);
        else if (!rw_is_at(*p, m->end, RW_QUOTES) || rw_text_is_word((*p)[-1]) ||
                 (*p = rw_end_of_string(*p, m->end, RW_MASKED)) < m->end)
            (*p)++;
    }
    return false;
}

/* The same over the earlier ones. */
static bool find_earlier(const struct member *m, const char **p, const char *stops,
                         struct rw_span *ret_value)
{
    for (int depth = 0; *p > m->begin && (depth > 0 || !rw_is_at(*p - 1, m->end, stops));) {
        const char *last = --*p;
        depth += rw_is_at(last, m->end, RW_CLOSERS) - rw_is_at(last, m->end, RW_OPENERS);
        if (rw_is_at(last, m->end, RW_QUOTES) && !rw_text_is_word(last[1]))
            *p = start_of_string(m->begin, last);
        else if (rw_is_of_name(*last))
            *p = start_of_name(m->begin, last);
        if (depth == 0 && read_if_value(m, *p, ret_value))
            return true;
    }
    return false;
}

/* Of YAML: the other keys of the mapping, which stand in the column of `key`. */
static bool find_in_block(struct rw_value_finder *f, const struct member *m, const char *key,
                          struct rw_span *ret_value)
{
    const char *own = skip_back(m->begin, key, " -");
    const ptrdiff_t column = key - own;
    if (own > m->begin && own[-1] != '\n')
        return false;
    for (const char *p = skip_to(key, m->end, "\n"); p < m->end;) {
        const char *line = p + 1, *first = rw_skip(line, m->end, " ");
        if (first - line < column && !rw_is_at(first, m->end, "\r\n"))
            break;
        if (first - line == column && read_if_value(m, first, ret_value))
            return true;
        p = skip_to(line, m->end, "\n");
        f->walked += p + 1 - line;
    }
    for (const char *line = own; line > m->begin && !memchr(line, '-', (size_t)column);) {
        for (line--, f->walked++; line > m->begin && line[-1] != '\n'; line--)
            f->walked++;
        const char *first = rw_skip(line, m->end, " -");
        if (first - line < column && !rw_is_at(first, m->end, "\r\n"))
            break;
        if (first - line == column && read_if_value(m, first, ret_value))
            return true;
    }
    return false;
}

/* <property name="password">a</property>. One that is never closed ends at the next tag. */
static struct rw_span read_text_of_tag(struct rw_value_finder *f, struct member m, const char *tag,
                                       const char *tag_end)
{
    const char *behind = rw_end_of_name(tag, m.end);
    if (rw_is_at(behind, m.end, ":"))
        behind = rw_end_of_name(tag = behind + 1, m.end);
    m.name = rw_text_between(tag, behind);
    const struct rw_span all = read_element(&m, tag_end);
    if (m.begin + all.to < m.end)
        return all;
    f->walked += all.to - all.from;
    return span_of(&m, m.begin + all.from, skip_to(m.begin + all.from, m.end, "<"));
}

/* The name in [from, to) is the value of a member such as "name", with "value" among the others. */
static struct rw_span read_sibling(struct rw_value_finder *f, const struct member *m,
                                   const char *from, const char *to)
{
    struct rw_span value = span_of(m, to, to);
    const char *sign = skip_back(m->begin, from, RW_SPACE ":=>");
    const char *key_end = skip_back(m->begin, sign, RW_QUOTES);
    const char *key = start_of_name(m->begin, key_end);
    if (skip_to(sign, from, ":=") == from ||
        !(ends_with_word(key, key_end, "name") || ends_with_word(key, key_end, "key")))
        return value;
    const bool spans_lines = key_end < sign || m->is_in_brackets;
    const char *later = to, *earlier = skip_back(m->begin, key, RW_QUOTES);
    const bool is_found =
        find_later(m, &later, spans_lines ? RW_CLOSERS : RW_CLOSERS "\n", &value) ||
        find_earlier(m, &earlier, spans_lines ? RW_OPENERS "<" : RW_OPENERS "<\n", &value) ||
        find_in_block(f, m, key, &value);
    f->walked += later - earlier;
    if (!is_found && earlier > m->begin && earlier[-1] == '<' && rw_is_at(later, m->end, ">"))
        return read_text_of_tag(f, *m, earlier, later);
    return value;
}

/* ('password', 'a'). `p` is behind the name. A longer list is taken for one of names. */
static struct rw_span read_pair(struct rw_value_finder *f, const struct member *m, const char *p)
{
    const char *quote = rw_skip(p, m->end, RW_SPACE ",");
    quote += rw_is_at(quote, m->end, "bu");
    if (!rw_is_at(quote, m->end, RW_QUOTES))
        return span_of(m, p, p);
    const char *last = rw_end_of_string(quote, m->end, RW_MASKED);
    f->walked += last - quote;
    return rw_is_at(rw_skip(last + (last < m->end), m->end, RW_SPACE), m->end, ",")
               ? span_of(m, p, p)
               : span_of(m, quote + 1, last);
}

/* `p` is behind a name that no sign follows. */
static struct rw_span read_beside(struct rw_value_finder *f, struct member m, const char *p)
{
    struct rw_span value = span_of(&m, p, p);
    const char *next = rw_skip(p + rw_is_at(p, m.end, ","), m.end, RW_SPACE), *from = m.name.p;
    if ((m.is_quoted || rw_is_at(p, m.end, "\r\n")) && read_if_value(&m, next, &value))
        return value;
    if (take_text(&next, m.end, "</name>") || take_text(&next, m.end, "</key>")) {
        next = rw_skip(next, m.end, RW_SPACE);
        m.name = RW_STR_LIT("value");
        return take_text(&next, m.end, "<value") ? read_element(&m, next) : value;
    }
    if (m.is_quoted) {
        const char *quote = skip_to(m.name.p + m.name.n, p, RW_QUOTES);
        from = start_of_string(quote - m.begin > UINT8_MAX ? quote - UINT8_MAX : m.begin, quote);
        const char *before = skip_back(m.begin, from, RW_SPACE "bu");
        if (before > m.begin && rw_is_at(before - 1, m.end, "([") && rw_is_at(p, m.end, ","))
            return read_pair(f, &m, p);
    }
    return read_sibling(f, &m, from, p);
}

/* ---- a string right behind its name ---- */

/* PostgreSQL's $$a$$ and $tag$a$tag$, but not its parameter $1. */
static struct rw_span read_dollar_string(const struct member *m, const char *tag)
{
    const char *value = rw_end_of_name(tag + 1, m->end);
    if (!take_text(&value, m->end, "$"))
        return span_of(m, tag, tag);
    const char *last = memmem(value, (size_t)(m->end - value), tag, (size_t)(value - tag));
    return span_of(m, value, last ? last : m->end);
}

/* `p` is behind the name. SQL may put a letter before a string, and doubles a quote in it. */
static struct rw_span read_literal(const struct member *m, const char *p)
{
    const char *quote = rw_skip(p, m->end, RW_SPACE "(");
    if (rw_is_at(quote, m->end, "$"))
        return read_dollar_string(m, quote);
    quote += rw_is_at(quote, m->end, "benruBENRU");
    if (!rw_is_at(quote, m->end, RW_QUOTES))
        return span_of(m, p, p);
    const char *last = rw_end_of_string(quote, m->end, RW_MASKED);
    while (rw_is_at(last, m->end, "'") && (last - skip_back(quote + 1, last, "'")) % 2)
        last = rw_end_of_string(last, m->end, RW_MASKED);
    return span_of(m, quote + 1, last);
}

/* ---- a name ---- */

static bool has_no_bracket(rw_lanes v)
{
    const rw_lanes folded = v | 0x20; /* [ and ] become { and } */
    return !rw_lanes_mask((rw_lanes)((folded == '{') | (folded == '}') | (v == '(') | (v == ')')));
}

/* Counts the brackets that are open at this offset. */
static void count_brackets(struct rw_value_finder *f, int32_t offset)
{
    const char *end = f->text.p + f->text.n;
    while (f->counted < offset) {
        const char *p = f->text.p + f->counted;
        if (end - p >= RW_LANES && has_no_bracket(rw_lanes_load(p))) {
            f->counted = offset - f->counted < RW_LANES ? offset : f->counted + RW_LANES;
            continue;
        }
        f->brackets +=
            rw_is_at(p, end, RW_OPENERS) - (f->brackets > 0 && rw_is_at(p, end, RW_CLOSERS));
        f->counted++;
    }
}

static struct member read_name(struct rw_value_finder *f, struct rw_str name)
{
    struct member m = {f->text.p, .end = f->text.p + f->text.n};
    const char *first = start_of_name(m.begin, name.p);
    f->walked = 0;
    count_brackets(f, (int32_t)(first - m.begin));
    m.name = rw_text_between(first, name.p + name.n);
    m.before = (char)(first > m.begin ? first[-1] : 0);
    m.is_in_brackets = f->brackets > (m.before == '[');
    return m;
}

struct rw_span rw_value_of(struct rw_value_finder *f, struct rw_str name)
{
    struct member m = read_name(f, name);
    const char *end = m.end, *behind = name.p + name.n;
    const char *p = rw_is_at(behind, end, ".") ? rw_end_of_name(behind, end) : behind;
    const bool has_members = p > behind; /* password.old=a, but not token.go:12 */
    if (!has_members && is_element(&m) && rw_is_at(p, end, RW_SPACE ">"))
        return read_element(&m, p);
    m.is_quoted = rw_is_at(p, end, RW_QUOTES);
    m.is_json = rw_is_at(p, end, "\"");
    p += m.is_quoted;
    while (take_text(&p, end, "]") || take_text(&p, end, "[]")) /* user[password][]=a */
        continue;
    if (rw_text_begins(m.name, "--") && rw_is_at(p, end, RW_BLANKS ","))
        return read_option(&m, p);
    const char *sign = rw_skip(p, end, m.is_quoted ? RW_SPACE : RW_BLANKS);
    if ((sign > p || m.is_quoted) && take_text(&sign, end, "->")) /* but not token->next */
        return read_behind_arrow(m, sign);
    if (!rw_is_at(sign, end, "=:")) {
        const struct rw_span beside = read_beside(f, m, p);
        return beside.to > beside.from || p > behind ? beside : read_literal(&m, p);
    }
    if (!rw_is_at(sign, end, has_members && !m.is_quoted ? "=" : "=:") ||
        take_text(&sign, end, "::"))
        return span_of(&m, p, p);
    return read_behind_sign(m, sign);
}
