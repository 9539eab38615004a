/*
 * JSON to "Binary Encoding". It takes what avro_decode.c writes, and refuses what it would have to
 * drop or guess: unknown members, digits of times and decimals, and the branch of a union. Defaults
 * are JSON of another form, in which bytes are characters up to U+00FF and logical types do not
 * count.
 */
#include "serde/avro.h"

#include <float.h>
#include <math.h>
#include "base/base64.h"
#include "base/text.h"
#include "base/varint.h"
#include "serde/avro.h"
#include "serde/decimal.h"
#include "serde/comparison.h"
#include "serde/number.h"

enum form { DATA, DEFAULT, DEFAULT_TO_CHECK };
/* Bad input for which no other branch of a union is to be tried. */
enum { E_FINAL = RW_E_TOO_BIG };

/* What stood in the place of a value before an edit, without and with the names of its branches.
 * Both are NULL if nothing did. */
struct origin {
    const struct rw_tree *bare, *named;
};

struct encoder {
    struct rw_buf *out;
    size_t out_max;
    enum form form;
    bool is_raw, names_branches;
    int64_t steps_left; /* the branches of unions are tried, and defaults may hold defaults */
    unsigned depth;
    struct origin was;
    struct rw_err *err;
};

static void put_long(struct encoder *e, int64_t v)
{
    uint8_t bytes[RW_VARINT64_MAX];
    rw_write(e->out, bytes, rw_uvarint_put(bytes, rw_zigzag64(v)));
}

static void put_string(struct encoder *e, struct rw_str text)
{
    put_long(e, text.n);
    rw_write(e->out, text.p, (size_t)text.n);
}

static enum rw_avro_meaning meaning_of(const struct encoder *e, const struct rw_avro_type *t)
{
    return e->form == DATA ? t->meaning : RW_AVRO_PLAIN;
}

/* ---- single values ---- */

static bool read_time(const struct rw_avro_type *t, struct rw_str text, int64_t *ret_v)
{
    int64_t seconds;
    uint32_t nanoseconds;
    if (!rw_read_time(text, t->shape, &seconds, &nanoseconds))
        return false;
    if (t->shape == RW_TIME_DATE) {
        *ret_v = seconds / 86400;
        return true;
    }
    const int64_t units = rw_avro_units_per_second(t), unit = 1000000000 / units;
    __extension__ const __int128 v = (__int128)seconds * units + nanoseconds / unit;
    *ret_v = (int64_t)v;
    return nanoseconds % unit == 0 && v == *ret_v;
}

static int encode_integer(struct encoder *e, const struct rw_avro_type *t, const struct rw_tree *v,
                          const struct rw_place *place)
{
    static const char *const examples[] = {[RW_TIME_UTC] = "2026-01-31T12:00:00Z",
                                           [RW_TIME_LOCAL] = "2026-01-31T12:00:00",
                                           [RW_TIME_DATE] = "2026-01-31",
                                           [RW_TIME_OF_DAY] = "12:00:00"};
    int64_t n = 0;
    if (v->kind == RW_JSON_STRING && !read_time(t, v->text, &n))
        return rw_place_wrong(
            place, e->err,
            "a time like %s was expected, with at most %d digits after the decimal point",
            examples[t->shape], t->digits);
    if ((v->kind == RW_JSON_NUMBER && !rw_number_to_int(v->text, &n)) ||
        (t->kind == RW_AVRO_INT && n != (int32_t)n))
        return rw_place_wrong(place, e->err, "a whole number of %d bits was expected",
                              t->kind == RW_AVRO_INT ? 32 : 64);
    put_long(e, n);
    return RW_OK;
}

