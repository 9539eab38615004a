/*
 * Produce and ProduceStream. A call works in rounds: it turns the requests that have arrived into
 * one batch for each partition, sends these to their leaders until all are committed, and answers.
 * One round at a time keeps the order through retries; what arrives meanwhile makes the next round
 * larger. A batch that its leader finds too large is split, and its pieces go one after the other.
 *
 * A request with a producer is a round of its own, so that its batches are the same at any attempt
 * and any broker. Its sequence travels as the producer epoch: the log accepts a higher one, knows
 * the same one for a duplicate, and refuses a lower one, whichever partitions the requests in
 * between went to. See docs/internals/design/grpc.md.
 */
#include <inttypes.h>
#include "base/mem.h"
#include "base/murmur2.h"
#include "broker.pb-c.h"
#include "broker/route/prefix_usage.h"
#include "broker/rpc/to_brokers.h"
#include "broker/rpc/door.h"
#include "broker/rpc/encoding.h"
#include "broker/rpc/pieces.h"
#include "broker/rpc/records.h"
#include "broker/rpc/repeats.h"
#include "meta/apache.h"
#include "meta/decide.h"
#include "wire/produce_error.h"

enum { PRODUCE_VERSION = 13, METADATA_VERSION = 12, ACKS_ALL = -1, TIMEOUT_MS = 10000 };
enum { PARTITIONS = 1, OFFSETS = 2 }; /* of the response */
enum { ROUND_BYTES = 1 << 20, EPOCHS = 1 << 14 };

/* What both kinds of request say. */
struct head {
    const char *topic, *producer;
    bool has_partition;
    int32_t partition;
    uint64_t sequence;
    bool must_exist;
};

#define HEAD_OF(in)                                                                                \
    (struct head)                                                                                  \
    {                                                                                              \
        (in)->topic, (in)->producer, (in)->has_partition_case != 0, (in)->partition,               \
            (in)->sequence, (in)->must_exist                                                       \
    }

struct partition_write {
    struct rw_rpc_piece first;
    struct rw_rpc_piece *sending; /* NULL: all are stored */
    struct rw_rpc_piece *answering;
    int32_t partition, n_answered;                        /* of that piece's records */
    enum { FAILED, MOVED, REPEATED, LOOKED_FOR } outcome; /* of the last sending */
};

struct round {
    struct rw_arena arena;
    const char *topic;
    struct rw_uuid topic_id;
    int32_t n_partitions, keyless;
    struct partition_write **parts; /* by partition */
    int32_t *used;                  /* the partitions that have one */
    size_t n_used;
    struct rw_buf places; /* an int32_t for each record: its partition; after each request -1 */
    struct head head;     /* of its first request; the producer is "" or "*" */
    int64_t producer_id;
    size_t bytes, held;
    int16_t error; /* why a part has failed */
};

struct producing {
    struct rw_rpc_message *next; /* taken from the call, and in no round yet */
    struct rw_rpc_request *creation;
    struct rw_rpc_encoding *encoding; /* of `next`; may be NULL */
    struct rw_rpc_record record;
    struct round round;
    struct rw_arena attempt; /* of the query */
    struct rw_leader_query *query;
    struct rw_rpc_lookup *lookup; /* NULL until it is needed */
    int64_t not_before_us;        /* a leader whose disk fills has asked for a pause */
};

static rw_rpc_step await_request, begin_round, send_batches, take_answers, check_repeats,
    answer_requests;

static bool is_stream(const struct rw_rpc_call *call)
{
    return call->method->flags & RW_RPC_STREAMS_IN;
}

static struct head head_of(const struct rw_rpc_call *call, const struct rw_rpc_message *m)
{
    const Pb__ProduceRequest *alone = m->in;
    const Pb__ProduceStreamRequest *streamed = m->in, *first = call->in;
    struct head h = is_stream(call) ? HEAD_OF(streamed) : HEAD_OF(alone);
    if (!*h.topic)
        h.topic = first->topic;
    return h;
}

