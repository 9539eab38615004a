/*
 * A Protobuf record as JSON. On the wire, fields come in any order and any number of times, so a
 * message is read twice: first to note where each field lies, then in the order of the schema.
 * Fields that the schema lacks are skipped, as by Protobuf's own libraries.
 */
#include <stdlib.h>

#include "base/little_endian.h"
#include "base/mem.h"
#include "base/text.h"
#include "base/utf8.h"
#include "serde/decimal.h"
#include "serde/protobuf.h"
#include "serde/schema.h"
#include "serde/write.h"

/* Absent fields cost time but make no output. */
enum { FIELDS_VISITED_MAX = 64 << 20 };

/* A message's notes are one for each field, then one for each oneof, then its runs. 0 is no note.
 */
union note {
    struct {
        uint32_t first, last;
    } runs;
    uint32_t chosen; /* the note of the oneof's field that came last */
    struct {
        uint32_t from, to, next;
    } run; /* bytes of the message that hold only one field */
};

struct decoder {
    struct rw_buf *out;
    struct rw_err *err;
    const struct rw_proto_file *searched; /* NULL: an Any stays packed */
    size_t out_max, fields_visited;
    unsigned depth;
    uint32_t n_notes, notes_max;
    union note *notes; /* a stack, which leaves `room` only for huge or scattered messages */
    union note room[512];
};

/* The occurrences of one field. */
struct cursor {
    const uint8_t *message;
    uint32_t next_run;
    struct rw_slice rest;
};

static const struct rw_pb_field zero = {.bytes = {(const uint8_t *)"\0\0\0\0\0\0\0", 0}};

static int write_message(struct decoder *d, const struct rw_proto_type *type, struct rw_slice data);

static int wrong_message(const struct decoder *d, const struct rw_proto_type *type, const char *why)
{
    return rw_err_set(d->err, RW_E_INVAL, "%.*s %s", type->name.n, type->name.p, why);
}

static int wrong_field(const struct decoder *d, const struct rw_proto_field *f, const char *why)
{
    return rw_err_set(d->err, RW_E_INVAL, "field %u (%.*s) %s", f->number, f->name.n, f->name.p,
                      why);
}

static int check_size(const struct decoder *d)
{
    if (d->out->n > d->out_max)
        return rw_err_set(d->err, RW_E_INVAL, "the record has more than 16 MiB as JSON");
    return d->out->failed ? RW_E_NOMEM : RW_OK;
}

static int refuse_depth(const struct decoder *d)
{
    return rw_err_set(d->err, RW_E_INVAL, "messages are nested more than %d levels deep",
                      RW_PROTO_DEPTH_MAX);
}

/* ---- the wire ---- */

/* As a field whose bytes are what lies between its two tags. */
static bool take_group(struct rw_slice *rest, struct rw_pb_field *ret)
{
    struct rw_slice s = *rest;
    struct rw_pb_field inner;
    uint64_t start, tag;
    if (!rw_pb_take_varint(&s, &start) || start < 8 || (start & 7) != RW_PROTO_GROUP_START)
        return false;
    const uint8_t *from = s.p, *to = from;
    for (size_t open = 1; open;) {
        if (rw_pb_next(&s, &inner))
            continue;
        to = s.p;
        if (!rw_pb_take_varint(&s, &tag))
            return false;
        if ((tag & 7) == RW_PROTO_GROUP_START)
            open++;
        else if ((tag & 7) != RW_PROTO_GROUP_END || (--open == 0 && tag != start + 1))
            return false;
    }
    *ret = (struct rw_pb_field){start >> 3, RW_PROTO_GROUP_START, 0,
                                rw_slice(from, (size_t)(to - from))};
    *rest = s;
    return true;
}

static inline bool take_field(struct rw_slice *rest, struct rw_pb_field *ret)
{
    return rw_pb_next(rest, ret) || take_group(rest, ret);
}

