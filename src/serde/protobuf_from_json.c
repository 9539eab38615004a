/*
 * JSON as a Protobuf record: the reverse of protobuf_to_json.c. It also takes what Protobuf's own
 * JSON has: names in camel case, numbers in quotes, null for an absent field.
 */
#include <math.h>

#include "base/base64.h"
#include "base/text.h"
#include "serde/comparison.h"
#include "serde/decimal.h"
#include "serde/number.h"
#include "serde/protobuf.h"
#include "serde/tree.h"
#include "serde/write.h"

struct encoder {
    struct rw_buf *out;
    struct rw_err *err;
    struct rw_buf marks; /* a stack of a byte for each field and oneof: it was given */
    unsigned depth;
};

static int put_message(struct encoder *e, const struct rw_proto_type *type, const struct rw_tree *v,
                       const struct rw_place *place);

static int expected(const struct encoder *e, const struct rw_place *place, const char *what,
                    const struct rw_tree *v)
{
    if (v->kind != RW_JSON_NUMBER && v->kind != RW_JSON_STRING)
        return rw_place_wrong(place, e->err, "expected %s, not %s", what, rw_tree_kind_text(v));
    const char *quote = v->kind == RW_JSON_STRING ? "\"" : "";
    return rw_place_wrong(place, e->err, "expected %s, not %s%.*s%s", what, quote,
                          v->text.n < 60 ? v->text.n : 60, v->text.p, quote);
}

static void put_tag(struct rw_buf *out, uint32_t number, unsigned wire_type)
{
    rw_pb_put_varint(out, (uint64_t)number << 3 | wire_type);
}

/* ---- numbers, bools and enums, as the bits that go on the wire ---- */

static bool is_number(const struct rw_tree *v)
{
    return v->kind == RW_JSON_NUMBER || (v->kind == RW_JSON_STRING && rw_json_is_number(v->text));
}

static bool read_real(const struct rw_tree *v, bool is_float, uint64_t *ret_bits)
{
    double x = NAN;
    if (is_number(v)) {
        x = rw_number_to_double(v->text);
        if (isinf(x) || (is_float && fabs(x) >= 0x1.ffffffp127)) /* that rounds to infinity */
            return false;
    } else if (rw_str_is(v->text, "Infinity") || rw_str_is(v->text, "-Infinity")) {
        x = v->text.p[0] == '-' ? -INFINITY : INFINITY;
    } else if (!rw_str_is(v->text, "NaN")) {
        return false;
    }
    if (is_float) {
        const float narrow = (float)x;
        uint32_t bits;
        memcpy(&bits, &narrow, sizeof(bits));
        *ret_bits = bits;
    } else {
        memcpy(ret_bits, &x, sizeof(x));
    }
    return true;
}

static bool read_integer(enum rw_proto_kind kind, const struct rw_tree *v, uint64_t *ret_bits)
{
    int64_t x;
    if (!is_number(v))
        return false;
    if (kind == RW_PROTO_UINT64 || kind == RW_PROTO_FIXED64)
        return rw_number_to_uint(v->text, ret_bits);
    if (!rw_number_to_int(v->text, &x))
        return false;
    *ret_bits = kind == RW_PROTO_SINT32 || kind == RW_PROTO_SINT64 ? rw_zigzag64(x) : (uint64_t)x;
    if (kind == RW_PROTO_UINT32 || kind == RW_PROTO_FIXED32)
        return x >= 0 && x <= UINT32_MAX;
    return kind == RW_PROTO_INT64 || kind == RW_PROTO_SINT64 || kind == RW_PROTO_SFIXED64 ||
           (x >= INT32_MIN && x <= INT32_MAX);
}

static int read_enum(const struct encoder *e, const struct rw_proto_type *type,
                     const struct rw_tree *v, const struct rw_place *place, uint64_t *ret_bits)
{
    const struct rw_proto_name *named =
        v->kind == RW_JSON_STRING ? rw_proto_find_name(type->names, v->text) : NULL;
    *ret_bits = named ? (uint64_t)(int64_t)named->number : 0;
    if (named || (v->kind == RW_JSON_NULL && type->shape == RW_PROTO_AS_NULL) ||
        read_integer(RW_PROTO_INT32, v, ret_bits))
        return RW_OK;
    return expected(e, place, "one of the enum's names", v);
}

