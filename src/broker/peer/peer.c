/*
 * See peer.h. A call's deadline destroys no progress: a connection that is still being made goes on
 * for the next call, and an answer that is arriving is waited for, also by the calls behind it. A
 * connection ends when the other machine acknowledges nothing for DEAD_AFTER_US, whatever its calls
 * allow.
 *
 * Requests are held back while a login is due: on a new connection, and when a session is near its
 * end. The login begins when those that were not held back have been answered.
 *
 * An independent call that times out leaves a stand-in, which takes its answer if that still comes.
 * A connection with stand-ins may be dead, so it gets no more calls: they go to the peer's relief,
 * another peer with the same aim. It is dropped when only stand-ins are left on it.
 *
 * The start of an answer is read into a small buffer, which is all that most answers need; the
 * rest of a large one goes straight to where it stays.
 */
#include "broker/peer/peer.h"

#include <stdio.h>
#include <string.h>
#include "base/assert.h"
#include "base/mem.h"
#include "base/order.h"
#include "broker/peer/connector.h"
#include "broker/peer/login.h"
#include "wire/api.h"
#include "wire/frame.h"
#include "wire/messages.h"

enum { STAGE_BYTES = 4096, KEPT_BYTES = 1 << 20 };
enum { PROGRESS_US = 2000000, DEAD_AFTER_US = 2400000, WATCH_EVERY_US = 250000 };
enum { SILENCES_TOLERATED = 2 };
#define COMPLAIN_EVERY_US 60000000
enum { HEAD_BYTES = RW_FRAME_PREFIX + 4 }; /* with the correlation id */

struct rw_peer {
    struct rw_shard *shard;
    char client_id[48];
    struct rw_connector line;
    int64_t progress_us; /* it began to connect, or something came */
    struct rw_timer watch;

    const struct rw_way_out *way;
    struct rw_peer_login *login;        /* under way */
    int64_t login_due_us;               /* INT64_MAX: never */
    struct rw_peer_request *first_held; /* NULL: none is held back */
    size_t held_bytes;                  /* at the end of `out` */
    int64_t complained_us;
    int silences;      /* connections in a row that ended without a word in TLS or the login */
    bool has_answered; /* since it was last seen to be down */

    struct rw_link calls;  /* waiting for their answers, oldest first */
    struct rw_link failed; /* waiting for done() */
    struct rw_timer report;
    uint32_t calls_made;
    bool calling_back, freed;
    struct rw_peer *relief; /* NULL: none */
    size_t stand_ins;       /* among `calls` */

    struct rw_writer out;
    size_t sent;

    uint8_t *body; /* of the oldest call's answer, once its size is known */
    size_t body_size, body_got;
    size_t staged;
    uint8_t stage[STAGE_BYTES];
};

struct stand_in {
    struct rw_peer_request call;
    struct rw_arena arena;
};

static struct rw_peer_request *call_of(struct rw_link *link)
{
    return RW_CONTAINER(link, struct rw_peer_request, link);
}

static bool is_open(const struct rw_peer *p)
{
    return p->line.sock != NULL;
}

/* ---- endings ---- */

/* False: the peer is gone. */
static bool call_back(struct rw_peer *p, struct rw_peer_request *c)
{
    rw_list_remove(&c->link);
    rw_timer_stop(p->shard->loop, &c->deadline);
    p->calling_back = true;
    c->base.done(&c->base);
    p->calling_back = false;
    if (!p->freed)
        return true;
    rw_free(p);
    return false;
}

/* Not those that fail meanwhile: a caller that tries again at once must not stop the loop. */
static void report_failed(struct rw_timer *t)
{
    struct rw_peer *p = RW_CONTAINER(t, struct rw_peer, report);
    const struct rw_link *last = p->failed.prev;
    for (bool more = !rw_list_empty(&p->failed); more;) {
        more = p->failed.next != last;
        more = call_back(p, call_of(p->failed.next)) && more;
    }
}

static void stand_in_ended(struct rw_node_request *c)
{
    struct stand_in *s = RW_CONTAINER(c, struct stand_in, call.base);
    s->call.peer->stand_ins--;
    rw_arena_deinit(&s->arena);
    rw_free(s);
}

static void fail_call(struct rw_peer *p, struct rw_peer_request *c, int code)
{
    if (c->base.done == stand_in_ended) {
        stand_in_ended(&c->base);
        return;
    }
    c->base.code = code;
    rw_timer_stop(p->shard->loop, &c->deadline);
    rw_list_push(&p->failed, &c->link);
    if (!p->report.armed)
        rw_timer_start_in(p->shard->loop, &p->report, 1);
}

