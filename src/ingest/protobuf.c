/* A binary field is a varint of (number << 3 | wire type), followed by its value. */
#include "ingest/protobuf.h"

#include "base/units.h"
#include "base/varint.h"
#include "ingest/formats.h"

enum { VARINT = 0, FIXED64 = 1, DELIMITED = 2, FIXED32 = 5 };

struct rw_proto rw_proto_enter(const struct rw_proto *parent, const struct rw_proto_field *f)
{
    const uint8_t *bytes = (const uint8_t *)f->value.text.p;
    struct rw_proto m = {
        .in = parent->in, .json = parent->json, .at = bytes, .end = bytes + f->value.text.n};
    if (m.json && f->value.kind == RW_JSON_OBJECT)
        m.members = rw_json_inside(&parent->members, &f->value);
    else if (m.json)
        rw_ingest_fail(m.in, "expected a JSON object at byte %td",
                       f->value.text.p - parent->members.start);
    return m;
}

struct rw_proto rw_proto_open(struct rw_ingest *in, struct rw_str body, bool json)
{
    struct rw_err err;
    struct rw_proto outer = {
        .in = in, .json = json, .members = rw_json_scan(rw_ingest_without_bom(body), &err)};
    struct rw_proto_field whole = {.value.text = body};
    if (json && (rw_json_next(&outer.members, &whole.value) || rw_json_end_of_text(&outer.members)))
        rw_ingest_fail(in, "the body is not JSON: %s", err.text);
    outer.members.err = NULL;
    return in->err.code ? outer : rw_proto_enter(&outer, &whole);
}

static bool take_varint(struct rw_proto *m, uint64_t *ret_value)
{
    size_t n = rw_uvarint64_get(m->at, (size_t)(m->end - m->at), ret_value);
    m->at += n;
    return n > 0;
}

static bool take_fixed(struct rw_proto *m, int size, uint64_t *value)
{
    if (m->end - m->at < size)
        return false;
    for (int i = 0; i < size; i++)
        *value |= (uint64_t)*m->at++ << 8 * i;
    return true;
}

static bool take_binary_field(struct rw_proto *m, struct rw_proto_field *f)
{
    uint64_t tag, length;
    if (!take_varint(m, &tag) || tag >> 3 == 0)
        return false;
    f->number = tag >> 3;
    switch (tag & 7) {
    case VARINT:
        return take_varint(m, &f->scalar);
    case FIXED64:
        return take_fixed(m, 8, &f->scalar);
    case FIXED32:
        return take_fixed(m, 4, &f->scalar);
    case DELIMITED:
        if (!take_varint(m, &length) || length > (uint64_t)(m->end - m->at))
            return false;
        f->value.text = (struct rw_str){(const char *)m->at, (int32_t)length};
        m->at += length;
        return true;
    default:
        return false;
    }
}

static bool is_named(struct rw_str given, const char *name)
{
    for (int32_t i = 0; i < given.n; i++)
        if (given.p[i] != '_' && (!*name || (given.p[i] | 0x20) != (*name++ | 0x20)))
            return false;
    return !*name;
}

static bool take_json_field(struct rw_proto *m, const struct rw_proto_name *names,
                            struct rw_proto_field *f)
{
    for (;;) {
        struct rw_json_value name;
        f->number = m->repeated;
        if (m->repeated && rw_json_next_element(&m->members, &f->value) == RW_OK)
            return true;
        if (rw_json_next_name(&m->members, &name) != RW_OK)
            return false;
        const struct rw_proto_name *known = names;
        while (known->name && !is_named(name.text, known->name))
            known++;
        f->number = known->number;
        m->met |= UINT64_C(1) << f->number;
        m->repeated = *m->members.at == '[' ? f->number : 0;
        if (m->repeated) /* the body has been checked, so the scan can step right in */
            m->members.begun = false;
        else if (rw_json_next(&m->members, &f->value) == RW_OK && f->number &&
                 f->value.kind != RW_JSON_NULL)
            return true;
    }
}

bool rw_proto_next(struct rw_proto *m, const struct rw_proto_name *names,
                   struct rw_proto_field *ret_field)
{
    *ret_field = (struct rw_proto_field){.value.text = RW_STR_LIT("")};
    if (m->in->err.code || m->at == m->end)
        return false;
    if (m->json)
        return take_json_field(m, names, ret_field);
    if (take_binary_field(m, ret_field))
        return true;
    rw_ingest_fail(m->in,
                   "the body is not valid protobuf; for JSON, set Content-Type: application/json");
    return false;
}

bool rw_proto_lacks(const struct rw_proto *m, uint64_t number)
{
    return (m->met & 1) && !(m->met >> number & 1);
}

void rw_proto_expect(const struct rw_proto *m, uint64_t number, const char *name)
{
    if (rw_proto_lacks(m, number))
        rw_ingest_fail(
            m->in, "expected \"%s\", found other names; plain JSON goes to /api/v1/ingest", name);
}

int64_t rw_proto_int(const struct rw_proto *m, const struct rw_proto_field *f)
{
    int64_t value = (int64_t)f->scalar;
    if (m->json && !rw_units_parse_int(f->value.text, &value))
        rw_ingest_fail(m->in, "expected an integer at byte %td",
                       f->value.text.p - m->members.start);
    return value;
}

static void put_varint(struct rw_buf *out, uint64_t value)
{
    uint8_t bytes[10];
    rw_buf_add(out, bytes, rw_uvarint_put(bytes, value));
}

void rw_proto_put_int(struct rw_buf *out, uint64_t number, uint64_t value)
{
    put_varint(out, number << 3 | VARINT);
    put_varint(out, value);
}

void rw_proto_put_bytes(struct rw_buf *out, uint64_t number, struct rw_str bytes)
{
    put_varint(out, number << 3 | DELIMITED);
    put_varint(out, (uint64_t)bytes.n);
    rw_buf_add(out, bytes.p, (size_t)bytes.n);
}
