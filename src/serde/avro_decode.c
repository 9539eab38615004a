/* "Binary Encoding" to JSON. Search runs this for every record, so it allocates only its output. */
#include "serde/avro.h"

#include "base/json.h"
#include "base/varint.h"
#include "serde/avro.h"
#include "serde/decimal.h"
#include "serde/comparison.h"

/* Items such as null take no byte, so that a few bytes could stand for millions. */
enum { EMPTY_ITEMS_MAX = 65536 };

struct decoder {
    const uint8_t *at, *end;
    struct rw_buf *out;
    size_t out_max;
    uint64_t items_left;
    unsigned depth;
    bool names_branches, has_choice;
    const struct rw_place *place;
    struct rw_err *err;
};

static __attribute__((cold)) bool refuse_data(const struct decoder *d, const char *what)
{
    rw_place_wrong(d->place, d->err, "%s", what);
    return false;
}

static inline bool take_long(struct decoder *d, int64_t *ret_v)
{
    if (d->at < d->end && *d->at < 0x80) {
        *ret_v = rw_unzigzag64(*d->at++);
        return true;
    }
    const size_t left = (size_t)(d->end - d->at), n = rw_varint64_get(d->at, left, ret_v);
    d->at += n;
    return n || refuse_data(d, left < RW_VARINT64_MAX ? "the data ends too early"
                                                      : "a number has more than 64 bits");
}

static inline bool take_fixed(struct decoder *d, uint64_t n, struct rw_slice *ret_bytes)
{
    if (n > (size_t)(d->end - d->at))
        return refuse_data(d, (int64_t)n < 0 ? "a length is negative" : "the data ends too early");
    *ret_bytes = rw_slice(d->at, n);
    d->at += n;
    return true;
}

static inline const struct rw_avro_member *take_choice(struct decoder *d,
                                                       const struct rw_avro_type *t)
{
    int64_t i = 0;
    if (!take_long(d, &i))
        return NULL;
    if ((uint64_t)i < t->n)
        return &t->members[i];
    refuse_data(d, t->kind == RW_AVRO_ENUM ? "the enum has no symbol of that number"
                                           : "the union has no branch of that number");
    return NULL;
}

/* A copy of fixed size needs no call. */
static inline void write_label(struct rw_buf *out, struct rw_str label)
{
    uint8_t *to = label.n <= RW_AVRO_LABEL_MIN ? rw_write_room(out, RW_AVRO_LABEL_MIN) : NULL;
    if (to) {
        memcpy(to, label.p, RW_AVRO_LABEL_MIN);
        out->n += (size_t)label.n;
    } else {
        rw_buf_add(out, label.p, (size_t)label.n);
    }
}

static bool write_as_time(struct rw_buf *out, const struct rw_avro_type *t, int64_t v)
{
    if (t->shape == RW_TIME_DATE)
        return rw_write_time(out, t->shape, v * 86400, 0, 0);
    const int64_t units = rw_avro_units_per_second(t), rest = v % units;
    return rw_write_time(out, t->shape, v / units - (rest < 0),
                         (uint32_t)(rest < 0 ? rest + units : rest), t->digits);
}

/* A time that RFC 3339 cannot spell stays a number. */
static inline bool decode_integer(struct decoder *d, const struct rw_avro_type *t)
{
    int64_t v = 0;
    if (!take_long(d, &v))
        return false;
    if (t->kind == RW_AVRO_INT && v != (int32_t)v)
        return refuse_data(d, "an int has more than 32 bits");
    if (t->meaning != RW_AVRO_TIME || !write_as_time(d->out, t, v))
        rw_write_int(d->out, v);
    return true;
}

static bool decode_real(struct decoder *d, const struct rw_avro_type *t)
{
    struct rw_slice bytes = {0};
    float narrow;
    double wide;
    if (!take_fixed(d, t->kind == RW_AVRO_FLOAT ? sizeof(narrow) : sizeof(wide), &bytes))
        return false;
    if (t->kind == RW_AVRO_FLOAT) {
        memcpy(&narrow, bytes.p, sizeof(narrow));
        rw_write_float(d->out, narrow);
    } else {
        memcpy(&wide, bytes.p, sizeof(wide));
        rw_write_double(d->out, wide);
    }
    return true;
}

