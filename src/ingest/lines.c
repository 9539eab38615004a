/* Lines are stored byte for byte, unless they are pieces; they are parsed only to find their time,
 * their labels, and the entry that they belong to. */
#include "base/encoding.h"
#include "ingest/formats.h"
#include "ingest/ignore.h"
#include "ingest/join.h"
#include "ingest/levels.h"
#include "ingest/times.h"
#include "line/auto.h"
#include "line/json.h"
#include "line/nested.h"
#include "line/parse.h"
#include "line/text.h"
#include "mask/masker.h"
#include "search/service_names.h"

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
        line = rw_ingest_without_bom(line); /* of each file that cat has joined */
        if (!rw_line_is_blank(line)) {
            *ret_line = line;
            return true;
        }
    }
    return false;
}

int rw_ingest_parse(const struct rw_ingest *in, struct rw_str line, struct rw_line_record *r)
{
    const struct rw_ingest_options *o = &in->options;
    if (o->parser != RW_LINE_AUTO && rw_line_parse(o->parser, o->pattern, line, r, NULL) == RW_OK)
        return RW_OK;
    return rw_line_parse(RW_LINE_AUTO, NULL, line, r, NULL);
}

static void push_label_fields(struct rw_ingest *in)
{
    for (struct rw_str rest = in->options.label_fields; rest.n > 0;) {
        struct rw_str name = rw_ingest_take_item(&rest, ',');
        struct rw_line_value v;
        if (rw_line_record_get(&in->fields, name, &v))
            rw_ingest_push_label(in, rw_ingest_without_dots(in, name), v.text);
    }
}

/* A stack trace has none of the fields, and would be a stream of its own. */
static void share_labels(struct rw_ingest *in, struct rw_ingest_mark before, bool begins)
{
    if (begins) {
        rw_buf_clear(&in->entry_labels);
        in->n_entry_labels = in->n_headers - before.count;
        if (in->n_entry_labels > 0 && !in->headers.failed)
            rw_buf_add(&in->entry_labels, in->headers.p + before.bytes,
                       in->headers.n - before.bytes);
        in->batches.failed |= in->entry_labels.failed;
    } else if (in->n_headers == before.count && !in->entry_labels.failed) {
        rw_buf_add(&in->headers, in->entry_labels.p, in->entry_labels.n);
        in->n_headers += in->n_entry_labels;
    }
}

/* Returns the line's time. An entry that begins with text but has no time, such as a panic, stays
 * behind the one before. A wrapped line keeps the time of its wrapper. */
static int64_t follow_entry(struct rw_ingest *in, struct rw_str line,
                            const struct rw_line_wrapping *w, uint64_t stream)
{
    const struct rw_ingest_mark mark = rw_ingest_mark(in);
    struct rw_line_entry *e = rw_line_entry_of(&in->entries, stream, in->fields.text);
    push_label_fields(in);
    const struct rw_ingest_times t = rw_ingest_times_of(in, line, w);
    rw_line_entry_tell_time(e, t.outer_ns / 1000000);
    const enum rw_line_place place = rw_line_entry_next(e, &in->fields, w, t.has_time);
    const struct rw_str named = rw_ingest_names_level(in) ? rw_ingest_named_level(in) : RW_STR_NULL;
    if (in->options.label_fields.n > 0 && (place != RW_LINE_GOES_ON || !stream))
        share_labels(in, mark, place != RW_LINE_GOES_ON);
    if (named.p && place != RW_LINE_GOES_ON)
        e->level = named;
    if (place == RW_LINE_BEGINS && in->fields.text && !w->text.p &&
        in->options.ignored_fields.n <= 0)
        in->text_level = e->level;
    if ((named.p || place != RW_LINE_BEGINS) && e->level.p)
        rw_ingest_push_level(in, e->level);
    /* A stack trace stays with its error, and does not get the time at which it was read. */
    const bool keeps_inner = place == RW_LINE_GOES_ON && e->is_time_inner;
    if (t.inner_ns || (place == RW_LINE_BEGINS ? t.has_time || !in->fields.text
                                               : t.has_time && w->text.p && !keeps_inner)) {
        e->time_ns = t.inner_ns ? t.inner_ns : t.outer_ns;
        e->is_time_inner = t.inner_ns != 0;
    }
    return e->time_ns;
}

/* A column may have a pair that is cut out of the line, as a query string does. */
static void push_column(struct rw_ingest *in, const struct rw_line_field *f)
{
    struct rw_buf clean = {0};
    const struct rw_str value = in->options.ignored_fields.n > 0
                                    ? rw_ingest_clean_line(in, f->value.text, &clean)
                                    : f->value.text;
    if (value.p)
        rw_ingest_push_metadata(in, f->name, value);
    rw_buf_deinit(&clean);
}