static void clear_round(struct rw_rpc_call *call, struct round *r)
{
    for (size_t i = 0; i < r->n_used; i++)
        rw_rpc_pieces_deinit(&r->parts[r->used[i]]->first);
    rw_rpc_hold(call, &r->held, 0);
    rw_arena_reset(&r->arena);
    rw_buf_clear(&r->places);
    *r = (struct round){.arena = r->arena, .places = r->places};
}

static void release_producing(struct rw_rpc_call *call)
{
    struct producing *p = call->state;
    clear_round(call, &p->round);
    rw_arena_deinit(&p->round.arena);
    rw_arena_deinit(&p->attempt);
    rw_buf_deinit(&p->round.places);
    rw_rpc_encoding_free(p->encoding);
    rw_rpc_message_free(call, p->next);
    rw_free(p->record.headers);
    if (p->lookup)
        rw_rpc_lookup_deinit(p->lookup);
}

/* As much as a first round of one batch takes: most calls have no other. */
static void lend_room(struct rw_rpc_call *call, struct rw_arena *to, size_t size)
{
    void *room = rw_arena_alloc(&call->arena, size);
    if (room)
        rw_arena_lend(to, room, size);
}

void rw_rpc_produce(struct rw_rpc_call *call)
{
    struct producing *p = rw_rpc_array(call, 1, sizeof(*p));
    if (!p)
        return;
    lend_room(call, &p->round.arena, 768);
    lend_room(call, &p->attempt, 960);
    p->next = call->first;
    call->state = p;
    call->release = release_producing;
    call->finishes = true;
    rw_rpc_repeat(call, await_request);
}

/* ---- 1. A missing topic is created as it would be for a Kafka client ---- */

static void topic_created(struct rw_rpc_call *call)
{
    struct producing *p = call->state;
    const char *name = head_of(call, p->next).topic;
    const struct rw_metadata_response *m = p->creation->response;
    const int16_t error =
        (int16_t)(m && m->n_topics == 1 ? m->topics->error_code : p->creation->error);
    rw_rpc_drop(&p->creation);
    if (rw_meta_topic(rw_rpc_meta(call), rw_str(name)))
        begin_round(call);
    else if (error == RW_KERR_UNKNOWN_TOPIC_OR_PARTITION || !error)
        rw_rpc_fail(call, RW_RPC_NOT_FOUND, "topic '%s' does not exist and was not created: %s",
                    name,
                    rw_config_broker(call->shard->config)->auto_create_topics
                        ? "the broker's log says why"
                        : "auto.create.topics.enable is false");
    else if (error == RW_KERR_POLICY_VIOLATION)
        rw_rpc_fail_kafka(
            call, error,
            RW_STR_LIT("to create the topic would break a limit: the broker's log says which"));
    else
        rw_rpc_retries(call, error, RW_STR_NULL, begin_round);
}

static void create_topic(struct rw_rpc_call *call, const char *name)
{
    struct producing *p = call->state;
    struct rw_metadata_request_topic topic = {.name = rw_str(name)};
    const struct rw_metadata_request request = {
        .n_topics = 1, .topics = &topic, .allow_auto_topic_creation = true};
    if (!rw_rpc_must_create(call, name))
        return;
    p->creation = rw_rpc_ask(call, rw_rpc_here(call), RW_API_METADATA, METADATA_VERSION, &request,
                             RW_RPC_WRITE_US);
    rw_rpc_then(call, topic_created);
}

/* ---- 2. Requests become batches ---- */

/* Far above the ids that the controller hands out. Each user has names of its own. */
static int64_t producer_id_of(struct rw_rpc_call *call, const struct head *h)
{
    const uint64_t words[] = {rw_hash_str(rw_str(rw_principal_name(&call->caller.who))),
                              rw_hash_str(rw_str(h->producer)), h->sequence / EPOCHS};
    uint8_t bytes[sizeof(words)];
    for (size_t i = 0; i < 3; i++)
        rw_store_be64(bytes + 8 * i, words[i]);
    return (int64_t)(rw_hash(bytes, sizeof(bytes)) >> 2 | UINT64_C(1) << 62);
}

