/* See record.h. */
#include "serde/record.h"

#include "base/bytes.h"

enum { BY_ID, BY_GUID };

bool rw_framed_by_prefix(struct rw_slice bytes, struct rw_framed *ret_framed)
{
    struct rw_framed f = {0};
    size_t n = 1;
    if (bytes.n > sizeof(f.id) && bytes.p[0] == BY_ID && bytes.p[1] < 0x80) {
        f.id = (int32_t)rw_load_be32(bytes.p + 1);
        n += sizeof(f.id);
    } else if (bytes.n > sizeof(f.guid) && bytes.p[0] == BY_GUID) {
        f.by_guid = true;
        memcpy(&f.guid, bytes.p + 1, sizeof(f.guid));
        n += sizeof(f.guid);
    } else {
        return false;
    }
    f.data = rw_slice(bytes.p + n, bytes.n - n);
    *ret_framed = f;
    return true;
}

/* A program that passes a record on adds its header behind the old one, so the last counts. */
static struct rw_slice last_header(struct rw_slice headers, struct rw_str name)
{
    struct rw_record_header header;
    struct rw_slice value = {0};
    while (headers.n > 0 && rw_record_next_header(&headers, &header) == 1)
        if (rw_str_eq(header.key, name))
            value = header.value;
    return value;
}

struct rw_str rw_framed_header_name(enum rw_record_part part)
{
    return part == RW_RECORD_KEY ? RW_STR_LIT("__key_schema_id") : RW_STR_LIT("__value_schema_id");
}

bool rw_framed_find(const struct rw_record *record, enum rw_record_part part,
                    struct rw_framed *ret_framed)
{
    return rw_framed_by_header(part == RW_RECORD_KEY ? record->key : record->value,
                               last_header(record->headers, rw_framed_header_name(part)),
                               ret_framed);
}

bool rw_framed_by_header(struct rw_slice bytes, struct rw_slice header,
                         struct rw_framed *ret_framed)
{
    if (!bytes.p)
        return false;
    if (!header.p)
        return rw_framed_by_prefix(bytes, ret_framed);
    if (!rw_framed_by_prefix(header, ret_framed))
        return false;
    ret_framed->path = ret_framed->data;
    ret_framed->data = bytes;
    return true;
}

bool rw_framed_is_number(const struct rw_framed *framed, enum rw_record_part part)
{
    return !framed->by_guid && !framed->path.p && framed->data.n == 3 &&
           (part == RW_RECORD_KEY || framed->id == 0);
}

/* Every id below 2^29 has a control character. */
static bool begins_as_text(struct rw_slice bytes, size_t name_bytes)
{
    if (bytes.n >= sizeof(uint64_t) && rw_load_be64(bytes.p) == 0)
        return true;
    for (size_t i = 1; i < name_bytes; i++)
        if (bytes.p[i] > '~' ||
            (bytes.p[i] < ' ' && (bytes.p[0] == BY_ID || bytes.p[i] != BY_GUID)))
            return false;
    return true;
}

bool rw_framed_find_unless_text(const struct rw_record *record, enum rw_record_part part,
                                struct rw_framed *ret_framed)
{
    const struct rw_slice bytes = part == RW_RECORD_KEY ? record->key : record->value;
    return rw_framed_find(record, part, ret_framed) &&
           (ret_framed->data.n == bytes.n || !begins_as_text(bytes, bytes.n - ret_framed->data.n));
}

static int decode_framed(const struct rw_framed *framed, const struct rw_schema *s,
                         int (*to_json)(const struct rw_schema *, struct rw_slice, struct rw_buf *,
                                        struct rw_err *),
                         struct rw_buf *out, struct rw_err *ret_err)
{
    if (framed->path.n == 0 || rw_schema_format(s) != RW_SCHEMA_PROTOBUF)
        return to_json(s, framed->data, out, ret_err);
    struct rw_buf joined = {0};
    rw_buf_add(&joined, framed->path.p, framed->path.n);
    rw_buf_add(&joined, framed->data.p, framed->data.n);
    const int rc = joined.failed ? rw_err_set(ret_err, RW_E_NOMEM, "out of memory")
                                 : to_json(s, rw_slice(joined.p, joined.n), out, ret_err);
    rw_buf_deinit(&joined);
    return rc;
}

int rw_framed_to_json(const struct rw_framed *framed, const struct rw_schema *s, struct rw_buf *out,
                      struct rw_err *ret_err)
{
    return decode_framed(framed, s, rw_schema_to_json, out, ret_err);
}

int rw_framed_to_searched_json(const struct rw_framed *framed, const struct rw_schema *s,
                               struct rw_buf *out)
{
    return decode_framed(framed, s, rw_schema_to_searched_json, out, NULL);
}

int rw_framed_record_name(const struct rw_framed *framed, const struct rw_schema *s,
                          struct rw_record_name *ret_name)
{
    struct rw_buf joined = {0};
    struct rw_slice bytes = framed->data;
    if (framed->path.n > 0) { /* the data may decide which message a header's path means */
        rw_buf_add(&joined, framed->path.p, framed->path.n);
        rw_buf_add(&joined, bytes.p, bytes.n);
        bytes = rw_slice(joined.p, joined.n);
    }
    const int rc = joined.failed                               ? RW_E_NOMEM
                   : rw_schema_record_name(s, bytes, ret_name) ? RW_OK
                                                               : RW_E_NOT_FOUND;
    rw_buf_deinit(&joined);
    return rc;
}

int rw_framed_check_readable(struct rw_slice bytes, const struct rw_schema *s,
                             struct rw_buf *scratch, struct rw_err *ret_err)
{
    struct rw_framed framed;
    if (rw_schema_format(s) == RW_SCHEMA_JSON) /* encoding has made the same check */
        return RW_OK;
    if (!rw_framed_by_prefix(bytes, &framed))
        return rw_err_set(ret_err, RW_E_INVAL, "it has no schema id");
    rw_buf_clear(scratch);
    return rw_schema_to_json(s, framed.data, scratch, ret_err);
}

void rw_framed_add_prefix(struct rw_buf *out, int32_t id)
{
    rw_buf_add_u8(out, BY_ID);
    rw_buf_add_be32(out, (uint32_t)id);
}
