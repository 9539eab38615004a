/*
 * Loki's push request.
 *
 *   JSON      {"streams": [{"stream": {LABELS}, "values": [["NANOSECONDS", "line", {METADATA}]]}]}
 *   old JSON  {"streams": [{"labels": "{a=\"x\"}", "entries": [{"ts": "RFC 3339", "line": ""}]}]}
 *   protobuf  the field numbers below; the labels are one text, {a="x", b="y"}
 */
#include "base/units.h"
#include "base/unquote.h"
#include "ingest/formats.h"
#include "ingest/join.h"
#include "ingest/protobuf.h"
#include "ingest/times.h"

enum { REQUEST_STREAMS = 1 };
enum { STREAM_LABELS = 1, STREAM_ENTRIES = 2 };
enum { ENTRY_TIME = 1, ENTRY_LINE = 2, ENTRY_METADATA = 3 };

/* ---- JSON ---- */

static void push_members(const struct rw_proto *stream, const struct rw_json_value *object,
                         void (*push)(struct rw_ingest *, struct rw_str, struct rw_str))
{
    struct rw_ingest *in = stream->in;
    struct rw_proto pairs = rw_proto_enter(stream, &(struct rw_proto_field){.value = *object});
    struct rw_json_value name, value;
    while (!in->err.code && rw_json_next_member(&pairs.members, &name, &value) == RW_OK)
        if (value.kind != RW_JSON_NULL)
            push(in, rw_ingest_json_text(&name, &in->name),
                 rw_ingest_json_text(&value, &in->value));
}

/* Scripts also write dates and fractions of seconds. */
static bool read_time(struct rw_str text, int64_t *ret_ns)
{
    int64_t number;
    bool is_integer = rw_units_parse_int(text, &number);
    *ret_ns = is_integer ? rw_ingest_unix_ns(number) : rw_ingest_time_ns(text);
    return is_integer || *ret_ns;
}

static bool add_old_json_entry(struct rw_proto entry)
{
    static const struct rw_proto_name names[] = {{"ts", ENTRY_TIME},
                                                 {"timestamp", ENTRY_TIME},
                                                 {"line", ENTRY_LINE},
                                                 {"structuredMetadata", ENTRY_METADATA},
                                                 {0}};
    struct rw_json_value line = {0};
    int64_t ns = 0;
    for (struct rw_proto_field f; rw_proto_next(&entry, names, &f);) {
        if (f.number == ENTRY_LINE)
            line = f.value;
        else if (f.number == ENTRY_METADATA)
            push_members(&entry, &f.value, rw_ingest_push_metadata);
        else if (!read_time(f.value.text, &ns))
            return false;
    }
    if (line.text.p)
        rw_ingest_add_joined(entry.in, ns, rw_ingest_json_text(&line, &entry.in->value));
    return line.text.p != NULL;
}

/* Telegraf has the label __name, and sends the time at which it read the line. */
static bool is_of_telegraf(const struct rw_ingest *in)
{
    struct rw_slice rest = rw_slice(in->headers.p, in->headers.failed ? 0 : in->headers.n);
    for (struct rw_record_header h; rest.n && rw_record_next_header(&rest, &h) == 1;)
        if (rw_str_eq(h.key, RW_STR_LIT("__name")))
            return true;
    return false;
}

static bool add_json_entry(const struct rw_proto *stream, const struct rw_json_value *entry,
                           bool of_telegraf)
{
    struct rw_json_value time, line, metadata;
    int64_t ns;
    if (entry->kind == RW_JSON_OBJECT)
        return add_old_json_entry(
            rw_proto_enter(stream, &(struct rw_proto_field){.value = *entry}));
    if (entry->kind != RW_JSON_ARRAY)
        return false;
    struct rw_json_scan parts = rw_json_inside(&stream->members, entry);
    if (rw_json_next_element(&parts, &time) || rw_json_next_element(&parts, &line) ||
        !read_time(time.text, &ns))
        return false;
    if (rw_json_next_element(&parts, &metadata) == RW_OK && metadata.kind != RW_JSON_NULL &&
        !rw_str_is(metadata.text, "[]")) /* PHP's empty map */
        push_members(stream, &metadata, rw_ingest_push_metadata);
    const struct rw_str text = rw_ingest_json_text(&line, &stream->in->value);
    rw_ingest_add_joined(stream->in,
                         of_telegraf ? rw_ingest_telegraf_time(stream->in, text, ns) : ns, text);
    return true;
}

/* ---- protobuf ---- */

