/*
 * OpenTelemetry's ExportLogsServiceRequest: resources, in them scopes, in them log records. The
 * body becomes the line. Attributes that identify a resource become labels, all others metadata.
 * Names get "_" for each ".", which LogQL does not allow in them.
 */
#include <inttypes.h>
#include <stdio.h>
#include <strings.h>
#include "base/assert.h"
#include "base/base64.h"
#include "base/json.h"
#include "base/protobuf.h"
#include "ingest/formats.h"
#include "ingest/join.h"
#include "ingest/protobuf.h"
#include "line/text.h"
#include "ingest/times.h"
#include "ingest/ignore.h"

#define DEPTH_MAX       32
#define MEMBER_NAME_MAX 128

enum { ANY_STRING = 1, ANY_BOOL, ANY_INT, ANY_DOUBLE, ANY_ARRAY, ANY_MAP, ANY_BYTES };
enum { PAIR_KEY = 1, PAIR_VALUE };
enum { LIST_ITEMS = 1 };                             /* of requests, resources, arrays and maps */
enum { GROUP_OWNER = 1, GROUP_ITEMS, GROUP_SCHEMA }; /* of ResourceLogs and ScopeLogs */
enum { SCOPE_NAME = 1, SCOPE_VERSION, SCOPE_ATTRIBUTES };
enum {
    LOG_TIME = 1,
    LOG_SEVERITY,
    LOG_SEVERITY_TEXT,
    LOG_BODY = 5,
    LOG_ATTRIBUTES,
    LOG_FLAGS = 8,
    LOG_TRACE_ID,
    LOG_SPAN_ID,
    LOG_OBSERVED_TIME,
    LOG_EVENT_NAME
};

static const struct rw_proto_name any_names[] = {
    {"stringValue", ANY_STRING}, {"boolValue", ANY_BOOL},
    {"intValue", ANY_INT},       {"doubleValue", ANY_DOUBLE},
    {"arrayValue", ANY_ARRAY},   {"kvlistValue", ANY_MAP},
    {"bytesValue", ANY_BYTES},   {0}};
static const struct rw_proto_name pair_names[] = {{"key", PAIR_KEY}, {"value", PAIR_VALUE}, {0}};
static const struct rw_proto_name list_names[] = {
    {"values", LIST_ITEMS}, {"attributes", LIST_ITEMS}, {"resourceLogs", LIST_ITEMS}, {0}};
static const struct rw_proto_name group_names[] = {
    {"resource", GROUP_OWNER},   {"scope", GROUP_OWNER},      {"scopeLogs", GROUP_ITEMS},
    {"logRecords", GROUP_ITEMS}, {"schemaUrl", GROUP_SCHEMA}, {0}};
static const struct rw_proto_name scope_names[] = {
    {"name", SCOPE_NAME}, {"version", SCOPE_VERSION}, {"attributes", SCOPE_ATTRIBUTES}, {0}};
static const struct rw_proto_name log_names[] = {{"timeUnixNano", LOG_TIME},
                                                 {"severityNumber", LOG_SEVERITY},
                                                 {"severityText", LOG_SEVERITY_TEXT},
                                                 {"body", LOG_BODY},
                                                 {"attributes", LOG_ATTRIBUTES},
                                                 {"flags", LOG_FLAGS},
                                                 {"traceId", LOG_TRACE_ID},
                                                 {"spanId", LOG_SPAN_ID},
                                                 {"observedTimeUnixNano", LOG_OBSERVED_TIME},
                                                 {"eventName", LOG_EVENT_NAME},
                                                 {0}};

/* ---- values ---- */

struct pair {
    struct rw_json_value key;
    struct rw_proto value;
};

static struct pair read_pair(struct rw_proto m)
{
    struct pair pair = {.key.text = RW_STR_LIT(""), .value.in = m.in};
    for (struct rw_proto_field f; rw_proto_next(&m, pair_names, &f);) {
        if (f.number == PAIR_KEY)
            pair.key = f.value;
        else if (f.number == PAIR_VALUE)
            pair.value = rw_proto_enter(&m, &f);
    }
    return pair;
}

static void put_string(struct rw_ingest *in, const struct rw_json_value *v, bool quoted)
{
    struct rw_str text = rw_ingest_json_text(v, &in->name);
    if (quoted)
        rw_json_quote(&in->value, text.p, (size_t)text.n);
    else
        rw_buf_add(&in->value, text.p, (size_t)text.n);
}

