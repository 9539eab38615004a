/*
 * Ingestion over HTTP and gRPC. The routes of Loki, OTLP and Elasticsearch answer as their
 * protocols say. Those for lines have no protocol, and use the statuses on which shippers agree:
 * all repeat a request after 503, and none after 422. They differ on 429 and 400
 * (docs/logs/ingestion.md).
 */
#include <inttypes.h>
#include "base/assert.h"
#include "base/crc32c.h"
#include "base/mem.h"
#include "config/memory.h"
#include "broker/authorization/attribution.h"
#include "broker/http/subrequest.h"
#include "broker/http/unpacked.h"
#include "broker/http/warnings.h"
#include "broker/ingest/ingest.h"
#include "broker/ingest/options.h"
#include "broker/ingest/write.h"
#include "broker/metrics/metrics.h"
#include "ingest/encodings.h"
#include "ingest/formats.h"
#include "line/message_field.h"

#define PROTOBUF      "application/x-protobuf"
#define EXPANSION_MAX 8 /* records with their labels, in units of the largest body */
#define USUAL_RATIO   8 /* of compression */
/* With such a budget, the number of workers is bound enough for what is unpacked. */
#define AMPLE_BUDGET_BYTES (INT64_C(2) << 30)

struct format {
    /* One of the two. */
    rw_ingest_decoder *decode;
    void (*decode_for_index)(struct rw_ingest *in, struct rw_str body, struct rw_str index);
    bool is_protobuf;
    bool snappy;            /* whatever Content-Encoding says */
    const char *reply_type; /* NULL: the answer is 204 */
    bool creates;           /* the answer is 201 */
    int rejected_status;    /* if some entries are rejected, and there is no reply to name them */
};

struct push {
    struct rw_ingest_write write;
    struct rw_http_call *call;
    struct format format;
    const char *encoding;
    struct rw_str index, message_fields;
    uint32_t body_crc;
    size_t bytes_max;
    size_t unpacked; /* held until the answer, since the records made of it may be as large */
    bool has_ample_memory, lacks_room, is_binary;
};

/* Room is taken before it is filled. A body need not tell its size, so a guess grows until it fits.
 */
static int decompress_in_budget(struct push *p, const char *encoding, struct rw_slice packed,
                                size_t announced, struct rw_buf *out)
{
    if (p->has_ample_memory)
        return rw_ingest_decompress(encoding, packed, p->bytes_max, out);
    const size_t before = p->unpacked;
    size_t room = 0, guess = announced ? announced : USUAL_RATIO * packed.n;
    int rc = RW_E_TOO_BIG;
    for (; rc == RW_E_TOO_BIG && room < p->bytes_max; guess = 4 * room) {
        room = guess < p->bytes_max ? guess : p->bytes_max;
        rw_buf_deinit(out);
        p->lacks_room = !rw_http_hold_unpacked(p->call, &p->unpacked, before + room);
        rc = p->lacks_room ? RW_E_AGAIN : rw_ingest_decompress(encoding, packed, room, out);
    }
    rw_http_hold_unpacked(p->call, &p->unpacked, before + out->n);
    return rc;
}

static struct rw_str decompress(struct push *p, const char *encoding, struct rw_str body,
                                struct rw_buf *out)
{
    struct rw_ingest *in = &p->write.in;
    const struct rw_slice packed = rw_slice(body.p, (size_t)body.n);
    if (!strcmp(encoding, "none") || in->err.code || !body.n)
        return body;
    const uint64_t announced = rw_ingest_announced_size(encoding, packed);
    if (announced > p->bytes_max) {
        rw_err_set(&in->err, RW_E_TOO_BIG,
                   "the body announces %" PRIu64
                   " bytes unpacked, more than %zu (rollway.ingest.request.max.bytes)%s",
                   announced, p->bytes_max, strcasecmp(encoding, "gzip") ? "" : ", or is cut off");
        return RW_STR_LIT("");
    }
    int rc = decompress_in_budget(p, encoding, packed, (size_t)announced, out);
    if (p->lacks_room)
        rw_err_set(&in->err, rc,
                   "too many unpacked bodies are in memory (rollway.memory.bytes); try again");
    else if (rc == RW_E_TOO_BIG)
        rw_err_set(
            &in->err, rc,
            "the body decompresses to more than %zu bytes (rollway.ingest.request.max.bytes)",
            p->bytes_max);
    else if (rc)
        rw_err_set(&in->err, rc, "cannot decompress the body as %s: %s", encoding,
                   rw_code_text(rc));
    return rw_ingest_text(out);
}

