/*
 * A record out of a line of JSON, the way back from record_json.c and `rollway log export -f json`,
 * and from `kcat -J`.
 *
 * A record without a value deletes its key from a compacted topic. Therefore a value is written
 * out, also when it is null. A name that nobody knows is an error where it may be a field that is
 * missing, misspelt; others are stepped over, and the caller is told.
 *
 * Decoded text is never longer than what it was decoded from.
 */
#include "cli/record/record_json.h"

#include <stdio.h>
#include <string.h>
#include "base/assert.h"
#include "base/base64.h"
#include "base/encoding.h"
#include "base/json_scan.h"
#include "base/units.h"
#include "base/utf8.h"
#include "cli/suggest.h"

const char rw_record_json_hint[] =
    "a line must look like "
    "{\"key\":\"k\",\"value\":\"v\",\"timestamp\":0,\"headers\":[{\"key\":\"h\",\"value\":\"v\"}]};"
    " \"value\":null is a tombstone";

#define NOT_TEXT                                                                                   \
    "expected a string, null or {\"base64\":\"...\"}: encode other JSON as a string, as jq's "     \
    "tojson does"

enum part { ELSEWHERE, KEY, VALUE, TIMESTAMP, HEADERS, BROKEN };

static const struct field {
    const char *name;
    enum part part;
} fields[] = {
    {"key", KEY},
    {"value", VALUE},
    {"timestamp", TIMESTAMP},
    {"headers", HEADERS},
    /* kcat's names */
    {"payload", VALUE},
    {"ts", TIMESTAMP},
    {"tstype", ELSEWHERE},
    {"broker", ELSEWHERE},
    {"key_error", BROKEN},
    {"payload_error", BROKEN},
    /* Where the record was. It gets a place of its own. */
    {"topic", ELSEWHERE},
    {"partition", ELSEWHERE},
    {"offset", ELSEWHERE},
    {"timestamp_type", ELSEWHERE},
    /* What `rollway dlq show` tells of a dead letter */
    {"reason", ELSEWHERE},
    {"code", ELSEWHERE},
    {"source", ELSEWHERE},
    {"replayed", ELSEWHERE},
};

struct reader {
    struct rw_json_scan scan; /* where errors are */
    struct rw_buf *out;
    struct rw_record_line *line;
    unsigned seen; /* bit p: part p */
    bool kcat;     /* it says "payload" */
};

/* The error is at the beginning of v. */
static int wrong_value(const struct rw_json_scan *s, const struct rw_json_value *v,
                       const char *what)
{
    struct rw_json_scan at = *s;
    at.at = v->text.p;
    return rw_json_wrong(&at, what);
}

/* Behind what was decoded before. `out` has room. */
static int string(const struct rw_json_scan *s, struct rw_buf *out, struct rw_str text,
                  struct rw_slice *ret)
{
    bool halves;
    uint8_t *p = out->p + out->n;
    size_t n = rw_json_decode(text, p, &halves);
    out->n += n;
    *ret = rw_slice(p, n);
    return halves ? rw_json_wrong(s, "incomplete surrogate pair before this position") : RW_OK;
}

static int name_of(struct reader *r, const struct rw_json_value *name, struct rw_str *ret)
{
    size_t before = r->out->n;
    struct rw_slice text;
    int rc = string(&r->scan, r->out, name->text, &text);
    r->out->n = before; /* looked at before more is decoded */
    *ret = (struct rw_str){(const char *)text.p, (int32_t)text.n};
    return rc;
}

/* {"base64": "..."} */
static int base64(struct reader *r, struct rw_json_scan s, struct rw_slice *ret)
{
    struct rw_json_value name, v;
    size_t from = r->out->n;
    int rc = rw_json_next_member(&s, &name, &v);
    if (rc == RW_E_NOT_FOUND ||
        (!rc && (!rw_str_is(name.text, "base64") || v.kind != RW_JSON_STRING)))
        return rw_json_wrong(&s, NOT_TEXT);
    struct rw_slice text;
    if (!rc)
        rc = string(&s, r->out, v.text, &text); /* "/" may be escaped */
    if (rc)
        return rc;
    rc = rw_base64_decode(RW_BASE64_RAW, (struct rw_str){(const char *)text.p, (int32_t)text.n},
                          r->out);
    if (rc)
        return rc == RW_E_INVAL ? rw_json_wrong(&s, "invalid base64 before this position") : rc;
    size_t n = r->out->n - from - text.n;
    memmove(r->out->p + from, r->out->p + from + text.n, n);
    r->out->n = from + n;
    *ret = rw_slice(r->out->p + from, n);
    rc = rw_json_next_member(&s, &name, &v);
    return rc == RW_E_NOT_FOUND ? RW_OK : rc ? rc : rw_json_wrong(&s, NOT_TEXT);
}

