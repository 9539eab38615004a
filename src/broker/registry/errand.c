/* A request of the copy. It comes back in a turn, since a local one cannot be freed in done(). */
#include <stdio.h>
#include "broker/registry/private.h"
#include "wire/error.h"

enum { QUESTION_US = 6000000 };

static void pause_ended(struct rw_timer *t)
{
    rw_schemas_schedule_turn(RW_CONTAINER(t, struct rw_schemas_errand, pause)->registry);
}

void rw_errand_init(struct rw_schemas_errand *e, struct rw_schemas *r)
{
    *e = (struct rw_schemas_errand){.registry = r, .pause.fire = pause_ended};
}

bool rw_errand_is_free(const struct rw_schemas_errand *e)
{
    return !e->is_out && !e->pause.armed;
}

static void come_back(struct rw_schemas_errand *e, const struct rw_node_request *result)
{
    e->result = result;
    rw_schemas_schedule_turn(e->registry);
}

static void leader_answered(struct rw_node_request *a)
{
    come_back(RW_CONTAINER(a, struct rw_schemas_errand, route.base), a);
}

void rw_errand_send(struct rw_schemas_errand *e, int16_t api_key, int16_t version, const void *body,
                    int64_t timeout_us)
{
    struct rw_schemas *r = e->registry;
    if (r->leader.broker == RW_META_NO_LEADER) {
        rw_errand_fail(e, "it has no leader");
        return;
    }
    e->is_out = true;
    e->route = (struct rw_route_request){
        .base = {api_key, version, body, &e->arena, timeout_us, .done = leader_answered},
        .broker = r->leader.broker,
        .lane = RW_LANE_ALONE,
        .local = &r->local};
    rw_cells_hold(r->front);
    rw_route_ask(r->front, &e->route);
    e->route.base.body = NULL;
}

static void send_offset_request(struct rw_leader_request *r, void *sender)
{
    struct rw_schemas_errand *e = sender;
    const struct rw_node_request *q = &r->route.base;
    e->offset.request = r;
    rw_errand_send(e, q->api_key, q->version, q->body, QUESTION_US);
}

void rw_errand_ask_offset(struct rw_schemas_errand *e, int64_t which)
{
    e->offset.which = which;
    e->offset.row = (struct rw_offsets_row){.topic_id = e->registry->topic_id};
    e->offset.list = (struct rw_list_offsets){.rows = &e->offset.row,
                                              .n = 1,
                                              .time_ms = &e->offset.which,
                                              .time_only = true,
                                              .checks_epoch = true,
                                              .arena = &e->arena,
                                              .send = send_offset_request,
                                              .sender = e};
    rw_route_list_offsets(e->registry->front, &e->offset.list);
    if (e->offset.list.error)
        rw_errand_fail(e, rw_code_text(RW_E_NOMEM));
    if (!e->is_out)
        rw_arena_deinit(&e->arena);
}

int64_t rw_errand_offset(struct rw_schemas_errand *e)
{
    if (!e->result->code)
        rw_leader_request_end(e->offset.request, e->result->response, RW_KERR_NONE);
    const int16_t error = e->offset.list.error;
    if (e->offset.row.at_time < 0)
        rw_errand_has_failed(e, (int16_t)(error ? error : RW_KERR_UNKNOWN_SERVER_ERROR));
    return e->offset.row.at_time;
}

static void controller_answered(struct rw_node_request *a)
{
    struct rw_schemas_errand *e = RW_CONTAINER(a, struct rw_schemas_errand, to_controller.base);
    if (!a->code && !e->to_controller.has_caught_up)
        a->code = RW_E_TIMEOUT;
    come_back(e, a);
}

void rw_errand_ask_controller(struct rw_schemas_errand *e)
{
    if (!rw_link_barrier_init(&e->to_controller, &e->arena, RW_SCHEMAS_PROMPT_US,
                              controller_answered)) {
        rw_errand_fail(e, rw_code_text(RW_E_NOMEM));
        return;
    }
    e->is_out = true;
    rw_cells_hold(e->registry->front);
    rw_link_ask(e->registry->front, &e->to_controller);
}

void rw_errand_fail(struct rw_schemas_errand *e, const char *why)
{
    struct rw_schemas *r = e->registry;
    (void)snprintf(r->problem, sizeof(r->problem), "%s", why);
    rw_timer_start_in(r->front->loop, &e->pause, RW_SCHEMAS_RETRY_US);
}

bool rw_errand_has_failed(struct rw_schemas_errand *e, int16_t error)
{
    const int code = e->result->code;
    char why[sizeof(e->registry->problem)];
    if (!code && !error)
        return false;
    if (e->route.base.done)
        (void)snprintf(why, sizeof(why), "asking its leader, broker %d: %s", (int)e->route.broker,
                       code ? rw_code_text(code) : rw_kerr_name(error));
    else
        (void)snprintf(why, sizeof(why), "no controller answers");
    rw_errand_fail(e, why);
    return true;
}

void rw_errand_give_up(struct rw_schemas_errand *e)
{
    const bool cancels = e->is_out && !e->is_void && !e->result && e->route.base.done;
    e->is_void = e->is_out;
    rw_timer_stop(e->registry->front->loop, &e->pause);
    if (cancels)
        rw_route_cancel(&e->route);
}

void rw_errand_end(struct rw_schemas_errand *e)
{
    rw_route_release(&e->route);
    rw_arena_deinit(&e->arena);
    e->route = (struct rw_route_request){0};
    e->result = NULL;
    e->is_out = e->is_void = false;
    rw_cells_release(e->registry->front);
}