static int32_t keyless_partition(struct rw_rpc_call *call, const struct round *r,
                                 const struct rw_meta_topic *t)
{
    const uint64_t n = (uint64_t)t->n_partitions;
    if (*r->head.producer)
        return (int32_t)(((uint64_t)r->producer_id + r->head.sequence % EPOCHS) % n);
    int32_t index = 0;
    for (uint64_t tried = 0; tried < n; tried++)
        if (t->partitions[index = (int32_t)(call->hub->turn++ % n)].leader >= 0)
            break;
    return index;
}

static bool open_round(struct rw_rpc_call *call, struct round *r, const struct head *h,
                       const struct rw_meta_topic *t)
{
    r->topic = rw_arena_cstr(&r->arena, rw_str(t->name));
    r->topic_id = t->id;
    r->n_partitions = t->n_partitions;
    r->parts = rw_arena_array(&r->arena, (size_t)t->n_partitions, sizeof(struct partition_write *));
    r->used = rw_arena_array(&r->arena, (size_t)t->n_partitions, sizeof(*r->used));
    r->head = (struct head){.producer = *h->producer ? "*" : "", .sequence = h->sequence};
    r->producer_id = *h->producer ? producer_id_of(call, h) : RW_NO_PRODUCER_ID;
    r->keyless = keyless_partition(call, r, t);
    if (!r->topic || !r->parts || !r->used)
        rw_rpc_no_memory(call);
    return !call->has_ended;
}

static struct partition_write *part_of(struct round *r, int32_t partition, size_t expected_bytes)
{
    struct partition_write *part = r->parts[partition];
    if (part || !(part = rw_arena_zalloc(&r->arena, sizeof(*part))))
        return part;
    part->partition = r->used[r->n_used++] = partition;
    part->sending = part->answering = &part->first;
    struct rw_builder *batch = &part->first.batch;
    rw_builder_init(batch);
    rw_builder_reset(batch, 0);
    rw_buf_reserve(&batch->records, expected_bytes + expected_bytes / 8 + 128);
    if (*r->head.producer) {
        batch->producer_id = r->producer_id;
        batch->producer_epoch = (int16_t)(r->head.sequence % EPOCHS);
        batch->base_sequence = 0;
    }
    return r->parts[partition] = part;
}

static int add_records(struct producing *p, const struct head *h, struct rw_slice rest,
                       unsigned number, int64_t now_ms)
{
    struct round *r = &p->round;
    struct rw_record *record = &p->record.record;
    struct rw_pb_field f;
    for (size_t left = rest.n; rw_pb_next(&rest, &f); left = rest.n) {
        if (f.number != number)
            continue;
        int code = f.type == RW_PB_BYTES ? rw_rpc_record_read(f.bytes, &p->record) : RW_E_INVAL;
        if (code)
            return code;
        const bool is_spread = !h->has_partition && record->key.p && r->n_partitions > 1;
        const int32_t index = h->has_partition ? h->partition
                              : is_spread      ? rw_murmur2_partition(record->key, r->n_partitions)
                                               : r->keyless;
        struct partition_write *part =
            part_of(r, index, is_spread ? left / (size_t)r->n_partitions : left);
        if (!record->timestamp)
            record->timestamp = now_ms;
        code = part ? rw_builder_add(&part->first.batch, record, p->record.headers,
                                     p->record.n_headers)
                    : RW_E_NOMEM;
        if (code)
            return code;
        rw_buf_add(&r->places, &index, sizeof(index));
    }
    rw_buf_add(&r->places, &(int32_t){-1}, sizeof(int32_t));
    return r->places.failed ? RW_E_NOMEM : RW_OK;
}

static bool check_head(struct rw_rpc_call *call, const struct head *h)
{
    const char *problem = rw_topic_name_problem(rw_str(h->topic));
    if (problem)
        rw_rpc_fail(call, RW_RPC_INVALID_ARGUMENT, "topic '%.250s': %s", h->topic, problem);
    else if (!*h->producer != !h->sequence)
        rw_rpc_fail(call, RW_RPC_INVALID_ARGUMENT,
                    "producer and sequence go together, and sequences begin at 1");
    return !call->has_ended;
}

