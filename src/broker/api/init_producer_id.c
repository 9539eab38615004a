/*
 * InitProducerId. An idempotent producer gets a fresh producer id with epoch 0, whatever it had
 * before; for a transactional id the coordinator decides. Ids come from blocks of 1,000 that are
 * durable in the metadata log before the first of them is handed out, so none is given twice.
 */
#include "broker/api/transactions.h"

struct block {
    struct rw_link_ask ask;
    struct rw_allocate_producer_ids_request request;
    struct rw_request *req;
    void (*then)(struct rw_request *req, int64_t id);
};

static bool has_ids_left(const struct rw_view *v)
{
    return v->next_producer_id < v->producer_ids_end;
}

static void block_stored(struct rw_link_ask *a)
{
    struct block *b = RW_CONTAINER(a, struct block, ask);
    struct rw_view *v = b->req->shard->view;
    const struct rw_allocate_producer_ids_response *out = a->response;
    if (!a->code && !out->error_code && !has_ids_left(v)) { /* another may have brought a block */
        v->next_producer_id = out->producer_id_start;
        v->producer_ids_end = out->producer_id_start + out->producer_id_len;
    }
    b->then(b->req, has_ids_left(v) ? v->next_producer_id++ : RW_NO_PRODUCER_ID);
}

void rw_api_new_producer_id(struct rw_request *req,
                            void (*then)(struct rw_request *req, int64_t id))
{
    if (has_ids_left(req->shard->view)) {
        then(req, req->shard->view->next_producer_id++);
        return;
    }
    struct block *b = rw_arena_alloc(&req->arena, sizeof(*b));
    if (!b) {
        rw_api_no_memory(req);
        return;
    }
    *b = (struct block){.ask = {.api_key = RW_API_ALLOCATE_PRODUCER_IDS,
                                .request = &b->request,
                                .arena = &req->arena,
                                .timeout_us = 5000000,
                                .done = block_stored},
                        .request = {.broker_id = rw_api_config(req)->node_id,
                                    .broker_epoch = req->shard->view->broker_epoch},
                        .req = req,
                        .then = then};
    rw_link_ask(req->shard, &b->ask);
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