static int encode_real(struct encoder *e, const struct rw_avro_type *t, const struct rw_tree *v,
                       const struct rw_place *place)
{
    const bool is_number =
        v->kind == RW_JSON_NUMBER || (e->form != DATA && rw_json_is_number(v->text));
    const double wide = is_number                         ? rw_number_to_double(v->text)
                        : rw_str_is(v->text, "Infinity")  ? INFINITY
                        : rw_str_is(v->text, "-Infinity") ? -INFINITY
                                                          : NAN;
    const float narrow = (float)wide;
    if (isnan(wide) && !rw_str_is(v->text, "NaN"))
        return rw_place_wrong(place, e->err, "a number was expected, not a string");
    if (is_number && e->form == DATA && (t->kind == RW_AVRO_FLOAT ? isinf(narrow) : isinf(wide)))
        return rw_place_wrong(place, e->err, "the number is too large for a %s",
                              rw_avro_kind_names[t->kind]);
    if (t->kind == RW_AVRO_FLOAT)
        rw_write(e->out, &narrow, sizeof(narrow));
    else
        rw_write(e->out, &wide, sizeof(wide));
    return RW_OK;
}

static int encode_decimal(struct encoder *e, const struct rw_avro_type *t, const struct rw_tree *v,
                          const struct rw_place *place)
{
    uint8_t bytes[RW_DECIMAL_BYTES_MAX];
    size_t n =
        rw_json_is_number(v->text) ? rw_decimal_read(v->text, t->digits, t->precision, bytes) : 0;
    if (n == 0 || (t->size && n > t->size))
        return rw_place_wrong(
            place, e->err,
            "a number was expected with at most %d digits before the point and %d after it",
            t->precision - t->digits, t->digits);
    if (t->size)
        n = t->size;
    else if (!e->is_raw)
        put_long(e, (int64_t)n);
    rw_write(e->out, bytes + sizeof(bytes) - n, n);
    return RW_OK;
}

static int read_uuid(struct rw_str text, struct rw_buf *bytes)
{
    for (int32_t i = 0; text.n == 36 && i < text.n; i += 2) {
        if ((i == 8 || i == 13 || i == 18 || i == 23) && text.p[i++] != '-')
            return RW_E_INVAL;
        const int64_t byte = rw_text_hex(text.p + i, text.p + text.n, 2);
        if (byte < 0)
            return RW_E_INVAL;
        rw_buf_add_u8(bytes, (uint8_t)byte);
    }
    return text.n == 36 ? RW_OK : RW_E_INVAL;
}

static int read_characters(struct rw_str text, struct rw_buf *bytes)
{
    for (int32_t i = 0; i < text.n; i++) {
        const uint8_t c = (uint8_t)text.p[i];
        if (c > 0xc3)
            return RW_E_INVAL;
        rw_buf_add_u8(bytes, c < 0x80 ? c : (uint8_t)(c << 6 | (text.p[++i] & 0x3f)));
    }
    return RW_OK;
}

static int encode_bytes(struct encoder *e, const struct rw_avro_type *t, const struct rw_tree *v,
                        const struct rw_place *place)
{
    const bool is_uuid = meaning_of(e, t) == RW_AVRO_UUID;
    struct rw_buf bytes = {0};
    if (meaning_of(e, t) == RW_AVRO_DECIMAL)
        return encode_decimal(e, t, v, place);
    int rc = e->form != DATA ? read_characters(v->text, &bytes)
             : is_uuid       ? read_uuid(v->text, &bytes)
                             : rw_base64_decode(RW_BASE64_RAW, v->text, &bytes);
    if (bytes.failed)
        rc = RW_E_NOMEM;
    else if (rc)
        rw_place_wrong(place, e->err, "%s was expected",
                       e->form != DATA ? "a default with characters up to U+00FF"
                       : is_uuid       ? "a UUID"
                                       : "base64");
    else if (t->kind == RW_AVRO_FIXED && bytes.n != t->size)
        rc = rw_place_wrong(place, e->err, "%u bytes were expected, not %zu", t->size, bytes.n);
    else if (t->kind == RW_AVRO_BYTES && !e->is_raw)
        put_long(e, (int64_t)bytes.n);
    if (!rc && bytes.n)
        rw_write(e->out, bytes.p, bytes.n);
    rw_buf_deinit(&bytes);
    return rc;
}

