/*
 * A wrong time hides a line and looks right, so one that could mean two things is not used. What a
 * line leaves open, the request's parameters or its other lines may settle.
 */
#include "ingest/times.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include "base/assert.h"
#include "ingest/formats.h"
#include "line/head.h"
#include "line/json.h"
#include "line/late_label.h"
#include "line/nested.h"
#include "line/parse.h"
#include "line/text.h"

#define NS_PER_S INT64_C(1000000000)
/* Smaller numbers in a field named "time" are durations, or come from an unset clock. */
#define YEAR_2000_NS (946684800 * NS_PER_S)

enum { LOCAL_TIME_BEHIND_MAX_S = 13 * 3600 };
enum { LIVE_S = 60, ZONE_STEP_S = 1800, HOUR_S = 3600, DAY_S = 86400 };
enum { COLUMNS_MAX = 8, SAMPLE_LINES_MIN = 20, SAMPLE_LINES_MAX = 200, SAMPLE_SPAN_MIN_S = 3600 };

struct found {
    struct rw_line_time time;
    bool is_in_text; /* and not in a field */
};

static bool is_plausible(const struct rw_line_time *t)
{
    return t->unix_ns ? t->unix_ns >= YEAR_2000_NS : t->year == 0 || t->year >= 2000;
}

int64_t rw_ingest_time_ns(struct rw_str text)
{
    struct rw_line_time t;
    if (!rw_line_time_of_value(text, NULL, &t) || !is_plausible(&t))
        return 0;
    if (t.unix_ns || !t.year || t.zone == RW_LINE_UNCLEAR_ZONE || t.order == RW_LINE_UNCLEAR_ORDER)
        return t.unix_ns;
    return (rw_line_clock_s(&t, 0) - t.offset_s) * NS_PER_S + t.ns;
}

int64_t rw_ingest_unix_ns(int64_t number)
{
    char text[24];
    if (number >= YEAR_2000_NS / 10)
        return number;
    snprintf(text, sizeof(text), "%" PRId64, number);
    return rw_ingest_time_ns(rw_str(text));
}

/* ---- where a line has its time ---- */

static bool read_value(const struct rw_ingest *in, struct rw_str value, struct found *ret)
{
    ret->is_in_text = false;
    return rw_line_time_of_value(value, in->options.time_format, &ret->time) &&
           is_plausible(&ret->time);
}

static bool read_text(const struct rw_ingest *in, struct rw_str text, struct found *ret)
{
    ret->is_in_text = true;
    return rw_line_head_time(text, in->options.time_format, &ret->time) && is_plausible(&ret->time);
}

static bool read_fields(const struct rw_ingest *in, const struct rw_line_field *fields, size_t n,
                        struct found *ret)
{
    for (size_t i = 0; i < n; i++)
        if (rw_line_is_time(fields[i].name) && read_value(in, fields[i].value.text, ret))
            return true;
    return false;
}

static bool find_time(const struct rw_ingest *in, struct rw_line_record *r, struct rw_str line,
                      struct found *ret)
{
    struct rw_line_value v;
    for (struct rw_str names = in->options.time_field; names.n > 0;)
        if (rw_line_record_get(r, rw_ingest_take_item(&names, ','), &v) &&
            read_value(in, v.text, ret))
            return true;
    if (in->options.time_field.n > 0)
        return false;
    if (r->text && read_text(in, rw_line_without_colours(line, &r->arena), ret))
        return true;
    if (!r->text && ((rw_line_record_own_time(r, &v) && read_value(in, v.text, ret)) ||
                     read_fields(in, r->fields, r->n, ret)))
        return true;
    rw_line_record_look(r);
    return (!r->text && read_text(in, r->message, ret)) ||
           (r->inner > 0 && !r->inner_is_quoted &&
            read_fields(in, r->fields + r->n, r->inner, ret));
}

/* ---- what the other lines say ---- */

/* One 25/06/2026 tells what 03/04/2026 means. */
static enum rw_line_order order_of_body(const struct rw_ingest *in)
{
    bool seen[RW_LINE_UNCLEAR_ORDER + 1] = {false};
    struct rw_line_record r;
    struct found f;
    rw_line_record_init(&r);
    for (struct rw_str rest = in->body, line; rw_ingest_take_line(&rest, &line);)
        if (rw_ingest_parse(in, line, &r) == RW_OK && find_time(in, &r, line, &f))
            seen[f.time.order] = true;
    rw_line_record_deinit(&r);
    return seen[RW_LINE_DAY_FIRST] == seen[RW_LINE_MONTH_FIRST] ? RW_LINE_UNCLEAR_ORDER
           : seen[RW_LINE_DAY_FIRST]                            ? RW_LINE_DAY_FIRST
                                                                : RW_LINE_MONTH_FIRST;
}

