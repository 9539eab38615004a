/*
 * What a broker demands of a batch before it appends it (Kafka's LogValidator and ProduceRequest).
 *
 * Order: limits and header, CRC, header rules, then one walk over the records, then the two header
 * fields that the broker may correct. Nothing is changed in the batch unless everything is fine.
 * Invariant: after RW_OK the batch iterates without error, its offsets are contiguous (when it
 * comes from a client), and its max_timestamp is true, so that the time index built from it is. Not
 * here: leader epochs, sequences and transactions (log/format/producers.c); converting compression.
 */
#include "batch/batch.h"

#include "batch/built.h"
#include "batch/record.h"
#include "batch/watch.h"

struct walk {
    const struct rw_validate_rules *rules;
    const struct rw_batch *batch;
    int64_t ts_min, ts_max; /* the window of allowed timestamps */
    struct rw_validate_result *result;
    struct rw_bad_record *bad; /* where to list what is refused; NULL: nobody asks */
    int32_t bad_max, n_bad;
    bool has_others; /* than the watch knows */
};

static int refuse(struct rw_validate_result *result, int code, int32_t record, const char *why)
{
    result->bad_record = record;
    result->why = why;
    return code;
}

static int check_header(const struct rw_validate_rules *rules, const struct rw_batch *b, size_t n,
                        struct rw_validate_result *result)
{
    if (rw_batch_size(b) > n)
        return refuse(result, RW_E_RECORD, -1, "the batch is longer than the bytes sent");
    if (rw_batch_size(b) < n)
        return refuse(result, RW_E_RECORD, -1, "more than one batch for a partition");
    if (!rules->allow_zstd && rw_batch_codec(b) == RW_CODEC_ZSTD)
        return refuse(result, RW_E_UNSUPPORTED, -1, "zstd needs Produce version 7 or later");
    if (!rules->from_client)
        return b->records_count > (int64_t)b->last_offset_delta + 1
                   ? refuse(result, RW_E_RECORD, -1, "more records than offsets")
                   : RW_OK;
    if (rw_batch_is_control(b))
        return refuse(result, RW_E_RECORD, -1, "clients may not write control records");
    if (b->base_offset != 0)
        return refuse(result, RW_E_RECORD, -1, "the base offset of a produced batch is not 0");
    if (b->records_count == 0)
        return refuse(result, RW_E_RECORD, -1, "the batch has no records");
    if (b->records_count != (int64_t)b->last_offset_delta + 1)
        return refuse(result, RW_E_RECORD, -1, "record count and last offset delta differ");
    if (b->attributes & RW_ATTR_DELETE_HORIZON)
        return refuse(result, RW_E_RECORD, -1, "only the broker sets a delete horizon");
    if (b->attributes & RW_ATTR_LOG_APPEND_TIME)
        return refuse(result, RW_E_TIMESTAMP, -1, "only the broker sets the LogAppendTime bit");
    if (b->producer_id < RW_NO_PRODUCER_ID)
        return refuse(result, RW_E_RECORD, -1, "negative producer id");
    if (b->producer_id != RW_NO_PRODUCER_ID && (b->base_sequence < 0 || b->producer_epoch < 0))
        return refuse(result, RW_E_RECORD, -1, "a producer id needs a sequence and an epoch");
    if (b->producer_id == RW_NO_PRODUCER_ID && (b->attributes & RW_ATTR_TRANSACTIONAL))
        return refuse(result, RW_E_RECORD, -1, "a transaction needs a producer id");
    return RW_OK;
}

/* a - b and a + b, stopping at the ends of the range instead of wrapping. */
static int64_t sub_sat(int64_t a, int64_t b)
{
    int64_t v;
    return __builtin_sub_overflow(a, b, &v) ? (b < 0 ? INT64_MAX : INT64_MIN) : v;
}

static int64_t add_sat(int64_t a, int64_t b)
{
    int64_t v;
    return __builtin_add_overflow(a, b, &v) ? (b < 0 ? INT64_MIN : INT64_MAX) : v;
}

/* One record of an intact batch breaks a rule of the topic. The walk goes on, so that a client
 * learns of all of them at once; the batch is refused for the first, but for a timestamp rather
 * than for a key, as in Kafka. `code`: what the batch is refused for so far. */
static int spoil(struct walk *w, int code, int worse, int32_t i, int64_t ts, const char *why)
{
    int32_t n = w->n_bad++;
    if (n < w->bad_max)
        w->bad[n] = (struct rw_bad_record){i, ts, worse};
    return code == RW_OK || (code == RW_E_RECORD && worse == RW_E_TIMESTAMP)
               ? refuse(w->result, worse, i, why)
               : code;
}

static int bad_time(struct walk *w, int code, int64_t ts, int32_t i)
{
    if (ts == RW_NO_TIMESTAMP)
        return code;
    return spoil(w, code, RW_E_TIMESTAMP, i, ts,
                 ts < w->ts_min ? "timestamp too far in the past"
                                : "timestamp too far in the future");
}

