/*
 * TxnOffsetCommit: the group's cell stages the offsets in a transactional batch. As with Produce,
 * the transaction coordinator is asked first if that batch would open a transaction in the log.
 */
#include "broker/api/transactions.h"

#include "group/group.h"

enum { ABORTABLE_SINCE = 4, TXN_V2_SINCE = 5 };
enum { NEEDS_VERIFICATION = RW_KERR_OPERATION_NOT_ATTEMPTED }; /* never reaches the client */

struct txn_commit {
    struct rw_request *req;
    struct rw_cell_ask staging;
    bool must_verify;
    int64_t token;        /* see rw_log_check_txn() */
    int32_t leader_epoch; /* within which the token counts */
    struct rw_txn_add_ask verification;
    struct rw_txn_partition partition;
    int16_t verdict;
};

static int16_t error_for_client(int16_t error, int16_t version)
{
    switch (error) {
    case RW_KERR_PRODUCER_FENCED: /* on this one librdkafka would abort and try again */
        return RW_KERR_INVALID_PRODUCER_EPOCH;
    case RW_KERR_TRANSACTION_ABORTABLE:
        return version < ABORTABLE_SINCE ? RW_KERR_INVALID_TXN_STATE : error;
    case RW_KERR_CONCURRENT_TRANSACTIONS:
    case RW_KERR_UNKNOWN_TOPIC_OR_PARTITION:
    case RW_KERR_COORDINATOR_LOAD_IN_PROGRESS:
        return RW_KERR_COORDINATOR_NOT_AVAILABLE; /* which every client retries */
    default:
        return error;
    }
}

static void finish_commit(struct txn_commit *c, int16_t error)
{
    struct rw_ask *a = &c->staging.ask;
    a->error = RW_KERR_NONE;
    if (error)
        rw_group_txn_offset_commit_refuse(a, error_for_client(error, a->version));
    if (a->error)
        rw_api_no_memory(c->req);
    else
        rw_request_done(c->req);
}

/* On the shard of the group's cell. */
static int16_t check_transaction(struct rw_cell_ask *a, struct rw_partition *p)
{
    struct txn_commit *c = RW_CONTAINER(a, struct txn_commit, staging);
    const struct rw_txn_producer *producer = &c->verification.add.producer;
    if (producer->id < 0 || producer->epoch < 0)
        return RW_KERR_INVALID_PRODUCER_ID_MAPPING;
    if (c->leader_epoch != p->part.leader_epoch)
        c->token = RW_TXN_NO_TOKEN;
    c->leader_epoch = p->part.leader_epoch;
    int rc = rw_log_check_txn(p->log, producer->id, producer->epoch, c->token);
    c->token = rw_log_end(p->log);
    if (rc == RW_E_AGAIN)
        return c->must_verify ? NEEDS_VERIFICATION : 0;
    return rw_kerr_from_code(rc);
}

static void staging_answered(struct rw_cell_ask *a)
{
    struct txn_commit *c = RW_CONTAINER(a, struct txn_commit, staging);
    if (a->ask.error == NEEDS_VERIFICATION)
        rw_txn_ask_add_anywhere(c->req->shard, &c->verification);
    else
        finish_commit(c, a->ask.error);
}

static void verification_answered(struct rw_txn_add_ask *a)
{
    struct txn_commit *c = RW_CONTAINER(a, struct txn_commit, verification);
    if (c->verdict == RW_KERR_NOT_COORDINATOR) /* the client would look for the group's */
        finish_commit(c, RW_KERR_COORDINATOR_NOT_AVAILABLE);
    else if (c->verdict)
        finish_commit(c, c->verdict);
    else
        rw_cell_ask(c->req->shard, &c->staging);
}

static void begin_commit(struct rw_request *req)
{
    const struct rw_txn_offset_commit_request *in = req->in;
    const bool v2 = req->header.api_version >= TXN_V2_SINCE;
    struct txn_commit *c = rw_arena_zalloc(&req->arena, sizeof(*c));
    if (!c) {
        rw_api_no_memory(req);
        return;
    }
    c->req = req;
    c->must_verify = v2 || rw_api_config(req)->txn_verification;
    c->token = RW_TXN_NO_TOKEN;
    c->partition = rw_api_offsets_partition(req, in->group_id);
    c->verification.done = verification_answered;
    c->verification.add =
        (struct rw_txn_add){.producer = {in->transactional_id, in->producer_id, in->producer_epoch},
                            .mode = v2 ? RW_TXN_ADD_BY_WRITE : RW_TXN_VERIFY,
                            .n = 1,
                            .partitions = &c->partition,
                            .errors = &c->verdict};
    c->staging = (struct rw_cell_ask){.ask = {.decide = rw_group_txn_offset_commit,
                                              .in = in,
                                              .out = req->out,
                                              .arena = &req->arena,
                                              .version = req->header.api_version},
                                      .kind = RW_COORDINATOR_GROUP,
                                      .index = c->partition.index,
                                      .with_log = check_transaction,
                                      .needs_space = true,
                                      .done = staging_answered};
    rw_request_parks(req);
    rw_cell_ask(req->shard, &c->staging);
}

void rw_handle_txn_offset_commit(struct rw_request *req)
{
    rw_api_need_coordinator(req, RW_COORDINATOR_GROUP, begin_commit);
}
