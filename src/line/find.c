/*
 * Finds a field by its name or by the aliases that other loggers use. Only this file knows the
 * aliases: parsers keep names as they are.
 */
#include <limits.h>
#include "base/assert.h"
#include "base/text.h"
#include "line/nested.h"
#include "line/json.h"
#include "line/level.h"
#include "line/head.h"
#include "line/text.h"
#include "line/wrapper.h"

/* clang-format off */
#define N(literal) {literal, sizeof(literal) - 1}

/* What says most comes first. Names without a capital fit in any case; a.b is the member b of a, or
 * a name with a dot. */
static const struct rw_str level_names[] = {
    N("level"), N("severity"), N("lvl"), N("levelname"), N("level_name"), N("loglevel"),
    N("log_level"), N("@l"), N("@level"), N("severitytext"), N("severity_text"), N("log.level"),
    N("PRIORITY"), N("levelno"), N("level_number"), N("level_value"), N("severitynumber"),
    N("severity_number"), N("error_severity"), N("syslog_severity"), N("leveldisplayname"),
    N("record.level.name"), {0}};
/* Not "severity": beside a level it may be that of an alert. */
static const struct rw_str spelled_level_names[] = {
    N("levelname"), N("level_name"), N("leveldisplayname"), {0}};
static const struct rw_str time_names[] = {
    N("time"), N("ts"), N("timestamp"), N("@timestamp"), N("date"), N("@t"), N("datetime"),
    N("asctime"), N("__REALTIME_TIMESTAMP"), N("time_iso8601"), N("timeunixnano"), N("eventtime"),
    N("time_local"), N("_time"), N("timemillis"), N("t.$date"), N("t"), N("timereported"),
    N("record.time.timestamp"), {0}};
static const struct rw_str message_names[] = {
    N("_msg"), N("message"), N("msg"), N("@message"), N("@m"), N("@mt"), N("short_message"),
    N("log"),
    N("renderedmessage"), N("textpayload"), N("fields.message"), N("body"),
    N("record.message"), {0}};
/* clang-format on */

/* The fields of the line, or those of the line in it. */
struct part {
    struct rw_line_record *r;
    size_t from, to;
};

static bool is_spelled(struct rw_str name, const char *p)
{
    int32_t at = 0;
    while (at < name.n && (name.p[at] == p[at] || rw_text_lower(name.p[at]) == p[at]))
        at++;
    return at == name.n;
}

/* Which of the names it is; -1: none. Unrolled over a constant list, it is a few comparisons. */
static inline __attribute__((always_inline)) int index_of(struct rw_str name,
                                                          const struct rw_str *names)
{
#pragma GCC unroll 32
    for (int i = 0; names[i].p; i++)
        if (name.n == names[i].n && (name.p[0] | 32) == (names[i].p[0] | 32) &&
            is_spelled(name, names[i].p))
            return i;
    return -1;
}

bool rw_line_is_level(struct rw_str name)
{
    return index_of(name, level_names) >= 0;
}

bool rw_line_is_time(struct rw_str name)
{
    return index_of(name, time_names) >= 0;
}

int rw_line_message_rank(struct rw_str name)
{
    return index_of(name, message_names);
}

static bool find_in_part(const struct part *in, struct rw_str name, struct rw_line_field *ret)
{
    for (size_t i = in->from; i < in->to; i++)
        if (rw_str_eq(in->r->fields[i].name, name)) {
            *ret = in->r->fields[i];
            return true;
        }
    return false;
}

/* "a.b.c": each dot may be the one where the name of an object ends. */
static bool find_nested(const struct part *in, struct rw_str name, struct rw_line_field *ret)
{
    struct rw_line_field outer;
    for (int32_t i = 1; i + 1 < name.n; i++) {
        if (name.p[i] != '.' || !find_in_part(in, (struct rw_str){name.p, i}, &outer) ||
            outer.value.kind != RW_LINE_NESTED)
            continue;
        struct rw_str rest = {name.p + i + 1, name.n - i - 1};
        if (rw_line_json_member(outer.value.text, rest, &in->r->arena, &ret->value)) {
            ret->name = name;
            return true;
        }
    }
    return false;
}

/* A name that stands for the level must hold one, for "severity" and "PRIORITY" may be something
 * else. */
