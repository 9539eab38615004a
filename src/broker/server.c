/*
 * Start and stop, as a sequence of steps with a barrier after each: a message goes to every shard,
 * each answers to shard 0 when it has done its part, and the last answer begins the next step.
 *
 *   start: service started on every shard -> the controller's listener open -> cluster joined
 *          -> the other listeners open
 *   stop:  leaders handed over -> clients gone -> other brokers gone -> link to the controller
 * ended
 *          -> the controller's connections gone -> service stopped on every shard -> HTTP closed
 *          -> loops end
 *
 * Connections end everywhere before any partition does, because a request on one shard may wait for
 * a partition on another. Everything here runs on shard 0 but what its comment says.
 */
#include "broker/server.h"

#include <stdatomic.h>
#include <stdio.h>
#include "base/assert.h"
#include "base/mem.h"
#include "base/order.h"
#include "base/text.h"
#include "broker/audit/audit.h"
#include "broker/authentication/gate.h"
#include "broker/health/troubles.h"
#include "broker/peer/names.h"
#include "broker/http/http.h"
#include "broker/connection/listener.h"
#include "broker/metadata/view.h"
#include "broker/unready.h"

enum { TELL_FIRST_US = 3000000, TELL_EVERY_MAX_US = 60000000, WARN_AFTER_US = 20000000 };

enum phase { CLOSED, OPENING, JOINING, LISTENING, SERVING, FAILED, STOPPING };

struct rw_server {
    struct rw_broker broker;
    struct rw_server_args args;
    struct rw_limits limits;
    struct rw_acceptor *acceptor;
    uint16_t ports[RW_DOORS_MAX];
    struct rw_http *http;
    struct rw_msg start, stop, reload; /* from other threads to shard 0 */
    struct {
        struct rw_msg msg;  /* there and back, for one step at a time */
        atomic_int waiting; /* what the front shards have begun, and the message among them */
        struct rw_err err;
    } front;
    atomic_bool reload_sent;
    struct rw_timer pulse_timer, tell_timer;
    struct rw_msg pulse;
    int pulse_at; /* the shard that it visits */
    enum phase phase;
    int waiting; /* shards that have not answered in this step */
    int code;    /* of the start */
    struct rw_job open_job;
    struct rw_err open_err;
    bool stop_due;         /* asked to stop while it was starting */
    bool service_open;     /* open() succeeded, so that close() is due */
    bool has_joined;       /* join() was called, so that leave() is due */
    enum rw_party closing; /* whose connections end now */
    bool ended;            /* every step of the stop was taken */
    void (*after_barrier)(struct rw_shard *s);
};

static struct rw_server *server_of(struct rw_shard *s)
{
    return RW_CONTAINER(s->broker, struct rw_server, broker);
}

/* Sends every shard its `life` message; each will answer with step_done(). */
static void run_on_all_shards(struct rw_server *srv,
                              void (*run)(struct rw_shard *self, struct rw_msg *m))
{
    srv->waiting = srv->broker.n_shards;
    for (int i = 0; i < srv->broker.n_shards; i++) {
        srv->broker.shards[i]->life.run = run;
        rw_shard_send(srv->broker.shards[i], &srv->broker.shards[i]->life);
    }
}

/* On the answering shard. */
static void report_to_shard_zero(struct rw_shard *s,
                                 void (*run)(struct rw_shard *zero, struct rw_msg *m))
{
    s->life.run = run;
    rw_shard_send(s->broker->shards[0], &s->life);
}

static void run_on_front(struct rw_server *srv,
                         void (*run)(struct rw_shard *front, struct rw_msg *m))
{
    srv->front.waiting = 1;
    srv->front.msg.run = run;
    rw_shard_send(srv->broker.front, &srv->front.msg);
}

/* On a front shard, which has begun its part of the step. False: it is the last. */
static bool pass_to_next_front(struct rw_shard *front, struct rw_msg *m)
{
    const int next = rw_front_number(front) + 1;
    if (next < front->broker->n_fronts)
        rw_shard_send(rw_front_shard(front->broker, next), m);
    return next < front->broker->n_fronts;
}