static int read_numeric(const struct encoder *e, const struct rw_proto_field *f,
                        const struct rw_tree *v, const struct rw_place *place, uint64_t *ret_bits)
{
    bool fits;
    if (f->kind == RW_PROTO_ENUM)
        return read_enum(e, f->of, v, place, ret_bits);
    if (f->kind == RW_PROTO_BOOL) {
        fits = v->kind == RW_JSON_BOOL;
        *ret_bits = rw_tree_is_true(v);
    } else if (f->kind == RW_PROTO_FLOAT || f->kind == RW_PROTO_DOUBLE) {
        fits = read_real(v, f->kind == RW_PROTO_FLOAT, ret_bits);
    } else {
        fits = read_integer(f->kind, v, ret_bits);
    }
    return fits ? RW_OK : expected(e, place, rw_proto_kinds[f->kind].name, v);
}

static void put_bits(struct rw_buf *out, const struct rw_proto_field *f, uint64_t bits)
{
    const unsigned wire_type = rw_proto_kinds[f->kind].wire_type;
    if (wire_type == RW_PB_VARINT)
        rw_pb_put_varint(out, bits);
    else
        rw_buf_add(out, &bits, wire_type == RW_PB_FIXED64 ? 8 : 4);
}

/* ---- fields ---- */

static int put_base64(const struct encoder *e, const struct rw_tree *v,
                      const struct rw_place *place)
{
    int rc = rw_base64_decode(RW_BASE64_RAW, v->text, e->out);
    if (rc == RW_E_INVAL)
        rc = rw_base64_decode(RW_BASE64_URL, v->text, e->out);
    return rc == RW_E_INVAL ? expected(e, place, "bytes in base64", v) : rc;
}

/* With its tag. A zero value is left out unless `even_zero`. */
static int put_value(struct encoder *e, const struct rw_proto_field *f, const struct rw_tree *v,
                     const struct rw_place *place, bool even_zero)
{
    int rc = RW_OK;
    if (rw_proto_is_numeric(f)) {
        uint64_t bits = 0;
        rc = read_numeric(e, f, v, place, &bits);
        if (bits || even_zero) {
            put_tag(e->out, f->number, rw_proto_kinds[f->kind].wire_type);
            put_bits(e->out, f, bits);
        }
    } else if (f->kind == RW_PROTO_GROUP) {
        put_tag(e->out, f->number, RW_PROTO_GROUP_START);
        rc = put_message(e, f->of, v, place);
        put_tag(e->out, f->number, RW_PROTO_GROUP_END);
    } else if (f->kind != RW_PROTO_MESSAGE && v->kind != RW_JSON_STRING) {
        rc = expected(e, place, "a string", v);
    } else if (f->kind == RW_PROTO_MESSAGE || v->text.n || even_zero) {
        const size_t opened = rw_pb_open(e->out, f->number);
        if (f->kind == RW_PROTO_MESSAGE)
            rc = put_message(e, f->of, v, place);
        else if (f->kind == RW_PROTO_BYTES)
            rc = put_base64(e, v, place);
        else
            rw_buf_add(e->out, v->text.p, (size_t)v->text.n);
        rw_pb_close(e->out, opened);
    }
    return rc;
}

static int put_map(struct encoder *e, const struct rw_proto_field *f, const struct rw_tree *v,
                   const struct rw_place *place)
{
    int rc = v->kind == RW_JSON_OBJECT ? RW_OK : expected(e, place, "an object", v);
    for (uint32_t i = 0; !rc && i < v->n; i++) {
        const struct rw_place inner = {place, v->items[i].name, 0};
        struct rw_tree key = {.kind = RW_JSON_STRING, .text = v->items[i].name};
        if (f->of->fields[0].kind == RW_PROTO_BOOL &&
            (rw_str_is(key.text, "true") || rw_str_is(key.text, "false")))
            key.kind = RW_JSON_BOOL;
        const size_t entry = rw_pb_open(e->out, f->number);
        rc = put_value(e, &f->of->fields[0], &key, &inner, true);
        if (!rc)
            rc = put_value(e, &f->of->fields[1], &v->items[i], &inner, true);
        rw_pb_close(e->out, entry);
    }
    return rc;
}

static int put_list(struct encoder *e, const struct rw_proto_field *f, const struct rw_tree *v,
                    const struct rw_place *place)
{
    if (v->kind != RW_JSON_ARRAY)
        return expected(e, place, "an array", v);
    const bool packed = f->packed && v->n;
    const size_t opened = packed ? rw_pb_open(e->out, f->number) : 0;
    int rc = RW_OK;
    for (uint32_t i = 0; !rc && i < v->n; i++) {
        const struct rw_place inner = {place, RW_STR_NULL, i};
        uint64_t bits = 0;
        if (packed) {
            rc = read_numeric(e, f, &v->items[i], &inner, &bits);
            put_bits(e->out, f, bits);
        } else {
            rc = put_value(e, f, &v->items[i], &inner, true);
        }
    }
    if (packed)
        rw_pb_close(e->out, opened);
    return rc;
}

