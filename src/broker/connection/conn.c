/*
 * Opens, watches and closes connections, and keeps the shard's list of them.
 *
 * Invariants: a connection with sock == NULL is dead; it stays in memory until its requests are
 * done and its job has ended, then travels to shard 0, which counts connections, and is freed
 * there. It leaves at the end of a turn and not before, because whoever found it dead may still
 * look at it. `link` is in the shard's list from adopt to death, the least recently active first.
 */
#include "broker/connection/conn.h"

#include <string.h>
#include "base/assert.h"
#include "base/mem.h"
#include "broker/connection/login.h"
#include "broker/metrics/metrics.h"
#include "broker/metrics/usage.h"

#define SWEEP_US    1000000
#define PEERS_SHARE 4 /* their budget: a quarter of the clients', on top of it */

void rw_limits_init(struct rw_limits *l)
{
    *l = (struct rw_limits){.request_bytes_max = 104857600,
                            .memory_bytes = 256u << 20,
                            .arena_bytes_max = 64u << 20,
                            .in_flight_max = 256,
                            .in_flight_bytes_max = 16u << 20,
                            .output_bytes_max = 1u << 20,
                            .output_ranges_max = 64,
                            .idle_us = 600000 * INT64_C(1000),
                            .stall_us = 30000 * INT64_C(1000),
                            .linger_us = 10000 * INT64_C(1000),
                            .pressure_us = 10000 * INT64_C(1000),
                            .pressure_rate = 65536,
                            .listen_backlog = 512,
                            .socket_send_bytes = -1,
                            .socket_receive_bytes = -1,
                            .connections_room = INT32_MAX,
                            .connections_max = INT32_MAX,
                            .connections_per_ip_max = INT32_MAX};
}

/* ---- state of one ---- */

void rw_conn_dirty(struct rw_conn *c)
{
    if (rw_list_empty(&c->dirty))
        rw_list_push(&c->shard->conns->dirty, &c->dirty);
}

void rw_conn_touch(struct rw_conn *c)
{
    struct rw_link *all = &c->shard->conns->all;
    c->active_us = rw_shard_now_us(c->shard);
    if (all->prev == &c->link)
        return;
    rw_list_remove(&c->link);
    rw_list_push(all, &c->link);
}

void rw_conn_mute(struct rw_conn *c, enum rw_mute why, bool on)
{
    unsigned mute = on ? c->mute | (unsigned)why : c->mute & ~(unsigned)why;
    if (mute == c->mute)
        return;
    c->mute = mute;
    if (!mute && c->frame_from_us) /* the time in which we did not read is not the peer's fault */
        c->frame_from_us = rw_shard_now_us(c->shard);
    rw_conn_dirty(c); /* what the socket is watched for is settled at the turn's end */
}

void rw_conn_end_usage(struct rw_conn *c)
{
    if (c->usage)
        rw_usage_disconnect(c->usage, rw_shard_now_us(c->shard));
    c->usage = NULL;
}

static void tell_gone(struct rw_shard *zero, struct rw_msg *m)
{
    (void)zero;
    struct rw_conn *c = RW_CONTAINER(m, struct rw_conn, msg);
    c->gone(c);
}

static bool is_stopped(const struct rw_conn *c)
{
    return (int)c->party < c->shard->conns->parties_stopped;
}

static void check_stopped(struct rw_conns *conns)
{
    if (!conns->stopped)
        return;
    for (int party = 0; party < conns->parties_stopped; party++)
        if (conns->count[party])
            return;
    void (*stopped)(struct rw_shard *) = conns->stopped;
    conns->stopped = NULL;
    stopped(conns->shard);
}

void rw_conn_release(struct rw_conn *c)
{
    if (c->sock || c->released || c->cold || !rw_list_empty(&c->calls))
        return;
    if (c->fetch_session)
        c->close_fetch_session(c);
    c->released = true;
    for (struct rw_conn_watch *w; (w = c->watches);) {
        c->watches = w->next;
        w->closed(c->shard, w);
    }
    rw_list_remove(&c->dirty);
    rw_list_push(&c->shard->conns->dead, &c->dirty);
}

