/*
 * InitProducerId. An idempotent producer gets a fresh producer id with epoch 0, whatever it had
 * before; for a transactional id the coordinator decides.
 */
#include "broker/api/transactions.h"
#include "broker/route/producer_ids.h"

struct waiting {
    struct rw_id_waiter waiter;
    struct rw_request *req;
    void (*then)(struct rw_request *req, int64_t id);
};

static void id_arrived(struct rw_id_waiter *waiter, int64_t id)
{
    const struct waiting *w = RW_CONTAINER(waiter, struct waiting, waiter);
    w->then(w->req, id);
}

void rw_api_new_producer_id(struct rw_request *req,
                            void (*then)(struct rw_request *req, int64_t id))
{
    const int64_t id = rw_producer_id_take(req->shard);
    struct waiting *w = id < 0 ? rw_arena_alloc(&req->arena, sizeof(*w)) : NULL;
    if (!w) {
        then(req, id);
        return;
    }
    *w = (struct waiting){.waiter.done = id_arrived, .req = req, .then = then};
    rw_producer_id_wait(req->shard, &w->waiter);
}

static void refuse_init(struct rw_ask *a, int16_t error)
{
    struct rw_init_producer_id_response *out = a->out;
    out->error_code = error;
    out->producer_id = RW_NO_PRODUCER_ID;
    out->producer_epoch = RW_NO_PRODUCER_EPOCH;
}

static void init_with_id(struct rw_request *req, int64_t id)
{
    static const struct rw_api_ask how = {.kind = RW_COORDINATOR_TXN,
                                          .decide = rw_txn_init_producer_id,
                                          .refuse = refuse_init,
                                          .needs_space = true};
    const struct rw_init_producer_id_request *in = req->in;
    struct rw_init_producer_id_response *out = req->out;
    out->producer_id = id;
    if (id >= 0 && in->transactional_id.n >= 0) {
        rw_api_ask(req, &how, in->transactional_id);
        return;
    }
    if (id >= 0)
        out->producer_epoch = 0;
    else
        out->error_code = RW_KERR_COORDINATOR_NOT_AVAILABLE;
    rw_request_done(req);
}

void rw_handle_init_producer_id(struct rw_request *req)
{
    const struct rw_init_producer_id_request *in = req->in;
    struct rw_init_producer_id_response *out = req->out;
    out->producer_epoch = RW_NO_PRODUCER_EPOCH;
    if ((in->producer_id >= 0) != (in->producer_epoch >= 0)) {
        out->error_code = RW_KERR_INVALID_REQUEST;
        rw_request_done(req);
        return;
    }
    rw_api_new_producer_id(req, init_with_id);
}
