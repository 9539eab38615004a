/*
 * Requests to the controller: see link.h. Each travels to shard 0, waits there until a controller
 * is known, and is sent once. It is sent again only if it cannot have arrived, was turned away by a
 * controller that is not the active one, or if the log shows that its controller has committed
 * no change of that kind before another took over.
 */
#include "base/order.h"
#include "broker/controller_link/uplink.h"

enum { CATCH_UP_US = 5000000, ANSWER_MIN_US = 2000000, RETRY_US = 100000 };

static void ask_returned(struct rw_shard *s, struct rw_msg *m)
{
    (void)s;
    struct rw_link_request *a = RW_CONTAINER(m, struct rw_link_request, msg);
    a->base.done(&a->base);
}

static struct rw_uplink *uplink_of(const struct rw_link_request *a)
{
    return a->origin->broker->uplink;
}

static void send_back(struct rw_link_request *a)
{
    a->msg.run = ask_returned;
    rw_shard_send(a->origin, &a->msg);
}

/* ---- waiting in a list ---- */

static void wait_in(struct rw_link *list, struct rw_link_request *a, int64_t until_us,
                    void (*late)(struct rw_timer *t))
{
    rw_list_push(list, &a->link);
    a->timer = (struct rw_timer){.fire = late};
    rw_timer_start_at(uplink_of(a)->zero->loop, &a->timer, until_us);
}

static struct rw_link_request *end_wait(struct rw_link *link)
{
    struct rw_link_request *a = RW_CONTAINER(link, struct rw_link_request, link);
    rw_list_remove(link);
    rw_timer_stop(uplink_of(a)->zero->loop, &a->timer);
    return a;
}

static bool has_given_up(const struct rw_uplink *u)
{
    return u->is_stopped || (u->member.stage == RW_STAGE_LEFT && !rw_uplink_is_local(u));
}

void rw_asks_give_up(struct rw_uplink *u)
{
    while (!rw_list_empty(&u->unsent)) {
        struct rw_link_request *a = end_wait(u->unsent.next);
        a->base.code = RW_E_CLOSED;
        send_back(a);
    }
    while (!rw_list_empty(&u->doubted))
        send_back(end_wait(u->doubted.next));
    while (!rw_list_empty(&u->behind))
        send_back(end_wait(u->behind.next));
    for (int i = RW_WIRE_REPLICAS; i <= RW_WIRE_ADMIN; i++)
        if (u->wires[i])
            rw_peer_reset(u->wires[i]);
}

/* ---- catching up: the asker has its answer whatever comes of this ---- */

static void settle_doubts(struct rw_uplink *u);

static void send_back_caught_up(struct rw_link_request *a)
{
    a->has_caught_up = true;
    send_back(a);
}

void rw_asks_image_moved(struct rw_uplink *u)
{
    settle_doubts(u);
    for (struct rw_link *at = u->behind.next, *next; at != &u->behind; at = next) {
        next = at->next;
        if (RW_CONTAINER(at, struct rw_link_request, link)->offset <= u->follower.offset)
            send_back_caught_up(end_wait(at));
    }
}

static void waited_in_vain(struct rw_timer *t)
{
    send_back(end_wait(&RW_CONTAINER(t, struct rw_link_request, timer)->link));
}

static void high_watermark_told(struct rw_node_request *c)
{
    struct rw_link_request *a = RW_CONTAINER(c, struct rw_link_request, call.base);
    struct rw_uplink *u = uplink_of(a);
    const struct rw_describe_quorum_response *out = c->response;
    const bool is_told = !c->code && !out->error_code && out->n_topics == 1 &&
                         out->topics[0].n_partitions == 1 &&
                         !out->topics[0].partitions[0].error_code;
    a->offset = is_told ? out->topics[0].partitions[0].high_watermark : -1;
    if (a->offset < 0 || has_given_up(u))
        send_back(a);
    else if (a->offset <= u->follower.offset)
        send_back_caught_up(a);
    else
        wait_in(&u->behind, a, rw_shard_now_us(u->zero) + CATCH_UP_US, waited_in_vain);
}

static void ask_for_high_watermark(struct rw_uplink *u, struct rw_link_request *a)
{
    const struct rw_admin_request r = rw_build_describe_quorum(a->base.arena, false);
    if (!r.body) {
        send_back(a);
        return;
    }
    a->call = (struct rw_link_attempt){
        .base = {r.api_key, 0, r.body, a->base.arena, CATCH_UP_US, .done = high_watermark_told}};
    rw_uplink_call(u, RW_WIRE_ADMIN, &a->call);
}

/* ---- asking ---- */

static void send_or_wait(struct rw_link_request *a);

static void waited(struct rw_timer *t)
{
    send_or_wait(end_wait(&RW_CONTAINER(t, struct rw_link_request, timer)->link));
}

/* A question that changes nothing may be asked twice. */
static bool is_harmless_loss(const struct rw_uplink *u, const struct rw_node_request *c)
{
    return c->code == RW_E_CLOSED && u->config->is_clustered &&
           (c->api_key == RW_API_DESCRIBE_QUORUM || c->api_key == RW_API_DESCRIBE_CLUSTER ||
            c->api_key == RW_API_LIST_PARTITION_REASSIGNMENTS);
}