static void push_message_fields(struct rw_ingest *in, struct rw_str names)
{
    struct rw_buf key = {0};
    rw_buf_printf(&key, RW_LINE_MESSAGE_FIELD "%.*s", names.n, names.p);
    rw_ingest_push_copy(in, rw_ingest_text(&key), RW_STR_LIT(""));
    in->batches.failed |= key.failed;
    rw_buf_deinit(&key);
}

/* On a worker. */
static void decode_body(struct rw_ingest_write *w)
{
    struct push *p = RW_CONTAINER(w, struct push, write);
    struct rw_buf outer = {0}, inner = {0};
    struct rw_str body = {(const char *)p->call->body.p, (int32_t)p->call->body.n};
    body = decompress(p, p->encoding, body, &outer);
    if (p->format.snappy && !strcasestr(p->encoding, "snappy"))
        body = decompress(p, "snappy", body, &inner);
    p->body_crc = rw_crc32c(0, p->call->body.p, p->call->body.n);
    p->is_binary = !w->in.err.code && !p->format.is_protobuf &&
                   rw_ingest_is_protobuf(p->call->req->content_type, body);
    if (p->message_fields.n > 0)
        push_message_fields(&w->in, p->message_fields);
    if (p->is_binary)
        rw_ingest_fail(&w->in, "the body is protobuf, and this route reads text: send OTLP to "
                               "/v1/logs, and Loki's format to /loki/api/v1/push");
    else if (p->format.decode)
        p->format.decode(&w->in, body);
    else
        p->format.decode_for_index(&w->in, body, p->index);
    rw_buf_deinit(&outer);
    rw_buf_deinit(&inner);
}

/* Shippers expect an answer without a body. */
static void report_untimed(struct rw_http_call *call, const struct rw_ingest *in)
{
    rw_metric_add(call->shard->metrics, RW_METRIC_INGEST_UNTIMED, (int64_t)in->untimed);
    rw_buf_printf(&call->headers,
                  "X-Rollway-Untimed: %" PRIu64 " of %" PRIu64
                  " lines got the time of arrival; %s\r\n",
                  in->untimed, in->accepted,
                  in->why_untimed ? in->why_untimed
                                  : "no time was found in them: set _time_field or _time_format");
}

static void answer_push(struct rw_ingest_write *w)
{
    struct push *p = RW_CONTAINER(w, struct push, write);
    const struct rw_ingest *in = &w->in;
    rw_http_hold_unpacked(p->call, &p->unpacked, 0);
    if (!in->err.code && in->untimed)
        report_untimed(p->call, in);
    if (!in->err.code && in->accepted)
        rw_http_warn_if_resent(p->call, w->topic, p->body_crc);
    if (!in->err.code && in->rejected && p->format.reply_type)
        rw_http_warn_rejected(p->call, NULL, 200, in->why_rejected);
    if (p->lacks_room || p->is_binary)
        rw_http_fail(p->call, p->lacks_room ? 429 : 415, "%s", in->err.text);
    else if (in->err.code)
        rw_http_fail(p->call, in->err.code == RW_E_TOO_BIG ? 413 : rw_http_status_of(in->err.code),
                     "%s", in->err.text);
    else if (p->format.reply_type)
        rw_http_answer(p->call, p->format.creates ? 201 : 200, p->format.reply_type, in->reply.p,
                       in->reply.n);
    else if (in->rejected)
        rw_http_fail(p->call, p->format.rejected_status,
                     "%" PRIu64 " stored, %" PRIu64 " rejected: %s", in->accepted, in->rejected,
                     in->why_rejected);
    else
        rw_http_answer_text(p->call, 204, RW_HTTP_TEXT, "");
    rw_ingest_write_deinit(w);
    rw_free(p);
}

