/* Escapes stay as they are, so every value stands in the line. */
#include "line/columns.h"

#include "base/json_scan.h"
#include "line/text.h"

struct rw_str rw_column_take(struct rw_str *rest)
{
    const char *end = rest->p + rest->n, *blank = memchr(rest->p, ' ', (size_t)rest->n);
    const char *to = blank ? blank : end;
    const struct rw_str word = rw_text_between(rest->p, to);
    while (to < end && *to == ' ')
        to++;
    *rest = rw_text_between(to, end);
    return word;
}

struct rw_str rw_column_take_quoted(struct rw_str *rest)
{
    if (rest->n < 2 || rest->p[0] != '"')
        return RW_STR_NULL;
    const char *end = rest->p + rest->n;
    for (const char *p = rest->p + 1; (p = memchr(p, '"', (size_t)(end - p))); p++) {
        const char *escapes = p;
        while (escapes[-1] == '\\')
            escapes--;
        if ((p - escapes) % 2)
            continue;
        const struct rw_str text = rw_text_between(rest->p + 1, p);
        *rest = rw_text_between(p, end);
        rw_column_take(rest);
        return text;
    }
    return RW_STR_NULL;
}

bool rw_column_is_digits(struct rw_str text)
{
    for (int32_t i = 0; i < text.n; i++)
        if (!rw_text_is_digit(text.p[i]))
            return false;
    return text.n > 0;
}

void rw_column_add(struct rw_line_record *r, const char *name, struct rw_str value, int *rc)
{
    if (!*rc && value.n > 0 && !rw_str_is(value, "-"))
        *rc = rw_line_record_add(
            r, rw_str(name),
            value.p[0] <= '9' && rw_json_is_number(value) ? RW_LINE_NUMBER : RW_LINE_STRING, value);
}

static void take_host(struct rw_line_record *r, struct rw_str *target, int *rc)
{
    enum { SCHEME_MAX = 8 };
    const char *end = target->p + target->n;
    const char *host =
        memmem(target->p, (size_t)(target->n < SCHEME_MAX ? target->n : SCHEME_MAX), "://", 3);
    if (!host || target->p[0] == '/')
        return;
    const char *to = host += 3;
    while (to < end && *to != '/' && *to != ' ')
        to++;
    *target = rw_text_between(to, end);
    const char *colon = memrchr(host, ':', (size_t)(to - host));
    rw_column_add(r, "host", rw_text_between(host, colon && to[-1] != ']' ? colon : to), rc);
}

void rw_column_add_request(struct rw_line_record *r, struct rw_str line, bool takes_host, int *rc)
{
    struct rw_str target = line;
    const struct rw_str method = rw_column_take(&target);
    if (target.n == 0) { /* what a client sent that speaks no HTTP */
        rw_column_add(r, "request", line, rc);
        return;
    }
    if (takes_host)
        take_host(r, &target, rc);
    const char *end = target.p + target.n, *blank = memrchr(target.p, ' ', (size_t)target.n);
    const char *path_end = blank ? blank : end;
    const char *question = memchr(target.p, '?', (size_t)(path_end - target.p));
    rw_column_add(r, "method", method, rc);
    rw_column_add(r, "path", rw_text_between(target.p, question ? question : path_end), rc);
    if (question)
        rw_column_add(r, "query", rw_text_between(question + 1, path_end), rc);
    if (blank)
        rw_column_add(r, "protocol", rw_text_between(blank + 1, end), rc);
}
