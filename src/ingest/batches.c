/* Log entries as records, in the layout that search/record.h describes. */
#include "ingest/batches.h"

#include <stdio.h>
#include "base/assert.h"
#include "base/datetime.h"
#include "base/mem.h"
#include "base/varint.h"
#include "batch/built.h"
#include "ingest/destination.h"
#include "ingest/formats.h"
#include "ingest/ignore.h"
#include "ingest/join.h"
#include "line/late_label.h"
#include "line/routed_label.h"
#include "line/text.h"
#include "line/wrapped_header.h"
#include "mask/masker.h"
#include "search/record.h"

/* A search reads whole batches, so larger ones would make the index less exact. */
#define BATCH_BYTES     65536
#define RECORD_OVERHEAD 32
#define NS_PER_MS       1000000
#define TIME_HEADERS    2 /* come on top of the sender's */

struct rw_str rw_ingest_take_item(struct rw_str *rest, char separator)
{
    const char *end = memchr(rest->p, separator, (size_t)rest->n);
    struct rw_str item = {rest->p, end ? (int32_t)(end - rest->p) : rest->n};
    int32_t taken = item.n + (end != NULL);
    *rest = (struct rw_str){rest->p + taken, rest->n - taken};
    while (item.n && item.p[0] == ' ')
        item = (struct rw_str){item.p + 1, item.n - 1};
    while (item.n && item.p[item.n - 1] == ' ')
        item.n--;
    return item;
}

struct rw_str rw_ingest_json_text(const struct rw_json_value *v, struct rw_buf *scratch)
{
    if (!v->escapes)
        return v->text;
    scratch->n = 0;
    if (rw_buf_reserve(scratch, (size_t)v->text.n))
        scratch->n = rw_json_decode(v->text, scratch->p, NULL);
    return rw_ingest_text(scratch);
}

struct rw_str rw_ingest_without_dots(struct rw_ingest *in, struct rw_str name)
{
    if (name.p != (const char *)in->name.p) {
        in->name.n = 0;
        rw_buf_add(&in->name, name.p, (size_t)name.n);
    }
    for (size_t i = 0; i < in->name.n; i++)
        if (in->name.p[i] == '.')
            in->name.p[i] = '_';
    return rw_ingest_text(&in->name);
}

bool rw_ingest_may_skip_pipeline(struct rw_str name)
{
    const struct rw_str prefix = RW_STR_LIT("filebeat-");
    return rw_str_is(name, "_none") ||
           (name.n > prefix.n && !memcmp(name.p, prefix.p, (size_t)prefix.n));
}

static void push_header(struct rw_ingest *in, const char *prefix, struct rw_str name,
                        struct rw_str value);

void rw_ingest_init(struct rw_ingest *in, const struct rw_ingest_options *options)
{
    *in = (struct rw_ingest){.options = *options};
    rw_line_record_init(&in->fields);
    rw_line_record_init(&in->wrapped[0]);
    rw_line_record_init(&in->wrapped[1]);
    rw_line_record_init(&in->spread_fields);
    in->options.partitions = options->partitions > 0 ? options->partitions : 1;
    if (options->masks && !(in->masker = rw_alloc(sizeof(*in->masker)))) {
        rw_err_set(&in->err, RW_E_NOMEM, "out of memory");
        return;
    }
    if (options->masks)
        rw_masker_init(in->masker, options->masks, false);
    if (options->routes.n > 0 &&
        rw_router_new(options->routes, options->topic, &in->router, &in->err))
        return;
    if (options->time_zone.n > 0 &&
        rw_zone_init(&in->zone, options->time_zone, options->zone_files, &in->err) != RW_OK)
        return;
    if (options->tenant.n > 0) /* first, so that no label of the sender's hides it */
        push_header(in, "", RW_STR_LIT(RW_SEARCH_LABEL_TENANT), options->tenant);
    for (struct rw_str rest = options->extra_labels; rest.n > 0;) {
        struct rw_str value = rw_ingest_take_item(&rest, ',');
        struct rw_str name = rw_ingest_take_item(&value, '=');
        if (!name.n || !value.n)
            rw_ingest_fail(in, "extra_fields must look like name=value,name=value");
        rw_ingest_push_label(in, name, value);
    }
}

