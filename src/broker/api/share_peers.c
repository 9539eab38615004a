/* What brokers ask each other about queues; see share/exchange.c and share/remote_task.c. */
#include "base/mem.h"
#include "broker/api/api.h"
#include "broker/share/exchange.h"
#include "broker/share/runner.h"

/* ---- ShareExchange: this broker has the group ---- */

struct exchange_call {
    struct rw_share_trip trip;
    struct rw_request *req;
};

static void exchange_ended(struct rw_share_trip *t)
{
    struct rw_request *req = RW_CONTAINER(t, struct exchange_call, trip)->req;
    rw_api_answer(req, rw_share_trip_pack_answer(t, req->out));
}

static void cancel_exchange(struct rw_request *req)
{
    rw_share_trip_cancel(req->state);
}

void rw_handle_share_exchange(struct rw_request *req)
{
    const struct rw_share_exchange_request *in = req->in;
    if (in->step < RW_SHARE_STEP_FETCH || in->step > RW_SHARE_STEP_DISCONNECTED) {
        ((struct rw_share_exchange_response *)req->out)->error_code = RW_KERR_INVALID_REQUEST;
        rw_request_done(req);
        return;
    }
    struct exchange_call *call = rw_arena_alloc(&req->arena, sizeof(*call));
    if (call)
        *call = (struct exchange_call){
            .trip = {.arena = &req->arena, .stays_here = true, .done = exchange_ended}, .req = req};
    if (!call || !rw_share_trip_unpack(&call->trip, in)) {
        rw_api_no_memory(req);
        return;
    }
    req->state = &call->trip;
    req->cancel = req->hurry = cancel_exchange;
    rw_request_parks(req);
    rw_share_trip_begin(req->shard, &call->trip, (enum rw_share_step_kind)in->step);
}

/* ---- ShareTask: this broker leads the partition ---- */

/* On the heap, because a runner can not be called back: it may outlive the request. */
struct task_call {
    struct rw_share_guest guest;
    struct rw_request *req; /* NULL: it was answered without a result */
};

static bool pack_result(struct rw_request *req, const struct rw_share_task *t)
{
    struct rw_share_task_response *out = req->out;
    out->failed = t->failed;
    out->next_offset = t->next;
    if (t->failed)
        return true;
    if (t->kind == RW_SHARE_DEAD_LETTERS) {
        out->letters_stored = (int32_t)t->n;
        return true;
    }
    out->found = rw_api_array(req, (int32_t)t->n, sizeof(*out->found));
    for (size_t i = 0; out->found && i < t->n; i++)
        out->found[out->n_found++] =
            (struct rw_share_task_response_entry){.offset = t->entries[i].offset,
                                                  .due_ms = t->entries[i].due_ms,
                                                  .bytes = t->entries[i].bytes};
    return out->found != NULL;
}

static void task_ended(struct rw_share_guest *guest, const struct rw_share_task *t)
{
    struct task_call *call = RW_CONTAINER(guest, struct task_call, guest);
    if (call->req)
        rw_api_answer(call->req, pack_result(call->req, t));
    rw_free(call);
}

static void refuse_task(struct rw_request *req)
{
    ((struct rw_share_task_response *)req->out)->failed = true;
    rw_request_done(req);
}

static void abandon_task(struct rw_request *req)
{
    ((struct task_call *)req->state)->req = NULL;
    refuse_task(req);
}

/* NULL: no memory. */
static struct rw_share_task *unpack_task(const struct rw_share_task_request *in)
{
    struct rw_share_task *t = rw_share_task_new(in->group_id, (size_t)in->n_dead, in->target);
    if (!t)
        return NULL;
    t->kind = in->kind == RW_SHARE_SCAN ? RW_SHARE_SCAN : RW_SHARE_DEAD_LETTERS;
    t->id = (struct rw_share_id){in->topic_id, in->partition};
    t->leader_epoch = in->leader_epoch;
    t->is_retry = in->is_retry;
    t->next = in->next_offset;
    t->start_ms = in->start_ms;
    t->read_committed = in->read_committed;
    t->copy_records = in->copy_records;
    for (int32_t i = 0; i < in->n_dead; i++)
        t->entries[t->n++] = (struct rw_share_entry){.offset = in->dead[i].offset,
                                                     .failures = in->dead[i].failures,
                                                     .dead = in->dead[i].death};
    return t;
}

void rw_handle_share_task(struct rw_request *req)
{
    const struct rw_share_task_request *in = req->in;
    const bool makes_sense = in->kind == RW_SHARE_SCAN
                                 ? in->n_dead == 0
                                 : in->kind == RW_SHARE_DEAD_LETTERS && in->n_dead > 0;
    struct task_call *call = makes_sense ? rw_alloc(sizeof(*call)) : NULL;
    if (call)
        *call =
            (struct task_call){.guest = {.may_wait = in->may_wait, .done = task_ended}, .req = req};
    struct rw_share_task *t = call ? unpack_task(in) : NULL;
    if (!t || rw_share_run_guest(req->shard, t, &call->guest) != RW_OK) {
        rw_free(call);
        refuse_task(req);
        return;
    }
    req->state = call;
    req->cancel = req->hurry = abandon_task;
    rw_request_drop_frame(req);
}