/* The next field that the type knows, or NULL at the end. */
static inline int take_known(const struct decoder *d, const struct rw_proto_type *type,
                             struct rw_slice *rest, const struct rw_proto_field **ret_field,
                             struct rw_pb_field *ret_value)
{
    if (!take_field(rest, ret_value))
        return wrong_message(d, type, "is cut short or malformed");
    const struct rw_proto_field *f = *ret_field = rw_proto_find_field(type, ret_value->number);
    if (f && ret_value->type != rw_proto_kinds[f->kind].wire_type &&
        !(ret_value->type == RW_PB_BYTES && f->repeated && rw_proto_is_numeric(f)))
        return wrong_field(d, f, "is written as another type");
    return RW_OK;
}

/* For the types with up to three single fields. */
static int take_parts(const struct decoder *d, const struct rw_proto_type *type,
                      struct rw_slice data, struct rw_pb_field ret_parts[3])
{
    ret_parts[0] = ret_parts[1] = ret_parts[2] = zero;
    while (data.n) {
        const struct rw_proto_field *f = NULL;
        struct rw_pb_field value;
        const int rc = take_known(d, type, &data, &f, &value);
        if (rc)
            return rc;
        if (f)
            ret_parts[f - type->fields] = value;
    }
    return RW_OK;
}

static bool could_be(const struct rw_proto_type *type, struct rw_slice data)
{
    for (struct rw_pb_field f; rw_pb_next(&data, &f);) {
        const struct rw_proto_field *field = rw_proto_find_field(type, f.number);
        if (!field || (f.type != rw_proto_kinds[field->kind].wire_type &&
                       !(f.type == RW_PB_BYTES && field->repeated)))
            return false;
    }
    return true;
}

/* ---- the first reading ---- */

static bool reserve_notes(struct decoder *d, size_t n)
{
    if (n <= d->notes_max - d->n_notes)
        return true;
    const size_t max = 2 * (d->n_notes + n);
    union note *notes = rw_alloc_array(max, sizeof(*notes));
    if (!notes)
        return false;
    memcpy(notes, d->notes, d->n_notes * sizeof(*notes));
    if (d->notes != d->room)
        rw_free(d->notes);
    d->notes = notes;
    d->notes_max = (uint32_t)max;
    return true;
}

/* Of a single scalar the last occurrence counts; all others add up. */
static inline bool note_run(struct decoder *d, const struct rw_proto_field *f, uint32_t field,
                            uint32_t from, uint32_t to)
{
    const uint32_t last = d->notes[field].runs.first ? d->notes[field].runs.last : 0;
    const bool adds_up = f->repeated || rw_proto_is_message(f);
    if (last && (!adds_up || d->notes[last].run.to == from)) {
        if (!adds_up)
            d->notes[last].run.from = from;
        d->notes[last].run.to = to;
        return true;
    }
    if (!reserve_notes(d, 1))
        return false;
    const uint32_t run = d->n_notes++;
    d->notes[run] = (union note){.run = {from, to, 0}};
    if (last)
        d->notes[last].run.next = run;
    else
        d->notes[field].runs.first = run;
    d->notes[field].runs.last = run;
    return true;
}

static int note_fields(struct decoder *d, const struct rw_proto_type *type, struct rw_slice data)
{
    const uint32_t fields = d->n_notes, n = (uint32_t)(type->n_fields + type->oneofs.n);
    if ((d->fields_visited += n) > FIELDS_VISITED_MAX)
        return rw_err_set(d->err, RW_E_INVAL, "the record's messages have more than %d fields",
                          FIELDS_VISITED_MAX);
    if (!reserve_notes(d, n))
        return RW_E_NOMEM;
    memset(d->notes + fields, 0, n * sizeof(*d->notes));
    d->n_notes += n;
    for (struct rw_slice rest = data; rest.n;) {
        const uint32_t from = (uint32_t)(data.n - rest.n);
        const struct rw_proto_field *f = NULL;
        struct rw_pb_field value;
        const int rc = take_known(d, type, &rest, &f, &value);
        if (rc)
            return rc;
        if (!f)
            continue;
        const uint32_t field = fields + (uint32_t)(f - type->fields);
        if (f->oneof >= 0) {
            uint32_t *chosen = &d->notes[fields + type->n_fields + (size_t)f->oneof].chosen;
            if (*chosen && *chosen != field)
                d->notes[*chosen].runs.first = 0;
            *chosen = field;
        }
        if (!note_run(d, f, field, from, (uint32_t)(data.n - rest.n)))
            return RW_E_NOMEM;
    }
    return RW_OK;
}