static void free_masker(struct rw_masker *masker)
{
    if (masker)
        rw_masker_deinit(masker);
    rw_free(masker);
}

void rw_ingest_deinit(struct rw_ingest *in)
{
    for (int topic = 0; topic <= RW_ROUTE_TOPICS_MAX; topic++) {
        struct rw_ingest_output *out = &in->outputs[topic];
        for (int32_t i = 0; out->builders && i < rw_ingest_options_of(in, topic)->partitions; i++) {
            if (out->builders[i])
                rw_builder_deinit(out->builders[i]);
            rw_free(out->builders[i]);
        }
        rw_free((void *)out->builders);
        free_masker(out->masker);
    }
    rw_router_free(in->router);
    rw_buf_deinit(&in->routed_headers);
    rw_codecs_free(in->codecs);
    free_masker(in->masker);
    rw_ingest_free_held(in);
    rw_buf_deinit(&in->entry_labels);
    rw_line_record_deinit(&in->spread_fields);
    rw_line_record_deinit(&in->fields);
    rw_line_record_deinit(&in->wrapped[0]);
    rw_line_record_deinit(&in->wrapped[1]);
    rw_zone_deinit(&in->zone);
    rw_buf_deinit(&in->batches);
    rw_free(in->checks);
    rw_buf_deinit(&in->reply);
    rw_buf_deinit(&in->headers);
    rw_buf_deinit(&in->copies);
    rw_buf_deinit(&in->name);
    rw_buf_deinit(&in->value);
}

void rw_ingest_fail(struct rw_ingest *in, const char *format, ...)
{
    if (in->err.code)
        return;
    va_list args;
    va_start(args, format);
    vsnprintf(in->err.text, sizeof(in->err.text), format, args);
    va_end(args);
    in->err.code = RW_E_INVAL;
}

/* ---- headers ---- */

static void put_text(struct rw_buf *out, const char *prefix, struct rw_str text)
{
    uint8_t length[10];
    rw_buf_add(out, length, rw_uvarint_put(length, rw_zigzag32((int32_t)strlen(prefix) + text.n)));
    rw_buf_add_str(out, prefix);
    rw_buf_add(out, text.p, (size_t)text.n);
}

static void push_header(struct rw_ingest *in, const char *prefix, struct rw_str name,
                        struct rw_str value)
{
    if (name.n <= 0 || in->n_headers >= RW_INGEST_HEADERS_MAX + TIME_HEADERS)
        return; /* the entry will be rejected */
    put_text(&in->headers, prefix, name);
    put_text(&in->headers, "", value);
    in->n_headers++;
}

/* A value that ignore_fields can not be applied to is left out as a whole. */
static void push_field(struct rw_ingest *in, const char *prefix, struct rw_str name,
                       struct rw_str value)
{
    struct rw_buf clean = {0};
    if (in->options.ignored_fields.n > 0 &&
        (rw_ingest_ignores_header(in, name) ||
         !(value = rw_ingest_clean_header(in, name, value, &clean)).p))
        name.n = 0;
    push_header(in, prefix, name, value);
    rw_buf_deinit(&clean);
}

void rw_ingest_push_label(struct rw_ingest *in, struct rw_str name, struct rw_str value)
{
    /* Our own label "topic" would hide the sender's; Prometheus renames in the same way. */
    if (value.n > 0)
        push_field(in, rw_str_is(name, "topic") ? "exported_" : "", name, value);
}

void rw_ingest_push_metadata(struct rw_ingest *in, struct rw_str name, struct rw_str value)
{
    push_field(in, RW_SEARCH_HEADER_META, name, value);
}

/* An array or the text of an object may have them inside. */
static bool may_hold_ignored(struct rw_ingest *in, struct rw_str name, struct rw_str value)
{
    struct rw_buf clean = {0};
    const bool may = rw_ingest_ignores_header(in, name) || (value.n > 0 && value.p[0] == '[') ||
                     rw_ingest_clean_header(in, name, value, &clean).p != value.p;
    rw_buf_deinit(&clean);
    return may;
}

