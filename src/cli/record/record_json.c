/* A record as JSON. Bytes that are no UTF-8 become {"base64":"..."}. */
#include "cli/record/record_json.h"

void rw_header_json(struct rw_json *j, struct rw_slice key, struct rw_slice value)
{
    rw_json_object(j, NULL);
    rw_json_bytes(j, "key", key.n > 0 ? key : rw_slice("", 0));
    rw_json_bytes(j, "value", value);
    rw_json_end(j);
}

static void add_headers(struct rw_json *j, struct rw_slice encoded)
{
    struct rw_record_header h;
    rw_json_array(j, "headers");
    while (rw_record_next_header(&encoded, &h) == 1)
        rw_header_json(j, rw_slice(h.key.p, (size_t)h.key.n), h.value);
    rw_json_end(j);
}

void rw_contents_json(struct rw_json *j, const struct rw_record *record)
{
    rw_json_bytes(j, "key", record->key);
    rw_json_bytes(j, "value", record->value);
    add_headers(j, record->headers);
}

/* A member whose value is JSON already takes the place of a null. */
static void add_written(struct rw_json *j, const char *name, const void *json, size_t n)
{
    rw_json_null(j, name);
    j->out->n -= strlen("null");
    rw_buf_add(j->out, json, n);
}

/* The names are those of the part, its schema, its message and its branches. */
static void add_part(struct rw_json *j, const char *const names[4], struct rw_slice bytes,
                     const struct rw_decoded_part *d)
{
    if (d->schema.n <= 0) {
        rw_json_bytes(j, names[0], bytes);
        return;
    }
    add_written(j, names[0], bytes.p, bytes.n);
    add_written(j, names[1], d->schema.p, (size_t)d->schema.n);
    if (d->message.n > 0)
        rw_json_bytes(j, names[2], rw_slice(d->message.p, (size_t)d->message.n));
    if (d->branches.n > 0)
        add_written(j, names[3], d->branches.p, (size_t)d->branches.n);
}

static void add_decoded(struct rw_json *j, const struct rw_record *record,
                        const struct rw_decoded *d)
{
    static const char *const key[] = {"key", "key_schema", "key_message", "key_branches"};
    static const char *const value[] = {"value", "value_schema", "value_message", "value_branches"};
    add_part(j, key, record->key, &d->key);
    add_part(j, value, record->value, &d->value);
    if (d->error)
        rw_json_cstr(j, "decode_error", d->error);
    add_headers(j, record->headers);
}

static void control(struct rw_json *j, const struct rw_record *record)
{
    int16_t type;
    int32_t epoch;
    if (rw_control_type(record, &type, &epoch) != RW_OK)
        rw_json_cstr(j, "control", "unknown");
    else
        rw_json_cstr(j, "control",
                     type == RW_CONTROL_COMMIT  ? "commit"
                     : type == RW_CONTROL_ABORT ? "abort"
                                                : "other");
}

void rw_record_json(struct rw_buf *out, const struct rw_format_record *r, bool meta_only,
                    unsigned indent)
{
    const struct rw_record *record = r->record;
    bool log_append = r->batch && r->batch->attributes & RW_ATTR_LOG_APPEND_TIME;
    struct rw_json j = rw_json_begin_object(out, indent);
    rw_json_cstr(&j, "topic", r->topic);
    rw_json_int(&j, "partition", r->partition);
    rw_json_int(&j, "offset", record->offset);
    rw_json_int(&j, "timestamp", record->timestamp);
    rw_json_cstr(&j, "timestamp_type", log_append ? "LogAppendTime" : "CreateTime");
    if (r->batch && rw_batch_is_control(r->batch)) {
        control(&j, record);
    } else if (meta_only) {
        rw_json_int(&j, "key_size", record->key.p ? (int64_t)record->key.n : -1);
        rw_json_int(&j, "value_size", record->value.p ? (int64_t)record->value.n : -1);
    } else if (r->decoded) {
        add_decoded(&j, record, r->decoded);
    } else {
        rw_contents_json(&j, record);
    }
    rw_json_finish(&j);
}
