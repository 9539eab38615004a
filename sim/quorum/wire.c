/* A message on its way is the world's: it arrives even if its sender has died since. */
#include "sim/quorum/wire.h"

#include "base/assert.h"
#include "base/mem.h"
#include "base/order.h"

struct call {
    struct rw_link link;
    struct rw_sim_event timeout;
    uint64_t number;
};

struct rw_qsim_weather rw_qsim_weather;

static bool is_struck(unsigned per_thousand)
{
    return per_thousand && (unsigned)rw_sim_below(1000) < per_thousand;
}

/* ---- calls ---- */

static void end_call(struct rw_qsim_node *n, struct call *c, const struct rw_qsim_message *m)
{
    const uint64_t number = c->number;
    rw_sim_event_cancel(&c->timeout);
    rw_list_remove(&c->link);
    rw_free(c);
    rw_qsim_node_replied(n, number, m);
}

static void call_timed_out(struct rw_sim_event *e)
{
    end_call(rw_qsim_node(e->process->host), RW_CONTAINER(e, struct call, timeout), NULL);
}

static void take_reply(struct rw_qsim_node *n, struct rw_qsim_message *take_message)
{
    const struct rw_qsim_message *m = take_message;
    RW_LIST_EACH (link, &n->calls) {
        struct call *c = RW_CONTAINER(link, struct call, link);
        if (c->number == m->number && n->incarnation == m->incarnation) {
            end_call(n, c, m->stage == RW_QSIM_REPLY ? m : NULL);
            break;
        }
    }
    rw_free(take_message);
}

/* ---- the way ---- */

static struct rw_qsim_node *addressee_of(const struct rw_qsim_message *m)
{
    return rw_qsim_node(m->stage == RW_QSIM_REQUEST ? m->server : m->asker);
}

static void hand_over(void *arg)
{
    struct rw_qsim_message *m = arg;
    if (m->stage == RW_QSIM_REQUEST)
        rw_qsim_node_serve(addressee_of(m), m);
    else
        take_reply(addressee_of(m), m);
}

static void message_arrived(struct rw_sim_event *e)
{
    struct rw_qsim_message *m = RW_CONTAINER(e, struct rw_qsim_message, event);
    struct rw_qsim_node *n = addressee_of(m);
    const bool is_request = m->stage == RW_QSIM_REQUEST;
    const int64_t paused_us = n->process.paused_until_us - rw_sim_now_us();
    if (is_request && n->has_power && (!n->process.is_alive || m->port != n->port))
        rw_qsim_refuse(m);
    else if (!n->process.is_alive)
        rw_free(m);
    else if (paused_us > 0)
        rw_sim_event_in(e, paused_us + rw_sim_below(100));
    else
        rw_sim_process_call(&n->process, hand_over, m);
}

/* What a cut holds back may arrive when it has healed. */
static void send_off(struct rw_qsim_message *take_message)
{
    struct rw_qsim_message *m = take_message;
    struct rw_qsim_weather *w = &rw_qsim_weather;
    const int to = addressee_of(m)->id, from = m->asker + m->server - to;
    const int64_t cut_us = w->cut_until_us[from][to] - rw_sim_now_us();
    if (is_struck(w->lost) || (cut_us > 0 && rw_sim_chance(70)) || (w->passes && !w->passes(m))) {
        rw_free(m);
        return;
    }
    const int64_t way_us = is_struck(w->late)
                               ? rw_sim_spread(w->latency_us, 4 * rw_qsim_plan.timeout_us)
                               : rw_sim_between(w->latency_us / 8, w->latency_us);
    m->event = (struct rw_sim_event){.run = message_arrived};
    const int64_t delay_us = way_us + rw_max(cut_us, 0);
    w->last_arrival_us = rw_max(w->last_arrival_us, rw_sim_now_us() + delay_us);
    rw_sim_event_in(&m->event, delay_us);
}

static struct rw_qsim_message *copy_of(const struct rw_qsim_message *m)
{
    return memcpy(rw_sim_new(sizeof(*m)), m, sizeof(*m));
}

void rw_qsim_call(struct rw_qsim_node *n, const struct rw_raft_action *send)
{
    struct call *c = rw_alloc(sizeof(*c));
    RW_ASSERT(c);
    *c = (struct call){.timeout = {.run = call_timed_out, .process = &n->process},
                       .number = send->number};
    rw_list_push(&n->calls, &c->link);
    rw_sim_event_in(&c->timeout, send->timeout_us);
    struct rw_qsim_message *m = rw_sim_new(sizeof(*m));
    m->asker = n->id;
    m->incarnation = n->incarnation;
    m->port = send->to.at.port;
    m->server = m->port % RW_QSIM_PORT_STEP;
    m->number = send->number;
    m->request = send->request;
    if (is_struck(rw_qsim_weather.doubled))
        send_off(copy_of(m));
    if (is_struck(rw_qsim_weather.reset))
        rw_qsim_refuse(copy_of(m));
    send_off(m);
}

void rw_qsim_answer(struct rw_qsim_message *take_message)
{
    take_message->stage = RW_QSIM_REPLY;
    send_off(take_message);
}

void rw_qsim_refuse(struct rw_qsim_message *take_message)
{
    take_message->stage = RW_QSIM_REFUSAL;
    send_off(take_message);
}