static inline __attribute__((always_inline)) bool find_usual(const struct part *in,
                                                             const struct rw_str *names,
                                                             struct rw_line_field *ret)
{
    int best = INT_MAX;
    bool nested = false;
    for (size_t i = in->from; i < in->to; i++) {
        const struct rw_line_field *f = &in->r->fields[i];
        nested |= f->value.kind == RW_LINE_NESTED;
        int at = f->value.kind == RW_LINE_NULL ? -1 : index_of(f->name, names);
        if (at < 0 || at >= best ||
            (names == level_names && rw_line_level_in(f->name, f->value.text) < 0))
            continue;
        best = at;
        *ret = *f;
    }
    for (int i = 0; nested && names[i].p && i < best; i++)
        if (strchr(names[i].p, '.') && find_nested(in, names[i], ret))
            return true;
    return best < INT_MAX;
}

/* Serilog leaves the level out when it is this one; MongoDB calls it "s", rsyslog "priority". */
static bool find_odd_level(const struct part *in, struct rw_line_field *ret)
{
    struct rw_line_field time;
    if (find_in_part(in, RW_STR_LIT("t"), &time) && time.value.kind == RW_LINE_NESTED)
        return find_in_part(in, RW_STR_LIT("s"), ret);
    if (find_in_part(in, RW_STR_LIT("timereported"), &time))
        return find_in_part(in, RW_STR_LIT("priority"), ret) && rw_line_level(ret->value.text) >= 0;
    if (!find_in_part(in, RW_STR_LIT("@t"), &time))
        return false;
    *ret = (struct rw_line_field){RW_STR_LIT("@l"), {RW_LINE_STRING, RW_STR_LIT("Information")}};
    return true;
}

/* Without the line end that a container's runtime keeps; of bytes, as the journal has what is not
 * all text. */
static bool as_message(struct rw_line_record *r, struct rw_line_field *f)
{
    struct rw_str *text = &f->value.text;
    if (f->value.kind == RW_LINE_NESTED && rw_line_json_bytes(*text, &r->arena, text))
        f->value.kind = RW_LINE_STRING;
    if (f->value.kind == RW_LINE_STRING && text->n > 0 && text->p[text->n - 1] == '\n')
        text->n -= text->n > 1 && text->p[text->n - 2] == '\r' ? 2 : 1;
    return true;
}

static bool says_something(const struct rw_line_value *v)
{
    return v->kind != RW_LINE_NULL && v->kind != RW_LINE_NESTED && v->text.n > 0;
}

static bool find_in(const struct part *in, struct rw_str name, struct rw_line_field *ret)
{
    bool found = find_in_part(in, name, ret) || find_nested(in, name, ret);
    if (rw_str_is(name, "message"))
        return (found || find_usual(in, message_names, ret)) && as_message(in->r, ret);
    if (rw_str_is(name, "time"))
        return found || find_usual(in, time_names, ret);
    if (!rw_str_is(name, "level") || (found && says_something(&ret->value)))
        return found;
    return find_usual(in, level_names, ret) || find_odd_level(in, ret) || found;
}

int rw_line_record_look(struct rw_line_record *r)
{
    struct rw_line_field message;
    const bool looked = r->looked;
    r->looked = true;
    if (looked || !find_in(&(struct part){r, 0, r->n}, RW_STR_LIT("message"), &message) ||
        message.value.kind != RW_LINE_STRING)
        return RW_OK;
    return rw_line_look_inside(message.value.text, r);
}

static bool as_field(struct rw_str name, struct rw_str text, struct rw_line_field *ret)
{
    if (text.p)
        *ret = (struct rw_line_field){name, {RW_LINE_STRING, text}};
    return text.p != NULL;
}

/* What stands before the first pair or object, as far as a level is looked for. */
static struct rw_str before_fields(struct rw_str text)
{
    int32_t n = 0;
    while (n < text.n && n < 200 && text.p[n] != '=' && text.p[n] != '{' && text.p[n] != '"')
        n++;
    return (struct rw_str){text.p, n};
}

/* A digit is a level only if the other fields show whose format the line has. */
static bool find_level_by_format(const struct part *in, struct rw_line_field *ret)
{
    static const struct {
        struct rw_str level, signs[2], scale;
    } formats[] = {
        {N("level"), {N("reqId"), N("app")}, N("nextcloud")},
        {N("level"), {N("short_message"), N("short_message")}, N("syslog")}, /* GELF */
        {N("level"), {N("facility"), N("facility")}, N("syslog")},
        {N("severity"), {N("facility"), N("facility")}, N("syslog")},
    };
    struct rw_line_field f, sign;
    for (size_t i = 0; i < RW_COUNT(formats); i++) {
        if (!find_in_part(in, formats[i].level, &f) || f.value.text.n != 1 ||
            !find_in_part(in, formats[i].signs[0], &sign) ||
            !find_in_part(in, formats[i].signs[1], &sign))
            continue;
        const int rank = rw_line_level_on(rw_line_scale_named(formats[i].scale), f.value.text);
        return as_field(f.name, rw_str(rw_line_level_name(rank)), ret);
    }
    return false;
}

