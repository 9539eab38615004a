/*
 *   any    = all { ("OR" | "||") all }
 *   all    = one { ["AND" | "&&"] one }
 *   one    = ("NOT" | "-" | "!") one | selector | condition | [name ":"] value
 *   value  = "(" any ")" | ["!"] "~" regex | ["!"] "=" text ["*"] | order text | ["*"] text ["*"]
 *          | "in(" text { "," text } ")" | "[" number ("," | "TO") number ("]" | ")")
 *          | "in(" any { "|" pipe } ")" | function "(" text { "," text } ")"
 *
 * Beside a bare word, operators are upper case only, so `file not found` is three words.
 */
#include <math.h>
#include <stdio.h>
#include "base/units.h"
#include "search/compare.h"
#include "search/language/parser.h"
#include "base/buf.h"
#include "base/utf8.h"
#include "line/level.h"

enum { NESTING_MAX = 20 };

#define STOPS "()|"

static void parse_any(struct rw_parser *p, struct rw_filter *parent, struct rw_str field);

static struct rw_filter *add_as_it_is(struct rw_parser *p, struct rw_filter *parent,
                                      struct rw_filter f)
{
    f.in_arrays = true;
    struct rw_filter *added = rw_query_add(p->query, parent, f);
    return rw_parser_got(p, added) ? added : parent;
}

static struct rw_filter *add_filter(struct rw_parser *p, struct rw_filter *parent,
                                    struct rw_filter f)
{
    struct rw_str texts[RW_PARSER_SPELLINGS_MAX];
    const size_t n = f.kind == RW_FILTER_TEXT ? rw_parser_spellings(p, f.text, texts) : 1;
    if (n == 1)
        return add_as_it_is(p, parent, f);
    struct rw_filter *any = add_as_it_is(p, parent, (struct rw_filter){.kind = RW_FILTER_OR});
    for (size_t i = 0; i < n; i++, f.otherwise.n = 0) {
        f.text = texts[i];
        add_as_it_is(p, any, f);
    }
    return any;
}

static struct rw_filter *add_operator(struct rw_parser *p, struct rw_filter *parent,
                                      enum rw_filter_kind kind)
{
    return add_filter(p, parent, (struct rw_filter){.kind = kind});
}

static struct rw_filter phrase(struct rw_str field, struct rw_str text)
{
    return (struct rw_filter){RW_FILTER_TEXT,       .field = field,        .text = text,
                              .left = RW_EDGE_WORD, .right = RW_EDGE_WORD, .ignore_case = true};
}

static void add_exists(struct rw_parser *p, struct rw_filter *parent, struct rw_str field)
{
    add_filter(p, add_operator(p, parent, RW_FILTER_NOT),
               (struct rw_filter){RW_FILTER_TEXT, .field = field, .left = RW_EDGE_VALUE,
                                  .right = RW_EDGE_VALUE});
}

static unsigned take_order(struct rw_parser *p)
{
    unsigned order = rw_parser_take(p, "<") ? RW_LESS : rw_parser_take(p, ">") ? RW_GREATER : 0;
    return order && rw_parser_take(p, "=") ? order | RW_EQUAL : order;
}

static bool is_ordered(struct rw_str field)
{
    return rw_search_field_is_level(field) || rw_str_is(field, "_offset");
}

static bool is_comparable(struct rw_filter f)
{
    struct rw_bound bound;
    return rw_bound_parse(&f, &bound);
}

static void add_comparison(struct rw_parser *p, struct rw_filter *parent, const char *where,
                           struct rw_filter f)
{
    if (!is_comparable(f))
        rw_parser_fail(
            p, where,
            rw_search_field_is_level(f.field)
                ? "expected a level: trace, debug, info, warn, error, critical, fatal, unknown"
                : "expected a number, such as 500, 1.5s or 4KiB, a date or an IP address");
    f.kind = RW_FILTER_COMPARE;
    add_filter(p, parent, f);
}

static void add_address(struct rw_parser *p, struct rw_filter *all, struct rw_str field,
                        unsigned order, struct rw_address a)
{
    char text[5 * RW_ADDRESS_BYTES / 2 + 1];
    for (size_t i = 0; i < RW_ADDRESS_BYTES / 2; i++)
        snprintf(text + 5 * i, 6, "%02x%02x:", a.bytes[2 * i], a.bytes[2 * i + 1]);
    add_filter(p, all,
               (struct rw_filter){RW_FILTER_COMPARE, .field = field,
                                  .text = {text, sizeof(text) - 2}, .order = order});
}

/* ip:10.0.0.0/8 is this text or an address in the network. An address of IPv6 has many spellings,
 * so it counts as a network of one. False: it is only a text. */