static inline uint32_t first_run_of(const struct decoder *d, size_t field)
{
    /* NOLINTNEXTLINE(clang-analyzer-core.uninitialized.UndefReturn): note_fields() cleared it */
    return d->notes[field].runs.first;
}

static inline bool next_occurrence(const struct decoder *d, struct cursor *c,
                                   struct rw_pb_field *ret_value)
{
    if (!c->rest.n) {
        if (!c->next_run)
            return false;
        const union note *n = &d->notes[c->next_run];
        c->rest = rw_slice(c->message + n->run.from, n->run.to - n->run.from);
        c->next_run = n->run.next;
    }
    return take_field(&c->rest, ret_value);
}

/* ---- values ---- */

static int compare_value(const void *key, const void *entry)
{
    const int32_t a = *(const int32_t *)key, b = ((const struct rw_proto_name *)entry)->number;
    return (a > b) - (a < b);
}

/* Names need no escapes. */
static inline void write_name(struct rw_buf *out, struct rw_str name, bool with_colon)
{
    uint8_t *to = rw_write_room(out, (size_t)name.n + 3);
    if (!to)
        return;
    to[0] = to[name.n + 1] = '"';
    memcpy(to + 1, name.p, (size_t)name.n);
    to[name.n + 2] = ':';
    out->n += (size_t)name.n + 2 + with_colon;
}

static void write_enum(struct rw_buf *out, const struct rw_proto_type *type, int32_t number)
{
    const struct rw_proto_name *v = type->values.at;
    if ((size_t)number < type->values.n && v[number].number == number)
        v += number;
    else
        v = bsearch(&number, v, type->values.n, sizeof(*v), compare_value);
    if (type->shape == RW_PROTO_AS_NULL)
        rw_write(out, "null", 4);
    else if (v)
        write_name(out, v->name, false);
    else
        rw_write_int(out, number);
}

static int write_value(struct decoder *d, const struct rw_proto_field *f,
                       const struct rw_pb_field *v)
{
    struct rw_buf *out = d->out;
    double d64;
    float f32;
    switch ((enum rw_proto_kind)f->kind) {
    case RW_PROTO_MESSAGE:
    case RW_PROTO_GROUP:
        return write_message(d, f->of, v->bytes);
    case RW_PROTO_STRING:
        return rw_json_add_string(out, v->bytes.p, v->bytes.n) ? RW_OK
                                                               : wrong_field(d, f, "is not UTF-8");
    case RW_PROTO_BYTES:
        rw_write_base64(out, v->bytes);
        break;
    case RW_PROTO_ENUM:
        write_enum(out, f->of, (int32_t)v->value);
        break;
    case RW_PROTO_BOOL:
        rw_write(out, v->value ? "true" : "false", v->value ? 4 : 5);
        break;
    case RW_PROTO_INT32:
        rw_write_int(out, (int32_t)v->value);
        break;
    case RW_PROTO_INT64:
        rw_write_int(out, (int64_t)v->value);
        break;
    case RW_PROTO_UINT32:
        rw_write_uint(out, (uint32_t)v->value);
        break;
    case RW_PROTO_UINT64:
        rw_write_uint(out, v->value);
        break;
    case RW_PROTO_SINT32:
        rw_write_int(out, rw_unzigzag32((uint32_t)v->value));
        break;
    case RW_PROTO_SINT64:
        rw_write_int(out, rw_unzigzag64(v->value));
        break;
    case RW_PROTO_FIXED32:
        rw_write_uint(out, rw_load_le32(v->bytes.p));
        break;
    case RW_PROTO_FIXED64:
        rw_write_uint(out, rw_load_le64(v->bytes.p));
        break;
    case RW_PROTO_SFIXED32:
        rw_write_int(out, (int32_t)rw_load_le32(v->bytes.p));
        break;
    case RW_PROTO_SFIXED64:
        rw_write_int(out, (int64_t)rw_load_le64(v->bytes.p));
        break;
    case RW_PROTO_FLOAT:
        memcpy(&f32, v->bytes.p, sizeof(f32));
        rw_write_float(out, f32);
        break;
    case RW_PROTO_DOUBLE:
        memcpy(&d64, v->bytes.p, sizeof(d64));
        rw_write_double(out, d64);
        break;
    }
    return RW_OK;
}

