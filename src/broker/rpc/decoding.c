/* See decoding.h. It works on the messages, so that those who want bytes pay nothing for it. */
#include "broker/rpc/decoding.h"

#include "base/mem.h"
#include "broker/rpc/letters.h"

enum { RECORDS = 1, HEADER_NAME = 1, HEADER_VALUE = 2 };
enum { KEY = 1, VALUE = 2, HEADERS = 3, PARTITION = 5, OFFSET = 6 };
enum { VALUE_JSON = 7, KEY_JSON = 8, VALUE_SCHEMA_ID = 9, KEY_SCHEMA_ID = 10, DECODE_ERROR = 11 };
enum { VALUE_MESSAGE = 12, KEY_MESSAGE = 13 };
/* The output bounds the work on records that decode, but not on those that fail. */
enum { FAILURES_IN_A_JOB = 32 };

/* Its arrays are by enum rw_record_part. */
struct fetched {
    struct rw_slice bytes[2], header[2];
    int32_t partition;
    int64_t offset;
};

static void read_header(struct rw_slice message, struct fetched *r)
{
    struct rw_slice value = {0};
    struct rw_str name = RW_STR_NULL;
    for (struct rw_pb_field f; rw_pb_next(&message, &f);)
        if (f.number == HEADER_NAME)
            name = (struct rw_str){(const char *)f.bytes.p, (int32_t)f.bytes.n};
        else if (f.number == HEADER_VALUE)
            value = f.bytes;
    for (enum rw_record_part part = RW_RECORD_KEY; part <= RW_RECORD_VALUE; part++)
        if (rw_str_eq(name, rw_framed_header_name(part)))
            r->header[part] = value;
}

static struct fetched read_record(struct rw_slice message)
{
    struct fetched r = {0};
    for (struct rw_pb_field f; rw_pb_next(&message, &f);)
        if (f.number == KEY || f.number == VALUE)
            r.bytes[f.number == KEY ? RW_RECORD_KEY : RW_RECORD_VALUE] = f.bytes;
        else if (f.number == HEADERS)
            read_header(f.bytes, &r);
        else if (f.number == PARTITION)
            r.partition = (int32_t)f.value;
        else if (f.number == OFFSET)
            r.offset = (int64_t)f.value;
    return r;
}

/* ---- on a worker ---- */

struct shift {
    struct rw_rpc_decoding *d;
    struct {
        struct rw_schema_key key;
        struct rw_schema *schema;
        int32_t id;
    } last[2]; /* by part */
    int failures;
    struct rw_rpc_record scratch;
};

static int find_schema(struct shift *s, enum rw_record_part part, struct rw_schema_key key,
                       struct rw_err *ret_err)
{
    struct rw_rpc_decoding *d = s->d;
    if (s->last[part].schema && s->last[part].key.id == key.id &&
        rw_uuid_eq(s->last[part].key.guid, key.guid))
        return RW_OK;
    rw_schema_release(s->last[part].schema);
    s->last[part].schema = NULL;
    s->last[part].key = key;
    const int rc = rw_schemas_parse(d->broker, key, &s->last[part].schema, ret_err);
    s->last[part].id = key.id >= 0 ? key.id : rw_schemas_id(d->broker, key);
    d->must_wait |= rc == RW_E_NOT_FOUND && !d->has_waited;
    if (rc == RW_E_NOT_FOUND && d->has_waited && d->wait.code)
        return rw_err_set(ret_err, rc,
                          "this broker lacks its schema, and cannot reach the registry's writer");
    return rc;
}

static void add_message_name(struct rw_buf *out, const struct rw_framed *framed,
                             const struct rw_schema *schema, enum rw_record_part part)
{
    struct rw_record_name type;
    const int rc = rw_framed_record_name(framed, schema, &type);
    out->failed |= rc == RW_E_NOMEM;
    if (!rc)
        rw_pb_put_text(out, part == RW_RECORD_KEY ? KEY_MESSAGE : VALUE_MESSAGE, type.name);
}

static int add_part(struct shift *s, const struct fetched *r, enum rw_record_part part,
                    struct rw_err *ret_err)
{
    struct rw_rpc_decoding *d = s->d;
    struct rw_framed framed;
    if (!rw_framed_by_header(r->bytes[part], r->header[part], &framed))
        return RW_OK;
    int rc = find_schema(s, part, rw_schema_key_of(&framed), ret_err);
    if (rc == RW_E_NOT_FOUND)
        return rw_framed_is_number(&framed, part) ? RW_OK : rc;
    rw_buf_clear(&d->json);
    if (!rc)
        rc = rw_framed_to_json(&framed, s->last[part].schema, &d->json, ret_err);
    s->failures += rc != RW_OK;
    d->out.failed |= rc == RW_E_NOMEM;
    if (!rc)
        rw_pb_put_bytes(&d->out, part == RW_RECORD_KEY ? KEY_JSON : VALUE_JSON,
                        rw_slice(d->json.p, d->json.n));
    if (!rc && rw_schema_format(s->last[part].schema) == RW_SCHEMA_PROTOBUF)
        add_message_name(&d->out, &framed, s->last[part].schema, part);
    if (s->last[part].id >= 0)
        rw_pb_put_int(&d->out, part == RW_RECORD_KEY ? KEY_SCHEMA_ID : VALUE_SCHEMA_ID,
                      s->last[part].id);
    return rc;
}