static bool add_network(struct rw_parser *p, struct rw_filter *parent, const char *where,
                        struct rw_filter f)
{
    const char *end = f.text.p + f.text.n, *slash = memchr(f.text.p, '/', (size_t)f.text.n);
    struct rw_address first, last;
    const int bits = rw_address_parse(rw_text_between(f.text.p, slash ? slash : end), &first);
    int64_t fixed = bits;
    if (!bits ||
        (slash ? !rw_units_parse_int(rw_text_between(slash + 1, end), &fixed) : bits == 32))
        return false;
    if (fixed < 0 || fixed > bits) {
        rw_parser_fail(
            p, where,
            "a network has at most 32 bits in IPv4, and 128 in IPv6; write field:=text for a text");
        return true;
    }
    rw_address_network(first, bits - (int)fixed, &first, &last);
    struct rw_filter *any = add_operator(p, parent, RW_FILTER_OR);
    struct rw_filter *all = add_operator(p, any, RW_FILTER_AND);
    add_address(p, all, f.field, RW_GREATER | RW_EQUAL, first);
    add_address(p, all, f.field, RW_LESS | RW_EQUAL, last);
    add_filter(p, any, f);
    return true;
}

static void parse_text(struct rw_parser *p, struct rw_filter *parent, struct rw_str field,
                       bool exact)
{
    const char *where = p->at;
    const enum rw_filter_edge edge =
        exact || rw_str_is(field, "topic") ? RW_EDGE_VALUE : RW_EDGE_WORD;
    struct rw_filter f = {RW_FILTER_TEXT, .field = field, .ignore_case = edge == RW_EDGE_WORD};
    f.left = rw_parser_take(p, "*") ? RW_EDGE_ANYWHERE : edge;
    const bool is_quoted = rw_parser_at_quote(p);
    f.text = rw_parser_text(p, STOPS "*");
    if (f.text.n > 0 && f.text.p + f.text.n == p->at && rw_parser_take(p, "()")) /* init() */
        f.text.n += 2;
    f.right = rw_parser_take(p, "*") ? RW_EDGE_ANYWHERE : edge;
    const bool has_star = f.left != edge || f.right != edge;
    if (p->at == where)
        rw_parser_fail(p, where, "expected a word or a \"phrase\"");
    if (is_quoted && rw_text_is_among(*p->at, "~^") && rw_text_is_digit(p->at[1]))
        rw_parser_fail(p, p->at,
                       "proximity search and boosting are not supported: write both words, or "
                       "seq(\"a\", \"b\")");
    if (f.right != edge && rw_parser_pattern(p, STOPS).n > 0)
        rw_parser_fail(p, where, "* may only begin or end a word; try ~\"a.*b\", or quote it");
    if (!has_star && is_ordered(field)) {
        f.order = RW_EQUAL;
        add_comparison(p, parent, where, f);
    } else if (rw_str_is(field, "_exists_")) {
        add_exists(p, parent, f.text);
    } else if (f.text.n > 0) {
        /* localhost:9092 and Main.java:12 are pasted from lines that have no such field. */
        if (field.n > 0 && f.text.p == where && field.p + field.n == where - 1)
            f.otherwise = rw_text_between(field.p, f.text.p + f.text.n);
        if (field.n == 0 || exact || has_star || !add_network(p, parent, where, f))
            add_filter(p, parent, f);
    } else if (field.n > 0) { /* f:"" is missing or empty, f:* is not */
        f.left = f.right = RW_EDGE_VALUE;
        add_filter(p, has_star ? add_operator(p, parent, RW_FILTER_NOT) : parent, f);
    } else {
        add_operator(p, parent, RW_FILTER_AND);
    }
}

/* The field has this value: levels and offsets by what they mean, others letter for letter. */
static void add_equal(struct rw_parser *p, struct rw_filter *parent, const char *where,
                      struct rw_filter f)
{
    f.kind = RW_FILTER_TEXT;
    f.left = f.right = RW_EDGE_VALUE;
    f.order = RW_EQUAL;
    if (is_ordered(f.field))
        add_comparison(p, parent, where, f);
    else if (!add_network(p, parent, where, f))
        add_filter(p, parent, f);
}

static void parse_list(struct rw_parser *p, struct rw_filter *parent, struct rw_str field)
{
    struct rw_filter *any = add_operator(p, parent, RW_FILTER_OR);
    do {
        rw_parser_peek(p);
        const char *where = p->at;
        const struct rw_str text = rw_parser_text(p, STOPS ",*");
        if (p->at == where)
            rw_parser_fail(p, where, "expected a value");
        add_equal(p, any, where, (struct rw_filter){.field = field, .text = text});
    } while (rw_parser_sign(p, ","));
    if (!rw_parser_sign(p, ")"))
        rw_parser_fail(p, p->at, "expected a comma or )");
}

