/*
 * Finds what is to be masked in a text. Each layer that comes off leaves a text that is scanned in
 * the same way, and whose spans are put back:
 *
 *     {"log":"{\"url\":\"/?pass%77ord=a\"}\n"}     the line
 *             {"url":"/?pass%77ord=a"}             its second string
 *                     /?pass%77ord=a               that one's second string
 *                     /?password=a                 without %XX: a field, whose value is a span
 *
 * Only the spans are replaced, so all else stays byte for byte.
 */
#include "mask/masker.h"

#include "base/mem.h"
#include "base/order.h"
#include "base/trim.h"
#include "base/utf8.h"
#include "line/parse.h"
#include "line/text.h"
#include "mask/layers.h"
#include "mask/masks_private.h"
#include "mask/values.h"

enum { LAYERS_MAX = 16, ESCAPE_BYTES_MAX = 6 };
/* In the runner's credit. A request cannot take longer than its size allows, whatever it holds. */
enum { FIRST_CREDIT = 200000000, CREDIT_PER_BYTE = 1000, SCAN_COST_PER_BYTE = 16 };

/* One text, and a cursor over its strings. */
struct scan {
    struct rw_masker *k;
    struct rw_str text, string;
    uint64_t tags;
    int32_t from; /* no match begins sooner */
    int32_t last; /* no clue begins later */
    int depth;
};

static int scan_text(struct rw_masker *k, struct rw_str text, int depth);

void rw_masker_init(struct rw_masker *k, const struct rw_masks *masks, bool keeps_keys)
{
    *k = (struct rw_masker){masks, keeps_keys, .runner.credit = FIRST_CREDIT};
    rw_line_record_init(&k->fields);
}

void rw_masker_deinit(struct rw_masker *k)
{
    rw_pattern_runner_deinit(&k->runner);
    rw_free(k->spans.at);
    rw_line_record_deinit(&k->fields);
    rw_buf_deinit(&k->key);
    rw_buf_deinit(&k->value);
    rw_buf_deinit(&k->headers);
    rw_buf_deinit(&k->header_name);
    rw_buf_deinit(&k->header_value);
    rw_buf_deinit(&k->clean_labels);
}

static int refuse(struct rw_masker *k, const char *why)
{
    k->why = why;
    return RW_E_RECORD;
}

static struct rw_str text_of(const struct rw_buf *b)
{
    return rw_text_of(rw_slice(b->p, b->n));
}

static struct rw_span span_of(const struct scan *s, struct rw_str part)
{
    const int32_t from = (int32_t)(part.p - s->text.p);
    return (struct rw_span){from, .to = from + part.n};
}

static int pay_for_scan(struct rw_masker *k, int64_t bytes)
{
    k->runner.credit -= (int64_t)SCAN_COST_PER_BYTE * bytes;
    return k->runner.credit < 0 ? RW_E_LIMIT : RW_OK;
}

/* A value may have further names in it, whose values reach beyond it. So each is paid for. */
static int add_value(struct rw_masker *k, struct rw_value_finder *finder, struct rw_str name)
{
    const struct rw_span value = rw_value_of(finder, name);
    rw_spans_add(&k->spans, value);
    return pay_for_scan(k, finder->walked + value.to - value.from);
}

/* ---- layers ---- */

/* Of a part of the text. 1: it had the layer; 0: it had none, and is not scanned. */
static int scan_beneath(const struct scan *s, enum rw_layer layer, struct rw_str part)
{
    struct rw_spans *spans = &s->k->spans;
    const size_t first = spans->n;
    struct rw_buf beneath = {0};
    const bool has_layer = rw_layer_take_off(layer, part, &beneath);
    int rc = beneath.failed ? RW_E_NOMEM : RW_OK;
    if (!rc && (has_layer || layer == RW_LAYER_STRING))
        rc = scan_text(s->k, has_layer ? text_of(&beneath) : part, s->depth + 1);
    rw_buf_deinit(&beneath);
    if (rc || spans->n == first)
        return rc ? rc : has_layer;
    rw_spans_join(spans, first);
    if (has_layer)
        rw_layer_put_back(layer, part, spans, first);
    for (size_t i = first; i < spans->n; i++) {
        spans->at[i].from += span_of(s, part).from;
        spans->at[i].to += span_of(s, part).from;
    }
    return has_layer;
}