static inline bool decode_boolean(struct decoder *d)
{
    struct rw_slice byte = {0};
    if (!take_fixed(d, 1, &byte))
        return false;
    if (*byte.p)
        rw_write(d->out, "true", 4);
    else
        rw_write(d->out, "false", 5);
    return *byte.p <= 1 || refuse_data(d, "a boolean is neither 0 nor 1");
}

static inline bool decode_string(struct decoder *d)
{
    struct rw_slice text = {0};
    int64_t n = 0;
    return take_long(d, &n) && take_fixed(d, (uint64_t)n, &text) &&
           (rw_write_if_short_and_plain(d->out, text, d->end) ||
            rw_json_add_string(d->out, text.p, text.n) || refuse_data(d, "a string is not UTF-8"));
}

static void write_uuid(struct rw_buf *out, const uint8_t *bytes)
{
    rw_write_char(out, '"');
    for (int i = 0; i < 16; i++) {
        if (i == 4 || i == 6 || i == 8 || i == 10)
            rw_write_char(out, '-');
        rw_write_char(out, "0123456789abcdef"[bytes[i] >> 4]);
        rw_write_char(out, "0123456789abcdef"[bytes[i] & 15]);
    }
    rw_write_char(out, '"');
}

static bool decode_bytes(struct decoder *d, const struct rw_avro_type *t, int64_t n)
{
    struct rw_slice bytes = {0};
    if (!take_fixed(d, (uint64_t)n, &bytes))
        return false;
    if (t->meaning == RW_AVRO_DECIMAL)
        return rw_decimal_write(bytes, t->digits, d->out) ||
               refuse_data(d, "a decimal has more than 1,000 digits");
    if (t->meaning == RW_AVRO_UUID)
        write_uuid(d->out, bytes.p);
    else
        rw_write_base64(d->out, bytes);
    return true;
}

static bool decode_nested(struct decoder *d, const struct rw_avro_type *t);
static bool decode_named(struct decoder *d, const struct rw_avro_type *t,
                         const struct rw_avro_type *branch);

static inline __attribute__((always_inline)) bool decode_value(struct decoder *d,
                                                               const struct rw_avro_type *t)
{
    const struct rw_avro_member *choice;
    int64_t n = 0;
    if (t->kind == RW_AVRO_UNION) {
        if (!(choice = take_choice(d, t)))
            return false;
        if (d->names_branches && choice->type->kind != RW_AVRO_NULL)
            return decode_named(d, t, choice->type);
        t = choice->type;
    }
    switch (t->kind) {
    case RW_AVRO_NULL:
        rw_write(d->out, "null", 4);
        return true;
    case RW_AVRO_BOOLEAN:
        return decode_boolean(d);
    case RW_AVRO_INT:
    case RW_AVRO_LONG:
        return decode_integer(d, t);
    case RW_AVRO_FLOAT:
    case RW_AVRO_DOUBLE:
        return decode_real(d, t);
    case RW_AVRO_STRING:
        return decode_string(d);
    case RW_AVRO_BYTES:
        return take_long(d, &n) && decode_bytes(d, t, n);
    case RW_AVRO_FIXED:
        return decode_bytes(d, t, t->size);
    case RW_AVRO_ENUM:
        if ((choice = take_choice(d, t)))
            write_label(d->out, choice->label);
        return choice != NULL;
    case RW_AVRO_ARRAY:
    case RW_AVRO_MAP:
    case RW_AVRO_RECORD:
    case RW_AVRO_UNION:
        break;
    }
    return decode_nested(d, t);
}

static __attribute__((cold)) bool decode_named(struct decoder *d, const struct rw_avro_type *t,
                                               const struct rw_avro_type *branch)
{
    const struct rw_avro_name name = rw_avro_name_of(branch);
    d->has_choice |= t->n > 2 || (t->n == 2 && t->members[0].type->kind != RW_AVRO_NULL &&
                                  t->members[1].type->kind != RW_AVRO_NULL);
    rw_write(d->out, "{\"", 2);
    if (name.space.n) {
        rw_json_escape(d->out, name.space.p, (size_t)name.space.n);
        rw_write_char(d->out, '.');
    }
    rw_json_escape(d->out, name.name.p, (size_t)name.name.n);
    rw_write(d->out, "\":", 2);
    const bool is_good = decode_value(d, branch);
    rw_write_char(d->out, '}');
    return is_good;
}