static bool push_label_set(struct rw_ingest *in, struct rw_str text)
{
    if (text.n < 2 || text.p[0] != '{' || text.p[text.n - 1] != '}')
        return false;
    const char *at = text.p + 1, *end = text.p + text.n - 1; /* the brace ends every strspn() */
    while ((at += strspn(at, ", ")) < end) {
        struct rw_str rest = {at, (int32_t)(end - at)}, name = rw_ingest_take_item(&rest, '=');
        if (name.n >= 2 && name.p[0] == '"')
            name = (struct rw_str){name.p + 1, name.n - 2};
        at = rest.p + strspn(rest.p, " ");
        in->value.n = 0;
        if (!rw_unquote(&at, end, &in->value))
            return false;
        rw_ingest_push_label(in, name, rw_ingest_text(&in->value));
    }
    return true;
}

/* Fields 1 and 2: seconds and nanoseconds, or name and value. */
static void read_pair(struct rw_proto m, struct rw_proto_field ret_pair[2])
{
    ret_pair[0] = ret_pair[1] = (struct rw_proto_field){.value.text = RW_STR_LIT("")};
    for (struct rw_proto_field f; rw_proto_next(&m, NULL, &f);)
        if (f.number <= 2)
            ret_pair[f.number - 1] = f;
}

static void add_binary_entry(struct rw_proto entry)
{
    struct rw_str line = RW_STR_LIT("");
    uint64_t ns = 0;
    for (struct rw_proto_field f, pair[2]; rw_proto_next(&entry, NULL, &f);) {
        if (f.number == ENTRY_LINE) {
            line = f.value.text;
        } else if (f.number == ENTRY_TIME) {
            read_pair(rw_proto_enter(&entry, &f), pair);
            ns = pair[0].scalar < INT64_MAX / 1000000000
                     ? pair[0].scalar * 1000000000 + pair[1].scalar
                     : 0;
        } else if (f.number == ENTRY_METADATA) {
            read_pair(rw_proto_enter(&entry, &f), pair);
            rw_ingest_push_metadata(entry.in, pair[0].value.text, pair[1].value.text);
        }
    }
    rw_ingest_add_joined(entry.in, (int64_t)ns, line);
}

/* ---- both ---- */

/* In two passes, because the labels may come after the entries. */
static void add_stream(struct rw_proto stream)
{
    static const struct rw_proto_name names[] = {{"stream", STREAM_LABELS},
                                                 {"labels", STREAM_LABELS},
                                                 {"values", STREAM_ENTRIES},
                                                 {"entries", STREAM_ENTRIES},
                                                 {0}};
    struct rw_ingest *in = stream.in;
    struct rw_proto_field f;
    for (struct rw_proto m = stream; rw_proto_next(&m, names, &f);) {
        if (f.number != STREAM_LABELS)
            continue;
        if (m.json && f.value.kind != RW_JSON_STRING)
            push_members(&m, &f.value, rw_ingest_push_label);
        else if (!push_label_set(in, rw_ingest_json_text(&f.value, &in->name)))
            rw_ingest_fail(in, "the labels of a stream must look like {name=\"value\"}");
        break;
    }
    struct rw_ingest_mark mark = rw_ingest_mark(in);
    const bool of_telegraf = stream.json && is_of_telegraf(in);
    while (rw_proto_next(&stream, names, &f)) {
        if (f.number != STREAM_ENTRIES)
            continue;
        if (!stream.json)
            add_binary_entry(rw_proto_enter(&stream, &f));
        else if (!add_json_entry(&stream, &f.value, of_telegraf))
            rw_ingest_fail(in, "\"values\" must look like [[\"<Unix nanoseconds>\", \"line\"]]");
        rw_ingest_pop(in, mark);
    }
    rw_proto_expect(&stream, STREAM_ENTRIES, "values");
    rw_proto_expect(&stream, STREAM_LABELS, "stream");
}

static void add_request(struct rw_proto request)
{
    static const struct rw_proto_name names[] = {{"streams", REQUEST_STREAMS}, {0}};
    struct rw_ingest_mark mark = rw_ingest_mark(request.in);
    for (struct rw_proto_field f; rw_proto_next(&request, names, &f);) {
        if (f.number == REQUEST_STREAMS)
            add_stream(rw_proto_enter(&request, &f));
        rw_ingest_pop(request.in, mark);
    }
    rw_ingest_end_joining(request.in);
    rw_proto_expect(&request, REQUEST_STREAMS, "streams");
}

void rw_ingest_loki_json(struct rw_ingest *in, struct rw_str body)
{
    add_request(rw_proto_open(in, body, true));
}

void rw_ingest_loki_protobuf(struct rw_ingest *in, struct rw_str body)
{
    add_request(rw_proto_open(in, body, false));
}