/* From 1 on. */
static struct rw_str word_at(struct rw_str line, int column)
{
    struct rw_str word = RW_STR_LIT("");
    while (column-- > 0)
        word = rw_ingest_take_item(&line, ' ');
    return word;
}

static int64_t past_unix_ns(const struct rw_ingest *in, struct rw_str word)
{
    const int64_t ns = rw_line_unix_ns(word);
    return ns >= YEAR_2000_NS && ns / 1000000 <= in->options.rules.now_ms ? ns : 0;
}

/* Ids look like Unix times too. But they follow a word that names them, or lie close together. */
static bool is_time_column(const struct rw_ingest *in, int column)
{
    struct rw_str rest = in->body, line, first_before = RW_STR_NULL;
    int64_t earliest = INT64_MAX, latest = 0;
    bool is_named = column > 1;
    int n = 0;
    for (; n < SAMPLE_LINES_MAX && rw_ingest_take_line(&rest, &line); n++) {
        const int64_t ns = past_unix_ns(in, word_at(line, column));
        const struct rw_str before = word_at(line, column - 1);
        struct rw_line_time other;
        if (!ns || rw_line_head_time(line, NULL, &other))
            return false;
        first_before = n == 0 ? before : first_before;
        is_named &= rw_str_eq(before, first_before);
        earliest = ns < earliest ? ns : earliest;
        latest = ns > latest ? ns : latest;
    }
    return n >= SAMPLE_LINES_MIN && !is_named && latest - earliest >= SAMPLE_SPAN_MIN_S * NS_PER_S;
}

static int64_t time_in_column(struct rw_ingest *in, struct rw_str line)
{
    for (int column = 1; !in->time_column && column <= COLUMNS_MAX; column++)
        if (is_time_column(in, column))
            in->time_column = column;
    if (!in->time_column)
        in->time_column = -1;
    return in->time_column > 0 ? past_unix_ns(in, word_at(line, in->time_column)) : 0;
}

/* ---- from the clock to the instant ---- */

static int64_t untimed(struct rw_ingest *in, const char *why)
{
    in->why_untimed = why;
    return 0;
}

/* 0: there is none, or the log has been quiet since. */
static int64_t line_before_s(const struct rw_ingest *in)
{
    return in->entries.at[in->entries.last].time_ns / NS_PER_S;
}

/* When summer time ends, clocks show an hour twice. The instant nearest to the line before counts.
 * Without such a line it is the second one if that has just passed. */
static int64_t instant_in_zone(const struct rw_ingest *in, int64_t clock_s)
{
    const int64_t first_s = rw_zone_unix_s(&in->zone, clock_s);
    const int64_t second_s = clock_s - rw_zone_offset_s(&in->zone, clock_s + DAY_S);
    const int64_t age_s = in->options.rules.now_ms / 1000 - second_s, before_s = line_before_s(in);
    if (second_s <= first_s || age_s < -LIVE_S ||
        second_s + rw_zone_offset_s(&in->zone, second_s) != clock_s)
        return first_s;
    if (!before_s || (in->is_live && age_s < LIVE_S))
        return age_s < HOUR_S ? second_s : first_s;
    return llabs(second_s - before_s) < llabs(first_s - before_s) ? second_s : first_s;
}

/* A program may have another zone than its host. That shows when a line which has just been written
 * is off by whole half hours, and it would hide the line from every rule. */
static int64_t instant_on_host(const struct rw_ingest *in, int64_t clock_s)
{
    const int64_t s = in->is_in_utc ? clock_s : instant_in_zone(in, clock_s);
    const int64_t now_s = in->options.rules.now_ms / 1000;
    const int64_t age_s = now_s - s;
    const int64_t shift_s = (age_s + (age_s < 0 ? -LIVE_S : LIVE_S)) / ZONE_STEP_S * ZONE_STEP_S;
    const bool is_live = in->is_live || llabs(now_s - line_before_s(in)) < LIVE_S;
    return is_live && llabs(shift_s) < DAY_S && llabs(age_s - shift_s) < LIVE_S ? s + shift_s : s;
}