/* Of which no byte is under way, unless the connection goes too. */
static void fail_calls(struct rw_peer *p, int code)
{
    p->first_held = NULL;
    p->held_bytes = p->sent = 0;
    rw_writer_deinit(&p->out);
    rw_writer_init(&p->out);
    for (struct rw_link *it; (it = rw_list_pop(&p->calls));)
        fail_call(p, call_of(it), code);
}

static void drop_connection(struct rw_peer *p, int code)
{
    rw_timer_stop(p->shard->loop, &p->watch);
    rw_peer_login_free(p->login);
    p->login = NULL;
    p->login_due_us = p->way->logs_in ? 0 : INT64_MAX;
    rw_connector_close(&p->line);
    p->staged = 0;
    p->body = NULL;
    if (code == RW_E_REFUSED) {
        p->silences = 0;
        p->has_answered = false;
    }
    fail_calls(p, code);
}

/* The calls on this connection that somebody waits for. */
static size_t count_awaited(const struct rw_peer *p)
{
    size_t n = 0;
    RW_LIST_EACH (it, &p->calls)
        n++;
    return n - p->stand_ins;
}

/* Takes c off the connection. False: no memory. */
static bool leave_stand_in(struct rw_peer *p, struct rw_peer_request *c)
{
    struct stand_in *s = rw_alloc(sizeof(*s));
    if (!s)
        return false;
    rw_arena_init(&s->arena, 0);
    if (p->body && p->calls.next == &c->link) { /* a part of its answer has come */
        uint8_t *body = rw_arena_alloc(&s->arena, p->body_size);
        if (!body) {
            rw_free(s);
            return false;
        }
        p->body = memcpy(body, p->body, p->body_got);
    }
    s->call = (struct rw_peer_request){
        .base = {c->base.api_key, c->base.version, .arena = &s->arena, .done = stand_in_ended},
        .answer_bytes = c->answer_bytes,
        .peer = p,
        .correlation_id = c->correlation_id};
    rw_list_insert_before(&c->link, &s->call.link);
    rw_list_remove(&c->link);
    if (p->first_held == c)
        p->first_held = &s->call;
    p->stand_ins++;
    return true;
}

static void deadline_passed(struct rw_timer *t)
{
    struct rw_peer_request *c = RW_CONTAINER(t, struct rw_peer_request, deadline);
    struct rw_peer *p = c->peer;
    const int64_t still_us = rw_shard_now_us(p->shard) - p->progress_us,
                  gap_us = rw_min(c->base.timeout_us, PROGRESS_US);
    if (p->body && !c->is_independent && still_us < gap_us)
        rw_timer_start_in(p->shard->loop, t, gap_us - still_us);
    else if (c->is_independent && count_awaited(p) > 1 && leave_stand_in(p, c))
        fail_call(p, c, RW_E_TIMEOUT);
    else if ((p->line.is_connecting || p->login) && still_us < PROGRESS_US)
        fail_calls(p, RW_E_TIMEOUT);
    else
        drop_connection(p, RW_E_TIMEOUT);
}

/* Without a call, nothing else would end an attempt or a login that hangs. */
static void watch_connection(struct rw_timer *t)
{
    struct rw_peer *p = RW_CONTAINER(t, struct rw_peer, watch);
    const bool is_awaited = !rw_list_empty(&p->calls);
    const int64_t left_us = p->progress_us + DEAD_AFTER_US - rw_shard_now_us(p->shard);
    if (!is_awaited && is_open(p) && !p->login)
        return;
    if (left_us <= 0 &&
        (!is_awaited || (is_open(p) && rw_sock_silence_us(p->line.sock) >= DEAD_AFTER_US)))
        drop_connection(p, RW_E_TIMEOUT);
    else
        rw_timer_start_in(p->shard->loop, t, rw_max(left_us, WATCH_EVERY_US));
}

static void complain(struct rw_peer *p, enum rw_level level, const char *what, const char *why)
{
    const int64_t now_us = rw_shard_now_us(p->shard);
    if (p->complained_us && now_us - p->complained_us < COMPLAIN_EVERY_US)
        return;
    p->complained_us = now_us;
    rw_diag(p->shard->env->diag, level, "peer", what, rw_kv_str("reason", why),
            rw_kv_str("host", p->line.host), rw_kv_int("port", p->line.port),
            rw_kv_str("listener", p->way->name));
}

/* A node that dies does this once, and then refuses connections. One whose listener speaks another
 * protocol does it every time, and has never answered. */
