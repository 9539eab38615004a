/* Lines are stored byte for byte; they are parsed only to find their time and labels. */
#include <inttypes.h>
#include <stdio.h>
#include "base/bytes.h"
#include "base/datetime.h"
#include "base/encoding.h"
#include "ingest/formats.h"
#include "line/date.h"
#include "line/json.h"
#include "line/parse.h"
#include "line/text.h"

/* Smaller numbers in a field named "time" are durations, or come from an unset clock. */
#define YEAR_2000_NS INT64_C(946684800000000000)

struct rw_str rw_ingest_without_bom(struct rw_str text)
{
    bool has_bom = text.n >= 3 && !memcmp(text.p, "\xef\xbb\xbf", 3);
    return has_bom ? (struct rw_str){text.p + 3, text.n - 3} : text;
}

bool rw_ingest_take_line(struct rw_str *rest, struct rw_str *ret_line)
{
    while (rest->n > 0) {
        const char *end = memchr(rest->p, '\n', (size_t)rest->n);
        struct rw_str line = {rest->p, end ? (int32_t)(end - rest->p) : rest->n};
        int32_t taken = line.n + (end != NULL);
        *rest = (struct rw_str){rest->p + taken, rest->n - taken};
        line.n -= line.n && line.p[line.n - 1] == '\r';
        if (!rw_line_is_blank(line)) {
            *ret_line = line;
            return true;
        }
    }
    return false;
}

/* Of eight digits, one in each byte. */
static int64_t decimal_value(uint64_t v)
{
    v = ((v >> 8) * 10 + v) & 0x00ff00ff00ff00ff;
    v = ((v >> 16) * 100 + v) & 0x0000ffff0000ffff;
    return (uint32_t)((v >> 32) * 10000 + v);
}

/* Seconds, ms, us or ns since 1970 as they look between 2001 and 2255: the first 13 digits are the
 * milliseconds. 0: something else. */
static int64_t unix_ms(struct rw_str text)
{
    enum { SECONDS_DIGITS = 10, MS_DIGITS = 13, NS_DIGITS = 19 };
    if (text.n < SECONDS_DIGITS || text.p[0] < '1' || text.p[0] > '8')
        return 0;
    const bool has_point = text.n > SECONDS_DIGITS + 1 && text.p[SECONDS_DIGITS] == '.';
    if (!has_point && (text.n > NS_DIGITS || text.n % 3 != 1))
        return 0;
    const uint64_t first_eight = rw_load_be64(text.p) ^ 0x3030303030303030;
    if ((first_eight | (first_eight + 0x0606060606060606)) & 0xf0f0f0f0f0f0f0f0)
        return 0;
    int64_t ms = decimal_value(first_eight);
    int digits = 8;
    for (int32_t i = digits; i < text.n; i++) {
        if (has_point && i == SECONDS_DIGITS)
            continue;
        if (!rw_text_is_digit(text.p[i]))
            return 0;
        if (digits++ < MS_DIGITS)
            ms = ms * 10 + (text.p[i] - '0');
    }
    for (; digits < MS_DIGITS; digits++)
        ms *= 10;
    return ms;
}

int64_t rw_ingest_time_ns(struct rw_str text)
{
    char date[RW_LINE_DATE];
    int64_t ns = unix_ms(text) * 1000000;
    if (ns || (text.n > 10 && rw_time_parse_ns(text, &ns) && ns >= YEAR_2000_NS))
        return ns;
    /* A day alone is more likely the line's subject than its time. */
    if (!rw_line_date(text, date) || !strchr(date, 'T'))
        return 0;
    return rw_time_parse_ns(rw_str(date), &ns) && ns >= YEAR_2000_NS ? ns : 0;
}

int64_t rw_ingest_unix_ns(int64_t number)
{
    char text[24];
    if (number >= YEAR_2000_NS / 10)
        return number;
    snprintf(text, sizeof(text), "%" PRId64, number);
    return rw_ingest_time_ns(rw_str(text));
}

