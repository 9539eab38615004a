/* The work runs inside of its loop's turns: from a timer, or from the end of a call. */
#include "sim/clients/client.h"

#include <stdio.h>
#include "base/assert.h"
#include "base/mem.h"
#include "broker/peer/names.h"
#include "sim/world/net.h"

enum { STACK_BYTES = 256 << 10 };

static struct {
    struct rw_sim_client *clients[RW_SIM_CLIENTS];
    int n;
    bool is_finishing;
    int64_t beat_us; /* steps begin at multiples of it, so that requests meet */
    struct rw_sim_client *running;
    void (*calling)(struct rw_sim_client *c, int node);
} all;

/* ---- between the work and the loop ---- */

static void resume_work(struct rw_sim_client *c)
{
    all.running = c;
    RW_ASSERT(swapcontext(&c->outside, &c->own) == 0);
}

static void suspend_work(struct rw_sim_client *c)
{
    RW_ASSERT(swapcontext(&c->own, &c->outside) == 0);
}

static void run_work(void)
{
    struct rw_sim_client *c = all.running;
    c->role.work(c);
    c->is_done = true;
    rw_sim_tell("has finished");
}

static void alarm_rang(struct rw_timer *t)
{
    resume_work(RW_CONTAINER(t, struct rw_sim_client, alarm));
}

void rw_sim_sleep(struct rw_sim_client *c, int64_t us)
{
    rw_timer_start_in(&c->loop.loop, &c->alarm, us);
    suspend_work(c);
}

bool rw_sim_is_finishing(void)
{
    return all.is_finishing;
}

void rw_sim_take_steps(struct rw_sim_client *c, bool (*step)(struct rw_sim_client *c, void *state),
                       void *state)
{
    for (;;) {
        bool may_be_last = all.is_finishing;
        if (step(c, state) && may_be_last)
            return;
        int64_t us = rw_sim_chance(30) ? rw_sim_spread(100, 20 * RW_SIM_MS)
                                       : rw_sim_between(0, rw_sim_plan.think_us);
        us /= all.is_finishing ? 4 : 1;
        rw_sim_sleep(c, us + all.beat_us - (rw_sim_now_us() + us) % all.beat_us);
    }
}

/* ---- calls ---- */

int32_t rw_sim_timeout_ms(void)
{
    return (int32_t)rw_sim_between(rw_sim_plan.session_ms / 4, 2 * rw_sim_plan.session_ms);
}

static void call_ended(struct rw_node_request *call)
{
    struct rw_sim_client *c = RW_CONTAINER(call->arena, struct rw_sim_client, arena);
    if (--c->n_calls == 0 && !c->alarm.armed)
        resume_work(c);
}

static struct rw_peer *peer_of(struct rw_sim_client *c, int node)
{
    RW_SIM_CHECK(node <= rw_sim_plan.n_brokers && node <= RW_SIM_NODES,
                 "was sent to node %d, which is no broker", node);
    if (!c->peers[node]) {
        char host[24];
        snprintf(host, sizeof(host), "10.0.0.%d", node);
        c->peers[node] = rw_peer_new(&c->shard, c->process.name);
        RW_ASSERT(c->peers[node]);
        rw_peer_act_as_client(c->peers[node]);
        rw_peer_aim(c->peers[node], host, RW_SIM_PORT);
    }
    return c->peers[node];
}

/* Not behind one that has failed at once: they would overtake it on a new connection. */
static void begin_calls(struct rw_sim_client *c, int node, struct rw_peer_request *calls, int n,
                        int64_t timeout_us)
{
    for (int i = 0; i < n && (i == 0 || calls[i - 1].base.code == RW_OK); i++) {
        const struct rw_api *api = rw_api_find(calls[i].base.api_key);
        calls[i].base.response = rw_arena_zalloc(&c->arena, api->response_size);
        calls[i].base.arena = &c->arena;
        calls[i].base.timeout_us = timeout_us;
        calls[i].base.done = call_ended;
        rw_peer_call(peer_of(c, node), &calls[i]);
        c->n_calls++;
    }
}

/* Waits until the first bytes are on their way, so that later ones can be late without them. False:
 * a call has ended, and its connection may be gone. */
static bool await_departure(struct rw_sim_client *c, const struct rw_peer_request *first)
{
    const struct rw_sim_host *host = rw_sim_host(c->process.host);
    const uint64_t sent = host->sent_bytes;
    const int n_calls = c->n_calls;
    for (int64_t us = 10; c->n_calls == n_calls && host->sent_bytes == sent;
         us += us < 5000 ? us : 0)
        rw_sim_sleep(c, us);
    return c->n_calls == n_calls && first->base.code == RW_OK;
}