static void note_silence(void *arg)
{
    struct rw_peer *p = arg;
    if (p->silences < SILENCES_TOLERATED)
        p->silences++;
    else
        complain(p, RW_WARN, "another node takes connections, but says nothing on them",
                 p->has_answered ? "it has answered before: it may hang, or be down behind a proxy"
                                 : "if it runs, is that listener's protocol ours?");
}

/* ---- out ---- */

static int encode_request(struct rw_peer *p, const struct rw_peer_request *c)
{
    const struct rw_api *api = rw_api_find(c->base.api_key);
    const struct rw_request_header header = {c->base.api_key, c->base.version, c->correlation_id,
                                             rw_str(p->client_id)};
    struct rw_writer *w = &p->out;
    const size_t start = w->buf.n;
    RW_ASSERT(api && c->base.version >= api->min && c->base.version <= api->max);
    rw_write_i32(w, 0);
    rw_request_header_write(w, api, &header);
    api->request_write(w, c->base.version, c->base.body);
    RW_ASSERT(w->n_inserts == 0);
    const int code = rw_writer_code(w);
    if (code == RW_OK) {
        rw_store_be32(w->buf.p + start, (uint32_t)(w->buf.n - start - RW_FRAME_PREFIX));
    } else { /* the requests before this one are whole */
        w->buf.n = start;
        w->buf.failed = false;
        w->code = RW_OK;
    }
    return code;
}

static void send_requests(struct rw_peer *p)
{
    struct rw_buf *out = &p->out.buf;
    const struct rw_iov rest = {out->p + p->sent, out->n - p->held_bytes - p->sent};
    size_t n = 0;
    const int code = rest.n ? rw_sock_send(p->line.sock, &rest, 1, false, &n) : RW_OK;
    if (code && code != RW_E_AGAIN) {
        drop_connection(p, code);
        return;
    }
    p->sent += n;
    if (p->sent > out->n / 2) {
        rw_buf_consume(out, p->sent);
        p->sent = 0;
    }
    if (out->n == 0 && out->cap > KEPT_BYTES)
        rw_buf_deinit(out);
    rw_sock_want(p->line.sock, n < rest.n ? RW_NET_READ | RW_NET_WRITE : RW_NET_READ);
}

/* ---- logging in ---- */

static void logged_in(void *arg, const struct rw_err *failure, int64_t renewal_us)
{
    struct rw_peer *p = arg;
    if (failure) {
        if (failure == &rw_peer_login_cut_off)
            note_silence(p);
        else
            complain(p, RW_ERROR, "the login at another node has failed", failure->text);
        drop_connection(p, RW_E_CLOSED);
        return;
    }
    rw_peer_login_free(p->login);
    p->login = NULL;
    p->login_due_us = renewal_us;
    p->first_held = NULL;
    p->held_bytes = 0;
    send_requests(p);
}

static void log_in_if_due(struct rw_peer *p)
{
    if (!p->first_held || p->login || !is_open(p) || p->calls.next != &p->first_held->link)
        return;
    /* The other side tells peers from clients by the first request, and a node that produces must
     * count as a client. */
    const bool produces = p->first_held->base.api_key == RW_API_PRODUCE;
    p->login = rw_peer_login_begin(&(struct rw_peer_login_args){
        p->shard, &p->way->login, p->line.sock, produces ? "rollway" : p->client_id, logged_in, p});
    if (!p->login)
        drop_connection(p, RW_E_NOMEM);
}

/* ---- in ---- */

static void unstage(struct rw_peer *p, size_t n)
{
    p->staged -= n;
    memmove(p->stage, p->stage + n, p->staged);
}

/* The stage has the head of an answer: finds the place for all of it. */
static int begin_answer(struct rw_peer *p)
{
    if (rw_list_empty(&p->calls) || call_of(p->calls.next) == p->first_held)
        return RW_E_CORRUPT;
    struct rw_peer_request *c = call_of(p->calls.next);
    const size_t size = rw_load_be32(p->stage);
    if ((int32_t)rw_load_be32(p->stage + RW_FRAME_PREFIX) != c->correlation_id || size < 4)
        return RW_E_CORRUPT;
    if (size > (c->answer_bytes ? c->answer_bytes : RW_PEER_ANSWER_BYTES))
        return RW_E_TOO_BIG;
    if (c->frame)
        rw_buf_clear(c->frame);
    p->body = c->frame ? rw_buf_extend(c->frame, size) : rw_arena_alloc(c->base.arena, size);
    if (!p->body)
        return RW_E_NOMEM;
    const size_t have = p->staged - RW_FRAME_PREFIX;
    p->body_size = size;
    p->body_got = have < size ? have : size;
    memcpy(p->body, p->stage + RW_FRAME_PREFIX, p->body_got);
    unstage(p, RW_FRAME_PREFIX + p->body_got);
    return RW_OK;
}