static struct rw_filter take_bound(struct rw_parser *p, struct rw_str field, unsigned order)
{
    rw_parser_peek(p);
    return (struct rw_filter){
        .field = field, .text = rw_parser_text(p, STOPS ",]}"), .order = order};
}

/* False, with nothing taken: it is a text, as in thread:[main]. */
static bool parse_range(struct rw_parser *p, struct rw_filter *parent, struct rw_str field)
{
    const char *where = p->at;
    struct rw_parser ahead = *p;
    const bool closed = rw_parser_take(&ahead, "[") || rw_parser_take(&ahead, "range[");
    const bool is_open = !closed && rw_parser_take(&ahead, "range(");
    if (field.n == 0 || !(closed || is_open || rw_parser_take(&ahead, "{")))
        return false;
    const struct rw_filter from = take_bound(&ahead, field, RW_GREATER | (closed ? RW_EQUAL : 0));
    if (!rw_parser_keyword(&ahead, "TO") &&
        !((closed || is_open) && is_comparable(from) && rw_parser_sign(&ahead, ",")))
        return false;
    p->at = ahead.at;
    struct rw_filter to = take_bound(p, field, RW_LESS);
    if (rw_parser_sign(p, "]"))
        to.order |= RW_EQUAL;
    else if (!rw_parser_sign(p, ")") && !rw_parser_sign(p, "}"))
        rw_parser_fail(p, p->at, "expected ] or ) to end the range; a list is in(a, b, c)");
    struct rw_filter *all = add_operator(p, parent, RW_FILTER_AND);
    if (!rw_str_is(from.text, "*"))
        add_comparison(p, all, where, from);
    if (!rw_str_is(to.text, "*"))
        add_comparison(p, all, where, to);
    if (!all->child)
        add_exists(p, all, field);
    return true;
}

/* ---- the functions of VictoriaLogs ---- */

void rw_parser_put_literal(struct rw_buf *regex, struct rw_str text)
{
    for (int32_t k = 0; k < text.n; k++)
        rw_buf_printf(regex, "%s%c", strchr("\\^$.|?*+()[]{}", text.p[k]) ? "\\" : "", text.p[k]);
}

/* Takes the buffer. */
static void add_regex(struct rw_parser *p, struct rw_filter *parent, struct rw_str field,
                      struct rw_buf *regex)
{
    if (rw_parser_got(p, regex->failed ? NULL : regex->p) && rw_utf8_valid(regex->p, regex->n))
        add_filter(p, parent,
                   (struct rw_filter){RW_FILTER_REGEX, .field = field,
                                      .text = rw_text_of(rw_slice(regex->p, regex->n))});
    rw_buf_deinit(regex);
}

/* With `order`, also a regular expression for them one after the other. */
static void parse_phrases(struct rw_parser *p, struct rw_filter *parent, struct rw_str field,
                          struct rw_buf *order)
{
    do {
        rw_parser_peek(p);
        const char *where = p->at;
        const struct rw_str text = rw_parser_text(p, STOPS ",*");
        if (text.n == 0) {
            rw_parser_fail(p, where, "expected a word or a \"phrase\"");
            return;
        }
        if (is_ordered(field))
            add_equal(p, parent, where, (struct rw_filter){.field = field, .text = text});
        else
            add_filter(p, parent, phrase(field, text));
        if (!order)
            continue;
        rw_buf_printf(order, "%s%s", order->n ? ".*" : "(?is)",
                      rw_text_is_word(text.p[0]) ? "\\b" : "");
        rw_parser_put_literal(order, text);
        rw_buf_add_str(order, rw_text_is_word(text.p[text.n - 1]) ? "\\b" : "");
    } while (rw_parser_sign(p, ","));
}

static void parse_contains_any(struct rw_parser *p, struct rw_filter *parent, struct rw_str field)
{
    parse_phrases(p, add_operator(p, parent, RW_FILTER_OR), field, NULL);
}

static void parse_contains_all(struct rw_parser *p, struct rw_filter *parent, struct rw_str field)
{
    parse_phrases(p, add_operator(p, parent, RW_FILTER_AND), field, NULL);
}

static void parse_seq(struct rw_parser *p, struct rw_filter *parent, struct rw_str field)
{
    struct rw_filter *all = add_operator(p, parent, RW_FILTER_AND);
    struct rw_buf order = {0};
    parse_phrases(p, all, field, &order);
    if (!p->err.code)
        add_regex(p, all, field, &order);
    rw_buf_deinit(&order);
}