/* Takes p->next into the round. False while the call goes on: it has JSON, and is only partly in.
 */
static bool add_request(struct rw_rpc_call *call, const struct rw_meta_topic *t)
{
    struct producing *p = call->state;
    const struct head h = head_of(call, p->next);
    const struct rw_slice bytes = rw_slice(p->next->bytes.p, p->next->bytes.n);
    if (h.has_partition && !rw_rpc_has_partition(call, t, h.partition))
        return false;
    const int code = add_records(p, &h, bytes, call->method->bulk, rw_shard_wall_ms(call->shard));
    if (code == RW_E_UNSUPPORTED)
        return false;
    if (code == RW_E_NOMEM)
        rw_rpc_no_memory(call);
    else if (code)
        rw_rpc_fail(call, RW_RPC_INVALID_ARGUMENT, "a record is malformed");
    p->round.bytes += bytes.n;
    rw_rpc_message_free(call, p->next);
    p->next = is_stream(call) ? rw_rpc_next(call) : NULL;
    return !call->has_ended;
}

static void await_encoding(struct rw_rpc_call *call)
{
    struct producing *p = call->state;
    if (rw_rpc_is_stopping(call))
        rw_rpc_fail(call, RW_RPC_UNAVAILABLE, "the broker is stopping");
    if (call->has_ended || !rw_rpc_encoding_ends(p->encoding))
        return;
    rw_rpc_encoding_free(p->encoding);
    p->encoding = NULL;
    begin_round(call);
}

/* The round has only the beginning of p->next, and starts again when that is encoded. */
static void begin_encoding(struct rw_rpc_call *call, const char *topic)
{
    struct producing *p = call->state;
    clear_round(call, &p->round);
    p->encoding = rw_rpc_encoding_new(call, p->next, topic);
    rw_rpc_repeat(call, await_encoding);
}

/* Requests are not joined to a batch that would be refused for its size, nor if they have JSON. */
static bool next_fits(const struct rw_rpc_call *call, size_t bytes_max)
{
    struct producing *p = call->state;
    const struct head h = head_of(call, p->next);
    /* A record takes 2 bytes in a message at least, and in a batch at most 20 more. */
    size_t n = p->next->bytes.n, records = 0;
    struct rw_pb_field f;
    for (struct rw_slice rest = rw_slice(p->next->bytes.p, n); rw_pb_next(&rest, &f); records++)
        if (f.number == call->method->bulk &&
            rw_rpc_record_read(f.bytes, &p->record) == RW_E_UNSUPPORTED)
            return false;
    for (size_t i = 0; i < p->round.n_used; i++)
        if (rw_builder_size(&p->round.parts[p->round.used[i]]->first.batch) + n + 20 * records >
            bytes_max)
            return false;
    return !*h.producer && !h.sequence && !strcmp(h.topic, p->round.topic) &&
           p->round.bytes + n <= ROUND_BYTES;
}

static void add_waiting_requests(struct rw_rpc_call *call, const struct rw_meta_topic *t)
{
    const struct producing *p = call->state;
    struct rw_topic_config config;
    if (!p->next || *p->round.head.producer || rw_topic_config_of(call->shard->config, t, &config))
        return;
    while (p->next && next_fits(call, (size_t)config.log.batch_bytes_max) && add_request(call, t))
        ;
}

static void await_request(struct rw_rpc_call *call)
{
    struct producing *p = call->state;
    if (!p->next)
        p->next = rw_rpc_next(call);
    if (!p->next && rw_rpc_input_is_over(call))
        rw_rpc_end(call);
    else if (rw_rpc_is_stopping(call))
        rw_rpc_fail(call, RW_RPC_UNAVAILABLE, "the broker is stopping");
    else if (p->next && !rw_rpc_is_full(call) && rw_rpc_is_within_quota(call, RW_QUOTA_PRODUCE))
        begin_round(call);
}