static int decode_answer(struct rw_peer_request *c, const uint8_t *body, size_t size)
{
    const struct rw_api *api = rw_api_find(c->base.api_key);
    void *response = rw_arena_alloc(c->base.arena, api->response_size);
    struct rw_reader r;
    int32_t correlation_id;
    rw_reader_init(&r, body, size, c->base.arena);
    int code =
        response ? rw_response_header_read(&r, api, c->base.version, &correlation_id) : RW_E_NOMEM;
    if (code == RW_OK)
        code = api->response_read(&r, c->base.version, response);
    if (code == RW_OK)
        c->base.response = response;
    return code == RW_E_SHORT ? RW_E_CORRUPT : code;
}

/* One read. *ret_more: it filled its room, so the socket may have more. */
static int receive(struct rw_peer *p, bool *ret_more)
{
    size_t *got = p->body ? &p->body_got : &p->staged;
    const size_t room = (p->body ? p->body_size : STAGE_BYTES) - *got;
    size_t n;
    const int code = rw_sock_recv(p->line.sock, (p->body ? p->body : p->stage) + *got, room, &n);
    if (code || n == 0)
        return code ? code : RW_E_CLOSED;
    *got += n;
    *ret_more = n == room && !p->body;
    return RW_OK;
}

static void read_answers(struct rw_peer *p)
{
    int code = RW_OK;
    for (bool more = true; code == RW_OK && is_open(p) && !p->login;) {
        if (p->body && p->body_got == p->body_size) {
            struct rw_peer_request *c = call_of(p->calls.next);
            c->base.code = decode_answer(c, p->body, p->body_size);
            p->body = NULL;
            p->silences = 0;
            p->has_answered = true;
            if (!call_back(p, c))
                return;
        } else if (!p->body && p->staged >= HEAD_BYTES) {
            code = begin_answer(p);
        } else {
            code = more ? receive(p, &more) : RW_E_AGAIN;
        }
    }
    if (code && code != RW_E_AGAIN)
        drop_connection(p, code);
    else
        log_in_if_due(p);
}

/* ---- connecting ---- */

static struct rw_peer *peer_of(struct rw_connector *line)
{
    return RW_CONTAINER(line, struct rw_peer, line);
}

static void handshake_failed(void *arg, const struct rw_net_peer *other, const char *why)
{
    (void)other;
    complain(arg, RW_ERROR, "TLS with another node has failed", why);
}

static int begin_tls(struct rw_connector *line, struct rw_sock **sock)
{
    struct rw_peer *p = peer_of(line);
    if (!p->way->tls)
        return RW_OK;
    const struct rw_tls_hooks hooks = {.failed = handshake_failed,
                                       .unanswered = note_silence,
                                       .arg = p,
                                       .timeout_us = p->shard->broker->gates->timeout_us};
    return rw_tls_wrap(p->way->tls, sock, line->host, &hooks);
}

static void connecting_failed(struct rw_connector *line, int code)
{
    drop_connection(peer_of(line), code);
}

static void begin_connecting(struct rw_peer *p)
{
    if (p->way->problem) {
        complain(p, RW_ERROR, "this node's settings do not let it call controllers",
                 p->way->problem);
        drop_connection(p, RW_E_CLOSED);
        return;
    }
    p->progress_us = rw_shard_now_us(p->shard);
    if (p->line.host[0])
        rw_connector_open(&p->line);
    else
        drop_connection(p, RW_E_DNS);
}

static void socket_ready(struct rw_connector *line, unsigned events)
{
    struct rw_peer *p = peer_of(line);
    p->progress_us = rw_shard_now_us(p->shard);
    log_in_if_due(p);
    if (p->login) {
        rw_peer_login_ready(p->login, events);
        return;
    }
    if (events & RW_NET_WRITE && p->line.sock)
        send_requests(p);
    if (events & (RW_NET_READ | RW_NET_HANGUP))
        read_answers(p);
}

/* ---- for callers ---- */

static const struct rw_way_out *way_of(const struct rw_shard *s, enum rw_way way)
{
    static const struct rw_way_out open;
    return s->broker->gates ? &s->broker->gates->ways[way] : &open;
}

