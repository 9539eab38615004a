/* See spread.h. A service or key goes where Kafka's default partitioner would put it as a key. */
#include "ingest/batches.h"

#include "base/murmur2.h"
#include "base/typed_time.h"
#include "base/varint.h"
#include "line/parse.h"
#include "search/record.h"
#include "search/service_names.h"

static bool take_prefix(struct rw_str *text, struct rw_str prefix)
{
    if (text->n <= prefix.n || memcmp(text->p, prefix.p, (size_t)prefix.n) != 0)
        return false;
    *text = (struct rw_str){text->p + prefix.n, text->n - prefix.n};
    return true;
}

bool rw_spread_parse(struct rw_str text, struct rw_spread *ret_spread)
{
    struct rw_spread s = {RW_SPREAD_BY_TIME, .slice_ms = 1000};
    if (rw_str_is(text, "connection")) {
        s.by = RW_SPREAD_BY_CONNECTION;
    } else if (rw_str_is(text, "service")) {
        s.by = RW_SPREAD_BY_SERVICE;
    } else if (take_prefix(&text, RW_STR_LIT("key:"))) {
        if ((size_t)text.n >= sizeof(s.key))
            return false;
        s.by = RW_SPREAD_BY_KEY;
        memcpy(s.key, text.p, (size_t)text.n);
    } else if (take_prefix(&text, RW_STR_LIT("time:"))) {
        const enum rw_typed reading = rw_typed_span(text, RW_SPAN_MS, &s.slice_ms);
        s.is_doubtful = rw_typed_is_doubtful(reading);
        if (reading == RW_TYPED_UNREADABLE || s.slice_ms <= 0)
            return false;
    } else if (!rw_str_is(text, "time")) {
        return false;
    }
    *ret_spread = s;
    return true;
}

static struct rw_str take_text(const struct rw_buf *headers, size_t *at)
{
    int32_t n = 0;
    *at += rw_varint32_get(headers->p + *at, headers->n - *at, &n);
    *at += (size_t)n;
    return (struct rw_str){(const char *)headers->p + *at - n, n};
}

/* Of a label, or of metadata. Null: there is none. */
static struct rw_str find_header(const struct rw_buf *headers, struct rw_str wanted)
{
    for (size_t at = 0; !headers->failed && at < headers->n;) {
        struct rw_str name = take_text(headers, &at);
        const struct rw_str value = take_text(headers, &at);
        (void)take_prefix(&name, RW_STR_LIT(RW_SEARCH_HEADER_META));
        if (rw_str_eq(name, wanted))
            return value;
    }
    return RW_STR_NULL;
}

/* The value of the first of these names among the headers, or else in the line. */
static struct rw_str find_value(struct rw_ingest *in, const struct rw_str *names,
                                struct rw_str line)
{
    struct rw_line_value v = {.text = RW_STR_NULL};
    for (const struct rw_str *name = names; name->p && v.text.n <= 0; name++)
        v.text = find_header(&in->headers, *name);
    if (v.text.n > 0 || rw_line_parse(RW_LINE_AUTO, NULL, line, &in->spread_fields, NULL) != RW_OK)
        return v.text;
    for (const struct rw_str *name = names; name->p; name++)
        if (rw_line_record_get(&in->spread_fields, *name, &v) && v.kind != RW_LINE_NULL)
            return v.text;
    return RW_STR_NULL;
}

int32_t rw_spread_partition(struct rw_ingest *in, const struct rw_ingest_options *o,
                            int64_t time_ms, struct rw_str line)
{
    uint64_t turn = 0;
    if (o->partitions <= 1)
        return 0;
    if (o->spread.by == RW_SPREAD_BY_TIME) {
        turn = (uint64_t)(time_ms / o->spread.slice_ms);
    } else if (o->spread.by == RW_SPREAD_BY_KEY || o->spread.by == RW_SPREAD_BY_SERVICE) {
        const struct rw_str key[] = {rw_str(o->spread.key), {0}};
        const struct rw_str value =
            find_value(in, o->spread.by == RW_SPREAD_BY_KEY ? key : rw_service_names, line);
        if (value.n > 0)
            return rw_murmur2_partition(rw_slice(value.p, (size_t)value.n), o->partitions);
    }
    const int32_t usual = (int32_t)((in->options.sender + turn) % (uint64_t)o->partitions);
    return o->spread.stand_ins ? o->spread.stand_ins[usual] : usual;
}