static void begin_round(struct rw_rpc_call *call)
{
    struct producing *p = call->state;
    const struct head h = head_of(call, p->next);
    const struct rw_meta_topic *t = rw_meta_topic(rw_rpc_meta(call), rw_str(h.topic));
    if (!check_head(call, &h))
        return;
    if (!t) {
        if (h.must_exist)
            (void)rw_rpc_topic(call, h.topic); /* which fails the call */
        else
            create_topic(call, h.topic);
        return;
    }
    const uint32_t turn = call->hub->turn;
    if (!open_round(call, &p->round, &h, t) || !add_request(call, t)) {
        call->hub->turn = turn; /* or requests with JSON would skip every other partition */
        if (!call->has_ended)
            begin_encoding(call, h.topic);
        return;
    }
    add_waiting_requests(call, t);
    rw_rpc_hold(call, &p->round.held, p->round.bytes + p->round.places.cap);
    rw_rpc_charge(call, RW_QUOTA_PRODUCE, t->name, p->round.bytes);
    send_batches(call);
}

/* ---- 3. The batches go to their leaders ---- */

static void send_batches(struct rw_rpc_call *call)
{
    struct producing *p = call->state;
    const struct round *r = &p->round;
    const struct rw_meta_topic *t = rw_rpc_same_topic(call, r->topic, r->topic_id);
    rw_arena_reset(&p->attempt);
    if (!(p->query = rw_rpc_query(call, &p->attempt, RW_API_PRODUCE, PRODUCE_VERSION, r->n_used)))
        return;
    for (size_t i = 0; i < r->n_used; i++) {
        struct partition_write *part = r->parts[r->used[i]];
        struct rw_slice bytes;
        if (!part->sending)
            continue;
        /* Anew for each attempt: this broker's log writes into the header. */
        if (rw_builder_finish(&part->sending->batch, &bytes)) {
            rw_rpc_no_memory(call);
            return;
        }
        struct rw_produce_request_partition *row =
            rw_leader_query_add(p->query, t, part->partition, part);
        row->records = (struct rw_wire_records){.p = bytes.p, .n = bytes.n};
    }
    rw_rpc_ask_leaders(
        p->query, &(struct rw_produce_request){RW_STR_NULL, ACKS_ALL, .timeout_ms = TIMEOUT_MS},
        RW_RPC_WRITE_US);
    rw_rpc_then(call, take_answers);
}

/* The limit is looked up only now, because that costs more than a small request does. */
static void split_batch(struct rw_rpc_call *call, struct partition_write *part,
                        const struct rw_produce_response_partition *row)
{
    struct round *r = &((struct producing *)call->state)->round;
    const struct rw_meta_topic *t = rw_rpc_same_topic(call, r->topic, r->topic_id);
    struct rw_topic_config config;
    if (!t || rw_topic_config_of(call->shard->config, t, &config)) {
        rw_rpc_no_memory(call);
        return;
    }
    const int64_t most = config.log.batch_bytes_max < config.log.segment_bytes
                             ? config.log.batch_bytes_max
                             : config.log.segment_bytes;
    const int code = (int64_t)rw_builder_size(&part->sending->batch) > most
                         ? rw_rpc_pieces_split(part->sending, (size_t)most, &r->arena)
                         : RW_E_LIMIT;
    if (code == RW_E_NOMEM)
        rw_rpc_no_memory(call);
    else if (code == RW_E_TOO_BIG)
        rw_rpc_fail(call, RW_RPC_INVALID_ARGUMENT,
                    "a record for partition %d does not fit into the topic's %s, %" PRId64 " (%s)",
                    part->partition,
                    most < config.log.batch_bytes_max ? "segment.bytes" : "max.message.bytes", most,
                    rw_kerr_name(row->error_code));
    else if (code)
        rw_rpc_fail_kafka(call, row->error_code, row->error_message);
}

static void move_on(struct partition_write *part, int64_t offset)
{
    part->sending->offset = offset;
    part->sending = part->sending->next;
    part->outcome = MOVED;
}