static void parse_exact(struct rw_parser *p, struct rw_filter *parent, struct rw_str field)
{
    parse_text(p, parent, field.n > 0 ? field : RW_STR_LIT("_msg"), true);
}

static void parse_re(struct rw_parser *p, struct rw_filter *parent, struct rw_str field)
{
    add_filter(
        p, parent,
        (struct rw_filter){RW_FILTER_REGEX, .field = field, .text = rw_parser_text(p, STOPS)});
}

static const struct function {
    const char *name;
    void (*parse)(struct rw_parser *p, struct rw_filter *parent, struct rw_str field);
    const char *refusal;
} functions[] = {
    {"contains_any", .parse = parse_contains_any},
    {"contains_all", .parse = parse_contains_all},
    {"contains_common_case", .parse = parse_contains_any},
    {"seq", .parse = parse_seq},
    {"exact", .parse = parse_exact},
    {"re", .parse = parse_re},
    {"range", .refusal = "expected a field and two numbers, as in status:range(400, 600)"},
    {"equals_common_case", .refusal = "write user:in(bob, Bob, BOB)"},
    {"ipv4_range", .refusal = "write ip:10.0.0.0/8, or ip:[10.0.0.1, 10.0.0.9]"},
    {"ipv6_range", .refusal = "write ip:2001:db8::/32"},
    {"len_range",
     .refusal = "for a length, write user:~\"^.{3,8}$\", or _bytes:>1000 for the line's"},
    {"string_range", .refusal = "string ranges are not supported: write user:~\"^[a-c]\""},
    {"pattern_match", .refusal = "for a pattern, write ~\"took \\d+ ms\", or use | extract"},
    {"pattern_match_full", .refusal = "for a pattern, write _msg:~\"^took \\d+ ms$\""},
    {"pattern_match_prefix", .refusal = "for a pattern, write _msg:~\"^took \\d+\""},
    {"pattern_match_suffix", .refusal = "for a pattern, write _msg:~\"\\d+ ms$\""},
    {"json_array_contains_any", .refusal = "write tags:in(a, b), which looks at each element"},
    {"value_type", .refusal = "fields have no types: status:>=0 finds numbers"},
    {"eq_field", .refusal = "two fields can not be compared: try | count by a, b"},
    {"le_field", .refusal = "two fields can not be compared: try | count by a, b"},
    {"lt_field", .refusal = "two fields can not be compared: try | count by a, b"},
    {"options", .refusal = "a query has no options: leave them out"},
    {0}};

/* Programs have functions of these names too. `arguments` is behind the bracket. */
static bool is_function(struct rw_str name, struct rw_str field, bool is_first,
                        const struct rw_parser *arguments)
{
    const size_t n = strcspn(arguments->at, ")");
    if (rw_str_is(name, "options"))
        return is_first && memchr(arguments->at, '=', n);
    if (rw_str_is(name, "range"))
        return field.n > 0 && memchr(arguments->at, ',', n);
    if (rw_str_is(name, "value_type"))
        return field.n > 0;
    return field.n > 0 || memchr(name.p, '_', (size_t)name.n) || rw_parser_at_quote(arguments);
}

/* False, with nothing taken: it is none, or a text such as `range(10)` from a stack trace. */
static bool parse_function(struct rw_parser *p, struct rw_filter *parent, struct rw_str field)
{
    const char *where = p->at;
    const struct function *f = functions;
    struct rw_parser ahead = *p;
    if (rw_parser_at_quote(p))
        return false;
    const struct rw_str name = rw_parser_pattern(&ahead, STOPS);
    while (f->name && !rw_str_is(name, f->name))
        f++;
    if (!f->name || !rw_parser_take(&ahead, "(") || rw_parser_peek(&ahead) == ')')
        return false;
    if (!is_function(name, field, where == p->start, &ahead))
        return false;
    p->at = ahead.at;
    if (f->refusal)
        rw_parser_fail(p, where, f->refusal);
    else
        f->parse(p, parent, field);
    if (!rw_parser_sign(p, ")"))
        rw_parser_fail(p, p->at, "expected a comma or )");
    return true;
}

/* ---- a value ---- */

static bool parse_selector(struct rw_parser *p, struct rw_filter *parent);

/* Else these would be two words. */
static void refuse_time_offset(struct rw_parser *p)
{
    struct rw_parser ahead = *p;
    int64_t ms;
    if (!rw_parser_keyword(&ahead, "offset"))
        return;
    rw_parser_peek(&ahead);
    rw_parser_take(&ahead, "-");
    const struct rw_str text = rw_parser_pattern(&ahead, STOPS);
    if (rw_typed_span(text, RW_SPAN_NEEDS_UNIT, &ms) != RW_TYPED_UNREADABLE)
        rw_parser_fail(p, p->at + 1, "for an earlier period, write _time:[now-2h, now-1h)");
}

