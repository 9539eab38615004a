/*
 * AddPartitionsToTxn and AddOffsetsToTxn, for clients of transaction versions 0 and 1. The batched
 * form of AddPartitionsToTxn (version 4 on) is sent between brokers only, and advertised only to
 * them.
 */
#include "broker/api/transactions.h"

enum { PRODUCER_FENCED_SINCE = 2, BATCHED_SINCE = 4 };

typedef struct rw_add_partitions_to_txn_request_topic asked_topic;
typedef struct rw_add_partitions_to_txn_response_topic_result topic_result;
typedef struct rw_add_partitions_to_txn_response_partition_result partition_result;

struct adding {
    struct rw_txn_add_ask ask;
    struct rw_request *req;
    partition_result *rows; /* in the order of ask.add.partitions */
    size_t *unanswered;     /* of the request's transactions */
};

/* With room for n partitions. NULL: no memory. */
static struct adding *begin_adding(struct rw_request *req, struct rw_txn_producer producer,
                                   int32_t n, void (*done)(struct rw_txn_add_ask *a))
{
    struct adding *adding = rw_arena_alloc(&req->arena, sizeof(*adding));
    const struct rw_txn_add add = {.producer = producer,
                                   .mode = RW_TXN_ADD,
                                   .partitions = rw_api_array(req, n, sizeof(*add.partitions)),
                                   .errors = rw_api_array(req, n, sizeof(*add.errors))};
    if (!adding || !add.partitions || !add.errors)
        return NULL;
    *adding = (struct adding){.ask = {.add = add, .done = done}, .req = req};
    return adding;
}

static int16_t error_for_client(const struct rw_request *req, int16_t error)
{
    if (req->header.api_version < PRODUCER_FENCED_SINCE && error == RW_KERR_PRODUCER_FENCED)
        return RW_KERR_INVALID_PRODUCER_EPOCH;
    return error;
}

/* ---- AddPartitionsToTxn ---- */

static void partitions_added(struct rw_txn_add_ask *a)
{
    const struct adding *adding = RW_CONTAINER(a, struct adding, ask);
    for (size_t i = 0; i < a->add.n; i++)
        adding->rows[i].partition_error_code = error_for_client(adding->req, a->add.errors[i]);
    if (!adding->unanswered || --*adding->unanswered == 0)
        rw_request_done(adding->req);
}

/* The ask for one transaction, and its part of the answer. NULL: no memory. */
static struct adding *prepare_adding(struct rw_request *req, struct rw_txn_producer producer,
                                     const asked_topic *topics, int32_t n_topics,
                                     topic_result **ret_results)
{
    int32_t n = 0;
    for (int32_t i = 0; i < n_topics; i++)
        n += topics[i].n_partitions;
    struct adding *adding = begin_adding(req, producer, n, partitions_added);
    topic_result *results = rw_api_array(req, n_topics, sizeof(*results));
    if (!adding || !results || !(adding->rows = rw_api_array(req, n, sizeof(*adding->rows))))
        return NULL;
    struct rw_txn_add *add = &adding->ask.add;
    for (int32_t i = 0; i < n_topics; i++) {
        results[i] = (topic_result){.name = topics[i].name,
                                    .n_results_by_partition = topics[i].n_partitions,
                                    .results_by_partition = &adding->rows[add->n]};
        for (int32_t k = 0; k < topics[i].n_partitions; k++, add->n++) {
            add->partitions[add->n] =
                (struct rw_txn_partition){topics[i].name, topics[i].partitions[k]};
            adding->rows[add->n].partition_index = topics[i].partitions[k];
        }
    }
    *ret_results = results;
    return adding;
}