/* null, a string, or base64. */
static int bytes(struct reader *r, const struct rw_json_value *v, struct rw_slice *ret)
{
    *ret = rw_slice(NULL, 0);
    switch (v->kind) {
    case RW_JSON_NULL:
        return RW_OK;
    case RW_JSON_STRING:
        return string(&r->scan, r->out, v->text, ret);
    case RW_JSON_OBJECT:
        return base64(r, rw_json_inside(&r->scan, v), ret);
    case RW_JSON_BOOL:
    case RW_JSON_NUMBER:
    case RW_JSON_ARRAY:
        break;
    }
    return wrong_value(&r->scan, v, NOT_TEXT);
}

static int as_written(const struct rw_json_value *v, struct rw_slice *ret)
{
    const size_t quote = v->kind == RW_JSON_STRING;
    *ret = v->kind == RW_JSON_NULL ? rw_slice(NULL, 0)
                                   : rw_slice(v->text.p - quote, (size_t)v->text.n + 2 * quote);
    return RW_OK;
}

static int header_name(struct reader *r, const struct rw_json_value *v, struct rw_str *ret)
{
    struct rw_slice name;
    int rc = bytes(r, v, &name);
    if (!rc && name.p)
        *ret = (struct rw_str){(const char *)name.p, (int32_t)name.n};
    return rc;
}

/* {"key": "...", "value": "..."} */
static int header(struct reader *r, struct rw_json_scan s, struct rw_record_header *h)
{
    static const char shape[] = "a header must be {\"key\":\"...\",\"value\":\"...\"}";
    struct rw_json_value name, v;
    struct rw_str is;
    bool value = false;
    int rc;
    while ((rc = rw_json_next_member(&s, &name, &v)) == RW_OK) {
        rc = name_of(r, &name, &is);
        if (!rc && rw_str_is(is, "value") && !value) {
            rc = bytes(r, &v, &h->value);
            value = true;
        } else if (!rc && rw_str_is(is, "key") && h->key.n < 0) {
            rc = header_name(r, &v, &h->key);
        } else if (!rc) {
            rc = wrong_value(&s, &name, shape);
        }
        if (rc)
            return rc;
    }
    if (rc != RW_E_NOT_FOUND)
        return rc;
    return h->key.n < 0 || !value ? rw_json_wrong(&s, shape) : RW_OK;
}

/* Objects; kcat writes names and values in turn. */
static int headers(struct reader *r, const struct rw_json_value *v)
{
    struct rw_json_scan s = rw_json_inside(&r->scan, v);
    struct rw_json_value element;
    int rc;
    if (v->kind == RW_JSON_NULL)
        return RW_OK;
    while ((rc = rw_json_next_element(&s, &element)) == RW_OK) {
        if (r->line->n_headers == r->line->headers_max)
            return rw_json_wrong(&s, "too many headers");
        struct rw_record_header *h = &r->line->headers[r->line->n_headers++];
        *h = (struct rw_record_header){{NULL, -1}, {NULL, 0}};
        if (element.kind == RW_JSON_STRING) {
            rc = header_name(r, &element, &h->key);
            if (!rc)
                rc = rw_json_next_element(&s, &element);
            if (rc == RW_E_NOT_FOUND)
                return rw_json_wrong(&s, "a header without a value before this position");
            if (!rc)
                rc = bytes(r, &element, &h->value);
        } else {
            rc = header(r, rw_json_inside(&s, &element), h);
        }
        if (rc)
            return rc;
    }
    return rc == RW_E_NOT_FOUND ? RW_OK : rc;
}

