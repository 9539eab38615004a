/* Makes and ends the link, and has what its parts share: calls, rounds over the shards, failure. */
#include "broker/controller_link/uplink.h"

#include <stdarg.h>
#include <stdio.h>
#include "base/mem.h"
#include "broker/partition/store.h"

/* ---- calls ---- */

static void call_ended(struct rw_link_attempt *c, int code, void *response)
{
    struct rw_uplink *u = c->uplink;
    c->base.code = code;
    c->base.response = response;
    c->base.done(&c->base);
    rw_uplink_idle(u);
}

static void answered_by_mailbox(struct rw_node_request *a)
{
    call_ended(RW_CONTAINER(a, struct rw_link_attempt, local.base), a->code, a->response);
}

static void answered_by_peer(struct rw_node_request *p)
{
    struct rw_link_attempt *c = RW_CONTAINER(p, struct rw_link_attempt, remote.base);
    void *response = p->response;
    int code = p->code;
    if (code == RW_OK && p->api_key == RW_API_ENVELOPE)
        code = rw_envelope_open(c, &response);
    if (code == RW_OK &&
        rw_controller_has_refused(rw_api_find(c->base.api_key), c->base.version, response))
        code = RW_E_AGAIN;
    call_ended(c, code, response);
}

void rw_uplink_call(struct rw_uplink *u, enum rw_wire wire, struct rw_link_attempt *c)
{
    u->busy++;
    c->uplink = u;
    c->was_local = wire == RW_WIRE_LOG ? rw_uplink_reads_locally(u) : rw_uplink_is_local(u);
    if (c->was_local) {
        c->local =
            (struct rw_controller_request){.base = rw_passed_on(&c->base, answered_by_mailbox)};
        rw_controller_ask(u->zero, &c->local);
        return;
    }
    c->remote = (struct rw_peer_request){rw_passed_on(&c->base, answered_by_peer),
                                         .is_independent =
                                             wire == RW_WIRE_REPLICAS || wire == RW_WIRE_ADMIN};
    if (c->client && !rw_envelope_seal(c)) {
        c->local =
            (struct rw_controller_request){.base.done = answered_by_mailbox, .origin = u->zero};
        rw_controller_answer(&c->local, RW_E_NOMEM);
        return;
    }
    rw_peer_aim(u->wires[wire], u->follower.at.host, (uint16_t)u->follower.at.port);
    rw_peer_call(u->wires[wire], &c->remote);
}

/* ---- rounds ---- */

static void visit_returned(struct rw_shard *zero, struct rw_msg *m)
{
    struct rw_round *r = RW_CONTAINER(m, struct rw_shard_task, msg)->round;
    const struct rw_err *err = NULL;
    if (--r->waiting > 0)
        return;
    for (int i = 0; i < zero->broker->n_shards && !err; i++)
        if (r->visits[i].err.code)
            err = &r->visits[i].err;
    r->done(r->uplink, err);
    rw_uplink_idle(r->uplink);
}

/* On each shard. */
static void visit(struct rw_shard *s, struct rw_msg *m)
{
    struct rw_shard_task *v = RW_CONTAINER(m, struct rw_shard_task, msg);
    v->err.code = v->round->each(s, &v->err);
    m->run = visit_returned;
    rw_shard_send(s->broker->shards[0], m);
}

void rw_uplink_round(struct rw_round *r, int (*each)(struct rw_shard *s, struct rw_err *ret_err),
                     void (*done)(struct rw_uplink *u, const struct rw_err *err))
{
    const struct rw_broker *b = r->uplink->broker;
    r->uplink->busy++;
    r->each = each;
    r->done = done;
    r->waiting = b->n_shards;
    for (int i = 0; i < b->n_shards; i++) {
        r->visits[i].round = r;
        r->visits[i].msg.run = visit;
        rw_shard_send(b->shards[i], &r->visits[i].msg);
    }
}

/* ---- failure and stop ---- */