/* Shard 0 frees it on its own thread, as soon as it likes: nothing here may refer to it any
 * more. */
static void conn_dispose(struct rw_conns *conns)
{
    struct rw_shard *s = conns->shard;
    struct rw_link *it;
    while ((it = rw_list_pop(&conns->dead))) {
        struct rw_conn *c = RW_CONTAINER(it, struct rw_conn, dirty);
        rw_login_free(c);
        c->msg.run = tell_gone;
        conns->count[c->party]--;
        rw_shard_send(s->broker->shards[0], &c->msg);
        rw_metric_add(s->metrics, RW_METRIC_CONNECTIONS, -1);
    }
    check_stopped(conns);
}

void rw_conn_abort(struct rw_conn *c, const char *why)
{
    if (!c->sock)
        return;
    if (why)
        rw_diag(c->shard->env->diag, RW_WARN, "conn", "closed", rw_kv_str("reason", why),
                rw_kv_str("peer", c->peer.text), rw_kv_str("client_id", c->client_id));
    rw_sock_close(c->sock);
    c->sock = NULL;
    rw_conn_end_usage(c);
    rw_list_remove(&c->link);
    rw_list_remove(&c->dirty);
    rw_memory_leave(&c->waiter);
    rw_timer_stop(c->shard->loop, &c->throttle);
    c->latency_n = 0;
    rw_chunk_unref(c->in);
    c->in = NULL;
    if (!c->cold)
        rw_output_drop(c);
    rw_pipeline_cancel(c);
    rw_conn_release(c);
}

void rw_conn_finish(struct rw_conn *c)
{
    c->closing = true;
    rw_conn_dirty(c);
}

/* ---- events ---- */

static void on_ready(void *arg, unsigned events)
{
    struct rw_conn *c = arg;
    if (events & RW_NET_HANGUP) {
        rw_conn_abort(c, NULL);
        return;
    }
    if (events & RW_NET_WRITE) {
        c->blocked = false;
        rw_conn_dirty(c);
    }
    if (events & RW_NET_READ)
        rw_input_read(c);
}

static bool memory_again(struct rw_memory_waiter *w)
{
    struct rw_conn *c = RW_CONTAINER(w, struct rw_conn, waiter);
    rw_conn_mute(c, RW_MUTE_MEMORY, false);
    return rw_input_again(c);
}

static void throttle_over(struct rw_timer *t)
{
    rw_conn_mute(RW_CONTAINER(t, struct rw_conn, throttle), RW_MUTE_THROTTLE, false);
}

/* ---- moving to another shard ---- */

static void enter_shard(struct rw_shard *s, struct rw_conn *c)
{
    c->shard = s;
    c->active_us = rw_shard_now_us(s);
    rw_list_push(&s->conns->all, &c->link);
    rw_metric_add(s->metrics, RW_METRIC_CONNECTIONS, 1);
}

static void conn_arrived(struct rw_shard *s, struct rw_msg *m)
{
    struct rw_conn *c = RW_CONTAINER(m, struct rw_conn, msg);
    enter_shard(s, c);
    s->conns->count[c->party]++;
    c->memory = s->conns->peers_memory;
    c->rights_seen.fetch = 0;
    if (is_stopped(c) || rw_sock_attach(c->sock, s->loop, on_ready, c) != RW_OK)
        rw_conn_abort(c, NULL);
    else
        rw_conn_dirty(c);
}

/* Nothing on this shard refers to it, and it holds none of the shard's memory. */
static bool can_move(const struct rw_conn *c)
{
    return c->party == RW_PARTY_BROKERS && rw_list_empty(&c->calls) && !c->in && !c->mute &&
           !c->closing && !c->cold && !c->watches && !c->latency_n && !rw_output_pending(c) &&
           (!c->login || c->login->stage == RW_LOGIN_DONE) && !c->shard->conns->stopping;
}