static int64_t time_of_field(struct rw_ingest *in, struct rw_str name)
{
    struct rw_line_value v;
    return rw_line_record_get(&in->fields, name, &v) ? rw_ingest_time_ns(v.text) : 0;
}

static int64_t time_of_fields(struct rw_ingest *in)
{
    if (in->options.time_field.n > 0)
        return time_of_field(in, in->options.time_field);
    int64_t ns = time_of_field(in, RW_STR_LIT("time"));
    for (size_t i = 0; !ns && i < in->fields.n + in->fields.inner; i++) {
        const struct rw_line_field *f = &in->fields.fields[i];
        if (rw_line_is_time(f->name) || rw_str_is(f->name, "_time"))
            ns = rw_ingest_time_ns(f->value.text);
    }
    return ns;
}

/* Most loggers write the time first. 0: the whole document has to be parsed. */
static int64_t leading_time(const struct rw_ingest *in, struct rw_str document)
{
    const struct rw_str name = in->options.time_field;
    const struct rw_str text = rw_line_json_peek(document, name.n > 0 ? name : RW_STR_LIT("time"));
    return text.p ? rw_ingest_time_ns(text) : 0;
}

/* A recent time without a zone may be a live sender's local time, which read as UTC would hide the
 * line from a search of the last minutes. */
static int64_t time_of_text(const struct rw_ingest *in, struct rw_str line)
{
    enum { LOCAL_TIME_BEHIND_MAX_MS = 13 * 3600 * 1000 };
    char date[RW_LINE_DATE];
    int64_t ns;
    if (in->options.time_field.n > 0 || !rw_line_date_of_line(line, date) ||
        !rw_time_parse_ns(rw_str(date), &ns) || ns < YEAR_2000_NS || !rw_ingest_keeps_time(in, ns))
        return 0;
    const bool is_recent = in->options.rules.now_ms - ns / 1000000 < LOCAL_TIME_BEHIND_MAX_MS;
    return is_recent && !rw_line_date_has_zone(date) ? 0 : ns;
}

/* time_ns 0: the fields give the time. */
static bool add_document(struct rw_ingest *in, struct rw_str document, int64_t time_ns)
{
    const bool has_labels = in->options.label_fields.n > 0;
    if (!time_ns && !has_labels)
        time_ns = leading_time(in, document);
    if (time_ns && !has_labels)
        return rw_ingest_add(in, time_ns, document);
    if (rw_line_parse(RW_LINE_AUTO, NULL, document, &in->fields, NULL) != RW_OK)
        return rw_ingest_add(in, time_ns, document);
    struct rw_ingest_mark mark = rw_ingest_mark(in);
    for (struct rw_str rest = in->options.label_fields; rest.n > 0;) {
        struct rw_str name = rw_ingest_take_item(&rest, ',');
        struct rw_line_value v;
        if (rw_line_record_get(&in->fields, name, &v))
            rw_ingest_push_label(in, rw_ingest_without_dots(in, name), v.text);
    }
    bool added = rw_ingest_add(in, time_ns ? time_ns : time_of_fields(in), document);
    rw_ingest_pop(in, mark);
    return added;
}

bool rw_ingest_document(struct rw_ingest *in, struct rw_str document)
{
    return add_document(in, document, time_of_text(in, document));
}

static bool is_indented(struct rw_str text)
{
    return text.n > 0 && (text.p[0] == ' ' || text.p[0] == '\t');
}

struct previous_line {
    int64_t time_ns;
    bool indented;
};

/* A stack trace, which is indented lines and the text next to them, stays with the line before it.
 */
static void add_line(struct rw_ingest *in, struct rw_str line, struct rw_str rest,
                     struct previous_line *previous)
{
    char date[RW_LINE_DATE];
    int64_t time_ns = time_of_text(in, line);
    if (!time_ns && previous->time_ns &&
        (previous->indented || is_indented(line) || is_indented(rest)) &&
        !rw_line_date_of_line(line, date) &&
        rw_line_parse(RW_LINE_AUTO, NULL, line, &in->fields, NULL) == RW_OK && !time_of_fields(in))
        time_ns = previous->time_ns;
    *previous = (struct previous_line){time_ns, is_indented(line)};
    add_document(in, line, time_ns);
}