void rw_ingest_push_copy(struct rw_ingest *in, struct rw_str name, struct rw_str value)
{
    enum { COPIES_MAX = 128, VALUE_BYTES_MAX = 1024 };
    if (in->n_copies == COPIES_MAX || value.n > VALUE_BYTES_MAX)
        return;
    if (in->options.ignored_fields.n > 0 && may_hold_ignored(in, name, value))
        return;
    put_text(&in->copies, RW_SEARCH_HEADER_META, name);
    put_text(&in->copies, "", value);
    in->n_copies++;
}

void rw_ingest_push_level(struct rw_ingest *in, struct rw_str level)
{
    push_header(in, "", RW_STR_LIT(RW_SEARCH_HEADER_LEVEL), level);
}

struct rw_ingest_mark rw_ingest_mark(const struct rw_ingest *in)
{
    return (struct rw_ingest_mark){in->headers.n, in->copies.n, in->n_headers, in->n_copies};
}

void rw_ingest_pop(struct rw_ingest *in, struct rw_ingest_mark mark)
{
    in->headers.n = mark.bytes;
    in->n_headers = mark.count;
    in->copies.n = mark.copied_bytes;
    in->n_copies = mark.copies;
}

/* ---- records ---- */

/* NULL: no memory. */
static struct rw_builder *builder_of(struct rw_ingest *in, int32_t partition)
{
    const struct rw_ingest_options *o = rw_ingest_options_of(in, in->to);
    struct rw_ingest_output *out = &in->outputs[in->to];
    if (!out->builders)
        out->builders =
            (struct rw_builder **)rw_zalloc((size_t)o->partitions * sizeof(struct rw_builder *));
    if (!out->builders)
        return NULL;
    struct rw_builder *b = out->builders[partition];
    if (b || !(b = rw_alloc(sizeof(*b))))
        return b;
    rw_builder_init(b);
    b->codec = o->codec;
    b->level = o->level;
    rw_builder_reset(b, 0);
    return out->builders[partition] = b;
}

static void end_batch(struct rw_ingest *in, int topic, int32_t partition)
{
    struct rw_builder *b = in->outputs[topic].builders[partition];
    struct rw_slice batch;
    if (!b || b->count == 0)
        return;
    struct rw_ingest_check *checks =
        rw_array_grow(in->checks, in->n_batches, &in->checks_cap, sizeof(*checks));
    if (checks)
        in->checks = checks;
    b->codecs = in->codecs;
    if (checks && rw_builder_finish(b, &batch) == RW_OK) {
        struct rw_ingest_check *check = &checks[in->n_batches++];
        check->topic = topic;
        check->partition = partition;
        check->code =
            rw_builder_inspect(b, &rw_ingest_options_of(in, topic)->rules, &check->result);
        rw_buf_add(&in->batches, batch.p, batch.n);
    } else {
        in->batches.failed = true;
    }
    in->codecs = b->codecs;
    b->codecs = NULL;
    rw_builder_reset(b, 0);
}

static void push_nanoseconds(struct rw_ingest *in, int64_t ns)
{
    char digits[6];
    int32_t n = 0;
    for (; ns; ns /= 10)
        digits[6 - ++n] = (char)('0' + ns % 10);
    push_header(in, "", RW_STR_LIT(RW_SEARCH_HEADER_NS), (struct rw_str){digits + 6 - n, n});
}

static bool topic_keeps_time(const struct rw_ingest *in, int topic, int64_t time_ns)
{
    const struct rw_ingest_options *o = rw_ingest_options_of(in, topic);
    const int64_t age_ms = in->options.rules.now_ms - time_ns / NS_PER_MS;
    return (o->retention_ms <= 0 || age_ms < o->retention_ms) &&
           -age_ms <= o->rules.timestamp_after_max_ms && age_ms <= o->rules.timestamp_before_max_ms;
}

bool rw_ingest_keeps_time(const struct rw_ingest *in, int64_t time_ns)
{
    return topic_keeps_time(in, 0, time_ns);
}

/* Old logs and wrong clocks lose nothing: where the topic would refuse a time, or delete the record
 * for it at once, the record gets the time of arrival. */