static void put_binary_scalar(struct rw_buf *out, const struct rw_proto_field *f, bool quoted)
{
    struct rw_json j;
    double real;
    rw_json_init(&j, out, 0);
    if (f->number == ANY_BOOL) {
        rw_json_bool(&j, NULL, f->scalar != 0);
    } else if (f->number == ANY_INT) {
        rw_json_int(&j, NULL, (int64_t)f->scalar);
    } else if (f->number == ANY_DOUBLE) {
        memcpy(&real, &f->scalar, sizeof(real));
        rw_json_double(&j, NULL, real);
    } else {
        rw_buf_add_str(out, quoted ? "\"" : "");
        rw_base64_encode(RW_BASE64_STANDARD, rw_slice(f->value.text.p, (size_t)f->value.text.n),
                         out);
        rw_buf_add_str(out, quoted ? "\"" : "");
    }
}

static void put_any(struct rw_proto any, int depth);

static void put_list(struct rw_proto list, bool is_map, int depth)
{
    struct rw_buf *out = &list.in->value;
    const char *comma = "";
    if (depth > DEPTH_MAX)
        rw_ingest_fail(list.in, "a value is nested deeper than %d levels", DEPTH_MAX);
    rw_buf_add_u8(out, is_map ? '{' : '[');
    for (struct rw_proto_field f; rw_proto_next(&list, list_names, &f);) {
        if (f.number != LIST_ITEMS)
            continue;
        struct rw_proto item = rw_proto_enter(&list, &f);
        rw_buf_add_str(out, comma);
        comma = ",";
        if (is_map) {
            struct pair pair = read_pair(item);
            put_string(list.in, &pair.key, true);
            rw_buf_add_u8(out, ':');
            item = pair.value;
        }
        put_any(item, depth);
    }
    rw_buf_add_u8(out, is_map ? '}' : ']');
}

/* Appends an AnyValue to in->value as JSON; at depth 0 a string goes without quotes. */
static void put_any(struct rw_proto any, int depth)
{
    struct rw_proto_field f;
    bool found;
    while ((found = rw_proto_next(&any, any_names, &f)) && f.number > ANY_BYTES)
        continue; /* of a later version */
    if (!found)
        rw_buf_add_str(&any.in->value, depth ? "null" : "");
    else if (f.number == ANY_ARRAY || f.number == ANY_MAP)
        put_list(rw_proto_enter(&any, &f), f.number == ANY_MAP, depth + 1);
    else if (f.number == ANY_STRING || (any.json && f.number == ANY_BYTES))
        put_string(any.in, &f.value, depth > 0);
    else if (any.json)
        put_string(any.in, &f.value,
                   depth > 0 && f.value.kind == RW_JSON_STRING && !rw_json_is_number(f.value.text));
    else
        put_binary_scalar(&any.in->value, &f, depth > 0);
}

static struct rw_str text_of_any(struct rw_proto any)
{
    any.in->value.n = 0;
    put_any(any, 0);
    return rw_ingest_text(&any.in->value);
}

/* ---- headers ---- */

static bool identifies_resource(struct rw_str name)
{
    static const char *const names[] = {"service_name",
                                        "service_namespace",
                                        "service_instance_id",
                                        "deployment_environment",
                                        "deployment_environment_name",
                                        "host_name",
                                        "cloud_region",
                                        "cloud_availability_zone",
                                        "container_name",
                                        "k8s_cluster_name",
                                        "k8s_namespace_name",
                                        "k8s_deployment_name",
                                        "k8s_replicaset_name",
                                        "k8s_statefulset_name",
                                        "k8s_daemonset_name",
                                        "k8s_cronjob_name",
                                        "k8s_job_name",
                                        "k8s_pod_name",
                                        "k8s_container_name"};
    for (size_t i = 0; i < RW_COUNT(names); i++)
        if (rw_str_is(name, names[i]))
            return true;
    return false;
}

static bool enter_map(struct rw_proto any, struct rw_proto *ret_map)
{
    struct rw_proto_field f;
    if (!rw_proto_next(&any, any_names, &f) || f.number != ANY_MAP)
        return false;
    *ret_map = rw_proto_enter(&any, &f);
    return true;
}

/* The member "id" of the map "user" as "user_id". text_of_any() has checked the depth. */
static void push_members(struct rw_proto map, struct rw_str outer)
{
    struct rw_ingest *in = map.in;
    char path[MEMBER_NAME_MAX];
    if (outer.n >= MEMBER_NAME_MAX || rw_ingest_ignores_header(in, outer))
        return;
    memcpy(path, outer.p, (size_t)outer.n);
    path[outer.n] = '_';
    for (struct rw_proto_field f; rw_proto_next(&map, list_names, &f);) {
        if (f.number != LIST_ITEMS)
            continue;
        struct pair pair = read_pair(rw_proto_enter(&map, &f));
        struct rw_str key = rw_ingest_without_dots(in, rw_ingest_json_text(&pair.key, &in->name));
        struct rw_str name = {path, outer.n + 1 + key.n};
        struct rw_proto inner;
        if (name.n > MEMBER_NAME_MAX)
            continue;
        memcpy(path + outer.n + 1, key.p, (size_t)key.n);
        if (enter_map(pair.value, &inner))
            push_members(inner, name);
        else
            rw_ingest_push_copy(in, name, text_of_any(pair.value));
    }
}