/* Our leaders tell a duplicate by words without an error. Apache Kafka does not tell. */
static bool may_be_duplicate(struct rw_rpc_call *call, const struct rw_leader_row *sent)
{
    const struct rw_produce_response_partition *row = sent->answer;
    return row->error_message.n > 0 ||
           (*((struct producing *)call->state)->round.head.producer &&
            rw_meta_is_apache(rw_meta_broker(rw_rpc_meta(call), sent->leader)));
}

/* The leader counts in its batch, and the caller in its request. */
static void refuse_record(struct rw_rpc_call *call, const struct partition_write *part,
                          const struct rw_produce_response_record_error *e)
{
    const struct rw_buf *places = &((struct producing *)call->state)->round.places;
    int32_t before = e->batch_index, index = 0, request = 0, place;
    for (const struct rw_rpc_piece *p = &part->first; p != part->sending; p = p->next)
        before += p->batch.count;
    for (size_t at = 0; at < places->n; at += sizeof(place)) {
        memcpy(&place, places->p + at, sizeof(place));
        if (place == part->partition && before-- == 0)
            break;
        request += place < 0;
        index = place < 0 ? 0 : index + 1;
    }
    const struct rw_str why = e->batch_index_error_message;
    if (is_stream(call))
        rw_rpc_fail(call, RW_RPC_INVALID_ARGUMENT,
                    "record %d of unanswered request %d: %.*s (INVALID_RECORD)", index, request,
                    why.n, why.p);
    else
        rw_rpc_fail(call, RW_RPC_INVALID_ARGUMENT, "record %d: %.*s (INVALID_RECORD)", index, why.n,
                    why.p);
}

static void take_row(struct rw_rpc_call *call, const struct rw_leader_row *sent)
{
    struct round *r = &((struct producing *)call->state)->round;
    struct partition_write *part = sent->item;
    const struct rw_produce_response_partition *row = sent->answer;
    const int16_t error = sent->error;
    if (error == RW_KERR_INVALID_PRODUCER_EPOCH || error == RW_KERR_OUT_OF_ORDER_SEQUENCE_NUMBER ||
        (rw_produce_outcome(error) == RW_PRODUCE_STORED &&
         (error || may_be_duplicate(call, sent)))) {
        part->sending->offset = error ? -1 : row->base_offset;
        part->outcome = REPEATED;
    } else if (!error) {
        move_on(part, row->base_offset);
    } else if (rw_produce_is_too_large(error)) {
        split_batch(call, part, row);
        part->outcome = MOVED;
    } else if (!row || rw_kerr_retriable(error)) {
        r->error = error;
    } else if (error == RW_KERR_INVALID_RECORD && row->n_record_errors > 0 &&
               row->record_errors->batch_index_error_message.n > 0) {
        refuse_record(call, part, row->record_errors);
    } else {
        rw_rpc_fail_kafka(call, error, row->error_message);
    }
}

static void take_answers(struct rw_rpc_call *call)
{
    struct producing *p = call->state;
    for (size_t i = 0; i < p->query->n; i++)
        take_row(call, &p->query->rows[i]);
    for (size_t i = 0; i < p->query->n_requests; i++) {
        const struct rw_produce_response *m =
            ((struct rw_rpc_request *)p->query->requests[i].handle)->response;
        const int64_t until_us = m ? rw_rpc_now_us(call) + m->throttle_time_ms * INT64_C(1000) : 0;
        if (until_us > p->not_before_us)
            p->not_before_us = until_us;
    }
    rw_rpc_drop_query(p->query);
    check_repeats(call);
}

/* ---- 4. What may be a repeat is looked for in its log ---- */

/* False: not yet, or the call has ended. Its status is not ALREADY_EXISTS, which clients take for a
 * write that has succeeded before. */