/* What follows a string, without the blanks before it. */
static struct rw_str behind_string(const struct scan *s, struct rw_str string)
{
    const char *p = string.p + string.n + 1, *end = s->text.p + s->text.n;
    for (int i = 0; i < UINT8_MAX && p < end && (uint8_t)*p <= ' '; i++)
        p++;
    return rw_text_between(p, end);
}

static bool is_key(const struct scan *s, struct rw_str string)
{
    return rw_text_begins(behind_string(s, string), ":");
}

static int scan_journal_bytes(const struct scan *s, struct rw_str rest)
{
    int32_t from = 0, to;
    while (from < rest.n && rw_text_is_among(rest.p[from], ": \r\n\t"))
        from++;
    if (from == rest.n || rest.p[from++] != '[')
        return RW_OK;
    for (to = from; to < rest.n && rw_text_is_among(rest.p[to], "0123456789, \r\n\t");)
        to++;
    return scan_beneath(s, RW_LAYER_NUMBERS, rw_text_between(rest.p + from, rest.p + to));
}

/* "pass\u0077ord" */
static int scan_escaped_key(const struct scan *s, struct rw_str key)
{
    struct rw_buf name = {0};
    int rc = 0;
    if (rw_layer_take_off(RW_LAYER_STRING, key, &name) && rw_utf8_valid(name.p, name.n))
        rc = rw_masks_have_name(s->k->masks, &s->k->runner, text_of(&name));
    if (rc == 1) {
        struct rw_value_finder finder = {s->text, .counted = span_of(s, key).from};
        rc = add_value(s->k, &finder, key);
    }
    rc = name.failed ? RW_E_NOMEM : rc;
    rw_buf_deinit(&name);
    return rc;
}

/* From the first to the last byte that can give a string a span: a clue, a backslash that may hide
 * one, or the bracket that follows "MESSAGE". */
static struct rw_str find_suspect_part(const struct scan *s)
{
    const char *from = s->text.p + s->from, *last = s->text.p + rw_min(s->last, s->text.n - 1);
    const char *end = s->text.p + s->text.n;
    const char *first_backslash = memchr(s->text.p, '\\', (size_t)s->from);
    const char *last_backslash = memrchr(last, '\\', (size_t)(end - last));
    last = last_backslash ? last_backslash : last;
    const char *bracket = memrchr(last, '[', (size_t)(end - last));
    return rw_text_between(first_backslash ? first_backslash : from,
                           (bracket ? bracket : last) + 1);
}

static int scan_strings(const struct scan *s)
{
    const struct rw_str suspect = find_suspect_part(s);
    int rc = RW_OK;
    for (struct rw_str string = rw_layer_next_string(s->text, s->text.p);
         string.p && string.p < suspect.p + suspect.n && rc >= 0;
         string = rw_layer_next_string(s->text, string.p + string.n + 1)) {
        rc = string.p + string.n > suspect.p ? scan_beneath(s, RW_LAYER_STRING, string) : 0;
        if (rc == 1 && is_key(s, string))
            rc = scan_escaped_key(s, string);
        else if (rc == 0 && rw_str_is(string, "MESSAGE"))
            rc = scan_journal_bytes(s, behind_string(s, string));
    }
    return rc;
}

/* Moves the cursor on to the string that p lies in. False: it lies in none. */
static bool is_in_string(struct scan *s, const char *p)
{
    while (s->string.p && s->string.p + s->string.n <= p)
        s->string = rw_layer_next_string(s->text, s->string.p + s->string.n + 1);
    return s->string.p && s->string.p <= p;
}

/* ---- fields ---- */

/* A name inside a string was seen when that was scanned, unless the string ends with it. */
static bool is_left_to_string(struct scan *s, struct rw_str name)
{
    if (!is_in_string(s, name.p))
        return false;
    const char *p = name.p + name.n, *end = s->string.p + s->string.n;
    for (int i = 0; i < UINT8_MAX && p < end; i++)
        p += rw_text_is_word(*p) || *p == '.' || *p == '-';
    return p < end;
}

