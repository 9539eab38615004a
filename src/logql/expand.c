/* Replacements for what a regular expression has matched, in Go's notation. */
#include "base/units.h"
#include "logql/pipeline.h"
#include "line/text.h"

static struct rw_str group_text(const struct rw_regex *r, struct rw_str subject, struct rw_str name)
{
    const char *other;
    size_t from = 0, to = 0;
    int64_t number;
    if (rw_units_parse_int(name, &number)) {
        rw_regex_span(r, (size_t)number, &from, &to);
        return rw_text_between(subject.p + from, subject.p + to);
    }
    for (size_t i = 0; (other = rw_regex_group(r, i, &from, &to)); i++)
        if (from < to && rw_str_is(name, other))
            return rw_text_between(subject.p + from, subject.p + to);
    return RW_STR_LIT("");
}

void rw_logql_put_text(struct rw_buf *out, struct rw_str text)
{
    out->failed |= out->n > RW_LOGQL_TEXT_MAX;
    rw_buf_add(out, text.p, (size_t)text.n);
}

void rw_logql_expand(struct rw_buf *out, const struct rw_regex *r, struct rw_str subject,
                     struct rw_str replacement)
{
    const char *at = replacement.p, *end = at + replacement.n, *dollar;
    while ((dollar = memchr(at, '$', (size_t)(end - at))) && dollar + 1 < end) {
        const bool braced = dollar[1] == '{';
        const char *name = dollar + 1 + braced, *to = name;
        while (to < end && rw_text_is_word(*to))
            to++;
        const bool is_group = to > name && (!braced || (to < end && *to == '}'));
        rw_logql_put_text(out, rw_text_between(at, dollar));
        rw_logql_put_text(out, is_group ? group_text(r, subject, rw_text_between(name, to))
                                        : RW_STR_LIT("$"));
        at = is_group ? to + braced : dollar + 1 + (dollar[1] == '$');
    }
    rw_logql_put_text(out, rw_text_between(at, end));
}