static void conn_move(struct rw_conn *c)
{
    struct rw_shard *to = c->better_shard;
    RW_ASSERT(!c->usage); /* only peers move */
    c->better_shard = NULL;
    rw_output_drop(c);
    rw_list_remove(&c->link);
    rw_list_remove(&c->dirty);
    rw_memory_leave(&c->waiter);
    c->shard->conns->count[c->party]--;
    rw_metric_add(c->shard->metrics, RW_METRIC_CONNECTIONS, -1);
    c->msg.run = conn_arrived;
    rw_shard_send(to, &c->msg);
}

/* ---- the end of a turn ---- */

/* Encodes, sends, reads on; then settles what the socket is watched for. */
static void conn_send_and_resume(struct rw_conn *c)
{
    rw_pipeline_encode(c);
    if (c->sock && !c->blocked)
        rw_output_send(c);
    if (c->sock) {
        rw_conn_mute(c, RW_MUTE_OUTPUT, rw_output_full(c));
        if (c->latency_n)
            rw_pipeline_latency(c, rw_mono_us(c->shard->env->clock));
        rw_input_pump(c);
    }
    if (!c->sock)
        return;
    bool over = c->closing || ((c->mute & RW_MUTE_END) && rw_list_empty(&c->calls));
    if (over && !rw_output_pending(c)) {
        rw_conn_abort(c, NULL);
        return;
    }
    if (c->better_shard && can_move(c) && rw_sock_detach(&c->sock) == RW_OK) {
        conn_move(c);
        return;
    }
    rw_sock_want(c->sock, (c->mute || c->closing ? 0 : (unsigned)RW_NET_READ) |
                              (c->blocked ? (unsigned)RW_NET_WRITE : 0));
}

/* Who waits for something better to be answered, as a fetch waits for records, waits at the cost of
 * those who can not even ask: the answer is what there is. The first parked first, and no more than
 * makes room for a while. */
static size_t relief(const struct rw_conns *conns)
{
    return rw_memory_limit(conns->shard->memory) / 4;
}

static bool turn_end(struct rw_hook *h)
{
    struct rw_conns *conns = RW_CONTAINER(h, struct rw_conns, hook);
    bool any = rw_memory_wake(conns->shard->memory);
    any |= rw_memory_wake(conns->peers_memory);
    struct rw_link *it;
    while ((it = rw_list_pop(&conns->dirty))) {
        conn_send_and_resume(RW_CONTAINER(it, struct rw_conn, dirty));
        any = true;
    }
    /* Those that are done at once are dirty now: another round. */
    if (rw_memory_scarce(conns->shard->memory))
        any |= rw_calls_hurry(conns, relief(conns));
    conn_dispose(conns);
    return any;
}

/* ---- idle time ---- */

/* How long we have been ready for the rest of a request; 0: we wait for none. */
static int64_t awaited_us(const struct rw_conn *c, int64_t now)
{
    return rw_input_partial(c) && c->frame_from_us && !c->mute ? now - c->frame_from_us : 0;
}

/* NULL: may stay. */
static const char *overdue(const struct rw_conn *c, const struct rw_limits *l, int64_t now)
{
    int64_t quiet_us = now - c->active_us;
    if ((c->mute & RW_MUTE_END) && quiet_us >= l->linger_us)
        return "the peer has gone before its answers were ready";
    if (c->is_over_limit && c->opening.is_awaited && quiet_us >= l->pressure_us)
        return "it is beyond max.connections and did not show itself to be a broker";
    if (awaited_us(c, now) >= l->stall_us && quiet_us >= l->stall_us)
        return "a request was begun and not finished";
    if (quiet_us >= l->idle_us && (rw_list_empty(&c->calls) || rw_output_pending(c)))
        return "idle for connections.max.idle.ms";
    return NULL;
}