static int encode_symbol(struct encoder *e, const struct rw_avro_type *t, const struct rw_tree *v,
                         const struct rw_place *place)
{
    const struct rw_avro_member *symbol = rw_avro_member(t, v->text);
    if (!symbol)
        return rw_place_wrong(place, e->err, "the enum %.*s has no symbol %.*s", t->name.name.n,
                              t->name.name.p, v->text.n, v->text.p);
    put_long(e, symbol - t->members);
    return RW_OK;
}

/* ---- values that hold others ---- */

static int encode_value(struct encoder *e, const struct rw_avro_type *t, const struct rw_tree *v,
                        const struct rw_place *place);

static struct origin member_origin(struct origin of, struct rw_str name)
{
    const struct origin o = {rw_tree_find(of.bare, name), rw_tree_find(of.named, name)};
    return o.bare && o.named ? o : (struct origin){0};
}

/* Elements may have been added, removed or moved, so an equal one is looked for near *next.
 * Without one, this is taken for an edit of the element at *next. */
static struct origin element_origin(struct encoder *e, struct origin of, const struct rw_tree *v,
                                    uint32_t *next)
{
    enum { NEAR = 16 };
    const uint32_t n = rw_tree_is(of.bare, RW_JSON_ARRAY) && rw_tree_is(of.named, RW_JSON_ARRAY) &&
                               of.bare->n == of.named->n
                           ? of.bare->n
                           : 0;
    uint32_t at = *next;
    for (uint32_t k = 0; n > 0 && k <= 2 * NEAR; k++, e->steps_left--) {
        const uint32_t i = k % 2 ? *next + (k + 1) / 2 : *next - k / 2;
        if (i < n && rw_tree_compare(&of.bare->items[i], v) == 0) {
            at = i;
            break;
        }
    }
    if (at >= n)
        return (struct origin){0};
    *next = at + 1;
    return (struct origin){&of.bare->items[at], &of.named->items[at]};
}

static int encode_record(struct encoder *e, const struct rw_avro_type *t, const struct rw_tree *v,
                         const struct rw_place *record)
{
    const enum form form = e->form;
    const struct origin was = e->was;
    int rc = RW_OK;
    for (uint32_t i = 0; form == DATA && i < v->n; i++, e->steps_left--)
        if (!rw_avro_member(t, v->items[i].name))
            return rw_place_wrong(&(struct rw_place){record, v->items[i].name, 0}, e->err,
                                  "the record %.*s has no such field", t->name.name.n,
                                  t->name.name.p);
    for (uint32_t i = 0; !rc && i < t->n; i++) {
        const struct rw_avro_member *field = &t->members[i];
        const struct rw_place place = {record, field->name, 0};
        const struct rw_tree *given = rw_tree_find(v, field->name);
        if (!given && !field->fallback)
            return rw_place_wrong(&place, e->err, "the field is missing, and has no default");
        e->form = !given && form == DATA ? DEFAULT : form;
        e->was = given ? member_origin(was, field->name) : (struct origin){0};
        rc = encode_value(e, field->type, given ? given : field->fallback, &place);
        e->form = form;
    }
    return rc;
}

static int encode_items(struct encoder *e, const struct rw_avro_type *t, const struct rw_tree *v,
                        const struct rw_place *place)
{
    const struct origin was = e->was;
    uint32_t next = 0;
    int rc = RW_OK;
    if (v->n)
        put_long(e, v->n);
    for (uint32_t i = 0; !rc && i < v->n; i++) {
        if (t->kind == RW_AVRO_MAP)
            put_string(e, v->items[i].name);
        e->was = t->kind == RW_AVRO_MAP ? member_origin(was, v->items[i].name)
                                        : element_origin(e, was, &v->items[i], &next);
        rc = encode_value(e, t->members[0].type, &v->items[i],
                          &(struct rw_place){place, v->items[i].name, i});
    }
    put_long(e, 0);
    return rc;
}