/* Adds nothing if it must wait. */
static void add_record(struct shift *s, struct rw_slice message)
{
    struct rw_rpc_decoding *d = s->d;
    const struct fetched r = read_record(message);
    const size_t before = d->out.n, opened = rw_pb_open(&d->out, RECORDS);
    struct rw_buf why = {0};
    struct rw_err err;
    rw_buf_add(&d->out, message.p, message.n);
    rw_rpc_put_dead_letter(&d->out, message, &s->scratch);
    if (add_part(s, &r, RW_RECORD_KEY, &err))
        rw_buf_printf(&why, "key: %s", err.text);
    if (add_part(s, &r, RW_RECORD_VALUE, &err))
        rw_buf_printf(&why, "%svalue: %s", why.n ? "; " : "", err.text);
    if (why.n)
        rw_pb_put_text(&d->out, DECODE_ERROR, rw_str(rw_buf_cstr(&why)));
    rw_pb_close(&d->out, opened);
    d->out.failed |= why.failed;
    if (d->must_wait)
        d->out.n = before;
    else
        d->undecoded += why.n > 0;
    rw_buf_deinit(&why);
}

static bool has_work(const struct rw_rpc_decoding *d)
{
    return d->rest.n > 0 && d->out.n < d->until && !d->out.failed;
}

static void decode_on_worker(struct rw_job *job)
{
    struct rw_rpc_decoding *d = RW_CONTAINER(job, struct rw_rpc_decoding, job);
    struct shift s = {.d = d};
    struct rw_slice behind = d->rest;
    struct rw_pb_field f;
    while (has_work(d) && !d->must_wait && s.failures < FAILURES_IN_A_JOB &&
           rw_pb_next(&behind, &f)) {
        add_record(&s, f.bytes);
        if (!d->must_wait)
            d->rest = behind;
    }
    rw_schema_release(s.last[RW_RECORD_KEY].schema);
    rw_schema_release(s.last[RW_RECORD_VALUE].schema);
    rw_free(s.scratch.headers);
}

/* ---- on the call's shard ---- */

static void come_back(struct rw_rpc_decoding *d)
{
    d->is_away = false;
    d->call->away--;
    rw_rpc_wake(d->call);
}

static void job_done(struct rw_job *job)
{
    come_back(RW_CONTAINER(job, struct rw_rpc_decoding, job));
}

static void caught_up(struct rw_schemas_wait *w)
{
    struct rw_rpc_decoding *d = RW_CONTAINER(w, struct rw_rpc_decoding, wait);
    d->must_wait = false;
    d->has_waited = true;
    come_back(d);
}

static void go_away(struct rw_rpc_decoding *d)
{
    d->is_away = true;
    d->call->away++;
    if (d->must_wait) {
        d->wait = (struct rw_schemas_wait){.done = caught_up};
        rw_schemas_wait(d->call->shard, &d->wait);
    } else {
        d->job = (struct rw_job){.work = decode_on_worker, .done = job_done};
        rw_shard_submit(d->call->shard, RW_JOB_SCHEMA, &d->job);
    }
}

void rw_rpc_decoding_begin(struct rw_rpc_decoding *d, struct rw_rpc_call *call,
                           const struct rw_buf *page, size_t until)
{
    rw_buf_clear(&d->out);
    d->undecoded = 0;
    d->call = call;
    d->broker = call->shard->broker;
    d->rest = rw_slice(page->p, page->n);
    d->until = until;
    d->has_waited = false;
}

static void take_cursors_back(struct rw_slice left_out, struct rw_rpc_reader *reader)
{
    rw_rpc_reader_forget(reader);
    for (struct rw_pb_field f; rw_pb_next(&left_out, &f);) {
        const struct fetched r = read_record(f.bytes);
        if (r.offset < reader->cursors[r.partition].next)
            reader->cursors[r.partition].next = r.offset;
    }
}

bool rw_rpc_decoding_ends(struct rw_rpc_decoding *d, struct rw_rpc_reader *reader)
{
    if (d->is_away)
        return false;
    rw_rpc_hold(d->call, &d->held, d->out.cap + d->json.cap);
    if (has_work(d)) {
        go_away(d);
        return false;
    }
    if (d->out.failed)
        rw_rpc_no_memory(d->call);
    else if (d->rest.n > 0)
        take_cursors_back(d->rest, reader);
    return !d->call->has_ended;
}

void rw_rpc_decoding_deinit(struct rw_rpc_decoding *d)
{
    rw_buf_deinit(&d->out);
    rw_buf_deinit(&d->json);
}
