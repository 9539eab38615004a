/* Batches, and a producer: idempotent with several requests on their way, or plain with acks=1. */
#include "base/assert.h"
#include "sim/clients/work.h"

enum { IN_FLIGHT_MAX = 5, KEYS = 6 };

bool rw_sim_identify(struct rw_sim_client *c, struct rw_sim_identity *who)
{
    struct rw_init_producer_id_request request = {.transactional_id = rw_str(who->txn_id),
                                                  .transaction_timeout_ms =
                                                      (int32_t)rw_sim_between(1000, 4000),
                                                  .producer_id = -1,
                                                  .producer_epoch = -1};
    int node =
        who->txn_id ? rw_sim_coordinator(c, RW_SIM_TRANSACTION, who->txn_id) : rw_sim_any_broker();
    const struct rw_init_producer_id_response *r =
        rw_sim_call(c, node, RW_API_INIT_PRODUCER_ID, 5, &request);
    if (RW_SIM_ERROR("InitProducerId", r, error_code))
        return rw_sim_back_off(c);
    rw_sim_tell("is producer %lld, epoch %d", (long long)r->producer_id, r->producer_epoch);
    if (who->txn_id)
        RW_SIM_CHECK(r->producer_id != who->id || r->producer_epoch > who->epoch,
                     "the epoch of %s goes from %d to %d", who->txn_id, who->epoch,
                     r->producer_epoch);
    if (r->producer_epoch == 0)
        rw_sim_producer_id_given(r->producer_id);
    *who = (struct rw_sim_identity){
        .id = r->producer_id, .epoch = r->producer_epoch, .txn_id = who->txn_id};
    return true;
}

static void add_record(struct rw_builder *builder, struct rw_sim_client *c, enum rw_sim_topic topic,
                       struct rw_sim_tag tag)
{
    static const uint8_t filling[700];
    /* Keys go out of use, so that a tombstone stays the last word. */
    int32_t key = (int32_t)(rw_sim_now_us() / (400 * RW_SIM_MS)) + rw_sim_below(KEYS);
    struct rw_record r = {.offset = -1,
                          .timestamp = rw_wall_ms(c->process.env.clock),
                          .key = rw_slice(&key, sizeof(key)),
                          .value = rw_slice(filling, (size_t)rw_sim_spread(8, sizeof(filling)))};
    if (topic == RW_SIM_KEYED && rw_sim_chance(35))
        r.value = rw_slice(NULL, 0);
    struct rw_record_header header = {RW_STR_LIT("tag"), rw_slice(&tag, sizeof(tag))};
    RW_ASSERT(rw_builder_add(builder, &r, &header, 1) == RW_OK);
}

void rw_sim_batch_init(struct rw_sim_batch *b, struct rw_sim_client *c, struct rw_sim_identity *who,
                       enum rw_sim_topic topic, int32_t partition, struct rw_sim_tag tag,
                       int32_t count)
{
    struct rw_builder builder;
    rw_builder_init(&builder);
    builder.producer_id = who->id;
    builder.producer_epoch = who->epoch;
    builder.base_sequence = who->id < 0 ? RW_NO_SEQUENCE : who->sequences[topic][partition];
    builder.attributes = who->txn_id ? RW_ATTR_TRANSACTIONAL : 0;
    if (rw_sim_has(RW_SIM_COMPRESSION))
        builder.codec = (enum rw_codec)rw_sim_between(RW_CODEC_NONE, RW_CODEC_ZSTD);
    who->sequences[topic][partition] += count;
    for (int32_t i = 0; i < count; i++, tag.copied++) {
        tag.serial = rw_sim_next_serial();
        add_record(&builder, c, topic, tag);
    }
    struct rw_slice bytes;
    RW_ASSERT(rw_builder_finish(&builder, &bytes) == RW_OK);
    uint8_t *kept = rw_arena_alloc(&c->arena, bytes.n);
    RW_ASSERT(kept);
    memcpy(kept, bytes.p, bytes.n);
    rw_builder_deinit(&builder);
    *b = (struct rw_sim_batch){.topic = topic,
                               .leader_epoch = c->routes[topic].epoch[partition],
                               .first_serial = tag.serial - count + 1,
                               .count = count,
                               .request = {.transactional_id = rw_str(who->txn_id),
                                           .acks = who->id < 0 ? 1 : -1,
                                           .timeout_ms = rw_sim_timeout_ms(),
                                           .n_topic_data = 1,
                                           .topic_data = &b->topic_data},
                               .topic_data = {.name = rw_str(rw_sim_topics[topic].name),
                                              .topic_id = c->routes[topic].id,
                                              .n_partition_data = 1,
                                              .partition_data = &b->data},
                               .data = {.index = partition, .records = {.p = kept, .n = bytes.n}}};
}