void rw_sim_call_all(struct rw_sim_client *c, int node, struct rw_peer_request *calls, int n,
                     int n_prompt, int64_t late_us)
{
    const int64_t timeout_us = rw_sim_timeout_ms() * RW_SIM_MS * (all.is_finishing ? 4 : 1);
    begin_calls(c, node, calls, n_prompt, timeout_us);
    if (all.calling)
        all.calling(c, node);
    all.calling = NULL;
    if (n_prompt < n && calls[n_prompt - 1].base.response && await_departure(c, calls)) {
        rw_sim_host(c->process.host)->next_late_us = late_us;
        begin_calls(c, node, calls + n_prompt, n - n_prompt, timeout_us + late_us);
    }
    if (c->n_calls)
        suspend_work(c);
    c->silences[node] =
        calls[0].base.code == RW_E_TIMEOUT
            ? (struct rw_sim_silence){c->silences[node].timeouts + 1, rw_sim_now_us()}
            : (struct rw_sim_silence){0};
    for (int i = 0; i < n; i++) {
        int code = calls[i].base.code;
        if (code == RW_OK)
            continue;
        const char *name = rw_api_find(calls[i].base.api_key)->name;
        RW_SIM_CHECK(code == RW_E_CLOSED || code == RW_E_TIMEOUT || code == RW_E_REFUSED,
                     "%s to %d: %s", name, node, rw_code_text(code));
        rw_sim_tell("%s to %d: %s", name, node, rw_code_text(code));
        calls[i].base.response = NULL;
        c->n_unanswered++;
    }
}

void *rw_sim_call(struct rw_sim_client *c, int node, int16_t api_key, int16_t version,
                  const void *request)
{
    struct rw_peer_request call = {.base = {api_key, version, .body = request}};
    if (node > 0)
        rw_sim_call_all(c, node, &call, 1, 1, 0);
    return call.base.response;
}

/* ---- life ---- */

static void begin_work(struct rw_sim_event *e)
{
    struct rw_sim_client *c = RW_CONTAINER(e, struct rw_sim_client, first_step);
    memset(&c->loop, 0, sizeof(*c) - offsetof(struct rw_sim_client, loop));
    rw_sim_loop_init(&c->loop, &c->process);
    c->broker =
        (struct rw_broker){.env = &c->process.env, .net = &rw_sim_host(c->process.host)->net};
    c->broker.names = rw_names_new(c->broker.env, c->broker.net);
    RW_ASSERT(c->broker.names);
    c->shard =
        (struct rw_shard){.broker = &c->broker, .env = &c->process.env, .loop = &c->loop.loop};
    rw_arena_init(&c->arena, 0);
    RW_ASSERT(getcontext(&c->own) == 0);
    c->own.uc_stack = (stack_t){.ss_sp = rw_alloc(STACK_BYTES), .ss_size = STACK_BYTES};
    c->own.uc_link = &c->outside;
    RW_ASSERT(c->own.uc_stack.ss_sp);
    makecontext(&c->own, run_work, 0);
    c->alarm.fire = alarm_rang;
    rw_timer_start_in(&c->loop.loop, &c->alarm, 0);
}

static void start_client(struct rw_sim_event *e)
{
    struct rw_sim_client *c = RW_CONTAINER(e, struct rw_sim_client, start);
    rw_sim_host(c->process.host)->is_off = false;
    rw_sim_process_begin(&c->process);
    rw_sim_event_in(&c->first_step, 0);
}

static void end_client(struct rw_sim_client *c)
{
    rw_sim_host_release(rw_sim_host(c->process.host), rw_sim_chance(30));
    rw_sim_process_end(&c->process);
}

void rw_sim_client_kill(struct rw_sim_client *c)
{
    if (!c->process.is_alive || c->is_done)
        return;
    rw_sim_tell("%s is killed", c->process.name);
    end_client(c);
    rw_sim_event_in(&c->start, rw_sim_spread(RW_SIM_MS, RW_SIM_SECOND));
}

void rw_sim_client_add(struct rw_sim_role role)
{
    RW_ASSERT(all.n < RW_SIM_CLIENTS);
    struct rw_sim_client *c = rw_sim_new(sizeof(*c));
    c->role = role;
    c->process.host = rw_sim_plan.n_nodes + 1 + all.n;
    snprintf(c->process.name, sizeof(c->process.name), "%s-%d", role.name, c->process.host);
    c->start.run = start_client;
    c->first_step = (struct rw_sim_event){.run = begin_work, .process = &c->process};
    all.clients[all.n++] = c;
    rw_sim_event_in(&c->start, rw_sim_spread(RW_SIM_MS, 100 * RW_SIM_MS));
}

struct rw_sim_client *rw_sim_any_client(void)
{
    return all.clients[rw_sim_below(all.n)];
}

struct rw_sim_client *rw_sim_busy_client(void (*work)(struct rw_sim_client *c))
{
    for (int i = 0; i < all.n; i++)
        if (!all.clients[i]->is_done && (!work || all.clients[i]->role.work == work))
            return all.clients[i];
    return NULL;
}

void rw_sim_clients_begin(void)
{
    all.n = 0;
    all.is_finishing = false;
    all.beat_us = rw_sim_chance(50) ? 1 : rw_sim_between(10 * RW_SIM_MS, 100 * RW_SIM_MS);
}

void rw_sim_clients_watch(void (*calling)(struct rw_sim_client *c, int node))
{
    all.calling = calling;
}

void rw_sim_clients_finish(void)
{
    all.is_finishing = true;
}

void rw_sim_clients_end(void)
{
    for (int i = 0; i < all.n; i++)
        if (all.clients[i]->process.is_alive)
            end_client(all.clients[i]);
}