static bool is_urgent(const struct rw_link_request *a)
{
    return a->base.api_key == RW_API_ALTER_PARTITION ||
           a->base.api_key == RW_API_ASSIGN_REPLICAS_TO_DIRS ||
           a->base.api_key == RW_API_ALLOCATE_PRODUCER_IDS;
}

/* What the log holds behind what was applied when a request was sent decides on it. */
static void settle_doubts(struct rw_uplink *u)
{
    const struct rw_follower *f = &u->follower;
    RW_LIST_EACH_SAFE (it, next, &u->doubted) {
        struct rw_link_request *a = RW_CONTAINER(it, struct rw_link_request, link);
        const bool is_over = f->epoch > a->controller_epoch;
        if (rw_meta_written_may_answer(is_over ? &f->written_before : &f->written, a->base.api_key,
                                       a->offset))
            send_back(end_wait(it));
        else if (is_over)
            send_or_wait(end_wait(it));
    }
}

static void doubt(struct rw_uplink *u, struct rw_link_request *a);

/* While its controller stays in office, nothing will ever show that the request is not done. */
static void doubt_lasts(struct rw_timer *t)
{
    struct rw_link_request *a = end_wait(&RW_CONTAINER(t, struct rw_link_request, timer)->link);
    struct rw_uplink *u = uplink_of(a);
    const bool is_in_office =
        u->follower.is_found && u->follower.leader_epoch == a->controller_epoch;
    if (is_in_office || rw_shard_now_us(u->zero) >= a->deadline_us)
        send_back(a);
    else
        doubt(u, a);
}

/* A client's request has lost its connection. Brokers repeat their own. */
static void doubt(struct rw_uplink *u, struct rw_link_request *a)
{
    const int64_t until_us = rw_shard_now_us(u->zero) + CATCH_UP_US;
    wait_in(&u->doubted, a, rw_min(until_us, a->deadline_us), doubt_lasts);
    settle_doubts(u);
}

static void answered(struct rw_node_request *c)
{
    struct rw_link_request *a = RW_CONTAINER(c, struct rw_link_request, call.base);
    struct rw_uplink *u = uplink_of(a);
    const bool never_arrived =
        c->code == RW_E_REFUSED || c->code == RW_E_DNS || c->code == RW_E_AGAIN;
    a->base.code = never_arrived ? RW_E_CLOSED : c->code;
    a->base.response = c->response;
    if ((never_arrived || is_harmless_loss(u, c)) && !has_given_up(u))
        wait_in(&u->unsent, a, rw_shard_now_us(u->zero) + RETRY_US, waited);
    else if ((c->code == RW_E_CLOSED || c->code == RW_E_TIMEOUT) && u->config->is_clustered &&
             !is_urgent(a) && !has_given_up(u))
        doubt(u, a);
    else if (c->code == RW_OK && a->catches_up && !has_given_up(u) && u->follower.is_found)
        ask_for_high_watermark(u, a);
    else
        send_back(a);
}

static void send_or_wait(struct rw_link_request *a)
{
    struct rw_uplink *u = uplink_of(a);
    const int64_t left_us = a->deadline_us - rw_shard_now_us(u->zero);
    if (has_given_up(u) || (left_us <= 0 && u->config->is_clustered)) {
        a->base.code = has_given_up(u) ? RW_E_CLOSED : RW_E_TIMEOUT;
        send_back(a);
        return;
    }
    if (!u->follower.is_found && !rw_uplink_is_local(u)) {
        wait_in(&u->unsent, a, a->deadline_us, waited);
        return;
    }
    a->offset = u->follower.offset;
    a->controller_epoch = u->follower.leader_epoch;
    /* What is sent in the last moment may be carried out, so its answer is worth a short wait. */
    a->call = (struct rw_link_attempt){rw_passed_on(&a->base, answered), .client = a->client};
    a->call.base.timeout_us = left_us > ANSWER_MIN_US ? left_us : ANSWER_MIN_US;
    rw_uplink_call(u, is_urgent(a) ? RW_WIRE_REPLICAS : RW_WIRE_ADMIN, &a->call);
}

void rw_asks_found_controller(struct rw_uplink *u)
{
    while (!rw_list_empty(&u->unsent) && u->follower.is_found)
        send_or_wait(end_wait(u->unsent.next));
}

static void ask_arrived(struct rw_shard *zero, struct rw_msg *m)
{
    struct rw_link_request *a = RW_CONTAINER(m, struct rw_link_request, msg);
    a->deadline_us = rw_shard_now_us(zero) + a->base.timeout_us;
    send_or_wait(a);
}

void rw_link_ask(struct rw_shard *s, struct rw_link_request *a)
{
    a->origin = s;
    a->has_caught_up = false;
    a->msg.run = ask_arrived;
    rw_shard_send(s->broker->shards[0], &a->msg);
}

/* The controller responds when the voters have confirmed it. The request may be sent twice. */
bool rw_link_barrier_init(struct rw_link_request *a, struct rw_arena *arena, int64_t timeout_us,
                          void (*done)(struct rw_node_request *a))
{
    struct rw_list_partition_reassignments_request *in = rw_arena_zalloc(arena, sizeof(*in));
    if (in)
        in->timeout_ms = (int32_t)(timeout_us / 1000);
    *a = (struct rw_link_request){
        .base = {RW_API_LIST_PARTITION_REASSIGNMENTS, 0, in, arena, timeout_us, .done = done},
        .catches_up = true};
    return in;
}