static void parse_value(struct rw_parser *p, struct rw_filter *parent, struct rw_str field)
{
    if (rw_parser_take(p, "!"))
        parent = add_operator(p, parent, RW_FILTER_NOT);
    const unsigned order = field.n > 0 ? take_order(p) : 0;
    const char *where = p->at;
    struct rw_filter f = {RW_FILTER_REGEX, .field = field, .order = order};
    if (rw_str_is(field, "_time")) {
        rw_parse_time_range(p, parent, order);
        refuse_time_offset(p);
    } else if (rw_str_is(field, "_stream") && p->end - p->at > 1 && *p->at == '{' &&
               p->at[1] != '"') {
        if (!parse_selector(p, parent))
            rw_parser_fail(p, where, "expected {name=\"value\"}; for a list, write app:in(a, b)");
    } else if (order) {
        rw_parser_peek(p);
        f.text = rw_parser_text(p, STOPS);
        add_comparison(p, parent, where, f);
    } else if (rw_parser_take(p, "(") || rw_parser_take(p, "i(")) {
        parse_any(p, parent, field);
        if (!rw_parser_sign(p, ")"))
            rw_parser_fail(p, where, "this bracket is not closed");
    } else if (rw_parser_take(p, "~") || rw_parser_take(p, "=~")) {
        f.text = rw_parser_pattern(p, STOPS);
        if (f.text.n == 0)
            rw_parser_fail(p, where, "expected a regular expression in quotes");
        add_filter(p, parent, f);
    } else if (field.n > 0 && (rw_parser_take(p, "in(") || rw_parser_take(p, "IN("))) {
        (rw_parser_at_subquery(p) ? rw_parse_subquery : parse_list)(p, parent, field);
    } else if (!parse_range(p, parent, field) && !parse_function(p, parent, field)) {
        parse_text(p, parent, field, field.n > 0 && rw_parser_take(p, "="));
    }
}

/* ---- conditions as other languages write them: status>=400, {app="web"} ---- */

struct condition {
    struct rw_filter filter;
    bool negated, quoted;
};

/* NAME OPERATOR VALUE. On false the cursor is anywhere, so callers pass a copy. */
static bool take_condition(struct rw_parser *p, struct condition *c)
{
    *c = (struct condition){.filter.kind = RW_FILTER_TEXT};
    struct rw_filter *f = &c->filter;
    if (rw_text_is_digit(rw_parser_peek(p)) || rw_parser_at_quote(p))
        return false;
    f->field = rw_parser_text(p, STOPS ":*~=<>![{\"/?&");
    const bool spaced = rw_parser_take(p, " ");
    c->negated = rw_parser_take(p, "!");
    if (rw_parser_take(p, c->negated ? "~" : "=~"))
        f->kind = RW_FILTER_REGEX;
    else if (!rw_parser_take(p, "==") && !rw_parser_take(p, "=") && !(f->order = take_order(p)))
        return false;
    if (spaced)
        rw_parser_peek(p);
    c->quoted = rw_parser_at_quote(p);
    f->text =
        f->kind == RW_FILTER_REGEX ? rw_parser_pattern(p, STOPS) : rw_parser_text(p, STOPS "*");
    return !p->err.code && f->field.n > 0 &&
           (c->quoted || (f->text.n > 0 && f->kind == RW_FILTER_TEXT));
}

static void add_condition(struct rw_parser *p, struct rw_filter *parent, const char *where,
                          struct condition c)
{
    if (c.negated)
        parent = add_operator(p, parent, RW_FILTER_NOT);
    if (c.filter.order)
        add_comparison(p, parent, where, c.filter);
    else if (c.filter.kind == RW_FILTER_REGEX || c.filter.left == RW_EDGE_VALUE)
        add_filter(p, parent, c.filter);
    else
        add_equal(p, parent, where, c.filter);
}

/* False, with nothing taken: it is a text, such as {"a":1} or {id=7}. */
static bool parse_selector(struct rw_parser *p, struct rw_filter *parent)
{
    const char *where = p->at;
    struct rw_parser ahead = *p;
    struct condition c;
    if (!rw_parser_take(&ahead, "{") || !take_condition(&ahead, &c) || !c.quoted)
        return false;
    p->at = ahead.at;
    struct rw_filter *all = add_operator(p, parent, RW_FILTER_AND);
    do {
        if (c.filter.kind == RW_FILTER_REGEX)
            c.filter.left = RW_EDGE_VALUE;
        add_condition(p, all, where, c);
        if (!rw_parser_sign(p, "}"))
            continue;
        if (rw_parser_sign(p, "!="))
            rw_parser_fail(p, p->at - 2, "this is LogQL; write -*\"text\"* to leave lines out");
        return true;
    } while (rw_parser_sign(p, ",") && take_condition(p, &c));
    rw_parser_fail(p, where, "expected {name=\"value\", name=\"value\"}");
    return true;
}

