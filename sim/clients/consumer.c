/* Reads as Kafka's consumer does, and compares what it would deliver with the history. */
#include <inttypes.h>
#include "sim/checks/replicas.h"
#include "sim/clients/work.h"

/* The client's half of read_committed: an aborted transaction ends at its producer's marker. */
static bool is_filtered(struct rw_fetch_response_partition *p, const struct rw_batch *b,
                        const struct rw_record *r)
{
    int16_t type = -1;
    int32_t coordinator_epoch;
    bool is_abort = rw_batch_is_control(b) &&
                    rw_control_type(r, &type, &coordinator_epoch) == RW_OK &&
                    type == RW_CONTROL_ABORT;
    bool is_in_aborted = false;
    for (int32_t i = 0; i < p->n_aborted_transactions; i++) {
        struct rw_fetch_response_aborted_transaction *a = &p->aborted_transactions[i];
        if (a->producer_id != b->producer_id || a->first_offset > r->offset)
            continue;
        is_in_aborted = (b->attributes & RW_ATTR_TRANSACTIONAL) != 0;
        if (is_abort)
            a->producer_id = -2;
    }
    return is_in_aborted;
}

static void read_batch(struct rw_sim_reader *reader, struct rw_sim_history *h,
                       struct rw_fetch_response_partition *p, const uint8_t *bytes,
                       const struct rw_batch *b)
{
    struct rw_records records = {0};
    struct rw_record r;
    RW_SIM_CHECK(rw_batch_last_offset(b) < h->end || h->topic == RW_SIM_SCRATCH,
                 "read early: %s is committed below %" PRId64 ", not at %" PRId64, h->name, h->end,
                 rw_batch_last_offset(b));
    RW_SIM_CHECK(rw_records_open(&records, bytes, rw_batch_size(b)) == RW_OK, "a bad batch");
    while (rw_records_next(&records, &r) == 1) {
        enum rw_sim_fate seems = is_filtered(p, b, &r) ? RW_SIM_ABORTED : RW_SIM_COMMITTED;
        if (r.offset < reader->position)
            continue;
        rw_sim_history_miss(h, reader->position, r.offset);
        rw_sim_history_meet(h, b, &r);
        const struct rw_sim_entry *e = &h->entries[r.offset];
        RW_SIM_CHECK(!reader->is_read_committed || e->is_marker || e->fate == seems ||
                         (e->fate == RW_SIM_OPEN && rw_sim_plan.replicas == 1),
                     "read_committed: the record of %s at %" PRId64 " is %s, its transaction %s",
                     h->name, r.offset, seems == RW_SIM_ABORTED ? "dropped" : "delivered",
                     e->fate == RW_SIM_OPEN      ? "open"
                     : e->fate == RW_SIM_ABORTED ? "aborted"
                                                 : "committed");
        reader->position = r.offset + 1;
    }
    rw_records_deinit(&records);
    rw_sim_history_miss(h, reader->position, rw_batch_last_offset(b) + 1);
    if (rw_batch_last_offset(b) >= reader->position)
        reader->position = rw_batch_last_offset(b) + 1;
}

static bool read_partition(struct rw_sim_reader *reader, struct rw_sim_history *h,
                           struct rw_fetch_response_partition *p, bool is_from_true_leader,
                           bool may_be_damaged)
{
    if (p->error_code == RW_KERR_OFFSET_OUT_OF_RANGE) {
        /* A deposed leader's log may not reach a start, or an offset that another reader has
         * committed. Kafka's consumer knows such a leader by that offset's epoch (KIP-320). */
        RW_SIM_CHECK(reader->position < h->start || (reader->position > 0 && !is_from_true_leader),
                     "%s at %" PRId64 " is out of range", h->name, reader->position);
        if (reader->position < h->start)
            reader->position = h->start;
    }
    if (rw_sim_error("Fetch", p->error_code))
        return false;
    struct rw_batch b;
    for (size_t at = 0; at < p->records.n; at += rw_batch_size(&b)) {
        int code = rw_batch_check(p->records.p + at, p->records.n - at, &b);
        if (code == RW_E_SHORT && at > 0)
            break;
        if (code && may_be_damaged)
            return false; /* bytes that were just checked have changed in the cache */
        RW_SIM_CHECK(code == RW_OK, "a damaged batch of %s", h->name);
        read_batch(reader, h, p, p->records.p + at, &b);
    }
    if (p->records.n)
        rw_sim_tell("read %s up to %" PRId64, h->name, reader->position);
    return true;
}