/* ---- fields. Each element and member gets a comma, and the last one's gives way to the end. ----
 */

static inline void write_end(struct rw_buf *out, char bracket)
{
    if (!out->failed && out->p[out->n - 1] == ',')
        out->n--;
    rw_write_char(out, bracket);
}

static int write_packed(struct decoder *d, const struct rw_proto_field *f, struct rw_slice rest)
{
    const unsigned type = rw_proto_kinds[f->kind].wire_type;
    const size_t size = type == RW_PB_FIXED64 ? 8 : type == RW_PB_FIXED32 ? 4 : 0;
    int rc = RW_OK;
    while (rest.n && !rc) {
        struct rw_pb_field v = {.bytes = rest};
        if (size ? rest.n < size : !rw_pb_take_varint(&rest, &v.value))
            return wrong_field(d, f, "is cut short");
        rest = rw_slice(rest.p + size, rest.n - size);
        rc = write_value(d, f, &v);
        rw_write_char(d->out, ',');
        rc = rc ? rc : check_size(d);
    }
    return rc;
}

static int write_entry(struct decoder *d, const struct rw_proto_type *entry, struct rw_slice data)
{
    struct rw_pb_field parts[3];
    const size_t quotes = entry->fields[0].kind != RW_PROTO_STRING;
    int rc = take_parts(d, entry, data, parts);
    if (rc)
        return rc;
    rw_write(d->out, "\"", quotes);
    rc = write_value(d, &entry->fields[0], &parts[0]);
    rw_write(d->out, "\"", quotes);
    rw_write_char(d->out, ':');
    return rc ? rc : write_value(d, &entry->fields[1], &parts[1]);
}

static int write_repeated(struct decoder *d, const struct rw_proto_field *f, struct cursor *c)
{
    const bool is_map = rw_proto_is_map(f);
    struct rw_pb_field v;
    int rc = RW_OK;
    rw_write_char(d->out, is_map ? '{' : '[');
    while (!rc && next_occurrence(d, c, &v)) {
        if (v.type == RW_PB_BYTES && rw_proto_is_numeric(f)) {
            rc = write_packed(d, f, v.bytes);
            continue;
        }
        rc = is_map ? write_entry(d, f->of, v.bytes) : write_value(d, f, &v);
        rw_write_char(d->out, ',');
        rc = rc ? rc : check_size(d);
    }
    write_end(d->out, is_map ? '}' : ']');
    return rc;
}

/* A single message that comes in pieces means what the pieces mean when they are joined. */
static int write_merged(struct decoder *d, const struct rw_proto_field *f, struct rw_pb_field v,
                        struct cursor *c)
{
    struct rw_buf whole = {0};
    int rc = RW_OK;
    do
        rw_buf_add(&whole, v.bytes.p, v.bytes.n);
    while (next_occurrence(d, c, &v));
    /* Else each level could hold a copy of the whole record. */
    d->fields_visited += whole.n;
    rc = whole.failed ? RW_E_NOMEM : write_message(d, f->of, rw_slice(whole.p, whole.n));
    rw_buf_deinit(&whole);
    return rc;
}

static inline int write_field(struct decoder *d, const struct rw_proto_field *f,
                              struct rw_slice message, uint32_t first_run)
{
    struct cursor c = {.message = message.p, .next_run = first_run};
    struct rw_pb_field v;
    if (f->repeated)
        return write_repeated(d, f, &c);
    if (!next_occurrence(d, &c, &v))
        return write_value(d, f, &zero);
    return c.rest.n || c.next_run ? write_merged(d, f, v, &c) : write_value(d, f, &v);
}