static void push_attribute(struct rw_proto attribute, bool of_resource)
{
    struct rw_ingest *in = attribute.in;
    struct pair pair = read_pair(attribute);
    struct rw_str value = text_of_any(pair.value), name = rw_ingest_json_text(&pair.key, &in->name);
    name = rw_ingest_without_dots(in, name);
    if (of_resource && identifies_resource(name))
        rw_ingest_push_label(in, name, value);
    else
        rw_ingest_push_metadata(in, name, value);
    struct rw_proto map;
    if (value.n > 0 && value.p[0] == '{' && enter_map(pair.value, &map))
        push_members(map, name);
}

static void push_text(struct rw_ingest *in, const char *name, const struct rw_proto_field *f)
{
    if (f->value.text.n)
        rw_ingest_push_metadata(in, rw_str(name), rw_ingest_json_text(&f->value, &in->value));
}

/* In lower-case hexadecimal, as tracing systems link to it. JSON should have that, but protobuf's
 * own mapping writes base64. An id of zeros means that there is none. */
static void push_id(const struct rw_proto *log, const char *name, struct rw_proto_field f)
{
    static const char digits[] = "0123456789abcdef";
    struct rw_ingest *in = log->in;
    struct rw_str id = rw_ingest_json_text(&f.value, &in->name);
    char hex[65] = "";
    in->value.n = 0;
    const bool is_base64 = log->json && id.n && id.p[id.n - 1] == '=' &&
                           rw_base64_decode(RW_BASE64_STANDARD, id, &in->value) == RW_OK;
    const bool is_text = log->json && !is_base64;
    if (is_base64)
        id = rw_ingest_text(&in->value);
    for (size_t i = 0; i < (size_t)id.n * (is_text ? 1 : 2) && i + 1 < sizeof(hex); i++)
        hex[i] =
            is_text ? rw_text_lower(id.p[i]) : digits[(uint8_t)id.p[i / 2] >> (i % 2 ? 0 : 4) & 15];
    if (hex[strspn(hex, "0")])
        rw_ingest_push_metadata(in, rw_str(name), rw_str(hex));
}

/* Each has four numbers. */
static const char *const levels[] = {"trace", "debug", "info", "warn", "error", "fatal"};

/* Some senders write the enum's name in JSON: SEVERITY_NUMBER_WARN2. */
static int64_t severity_of_name(struct rw_str text)
{
    const size_t prefix = strlen("SEVERITY_NUMBER_");
    for (size_t i = 0; i < RW_COUNT(levels); i++) {
        const size_t n = strlen(levels[i]);
        if ((size_t)text.n < prefix + n || strncasecmp(text.p + prefix, levels[i], n) != 0)
            continue;
        const char last = text.p[text.n - 1];
        return 4 * (int64_t)i + (last >= '2' && last <= '4' ? last - '0' : 1);
    }
    return 0;
}

static void push_number(struct rw_ingest *in, const char *name, int64_t number)
{
    char text[24];
    snprintf(text, sizeof(text), "%" PRId64, number);
    if (number > 0) /* behind the attributes, and never a reason to reject the record */
        rw_ingest_push_copy(in, rw_str(name), rw_str(text));
}

/* The first of a level's four numbers says no more than the level, from which a search has it. */
static void push_severity(const struct rw_proto *log, const struct rw_proto_field *f)
{
    const int64_t number = !log->json || rw_json_is_number(f->value.text)
                               ? rw_proto_int(log, f)
                               : severity_of_name(f->value.text);
    const bool has_level = number > 0 && (size_t)(number - 1) / 4 < RW_COUNT(levels);
    if (has_level)
        rw_ingest_push_level(log->in, rw_str(levels[(number - 1) / 4]));
    if (!has_level || (number - 1) % 4 != 0)
        push_number(log->in, "severity_number", number);
}

static void push_scope(struct rw_proto scope)
{
    for (struct rw_proto_field f; rw_proto_next(&scope, scope_names, &f);) {
        if (f.number == SCOPE_NAME)
            push_text(scope.in, "scope_name", &f);
        else if (f.number == SCOPE_VERSION)
            push_text(scope.in, "scope_version", &f);
        else if (f.number == SCOPE_ATTRIBUTES)
            push_attribute(rw_proto_enter(&scope, &f), false);
    }
}

