/* See encoding.h. */
#include "broker/rpc/encoding.h"

#include "base/mem.h"
#include "broker/registry/schemas.h"
#include "broker/rpc/door.h"
#include "broker/rpc/methods.h"
#include "broker/rpc/records.h"

/* The work on one record is bounded, so this bounds how long a job keeps others waiting. */
enum { RECORDS_IN_A_JOB = 32 };

/* The field numbers of the message Record. */
static const struct {
    const char *name;
    unsigned bytes, json, schema_id, message, original;
} parts[] = {
    [RW_RECORD_KEY] = {"key", 1, 8, 10, 13, 16}, [RW_RECORD_VALUE] = {"value", 2, 7, 9, 12, 15}};

struct rw_rpc_encoding {
    struct rw_rpc_call *call;
    struct rw_rpc_message *request;
    const struct rw_broker *broker;
    const char *topic;
    unsigned records_field;
    size_t bytes_max, held;
    bool may_read, is_away, has_waited;

    struct rw_slice rest; /* of the request */
    int n_done;           /* records before `rest` */
    int code;             /* of the next record */
    struct rw_err err;
    struct rw_buf out, bytes, scratch;
    struct rw_rpc_record record;
    struct rw_job job;
    struct rw_schemas_wait wait;
};

/* A key or value that is given as JSON. */
struct json_part {
    enum rw_record_part part;
    struct rw_str json, message;
    struct rw_slice original, header; /* what the JSON is an edit of, and that record's header */
    bool has_id;
    int32_t id;
};

/* ---- on a worker ---- */

static struct json_part read_part(struct rw_slice record, enum rw_record_part part)
{
    struct json_part in = {.part = part, .json = RW_STR_NULL, .message = RW_STR_NULL};
    for (struct rw_pb_field f; rw_pb_next(&record, &f);) {
        const struct rw_str text = {(const char *)f.bytes.p, (int32_t)f.bytes.n};
        if (f.number == parts[part].json && f.type == RW_PB_BYTES) {
            in.json = text;
        } else if (f.number == parts[part].message && text.n > 0) {
            in.message = text;
        } else if (f.number == parts[part].original && f.type == RW_PB_BYTES) {
            in.original = f.bytes;
        } else if (f.number == parts[part].schema_id && f.type == RW_PB_VARINT) {
            in.has_id = true;
            in.id = (int32_t)f.value;
        }
    }
    if (in.json.n == 0 && (in.id == 0 || part == RW_RECORD_KEY)) /* as in records.c */
        in.json = RW_STR_NULL;
    return in;
}

/* Errors reveal a schema's field names. So a schema of another subject is only for a caller who
 * could also have it decoded. */
static int choose_schema(const struct rw_rpc_encoding *e, struct json_part *in,
                         struct rw_err *ret_err)
{
    const char *name = parts[in->part].name;
    if (!in->has_id) {
        in->id = rw_schemas_latest_in_topic(e->broker, rw_str(e->topic), in->part);
        if (in->id < 0)
            return rw_err_set(
                ret_err, RW_E_NOT_FOUND,
                "the subject %s-%s has no schema: register one, set %s_schema_id, or send bytes",
                e->topic, name, name);
    } else if (!e->may_read && rw_schemas_use_in_topic(e->broker, rw_str(e->topic), in->part,
                                                       (struct rw_schema_key){.id = in->id}) ==
                                   RW_SCHEMA_NOT_IN_SUBJECT) {
        return rw_err_set(ret_err, RW_E_AUTH,
                          "schema %d is not in the subject %s-%s, so it needs Read on the topic",
                          in->id, e->topic, name);
    }
    return RW_OK;
}