/* Other columns may look like the usual ones. An empty header hides what a search would read. */
static void hide_misread_columns(struct rw_ingest *in, const struct rw_line_record *usual,
                                 size_t first)
{
    for (const struct rw_line_field *f = usual->fields; f < usual->fields + usual->n; f++) {
        size_t i = first;
        while (i < in->fields.n && !rw_str_eq(in->fields.fields[i].name, f->name))
            i++;
        if (i == in->fields.n)
            rw_ingest_push_metadata(in, f->name, RW_STR_LIT(""));
    }
}

/* A search reads a line without the one that names its columns, so they become metadata, unless
 * they are the usual ones. False: the line has a field that is not to be stored. */
static bool push_columns(struct rw_ingest *in, struct rw_str line)
{
    struct rw_line_record *r = &in->fields;
    struct rw_line_record usual;
    const size_t first = r->n;
    bool may_store = true;
    if (line.p[0] == '#' || rw_line_parse_w3c(in->w3c_names, line, r) != RW_OK)
        return true;
    rw_line_record_init(&usual);
    if (rw_line_parse_access(line, &usual, NULL) != RW_OK)
        usual.n = 0;
    for (size_t i = first; i < r->n; i++) {
        const struct rw_line_field *f = &r->fields[i],
                                   *same = i - first < usual.n ? &usual.fields[i - first] : NULL;
        may_store &= in->options.ignored_fields.n <= 0 || !rw_ingest_ignores_header(in, f->name);
        if (rw_ingest_masks_column(in, f->name))
            in->why_unchecked = RW_MASK_UNCHECKED("a masked field is a column of the line");
        if (!same || same->value.text.p != f->value.text.p || !rw_str_eq(same->name, f->name))
            push_column(in, f);
    }
    if (usual.n > 0)
        hide_misread_columns(in, &usual, first);
    rw_line_record_deinit(&usual);
    r->n = first;
    return may_store;
}

static const struct rw_line_field *find_service(const struct rw_line_field *fields, size_t n)
{
    for (const struct rw_str *name = rw_service_names; name->p; name++)
        for (size_t i = 0; i < n; i++)
            if (rw_str_eq(fields[i].name, *name) && fields[i].value.text.n > 0)
                return &fields[i];
    return NULL;
}

/* Search takes the service from a wrapper or from wrapped JSON, and its index files depend on that
 * rule. So the service of wrapped syslog or logfmt is copied, unless the wrapper may name one. */
static bool hides_service(const struct rw_line_record *r, const struct rw_line_wrapping *w)
{
    const enum rw_line_parser form = w->member.p ? rw_line_guess(w->text) : RW_LINE_TEXT;
    if (form != RW_LINE_SYSLOG && form != RW_LINE_LOGFMT)
        return false;
    for (size_t i = 0; i < r->n; i++)
        if (rw_str_is(r->fields[i].name, "kubernetes"))
            return false;
    return !find_service(r->fields, r->n);
}

static void push_wrapped_service(struct rw_ingest *in, struct rw_str text)
{
    struct rw_line_record *r = &in->fields;
    const size_t outer = r->n, first = r->n += r->inner;
    text = rw_line_without_colours(text, &r->arena);
    in->batches.failed |= rw_line_add_guessed(rw_line_guess(text), text, r) == RW_E_NOMEM;
    const struct rw_line_field *f = find_service(r->fields + first, r->n - first);
    if (f && !rw_ingest_ignores_header(in, f->name))
        rw_ingest_push_copy(in, RW_STR_LIT("service_name"), f->value.text);
    r->n = outer;
}

static void forget_entry(struct rw_ingest *in, int64_t time_ns)
{
    *rw_line_entry_of(&in->entries, 0, false) = (struct rw_line_entry){.time_ns = time_ns};
}

/* Labels and columns are copies of parts of the line. */
static struct rw_str mask_before_copying(struct rw_ingest *in, struct rw_str line,
                                         struct rw_line_wrapping *w, struct rw_buf *out)
{
    if (in->options.label_fields.n <= 0 && !in->w3c_names.p && !hides_service(&in->fields, w))
        return line;
    const struct rw_str masked = rw_ingest_mask_early(in, line, out);
    if (masked.p != line.p) {
        in->batches.failed |= rw_ingest_parse(in, masked, &in->fields) != RW_OK;
        *w = rw_line_unwrap(&in->fields);
    }
    return masked;
}

static bool add_with_copies(struct rw_ingest *in, struct rw_str line, struct rw_line_wrapping w,
                            uint64_t stream, uint64_t opening)
{
    struct rw_buf masked = {0};
    if (in->masker)
        in->masker->are_marks_read = true;
    if (in->masker || in->router)
        line = mask_before_copying(in, line, &w, &masked);
    const struct rw_ingest_mark mark = rw_ingest_mark(in);
    if (hides_service(&in->fields, &w))
        push_wrapped_service(in, w.text);
    if (opening && opening != in->plain_opening && !w.text.p && !rw_line_is_shipped(&in->fields))
        in->plain_opening = opening;
    const bool added = in->w3c_names.p && line.n > 0 && !push_columns(in, line)
                           ? rw_ingest_reject(in, RW_INGEST_FIELD_BY_PLACE)
                           : rw_ingest_add(in, follow_entry(in, line, &w, stream), line);
    rw_ingest_pop(in, mark);
    rw_buf_deinit(&masked);
    return added;
}