/* False: the call has been refused. Bytes count as they were sent. */
static bool may_push(struct rw_http_call *call, struct rw_str topic)
{
    struct rw_shard *s = call->shard;
    struct rw_err err;
    if (rw_ingest_check_rights(s, &call->principal, topic, &err)) {
        rw_http_fail(call, 403, "%s", err.text);
        return false;
    }
    const struct rw_limit limit = rw_quota_of(s, &call->principal, RW_STR_NULL, RW_QUOTA_PRODUCE);
    if (rw_http_subrequest_of(call)) /* it has waited for its quota instead */
        return true;
    const int32_t wait_ms = rw_quota_try(s, limit, (double)call->body.n);
    rw_attribute_pause(s, &call->principal, "http", RW_QUOTA_PRODUCE, wait_ms);
    if (wait_ms > 0)
        rw_http_fail_for_quota(call, wait_ms, "producer_byte_rate");
    return wait_ms == 0;
}

static void start_push(struct rw_http_call *call, struct format format)
{
    const struct rw_broker_config *config = rw_config_broker(call->shard->broker->config);
    const char *encoding = rw_ingest_encoding_of(call->req->content_encoding, call->body);
    if (strcasestr(call->req->content_type, "multipart/")) {
        rw_http_fail(call, 415, "multipart forms are not read; use curl --data-binary @FILE");
        return;
    }
    if (strcasestr(call->req->content_type, "msgpack")) {
        rw_http_fail(call, 415, "MessagePack is not read; set the shipper's format to JSON");
        return;
    }
    if (!rw_ingest_knows_encoding(encoding)) {
        rw_http_fail(call, 415,
                     "the body is packed as %s; use gzip, deflate, zstd, snappy, lz4 or nothing",
                     encoding);
        return;
    }
    struct rw_str topic = rw_http_param(call, "topic");
    if (topic.n < 0)
        topic = rw_str(call->req->topic[0] ? call->req->topic : config->ingest_topic);
    struct rw_ingest_options options;
    struct rw_str message_fields;
    if (!rw_ingest_read_options(call, &options, &message_fields) || !may_push(call, topic))
        return;
    options.bytes_max = EXPANSION_MAX * (size_t)config->ingest_bytes_max;
    const struct rw_http_subrequest *sub = rw_http_subrequest_of(call);
    rw_attribute_bytes(call->shard, &call->principal, sub ? "grpc" : "http", RW_QUOTA_PRODUCE,
                       topic, call->body.n);
    struct push *p = call->state = rw_alloc(sizeof(*p));
    if (!p) {
        rw_http_fail(call, 503, "out of memory");
        return;
    }
    *p = (struct push){.call = call,
                       .format = format,
                       .encoding = encoding,
                       .index = rw_http_wildcard(call),
                       .message_fields = message_fields,
                       .bytes_max = sub ? sub->body_max : (size_t)config->ingest_bytes_max};
    p->has_ample_memory =
        rw_config_memory_budget(call->shard->broker->config) >= AMPLE_BUDGET_BYTES;
    options.sender = rw_hash_str(rw_str(call->peer.text));
    p->write = (struct rw_ingest_write){.shard = call->shard,
                                        .topic = topic,
                                        .by = call->principal,
                                        .options = options,
                                        .decode = decode_body,
                                        .done = answer_push};
    rw_ingest_write_start(&p->write);
}