static int64_t push_time(struct rw_ingest *in, int64_t time_ns)
{
    char text[RW_TIME_SIZE];
    if (time_ns > 0 && !topic_keeps_time(in, in->to, time_ns)) {
        rw_time_format(text, time_ns / NS_PER_MS);
        rw_ingest_push_metadata(in, RW_STR_LIT("original_time"), rw_str(text));
        if (in->options.rules.now_ms - time_ns / NS_PER_MS > RW_LINE_LATE_MS)
            push_header(in, "", RW_STR_LIT(RW_LINE_LATE_LABEL), RW_STR_LIT(RW_LINE_LATE_VALUE));
        in->why_untimed = RW_INGEST_TIME_REFUSED;
        time_ns = 0;
    }
    if (time_ns <= 0) {
        /* No two are equal, because Loki's clients page by time. */
        time_ns = in->options.arrival_ns + (int64_t)in->untimed++;
        if (!in->options.arrival_ns || !topic_keeps_time(in, in->to, time_ns))
            return in->options.rules.now_ms;
    }
    if (time_ns % NS_PER_MS)
        push_nanoseconds(in, time_ns % NS_PER_MS);
    return time_ns / NS_PER_MS;
}

/* Compression may add a little to bytes that do not shrink. */
static bool fits_topic(const struct rw_ingest_options *o, size_t batch_bytes)
{
    return batch_bytes + batch_bytes / 128 + 64 <= o->rules.batch_bytes_max;
}

/* Labels are sent once and stored with each line, so a small request can stand for much. */
static void count_bytes(struct rw_ingest *in, size_t size)
{
    in->bytes += size;
    if (in->bytes > in->options.bytes_max && !in->err.code)
        rw_err_set(&in->err, RW_E_TOO_BIG,
                   "the entries and their labels take more than %zu bytes; send smaller batches",
                   in->options.bytes_max);
}

void rw_ingest_expect_lines(struct rw_ingest *in, struct rw_str text)
{
    const size_t each = RECORD_OVERHEAD + in->headers.n, max = in->options.bytes_max;
    size_t total = 0;
    if ((size_t)text.n / 2 * (each + 2) <= max)
        return;
    for (struct rw_str line; total <= max && rw_ingest_take_line(&text, &line);)
        total += fits_topic(&in->options, each + (size_t)line.n) ? each + (size_t)line.n : 0;
    if (total > max)
        count_bytes(in, total);
}

bool rw_ingest_reject(struct rw_ingest *in, const char *why)
{
    in->rejected++;
    in->why_rejected = why;
    count_bytes(in, 1024); /* bounds an answer that names each of them */
    return false;
}

/* Of the headers that are pushed. The copies stay behind them until more are pushed. */
static struct rw_record record_of(struct rw_ingest *in, struct rw_str line)
{
    const size_t own = in->headers.n;
    if (in->n_copies) /* last, because the first header of a name counts */
        rw_buf_add(&in->headers, in->copies.p, in->copies.n);
    const struct rw_record record = {.value = rw_slice(line.p, (size_t)line.n),
                                     .headers_count = in->n_headers + in->n_copies,
                                     .headers = rw_slice(in->headers.p, in->headers.n)};
    in->headers.n = own;
    return record;
}

/* First, so that no label of the sender's hides it. */
static void label_as_routed(struct rw_ingest *in, struct rw_record *record)
{
    struct rw_buf *room = &in->routed_headers;
    room->n = 0;
    put_text(room, "", RW_STR_LIT(RW_LINE_ROUTED_LABEL));
    put_text(room, "", in->options.topic);
    if (record->headers.n > 0)
        rw_buf_add(room, record->headers.p, record->headers.n);
    in->batches.failed |= room->failed;
    record->headers = rw_slice(room->p, room->n);
    record->headers_count++;
}

/* The record's headers then lie in `room`. */
static void wrap_line(struct rw_ingest *in, struct rw_record *record, struct rw_buf *room)
{
    put_text(room, "", RW_STR_LIT(RW_LINE_WRAPPED_HEADER));
    put_text(room, "", rw_text_of(record->value));
    if (record->headers.n > 0)
        rw_buf_add(room, record->headers.p, record->headers.n);
    in->batches.failed |= room->failed;
    record->value = (struct rw_slice){0};
    record->headers = rw_slice(room->p, room->n);
    record->headers_count++;
}

