/*
 * Planned moves of leadership wait until the old leaders have drained (meta/leader_drain.h). A
 * deferred decision is not kept, because the image may change meanwhile: it is made again.
 */
#include "broker/controller/controller_private.h"
#include "meta/leader_drain.h"

enum { REVIEW_US = 10000 };

static void warn_of_timeouts(const struct rw_controller *c, int64_t now_us)
{
    for (size_t i = 0; i < c->sessions.n; i++) {
        const struct rw_session *s = &c->sessions.items[i];
        if (s->drain_id > 0 && s->drained_id != s->drain_id && now_us >= s->drain_deadline_us)
            rw_diag(c->broker->env->diag, RW_WARN, "controller",
                    "leadership moved before the broker confirmed that its followers had caught "
                    "up; records written with acks=1 may be lost",
                    rw_kv_int("broker", s->id));
    }
}

static void decide_again(struct rw_controller *c)
{
    struct rw_link requests, *it;
    rw_list_init(&requests);
    rw_list_push_all(&requests, &c->moves.requests);
    while ((it = rw_list_pop(&requests)))
        rw_controller_serve(c, RW_CONTAINER(it, struct rw_controller_request, link));
    rw_members_retry_elections(c);
}

static void review_drains(struct rw_timer *t)
{
    struct rw_controller *c = RW_CONTAINER(t, struct rw_controller, moves.timer);
    struct rw_roster r = rw_controller_roster(c);
    if (!rw_drain_is_pending(&r))
        decide_again(c);
    if (rw_drain_is_pending(&r)) { /* the new decisions may concern further brokers */
        rw_timer_start_in(c->shard->loop, t, REVIEW_US);
        return;
    }
    warn_of_timeouts(c, r.now_us);
    r.log_end = rw_controller_log_end(c);
    rw_drain_end(&r);
    c->moves.n_ended++;
}

bool rw_planned_moves_defer(struct rw_controller *c, struct rw_meta_records *list)
{
    const struct rw_roster r = rw_controller_roster(c);
    const int64_t drain_id = ((int64_t)c->active_epoch << 32) + c->moves.n_ended + 1;
    if (rw_drain_defer_moves(&r, drain_id, list) == 0)
        return false;
    c->moves.timer.fire = review_drains;
    if (!c->moves.timer.armed)
        rw_timer_start_in(c->shard->loop, &c->moves.timer, REVIEW_US);
    return true;
}

void rw_planned_moves_cancel(struct rw_controller *c)
{
    rw_timer_stop(c->shard->loop, &c->moves.timer);
    rw_controller_answer_all(&c->moves.requests, RW_E_AGAIN);
    c->moves.is_balance_deferred = false;
}