int16_t rw_sim_batch_answered(const struct rw_sim_batch *b, const struct rw_produce_response *r)
{
    int16_t error = RW_SIM_ERROR("Produce", r, responses[0].partition_responses[0].error_code);
    if (error)
        return error;
    int64_t offset = r->responses[0].partition_responses[0].base_offset;
    const struct rw_sim_history *h =
        rw_sim_history(b->topic, b->topic_data.topic_id, b->data.index);
    rw_sim_tell("wrote %d records from %d on to %s at %lld, acks=%d", b->count, b->first_serial,
                h->name, (long long)offset, b->request.acks);
    if (b->leader_epoch < h->first_epoch)
        return 0; /* an unclean election may have taken it */
    for (int32_t i = 0; i < b->count && (b->request.acks == -1 || rw_sim_plan.n_brokers == 1); i++)
        rw_sim_history_acked(h, offset + i, b->first_serial + i);
    return 0;
}

/* ---- the producer ---- */

struct producer {
    struct rw_sim_identity who;
    bool is_identified;
    bool is_known;    /* to the partition, which takes any sequence number for a first */
    bool has_strayed; /* with these batches */
    struct rw_sim_batch batches[IN_FLIGHT_MAX];
    int first, n; /* that are not acknowledged */
};

static void make_batches(struct rw_sim_client *c, struct producer *p)
{
    p->first = 0;
    p->has_strayed = false;
    if (rw_sim_has(RW_SIM_EAGER_PRODUCERS) && !p->is_known && p->who.id >= 0)
        p->n = rw_sim_chance(50) ? IN_FLIGHT_MAX : 2;
    else
        p->n = p->is_known && rw_sim_chance(30) ? 1 + rw_sim_below(IN_FLIGHT_MAX) : 1;
    for (int i = 0; i < p->n; i++)
        rw_sim_batch_init(&p->batches[i], c, &p->who, c->role.topic, c->role.partition,
                          (struct rw_sim_tag){0}, 1 + rw_sim_below(4));
}

/* Where records are removed, a replica that came later may not know the producer's last ones. */
static void judge_refusal(struct rw_sim_client *c, struct producer *p, int16_t error)
{
    bool may_forget = c->role.topic >= RW_SIM_KEYED || rw_sim_has(RW_SIM_LONE_DISK);
    if (rw_kerr_retriable(error) && p->who.id >= 0 && error != RW_KERR_UNKNOWN_TOPIC_ID)
        return;
    RW_SIM_CHECK(rw_kerr_retriable(error) ||
                     (may_forget && error == RW_KERR_OUT_OF_ORDER_SEQUENCE_NUMBER),
                 "a producer is refused with %s", rw_kerr_name(error));
    *p = (struct producer){0};
}

static bool is_taken(const struct rw_peer_request *call)
{
    const struct rw_produce_response *r = call->base.response;
    return r && r->responses[0].partition_responses[0].error_code == 0;
}