static bool is_integer(struct rw_str text)
{
    return rw_text_shortest_decimal(text).n > 0 && !memchr(text.p, '.', (size_t)text.n);
}

/* Lines contain texts like status=500 too, so it finds that text or a field that passes. False,
 * with nothing taken: it can only be a text. */
static bool parse_condition(struct rw_parser *p, struct rw_filter *parent)
{
    const char *where = p->at;
    struct rw_parser ahead = *p;
    struct condition c;
    if (!take_condition(&ahead, &c))
        return false;
    if (rw_str_is(c.filter.field, "_time")) {
        rw_parser_fail(p, where, "times need a colon, as in _time:15m or _time:>=2026-11-22");
        return true;
    }
    struct rw_filter text = phrase(RW_STR_LIT(""), rw_text_between(where, ahead.at));
    const bool is_text = c.filter.kind == RW_FILTER_TEXT;
    const bool compares = is_text && (c.filter.order || is_ordered(c.filter.field));
    c.filter.ignore_case = is_text && !compares;
    if (is_text && !compares && rw_parser_take(&ahead, "*")) {
        c.filter.left = RW_EDGE_VALUE;
        c.filter.right = text.right = RW_EDGE_ANYWHERE;
    } else if (is_text && !compares && !c.quoted && is_integer(c.filter.text)) {
        /* Not with a point: version 1.10 is not 1.1. */
        c.filter.left = RW_EDGE_VALUE;
        c.filter.right = RW_EDGE_NUMBER;
    }
    const char *end = ahead.at;
    rw_parser_pattern(&ahead, STOPS);
    if (ahead.at != end || (compares && !is_comparable(c.filter)))
        return false;
    p->at = end;
    parent = add_operator(p, parent, RW_FILTER_OR);
    add_filter(p, parent, text);
    if (c.negated) { /* else err!=nil would find every line that has no field err */
        parent = add_operator(p, parent, RW_FILTER_AND);
        add_exists(p, parent, c.filter.field);
    }
    add_condition(p, parent, where, c);
    return true;
}

/* ---- filters and their operators ---- */

static bool is_value_next(const struct rw_parser *p)
{
    struct rw_parser ahead = *p;
    if (rw_parser_take(&ahead, "::")) /* ip:::1 */
        return true;
    if (rw_parser_take(&ahead, "\\")) /* path:\/api */
        return ahead.at < ahead.end && memchr("/-+([{", *ahead.at, 6);
    return !strchr(":)|", *p->at) && !rw_parser_take(&ahead, "//");
}

/* No fields: 12:30:01, http://host, std::vector, C:\temp, and "Error:" before a blank. */
static struct rw_str take_field(struct rw_parser *p, struct rw_str otherwise)
{
    const char *from = p->at;
    struct rw_str name = rw_parser_text(p, STOPS ":*~=<>[{\"");
    if (name.n > 0 && !rw_text_is_digit(*from) && rw_parser_take(p, ":") && p->at < p->end &&
        (uint8_t)*p->at > ' ' && is_value_next(p))
        return name;
    if (!p->err.code)
        p->at = from;
    return otherwise;
}

/* The next filter is no phrase, bracket, field or condition. */
static bool at_bare_word(const struct rw_parser *p)
{
    struct rw_parser ahead = *p;
    const char c = rw_parser_peek(&ahead);
    if (c == '(' || c == '~' || rw_parser_at_quote(&ahead))
        return false;
    rw_parser_pattern(&ahead, STOPS ":=<>");
    rw_parser_take(&ahead, " ");
    return ahead.at == ahead.end || !memchr(":=<>", *ahead.at, 4);
}

static bool at_foreign_filter(struct rw_parser ahead)
{
    const char *end;
    return !ahead.is_translation && rw_parser_peek(&ahead) &&
           rw_parser_translate(&ahead, false, &end).p;
}

