/*
 * Lines in lines: {"log":"level=error n=2\n","stream":"stderr"} is a line of a program that a
 * container's runtime has put into one of its own. Syslog daemons, the journal and collectors do
 * the same. And a sentence, or an object that was cut off, may have fields, too.
 *
 * The fields before a mistake count, so only lack of memory is an error here.
 */
#include "line/nested.h"

#include "base/json_scan.h"
#include "line/auto.h"
#include "line/head.h"
#include "line/json.h"
#include "line/mend.h"
#include "line/parse.h"
#include "line/prefix.h"
#include "line/text.h"
#include "line/wrapper.h"

static int take_prefix(struct rw_str *line, struct rw_line_record *r)
{
    const struct rw_line_prefix prefix = rw_line_take_prefix(line);
    if (!prefix.stream.p)
        return RW_OK;
    const int rc = rw_line_record_add(r, RW_STR_LIT("time"), RW_LINE_STRING, prefix.time);
    return rc ? rc : rw_line_record_add(r, RW_STR_LIT("stream"), RW_LINE_STRING, prefix.stream);
}

const char *rw_line_find_object(struct rw_str text)
{
    const char *end = text.p + text.n;
    for (const char *p = text.p; p < end && (p = memchr(p, '{', (size_t)(end - p))); p++) {
        const char *next = p + 1;
        while (next < end && (uint8_t)*next <= ' ')
            next++;
        if (next < end && *next == '"')
            return p > text.p && p[-1] == '=' ? NULL : p; /* that is the value of a pair */
    }
    return NULL;
}

static int add_pairs(struct rw_str sentence, struct rw_line_record *r)
{
    return sentence.n > 0 && memchr(sentence.p, '=', (size_t)sentence.n)
               ? rw_line_parse_logfmt(sentence, RW_LINE_LOGFMT_SENTENCE, r, NULL)
               : RW_OK;
}

static int add_object_and_pairs(struct rw_str line, const char *object, bool has_prefix,
                                struct rw_line_record *r)
{
    const struct rw_str before = rw_text_between(line.p, object);
    const struct rw_str rest = rw_text_between(object, line.p + line.n);
    struct rw_json_scan scan = rw_json_scan(rest, NULL);
    struct rw_json_value whole;
    struct rw_line_mended mended;
    if (rw_json_next(&scan, &whole) == RW_OK)
        mended = (struct rw_line_mended){whole.text, whole.text.n, false};
    else if (!rw_line_mend_json(rest, &r->arena, &mended))
        mended = (struct rw_line_mended){rest, rest.n, true};
    r->inner_form = RW_LINE_JSON;
    r->inner_is_quoted = rw_line_head_is_prose(before);
    if (rw_line_json_object(mended.json, r, NULL) == RW_E_NOMEM ||
        add_pairs(before, r) == RW_E_NOMEM)
        return RW_E_NOMEM;
    /* Behind a prefix, the pairs in its strings belong to the sentence as well. */
    const int32_t skipped = has_prefix || before.n > 0 ? 0 : mended.used;
    return add_pairs((struct rw_str){rest.p + skipped, rest.n - skipped}, r);
}

/* What the automatic parser calls text may still have columns, an object or pairs. */
static int add_fields_of_text(struct rw_str line, bool has_prefix, struct rw_line_record *r)
{
    r->inner_form = RW_LINE_LOGFMT;
    const int rc = line.n > 0 && line.p[0] == '#' ? rw_line_parse_slow_query(line, r)
                                                  : rw_line_parse_access(line, r, NULL);
    if (rc != RW_E_INVAL) {
        r->inner_form = RW_LINE_ACCESS;
        return rc;
    }
    const char *object = rw_line_find_object(line);
    if (object)
        return add_object_and_pairs(line, object, has_prefix, r);
    r->inner_is_quoted = !rw_line_is_logfmt(line);
    return add_pairs(line, r);
}

/* Any message may begin as syslog does, so that form is left to rw_line_look_deeper(). */
static int parse_inner(struct rw_str line, bool has_prefix, struct rw_line_record *r)
{
    const enum rw_line_parser form = rw_line_has_form(line) ? rw_line_guess(line) : RW_LINE_TEXT;
    const int rc = rw_line_add_guessed(form, line, r);
    r->inner_form = form;
    r->inner_is_quoted = false;
    if (rc == RW_E_INVAL)
        return add_fields_of_text(line, has_prefix, r);
    return !rc && form == RW_LINE_JSON && has_prefix ? add_pairs(line, r) : rc;
}

struct rw_str rw_line_without_colours(struct rw_str text, struct rw_arena *arena)
{
    char *copy = text.n > 0 && memchr(text.p, RW_TEXT_ESC, (size_t)text.n)
                     ? rw_arena_cstr(arena, text)
                     : NULL;
    return copy ? rw_text_remove_colours(copy, text.n) : text;
}

/* A shipper that reads Docker's files as text wraps their lines once more. */
static int parse_log_of_docker(size_t from, struct rw_line_record *r)
{
    const struct rw_line_field *f = r->fields + from;
    if (r->n < from + 2 || !rw_str_is(f[0].name, "log") || f[0].value.kind != RW_LINE_STRING ||
        !rw_str_is(f[1].name, "stream"))
        return RW_OK;
    r->message = rw_line_without_colours(rw_text_without_line_end(f->value.text), &r->arena);
    return parse_inner(r->message, false, r);
}

int rw_line_look_inside(struct rw_str message, struct rw_line_record *r)
{
    const size_t outer = r->n;
    r->looked = true;
    r->message = message = rw_line_without_colours(message, &r->arena);
    int rc = take_prefix(&message, r);
    if (!rc)
        rc = parse_inner(message, message.p != r->message.p, r);
    if (!rc && r->inner_form == RW_LINE_JSON)
        rc = parse_log_of_docker(outer, r);
    r->inner = r->n - outer;
    r->n = outer;
    return rc == RW_E_NOMEM ? rc : RW_OK;
}

/* Of the message among the fields from `from` on. */
static int add_fields_of_message(size_t from, struct rw_line_record *r)
{
    struct rw_str message = RW_STR_NULL;
    int best = -1;
    for (size_t i = from; i < r->n; i++) {
        const int rank = rw_line_message_rank(r->fields[i].name);
        if (rank >= 0 && (best < 0 || rank < best) && r->fields[i].value.kind == RW_LINE_STRING) {
            best = rank;
            message = r->fields[i].value.text;
        }
    }
    return message.n > 0 ? parse_inner(rw_line_without_colours(message, &r->arena), false, r)
                         : RW_OK;
}

int rw_line_look_deeper(struct rw_line_record *r, size_t *ret_n)
{
    struct rw_str line = r->message;
    rw_line_take_prefix(&line);
    const enum rw_line_parser form = rw_line_guess(line), inner_form = r->inner_form;
    const size_t outer = r->n, known = r->n + r->inner;
    const bool inner_is_quoted = r->inner_is_quoted;
    *ret_n = 0;
    if (form == RW_LINE_TEXT || !rw_line_unwrap(r).text.p)
        return RW_OK;
    r->n = known;
    int rc = form == RW_LINE_SYSLOG ? rw_line_add_guessed(form, line, r) : RW_OK;
    if (!rc)
        rc = add_fields_of_message(form == RW_LINE_SYSLOG ? known : outer, r);
    *ret_n = r->n - known;
    r->n = outer;
    r->inner_form = inner_form;
    r->inner_is_quoted = inner_is_quoted;
    return rc == RW_E_NOMEM ? rc : RW_OK;
}