static struct rw_peer *new_peer(struct rw_shard *s, const struct rw_way_out *way,
                                const char *purpose)
{
    struct rw_peer *p = rw_zalloc(sizeof(*p));
    if (!p)
        return NULL;
    p->shard = s;
    p->way = way;
    p->login_due_us = p->way->logs_in ? 0 : INT64_MAX;
    snprintf(p->client_id, sizeof(p->client_id), "rollway-peer-%s", purpose);
    p->line = (struct rw_connector){
        .shard = s, .wrap = begin_tls, .ready = socket_ready, .failed = connecting_failed};
    p->watch.fire = watch_connection;
    p->report.fire = report_failed;
    rw_list_init(&p->calls);
    rw_list_init(&p->failed);
    rw_writer_init(&p->out);
    return p;
}

struct rw_peer *rw_peer_new(struct rw_shard *s, const char *purpose)
{
    return new_peer(s, way_of(s, RW_TO_BROKERS), purpose);
}

struct rw_peer *rw_peer_new_to_controller(struct rw_shard *s, const char *purpose)
{
    return new_peer(s, way_of(s, RW_TO_CONTROLLERS), purpose);
}

void rw_peer_act_as_client(struct rw_peer *p)
{
    snprintf(p->client_id, sizeof(p->client_id), RW_CALLS_CLIENT_ID);
}

void rw_peer_free(struct rw_peer *p)
{
    if (!p)
        return;
    rw_peer_free(p->relief);
    drop_connection(p, RW_E_CANCELED);
    rw_timer_stop(p->shard->loop, &p->report);
    p->freed = true;
    if (!p->calling_back)
        rw_free(p);
}

void rw_peer_aim(struct rw_peer *p, const char *host, uint16_t port)
{
    if (port == p->line.port && strcmp(host, p->line.host) == 0)
        return;
    if (p->relief)
        rw_peer_aim(p->relief, host, port);
    drop_connection(p, RW_E_CLOSED);
    snprintf(p->line.host, sizeof(p->line.host), "%s", host);
    p->line.port = port;
    p->silences = 0;
    p->has_answered = false;
}

static bool is_idle(const struct rw_peer *p)
{
    return count_awaited(p) == 0 && rw_list_empty(&p->failed) && (!p->relief || is_idle(p->relief));
}

/* The first of p and its reliefs that has no stand-ins. Without memory for one more, the last. */
static struct rw_peer *choose_connection(struct rw_peer *p)
{
    if (p->stand_ins > 0 && count_awaited(p) == 0)
        drop_connection(p, RW_E_TIMEOUT);
    if (p->stand_ins == 0) {
        if (p->relief && is_idle(p->relief)) {
            rw_peer_free(p->relief);
            p->relief = NULL;
        }
        return p;
    }
    if (!p->relief && (p->relief = new_peer(p->shard, p->way, ""))) {
        memcpy(p->relief->client_id, p->client_id, sizeof(p->client_id));
        rw_peer_aim(p->relief, p->line.host, p->line.port);
    }
    return p->relief ? choose_connection(p->relief) : p;
}

void rw_peer_call(struct rw_peer *p, struct rw_peer_request *c)
{
    p = choose_connection(p);
    if (is_open(p) && rw_connector_is_astray(&p->line))
        drop_connection(p, RW_E_CLOSED);
    const size_t queued = p->out.buf.n;
    c->peer = p;
    c->base.response = NULL;
    c->correlation_id = (int32_t)(p->calls_made++ & INT32_MAX);
    c->deadline = (struct rw_timer){.fire = deadline_passed};
    const int code = encode_request(p, c);
    if (code) {
        fail_call(p, c, code);
        return;
    }
    rw_list_push(&p->calls, &c->link);
    rw_timer_start_in(p->shard->loop, &c->deadline, c->base.timeout_us);
    if (rw_shard_now_us(p->shard) >= p->login_due_us) {
        p->first_held = p->first_held ? p->first_held : c;
        p->held_bytes += p->out.buf.n - queued;
    }
    if (!p->watch.armed)
        rw_timer_start_in(p->shard->loop, &p->watch, DEAD_AFTER_US);
    if (!is_open(p) && !p->line.is_connecting)
        begin_connecting(p);
    else if (p->first_held)
        log_in_if_due(p);
    else if (is_open(p) && queued == 0)
        send_requests(p);
}

void rw_peer_reset(struct rw_peer *p)
{
    for (; p; p = p->relief)
        drop_connection(p, RW_E_CLOSED);
}