/* On a front shard. */
static void report_from_front(struct rw_server *srv,
                              void (*run)(struct rw_shard *zero, struct rw_msg *m))
{
    srv->front.msg.run = run;
    rw_shard_send(srv->broker.shards[0], &srv->front.msg);
}

static bool last_answer(struct rw_server *srv)
{
    RW_ASSERT(srv->waiting > 0);
    return --srv->waiting == 0;
}

/* ---- pulse ---- */

static void pulse_visit(struct rw_shard *s, struct rw_msg *m)
{
    struct rw_server *srv = server_of(s);
    struct rw_broker *b = &srv->broker;
    if (++srv->pulse_at < b->n_shards) {
        rw_shard_send(b->shards[srv->pulse_at], m);
        return;
    }
    if (s->index != 0) {
        rw_shard_send(b->shards[0], m);
        return;
    }
    srv->args.pulse(srv->args.arg);
    rw_timer_start_in(s->loop, &srv->pulse_timer, srv->args.pulse_us);
}

/* One message through all shards: it does not come back when one of them is stuck. */
static void pulse_begin(struct rw_timer *t)
{
    struct rw_server *srv = RW_CONTAINER(t, struct rw_server, pulse_timer);
    srv->pulse_at = 0;
    srv->pulse.run = pulse_visit;
    rw_shard_send(srv->broker.shards[0], &srv->pulse);
}

/* ---- ready? ---- */

static void unready(void *arg, struct rw_buf *reasons)
{
    struct rw_server *srv = arg;
    switch (srv->phase) {
    case CLOSED:
    case OPENING:
        rw_buf_add_str(reasons, RW_UNREADY_RECOVERING);
        break;
    case LISTENING:
        rw_buf_add_str(reasons, "opening the listeners\n");
        break;
    case FAILED:
        rw_buf_add_str(reasons, "the start failed, see the log\n");
        break;
    case STOPPING:
        rw_buf_add_str(reasons, "stopping\n");
        break;
    case JOINING:
    case SERVING:
        if (srv->broker.service->unready)
            srv->broker.service->unready(srv->broker.shards[0], reasons);
        break;
    }
}

/* The log gets what /readyz says, at growing intervals, until the node is first seen ready. */
static void tell_of_waiting(struct rw_timer *t)
{
    struct rw_server *srv = RW_CONTAINER(t, struct rw_server, tell_timer);
    const struct rw_shard *zero = srv->broker.shards[0];
    const int64_t waited_us = rw_shard_now_us(zero) - srv->broker.started_us;
    struct rw_buf reasons = {0};
    unready(srv, &reasons);
    if (reasons.n > 0 && srv->phase != OPENING)
        rw_acceptor_explain_loopback(srv->acceptor, &reasons);
    for (struct rw_str rest = rw_str(rw_buf_cstr(&reasons)); rest.n > 0;) {
        const struct rw_str line = rw_text_cut(&rest, '\n');
        char reason[1024];
        (void)snprintf(reason, sizeof(reason), "%.*s", line.n, line.p);
        rw_diag(zero->env->diag, waited_us < WARN_AFTER_US ? RW_INFO : RW_WARN, "server",
                "the start waits", rw_kv_int("seconds", waited_us / 1000000),
                rw_kv_str("reason", reason));
    }
    if (reasons.n > 0 || reasons.failed)
        rw_timer_start_in(zero->loop, t, rw_min(waited_us, TELL_EVERY_MAX_US));
    rw_buf_deinit(&reasons);
}

/* ---- start ---- */

static void begin_stop(struct rw_server *srv);

/* The start is over, well or not. */
static void server_opened(struct rw_server *srv, int code, const struct rw_err *err)
{
    srv->phase = code ? FAILED : SERVING;
    if (srv->stop_due)
        begin_stop(srv);
    else
        srv->args.opened(srv->args.arg, code, err);
}

