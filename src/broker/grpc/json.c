/* See json.h. It knows the types that proto/ uses; no message there contains itself. */
#include "broker/grpc/json.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include "base/assert.h"
#include "base/base64.h"
#include "base/json_text.h"
#include "base/utf8.h"

typedef ProtobufCFieldDescriptor field;

enum { NAME_SIZE = 64, NUMBER_SIZE = 32 };

static const char *camel_case(const char *name, char text[NAME_SIZE])
{
    size_t n = 0;
    for (; *name && n < NAME_SIZE - 1; name++)
        text[n++] = (char)(*name == '_' ? toupper((unsigned char)*++name) : *name);
    text[n] = 0;
    return text;
}

/* The entries' descriptor if the field is a map, else NULL. */
static const ProtobufCMessageDescriptor *entry_of(const field *f)
{
    const ProtobufCMessageDescriptor *d = f->type == PROTOBUF_C_TYPE_MESSAGE ? f->descriptor : NULL;
    return d && d->n_fields == 2 && !strcmp(d->fields[0].name, "key") ? d : NULL;
}

/* ---- from JSON ---- */

static int refuse_value(const struct rw_json_scan *s, const field *f, const char *expected)
{
    char name[NAME_SIZE];
    return rw_err_set(s->err, RW_E_INVAL, "%s must be %s", camel_case(f->name, name), expected);
}

static bool read_integer(const struct rw_json_value *v, ProtobufCType type, int64_t *ret_value)
{
    const bool is_negative = v->text.n > 0 && v->text.p[0] == '-';
    const uint64_t max = type == PROTOBUF_C_TYPE_UINT64  ? (is_negative ? 0 : UINT64_MAX)
                         : type == PROTOBUF_C_TYPE_INT64 ? (uint64_t)INT64_MAX + is_negative
                                                         : (uint64_t)INT32_MAX + is_negative;
    uint64_t value = 0;
    if ((v->kind != RW_JSON_NUMBER && v->kind != RW_JSON_STRING) || v->text.n == is_negative)
        return false;
    for (int32_t i = is_negative; i < v->text.n; i++)
        if (!isdigit((unsigned char)v->text.p[i]) || __builtin_mul_overflow(value, 10, &value) ||
            __builtin_add_overflow(value, v->text.p[i] - '0', &value))
            return false;
    *ret_value = (int64_t)(is_negative ? 0 - value : value);
    return value <= max;
}

static bool read_enum(const ProtobufCEnumDescriptor *d, const struct rw_json_value *v,
                      int64_t *ret_value)
{
    for (unsigned i = 0; i < d->n_values; i++)
        if (rw_str_is(v->text, d->values[i].name)) {
            *ret_value = d->values[i].value;
            return true;
        }
    return read_integer(v, PROTOBUF_C_TYPE_INT32, ret_value);
}

static struct rw_slice add_decoded(struct rw_buf *out, const struct rw_json_value *v)
{
    uint8_t *p = rw_buf_extend(out, (size_t)v->text.n + 1);
    const size_t n = p ? rw_json_decode(v->text, p, NULL) : 0;
    out->n -= p ? (size_t)v->text.n + 1 - n : 0;
    return rw_slice(p ? p : (const uint8_t *)"", n);
}

static bool add_bytes(struct rw_buf *out, const struct rw_json_value *v)
{
    struct rw_buf decoded = {0};
    struct rw_str text = v->text;
    if (v->escapes) {
        const struct rw_slice plain = add_decoded(&decoded, v);
        text = (struct rw_str){(const char *)plain.p, (int32_t)plain.n};
    }
    const bool is_base64 =
        !rw_base64_decode(RW_BASE64_RAW, text, out) || !rw_base64_decode(RW_BASE64_URL, text, out);
    out->failed |= decoded.failed;
    rw_buf_deinit(&decoded);
    return is_base64 || out->failed;
}

static int add_delimited(const field *f, const struct rw_json_scan *s,
                         const struct rw_json_value *v, struct rw_buf *out)
{
    const size_t opened = rw_pb_open(out, f->id);
    int code = RW_OK;
    if (f->type == PROTOBUF_C_TYPE_MESSAGE) {
        code = v->kind == RW_JSON_OBJECT ? rw_grpc_from_json(f->descriptor, s, v, out)
                                         : refuse_value(s, f, "an object");
    } else if (f->type == PROTOBUF_C_TYPE_BYTES) {
        if (v->kind != RW_JSON_STRING || !add_bytes(out, v))
            code = refuse_value(s, f, "a string in base64");
    } else {
        const struct rw_slice text = add_decoded(out, v);
        if (v->kind != RW_JSON_STRING || !rw_utf8_valid(text.p, text.n) ||
            memchr(text.p, 0, text.n))
            code = refuse_value(s, f, "a string of UTF-8 without NUL");
    }
    rw_pb_close(out, opened);
    return code;
}