static int64_t instant_of(struct rw_ingest *in, struct found f)
{
    struct rw_line_time *t = &f.time;
    const int64_t now_ms = in->options.rules.now_ms;
    if (t->unix_ns)
        return t->unix_ns;
    if (t->order == RW_LINE_UNCLEAR_ORDER) {
        const int first = t->month, second = t->day;
        if (!in->order)
            in->order = order_of_body(in);
        if (in->order == RW_LINE_UNCLEAR_ORDER)
            return untimed(in, "day and month could be in either order: set _time_format");
        t->month = in->order == RW_LINE_DAY_FIRST ? second : first;
        t->day = in->order == RW_LINE_DAY_FIRST ? first : second;
    }
    int64_t s = rw_line_clock_s(t, now_ms);
    if (t->zone == RW_LINE_OFFSET)
        s -= t->offset_s;
    else if (in->options.time_zone.n > 0)
        s = instant_in_zone(in, s);
    else if (t->zone == RW_LINE_UNCLEAR_ZONE)
        return untimed(in, "the name of the time zone is unclear: set _time_zone");
    else if (in->zone.file.n > 0)
        s = instant_on_host(in, s);
    /* Read as UTC, a live sender's local time would hide the line from a search of the last
     * minutes. */
    else if ((f.is_in_text || !t->year) && now_ms / 1000 - s < LOCAL_TIME_BEHIND_MAX_S)
        return untimed(in, "a time of the last 13 hours has no zone: set _time_zone");
    const int64_t ns = s * NS_PER_S + t->ns;
    /* Text keeps its time in itself, and needs no original_time unless it is marked as late. */
    const bool is_late = now_ms - s * 1000 > RW_LINE_LATE_MS;
    return !f.is_in_text || is_late || rw_ingest_keeps_time(in, ns)
               ? ns
               : untimed(in, RW_INGEST_TIME_REFUSED);
}

int64_t rw_ingest_zoneless_clock_s(const struct rw_ingest *in, struct rw_str line, int64_t near_s)
{
    struct rw_line_record r;
    struct found f;
    rw_line_record_init(&r);
    const bool has_time = rw_ingest_parse(in, line, &r) == RW_OK && find_time(in, &r, line, &f);
    rw_line_record_deinit(&r);
    if (!has_time || f.time.unix_ns || f.time.zone)
        return 0;
    struct rw_line_time swapped = f.time;
    if (f.time.order == RW_LINE_UNCLEAR_ORDER) {
        swapped.month = f.time.day;
        swapped.day = f.time.month;
    }
    const int64_t s = rw_line_clock_s(&f.time, near_s * 1000);
    const int64_t swapped_s = rw_line_clock_s(&swapped, near_s * 1000);
    return llabs(swapped_s - near_s) < llabs(s - near_s) ? swapped_s : s;
}

/* Without parsing the document, if its opening is the `known` one. */
static bool find_leading_time(const struct rw_ingest *in, struct rw_str document, uint64_t known,
                              uint64_t *ret_opening, struct found *ret)
{
    const struct rw_str name = in->options.time_field;
    const struct rw_str text =
        rw_line_json_peek(document, name.n > 0 ? name : RW_STR_LIT("time"), ret_opening);
    return text.p && *ret_opening == known && read_value(in, text, ret);
}

int64_t rw_ingest_leading_time(struct rw_ingest *in, struct rw_str document, uint64_t *ret_opening)
{
    struct found f;
    return find_leading_time(in, document, in->plain_opening, ret_opening, &f) ? instant_of(in, f)
                                                                               : 0;
}

static int64_t outer_time(struct rw_ingest *in, struct rw_str line, bool *ret_has_time)
{
    struct found f;
    *ret_has_time = find_time(in, &in->fields, line, &f);
    if (*ret_has_time && !f.time.zone && in->options.time_zone.n <= 0 &&
        (in->w3c_names.p || rw_line_is_iis(line)))
        f.time.zone = RW_LINE_OFFSET; /* that format has UTC */
    if (*ret_has_time)
        return instant_of(in, f);
    const bool is_named = in->options.time_field.n > 0 || in->options.time_format;
    const int64_t ns = in->fields.text && !is_named ? time_in_column(in, line) : 0;
    *ret_has_time = ns > 0;
    return ns;
}

/* ---- wrapped lines ----
 *
 * A shipper stamps a line when it reads it, which for a backlog is hours late. So the program's own
 * time wins if it is certain: it has a zone or is a Unix time, and does not lie in the future.
 * A container runtime and the journal stamp a line when it is written, and more finely than most
 * programs. Their time stays while the program's agrees with it.
 */

/* The fields in which Telegraf's parsers grok and value leave a line. */
static const char *const telegraf_fields[] = {"message", "value"};

static int64_t certain_ns(const struct rw_ingest *in, const struct rw_line_time *t)
{
    const int64_t now_ms = in->options.rules.now_ms;
    const bool has_zone = t->zone == RW_LINE_OFFSET && t->order != RW_LINE_UNCLEAR_ORDER;
    const int64_t s = t->unix_ns ? t->unix_ns / NS_PER_S
                      : has_zone ? rw_line_clock_s(t, now_ms) - t->offset_s
                                 : 0;
    if (s <= 0 || s > now_ms / 1000 + LIVE_S)
        return 0;
    return t->unix_ns ? t->unix_ns : s * NS_PER_S + t->ns;
}