static bool takes_kind(const struct encoder *e, const struct rw_avro_type *t,
                       enum rw_json_kind kind)
{
    static const enum rw_json_kind kinds[] = {
        [RW_AVRO_NULL] = RW_JSON_NULL,     [RW_AVRO_BOOLEAN] = RW_JSON_BOOL,
        [RW_AVRO_INT] = RW_JSON_NUMBER,    [RW_AVRO_LONG] = RW_JSON_NUMBER,
        [RW_AVRO_FLOAT] = RW_JSON_NUMBER,  [RW_AVRO_DOUBLE] = RW_JSON_NUMBER,
        [RW_AVRO_BYTES] = RW_JSON_STRING,  [RW_AVRO_STRING] = RW_JSON_STRING,
        [RW_AVRO_ARRAY] = RW_JSON_ARRAY,   [RW_AVRO_MAP] = RW_JSON_OBJECT,
        [RW_AVRO_RECORD] = RW_JSON_OBJECT, [RW_AVRO_ENUM] = RW_JSON_STRING,
        [RW_AVRO_FIXED] = RW_JSON_STRING};
    const bool takes_both = meaning_of(e, t) == RW_AVRO_TIME ||
                            meaning_of(e, t) == RW_AVRO_DECIMAL || t->kind == RW_AVRO_FLOAT ||
                            t->kind == RW_AVRO_DOUBLE;
    return kind == kinds[t->kind] ||
           (takes_both && (kind == RW_JSON_NUMBER || kind == RW_JSON_STRING));
}

static bool is_amount(const struct rw_avro_type *t)
{
    return t->meaning == RW_AVRO_DECIMAL ||
           (!t->meaning && t->kind >= RW_AVRO_INT && t->kind <= RW_AVRO_DOUBLE);
}

/* An amount means the same in each branch, and goes to the one that loses least. */
enum { RANKS = 3 };

static int rank_of(const struct encoder *e, const struct rw_avro_type *t)
{
    if (e->form != DATA)
        return 0;
    if (t->kind == RW_AVRO_FLOAT)
        return 2;
    return t->meaning == RW_AVRO_DECIMAL || t->kind == RW_AVRO_DOUBLE;
}

static int encode_branch(struct encoder *e, const struct rw_avro_type *t, uint32_t i,
                         const struct rw_tree *v, const struct rw_place *place)
{
    const size_t before = e->out->n;
    put_long(e, i);
    const int rc = encode_value(e, t->members[i].type, v, place);
    if (rc)
        e->out->n = before;
    return rc;
}

/* Avro's own JSON names every branch but null: {"string": "a"}. t->n: it names none. */
static uint32_t named_branch(const struct encoder *e, const struct rw_avro_type *t,
                             const struct rw_tree *v)
{
    const bool may_name = e->form == DATA && v->kind == RW_JSON_OBJECT && v->n == 1;
    for (uint32_t i = 0; may_name && i < t->n; i++)
        if (t->members[i].type->kind != RW_AVRO_NULL &&
            rw_avro_name_eq(rw_avro_name_of(t->members[i].type),
                            rw_avro_name_in(RW_STR_LIT(""), v->items->name)))
            return i;
    return t->n;
}

/* The value has gone to `taken`. RW_OK: branch i does not take it too. */
static int check_rival(struct encoder *e, const struct rw_avro_type *t, uint32_t taken, uint32_t i,
                       const struct rw_tree *v, const struct rw_place *place)
{
    const struct rw_avro_name a = rw_avro_name_of(t->members[taken].type);
    const struct rw_avro_name b = rw_avro_name_of(t->members[i].type);
    const size_t before = e->out->n;
    const int rc = encode_value(e, t->members[i].type, v, place);
    e->out->n = before;
    if (rc)
        return rc == RW_E_INVAL ? RW_OK : rc;
    rw_place_wrong(place, e->err,
                   "several branches of the union take this value; write {\"%.*s%s%.*s\": ...} or "
                   "{\"%.*s%s%.*s\": ...}",
                   RW_AVRO_NAME(a), RW_AVRO_NAME(b));
    return E_FINAL;
}