static int encode_json(const struct rw_schema *schema, const struct json_part *in,
                       struct rw_buf *out, struct rw_err *ret_err)
{
    struct rw_framed old;
    if (!in->original.p)
        return rw_schema_from_json(schema, in->message, in->json, out, ret_err);
    if (!rw_framed_by_header(in->original, in->header, &old) || (!old.by_guid && old.id != in->id))
        return rw_err_set(ret_err, RW_E_INVAL, "%s_original does not name that schema",
                          parts[in->part].name);
    return rw_schema_from_edit(schema, in->message, in->json, old.data, out, ret_err);
}

static int encode_part(struct rw_rpc_encoding *e, struct json_part in)
{
    struct rw_schema *schema = NULL;
    struct rw_err err;
    int rc = choose_schema(e, &in, &err);
    rc = rc ? rc : rw_schemas_parse(e->broker, (struct rw_schema_key){.id = in.id}, &schema, &err);
    if (rc)
        return rw_err_set(&e->err, rc, "%s_json: %s", parts[in.part].name, err.text);
    rw_buf_clear(&e->bytes);
    rw_framed_add_prefix(&e->bytes, in.id);
    rc = encode_json(schema, &in, &e->bytes, &err);
    const struct rw_slice bytes = rw_slice(e->bytes.p, e->bytes.n);
    rc = rc ? rc : rw_framed_check_readable(bytes, schema, &e->scratch, &err);
    rw_schema_release(schema);
    if (e->bytes.failed)
        return RW_E_NOMEM;
    if (rc)
        return rw_err_set(&e->err, rc, "%s_json does not fit schema %d: %s", parts[in.part].name,
                          in.id, err.text);
    rw_pb_put_bytes(&e->out, parts[in.part].bytes, bytes);
    return RW_OK;
}

/* Consumers would prefer such a header to the id before the new bytes. Returns the value of the
 * last one. */
static struct rw_slice drop_schema_headers(struct rw_rpc_record *r, enum rw_record_part part)
{
    struct rw_slice last = {0};
    size_t kept = 0;
    for (size_t i = 0; i < r->n_headers; i++)
        if (!rw_str_eq(r->headers[i].key, rw_framed_header_name(part)))
            r->headers[kept++] = r->headers[i];
        else
            last = r->headers[i].value;
    r->n_headers = kept;
    return last;
}

static int add_part(struct rw_rpc_encoding *e, struct rw_slice bytes, struct json_part in)
{
    if (bytes.p || !in.json.p)
        return RW_OK;
    in.header = drop_schema_headers(&e->record, in.part);
    return encode_part(e, in);
}

static int add_record(struct rw_rpc_encoding *e, const struct rw_pb_field *f)
{
    const struct rw_record *r = &e->record.record;
    int rc = f->type == RW_PB_BYTES ? rw_rpc_record_read(f->bytes, &e->record) : RW_E_INVAL;
    if (rc && rc != RW_E_UNSUPPORTED)
        return rw_err_set(&e->err, rc, "it is malformed");
    const size_t opened = rw_pb_open(&e->out, e->records_field);
    rc = add_part(e, r->key, read_part(f->bytes, RW_RECORD_KEY));
    rc = rc ? rc : add_part(e, r->value, read_part(f->bytes, RW_RECORD_VALUE));
    rw_rpc_record_put_contents(&e->out, &e->record);
    rw_pb_close(&e->out, opened);
    return e->out.failed ? RW_E_NOMEM : rc;
}

static void encode_on_worker(struct rw_job *job)
{
    struct rw_rpc_encoding *e = RW_CONTAINER(job, struct rw_rpc_encoding, job);
    const int until = e->n_done + RECORDS_IN_A_JOB;
    struct rw_pb_field f;
    while (!e->code && e->n_done < until && e->out.n <= e->bytes_max && rw_pb_next(&e->rest, &f)) {
        if (f.number != e->records_field)
            continue;
        e->code = add_record(e, &f);
        e->n_done += e->code == RW_OK;
    }
}

/* ---- on the call's shard ---- */