static int scan_fields(struct scan s)
{
    struct rw_value_finder finder = {.text = s.text};
    struct rw_str name;
    int rc;
    s.string = rw_layer_next_string(s.text, s.text.p);
    for (int32_t at = s.from;
         (rc = rw_pattern_find(&s.k->masks->names, &s.k->runner, s.text, at, &name)) == 1;) {
        at = span_of(&s, name).to;
        if (!is_left_to_string(&s, name) && add_value(s.k, &finder, name))
            return RW_E_LIMIT;
    }
    return rc;
}

/* As the ip of an access log. JSON and logfmt name their fields. */
static int scan_columns(const struct scan *s)
{
    struct rw_line_record *r = &s->k->fields;
    int rc = rw_line_parse(RW_LINE_AUTO, NULL, s->text, r, NULL);
    if (rc || (!r->text && r->form != RW_LINE_SYSLOG) || (rc = rw_line_record_look(r)))
        return rc;
    const size_t n = r->n + (r->inner && r->inner_form != RW_LINE_JSON ? r->inner : 0);
    for (size_t i = r->text; i < n && rc >= 0; i++) {
        const struct rw_str name = r->fields[i].name, value = r->fields[i].value.text;
        const bool is_named = name.p >= s->text.p && name.p < s->text.p + s->text.n;
        if (is_named || value.n <= 0 || !rw_utf8_valid(name.p, (size_t)name.n) ||
            (rc = rw_masks_have_name(s->k->masks, &s->k->runner, name)) != 1)
            continue;
        if (value.p < s->text.p || value.p + value.n > s->text.p + s->text.n)
            return refuse(s->k, RW_MASK_UNCHECKED("the place of a field in the line is unclear"));
        rw_spans_add(&s->k->spans, span_of(s, value));
    }
    return rc;
}

/* ---- patterns ---- */

/* A number of JSON goes as a whole, and becomes a string. */
static struct rw_span widen_to_number(const struct scan *s, struct rw_span span)
{
    enum { NUMBER_BYTES_MAX = 64 };
    const char *digits = "0123456789+-.eE", *p = s->text.p;
    int32_t from = span.from, to = span.from;
    while (from > 0 && span.from - from < NUMBER_BYTES_MAX && rw_text_is_among(p[from - 1], digits))
        from--;
    while (to < s->text.n && to - from < NUMBER_BYTES_MAX && rw_text_is_among(p[to], digits))
        to++;
    const struct rw_str before = rw_trim_end((struct rw_str){p, from}, " \r\n\t");
    const bool is_number =
        to >= span.to && to < s->text.n && rw_text_is_among(p[to], ",}] \r\n") && before.n > 0 &&
        rw_text_is_among(p[before.n - 1], ":,[") &&
        (rw_text_begins(s->text, "{\"") || rw_text_begins(s->text, "[{") ||
         rw_text_begins(s->text, "{\n") || (before.n > 1 && p[before.n - 2] == '"'));
    return is_number ? (struct rw_span){from, to, .quoting = 1} : span;
}

/* Of the escape that a match begins in the middle of, as in \nbob@example.org; else of the match.
 */
static const char *start_of_escape(struct rw_str string, const char *match)
{
    for (const char *p = match - 1; p >= string.p && match - p < ESCAPE_BYTES_MAX; p--)
        if (*p == '\\')
            return p + rw_text_escape_length(p, string.p + string.n) > match ? p : match;
    return match;
}

/* `next` is the first span of a string that ends behind the match's start, or NULL. */
static struct rw_span span_in_string(const struct scan *s, struct rw_str match,
                                     const struct rw_span *next)
{
    const char *escape = start_of_escape(s->string, match.p), *p = escape;
    const char *latest = escape < match.p
                             ? escape + rw_text_escape_length(escape, s->string.p + s->string.n)
                             : match.p;
    if (next && s->text.p + next->from <= latest && !is_key(s, s->string))
        return *next;
    while (escape < match.p && p > s->string.p && p[-1] == '\\')
        p--;
    return span_of(s, rw_text_between((escape - p) % 2 ? match.p : escape, match.p + match.n));
}

/*
 * The spans in [first, end) are those of the strings. Where a string has one, it counts in place of
 * the match in the whole text: token=\S+ must not take the rest of a line of JSON.
 */