/* Called for what the walk did not like, to find the words. */
static int bad_record(struct walk *w, struct rw_record_parts v, int32_t i)
{
    if (!rw_headers_ok(v.headers, v.headers_count))
        return refuse(w->result, RW_E_RECORD, i, "a record's headers contradict its length");
    if (w->rules->from_client && v.offset_delta != i)
        return refuse(w->result, RW_E_RECORD, i, "record offsets are not contiguous");
    return refuse(w->result, RW_E_RECORD, i, "record offsets do not ascend");
}

RW_TAKE bool is_known(const struct rw_watched_part *part, struct rw_slice bytes)
{
    return __builtin_expect(
               bytes.n >= RW_WATCH_PREFIX_SIZE && rw_watch_prefix(bytes.p) == part->known, 1) ||
           !bytes.p || !part->is_watched;
}

RW_TAKE bool needs_look(const struct rw_record_watch *watch, const struct rw_record_parts *v,
                        bool watches_keys)
{
    return __builtin_expect(v->headers_count || !is_known(&watch->parts[1], v->value) ||
                                (watches_keys && !is_known(&watch->parts[0], v->key)),
                            0);
}

static void show_records(struct rw_record_watch *watch, const uint8_t *at, const uint8_t *end,
                         int32_t n)
{
    struct rw_record_parts v;
    while (n-- > 0 && rw_take_record(&at, end, &v))
        if (needs_look(watch, &v, true))
            watch->see(watch, &(struct rw_record){.key = v.key,
                                                  .value = v.value,
                                                  .headers_count = v.headers_count,
                                                  .headers = v.headers});
}

/* Inline, so that the loop without a watch knows nothing of it. */
RW_TAKE int walk_watched(struct walk *w, const uint8_t *at, const uint8_t *end,
                         const struct rw_record_watch *watch, bool watches_keys)
{
    const struct rw_batch *b = w->batch;
    const bool contiguous = w->rules->from_client;
    const bool needs_key = w->rules->compacted && !rw_batch_is_control(b);
    const bool own_time = !(b->attributes & RW_ATTR_LOG_APPEND_TIME);
    const bool check_time = own_time && !w->rules->log_append_time;
    int64_t max = RW_NO_TIMESTAMP, max_delta = 0;
    int32_t last = -1;
    int code = RW_OK;
    for (int32_t i = 0; i < b->records_count; i++) {
        struct rw_record_parts v;
        if (!rw_take_record(&at, end, &v))
            return refuse(w->result, RW_E_RECORD, i, "a record contradicts its length");
        if ((contiguous ? v.offset_delta != i : v.offset_delta <= last) ||
            v.offset_delta > b->last_offset_delta ||
            (v.headers_count && !rw_headers_ok(v.headers, v.headers_count)))
            return bad_record(w, v, i);
        if (watch && needs_look(watch, &v, watches_keys))
            w->has_others = true;
        last = v.offset_delta;
        int64_t ts = (int64_t)((uint64_t)b->base_timestamp + (uint64_t)v.timestamp_delta);
        if (needs_key && !v.key.p)
            code = spoil(w, code, RW_E_RECORD, i, ts, "a compacted topic needs keys");
        else if (check_time && (ts < w->ts_min || ts > w->ts_max))
            code = bad_time(w, code, ts, i);
        if (ts > max) {
            max = ts;
            max_delta = v.offset_delta;
        }
    }
    if (at != end)
        return refuse(w->result, RW_E_RECORD, -1, "bytes after the last record");
    w->result->bad_records = w->n_bad;
    if (code)
        return code;
    w->result->max_timestamp = own_time ? max : b->max_timestamp;
    w->result->max_timestamp_offset_delta = own_time ? max_delta : b->last_offset_delta;
    return RW_OK;
}

static int walk_records(struct walk *w, const uint8_t *at, const uint8_t *end)
{
    return walk_watched(w, at, end, NULL, false);
}

/* Nearly all records are like the first of their batch. A call for the others would cost the loop
 * its registers, so they get a second one. */
static __attribute__((noinline, nonnull)) int walk_for_watch(struct walk *w, const uint8_t *at,
                                                             const uint8_t *end,
                                                             struct rw_record_watch *watch)
{
    show_records(watch, at, end, 1);
    const struct rw_record_watch known = *watch;
    const int code = known.parts[0].is_watched ? walk_watched(w, at, end, &known, true)
                                               : walk_watched(w, at, end, &known, false);
    if (code == RW_OK && w->has_others)
        show_records(watch, at, end, w->batch->records_count);
    return code;
}