void rw_ingest_hurry(struct rw_http_call *call)
{
    rw_ingest_write_hurry(&((struct push *)call->state)->write);
}

/* Unless they are told otherwise, curl calls JSON a form, fetch() text, and others nothing. */
static bool is_json(const struct rw_http_call *call)
{
    const char *type = call->req->content_type;
    if (!type[0])
        return call->body.n >= 2 && !memcmp(call->body.p, "{\"", 2);
    return strcasestr(type, "json") || strstr(type, "x-www-form") || strstr(type, "text/plain");
}

static void push_lines(struct rw_http_call *call)
{
    start_push(call, (struct format){.decode = rw_ingest_lines, .rejected_status = 422});
}

static void push_loki(struct rw_http_call *call)
{
    if (is_json(call))
        start_push(call, (struct format){.decode = rw_ingest_loki_json, .rejected_status = 400});
    else
        start_push(call, (struct format){.decode = rw_ingest_loki_protobuf,
                                         .is_protobuf = true,
                                         .snappy = true,
                                         .rejected_status = 400});
}

static void push_otlp(struct rw_http_call *call)
{
    if (is_json(call))
        start_push(call,
                   (struct format){.decode = rw_ingest_otlp_json, .reply_type = RW_HTTP_JSON});
    else
        start_push(call, (struct format){.decode = rw_ingest_otlp_protobuf,
                                         .is_protobuf = true,
                                         .reply_type = PROTOBUF});
}

static void push_bulk(struct rw_http_call *call)
{
    rw_buf_add_str(&call->headers, RW_ELASTIC_HEADER);
    start_push(call,
               (struct format){.decode_for_index = rw_ingest_bulk, .reply_type = RW_HTTP_JSON});
}

static void push_document(struct rw_http_call *call)
{
    rw_buf_add_str(&call->headers, RW_ELASTIC_HEADER);
    start_push(call, (struct format){.decode_for_index = rw_ingest_single,
                                     .reply_type = RW_HTTP_JSON,
                                     .creates = true});
}

#define WRITES RW_HTTP_POST | RW_HTTP_PUT, RW_HTTP_INGEST

/* The paths under /insert are those of VictoriaLogs, so that its shippers' settings work here. */
const struct rw_http_route rw_ingest_routes[] = {
    {"/api/v1/ingest", RW_HTTP_BUSY_IS_503 | WRITES, push_lines},
    {"/insert/jsonline", RW_HTTP_BUSY_IS_503 | WRITES, push_lines},
    {"/loki/api/v1/push", WRITES, push_loki},
    {"/api/prom/push", WRITES, push_loki},
    {"/insert/loki/api/v1/push", WRITES, push_loki},
    {"/v1/logs", WRITES, push_otlp},
    {"/otlp/v1/logs", WRITES, push_otlp},
    {"/insert/opentelemetry/v1/logs", WRITES, push_otlp},
    {"/_bulk", WRITES, push_bulk},
    {"/*/_bulk", WRITES, push_bulk},
    {"/*/_doc/_bulk", WRITES, push_bulk},
    {"/*/_doc", WRITES, push_document},
    {"/insert/elasticsearch/*/_doc", WRITES, push_document},
    {"/insert/elasticsearch/_bulk", WRITES, push_bulk},
    {"/insert/elasticsearch/*/_bulk", WRITES, push_bulk},
    {"/insert/elasticsearch/*/_doc/_bulk", WRITES, push_bulk},
    {"/system/events", WRITES, push_document}, /* rsyslog's default index and type */
    /* With an id, which is not kept. */
    {"/*/_doc/**", WRITES, push_document},
    {"/*/_create/**", WRITES, push_document},
    {"/insert/elasticsearch/*/_doc/**", WRITES, push_document},
    {"/insert/elasticsearch/*/_create/**", WRITES, push_document},
    {0}};