static int add_value(const field *f, const struct rw_json_scan *s, const struct rw_json_value *v,
                     struct rw_buf *out)
{
    int64_t number = rw_str_is(v->text, "true");
    if (f->type == PROTOBUF_C_TYPE_MESSAGE || f->type == PROTOBUF_C_TYPE_BYTES ||
        f->type == PROTOBUF_C_TYPE_STRING)
        return add_delimited(f, s, v, out);
    if (f->type == PROTOBUF_C_TYPE_BOOL) {
        if (v->kind != RW_JSON_BOOL)
            return refuse_value(s, f, "true or false");
    } else if (f->type == PROTOBUF_C_TYPE_ENUM) {
        const ProtobufCEnumDescriptor *d = f->descriptor;
        char expected[2 * NAME_SIZE];
        snprintf(expected, sizeof(expected), "a name such as \"%s\"", d->values[1].name);
        if (!read_enum(d, v, &number))
            return refuse_value(s, f, expected);
    } else if (!read_integer(v, f->type, &number)) {
        return refuse_value(s, f, "a whole number in the range of its type");
    }
    rw_pb_put_int(out, f->id, number);
    return RW_OK;
}

/* `s` is before the array. The whole text has been checked, so the scan steps right in, instead of
 * passing over all records of a request once more. */
static int add_array(const field *f, struct rw_json_scan *s, struct rw_buf *out)
{
    struct rw_json_value value;
    int code = RW_OK;
    s->begun = false;
    while (!code && !(code = rw_json_next_element(s, &value)))
        code = add_value(f, s, &value, out);
    return code == RW_E_NOT_FOUND ? RW_OK : code;
}

static int add_map(const field *f, const struct rw_json_scan *s, const struct rw_json_value *v,
                   struct rw_buf *out)
{
    const ProtobufCMessageDescriptor *entry = entry_of(f);
    if (!entry || v->kind != RW_JSON_OBJECT)
        return refuse_value(s, f, entry ? "an object" : "an array");
    struct rw_json_scan inside = rw_json_inside(s, v);
    struct rw_json_value key, value;
    int code = RW_OK;
    while (!code && !(code = rw_json_next_member(&inside, &key, &value))) {
        const size_t opened = rw_pb_open(out, f->id);
        if (!(code = add_value(&entry->fields[0], &inside, &key, out)))
            code = add_value(&entry->fields[1], &inside, &value, out);
        rw_pb_close(out, opened);
    }
    return code == RW_E_NOT_FOUND ? RW_OK : code;
}

static const field *find_field(const ProtobufCMessageDescriptor *d, struct rw_str name)
{
    char camel[NAME_SIZE];
    for (const field *f = d->fields; f < d->fields + d->n_fields; f++)
        if (rw_str_is(name, f->name) || rw_str_is(name, camel_case(f->name, camel)))
            return f;
    return NULL;
}

/* A bit for each field; the members of a oneof share that of the first. */
static uint64_t bit_of(const ProtobufCMessageDescriptor *d, const field *f)
{
    const field *first = d->fields;
    while (first != f && !(f->flags & PROTOBUF_C_FIELD_FLAG_ONEOF &&
                           first->quantifier_offset == f->quantifier_offset))
        first++;
    return UINT64_C(1) << (first - d->fields);
}

int rw_grpc_from_json(const ProtobufCMessageDescriptor *d, const struct rw_json_scan *s,
                      const struct rw_json_value *value, struct rw_buf *out)
{
    if (value->kind != RW_JSON_OBJECT)
        return rw_err_set(s->err, RW_E_INVAL, "a %s must be an object", d->short_name);
    struct rw_json_scan inside = rw_json_inside(s, value);
    struct rw_json_value name, v;
    uint64_t seen = 0;
    int code = RW_OK;
    while (!code && !(code = rw_json_next_name(&inside, &name))) {
        const field *f = find_field(d, name.text);
        if (!f)
            return rw_err_set(s->err, RW_E_INVAL, "%s has no field '%.*s'", d->short_name,
                              name.text.n < NAME_SIZE ? name.text.n : NAME_SIZE, name.text.p);
        const bool is_repeated = f->label == PROTOBUF_C_LABEL_REPEATED;
        const bool is_array = is_repeated && !entry_of(f) && *inside.at == '[';
        if (!is_array && ((code = rw_json_next(&inside, &v)) || v.kind == RW_JSON_NULL))
            continue;
        if (seen & bit_of(d, f))
            return refuse_value(s, f, "given once, and without its alternatives");
        seen |= bit_of(d, f);
        code = is_array ? add_array(f, &inside, out)
                        : (is_repeated ? add_map : add_value)(f, &inside, &v, out);
    }
    if (code != RW_E_NOT_FOUND)
        return code;
    return out->failed ? rw_err_set(s->err, RW_E_NOMEM, "the broker is out of memory") : RW_OK;
}

/* ---- to JSON ---- */

union value {
    int32_t small;
    int64_t large;
    double real;
    const char *text;
    ProtobufCBinaryData bytes;
    const ProtobufCMessage *message;
};

static size_t size_of_value(const field *f)
{
    if (f->type == PROTOBUF_C_TYPE_INT32 || f->type == PROTOBUF_C_TYPE_BOOL ||
        f->type == PROTOBUF_C_TYPE_ENUM)
        return sizeof(int32_t);
    if (f->type == PROTOBUF_C_TYPE_STRING || f->type == PROTOBUF_C_TYPE_MESSAGE)
        return sizeof(void *);
    return f->type == PROTOBUF_C_TYPE_BYTES ? sizeof(ProtobufCBinaryData) : sizeof(int64_t);
}

