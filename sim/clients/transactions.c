/*
 * A transactional producer of version 1 or 2 (KIP-890). In version 1 nothing tells one transaction
 * of an epoch from the next: an EndTxn that arrives late ends the wrong one, in Kafka as here. So
 * this client takes a new epoch after any call without an answer.
 */
#include "sim/clients/work.h"

enum { ATTEMPTS = 4 };

/* Whether to send it again. When not, an error has ended the transaction for this client. */
static bool is_worth_retrying(struct rw_sim_client *c, struct rw_sim_txn *t, int16_t error,
                              int attempt)
{
    if (!error)
        return false;
    rw_sim_back_off(c);
    t->is_identified = attempt < ATTEMPTS &&
                       (rw_kerr_retriable(error) || error == RW_KERR_CONCURRENT_TRANSACTIONS);
    return t->is_identified;
}

static void *call_coordinator(struct rw_sim_client *c, const struct rw_sim_txn *t, int16_t api_key,
                              int16_t version, const void *request)
{
    return rw_sim_call(c, rw_sim_coordinator(c, RW_SIM_TRANSACTION, t->who.txn_id), api_key,
                       version, request);
}

bool rw_sim_txn_prepare(struct rw_sim_client *c, struct rw_sim_txn *t)
{
    if (!t->is_identified || (!rw_sim_plan.has_txn_v2 && t->n_unanswered != c->n_unanswered)) {
        t->is_identified = rw_sim_identify(c, &t->who);
        t->n_unanswered = c->n_unanswered;
    }
    return t->is_identified;
}

bool rw_sim_txn_open(struct rw_sim_client *c, struct rw_sim_txn *t)
{
    t->number = rw_sim_txn_begin();
    return rw_sim_txn_prepare(c, t);
}

static bool add_partition(struct rw_sim_client *c, struct rw_sim_txn *t, enum rw_sim_topic topic,
                          int32_t partition)
{
    struct rw_add_partitions_to_txn_request request = {
        .v3_and_below_transactional_id = rw_str(t->who.txn_id),
        .v3_and_below_producer_id = t->who.id,
        .v3_and_below_producer_epoch = t->who.epoch,
        .n_v3_and_below_topics = 1,
        .v3_and_below_topics = &(struct rw_add_partitions_to_txn_request_topic){
            .name = rw_str(rw_sim_topics[topic].name),
            .n_partitions = 1,
            .partitions = &partition}};
    for (int attempt = 0;; attempt++) {
        const struct rw_add_partitions_to_txn_response *r =
            call_coordinator(c, t, RW_API_ADD_PARTITIONS_TO_TXN, 3, &request);
        if (!is_worth_retrying(
                c, t,
                RW_SIM_ERROR(
                    "AddPartitionsToTxn", r,
                    results_by_topic_v3_and_below[0].results_by_partition[0].partition_error_code),
                attempt))
            return t->is_identified;
    }
}

bool rw_sim_txn_write(struct rw_sim_client *c, struct rw_sim_txn *t, enum rw_sim_topic topic,
                      int32_t partition, int64_t copied, int32_t count)
{
    if (!rw_sim_plan.has_txn_v2 && !add_partition(c, t, topic, partition))
        return false;
    struct rw_sim_batch batch;
    rw_sim_batch_init(&batch, c, &t->who, topic, partition,
                      (struct rw_sim_tag){.txn = t->number, .copied = copied}, count);
    for (int attempt = 0;; attempt++) {
        int leader = rw_sim_leader(c, topic, partition);
        batch.topic_data.topic_id = c->routes[topic].id;
        const void *r = rw_sim_call(c, leader, RW_API_PRODUCE, rw_sim_plan.has_txn_v2 ? 12 : 11,
                                    &batch.request);
        if (!is_worth_retrying(c, t, rw_sim_batch_answered(&batch, r), attempt))
            return t->is_identified;
    }
}