/* ---- the content of an Any, whose words base64 would hide from a search ---- */

static bool may_be_message(struct rw_slice bytes)
{
    for (struct rw_pb_field f; bytes.n > 0 && take_field(&bytes, &f);)
        continue;
    return bytes.n == 0;
}

static bool has_control_bytes(struct rw_slice bytes)
{
    for (size_t i = 0; i < bytes.n; i++)
        if (bytes.p[i] < ' ' && !rw_text_is_among((char)bytes.p[i], "\t\r\n"))
            return true;
    return false;
}

/* Without a type, some bytes can be both a string and a message, and are then read both ways. */
static int write_strings(struct decoder *d, struct rw_slice bytes, unsigned depth)
{
    const bool is_message = may_be_message(bytes);
    if (depth > RW_PROTO_DEPTH_MAX)
        return refuse_depth(d);
    if (bytes.n > 0 && !(is_message && has_control_bytes(bytes)) &&
        rw_utf8_valid(bytes.p, bytes.n)) {
        rw_json_add_string(d->out, bytes.p, bytes.n);
        rw_write_char(d->out, ',');
    }
    int rc = check_size(d);
    for (struct rw_pb_field f; is_message && !rc && bytes.n > 0 && take_field(&bytes, &f);)
        if (f.type == RW_PB_BYTES || f.type == RW_PROTO_GROUP_START)
            rc = write_strings(d, f.bytes, depth + 1);
    return rc;
}

/* Its name is the last part of the URL. */
static const struct rw_proto_type *find_packed_type(const struct rw_proto_file *file,
                                                    struct rw_slice url)
{
    struct rw_str rest = {(const char *)url.p, (int32_t)url.n}, name = rest;
    while (rest.n > 0)
        name = rw_text_cut(&rest, '/');
    const struct rw_proto_type *type = rw_proto_find_message(file, name);
    for (size_t i = 0; !type && i < file->n_references; i++)
        type = rw_proto_find_message(file->references[i].file, name);
    return type;
}

/* The record's schema does not vouch for the content, so what does not fit its type is no error. */
static int write_unpacked(struct decoder *d, const struct rw_proto_type *any, struct rw_slice data)
{
    struct rw_pb_field parts[3];
    int rc = take_parts(d, any, data, parts);
    if (rc)
        return rc;
    const struct rw_proto_type *type = find_packed_type(d->searched, parts[0].bytes);
    write_name(d->out, RW_STR_LIT("unpacked"), true);
    const size_t before = d->out->n;
    rc = type && could_be(type, parts[1].bytes) ? write_message(d, type, parts[1].bytes)
                                                : RW_E_INVAL;
    if (rc != RW_E_INVAL || check_size(d))
        return rc;
    d->fields_visited += d->out->n - before; /* what is taken back counts as work too */
    d->out->n = before;
    rw_write_char(d->out, '[');
    rc = write_strings(d, parts[1].bytes, d->depth);
    write_end(d->out, ']');
    return rc;
}

/* ---- messages ---- */

static int write_object(struct decoder *d, const struct rw_proto_type *type, struct rw_slice data,
                        uint32_t notes)
{
    rw_write_char(d->out, '{');
    for (size_t i = 0; i < type->n_fields; i++) {
        const struct rw_proto_field *f = &type->fields[i];
        const uint32_t first_run = first_run_of(d, notes + i);
        if (!first_run && f->required)
            return wrong_field(d, f, "is required, but missing");
        if (!first_run && f->has_presence)
            continue;
        write_name(d->out, f->name, true);
        const int rc = write_field(d, f, data, first_run);
        if (rc)
            return rc;
        rw_write_char(d->out, ',');
    }
    const int rc =
        type->shape == RW_PROTO_AS_PACKED && d->searched ? write_unpacked(d, type, data) : RW_OK;
    write_end(d->out, '}');
    return rc ? rc : check_size(d);
}