static bool add_record(struct rw_ingest *in, int64_t time_ms, struct rw_str line,
                       struct rw_buf *room)
{
    const struct rw_ingest_options *o = rw_ingest_options_of(in, in->to);
    struct rw_record record = record_of(in, line);
    record.timestamp = time_ms;
    if ((in->masker || in->to) && !rw_ingest_apply_masks(in, &record))
        return false;
    if (in->to)
        label_as_routed(in, &record);
    if (in->options.emit && !in->headers.failed && !in->batches.failed)
        in->options.emit(in->options.emit_arg, &record);
    if (in->options.emit)
        return true;
    if (o->wraps_lines)
        wrap_line(in, &record, room);
    size_t size = RECORD_OVERHEAD + record.headers.n + record.value.n;
    if (!fits_topic(o, RW_BATCH_HEADER_SIZE + size))
        return rw_ingest_reject(in, "an entry is larger than the topic's max.message.bytes");
    count_bytes(in, size);
    const int32_t partition = rw_spread_partition(in, o, time_ms, line);
    struct rw_builder *builder = builder_of(in, partition);
    in->batches.failed |= !builder;
    if (!builder)
        return false;
    size += rw_builder_size(builder);
    if (size > BATCH_BYTES || !fits_topic(o, size))
        end_batch(in, in->to, partition);
    in->batches.failed |= rw_builder_copy(builder, &record) != RW_OK;
    in->accepted++;
    return true;
}

bool rw_ingest_add(struct rw_ingest *in, int64_t time_ns, struct rw_str line)
{
    struct rw_ingest_mark mark = rw_ingest_mark(in);
    struct rw_buf clean = {0}, wrapped = {0};
    const uint64_t untimed = in->untimed;
    bool added = !in->err.code;
    if (added && in->why_unchecked)
        added = rw_ingest_reject(in, in->why_unchecked);
    in->why_unchecked = NULL;
    if (added && in->n_headers > RW_INGEST_HEADERS_MAX)
        added = rw_ingest_reject(in, "an entry has more than 512 labels and attributes");
    if (added && in->options.ignored_fields.n > 0 &&
        !(line = rw_ingest_clean_line(in, line, &clean)).p)
        added = rw_ingest_reject(in, RW_INGEST_FIELD_BY_PLACE);
    added = added &&
            (rw_ingest_knows_topic(in) || rw_ingest_choose_topic(in, record_of(in, line))) &&
            add_record(in, push_time(in, time_ns), line, &wrapped);
    if (in->reading != RW_INGEST_TO_REPEAT)
        in->is_piece = false;
    in->text_level = RW_STR_NULL;
    if (in->masker)
        in->masker->are_marks_read = false;
    in->untimed = added ? in->untimed : untimed;
    rw_buf_deinit(&clean);
    if (in->options.wraps_lines)
        rw_buf_deinit(&wrapped);
    rw_ingest_pop(in, mark);
    return added;
}

void rw_ingest_route_record(struct rw_ingest *in, const struct rw_record *record)
{
    const struct rw_ingest_mark mark = rw_ingest_mark(in);
    const struct rw_str line = rw_text_of(record->value);
    RW_ASSERT(in->router && in->options.emit);
    if (record->headers.n > 0)
        rw_buf_add(&in->headers, record->headers.p, record->headers.n);
    in->n_headers += record->headers_count;
    if (rw_ingest_choose_topic(in, record_of(in, line)))
        add_record(in, push_time(in, record->timestamp * NS_PER_MS), line, NULL);
    rw_ingest_pop(in, mark);
}

int rw_ingest_finish(struct rw_ingest *in)
{
    for (int topic = 0; !in->options.emit && topic <= RW_ROUTE_TOPICS_MAX; topic++)
        for (int32_t i = 0;
             in->outputs[topic].builders && i < rw_ingest_options_of(in, topic)->partitions; i++)
            end_batch(in, topic, i);
    if (in->batches.failed || in->reply.failed || in->headers.failed || in->copies.failed ||
        in->name.failed || in->value.failed)
        rw_err_set(&in->err, RW_E_NOMEM, "out of memory");
    return in->err.code;
}