static int64_t inner_time(struct rw_ingest *in, struct rw_line_record *r,
                          const struct rw_line_wrapping *w, int64_t outer_ns, size_t depth);

static int64_t stated_time(struct rw_ingest *in, struct rw_str line, size_t depth)
{
    if (depth == RW_COUNT(in->wrapped) || line.n <= 0)
        return 0;
    struct rw_line_record *r = &in->wrapped[depth];
    struct found f;
    uint64_t opening = 0;
    if (line.p[0] == '{' && find_leading_time(in, line, in->wrapped_opening, &opening, &f))
        return certain_ns(in, &f.time);
    if (line.p[0] != '{' && !in->options.time_format && !rw_line_may_have_time(line))
        return 0;
    if (rw_line_parse(RW_LINE_AUTO, NULL, line, r, NULL) != RW_OK) {
        in->batches.failed = true;
        return 0;
    }
    const int64_t outer_ns = find_time(in, r, line, &f) ? certain_ns(in, &f.time) : 0;
    const struct rw_line_wrapping w = rw_line_unwrap(r);
    const int64_t inner_ns = inner_time(in, r, &w, outer_ns, depth + 1);
    if (opening != in->wrapped_opening && r->form == RW_LINE_JSON && !w.text.p && !inner_ns &&
        !rw_line_is_shipped(r))
        in->wrapped_opening = opening;
    return inner_ns ? inner_ns : outer_ns;
}

/* Of a document from its Elasticsearch output. Null: it is none. */
static struct rw_str line_of_telegraf(struct rw_line_record *r)
{
    struct rw_str name = RW_STR_NULL;
    struct rw_line_value line;
    for (size_t i = 0; r->form == RW_LINE_JSON && i < r->n; i++)
        if (rw_str_eq(r->fields[i].name, RW_STR_LIT("measurement_name")))
            name = r->fields[i].value.text;
    for (const struct rw_line_field *f = r->fields; name.p && f < r->fields + r->n; f++)
        for (size_t i = 0; i < RW_COUNT(telegraf_fields); i++)
            if (f->value.kind == RW_LINE_NESTED && rw_str_eq(f->name, name) &&
                rw_line_json_member(f->value.text, rw_str(telegraf_fields[i]), &r->arena, &line) &&
                line.kind == RW_LINE_STRING)
                return line.text;
    return RW_STR_NULL;
}

static int64_t inner_time(struct rw_ingest *in, struct rw_line_record *r,
                          const struct rw_line_wrapping *w, int64_t outer_ns, size_t depth)
{
    const int64_t stated_ns = stated_time(in, w->text.p ? w->text : line_of_telegraf(r), depth);
    const int64_t prefix_ns = w->prefix.time.p && !r->text ? rw_ingest_time_ns(w->prefix.time) : 0;
    if (!stated_ns)
        return prefix_ns;
    const bool is_of_runtime =
        w->prefix.time.p || rw_line_is_of_journal(w) || rw_line_output(r, w).p;
    const int64_t written_ns = prefix_ns ? prefix_ns : outer_ns;
    return is_of_runtime && llabs(written_ns - stated_ns) < LIVE_S * NS_PER_S ? prefix_ns
                                                                              : stated_ns;
}

struct rw_ingest_times rw_ingest_times_of(struct rw_ingest *in, struct rw_str line,
                                          const struct rw_line_wrapping *w)
{
    struct rw_ingest_times t = {0};
    t.outer_ns = outer_time(in, line, &t.has_time);
    if (in->options.time_field.n <= 0)
        t.inner_ns = inner_time(in, &in->fields, w, t.outer_ns, 0);
    return t;
}

int64_t rw_ingest_stated_time(struct rw_ingest *in, struct rw_str line, int64_t read_ns)
{
    const int64_t ns = stated_time(in, line, 0);
    return ns ? ns : read_ns;
}

/* It writes name="value" without escapes, so a value may reach up to the last quote. */
int64_t rw_ingest_telegraf_time(struct rw_ingest *in, struct rw_str pairs, int64_t read_ns)
{
    const char *end = pairs.n > 0 ? memrchr(pairs.p, '"', (size_t)pairs.n) : NULL;
    for (const char *p = pairs.p; end && p < end; p++) {
        if (p > pairs.p && (p[-1] != ' ' || p - pairs.p < 2 || p[-2] != '"'))
            continue;
        for (size_t i = 0; i < RW_COUNT(telegraf_fields); i++) {
            struct rw_str rest = rw_text_between(p, end);
            if (rw_text_skip(&rest, telegraf_fields[i]) && rw_text_skip(&rest, "=\""))
                return rw_ingest_stated_time(in, rest, read_ns);
        }
    }
    return read_ns;
}