bool rw_sim_read(struct rw_sim_client *c, struct rw_sim_reader *reader)
{
    int leader = rw_sim_leader(c, reader->topic, reader->partition);
    const struct rw_sim_route *route = &c->routes[reader->topic];
    if (leader <= 0)
        return false;
    if (!rw_uuid_eq(route->id, reader->topic_id) && reader->topic == RW_SIM_SCRATCH)
        reader->position = reader->session_id = reader->session_epoch = 0;
    reader->topic_id = route->id;
    struct rw_fetch_request_partition wanted;
    rw_fetch_request_partition_init(&wanted);
    wanted.partition = reader->partition;
    wanted.current_leader_epoch = route->epoch[reader->partition];
    wanted.fetch_offset = reader->position;
    wanted.partition_max_bytes = rw_sim_chance(20) ? 300 : 1 << 20;
    struct rw_fetch_request request;
    rw_fetch_request_init(&request);
    request.max_wait_ms = reader->wants_session ? (int32_t)rw_sim_plan.session_ms / 5 : 0;
    request.min_bytes = 1;
    request.isolation_level = (int8_t)reader->is_read_committed;
    request.session_id = reader->session_id;
    request.session_epoch = reader->wants_session ? reader->session_epoch : -1;
    request.n_topics = 1;
    request.topics = &(struct rw_fetch_request_topic){
        .topic_id = route->id, .n_partitions = 1, .partitions = &wanted};
    struct rw_fetch_response *r = rw_sim_call(c, leader, RW_API_FETCH, 16, &request);
    struct rw_sim_history *h = rw_sim_history(reader->topic, route->id, reader->partition);
    const bool is_true = wanted.current_leader_epoch >= h->epoch;
    const bool is_overtaken =
        reader->first_epoch != h->first_epoch || wanted.current_leader_epoch < h->first_epoch;
    if (is_overtaken) /* by an unclean election */
        reader->position = 0;
    reader->first_epoch = h->first_epoch;
    bool is_fine =
        !is_overtaken && !RW_SIM_ERROR("Fetch", r, error_code) &&
        (r->n_responses == 0 ||
         read_partition(reader, h, &r->responses[0].partitions[0], is_true,
                        rw_sim_has(RW_SIM_SCRUBBING) && rw_sim_node(leader)->has_bad_disk));
    reader->session_id = is_fine ? r->session_id : 0;
    reader->session_epoch = reader->session_id ? reader->session_epoch + 1 : 0;
    return is_fine;
}

/* The true leader must not tell less than was committed or deleted before it was asked. */
static void check_listed_offset(struct rw_sim_client *c, const struct rw_sim_reader *reader,
                                bool latest)
{
    const struct rw_sim_history *h =
        rw_sim_history(reader->topic, reader->topic_id, reader->partition);
    const struct rw_sim_route *route = &c->routes[reader->topic];
    int leader = route->leader[reader->partition];
    if (reader->topic == RW_SIM_SCRATCH || !rw_sim_is_true_leader(leader, h))
        return;
    int64_t least = latest ? h->end : h->deleted_below;
    struct rw_list_offsets_request_partition wanted = {.partition_index = reader->partition,
                                                       .current_leader_epoch =
                                                           route->epoch[reader->partition],
                                                       .timestamp = latest ? -1 : -2};
    struct rw_list_offsets_request request = {.replica_id = -1,
                                              .n_topics = 1,
                                              .topics = &(struct rw_list_offsets_request_topic){
                                                  .name = rw_str(rw_sim_topics[reader->topic].name),
                                                  .n_partitions = 1,
                                                  .partitions = &wanted}};
    const struct rw_list_offsets_response *r =
        rw_sim_call(c, leader, RW_API_LIST_OFFSETS, 7, &request);
    if (RW_SIM_ERROR("ListOffsets", r, topics[0].partitions[0].error_code))
        return;
    int64_t offset = r->topics[0].partitions[0].offset;
    RW_SIM_CHECK(offset >= least && offset <= h->end,
                 "taken back: the %s offset of %s is listed as %" PRId64 ", not between %" PRId64
                 " and %" PRId64,
                 latest ? "latest" : "earliest", h->name, offset, least, h->end);
}

static bool consume_step(struct rw_sim_client *c, void *state)
{
    struct rw_sim_reader *reader = state;
    if (!rw_sim_is_finishing() && rw_sim_chance(5))
        reader->position = 0;
    if (!rw_sim_read(c, reader))
        return rw_sim_back_off(c);
    if (rw_sim_chance(40))
        check_listed_offset(c, reader, reader->topic != RW_SIM_TRIMMED || rw_sim_chance(30));
    return reader->position ==
           rw_sim_history(reader->topic, reader->topic_id, reader->partition)->end;
}

void rw_sim_consume(struct rw_sim_client *c)
{
    struct rw_sim_reader reader = {.topic = c->role.topic, .partition = c->role.partition};
    reader.is_read_committed = rw_sim_chance(70);
    reader.wants_session = rw_sim_chance(70);
    rw_sim_take_steps(c, consume_step, &reader);
}
