/* Fetches of the metadata log: answered at once, or when there is a commit or their time is up. */
#include "broker/controller/controller_private.h"

static bool may_wait(const struct rw_controller *c, const struct rw_controller_ask *a)
{
    return !c->ends_waits && a->until > rw_shard_now_us(c->shard) &&
           rw_quorum_has_no_news(&c->quorum, a->request);
}

static void answer_fetch(struct rw_controller *c, struct rw_controller_ask *a)
{
    /* One that has waited was caught up until now. */
    (void)rw_quorum_note_fetch(&c->quorum, a->request, rw_shard_wall_ms(c->shard));
    rw_controller_answer(a, rw_quorum_fetch(&c->quorum, a->request, a->arena, a->response));
}

void rw_polls_review(struct rw_controller *c)
{
    int64_t next_us = INT64_MAX;
    RW_LIST_EACH_SAFE (it, next, &c->polls) {
        struct rw_controller_ask *a = RW_CONTAINER(it, struct rw_controller_ask, link);
        if (may_wait(c, a)) {
            next_us = a->until < next_us ? a->until : next_us;
            continue;
        }
        rw_list_remove(it);
        answer_fetch(c, a);
    }
    if (next_us == INT64_MAX)
        rw_timer_stop(c->shard->loop, &c->poll_timer);
    else
        rw_timer_start_at(c->shard->loop, &c->poll_timer, next_us);
}

void rw_polls_timer(struct rw_timer *t)
{
    rw_polls_review(RW_CONTAINER(t, struct rw_controller, poll_timer));
}

void rw_polls_take(struct rw_controller *c, struct rw_controller_ask *a)
{
    enum { REMOTE_WAIT_MAX_MS = 5000 }; /* nobody tells when its connection is gone */
    const struct rw_fetch_request *in = a->request;
    const struct rw_observer *o = rw_quorum_note_fetch(&c->quorum, in, rw_shard_wall_ms(c->shard));
    struct rw_session *session = o ? rw_session_of(&c->sessions, o->id) : NULL;
    if (session && session->has_offset < o->offset - 1) /* sooner than by its next heartbeat */
        session->has_offset = o->offset - 1;
    const int64_t wait_ms =
        a->is_remote && in->max_wait_ms > REMOTE_WAIT_MAX_MS ? REMOTE_WAIT_MAX_MS : in->max_wait_ms;
    a->until = rw_shard_now_us(c->shard) + wait_ms * 1000;
    rw_list_push(&c->polls, &a->link);
    rw_polls_review(c);
    rw_upkeep_go_on(c);
}