static int scan_pattern(struct scan s, const struct rw_pattern *pattern, size_t first, size_t end)
{
    struct rw_spans *spans = &s.k->spans;
    struct rw_str match;
    int rc;
    s.string = rw_layer_next_string(s.text, s.text.p);
    for (int32_t at = s.from;
         (rc = rw_pattern_find(pattern, &s.k->runner, s.text, at, &match)) == 1;) {
        struct rw_span span = span_of(&s, match);
        while (first < end && spans->at[first].to <= span.from)
            first++;
        span = is_in_string(&s, match.p)
                   ? span_in_string(&s, match, first < end ? &spans->at[first] : NULL)
                   : widen_to_number(&s, span);
        rw_spans_add(spans, span);
        if (span.to <= at) /* \K can do that */
            return RW_E_LIMIT;
        at = span.to;
    }
    return rc;
}

/* ---- a text ---- */

/* Most clues are false alarms, and a look at the whole text tells. */
static int drop_false_clues(struct scan *s)
{
    const struct rw_masks *m = s->k->masks;
    struct rw_str match;
    if (s->tags & RW_TAG_ESCAPE || memchr(s->text.p, '\\', (size_t)s->text.n))
        return RW_OK;
    for (uint64_t left = s->tags & RW_TAG_PATTERNS & ~m->tags_at_edges; left; left &= left - 1) {
        const int i = __builtin_ctzll(left);
        const int rc = rw_pattern_find(&m->patterns[i], &s->k->runner, s->text, s->from, &match);
        if (rc < 0)
            return rc;
        s->tags &= rc ? UINT64_MAX : ~(UINT64_C(1) << i);
    }
    return RW_OK;
}

static int scan_clean_text(struct scan *s)
{
    struct rw_spans *spans = &s->k->spans;
    const size_t first = spans->n;
    int rc = drop_false_clues(s);
    if (rc || !s->tags || (rc = scan_strings(s)) < 0)
        return rc;
    rw_spans_join(spans, first);
    const size_t end = spans->n;
    for (uint64_t left = s->tags & RW_TAG_PATTERNS; left && rc >= 0; left &= left - 1)
        rc = scan_pattern(*s, &s->k->masks->patterns[__builtin_ctzll(left)], first, end);
    if (rc >= 0 && s->tags & RW_TAG_NAME)
        rc = scan_fields(*s);
    if (rc >= 0 && s->tags & RW_TAG_COLUMNS)
        rc = scan_columns(s);
    if (rc >= 0 && (s->tags & RW_TAG_ESCAPE || memchr(s->text.p, '\\', (size_t)s->text.n)))
        rc = scan_beneath(s, RW_LAYER_OUTSIDE, s->text);
    return rc;
}

/* Adds its spans, in any order. */
static int scan_text(struct rw_masker *k, struct rw_str text, int depth)
{
    const struct rw_sifted found = rw_masks_sift(k->masks, text);
    if (!found.tags || text.n == 0)
        return RW_OK;
    struct scan s = {k, text, .tags = found.tags, found.from, found.last, depth};
    if (depth > LAYERS_MAX)
        return refuse(k, RW_MASK_UNCHECKED("the line is escaped too many times over"));
    if (pay_for_scan(k, text.n))
        return RW_E_LIMIT;
    int rc = 0;
    if (s.tags & RW_TAG_ESCAPE || !rw_utf8_valid(text.p, (size_t)text.n))
        rc = scan_beneath(&s, RW_LAYER_NOISE, text);
    if (rc == 0)
        rc = scan_clean_text(&s);
    return rc < 0 ? rc : RW_OK;
}

int rw_mask_text(struct rw_masker *k, struct rw_str *text, struct rw_buf *out)
{
    const int64_t left = rw_min(rw_max(k->runner.credit, 0), FIRST_CREDIT);
    k->runner.credit = left + (int64_t)CREDIT_PER_BYTE * text->n;
    k->spans.n = 0;
    const int rc = scan_text(k, *text, 0);
    if (rc == RW_E_LIMIT)
        return refuse(k, RW_MASK_UNCHECKED("a mask takes too long on this line"));
    if (rc || k->spans.n == 0 || k->spans.failed)
        return k->spans.failed ? RW_E_NOMEM : rc;
    rw_buf_clear(out);
    rw_spans_join(&k->spans, 0);
    rw_spans_replace(&k->spans, *text, out);
    if (out->failed)
        return RW_E_NOMEM;
    if (rw_str_eq(*text, text_of(out))) /* it was masked before */
        return 0;
    *text = text_of(out);
    return 1;
}