static int put_field(struct encoder *e, const struct rw_proto_field *f, const struct rw_tree *v,
                     const struct rw_place *place)
{
    if (!f->repeated)
        return put_value(e, f, v, place, f->has_presence);
    return rw_proto_is_map(f) ? put_map(e, f, v, place) : put_list(e, f, v, place);
}

/* ---- messages ---- */

static bool is_absent(const struct rw_proto_field *f, const struct rw_tree *v)
{
    const bool has_null =
        !f->repeated && f->of &&
        (f->of->shape == RW_PROTO_AS_ANY_VALUE || f->of->shape == RW_PROTO_AS_NULL);
    return v->kind == RW_JSON_NULL && !has_null;
}

static int put_member(struct encoder *e, const struct rw_proto_type *type, const struct rw_tree *v,
                      size_t marks, const struct rw_place *place)
{
    const struct rw_proto_name *found = rw_proto_find_name(type->names, v->name);
    if (!found)
        return rw_place_wrong(place, e->err, "%.*s has no such field", type->name.n, type->name.p);
    const struct rw_proto_field *f = &type->fields[found->number];
    if (is_absent(f, v))
        return RW_OK;
    uint8_t *given = e->marks.p + marks;
    if (given[found->number]++)
        return rw_place_wrong(place, e->err, "the field is given under both of its names");
    if (f->oneof >= 0 && given[type->n_fields + (size_t)f->oneof]++)
        return rw_place_wrong(place, e->err, "another field of the oneof %.*s is given too",
                              type->oneofs.at[f->oneof].name.n, type->oneofs.at[f->oneof].name.p);
    return put_field(e, f, v, place);
}

static int put_object(struct encoder *e, const struct rw_proto_type *type, const struct rw_tree *v,
                      const struct rw_place *place)
{
    if (v->kind != RW_JSON_OBJECT)
        return expected(e, place, "an object", v);
    const size_t marks = e->marks.n, n_marks = type->n_fields + type->oneofs.n + 1;
    uint8_t *given = rw_buf_extend(&e->marks, n_marks);
    if (!given)
        return RW_E_NOMEM;
    memset(given, 0, n_marks);
    int rc = RW_OK;
    for (uint32_t i = 0; !rc && i < v->n; i++)
        rc = put_member(e, type, &v->items[i], marks,
                        &(struct rw_place){place, v->items[i].name, 0});
    for (size_t i = 0; !rc && i < type->n_fields; i++)
        if (type->fields[i].required && !e->marks.p[marks + i])
            rc = rw_place_wrong(&(struct rw_place){place, type->fields[i].name, 0}, e->err,
                                "the field is required");
    e->marks.n = marks;
    return rc;
}

/* "-1.5s" */
static bool read_duration(struct rw_str text, int64_t *ret_seconds, int64_t *ret_nanos)
{
    if (text.n < 2 || text.p[--text.n] != 's' || !rw_json_is_number(text))
        return false;
    const struct rw_str whole = rw_text_cut(&text, '.');
    int64_t nanos = 0;
    for (int32_t i = 0; i < 9; i++) {
        if (i < text.n && !rw_text_is_digit(text.p[i]))
            return false;
        nanos = nanos * 10 + (i < text.n ? text.p[i] - '0' : 0);
    }
    *ret_nanos = whole.p[0] == '-' ? -nanos : nanos;
    return text.n <= 9 && rw_number_to_int(whole, ret_seconds);
}

static int put_time(const struct encoder *e, const struct rw_proto_type *type,
                    const struct rw_tree *v, const struct rw_place *place)
{
    int64_t seconds, nanos;
    if (type->shape == RW_PROTO_AS_TIME) {
        uint32_t fraction;
        if (v->kind != RW_JSON_STRING || !rw_read_time(v->text, RW_TIME_UTC, &seconds, &fraction))
            return expected(e, place, "a time like \"2026-01-31T12:00:00Z\"", v);
        nanos = fraction;
    } else if (v->kind != RW_JSON_STRING || !read_duration(v->text, &seconds, &nanos)) {
        return expected(e, place, "a duration like \"1.5s\"", v);
    }
    if (seconds)
        rw_pb_put_int(e->out, 1, seconds);
    if (nanos)
        rw_pb_put_int(e->out, 2, nanos);
    return RW_OK;
}