static void push_resource(struct rw_proto resource)
{
    for (struct rw_proto_field f; rw_proto_next(&resource, list_names, &f);)
        if (f.number == LIST_ITEMS)
            push_attribute(rw_proto_enter(&resource, &f), true);
}

/* ---- records ---- */

static void add_log(struct rw_proto log)
{
    struct rw_proto body = {.in = log.in};
    int64_t time_ns = 0, observed_ns = 0;
    for (struct rw_proto_field f; rw_proto_next(&log, log_names, &f);) {
        if (f.number == LOG_TIME)
            time_ns = rw_ingest_unix_ns(rw_proto_int(&log, &f));
        else if (f.number == LOG_OBSERVED_TIME)
            observed_ns = rw_ingest_unix_ns(rw_proto_int(&log, &f));
        else if (f.number == LOG_BODY)
            body = rw_proto_enter(&log, &f);
        else if (f.number == LOG_ATTRIBUTES)
            push_attribute(rw_proto_enter(&log, &f), false);
        else if (f.number == LOG_SEVERITY)
            push_severity(&log, &f);
        else if (f.number == LOG_SEVERITY_TEXT)
            push_text(log.in, "severity_text", &f);
        else if (f.number == LOG_EVENT_NAME)
            push_text(log.in, "event_name", &f);
        else if (f.number == LOG_FLAGS)
            push_number(log.in, "flags", rw_proto_int(&log, &f));
        else if (f.number == LOG_TRACE_ID)
            push_id(&log, "trace_id", f);
        else if (f.number == LOG_SPAN_ID)
            push_id(&log, "span_id", f);
    }
    const struct rw_str line = text_of_any(body);
    rw_ingest_add_joined(
        log.in, time_ns ? time_ns : rw_ingest_stated_time(log.in, line, observed_ns), line);
}

static void add_each(struct rw_proto *m, const struct rw_proto_name *names, uint64_t number,
                     void (*add)(struct rw_proto item))
{
    struct rw_ingest_mark mark = rw_ingest_mark(m->in);
    for (struct rw_proto_field f; rw_proto_next(m, names, &f);) {
        if (f.number == number)
            add(rw_proto_enter(m, &f));
        rw_ingest_pop(m->in, mark);
    }
}

/* It may come after the items. */
static struct rw_proto owner_of(struct rw_proto group)
{
    for (struct rw_proto_field f; rw_proto_next(&group, group_names, &f);)
        if (f.number == GROUP_OWNER)
            return rw_proto_enter(&group, &f);
    return (struct rw_proto){.in = group.in};
}

/* OTLP has unknown members ignored. They are a mistake only in a request without any record. */
static void note_unknown(const struct rw_proto *group, uint64_t number, const char *name)
{
    if (rw_proto_lacks(group, number))
        group->in->missing_member = name;
}

static void add_scope_logs(struct rw_proto group)
{
    push_scope(owner_of(group));
    add_each(&group, group_names, GROUP_ITEMS, add_log);
    note_unknown(&group, GROUP_ITEMS, "logRecords");
}

static void add_resource_logs(struct rw_proto group)
{
    push_resource(owner_of(group));
    add_each(&group, group_names, GROUP_ITEMS, add_scope_logs);
    note_unknown(&group, GROUP_ITEMS, "scopeLogs");
}

void rw_ingest_otlp_json(struct rw_ingest *in, struct rw_str body)
{
    struct rw_proto request = rw_proto_open(in, body, true);
    add_each(&request, list_names, LIST_ITEMS, add_resource_logs);
    rw_ingest_end_joining(in);
    rw_proto_expect(&request, LIST_ITEMS, "resourceLogs");
    if (in->missing_member && !in->accepted && !in->rejected)
        rw_ingest_fail(in, "the request has no record: expected \"%s\", found other names",
                       in->missing_member);
    if (in->rejected)
        rw_buf_printf(&in->reply,
                      "{\"partialSuccess\":{\"rejectedLogRecords\":\"%" PRIu64
                      "\",\"errorMessage\":\"%s\"}}",
                      in->rejected, in->why_rejected);
    else
        rw_buf_add_str(&in->reply, "{}");
}

void rw_ingest_otlp_protobuf(struct rw_ingest *in, struct rw_str body)
{
    struct rw_proto request = rw_proto_open(in, body, false);
    add_each(&request, list_names, LIST_ITEMS, add_resource_logs);
    rw_ingest_end_joining(in);
    if (!in->rejected)
        return;
    /* partial_success = 1 {rejected_log_records = 1, error_message = 2} */
    in->value.n = 0;
    rw_pb_put_int(&in->value, 1, (int64_t)in->rejected);
    rw_pb_put_text(&in->value, 2, rw_str(in->why_rejected));
    rw_pb_put_bytes(&in->reply, 1, rw_slice(in->value.p, in->value.n));
}