static int service_listen(struct rw_shard *s, struct rw_err *ret_err)
{
    return s->broker->service->listen ? s->broker->service->listen(s, ret_err) : RW_OK;
}

static void front_listens(struct rw_shard *zero, struct rw_msg *m)
{
    (void)m;
    struct rw_server *srv = server_of(zero);
    struct rw_err err = srv->code ? srv->open_err : srv->front.err;
    int code = srv->code ? srv->code : err.code;
    if (code == RW_OK && zero != srv->broker.front)
        code = service_listen(zero, &err);
    if (code == RW_OK)
        code = rw_acceptor_open(srv->acceptor, &err);
    server_opened(srv, code, &err);
}

/* On the front shard. */
static void listen_in_front(struct rw_shard *front, struct rw_msg *m)
{
    (void)m;
    struct rw_server *srv = server_of(front);
    srv->front.err.code = service_listen(front, &srv->front.err);
    if (srv->front.err.code == RW_OK && srv->http)
        rw_http_serve(srv->http);
    report_from_front(srv, front_listens);
}

static void joined(struct rw_shard *zero, int code, const struct rw_err *err)
{
    struct rw_server *srv = server_of(zero);
    if (srv->phase == JOINING && code == RW_OK) {
        srv->phase = LISTENING;
        run_on_front(srv, listen_in_front);
    } else if (srv->phase == LISTENING && code) {
        srv->code = code;
        srv->open_err = *err;
    } else if (srv->phase == JOINING || srv->phase == SERVING) {
        server_opened(srv, code, err);
    }
}

static void started(struct rw_shard *zero, struct rw_msg *m)
{
    (void)m;
    struct rw_server *srv = server_of(zero);
    if (!last_answer(srv))
        return;
    struct rw_err err = {0};
    int code = srv->code;
    if (code)
        rw_err_set(&err, code, "a shard could not start: %s", rw_code_text(code));
    else if (rw_gates_watch(zero, zero->view ? &zero->view->meta : NULL))
        code = rw_err_set(&err, RW_E_NOMEM, "out of memory");
    else if (!srv->stop_due)
        code = rw_acceptor_open_kind(srv->acceptor, RW_LISTENER_CONTROLLER, &err);
    if (code || srv->stop_due) {
        server_opened(srv, code, &err);
        return;
    }
    srv->phase = JOINING;
    srv->has_joined = srv->broker.service->join != NULL;
    if (srv->has_joined)
        srv->broker.service->join(zero, joined);
    else
        joined(zero, RW_OK, NULL);
}

static void start_failed(struct rw_shard *zero, struct rw_msg *m)
{
    server_of(zero)->code = RW_E_NOMEM; /* all that a shard's start may fail with */
    started(zero, m);
}

/* On each shard. */
static void start_shard(struct rw_shard *s, struct rw_msg *m)
{
    (void)m;
    report_to_shard_zero(s, s->broker->service->start(s) == RW_OK ? started : start_failed);
}

/* On a worker. */
static void open_data(struct rw_job *job)
{
    struct rw_server *srv = RW_CONTAINER(job, struct rw_server, open_job);
    srv->code = srv->broker.service->open(&srv->broker, &srv->open_err);
}

static void data_open(struct rw_job *job)
{
    struct rw_server *srv = RW_CONTAINER(job, struct rw_server, open_job);
    if (srv->code) {
        server_opened(srv, srv->code, &srv->open_err);
        return;
    }
    srv->service_open = true;
    run_on_all_shards(srv, start_shard);
}

static void open_begin(struct rw_shard *zero, struct rw_msg *m)
{
    (void)m;
    struct rw_server *srv = server_of(zero);
    srv->pulse_timer.fire = pulse_begin;
    if (srv->args.pulse && srv->args.pulse_us > 0)
        pulse_begin(&srv->pulse_timer);
    if (srv->phase != CLOSED)
        return; /* stopped before it began */
    srv->phase = OPENING;
    srv->tell_timer.fire = tell_of_waiting;
    rw_timer_start_in(zero->loop, &srv->tell_timer, TELL_FIRST_US);
    srv->open_job.work = open_data;
    srv->open_job.done = data_open;
    rw_shard_submit(zero, RW_JOB_BACKGROUND, &srv->open_job);
}