static bool add_group(struct rw_sim_client *c, struct rw_sim_txn *t, const char *group)
{
    struct rw_add_offsets_to_txn_request request = {.transactional_id = rw_str(t->who.txn_id),
                                                    .producer_id = t->who.id,
                                                    .producer_epoch = t->who.epoch,
                                                    .group_id = rw_str(group)};
    for (int attempt = 0;; attempt++) {
        const struct rw_add_offsets_to_txn_response *r =
            call_coordinator(c, t, RW_API_ADD_OFFSETS_TO_TXN, 3, &request);
        if (!is_worth_retrying(c, t, RW_SIM_ERROR("AddOffsetsToTxn", r, error_code), attempt))
            return t->is_identified;
    }
}

bool rw_sim_txn_add_offset(struct rw_sim_client *c, struct rw_sim_txn *t,
                           const struct rw_sim_member *m, int32_t partition, int64_t offset)
{
    if (!rw_sim_plan.has_txn_v2 && !add_group(c, t, m->group))
        return false;
    struct rw_txn_offset_commit_request_partition commit = {.partition_index = partition,
                                                            .committed_offset = offset,
                                                            .committed_leader_epoch = -1,
                                                            .committed_metadata = RW_STR_NULL};
    struct rw_txn_offset_commit_request request = {
        .transactional_id = rw_str(t->who.txn_id),
        .group_id = rw_str(m->group),
        .producer_id = t->who.id,
        .producer_epoch = t->who.epoch,
        .generation_id = m->generation,
        .member_id = m->id,
        .group_instance_id = RW_STR_NULL,
        .n_topics = 1,
        .topics = &(struct rw_txn_offset_commit_request_topic){
            .name = rw_str(rw_sim_topics[RW_SIM_SOURCE].name),
            .n_partitions = 1,
            .partitions = &commit}};
    for (int attempt = 0;; attempt++) {
        int node = rw_sim_coordinator(c, RW_SIM_GROUP, m->group);
        const struct rw_txn_offset_commit_response *r = rw_sim_call(
            c, node, RW_API_TXN_OFFSET_COMMIT, rw_sim_plan.has_txn_v2 ? 5 : 4, &request);
        if (!is_worth_retrying(
                c, t, RW_SIM_ERROR("TxnOffsetCommit", r, topics[0].partitions[0].error_code),
                attempt))
            return t->is_identified;
    }
}

bool rw_sim_txn_end(struct rw_sim_client *c, struct rw_sim_txn *t, bool commit)
{
    struct rw_end_txn_request request = {.transactional_id = rw_str(t->who.txn_id),
                                         .producer_id = t->who.id,
                                         .producer_epoch = t->who.epoch,
                                         .committed = commit};
    const struct rw_end_txn_response *r;
    if (commit)
        rw_sim_txn_ask_commit(t->number);
    int attempt = 0;
    do
        r = call_coordinator(c, t, RW_API_END_TXN, rw_sim_plan.has_txn_v2 ? 5 : 4, &request);
    while (is_worth_retrying(c, t, RW_SIM_ERROR("EndTxn", r, error_code), attempt++));
    if (!t->is_identified || !r)
        return false;
    rw_sim_tell("has %s transaction %d", commit ? "committed" : "aborted", t->number);
    rw_sim_txn_decided(t->number, commit ? RW_SIM_COMMITTED : RW_SIM_ABORTED);
    if (rw_sim_plan.has_txn_v2)
        t->who = (struct rw_sim_identity){
            .id = r->producer_id, .epoch = r->producer_epoch, .txn_id = t->who.txn_id};
    return true;
}

static bool transact_step(struct rw_sim_client *c, void *state)
{
    struct rw_sim_txn *t = state;
    if (!rw_sim_txn_open(c, t))
        return false;
    for (int n = 1 + rw_sim_below(3); n > 0; n--) {
        enum rw_sim_topic topic = rw_sim_chance(60) ? RW_SIM_MIXED : RW_SIM_KEYED;
        if (!rw_sim_txn_write(c, t, topic, rw_sim_below(rw_sim_topics[topic].n_partitions), 0,
                              1 + rw_sim_below(3)))
            return false;
        if (rw_sim_chance(20))
            rw_sim_sleep(c, rw_sim_between(0, rw_sim_plan.think_us));
    }
    return rw_sim_txn_end(c, t, rw_sim_chance(65));
}

void rw_sim_transact(struct rw_sim_client *c)
{
    rw_sim_take_steps(c, transact_step,
                      &(struct rw_sim_txn){.who = {.id = -1, .txn_id = c->process.name}});
}