static int timestamp(struct reader *r, const struct rw_json_value *v)
{
    if (v->kind == RW_JSON_NULL)
        return RW_OK;
    r->line->has_timestamp = true;
    return v->kind == RW_JSON_NUMBER && rw_units_parse_int(v->text, &r->line->timestamp)
               ? RW_OK
               : wrong_value(&r->scan, v,
                             "a timestamp must be a whole number of milliseconds since 1970");
}

static const struct field *find_field(struct rw_str name)
{
    for (size_t i = 0; i < RW_COUNT(fields); i++)
        if (rw_str_is(name, fields[i].name))
            return &fields[i];
    return NULL;
}

/* What `consume --decode` writes beside a key or value. NULL: it is no such name. */
static struct rw_str *find_beside(struct rw_decoded *d, struct rw_str name)
{
    const struct {
        const char *name;
        struct rw_str *place;
    } all[] = {{"key_schema", &d->key.schema},     {"value_schema", &d->value.schema},
               {"key_message", &d->key.message},   {"value_message", &d->value.message},
               {"key_branches", &d->key.branches}, {"value_branches", &d->value.branches}};
    for (size_t i = 0; i < RW_COUNT(all); i++)
        if (rw_str_is(name, all[i].name))
            return all[i].place;
    return NULL;
}

static int beside(struct reader *r, const struct rw_json_value *v, struct rw_str *place)
{
    const struct rw_decoded *d = &r->line->decoded;
    const bool is_message = place == &d->key.message || place == &d->value.message;
    struct rw_slice text;
    if (is_message && v->kind != RW_JSON_STRING && v->kind != RW_JSON_NULL)
        return wrong_value(&r->scan, v, "a message name must be a string");
    const int rc = is_message ? bytes(r, v, &text) : as_written(v, &text);
    *place = (struct rw_str){(const char *)text.p, (int32_t)text.n};
    return rc;
}

/* A schema beside a null tells an encoded null from a tombstone. */
static void keep_encoded_null(const struct rw_decoded_part *d, struct rw_slice *json)
{
    if (!json->p && d->schema.p)
        *json = rw_slice("null", 4);
}

static int member(struct reader *r, const struct rw_json_value *name, const struct rw_json_value *v)
{
    struct rw_str is;
    int rc = name_of(r, name, &is);
    if (rc)
        return rc;
    const bool encodes = r->line->key_is_json || r->line->value_is_json;
    struct rw_str *place = encodes ? find_beside(&r->line->decoded, is) : NULL;
    if (place && (is.p[0] == 'k' ? r->line->key_is_json : r->line->value_is_json))
        return beside(r, v, place);
    if (place)
        return wrong_value(
            &r->scan, name,
            "this key or value needs its schema too: give --schema and --key-schema");
    if (encodes && rw_str_is(is, "decode_error"))
        return wrong_value(&r->scan, name, "this record was not decoded");
    const struct field *f = find_field(is);
    if (!f) {
        if (!r->line->unknown.p)
            r->line->unknown = name->text;
        return RW_OK;
    }
    if (f->part != ELSEWHERE && r->seen & 1u << f->part)
        return wrong_value(&r->scan, name, "this field is given twice");
    r->seen |= 1u << f->part;
    r->kcat |= rw_str_is(is, "payload");
    switch (f->part) {
    case KEY:
        return r->line->key_is_json ? as_written(v, &r->line->key) : bytes(r, v, &r->line->key);
    case VALUE:
        return r->line->value_is_json ? as_written(v, &r->line->value)
                                      : bytes(r, v, &r->line->value);
    case TIMESTAMP:
        return timestamp(r, v);
    case HEADERS:
        return headers(r, v);
    case BROKEN:
        return wrong_value(&r->scan, name, "kcat could not decode this record");
    case ELSEWHERE:
        break;
    }
    return RW_OK;
}

static bool is_blank(char c)
{
    return c == ' ' || c == '\t' || c == '\r';
}

/* Is the end of the line the end of an object? */
static bool ends_here(struct rw_str text)
{
    while (text.n > 0 && is_blank(text.p[text.n - 1]))
        text.n--;
    return text.n > 0 && text.p[text.n - 1] == '}';
}