static int write_any_value(struct decoder *d, const struct rw_proto_type *type,
                           struct rw_slice data, uint32_t notes)
{
    for (size_t i = 0; i < type->n_fields; i++)
        if (first_run_of(d, notes + i))
            return write_field(d, &type->fields[i], data, first_run_of(d, notes + i));
    rw_write(d->out, "null", 4);
    return RW_OK;
}

/* Protobuf's own JSON has 0, 3, 6 or 9 digits. Returns how many. */
static int shorten_fraction(uint32_t *nanos)
{
    int digits = 9;
    for (; digits && *nanos % 1000 == 0; digits -= 3)
        *nanos /= 1000;
    return digits;
}

static bool write_time(struct rw_buf *out, int64_t seconds, uint32_t nanos)
{
    if (nanos > 999999999)
        return false;
    const int digits = shorten_fraction(&nanos);
    return rw_write_time(out, RW_TIME_UTC, seconds, nanos, digits);
}

static bool write_duration(struct rw_buf *out, int64_t seconds, int32_t nanos)
{
    if (nanos < -999999999 || nanos > 999999999 || (seconds < 0 && nanos > 0) ||
        (seconds > 0 && nanos < 0))
        return false;
    uint32_t fraction = (uint32_t)(nanos < 0 ? -nanos : nanos);
    const int digits = shorten_fraction(&fraction);
    rw_buf_add_str(out, !seconds && nanos < 0 ? "\"-" : "\"");
    rw_write_int(out, seconds);
    if (digits)
        rw_buf_printf(out, ".%0*u", digits, fraction);
    rw_write(out, "s\"", 2);
    return true;
}

static bool write_decimal(struct rw_buf *out, struct rw_slice bytes, int32_t scale)
{
    if (scale < -RW_DECIMAL_DIGITS_MAX || scale > RW_DECIMAL_DIGITS_MAX ||
        !rw_decimal_write(bytes, scale > 0 ? scale : 0, out))
        return false;
    if (scale < 0)
        rw_buf_printf(out, "e%d", -scale);
    return true;
}

/* False: it is out of the range that has such a text, and stays an object. */
static bool write_as_text(const struct decoder *d, const struct rw_proto_type *type,
                          struct rw_slice data)
{
    struct rw_pb_field parts[3];
    if (take_parts(d, type, data, parts))
        return false;
    if (type->shape == RW_PROTO_AS_TIME)
        return write_time(d->out, (int64_t)parts[0].value, (uint32_t)parts[1].value);
    if (type->shape == RW_PROTO_AS_DURATION)
        return write_duration(d->out, (int64_t)parts[0].value, (int32_t)parts[1].value);
    return write_decimal(d->out, parts[0].bytes, (int32_t)parts[2].value);
}

static int write_message(struct decoder *d, const struct rw_proto_type *type, struct rw_slice data)
{
    const enum rw_proto_shape shape = type->shape;
    if ((shape == RW_PROTO_AS_TIME || shape == RW_PROTO_AS_DURATION ||
         shape == RW_PROTO_AS_DECIMAL) &&
        write_as_text(d, type, data))
        return RW_OK;
    if (d->depth == RW_PROTO_DEPTH_MAX)
        return refuse_depth(d);
    const uint32_t notes = d->n_notes;
    int rc = note_fields(d, type, data);
    if (rc)
        return rc;
    d->depth++;
    if (shape == RW_PROTO_AS_ONLY_FIELD)
        rc = write_field(d, type->fields, data, first_run_of(d, notes));
    else if (shape == RW_PROTO_AS_ANY_VALUE)
        rc = write_any_value(d, type, data, notes);
    else
        rc = write_object(d, type, data, notes);
    d->depth--;
    d->n_notes = notes;
    return rc;
}

static const struct rw_proto_type *type_at(struct rw_proto_scope scope, uint64_t index,
                                           bool counts_entries)
{
    if (counts_entries)
        return index < scope.n ? scope.at[index] : NULL;
    for (size_t i = 0; i < scope.n; i++)
        if (scope.at[i]->shape != RW_PROTO_AS_MAP_ENTRY && index-- == 0)
            return scope.at[i];
    return NULL;
}