/* A default goes to the first branch that takes it, and data to the only one. */
static int encode_bare(struct encoder *e, const struct rw_avro_type *t, const struct rw_tree *v,
                       const struct rw_place *place, uint32_t *ret_taken)
{
    unsigned n_tried = 0;
    uint32_t taken = t->n;
    int rc = RW_E_INVAL;
    for (int rank = 0; rank < RANKS; rank++)
        for (uint32_t i = 0; (rc == RW_OK || rc == RW_E_INVAL) && i < t->n; i++) {
            const struct rw_avro_type *branch = t->members[i].type;
            if (!takes_kind(e, branch, v->kind) || rank_of(e, branch) != rank)
                continue;
            n_tried++;
            if (rc)
                rc = encode_branch(e, t, taken = i, v, place);
            else if (e->form == DATA && !(is_amount(branch) && is_amount(t->members[taken].type)))
                rc = check_rival(e, t, taken, i, v, place);
        }
    *ret_taken = taken;
    if (rc != RW_E_INVAL || n_tried == 1)
        return rc;
    return rw_place_wrong(place, e->err, "no branch of the union takes this value, which is %s",
                          rw_tree_kind_text(v));
}

/* Whether a changed number has more digits than the branch is sure to keep. */
static bool may_be_rounded(const struct rw_avro_type *branch, const struct rw_tree *v,
                           const struct rw_tree *old)
{
    const int32_t digits = branch->kind == RW_AVRO_FLOAT ? FLT_DIG : DBL_DIG;
    return (branch->kind == RW_AVRO_FLOAT || branch->kind == RW_AVRO_DOUBLE) &&
           v->text.n > digits && rw_tree_compare(v, old) != 0;
}

/* RW_E_INVAL: the value had no branch before the edit, or that branch does not take it now. */
static int encode_in_old_branch(struct encoder *e, const struct rw_avro_type *t,
                                const struct rw_tree *v, const struct rw_place *place)
{
    const struct origin was = e->was;
    const uint32_t old = was.named ? named_branch(e, t, was.named) : t->n;
    int rc = RW_E_INVAL;
    if (was.named && old < t->n && !may_be_rounded(t->members[old].type, v, was.bare)) {
        e->was.named = was.named->items;
        rc = encode_branch(e, t, old, v, place);
    }
    e->was = (struct origin){0};
    return rc;
}

static int encode_union(struct encoder *e, const struct rw_avro_type *t, const struct rw_tree *v,
                        const struct rw_place *place)
{
    const uint32_t named = named_branch(e, t, v);
    uint32_t taken;
    e->steps_left -= t->n / 8;
    if (named < t->n && e->names_branches)
        return encode_branch(e, t, named, v->items, place);
    int rc = encode_in_old_branch(e, t, v, place);
    if (rc != RW_E_INVAL)
        return rc;
    rc = encode_bare(e, t, v, place, &taken);
    if (named == t->n || (rc && rc != RW_E_INVAL))
        return rc;
    return rc ? encode_branch(e, t, named, v->items, place)
              : check_rival(e, t, taken, named, v->items, place);
}

static int encode_by_kind(struct encoder *e, const struct rw_avro_type *t, const struct rw_tree *v,
                          const struct rw_place *place)
{
    switch (t->kind) {
    case RW_AVRO_NULL:
        break;
    case RW_AVRO_BOOLEAN:
        rw_buf_add_u8(e->out, rw_tree_is_true(v));
        break;
    case RW_AVRO_INT:
    case RW_AVRO_LONG:
        return encode_integer(e, t, v, place);
    case RW_AVRO_FLOAT:
    case RW_AVRO_DOUBLE:
        return encode_real(e, t, v, place);
    case RW_AVRO_STRING:
        put_string(e, v->text);
        break;
    case RW_AVRO_BYTES:
    case RW_AVRO_FIXED:
        return e->form == DEFAULT_TO_CHECK ? RW_OK : encode_bytes(e, t, v, place);
    case RW_AVRO_ENUM:
        return e->form == DEFAULT_TO_CHECK ? RW_OK : encode_symbol(e, t, v, place);
    case RW_AVRO_ARRAY:
    case RW_AVRO_MAP:
        return encode_items(e, t, v, place);
    case RW_AVRO_UNION:
        return encode_union(e, t, v, place);
    case RW_AVRO_RECORD:
        return encode_record(e, t, v, place);
    }
    return RW_OK;
}