/* librdkafka concludes from a batch that was taken that the one before it was too. */
static void check_implied(const struct rw_sim_batch *b, const struct rw_sim_batch *taken)
{
    const struct rw_sim_history *h =
        rw_sim_history(b->topic, b->topic_data.topic_id, b->data.index);
    bool is_there = b->topic == RW_SIM_SCRATCH; /* which may be deleted before it is seen */
    for (int64_t at = h->end - 1; at >= 0 && !is_there; at--)
        is_there = !h->entries[at].is_known || h->entries[at].tag.serial == b->first_serial;
    RW_SIM_CHECK(
        is_there,
        "lost: record %d was refused and %d taken, so its producer believes that %s has both",
        b->first_serial, taken->first_serial, h->name);
}

static void send_batches(struct rw_sim_client *c, struct producer *p, int leader,
                         struct rw_peer_request *calls)
{
    for (int i = 0; i < p->n; i++)
        calls[i] = (struct rw_peer_request){
            .base = {RW_API_PRODUCE, 13, .body = &p->batches[p->first + i].request}};
    /* The first goes to a broker that the producer took for the leader a moment ago. */
    if (rw_sim_has(RW_SIM_EAGER_PRODUCERS) && !p->is_known && p->n > 1 && !p->has_strayed &&
        rw_sim_chance(15)) {
        p->has_strayed = true;
        rw_sim_call_all(c, rw_sim_any_broker(), calls, 1, 1, 0);
        if (calls[0]
                .base.response) /* a producer that has lost its connection begins with the first */
            rw_sim_call_all(c, leader, calls + 1, p->n - 1, p->n - 1, 0);
        return;
    }
    const bool has_late =
        rw_sim_has(RW_SIM_EAGER_PRODUCERS) && !rw_sim_is_finishing() && rw_sim_chance(60);
    rw_sim_call_all(c, leader, calls, p->n, has_late ? 1 + rw_sim_below(p->n) : p->n,
                    rw_sim_chance(50) ? rw_sim_spread(RW_SIM_MS, RW_SIM_SECOND)
                                      : rw_sim_between(RW_SIM_SECOND, 2 * RW_SIM_SECOND));
}

static bool produce_step(struct rw_sim_client *c, void *state)
{
    struct producer *p = state;
    if (!p->is_identified) {
        p->who = (struct rw_sim_identity){.id = RW_NO_PRODUCER_ID, .epoch = RW_NO_PRODUCER_EPOCH};
        if (rw_sim_chance(85) && !rw_sim_identify(c, &p->who))
            return false;
        p->is_identified = true;
    }
    int leader = rw_sim_leader(c, c->role.topic, c->role.partition);
    if (leader <= 0)
        return rw_sim_back_off(c);
    /* The old topic of this name may live on under another, where no route leads. */
    if (p->n > 0 && rw_sim_has(RW_SIM_UNDELETIONS) &&
        !rw_uuid_eq(p->batches[p->first].topic_data.topic_id, c->routes[c->role.topic].id)) {
        *p = (struct producer){0};
        return false;
    }
    if (p->n == 0)
        make_batches(c, p);
    struct rw_peer_request calls[IN_FLIGHT_MAX] = {0};
    send_batches(c, p, leader, calls);
    int last_taken = p->who.id >= 0 ? p->n - 1 : -1;
    while (last_taken >= 0 && !is_taken(&calls[last_taken]))
        last_taken--;
    for (int i = 0; p->n > 0; i++, p->first++, p->n--) {
        int16_t error = rw_sim_batch_answered(&p->batches[p->first], calls[i].base.response);
        if (error && i < last_taken) {
            check_implied(&p->batches[p->first], &p->batches[p->first + last_taken - i]);
        } else if (error) {
            judge_refusal(c, p, error);
            return rw_sim_back_off(c);
        }
        p->is_known = c->role.topic < RW_SIM_KEYED;
    }
    p->is_identified = rw_sim_chance(rw_sim_has(RW_SIM_EAGER_PRODUCERS) ? 40
                                     : p->is_known                      ? 95
                                                                        : 90);
    p->is_known &= p->is_identified;
    return true;
}

void rw_sim_produce(struct rw_sim_client *c)
{
    rw_sim_take_steps(c, produce_step, &(struct producer){0});
}