void rw_uplink_fail(struct rw_uplink *u, int code, const char *format, ...)
{
    struct rw_err err = {.code = code};
    va_list args;
    if (u->member.has_failed)
        return;
    u->member.has_failed = true;
    va_start(args, format);
    (void)vsnprintf(err.text, sizeof(err.text), format, args);
    va_end(args);
    rw_diag(u->zero->env->diag, RW_ERROR, "link", err.text);
    if (u->member.stage < RW_STAGE_LEAVING)
        u->member.joined(u->zero, code, &err);
}

void rw_link_fail(struct rw_shard *zero, const struct rw_err *err)
{
    rw_uplink_fail(zero->broker->uplink, err->code, "%s", err->text);
}

void rw_uplink_fail_as_stranger(struct rw_uplink *u)
{
    rw_uplink_fail(u, RW_E_INVAL,
                   "the controller at %s:%d belongs to another cluster than %s, which %s is for: "
                   "name the right controllers, or set their cluster.id and start with an empty "
                   "directory",
                   u->follower.at.host, u->follower.at.port, u->broker->store->identity.cluster_id,
                   u->config->log_dirs);
}

void rw_uplink_timer(struct rw_uplink *u, struct rw_timer *t, int64_t delay_us)
{
    if (!u->is_stopped)
        rw_timer_start_in(u->zero->loop, t, delay_us);
}

void rw_uplink_idle(struct rw_uplink *u)
{
    void (*stopped)(struct rw_shard *) = u->stopped;
    if (--u->busy > 0 || !stopped)
        return;
    for (int i = 0; i < RW_WIRES; i++) {
        rw_peer_free(u->wires[i]);
        u->wires[i] = NULL;
    }
    u->stopped = NULL;
    stopped(u->zero);
}

void rw_link_stop(struct rw_shard *zero, void (*stopped)(struct rw_shard *zero))
{
    struct rw_uplink *u = zero->broker->uplink;
    u->is_stopped = true;
    u->stopped = stopped;
    u->busy++;
    rw_timer_stop(zero->loop, &u->follower.timer);
    rw_timer_stop(zero->loop, &u->member.timer);
    rw_timer_stop(zero->loop, &u->tenure.timer);
    rw_timer_stop(zero->loop, &u->drain.timer);
    rw_asks_give_up(u);
    for (int i = 0; i < RW_WIRES; i++)
        if (u->wires[i])
            rw_peer_reset(u->wires[i]);
    rw_uplink_idle(u);
}

/* ---- made and unmade ---- */

static bool round_init(struct rw_round *r, struct rw_uplink *u)
{
    r->uplink = u;
    r->visits = rw_zalloc((size_t)u->broker->n_shards * sizeof(*r->visits));
    return r->visits != NULL;
}

int rw_link_new(struct rw_broker *b, const struct rw_link_hooks *hooks)
{
    struct rw_uplink *u = rw_zalloc(sizeof(*u));
    if (!u)
        return RW_E_NOMEM;
    b->uplink = u;
    u->broker = b;
    u->zero = b->shards[0];
    u->config = rw_config_broker(b->config);
    u->hooks = hooks;
    u->member.epoch = -1;
    rw_arena_init(&u->follower.arena, 0);
    rw_arena_init(&u->member.arena, 0);
    rw_list_init(&u->unsent);
    rw_list_init(&u->doubted);
    rw_list_init(&u->behind);
    return round_init(&u->news.round, u) && round_init(&u->pulse.round, u) &&
                   round_init(&u->member.start, u) && round_init(&u->drain.round, u)
               ? RW_OK
               : RW_E_NOMEM;
}

void rw_link_free(struct rw_broker *b)
{
    struct rw_uplink *u = b->uplink;
    if (!u)
        return;
    rw_free(u->news.round.visits);
    rw_free(u->pulse.round.visits);
    rw_free(u->drain.round.visits);
    rw_free(u->member.start.visits);
    rw_arena_deinit(&u->follower.arena);
    rw_arena_deinit(&u->member.arena);
    rw_buf_deinit(&u->follower.snapshot.bytes);
    rw_free(u);
    b->uplink = NULL;
}