/* In lower case only where it can not be a part of a sentence, or in a list like a:(1 or 2). */
static bool take_operator(struct rw_parser *p, const char *upper, const char *lower, bool in_list)
{
    struct rw_parser ahead = *p;
    if (!rw_parser_keyword(&ahead, upper)) {
        if (!rw_parser_keyword(&ahead, lower))
            return false;
        struct rw_parser operand = ahead;
        rw_parser_keyword(&operand, "not");
        if (!in_list && (p->after_word || (at_bare_word(&operand) && !at_foreign_filter(operand))))
            return false;
    }
    rw_parser_peek(&ahead);
    p->operand = p->at = ahead.at;
    p->after_word = false;
    return true;
}

static bool take_and(struct rw_parser *p, bool in_list)
{
    return take_operator(p, "AND", "and", in_list) || rw_parser_keyword(p, "&&");
}

static bool take_or(struct rw_parser *p, bool in_list)
{
    return take_operator(p, "OR", "or", in_list) || rw_parser_sign(p, "||");
}

/* Takes `name: ` before a value that is no operator and no filter of its own. Empty: it is not
 * that, and the cursor is anywhere. */
static struct rw_str take_spaced_name(struct rw_parser *p)
{
    const char *where = p->at;
    const struct rw_str name = rw_parser_pattern(p, STOPS ":*~=<>[{\""), none = RW_STR_LIT("");
    if (name.p != where || !rw_parser_sign(p, ": "))
        return none;
    struct rw_parser ahead = *p;
    if (rw_str_is(name, "_time"))
        return name;
    if (strchr("-!{)|", rw_parser_peek(&ahead)) || rw_parser_keyword(&ahead, "NOT") ||
        take_and(&ahead, false) || take_or(&ahead, false))
        return none;
    const bool is_filter = rw_parser_pattern(&ahead, STOPS ":~=<>").n > 0 && ahead.at < ahead.end &&
                           memchr(":~=<>", *ahead.at, 5);
    return is_filter ? none : name;
}

/* The words of `status: 404` are next to each other, with any blanks and quotes between. */
static void add_adjacency(struct rw_parser *p, struct rw_filter *all, struct rw_str label,
                          struct rw_filter value)
{
    struct rw_buf regex = {0};
    if (value.kind != RW_FILTER_TEXT || value.left != RW_EDGE_WORD || value.text.n <= 0)
        return;
    rw_buf_add_str(&regex, "(?i)");
    for (int i = 0; i < 2; i++) {
        const struct rw_str text = i ? value.text : label;
        rw_parser_put_literal(&regex, text);
        rw_buf_add_str(&regex, !i ? "[\\s\"']*"
                               : value.right == RW_EDGE_WORD && rw_text_is_word(text.p[text.n - 1])
                                   ? "\\b"
                                   : "");
    }
    add_regex(p, all, RW_STR_LIT(""), &regex);
}

static void add_text_behind_label(struct rw_parser *p, struct rw_filter *any, struct rw_str label,
                                  struct rw_filter text)
{
    struct rw_filter *all = add_filter(p, any, text);
    add_filter(p, all, phrase(RW_STR_LIT(""), label));
    /* `Error: full` is meant to find "Error: the disk is full". */
    if (text.child && rw_line_level((struct rw_str){label.p, label.n - 1}) < 0)
        add_adjacency(p, all, label, *text.child);
}

/* `status: 404` and `not status: 404` are Kibana's, but `Error: full` and `not found: x` are pasted
 * text, so both readings count. False, with nothing taken: it can only be text. */
static bool parse_spaced_field(struct rw_parser *p, struct rw_filter *parent)
{
    struct rw_parser as_field = *p;
    const bool negated = !p->after_word && rw_parser_take(&as_field, "not ");
    const struct rw_str name = take_spaced_name(&as_field), none = RW_STR_LIT("");
    if (name.n == 0)
        return false;
    const struct rw_str label = rw_text_between(p->at, as_field.at - 1);
    rw_parser_peek(&as_field);
    as_field.after_word = false;
    struct rw_parser as_text = as_field;
    struct rw_filter field = {.kind = RW_FILTER_AND}, text = field;
    parse_value(&as_field, negated ? add_operator(&as_field, &field, RW_FILTER_NOT) : &field, name);
    if (rw_str_is(name, "_time") || as_field.err.code == RW_E_NOMEM) {
        *p = as_field;
        add_filter(p, parent, field);
        return true;
    }
    if (as_field.err.code)
        return false;
    parse_value(&as_text, &text, none);
    p->at = as_field.at;
    p->subqueries = as_field.subqueries;
    struct rw_filter *any = add_operator(p, parent, RW_FILTER_OR);
    add_exists(p, add_filter(p, any, field), name);
    if (as_text.err.code == RW_E_NOMEM)
        *p = as_text;
    else if (as_text.err.code || as_text.at != p->at)
        add_filter(p, any, phrase(none, rw_text_between(label.p, p->at)));
    else
        add_text_behind_label(p, any, label, text);
    return true;
}