void rw_server_open(struct rw_server *s)
{
    s->start.run = open_begin;
    rw_shard_send(s->broker.shards[0], &s->start);
}

/* ---- stop ---- */

/* On each shard; the last thing its loop does. */
static void end_loop(struct rw_shard *s, struct rw_msg *m)
{
    (void)m;
    struct rw_server *srv = server_of(s);
    if (s->index == 0)
        rw_gates_unwatch(s);
    s->would_end = true;
    rw_audit_flush(s);
    if (s->holds > 0)
        return; /* the last release sends this message again */
    if (s->index == 0) {
        rw_timer_stop(s->loop, &srv->pulse_timer);
        srv->ended = true;
        srv->args.stopped(srv->args.arg);
    }
    rw_loop_stop(s->loop);
}

static void end_loops(struct rw_shard *zero, struct rw_msg *m)
{
    (void)m;
    run_on_all_shards(server_of(zero), end_loop); /* nobody answers any more */
}

/* On each front shard, as is the next. */
static void http_closed(void *arg)
{
    struct rw_server *srv = arg;
    if (--srv->front.waiting == 0)
        report_from_front(srv, end_loops);
}

static void close_http(struct rw_shard *front, struct rw_msg *m)
{
    struct rw_server *srv = server_of(front);
    if (srv->http) {
        srv->front.waiting++;
        rw_http_close(srv->http, front, http_closed, srv);
    }
    if (!pass_to_next_front(front, m))
        http_closed(srv);
}

static void service_stopped(struct rw_shard *zero, struct rw_msg *m)
{
    (void)m;
    struct rw_server *srv = server_of(zero);
    if (last_answer(srv))
        run_on_front(srv, close_http);
}

/* On each shard. */
static void tell_service_stopped(struct rw_shard *s)
{
    report_to_shard_zero(s, service_stopped);
}

static void leave_barrier(struct rw_shard *s, struct rw_msg *m)
{
    (void)m;
    server_of(s)->after_barrier(s);
}

/* On shard 0. */
static void barrier_reached(struct rw_shard *zero, struct rw_msg *m)
{
    (void)m;
    if (last_answer(server_of(zero)))
        run_on_all_shards(server_of(zero), leave_barrier);
}

void rw_server_await_shards(struct rw_shard *s, void (*then)(struct rw_shard *s))
{
    if (s->index == 0)
        server_of(s)->after_barrier = then;
    report_to_shard_zero(s, barrier_reached);
}

static void stop_service(struct rw_shard *s, struct rw_msg *m)
{
    (void)m;
    s->broker->service->stop(s, tell_service_stopped);
}

static void stop_conns(struct rw_shard *s, struct rw_msg *m);

static void close_party(struct rw_server *srv, enum rw_party party, enum rw_listener_kind kind)
{
    srv->closing = party;
    rw_acceptor_close_kind(srv->acceptor, kind);
    run_on_all_shards(srv, stop_conns);
}

static void disconnected(struct rw_shard *zero)
{
    close_party(server_of(zero), RW_PARTY_CONTROLLERS, RW_LISTENER_CONTROLLER);
}

static void conns_stopped(struct rw_shard *zero, struct rw_msg *m)
{
    (void)m;
    struct rw_server *srv = server_of(zero);
    if (!last_answer(srv))
        return;
    if (srv->closing == RW_PARTY_CLIENTS)
        close_party(srv, RW_PARTY_BROKERS, RW_LISTENER_BROKERS);
    else if (srv->closing == RW_PARTY_BROKERS && srv->has_joined)
        srv->broker.service->disconnect(zero, disconnected);
    else if (srv->closing == RW_PARTY_BROKERS)
        disconnected(zero);
    else if (srv->service_open)
        run_on_all_shards(srv, stop_service);
    else
        run_on_front(srv, close_http);
}