static int members(struct reader *r, struct rw_str text)
{
    struct rw_json_value name, v;
    int rc;
    while ((rc = rw_json_next_member(&r->scan, &name, &v)) == RW_OK)
        if ((rc = member(r, &name, &v)))
            return rc;
    if (rc == RW_E_NOT_FOUND)
        return rw_json_end_of_text(&r->scan);
    if (*text.p == '[')
        return rw_json_wrong(
            &r->scan, "each line must be one record, not an array: convert it with jq -c '.[]'");
    if (*text.p == '{' && !ends_here(text)) {
        r->scan.at = text.p + text.n;
        return rw_json_wrong(
            &r->scan,
            "the record continues past the end of its line: jq -c . writes each on one line");
    }
    return rc;
}

/* A field that is not there and has nearly this name; NULL. */
static const char *find_meant(const struct reader *r, struct rw_str name)
{
    char word[40];
    struct rw_suggest near = {word, NULL, 0};
    snprintf(word, sizeof(word), "%.*s", (int)name.n, name.p);
    for (size_t i = 0; i < RW_COUNT(fields) && fields[i].part != ELSEWHERE; i++)
        if (!(r->seen & 1u << fields[i].part))
            rw_suggest_offer(&near, fields[i].name);
    return near.best;
}

/* All that is written was read. Is it a record? */
static int check_record_complete(const struct reader *r, struct rw_str text)
{
    struct rw_json_scan s = rw_json_scan(text, NULL);
    struct rw_json_value name, v;
    struct rw_str unknown = r->line->unknown;
    while (unknown.p && rw_json_next_member(&s, &name, &v) == RW_OK) {
        const char *meant = find_field(name.text) ? NULL : find_meant(r, name.text);
        if (meant)
            return rw_err_set(r->scan.err, RW_E_INVAL,
                              "\"%.*s\" is not a record field: did you mean \"%s\"?",
                              name.text.n < 40 ? (int)name.text.n : 40, name.text.p, meant);
    }
    if (r->seen & 1u << VALUE)
        return RW_OK;
    if (!unknown.p)
        return rw_err_set(r->scan.err, RW_E_INVAL, "there is no \"value\"");
    return rw_err_set(r->scan.err, RW_E_INVAL,
                      "there is no \"value\" field; found \"%.*s\" instead",
                      unknown.n < 40 ? (int)unknown.n : 40, unknown.p);
}

int rw_record_json_read(struct rw_str text, struct rw_buf *scratch, struct rw_record_line *line,
                        struct rw_err *ret_err)
{
    struct reader r = {.scan = rw_json_scan(text, ret_err), .out = scratch, .line = line};
    line->key = line->value = rw_slice(NULL, 0);
    line->decoded = (struct rw_decoded){0};
    line->has_timestamp = false;
    line->n_headers = 0;
    line->unknown = RW_STR_NULL;
    if (text.n >= 3 && memcmp(text.p, "\xef\xbb\xbf", 3) == 0)
        text = (struct rw_str){text.p + 3, text.n - 3}; /* as Windows begins a file */
    while (text.n > 0 && is_blank(*text.p))
        text = (struct rw_str){text.p + 1, text.n - 1};
    if (text.n == 0)
        return RW_E_NOT_FOUND;
    if (rw_encoding_of(rw_slice(text.p, (size_t)text.n), true) != RW_ENCODING_BYTES)
        return rw_err_set(ret_err, RW_E_INVAL,
                          "this is UTF-16 or UTF-32: convert it, as with iconv -f UTF-16 -t UTF-8");
    r.scan.at = text.p;
    (void)rw_buf_reserve(scratch, 2 * (size_t)text.n + 1);
    int rc = members(&r, text);
    keep_encoded_null(&line->decoded.key, &line->key);
    keep_encoded_null(&line->decoded.value, &line->value);
    size_t good = rw_utf8_prefix(text.p, (size_t)text.n);
    if (!rc && good < (size_t)text.n && !r.kcat) {
        /* kcat writes bytes that are no text as they are. */
        r.scan.at = text.p + good;
        return rw_json_wrong(&r.scan, "not UTF-8");
    }
    return rc ? rc : check_record_complete(&r, text);
}