/* A dash alone, "->" and "--flag" are text. */
static bool take_negation(struct rw_parser *p, bool in_list)
{
    struct rw_parser ahead = *p;
    const bool may_be_sentence = p->at != p->operand && rw_parser_take(&ahead, "not ") &&
                                 rw_parser_pattern(&ahead, STOPS).n > 0 && ahead.at[-1] == ':';
    if (!may_be_sentence && take_operator(p, "NOT", "not", in_list && !p->after_word))
        return true;
    ahead = *p;
    if (rw_parser_take(&ahead, "–") && ahead.at < ahead.end && rw_text_is_word(*ahead.at))
        return rw_parser_take(p, "–"); /* what documents make of a dash */
    return p->end - p->at > 1 && !strchr(" ->]", p->at[1]) &&
           (rw_parser_take(p, "-") || rw_parser_take(p, "!"));
}

/* False, with nothing taken: it is no filter of another language. */
static bool parse_foreign(struct rw_parser *p, struct rw_filter *parent, struct rw_str field)
{
    const char *end = NULL;
    const struct rw_str text =
        p->is_translation ? RW_STR_NULL : rw_parser_translate(p, field.n > 0, &end);
    if (!text.p)
        return false;
    struct rw_parser inner = {text.p,
                              text.p,
                              text.p + text.n,
                              .query = p->query,
                              .now_ms = p->now_ms,
                              .depth = p->depth,
                              .is_translation = true};
    struct rw_filter all = {.kind = RW_FILTER_AND};
    parse_any(&inner, &all, field);
    if (inner.err.code == RW_E_NOMEM)
        rw_parser_got(p, NULL);
    if (inner.err.code || inner.at != inner.end)
        return false;
    p->at = end;
    p->after_word = false;
    add_filter(p, parent, *all.child);
    return true;
}

static void parse_filter(struct rw_parser *p, struct rw_filter *parent, struct rw_str field)
{
    bool is_word = false;
    if (field.n > 0 || !(parse_selector(p, parent) || parse_condition(p, parent) ||
                         parse_spaced_field(p, parent))) {
        is_word = at_bare_word(p);
        p->after_word = false;
        parse_value(p, parent, take_field(p, field));
    }
    p->after_word = is_word;
}

static void parse_one(struct rw_parser *p, struct rw_filter *parent, struct rw_str field)
{
    rw_parser_peek(p);
    const char *where = p->at;
    if (p->depth++ > NESTING_MAX)
        rw_parser_fail(p, where, "brackets and NOT nest at most 20 deep");
    else if (take_and(p, false) || take_or(p, false))
        rw_parser_fail(p, where, "expected a filter before this operator");
    else if (take_negation(p, field.n > 0))
        parse_one(p, add_operator(p, parent, RW_FILTER_NOT), field);
    else if (!parse_foreign(p, parent, field))
        parse_filter(p, parent, field);
    p->depth--;
}

static bool at_end_of_filters(struct rw_parser *p)
{
    char c = rw_parser_peek(p);
    return !c || c == ')' || c == '|';
}

/* An operator with one operand is that operand. */
static void collapse(const struct rw_parser *p, struct rw_filter *f)
{
    if (!p->err.code && !f->child->next)
        *f = *f->child;
}

/* A whole operand of OR, as in rc:(-1 OR -2). In status:(4* -404) the dash means NOT. */
static bool at_negative_alternative(const struct rw_parser *p, bool follows_or)
{
    struct rw_parser ahead = *p;
    return rw_parser_peek(&ahead) == '-' &&
           !isnan(rw_text_number(rw_parser_pattern(&ahead, STOPS))) &&
           (take_or(&ahead, true) || (follows_or && at_end_of_filters(&ahead)));
}

static void parse_any(struct rw_parser *p, struct rw_filter *parent, struct rw_str field)
{
    struct rw_filter *any = add_operator(p, parent, RW_FILTER_OR);
    for (bool more = true; more;) {
        struct rw_filter *all = add_operator(p, any, RW_FILTER_AND);
        do {
            rw_parser_peek(p);
            if (field.n > 0 && !all->child && at_negative_alternative(p, any->child != all))
                parse_filter(p, all, field);
            else
                parse_one(p, all, field);
            more = take_or(p, field.n > 0);
        } while (!more && (take_and(p, field.n > 0) || !at_end_of_filters(p)));
        collapse(p, all);
    }
    collapse(p, any);
}

void rw_parse_filters(struct rw_parser *p, struct rw_filter *parent)
{
    if (!at_end_of_filters(p))
        parse_any(p, parent, RW_STR_LIT(""));
}