/* Memory is short and others wait for it: who holds some and neither reads its answers nor sends
 * its request at a bearable rate has to go. */
static bool hogs(const struct rw_conn *c, const struct rw_limits *l, int64_t now)
{
    if (c->blocked && !c->cold && now - c->active_us >= l->pressure_us)
        return true;
    int64_t since_us = awaited_us(c, now);
    return since_us >= l->pressure_us &&
           (double)(c->n - c->at) / (double)since_us * 1e6 < (double)l->pressure_rate;
}

static void relieve(struct rw_conns *conns)
{
    struct rw_shard *s = conns->shard;
    int64_t now = rw_shard_now_us(s);
    /* Not everybody who was told has ended: its peer does not read, perhaps. */
    if (rw_memory_scarce(s->memory))
        (void)rw_calls_hurry(conns, conns->hurried + relief(conns));
    RW_LIST_EACH_SAFE (it, next, &conns->all) {
        struct rw_conn *c = RW_CONTAINER(it, struct rw_conn, link);
        if (rw_memory_scarce(c->memory) && hogs(c, conns->limits, now))
            rw_conn_abort(c, "request memory is short and this peer holds some without progress");
    }
}

static void sweep(struct rw_timer *t)
{
    struct rw_conns *conns = RW_CONTAINER(t, struct rw_conns, sweep);
    struct rw_shard *s = conns->shard;
    int64_t now = rw_shard_now_us(s);
    if (rw_memory_scarce(s->memory) || rw_memory_scarce(conns->peers_memory))
        relieve(conns);
    rw_memory_trim(s->memory);
    rw_memory_trim(conns->peers_memory);
    rw_metric_set(s->metrics, RW_METRIC_REQUEST_MEMORY, (int64_t)rw_memory_used(s->memory));
    rw_timer_start_in(s->loop, t, SWEEP_US);
    RW_LIST_EACH_SAFE (it, next, &conns->all) {
        struct rw_conn *c = RW_CONTAINER(it, struct rw_conn, link);
        if (now - c->active_us < SWEEP_US && !conns->stopping)
            break; /* all that follow were active later */
        if (is_stopped(c) && now >= conns->stop_at_us) {
            rw_conn_abort(c, "the broker stops and the request was not done in time");
            continue;
        }
        const char *why = overdue(c, conns->limits, now);
        if (!why)
            continue;
        rw_metric_add(s->metrics, RW_METRIC_IDLE_CLOSED, 1);
        rw_diag(s->env->diag, RW_DEBUG, "conn", "closed", rw_kv_str("reason", why),
                rw_kv_str("peer", c->peer.text), rw_kv_str("client_id", c->client_id));
        rw_conn_abort(c, NULL);
    }
    if (conns->stopped && now >= conns->stop_at_us && s->broker->service->cancel_forwarded)
        s->broker->service->cancel_forwarded(s);
}

/* ---- all of a shard ---- */

int rw_conns_new(struct rw_shard *s, const struct rw_limits *limits)
{
    struct rw_conns *conns = rw_zalloc(sizeof(*conns));
    if (!conns)
        return RW_E_NOMEM;
    conns->peers_memory = rw_memory_new(rw_memory_limit(s->memory) / PEERS_SHARE);
    if (!conns->peers_memory) {
        rw_free(conns);
        return RW_E_NOMEM;
    }
    const struct rw_service *service = s->broker->service;
    for (size_t i = 0; service->handlers[i].handle; i++) {
        int16_t key = service->handlers[i].api_key;
        RW_ASSERT(key >= 0);
        if ((size_t)key < RW_COUNT(conns->handlers)) /* our own are rare, and looked for */
            conns->handlers[key] = &service->handlers[i];
    }
    conns->shard = s;
    conns->limits = limits;
    rw_list_init(&conns->all);
    rw_list_init(&conns->dirty);
    rw_list_init(&conns->dead);
    rw_list_init(&conns->patient);
    rw_list_init(&conns->patient_peers);
    conns->hook.run = turn_end;
    conns->sweep.fire = sweep;
    s->conns = conns;
    rw_loop_hook_add(s->loop, &conns->hook);
    rw_timer_start_in(s->loop, &conns->sweep, SWEEP_US);
    return RW_OK;
}