/* A copy of a constant size needs no call. */
static inline union value value_at(const field *f, const void *base, size_t offset)
{
    const char *p = (const char *)base + offset;
    union value v = {.bytes = {0}};
    if (size_of_value(f) == sizeof(v.small))
        memcpy(&v, p, sizeof(v.small));
    else if (size_of_value(f) == sizeof(v.large))
        memcpy(&v, p, sizeof(v.large));
    else
        memcpy(&v, p, size_of_value(f));
    return v;
}

/* The caller appends text that needs no escape, and the closing quote. */
static void open_string(struct rw_json *j, const char *key)
{
    rw_json_str(j, key, RW_STR_LIT(""));
    j->out->n -= !j->out->failed;
}

static void write_base64(struct rw_json *j, const char *key, ProtobufCBinaryData bytes)
{
    open_string(j, key);
    rw_base64_encode(RW_BASE64_STANDARD, rw_slice(bytes.data, bytes.len), j->out);
    rw_buf_add_u8(j->out, '"');
}

/* JavaScript would round such a number, so it is a string. */
static void write_large(struct rw_json *j, const char *key, const field *f, int64_t value)
{
    RW_ASSERT(f->type == PROTOBUF_C_TYPE_INT64 || f->type == PROTOBUF_C_TYPE_UINT64);
    open_string(j, key);
    if (f->type == PROTOBUF_C_TYPE_INT64)
        rw_json_add_int(j->out, value);
    else
        rw_json_add_uint(j->out, (uint64_t)value);
    rw_buf_add_u8(j->out, '"');
}

static void write_value(struct rw_json *j, const char *key, const field *f, union value v)
{
    const ProtobufCEnumValue *named =
        f->type == PROTOBUF_C_TYPE_ENUM
            ? protobuf_c_enum_descriptor_get_value(f->descriptor, v.small)
            : NULL;
    if (f->type == PROTOBUF_C_TYPE_MESSAGE) {
        rw_grpc_to_json(j, key, v.message);
    } else if (f->type == PROTOBUF_C_TYPE_STRING || named) {
        rw_json_cstr(j, key, named ? named->name : v.text);
    } else if (f->type == PROTOBUF_C_TYPE_BYTES) {
        write_base64(j, key, v.bytes);
    } else if (f->type == PROTOBUF_C_TYPE_BOOL) {
        rw_json_bool(j, key, v.small);
    } else if (f->type == PROTOBUF_C_TYPE_DOUBLE) {
        rw_json_double(j, key, v.real);
    } else if (f->type == PROTOBUF_C_TYPE_INT32 || f->type == PROTOBUF_C_TYPE_ENUM) {
        rw_json_int(j, key, v.small);
    } else {
        write_large(j, key, f, v.large);
    }
}

static void write_entry(struct rw_json *j, const ProtobufCMessage *entry)
{
    const field *f = entry->descriptor->fields;
    const union value key = value_at(f, entry, f->offset);
    char digits[NUMBER_SIZE];
    snprintf(digits, sizeof(digits), "%d", key.small);
    write_value(j, f->type == PROTOBUF_C_TYPE_STRING ? key.text : digits, f + 1,
                value_at(f + 1, entry, f[1].offset));
}

static void write_repeated(struct rw_json *j, const char *key, const field *f,
                           const ProtobufCMessage *message)
{
    const void *items;
    size_t n;
    memcpy(&n, (const char *)message + f->quantifier_offset, sizeof(n));
    memcpy((void *)&items, (const char *)message + f->offset, sizeof(items));
    (entry_of(f) ? rw_json_object : rw_json_array)(j, key);
    for (size_t i = 0; i < n; i++) {
        const union value v = value_at(f, items, i * size_of_value(f));
        if (entry_of(f))
            write_entry(j, v.message);
        else
            write_value(j, NULL, f, v);
    }
    rw_json_end(j);
}

static bool is_present(const field *f, const ProtobufCMessage *message)
{
    if (f->flags & PROTOBUF_C_FIELD_FLAG_ONEOF)
        return !memcmp((const char *)message + f->quantifier_offset, &f->id, sizeof(f->id));
    return f->type != PROTOBUF_C_TYPE_MESSAGE || value_at(f, message, f->offset).message;
}

void rw_grpc_to_json(struct rw_json *j, const char *key, const ProtobufCMessage *message)
{
    const ProtobufCMessageDescriptor *d = message->descriptor;
    char name[NAME_SIZE];
    rw_json_object(j, key);
    for (const field *f = d->fields; f < d->fields + d->n_fields; f++)
        if (f->label == PROTOBUF_C_LABEL_REPEATED)
            write_repeated(j, camel_case(f->name, name), f, message);
        else if (is_present(f, message))
            write_value(j, camel_case(f->name, name), f, value_at(f, message, f->offset));
    rw_json_end(j);
}
