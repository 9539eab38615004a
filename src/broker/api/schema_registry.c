/* SchemaRegistry: a command's call, or another broker's question for the writer. */
#include "broker/api/api.h"
#include "broker/api/cold_schemas.h"
#include "broker/coordinator/cell.h"
#include "broker/registry/calls.h"
#include "meta/schemas.h"
#include "registry/writer.h"

/* ---- where the log ends ---- */

struct position {
    struct rw_cell_ask ask;
    struct rw_registry_position told;
    struct rw_request *req;
};

static void position_told(struct rw_cell_ask *a)
{
    struct position *p = RW_CONTAINER(a, struct position, ask);
    struct rw_schema_registry_response *out = p->req->out;
    out->error_code = a->ask.error;
    out->end_offset = p->told.end;
    out->checksum = (int64_t)p->told.checksum;
    rw_request_done(p->req);
}

static void tell_position(struct rw_request *req, struct rw_uuid topic_id)
{
    const struct rw_meta_topic *t = rw_meta_schemas_topic(rw_api_meta(req));
    struct position *p = rw_arena_zalloc(&req->arena, sizeof(*p));
    if (!p || !t || !rw_uuid_eq(t->id, topic_id) || rw_cells_stopping(req->shard)) {
        ((struct rw_schema_registry_response *)req->out)->error_code = RW_KERR_NOT_COORDINATOR;
        rw_api_answer(req, p != NULL);
        return;
    }
    p->req = req;
    p->ask = (struct rw_cell_ask){.ask = {.decide = rw_registry_tell_position, .out = &p->told},
                                  .kind = RW_COORDINATOR_SCHEMAS,
                                  .done = position_told};
    rw_request_parks(req);
    rw_cell_ask(req->shard, &p->ask);
}

/* ---- calls ---- */

struct asked {
    struct rw_schemas_ask ask;
    struct rw_request *req;
};

static void call_answered(struct rw_schemas_ask *ask)
{
    struct rw_request *req = RW_CONTAINER(ask, struct asked, ask)->req;
    struct rw_schema_registry_response *out = req->out;
    void *body = ask->answer.failed ? NULL : rw_arena_alloc(&req->arena, ask->answer.n + 1);
    out->status = (int16_t)ask->status;
    out->outcome = (int8_t)ask->outcome;
    if (body && ask->answer.n > 0)
        out->body = rw_slice(memcpy(body, ask->answer.p, ask->answer.n), ask->answer.n);
    rw_buf_deinit(&ask->answer);
    rw_api_answer(req, body != NULL);
}

static void abandon_call(struct rw_request *req)
{
    ((struct asked *)req->state)->ask.is_abandoned = true;
}

void rw_handle_schema_registry(struct rw_request *req)
{
    const struct rw_schema_registry_request *in = req->in;
    if (!rw_uuid_is_zero(in->position_of)) {
        tell_position(req, in->position_of);
        return;
    }
    if (rw_api_answer_with_cold_schemas(req))
        return;
    struct asked *a = rw_arena_zalloc(&req->arena, sizeof(*a));
    struct rw_principal who = *req->principal;
    if (!a || (in->is_passed_on &&
               !rw_principal_read(in->user, in->groups, in->address, &req->arena, &who))) {
        rw_api_no_memory(req);
        return;
    }
    a->req = req;
    a->ask = (struct rw_schemas_ask){.method = in->method,
                                     .target = in->target,
                                     .body = {(const char *)in->body.p, (int32_t)in->body.n},
                                     .who = who,
                                     .client = req->header.client_id,
                                     .is_passed_on = in->is_passed_on,
                                     .done = call_answered};
    req->state = a;
    req->cancel = abandon_call;
    rw_request_parks(req);
    rw_schemas_ask(req->shard, &a->ask);
}