/* On each shard. */
static void tell_conns_stopped(struct rw_shard *s)
{
    rw_audit_flush(s); /* while its topic can be written */
    report_to_shard_zero(s, conns_stopped);
}

static void stop_conns(struct rw_shard *s, struct rw_msg *m)
{
    (void)m;
    rw_conns_stop_party(s, server_of(s)->closing, server_of(s)->args.stop_grace_us,
                        tell_conns_stopped);
}

/* On each front shard, as is the next. */
static void other_input_stopped(void *arg)
{
    struct rw_server *srv = arg;
    if (--srv->front.waiting == 0)
        report_from_front(srv, conns_stopped);
}

static void stop_other_input(struct rw_shard *front, struct rw_msg *m)
{
    struct rw_server *srv = server_of(front);
    if (srv->http) {
        srv->front.waiting++;
        rw_http_drain(srv->http, front, other_input_stopped, srv);
    }
    if (srv->service_open && srv->broker.service->unlisten) {
        srv->front.waiting++;
        srv->broker.service->unlisten(front, other_input_stopped, srv);
    }
    if (srv->service_open && srv->broker.service->end_calls) {
        srv->front.waiting++;
        srv->broker.service->end_calls(front, other_input_stopped, srv);
    }
    if (!pass_to_next_front(front, m))
        other_input_stopped(srv);
}

static void close_clients(struct rw_shard *zero)
{
    struct rw_server *srv = server_of(zero);
    close_party(srv, RW_PARTY_CLIENTS, RW_LISTENER_CLIENTS);
    srv->waiting++;
    run_on_front(srv, stop_other_input);
}

static void begin_stop(struct rw_server *srv)
{
    srv->phase = STOPPING;
    rw_timer_stop(srv->broker.shards[0]->loop, &srv->tell_timer);
    if (srv->has_joined)
        srv->broker.service->leave(srv->broker.shards[0], close_clients);
    else
        close_clients(srv->broker.shards[0]);
}

static void server_stop_requested(struct rw_shard *zero, struct rw_msg *m)
{
    (void)m;
    struct rw_server *srv = server_of(zero);
    if (srv->phase == OPENING || srv->phase == LISTENING)
        srv->stop_due = true; /* nothing can be closed while it is being opened */
    else
        begin_stop(srv);
}

void rw_server_stop(struct rw_server *s)
{
    s->stop.run = server_stop_requested;
    rw_shard_send(s->broker.shards[0], &s->stop);
}

static void reload(struct rw_shard *zero, struct rw_msg *m)
{
    (void)m;
    struct rw_server *srv = server_of(zero);
    atomic_store(&srv->reload_sent, false);
    if (srv->phase == SERVING && srv->broker.service->reload)
        srv->broker.service->reload(zero);
}

void rw_server_reload(struct rw_server *s)
{
    if (atomic_exchange(&s->reload_sent, true))
        return;
    s->reload.run = reload;
    rw_shard_send(s->broker.shards[0], &s->reload);
}

/* ---- made and unmade ---- */

static int bind_all(struct rw_server *s, struct rw_err *ret_err)
{
    for (int i = 0; i < s->args.n_listeners; i++) {
        const struct rw_server_address *a = &s->args.listeners[i];
        int code = rw_acceptor_bind(s->acceptor, a->host, a->port, a->kind, ret_err);
        if (code)
            return code;
        s->ports[i] = rw_acceptor_port(s->acceptor, i);
    }
    s->args.listeners = NULL; /* the caller's, and not needed any more */
    if (!s->args.http.host)
        return RW_OK;
    struct rw_http_args args = {.broker = &s->broker,
                                .files_max = s->limits.files_max,
                                .policy = s->args.http_policy,
                                .check_host = s->args.http_check_host,
                                .unready = unready,
                                .arg = s};
    s->http = rw_http_new(&args);
    if (!s->http)
        return rw_err_set(ret_err, RW_E_NOMEM, "out of memory");
    int code = rw_http_bind(s->http, s->args.http.host, s->args.http.port, ret_err);
    if (code)
        return code;
    s->broker.http_port = rw_http_port(s->http);
    code = rw_http_open(s->http); /* the loop does not run yet, so this is its thread */
    return code ? rw_err_set(ret_err, code, "cannot listen for HTTP: %s", rw_code_text(code))
                : RW_OK;
}