static void start_over(struct rw_rpc_encoding *e)
{
    rw_buf_clear(&e->out);
    e->rest = rw_slice(e->request->bytes.p, e->request->bytes.n);
    e->n_done = 0;
    e->code = RW_OK;
}

static void come_back(struct rw_rpc_encoding *e)
{
    e->is_away = false;
    e->call->away--;
    rw_rpc_wake(e->call);
}

static void job_done(struct rw_job *job)
{
    come_back(RW_CONTAINER(job, struct rw_rpc_encoding, job));
}

static void caught_up(struct rw_schemas_wait *w)
{
    struct rw_rpc_encoding *e = RW_CONTAINER(w, struct rw_rpc_encoding, wait);
    e->has_waited = true;
    start_over(e);
    come_back(e);
}

static void go_away(struct rw_rpc_encoding *e)
{
    e->is_away = true;
    e->call->away++;
    if (!e->has_waited && (e->code || rw_schemas_state(e->broker).is_loading)) {
        e->wait = (struct rw_schemas_wait){.done = caught_up};
        rw_schemas_wait(e->call->shard, &e->wait);
    } else {
        e->job = (struct rw_job){.work = encode_on_worker, .done = job_done};
        rw_shard_submit(e->call->shard, RW_JOB_SCHEMA, &e->job);
    }
}

struct rw_rpc_encoding *rw_rpc_encoding_new(struct rw_rpc_call *call,
                                            struct rw_rpc_message *request, const char *topic)
{
    struct rw_rpc_encoding *e = rw_alloc(sizeof(*e));
    if (!e) {
        rw_rpc_no_memory(call);
        return NULL;
    }
    *e = (struct rw_rpc_encoding){.call = call,
                                  .request = request,
                                  .broker = call->shard->broker,
                                  .topic = topic,
                                  .records_field = call->method->bulk,
                                  .bytes_max = rw_rpc_message_bytes_max(call),
                                  .may_read = rw_rpc_may(call, RW_API_FETCH, RW_ON_TOPIC, topic)};
    start_over(e);
    return e;
}

static void reject_record(const struct rw_rpc_encoding *e)
{
    if (e->wait.code)
        rw_rpc_fail(
            e->call, RW_RPC_UNAVAILABLE,
            "the registry's writer cannot be reached; by this broker's schemas, record %d: %s",
            e->n_done, e->err.text);
    else
        rw_rpc_fail(e->call,
                    e->code == RW_E_AUTH ? rw_rpc_refusal(e->call) : RW_RPC_INVALID_ARGUMENT,
                    "record %d: %s", e->n_done, e->err.text);
}

bool rw_rpc_encoding_ends(struct rw_rpc_encoding *e)
{
    if (e->is_away)
        return false;
    rw_rpc_hold(e->call, &e->held, e->out.cap + e->bytes.cap + e->scratch.cap);
    if (e->code == RW_E_NOMEM)
        rw_rpc_no_memory(e->call);
    else if (e->out.n > e->bytes_max)
        rw_rpc_fail(
            e->call, RW_RPC_RESOURCE_EXHAUSTED,
            "the encoded records are larger than %zu bytes (rollway.http.rpc.message.max.bytes)",
            e->bytes_max);
    else if (e->code && e->has_waited)
        reject_record(e);
    else if (e->code || e->rest.n > 0)
        go_away(e);
    if (e->is_away || e->call->has_ended)
        return false;
    rw_buf_deinit(&e->request->bytes);
    e->request->bytes = e->out;
    e->out = (struct rw_buf){0};
    return true;
}

void rw_rpc_encoding_free(struct rw_rpc_encoding *e)
{
    if (!e)
        return;
    rw_rpc_hold(e->call, &e->held, 0);
    rw_buf_deinit(&e->out);
    rw_buf_deinit(&e->bytes);
    rw_buf_deinit(&e->scratch);
    rw_free(e->record.headers);
    rw_free(e);
}