static int encode_value(struct encoder *e, const struct rw_avro_type *t, const struct rw_tree *v,
                        const struct rw_place *place)
{
    const bool is_level =
        t->kind == RW_AVRO_RECORD || t->kind == RW_AVRO_ARRAY || t->kind == RW_AVRO_MAP;
    e->steps_left -= 1 + v->text.n / 64;
    if (e->steps_left < 0 || e->depth + is_level > RW_SCHEMA_DEPTH_MAX || e->out->n > e->out_max) {
        rw_place_wrong(place, e->err,
                       "with its unions and defaults, the value is too large or too complex");
        return E_FINAL;
    }
    if (t->kind != RW_AVRO_UNION && !takes_kind(e, t, v->kind))
        return rw_place_wrong(place, e->err, "%s is not a value of the type %s",
                              rw_tree_kind_text(v), rw_avro_kind_names[t->kind]);
    e->depth += is_level;
    const int rc = encode_by_kind(e, t, v, place);
    e->was = (struct origin){0}; /* it was this value's alone */
    e->depth -= is_level;
    return rc;
}

static int encode_whole(struct encoder *e, const struct rw_avro_type *t, const struct rw_tree *v,
                        const struct rw_place *place)
{
    e->out_max = e->out->n + RW_SCHEMA_DECODED_MAX;
    const int rc = encode_value(e, t, v, place);
    return rc == E_FINAL ? RW_E_INVAL : rc;
}

int rw_avro_check_default(const struct rw_avro_member *field, int64_t *steps,
                          struct rw_err *ret_err)
{
    struct rw_buf unused = {0};
    struct encoder e = {
        .out = &unused, .form = DEFAULT_TO_CHECK, .steps_left = *steps, .err = ret_err};
    const int rc =
        encode_whole(&e, field->type, field->fallback, &(struct rw_place){NULL, field->name, 0});
    *steps = e.steps_left;
    rw_buf_deinit(&unused);
    return rc;
}

static int encode_json(const struct rw_avro *avro, struct rw_str json, bool names_branches,
                       struct origin was, struct rw_buf *out, struct rw_err *ret_err)
{
    struct encoder e = {.out = out,
                        .is_raw = rw_avro_is_raw(avro),
                        .names_branches = names_branches,
                        .steps_left = 1000000 + INT64_C(64) * json.n,
                        .was = was,
                        .err = ret_err};
    struct rw_arena arena = {0};
    const struct rw_tree *v;
    int rc = rw_tree_parse(&arena, json, RW_TREE_STRICT, &v, ret_err);
    if (!rc)
        rc = encode_whole(&e, avro->top, v, NULL);
    rw_arena_deinit(&arena);
    return rc;
}

int rw_avro_encode(const struct rw_avro *avro, struct rw_str json, bool names_branches,
                   struct rw_buf *out, struct rw_err *ret_err)
{
    return encode_json(avro, json, names_branches, (struct origin){0}, out, ret_err);
}

int rw_avro_encode_edit(const struct rw_avro *avro, struct rw_str json, const struct rw_tree *bare,
                        const struct rw_tree *named, struct rw_buf *out, struct rw_err *ret_err)
{
    return encode_json(avro, json, false, (struct origin){bare, named}, out, ret_err);
}

int rw_avro_from_json(const void *parsed, struct rw_str message, struct rw_str json,
                      struct rw_buf *out, struct rw_err *ret_err)
{
    if (message.n >= 0)
        return rw_err_set(ret_err, RW_E_INVAL,
                          "only Protobuf has messages, and the schema is Avro");
    return rw_avro_encode(parsed, json, false, out, ret_err);
}