/* A count and as many indexes, as zigzag varints; the count 0 stands for the path [0]. */
static const struct rw_proto_type *take_path(const struct rw_proto_file *file,
                                             struct rw_slice *data, bool counts_entries)
{
    const struct rw_proto_type *type = NULL;
    struct rw_proto_scope scope = file->messages;
    uint64_t count, index;
    if (!rw_pb_take_varint(data, &count) || count & 1)
        return NULL;
    if (!count)
        return scope.n ? scope.at[0] : NULL;
    for (; count; count -= 2, scope = type->nested) {
        if (!rw_pb_take_varint(data, &index) || index & 1)
            return NULL;
        /* Only a message has maps, so the file's scope has no entries. */
        if (!(type = type_at(scope, index / 2, counts_entries || !type)))
            return NULL;
    }
    /* Nobody writes a map's entry as a record. */
    return type->shape == RW_PROTO_AS_MAP_ENTRY ? NULL : type;
}

/*
 * The hidden type of a map's entries has a place among the nested messages. protoc and Python count
 * it. Confluent's Java serializer does not if it normalizes, or its text says map<>
 * (ProtobufSchema.toMessageIndexes). Where the two ways lead to two messages, the fields decide.
 * If they do not, a text that spells the entries out does: all of its writers count them.
 */
static int take_type(const struct rw_proto_file *file, struct rw_slice *data,
                     const struct rw_proto_type **ret_type, struct rw_err *ret_err)
{
    struct rw_slice rest = *data;
    const struct rw_proto_type *with = take_path(file, data, true);
    const struct rw_proto_type *without = take_path(file, &rest, false);
    if (!with)
        *data = rest;
    if (with && without && with != without) {
        const bool is_with = could_be(with, rest);
        const bool is_tie = is_with == could_be(without, rest);
        if (is_tie && !file->spells_entries)
            return rw_err_set(ret_err, RW_E_INVAL,
                              "the record may be a %.*s or a %.*s: writers count the messages "
                              "behind a map in two ways, so declare them before it",
                              with->name.n, with->name.p, without->name.n, without->name.p);
        with = is_with || is_tie ? with : NULL;
    }
    *ret_type = with ? with : without;
    return RW_OK;
}

struct rw_record_name rw_proto_record_name(const void *parsed, struct rw_slice path)
{
    const struct rw_proto_type *type = NULL;
    const bool has_type = take_type(parsed, &path, &type, NULL) == RW_OK && type;
    return (struct rw_record_name){RW_STR_LIT(""), has_type ? type->name : RW_STR_NULL};
}

static int decode_record(const void *parsed, struct rw_slice data, bool is_searched,
                         struct rw_buf *out, struct rw_err *ret_err)
{
    const struct rw_proto_type *type = NULL;
    if (take_type(parsed, &data, &type, ret_err))
        return RW_E_INVAL;
    if (!type)
        return rw_err_set(ret_err, RW_E_INVAL,
                          "the record does not begin with the indexes of a message of its schema");
    if (data.n > (size_t)2 * RW_SCHEMA_DECODED_MAX)
        return rw_err_set(ret_err, RW_E_INVAL, "the record has more than 32 MiB");
    struct decoder d; /* `room` is not cleared */
    d.out = out;
    d.err = ret_err;
    d.searched = is_searched ? parsed : NULL;
    d.out_max = out->n + RW_SCHEMA_DECODED_MAX;
    d.fields_visited = d.depth = 0;
    d.notes = d.room;
    d.n_notes = 1;
    d.notes_max = sizeof(d.room) / sizeof(*d.room);
    const int rc = write_message(&d, type, data);
    if (d.notes != d.room)
        rw_free(d.notes);
    return rc;
}

int rw_proto_to_json(const void *parsed, struct rw_slice data, struct rw_buf *out,
                     struct rw_err *ret_err)
{
    return decode_record(parsed, data, false, out, ret_err);
}

int rw_proto_to_searched_json(const void *parsed, struct rw_slice data, struct rw_buf *out,
                              struct rw_err *ret_err)
{
    return decode_record(parsed, data, true, out, ret_err);
}