static bool add_parsed(struct rw_ingest *in, struct rw_str line, uint64_t opening)
{
    struct rw_line_wrapping w = rw_line_unwrap(&in->fields);
    if (w.text.p && rw_ingest_join_document(in, &line, &w))
        return true;
    const uint64_t stream = rw_ingest_stream(in, &w);
    bool added = add_with_copies(in, line, w, stream, opening);
    while (rw_ingest_must_repeat(in)) {
        in->batches.failed |= rw_ingest_parse(in, line, &in->fields) != RW_OK;
        added = add_with_copies(in, line, rw_line_unwrap(&in->fields), stream, opening);
    }
    return added;
}

/* JSON that begins with its time need not be parsed, if it begins like a program's own before it.
 */
static bool add_line(struct rw_ingest *in, struct rw_str line)
{
    const bool may_peek = in->options.label_fields.n <= 0 && in->n_held == 0 &&
                          !rw_ingest_follows_cuts(in) && !rw_ingest_names_level(in);
    uint64_t opening = 0;
    const int64_t time_ns = may_peek ? rw_ingest_leading_time(in, line, &opening) : 0;
    if (!time_ns && rw_ingest_parse(in, line, &in->fields) == RW_OK)
        return add_parsed(in, line, opening);
    forget_entry(in, time_ns);
    return rw_ingest_add(in, time_ns, line);
}

void rw_ingest_line(struct rw_ingest *in, struct rw_str line)
{
    add_line(in, line);
    if (line.p[0] == '#' && rw_line_w3c_names(line).p)
        in->w3c_names = rw_line_w3c_names(line);
}

/* Only what a wrapper names as one stream makes an entry of several documents. */
bool rw_ingest_document(struct rw_ingest *in, struct rw_str document)
{
    forget_entry(in, 0);
    return add_line(in, document);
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
    if (!has_blocks)
        rw_ingest_expect_lines(in, body);
    for (struct rw_str line; !in->err.code && rw_ingest_take_line(&body, &line);) {
        scan.at = line.p;
        if (!has_blocks || !begins_json_block(rw_text_between(line.p, scan.end))) {
            rw_ingest_line(in, line);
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

/* As on old Macs. Where there is an LF, a CR is part of its line, as in a progress bar. */
static bool ends_lines_with_cr(struct rw_str body)
{
    return body.n > 0 && !memchr(body.p, '\n', (size_t)body.n) &&
           memchr(body.p, '\r', (size_t)body.n);
}

/* In `copy`, which is empty or holds the body. */
static struct rw_str with_lf_for_cr(struct rw_ingest *in, struct rw_str body, struct rw_buf *copy)
{
    if (!copy->n)
        rw_buf_add(copy, body.p, (size_t)body.n);
    in->batches.failed |= copy->failed;
    for (size_t i = 0; i < copy->n; i++)
        copy->p[i] = copy->p[i] == '\r' ? '\n' : copy->p[i];
    return rw_ingest_text(copy);
}

/* A piece may end inside a character of UTF-8. */
static bool has_pieces(struct rw_str body)
{
    return memmem(body.p, (size_t)body.n, " stdout P ", 10) ||
           memmem(body.p, (size_t)body.n, " stderr P ", 10);
}

bool rw_ingest_is_latin(struct rw_str lines)
{
    return rw_looks_like_latin(rw_slice(lines.p, (size_t)lines.n)) && !has_pieces(lines);
}

bool rw_ingest_is_tar(struct rw_slice head)
{
    return head.n >= 512 && !head.p[256] && !memcmp(head.p + 257, "ustar", 5);
}

void rw_ingest_lines(struct rw_ingest *in, struct rw_str body)
{
    struct rw_slice bytes = rw_slice(body.p, (size_t)body.n);
    enum rw_encoding encoding = rw_encoding_of(bytes, true);
    struct rw_buf utf8 = {0};
    if (rw_ingest_is_tar(bytes)) {
        rw_ingest_fail(in, "the body is a tar archive; send the files in it");
    } else if (encoding == RW_ENCODING_UTF32) {
        rw_ingest_fail(in, "the body is UTF-32; send UTF-8");
    } else if (encoding == RW_ENCODING_UTF16LE || encoding == RW_ENCODING_UTF16BE) {
        rw_utf16_to_utf8(encoding, bytes, true, &utf8);
        in->batches.failed |= utf8.failed;
        body = rw_ingest_text(&utf8);
    } else if (rw_ingest_is_latin(body)) {
        rw_latin_to_utf8(bytes, &utf8);
        in->batches.failed |= utf8.failed;
        body = rw_ingest_text(&utf8);
    }
    if (!in->err.code && ends_lines_with_cr(body))
        body = with_lf_for_cr(in, body, &utf8);
    add_documents(in, in->body = rw_ingest_without_bom(body));
    rw_ingest_end_joining(in);
    rw_buf_deinit(&utf8);
}