static int make_shards(struct rw_server *s)
{
    s->broker.shards = rw_zalloc((size_t)s->args.n_loops * sizeof(s->broker.shards[0]));
    if (!s->broker.shards)
        return RW_E_NOMEM;
    for (int i = 0; i < s->args.n_loops; i++) {
        int code = rw_shard_new(&s->broker, i, s->args.loops[i], &s->limits, &s->broker.shards[i]);
        if (code)
            return code;
    }
    s->broker.front = s->broker.shards[s->args.n_front_loops ? s->broker.n_owners : 0];
    s->acceptor = rw_acceptor_new(&s->broker, &s->limits);
    s->broker.acceptor = s->acceptor;
    return s->acceptor ? RW_OK : RW_E_NOMEM;
}

int rw_server_new(const struct rw_server_args *args, struct rw_server **ret_server,
                  struct rw_err *ret_err)
{
    RW_ASSERT(args->n_loops > args->n_front_loops);
    struct rw_server *s = rw_zalloc(sizeof(*s));
    if (!s)
        return rw_err_set(ret_err, RW_E_NOMEM, "out of memory");
    s->args = *args;
    s->limits = args->limits;
    s->broker = (struct rw_broker){.env = args->env,
                                   .net = args->net,
                                   .jobs = args->jobs,
                                   .dialer = args->dialer,
                                   .bucket = args->bucket,
                                   .config = args->config,
                                   .service = args->service,
                                   .n_shards = args->n_loops,
                                   .n_fronts = (int)rw_max(args->n_front_loops, 1),
                                   .n_owners = args->n_loops - args->n_front_loops,
                                   .data_dir = args->data_dir,
                                   .ports = s->ports,
                                   .started_us = rw_mono_us(args->env->clock),
                                   .started_ms = rw_wall_ms(args->env->clock)};
    s->broker.troubles = rw_troubles_new(args->env);
    s->broker.names = rw_names_new(args->env, args->net);
    int code = s->broker.troubles && s->broker.names ? make_shards(s) : RW_E_NOMEM;
    if (code)
        rw_err_set(ret_err, code, "out of memory");
    else if (args->config)
        code = rw_gates_new(args->env, args->config, &s->broker.gates, ret_err);
    if (code == RW_OK)
        code = bind_all(s, ret_err);
    if (code) {
        rw_server_free(s);
        return code;
    }
    if (args->config)
        rw_gates_tell(s->broker.gates, args->config, args->env);
    *ret_server = s;
    return RW_OK;
}

void rw_server_free(struct rw_server *s)
{
    if (!s)
        return;
    if (s->service_open)
        s->broker.service->close(&s->broker, s->ended);
    rw_http_free(s->http);
    rw_acceptor_free(s->acceptor);
    for (int i = 0; s->broker.shards && i < s->broker.n_shards; i++)
        rw_shard_free(s->broker.shards[i]);
    rw_free(s->broker.shards);
    rw_gates_free(s->broker.gates);
    rw_troubles_free(s->broker.troubles);
    rw_names_free(s->broker.names);
    rw_free(s);
}

uint16_t rw_server_port(const struct rw_server *s, int listener)
{
    return rw_acceptor_port(s->acceptor, listener);
}

uint16_t rw_server_http_port(const struct rw_server *s)
{
    return s->http ? rw_http_port(s->http) : 0;
}