/* The two things a broker corrects; each costs a second CRC. */
void rw_batch_correct(uint8_t *p, size_t n, const struct rw_validate_rules *rules,
                      struct rw_validate_result *result)
{
    struct rw_batch *b = &result->batch;
    if (rules->log_append_time) {
        rw_batch_set_log_append_time(p, n, rules->now_ms);
        result->max_timestamp = rules->now_ms;
        /* All records have the same time; Kafka names the last one. */
        result->max_timestamp_offset_delta = b->last_offset_delta;
    } else if (result->max_timestamp != b->max_timestamp) {
        rw_batch_set_max_timestamp(p, n, result->max_timestamp);
    } else {
        return;
    }
    int code = rw_batch_decode(p, n, b);
    (void)code; /* it was decoded from the same bytes before */
}

static int inspect_frame(const uint8_t *p, size_t n, const struct rw_validate_rules *rules,
                         struct rw_validate_result *r)
{
    *r = (struct rw_validate_result){.max_timestamp = RW_NO_TIMESTAMP, .bad_record = -1};
    if (n > rules->batch_bytes_max)
        return refuse(r, RW_E_TOO_BIG, -1, "the batch is larger than max.message.bytes");
    int code = rw_batch_decode(p, n, &r->batch);
    if (code == RW_E_SHORT)
        return refuse(r, RW_E_RECORD, -1, "the batch is shorter than its header");
    if (code == RW_E_UNSUPPORTED && p[RW_BATCH_MAGIC_AT] < RW_BATCH_MAGIC)
        return refuse(r, RW_E_UNSUPPORTED, -1,
                      "a message format before 2: the client is older than Kafka 0.11");
    if (code)
        return refuse(r, code, -1,
                      code == RW_E_UNSUPPORTED ? "unknown compression"
                                               : "the batch header is damaged");
    code = check_header(rules, &r->batch, n, r);
    if (code)
        return code;
    if (rw_batch_crc(p, n) != r->batch.crc)
        return refuse(r, RW_E_CORRUPT, -1, "the checksum does not match");
    return RW_OK;
}

static struct walk walk_of(const struct rw_validate_rules *rules, struct rw_validate_result *r)
{
    const int64_t ts_min = sub_sat(rules->now_ms, rules->timestamp_before_max_ms);
    return (struct walk){.rules = rules,
                         .batch = &r->batch,
                         .ts_min = rules->since_1970 && ts_min < 0 ? 0 : ts_min,
                         .ts_max = add_sat(rules->now_ms, rules->timestamp_after_max_ms),
                         .result = r};
}

static int inspect(const uint8_t *p, size_t n, const struct rw_validate_rules *rules,
                   struct rw_records *scratch, struct rw_bad_record *bad, int32_t bad_max,
                   struct rw_record_watch *watch, struct rw_validate_result *r)
{
    int code = inspect_frame(p, n, rules, r);
    if (code)
        return code;
    /* The bytes are those that the client meant: to send them again would not help. */
    code = rw_records_unpack(scratch, &r->batch, p);
    if (code)
        return refuse(r, code == RW_E_CORRUPT ? RW_E_RECORD : code, -1,
                      code == RW_E_TOO_BIG ? "the batch decompresses to more than the limit"
                                           : "the records can not be decompressed");
    struct walk w = walk_of(rules, r);
    w.bad = bad;
    w.bad_max = bad_max;
    return watch ? walk_for_watch(&w, scratch->at, scratch->end, watch)
                 : walk_records(&w, scratch->at, scratch->end);
}

int rw_builder_inspect(const struct rw_builder *b, const struct rw_validate_rules *rules,
                       struct rw_validate_result *ret_result)
{
    const int code = inspect_frame(b->finished->p, b->finished->n, rules, ret_result);
    if (code)
        return code;
    struct walk w = walk_of(rules, ret_result);
    return walk_records(&w, b->records.p + RW_BATCH_HEADER_SIZE, b->records.p + b->records.n);
}

int rw_batch_inspect(const uint8_t *p, size_t n, const struct rw_validate_rules *rules,
                     struct rw_records *scratch, struct rw_validate_result *ret_result)
{
    return inspect(p, n, rules, scratch, NULL, 0, NULL, ret_result);
}

int rw_batch_inspect_watched(const uint8_t *p, size_t n, const struct rw_validate_rules *rules,
                             struct rw_records *scratch, struct rw_record_watch *watch,
                             struct rw_validate_result *ret_result)
{
    return inspect(p, n, rules, scratch, NULL, 0, watch, ret_result);
}

int32_t rw_batch_bad_records(const uint8_t *p, size_t n, const struct rw_validate_rules *rules,
                             struct rw_records *scratch, struct rw_bad_record *ret_bad, int32_t max)
{
    struct rw_validate_result result;
    (void)inspect(p, n, rules, scratch, ret_bad, max, NULL, &result); /* the caller knows */
    return result.bad_records < max ? result.bad_records : max;
}

int rw_batch_validate(uint8_t *p, size_t n, const struct rw_validate_rules *rules,
                      struct rw_records *scratch, struct rw_validate_result *ret_result)
{
    int code = rw_batch_inspect(p, n, rules, scratch, ret_result);
    if (code == RW_OK)
        rw_batch_correct(p, n, rules, ret_result);
    return code;
}