/* 1.50 keeps its last digit. */
static int64_t scale_of(struct rw_str number)
{
    const char *point = memchr(number.p, '.', (size_t)number.n);
    if (!memchr(number.p, 'e', (size_t)number.n) && !memchr(number.p, 'E', (size_t)number.n))
        return point ? number.p + number.n - point - 1 : 0;
    const struct rw_number x = rw_number_of(number);
    return x.n ? -x.exponent : 0;
}

static int put_decimal(const struct encoder *e, const struct rw_tree *v,
                       const struct rw_place *place)
{
    uint8_t bytes[RW_DECIMAL_BYTES_MAX];
    const int64_t scale = is_number(v) ? scale_of(v->text) : INT64_MAX;
    size_t n = 0;
    if (scale >= -RW_DECIMAL_DIGITS_MAX && scale <= RW_DECIMAL_DIGITS_MAX)
        n = rw_decimal_read(v->text, (int32_t)scale, RW_DECIMAL_DIGITS_MAX, bytes);
    if (!n)
        return expected(e, place, "a number of up to 1000 digits", v);
    rw_pb_put_bytes(e->out, 1, rw_slice(bytes + sizeof(bytes) - n, n));
    if (scale)
        rw_pb_put_int(e->out, 3, scale);
    return RW_OK;
}

static int put_message(struct encoder *e, const struct rw_proto_type *type, const struct rw_tree *v,
                       const struct rw_place *place)
{
    static const uint8_t field_of_value[] = {
        [RW_JSON_NULL] = 0, [RW_JSON_NUMBER] = 1, [RW_JSON_STRING] = 2,
        [RW_JSON_BOOL] = 3, [RW_JSON_OBJECT] = 4, [RW_JSON_ARRAY] = 5};
    const enum rw_proto_shape shape = type->shape;
    int rc;
    if (e->depth == RW_PROTO_DEPTH_MAX)
        return rw_place_wrong(place, e->err, "messages are nested more than %d levels deep",
                              RW_PROTO_DEPTH_MAX);
    e->depth++;
    if (shape == RW_PROTO_AS_ONLY_FIELD)
        rc = put_field(e, type->fields, v, place);
    else if (shape == RW_PROTO_AS_ANY_VALUE)
        rc = put_field(e, &type->fields[field_of_value[v->kind]], v, place);
    else if (v->kind != RW_JSON_OBJECT &&
             (shape == RW_PROTO_AS_TIME || shape == RW_PROTO_AS_DURATION))
        rc = put_time(e, type, v, place);
    else if (v->kind != RW_JSON_OBJECT && shape == RW_PROTO_AS_DECIMAL)
        rc = put_decimal(e, v, place);
    else
        rc = put_object(e, type, v, place);
    e->depth--;
    return rc;
}

/* ---- the path ---- */

/* The name may lack the package. */
static const struct rw_proto_type *find_own(const struct rw_proto_file *file, struct rw_str name)
{
    const int32_t skipped = file->package.n ? file->package.n + 1 : 0;
    if (name.n <= 0)
        return file->messages.n ? file->messages.at[0] : NULL;
    (void)rw_text_skip(&name, ".");
    const struct rw_proto_type *type = rw_proto_find_message(file, name);
    if (type && type->is_own)
        return type;
    for (size_t i = 0; i < file->type_names.n; i++) {
        type = &file->types[i];
        if (type->is_own &&
            rw_str_eq(name, (struct rw_str){type->name.p + skipped, type->name.n - skipped}))
            return type;
    }
    return NULL;
}

static void put_path(struct rw_buf *out, const struct rw_proto_type *type, int32_t count)
{
    if (type->parent)
        put_path(out, type->parent, count + 1);
    else if (count > 1 || type->index)
        rw_pb_put_varint(out, rw_zigzag32(count));
    rw_pb_put_varint(out, rw_zigzag32(type->index));
}

int rw_proto_from_json(const void *parsed, struct rw_str message, struct rw_str json,
                       struct rw_buf *out, struct rw_err *ret_err)
{
    const struct rw_proto_type *type = find_own(parsed, message);
    if (!type)
        return rw_err_set(ret_err, RW_E_INVAL, "the schema declares no message%s%.*s",
                          message.n > 0 ? " " : "", message.n > 0 ? message.n : 0,
                          message.n > 0 ? message.p : "");
    struct encoder e = {.out = out, .err = ret_err};
    const struct rw_tree *tree = NULL;
    struct rw_arena arena;
    rw_arena_init(&arena, 0);
    int rc = rw_tree_parse(&arena, json, RW_TREE_STRICT, &tree, ret_err);
    if (!rc) {
        put_path(out, type, 1);
        rc = put_message(&e, type, tree, NULL);
    }
    rw_buf_deinit(&e.marks);
    rw_arena_deinit(&arena);
    return rc;
}