static void add_for_client(struct rw_request *req)
{
    const struct rw_add_partitions_to_txn_request *in = req->in;
    struct rw_add_partitions_to_txn_response *out = req->out;
    const struct rw_txn_producer producer = {in->v3_and_below_transactional_id,
                                             in->v3_and_below_producer_id,
                                             in->v3_and_below_producer_epoch};
    struct adding *adding =
        prepare_adding(req, producer, in->v3_and_below_topics, in->n_v3_and_below_topics,
                       &out->results_by_topic_v3_and_below);
    if (!adding) {
        rw_api_no_memory(req);
        return;
    }
    out->n_results_by_topic_v3_and_below = in->n_v3_and_below_topics;
    rw_txn_ask_add(req->shard, &adding->ask);
}

/* A partition's leader asks before a producer's first write. */
static void add_for_broker(struct rw_request *req)
{
    const struct rw_add_partitions_to_txn_request *in = req->in;
    struct rw_add_partitions_to_txn_response *out = req->out;
    const int32_t n = in->n_transactions;
    struct adding **all = rw_api_array(req, n, sizeof(struct adding *));
    size_t *unanswered = rw_arena_alloc(&req->arena, sizeof(*unanswered));
    out->results_by_transaction = rw_api_array(req, n, sizeof(*out->results_by_transaction));
    bool fine = all && unanswered && out->results_by_transaction;
    for (int32_t i = 0; fine && i < n; i++) {
        const struct rw_add_partitions_to_txn_request_transaction *t = &in->transactions[i];
        const struct rw_txn_producer producer = {t->transactional_id, t->producer_id,
                                                 t->producer_epoch};
        out->results_by_transaction[i].transactional_id = t->transactional_id;
        out->results_by_transaction[i].n_topic_results = t->n_topics;
        all[i] = prepare_adding(req, producer, t->topics, t->n_topics,
                                &out->results_by_transaction[i].topic_results);
        fine = all[i] != NULL;
    }
    if (!fine) {
        rw_api_no_memory(req);
        return;
    }
    out->n_results_by_transaction = n;
    *unanswered = (size_t)n;
    for (int32_t i = 0; i < n; i++) {
        all[i]->unanswered = unanswered;
        all[i]->ask.add.mode =
            in->transactions[i].verify_only ? RW_TXN_VERIFY : RW_TXN_ADD_BY_WRITE;
        rw_txn_ask_add(req->shard, &all[i]->ask);
    }
    if (n == 0)
        rw_request_done(req);
}

void rw_handle_add_partitions_to_txn(struct rw_request *req)
{
    struct rw_add_partitions_to_txn_response *out = req->out;
    if (req->header.api_version < BATCHED_SINCE) {
        add_for_client(req);
    } else if (rw_conn_kind(req->conn) == RW_LISTENER_BROKERS) {
        add_for_broker(req);
    } else {
        out->error_code = RW_KERR_UNSUPPORTED_VERSION;
        rw_request_done(req);
    }
}

/* ---- AddOffsetsToTxn ---- */

static void offsets_added(struct rw_txn_add_ask *a)
{
    struct rw_request *req = RW_CONTAINER(a, struct adding, ask)->req;
    struct rw_add_offsets_to_txn_response *out = req->out;
    out->error_code = a->add.errors[0] == RW_KERR_UNKNOWN_TOPIC_OR_PARTITION
                          ? RW_KERR_COORDINATOR_NOT_AVAILABLE
                          : error_for_client(req, a->add.errors[0]);
    rw_request_done(req);
}

static void add_offsets_partition(struct rw_request *req)
{
    const struct rw_add_offsets_to_txn_request *in = req->in;
    const struct rw_txn_producer producer = {in->transactional_id, in->producer_id,
                                             in->producer_epoch};
    struct adding *adding = begin_adding(req, producer, 1, offsets_added);
    if (!adding) {
        rw_api_no_memory(req);
        return;
    }
    adding->ask.add.partitions[adding->ask.add.n++] = rw_api_offsets_partition(req, in->group_id);
    rw_txn_ask_add(req->shard, &adding->ask);
}

void rw_handle_add_offsets_to_txn(struct rw_request *req)
{
    rw_api_need_coordinator(req, RW_COORDINATOR_GROUP, add_offsets_partition);
}