static bool find_level_in(const struct part *in, struct rw_line_field *ret)
{
    struct rw_line_field spelled = {0};
    if (!find_in(in, RW_STR_LIT("level"), ret))
        return find_level_by_format(in, ret);
    const struct rw_str text = ret->value.text;
    if (text.n <= 0 || text.p[0] > '9')
        return true;
    if (find_usual(in, spelled_level_names, &spelled) && rw_line_level(spelled.value.text) >= 0)
        *ret = spelled;
    else if (rw_line_level_in(ret->name, text) < 0)
        find_level_by_format(in, ret);
    return true;
}

static struct rw_str head_of(struct rw_line_record *r, struct rw_str text)
{
    return rw_line_without_colours(before_fields(text), &r->arena);
}

/* A wrapper knows only which output a line came from: the journal calls all of them info, and
 * others call stderr an error. *ret stays if the line inside does not state its level. */
static void prefer_stated_level(struct rw_line_record *r, struct rw_line_field *ret)
{
    const struct rw_str name = RW_STR_LIT("level"), text = rw_line_unwrap(r).text;
    struct rw_line_field inside;
    struct rw_line_time time;
    if (!text.p || as_field(name, rw_line_head_stated_level(head_of(r, text)), ret))
        return;
    if (before_fields(text).n < text.n)
        rw_line_record_look(r);
    if (find_level_in(&(struct part){r, r->n, r->n + r->inner}, &inside) &&
        rw_line_level_in(inside.name, inside.value.text) >= 0 &&
        (!r->inner_is_quoted || rw_line_head_time(text, NULL, &time)))
        *ret = inside;
    else
        as_field(name, r->lent_level, ret);
}

static bool find_deeper(struct rw_line_record *r, struct rw_str name, struct rw_line_field *ret)
{
    const size_t from = r->n + r->inner;
    size_t n;
    return rw_line_look_deeper(r, &n) == RW_OK && n > 0 &&
           find_in(&(struct part){r, from, from + n}, name, ret);
}

bool rw_line_record_find(struct rw_line_record *r, struct rw_str name, struct rw_line_field *ret)
{
    struct part line = {r, 0, r->n};
    struct rw_line_time time;
    bool found = find_in(&line, name, ret);
    if (found && rw_str_is(name, "level"))
        prefer_stated_level(r, ret);
    /* "log" is all that a program wrote, and may have a message of its own. */
    if (found && !(rw_str_is(name, "message") && rw_str_is(ret->name, "log")))
        return true;
    if (rw_str_is(name, "level"))
        return rw_line_record_find_level(r, ret);
    rw_line_record_look(r);
    if (rw_str_is(name, "time") && rw_line_head_time(r->message, NULL, &time))
        return as_field(name, time.text, ret);
    struct part inside = {r, r->n, r->n + r->inner};
    return (r->inner > 0 && find_in(&inside, name, ret)) || found || find_deeper(r, name, ret);
}

bool rw_line_record_own_time(struct rw_line_record *r, struct rw_line_value *ret_value)
{
    struct rw_line_field f;
    if (!find_in(&(struct part){r, 0, r->n}, RW_STR_LIT("time"), &f))
        return false;
    *ret_value = f.value;
    return true;
}

bool rw_line_record_find_level(struct rw_line_record *r, struct rw_line_field *ret)
{
    const struct rw_str name = RW_STR_LIT("level");
    if (find_level_in(&(struct part){r, 0, r->n}, ret)) {
        prefer_stated_level(r, ret);
        return true;
    }
    /* Most lines of text say it first, and need not be taken apart. */
    if (r->text && r->n > 0 && (!r->looked || r->message.n > 0)) {
        const struct rw_str line = r->fields[0].value.text;
        struct rw_str text = line;
        rw_line_take_prefix(&text);
        if (as_field(name, rw_line_head_level(head_of(r, text)), ret) ||
            (text.p != line.p && as_field(name, rw_line_head_level(head_of(r, line)), ret)))
            return true;
    }
    rw_line_record_look(r);
    return find_level_in(&(struct part){r, r->n, r->n + r->inner}, ret) ||
           (r->message.n > 0 && r->inner_form != RW_LINE_ACCESS &&
            as_field(name, rw_line_head_level(r->message), ret)) ||
           (r->message.n > 0 && r->message.p[0] == '<' && find_deeper(r, name, ret)); /* <PRI> */
}