static bool find_repeat(struct rw_rpc_call *call, struct partition_write *part)
{
    struct producing *p = call->state;
    if (!p->lookup && !(p->lookup = rw_rpc_array(call, 1, sizeof(*p->lookup))))
        return false;
    if (part->outcome == REPEATED)
        rw_rpc_lookup_begin(call, p->lookup, p->round.topic, part->partition, &part->sending->batch,
                            part->sending->offset);
    part->outcome = LOOKED_FOR;
    const enum rw_rpc_finding finding = rw_rpc_lookup_look(call, p->lookup);
    if (finding == RW_RPC_FOUND)
        move_on(part, p->lookup->offset);
    else if (finding == RW_RPC_FOUND_OTHERS)
        rw_rpc_fail(call, RW_RPC_FAILED_PRECONDITION,
                    "the records for partition %d were not stored: this producer has used sequence "
                    "%" PRIu64 " for others; name a new producer whenever the program starts",
                    part->partition, p->round.head.sequence);
    else if (finding == RW_RPC_NOT_THERE)
        rw_rpc_fail(call, RW_RPC_FAILED_PRECONDITION,
                    "the records for partition %d were not stored, and are not found there: this "
                    "producer has gone beyond sequence %" PRIu64
                    "; finish one call before the next",
                    part->partition, p->round.head.sequence);
    return finding == RW_RPC_FOUND;
}

static void send_rest(struct rw_rpc_call *call)
{
    const struct round *r = &((struct producing *)call->state)->round;
    bool is_stored = true, has_failed = false;
    for (size_t i = 0; i < r->n_used; i++) {
        struct partition_write *part = r->parts[r->used[i]];
        is_stored &= !part->sending;
        has_failed |= part->sending && part->outcome == FAILED;
        part->outcome = FAILED;
    }
    if (has_failed && r->error == RW_KERR_NOT_ENOUGH_REPLICAS &&
        rw_topic_is_over_byte_limit(call->shard, r->topic_id)) {
        rw_rpc_fail_kafka(call, r->error, RW_STR_LIT(RW_PREFIX_IS_FULL)); /* it may take days */
        return;
    }
    if (has_failed) {
        rw_rpc_retries(call, r->error, RW_STR_NULL, send_batches);
        return;
    }
    call->failing_since_us = 0;
    if (is_stored)
        rw_rpc_repeat(call, answer_requests);
    else
        rw_rpc_then(call, send_batches);
}

static void check_repeats(struct rw_rpc_call *call)
{
    const struct round *r = &((struct producing *)call->state)->round;
    for (size_t i = 0; i < r->n_used; i++) {
        struct partition_write *part = r->parts[r->used[i]];
        if (part->outcome >= REPEATED && !find_repeat(call, part)) {
            if (call->step != check_repeats)
                rw_rpc_repeat(call, check_repeats);
            return;
        }
    }
    send_rest(call);
}

/* ---- 5. Each request gets its answer ---- */

static void put_answer(struct rw_buf *out, struct round *r, const int32_t *places, size_t n)
{
    size_t list = rw_pb_open(out, PARTITIONS);
    for (size_t i = 0; i < n; i++)
        rw_pb_put_varint(out, (uint64_t)places[i]);
    rw_pb_close(out, list);
    list = rw_pb_open(out, OFFSETS);
    for (size_t i = 0; i < n; i++) {
        struct partition_write *part = r->parts[places[i]];
        const struct rw_rpc_piece *piece = part->answering;
        rw_pb_put_varint(out, (uint64_t)(piece->offset + part->n_answered));
        if (++part->n_answered == piece->batch.count) {
            part->answering = piece->next;
            part->n_answered = 0;
        }
    }
    rw_pb_close(out, list);
}

static void answer_requests(struct rw_rpc_call *call)
{
    struct producing *p = call->state;
    const int32_t *places = (const int32_t *)(const void *)p->round.places.p;
    if (!rw_rpc_is_stopping(call) && !rw_rpc_is_time(call, p->not_before_us))
        return;
    for (size_t from = 0, i = 0; i < p->round.places.n / sizeof(*places); i++) {
        if (places[i] >= 0)
            continue;
        const size_t begun = rw_rpc_begin(call);
        put_answer(&call->out, &p->round, places + from, i - from);
        rw_rpc_send(call, begun);
        from = i + 1;
    }
    clear_round(call, &p->round);
    if (is_stream(call))
        rw_rpc_repeat(call, await_request);
    else
        rw_rpc_end(call);
}