static inline bool has_room(const struct decoder *d)
{
    return !d->out->failed &&
           (d->out->n <= d->out_max || refuse_data(d, "the record has more than 16 MiB as JSON"));
}

static bool decode_fields(struct decoder *d, const struct rw_avro_type *t, struct rw_place *place)
{
    for (const struct rw_avro_member *f = t->members, *end = f + t->n; f < end; f++) {
        place->name = f->name;
        write_label(d->out, f->label);
        if (!decode_value(d, f->type))
            return false;
    }
    return true;
}

/* A negative count is followed by the block's size. */
static bool take_count(struct decoder *d, uint64_t *ret_count)
{
    int64_t count = 0, size;
    if (!take_long(d, &count) || (count < 0 && !take_long(d, &size)))
        return false;
    *ret_count = count < 0 ? 0 - (uint64_t)count : (uint64_t)count;
    if (*ret_count > d->items_left)
        return refuse_data(d, "a block claims more items than the record can hold");
    d->items_left -= *ret_count;
    return true;
}

static bool decode_items(struct decoder *d, const struct rw_avro_type *t, struct rw_place *place)
{
    for (uint64_t left = 0;; left--, place->index++) {
        if (left == 0 && !take_count(d, &left))
            return false;
        if (left == 0)
            return true;
        rw_write_char(d->out, ',');
        if (t->kind == RW_AVRO_MAP) {
            if (!decode_string(d))
                return false;
            rw_write_char(d->out, ':');
        }
        if (!decode_value(d, t->members[0].type) || !has_room(d))
            return false;
    }
}

/* Every member is written behind a comma, and the first comma then becomes the bracket. */
static bool decode_nested(struct decoder *d, const struct rw_avro_type *t)
{
    struct rw_place place = {d->place, RW_STR_NULL, 0};
    const size_t from = d->out->n;
    if (d->depth == RW_SCHEMA_DEPTH_MAX)
        return refuse_data(d, "the data is nested more than 256 levels deep");
    d->depth++;
    d->place = &place;
    const bool is_good =
        t->kind == RW_AVRO_RECORD ? decode_fields(d, t, &place) : decode_items(d, t, &place);
    d->place = place.parent;
    d->depth--;
    if (d->out->n == from)
        rw_write_char(d->out, ',');
    if (!is_good || !has_room(d))
        return false;
    d->out->p[from] = t->kind == RW_AVRO_ARRAY ? '[' : '{';
    rw_write_char(d->out, t->kind == RW_AVRO_ARRAY ? ']' : '}');
    return true;
}

static inline struct decoder begin_decoding(struct rw_slice data, struct rw_buf *out,
                                            struct rw_err *err)
{
    const uint8_t *start = data.p ? data.p : (const uint8_t *)"";
    return (struct decoder){.at = start,
                            .end = start + data.n,
                            .out = out,
                            .out_max = out->n + RW_SCHEMA_DECODED_MAX,
                            .items_left = data.n + EMPTY_ITEMS_MAX,
                            .err = err};
}

static int decode_whole(struct decoder *d, const struct rw_avro *avro)
{
    if (!(rw_avro_is_raw(avro) ? decode_bytes(d, avro->top, d->end - d->at)
                               : decode_value(d, avro->top)))
        return RW_E_INVAL;
    if (d->at < d->end)
        return rw_err_set(d->err, RW_E_INVAL, "%td bytes follow the end of the data",
                          d->end - d->at);
    return RW_OK;
}

int rw_avro_to_json(const void *parsed, struct rw_slice data, struct rw_buf *out,
                    struct rw_err *ret_err)
{
    struct decoder d = begin_decoding(data, out, ret_err);
    return decode_whole(&d, parsed);
}

int rw_avro_decode_named(const struct rw_avro *avro, struct rw_slice data, struct rw_buf *out,
                         bool *ret_has_choice)
{
    struct decoder d = begin_decoding(data, out, NULL);
    d.names_branches = true;
    const int rc = decode_whole(&d, avro);
    *ret_has_choice = d.has_choice;
    return rc;
}