/* An array or an indented object, as opposed to a line such as [INFO], ["main"] or {"a":1}. */
static bool begins_json_block(struct rw_str text)
{
    char head[4] = "";
    for (int32_t i = 0, n = 0; i < text.n && n < 3; i++)
        if ((uint8_t)text.p[i] > ' ')
            head[n++] = text.p[i];
    struct rw_str line;
    if (!rw_ingest_take_line(&text, &line))
        return false;
    if (!strncmp(head, "{\"", 2))
        return !memchr(line.p, '"', (size_t)line.n);
    if (!strncmp(head, "[\"", 2))
        return !memchr(line.p, ']', (size_t)line.n);
    return head[0] && !strncmp(head, "[{\"", strlen(head));
}

static void add_json(struct rw_ingest *in, const struct rw_json_scan *scan,
                     const struct rw_json_value *value)
{
    if (value->kind == RW_JSON_OBJECT) {
        rw_ingest_document(in, value->text);
        return;
    }
    struct rw_json_scan elements = rw_json_inside(scan, value);
    struct rw_json_value element;
    while (!in->err.code && rw_json_next_element(&elements, &element) == RW_OK)
        rw_ingest_document(in, rw_ingest_json_text(&element, &in->value));
}

static void add_documents(struct rw_ingest *in, struct rw_str body)
{
    struct rw_err err;
    struct rw_json_scan scan = rw_json_scan(body, &err);
    struct rw_json_value value;
    if (rw_json_next(&scan, &value) == RW_OK && rw_json_end_of_text(&scan) == RW_OK &&
        (value.kind == RW_JSON_OBJECT || value.kind == RW_JSON_ARRAY)) {
        add_json(in, &scan, &value);
        return;
    }
    /* A text log may quote broken JSON, so only a body that begins as JSON is held to it. */
    const bool has_blocks = begins_json_block(body);
    struct previous_line previous = {0};
    for (struct rw_str line; !in->err.code && rw_ingest_take_line(&body, &line);) {
        scan.at = line.p;
        if (!has_blocks || !begins_json_block(rw_text_between(line.p, scan.end))) {
            add_line(in, line, body, &previous);
        } else if (rw_json_next(&scan, &value) == RW_OK) {
            add_json(in, &scan, &value);
            body = rw_text_between(scan.at, scan.end);
            if (rw_ingest_take_line(&(struct rw_str){body.p, body.n}, &line) && line.p == body.p)
                rw_ingest_fail(in, "the JSON in the body is followed by text at byte %td",
                               scan.at - scan.start);
        } else {
            rw_ingest_fail(in, "the JSON in the body is cut off or malformed: %s", err.text);
        }
    }
}

void rw_ingest_lines(struct rw_ingest *in, struct rw_str body)
{
    struct rw_slice bytes = rw_slice(body.p, (size_t)body.n);
    enum rw_encoding encoding = rw_encoding_of(bytes, true);
    struct rw_buf utf8 = {0};
    if (body.n >= 512 && !body.p[256] && !memcmp(body.p + 257, "ustar", 5)) {
        rw_ingest_fail(in, "the body is a tar archive; send the files in it");
    } else if (encoding == RW_ENCODING_UTF32) {
        rw_ingest_fail(in, "the body is UTF-32; send UTF-8");
    } else if (encoding == RW_ENCODING_UTF16LE || encoding == RW_ENCODING_UTF16BE) {
        rw_utf16_to_utf8(encoding, bytes, true, &utf8);
        in->batches.failed |= utf8.failed;
        body = rw_ingest_text(&utf8);
    }
    add_documents(in, rw_ingest_without_bom(body));
    rw_buf_deinit(&utf8);
}