void rw_conns_free(struct rw_shard *s)
{
    struct rw_conns *conns = s->conns;
    if (!conns)
        return;
    for (int party = 0; party < RW_PARTIES; party++)
        RW_ASSERT(conns->count[party] == 0);
    rw_timer_stop(s->loop, &conns->sweep);
    rw_loop_hook_remove(s->loop, &conns->hook);
    rw_calls_free(conns);
    while (conns->n_spare)
        rw_output_deinit(&conns->spare[--conns->n_spare]);
    rw_memory_free(conns->peers_memory);
    rw_free(conns);
    s->conns = NULL;
}

void rw_conn_pause(struct rw_conn *c, int32_t ms)
{
    const int64_t until_us = rw_shard_now_us(c->shard) + (int64_t)ms * 1000;
    if (ms <= 0 || (c->mute & RW_MUTE_THROTTLE && c->throttle.at_us >= until_us))
        return;
    rw_conn_mute(c, RW_MUTE_THROTTLE, true);
    rw_timer_start_at(c->shard->loop, &c->throttle, until_us);
}

/* connection_creation_rate. Not where nodes reach each other, as in Kafka. */
static void begin_within_quota(struct rw_conn *c)
{
    const struct rw_service *service = c->shard->broker->service;
    const int32_t wait_ms = service->welcome && c->kind == RW_LISTENER_CLIENTS
                                ? service->welcome(c->shard, c->peer.ip)
                                : 0;
    if (wait_ms < 0) {
        rw_conn_abort(c, NULL);
        return;
    }
    rw_conn_pause(c, wait_ms);
    rw_conn_dirty(c);
}

void rw_conns_adopt(struct rw_shard *s, struct rw_conn *c)
{
    c->peer = c->sock->peer;
    c->read_hint = RW_CHUNK_MIN;
    c->waiter.retry = memory_again;
    c->throttle.fire = throttle_over;
    rw_list_init(&c->dirty);
    rw_list_init(&c->calls);
    rw_list_init(&c->waiter.link);
    rw_writer_init(&c->out.w);
    rw_list_init(&c->link);
    enter_shard(s, c);
    c->opened_us = c->active_us;
    rw_party_presume(c);
    rw_metric_add(s->metrics, RW_METRIC_CONNECTIONS_TOTAL, 1);
    if (is_stopped(c) || !rw_login_begin(c) ||
        rw_sock_attach(c->sock, s->loop, on_ready, c) != RW_OK)
        rw_conn_abort(c, is_stopped(c) ? NULL : "no memory or descriptors to watch it");
    else
        begin_within_quota(c);
}

void rw_conns_stop_party(struct rw_shard *s, enum rw_party party, int64_t grace_us,
                         void (*stopped)(struct rw_shard *s))
{
    struct rw_conns *conns = s->conns;
    conns->parties_stopped = (int)party + 1;
    conns->stopping = true;
    conns->stopped = stopped;
    conns->stop_at_us = rw_shard_now_us(s) + grace_us;
    RW_LIST_EACH (it, &conns->all) {
        struct rw_conn *c = RW_CONTAINER(it, struct rw_conn, link);
        if (!is_stopped(c))
            continue;
        rw_conn_mute(c, RW_MUTE_END, true); /* ends as soon as what is in flight was answered */
        rw_pipeline_hurry(c);
        rw_conn_dirty(c);
    }
    rw_timer_start_in(s->loop, &conns->sweep, grace_us < SWEEP_US ? grace_us : SWEEP_US);
    check_stopped(conns);
}
