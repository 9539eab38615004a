/* A request of the copy. It comes back in a turn, since a local one cannot be freed in done(). */
#include <stdio.h>
#include "broker/registry/private.h"
#include "wire/error.h"

enum { QUESTION_US = 6000000, LIST_OFFSETS_VERSION = 6 };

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

void rw_errand_ask_offset(struct rw_schemas_errand *e, int64_t which)
{
    struct rw_list_offsets_request_partition partition = {
        .current_leader_epoch = e->registry->leader.epoch, .timestamp = which};
    struct rw_list_offsets_request_topic topic = {
        .name = RW_STR_LIT(RW_SCHEMAS_TOPIC), .n_partitions = 1, .partitions = &partition};
    const struct rw_list_offsets_request in = {.replica_id = -1, .n_topics = 1, .topics = &topic};
    rw_errand_send(e, RW_API_LIST_OFFSETS, LIST_OFFSETS_VERSION, &in, QUESTION_US);
}

int64_t rw_errand_offset(struct rw_schemas_errand *e)
{
    const struct rw_list_offsets_response *out = e->result->response;
    const struct rw_list_offsets_response_partition *p =
        !e->result->code && out->n_topics == 1 && out->topics->n_partitions == 1
            ? out->topics->partitions
            : NULL;
    if (p && !p->error_code && p->offset >= 0)
        return p->offset;
    rw_errand_has_failed(
        e, (int16_t)(p && p->error_code ? p->error_code : RW_KERR_UNKNOWN_SERVER_ERROR));
    return -1;
}

/* Any request would do. This one costs the controller nothing, and may be sent twice. */
bool rw_image_request_init(struct rw_link_request *a, struct rw_arena *arena,
                           void (*done)(struct rw_node_request *a))
{
    struct rw_list_partition_reassignments_request *in = rw_arena_zalloc(arena, sizeof(*in));
    if (in)
        in->timeout_ms = RW_SCHEMAS_PROMPT_US / 1000;
    *a = (struct rw_link_request){.base = {RW_API_LIST_PARTITION_REASSIGNMENTS, 0, in, arena,
                                           RW_SCHEMAS_PROMPT_US, .done = done},
                                  .catches_up = true};
    return in;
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
    if (!rw_image_request_init(&e->to_controller, &e->arena, controller_answered)) {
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
    e->arena = (struct rw_arena){0};
    e->result = NULL;
    e->is_out = e->is_void = false;
    rw_cells_release(e->registry->front);
}
