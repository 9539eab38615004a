/*
 * See login.h. SaslHandshake, then SaslAuthenticate until the mechanism is content, both in version
 * 1, which every node has. Each message is made by a job: it may hash a password or fetch a token.
 * How long all of it may take is the business of the call that waits behind it.
 */
#include "broker/peer/login.h"

#include "base/mem.h"
#include "tls/token.h"
#include "wire/api.h"
#include "wire/error.h"
#include "wire/frame.h"
#include "wire/messages.h"

enum { VERSION = 1, ANSWER_MAX = 65536, PIECE = 1024 };

const struct rw_err rw_peer_login_cut_off = {RW_E_CLOSED, "the connection was lost"};

struct rw_peer_login {
    struct rw_peer_login_args args;
    const struct rw_api *asked;
    struct rw_writer out;
    struct rw_buf in;
    int64_t asked_us, lifetime_ms;

    struct rw_job job;
    bool is_working, is_freed;
    struct rw_sasl_client client;
    struct rw_slice answer; /* in `in` */
    struct rw_buf message;
    struct rw_err err;
};

void rw_peer_login_free(struct rw_peer_login *l)
{
    if (!l)
        return;
    l->is_freed = true;
    if (l->is_working)
        return;
    rw_sasl_client_deinit(&l->client);
    rw_writer_deinit(&l->out);
    rw_buf_deinit(&l->in);
    rw_buf_deinit(&l->message);
    rw_free(l);
}

static void end_login(struct rw_peer_login *l)
{
    if (l->err.code == RW_E_AUTH)
        rw_token_note_rejection(l->args.who);
    l->args.done(l->args.arg, l->err.code ? &l->err : NULL,
                 rw_sasl_renewal_us(l->asked_us, l->lifetime_ms));
}

static int send_request(struct rw_peer_login *l, int16_t api_key, const void *request)
{
    const struct rw_request_header header = {api_key, VERSION, 0, rw_str(l->args.client_id)};
    l->asked = rw_api_find(api_key);
    l->asked_us = rw_shard_now_us(l->args.shard);
    rw_buf_clear(&l->in);
    rw_writer_clear(&l->out);
    rw_frame_begin(&l->out);
    rw_request_header_write(&l->out, l->asked, &header);
    l->asked->request_write(&l->out, VERSION, request);
    rw_sock_want(l->args.sock, RW_NET_READ | RW_NET_WRITE);
    return rw_frame_end(&l->out) ? rw_err_set(&l->err, RW_E_NOMEM, "out of memory") : RW_OK;
}

/* ---- the next message ---- */

static void make_message(struct rw_job *job)
{
    struct rw_peer_login *l = RW_CONTAINER(job, struct rw_peer_login, job);
    const struct rw_broker *b = l->args.shard->broker;
    if (l->args.who->mechanism == RW_SASL_OAUTHBEARER && l->client.step == 0 &&
        rw_token_fetch(b->env, b->dialer, l->args.who, RW_TOKEN_FOR_NODE, &l->client.token,
                       &l->err))
        return;
    l->err.code = rw_sasl_client_step(&l->client, l->answer, &l->message, &l->err);
}

static void message_made(struct rw_job *job)
{
    struct rw_peer_login *l = RW_CONTAINER(job, struct rw_peer_login, job);
    const struct rw_sasl_authenticate_request request = {
        .auth_bytes = {l->message.p, l->message.n}};
    rw_shard_release(l->args.shard);
    l->is_working = false;
    if (l->is_freed)
        rw_peer_login_free(l);
    else if (l->err.code || l->message.n == 0 ||
             send_request(l, RW_API_SASL_AUTHENTICATE, &request))
        end_login(l);
}

static void begin_message(struct rw_peer_login *l)
{
    struct rw_shard *s = l->args.shard;
    l->job = (struct rw_job){.work = make_message, .done = message_made};
    l->is_working = true;
    rw_sock_want(l->args.sock, 0);
    rw_shard_hold(s);
    rw_shard_submit(
        s, l->args.who->mechanism == RW_SASL_OAUTHBEARER ? RW_JOB_BACKGROUND : RW_JOB_COMPUTE,
        &l->job);
}

/* ---- answers ---- */

static int read_answer(struct rw_peer_login *l, size_t size)
{
    struct rw_sasl_handshake_response chosen = {0};
    struct rw_sasl_authenticate_response step = {0};
    struct rw_arena arena;
    struct rw_reader r;
    int32_t id;
    rw_arena_init(&arena, ANSWER_MAX);
    rw_reader_init(&r, l->in.p + RW_FRAME_PREFIX, size - RW_FRAME_PREFIX, &arena);
    int rc = rw_response_header_read(&r, l->asked, VERSION, &id);
    if (rc == RW_OK)
        rc = l->asked->key == RW_API_SASL_HANDSHAKE
                 ? rw_sasl_handshake_response_read(&r, VERSION, &chosen)
                 : rw_sasl_authenticate_response_read(&r, VERSION, &step);
    rw_arena_deinit(&arena);
    if (rc)
        return rw_err_set(&l->err, rc, "its answer makes no sense");
    if (chosen.error_code)
        return rw_err_set(&l->err, RW_E_AUTH, "it does not offer %s on that port",
                          rw_sasl_name(l->args.who->mechanism));
    if (step.error_code)
        return rw_err_set(&l->err, RW_E_AUTH, "it refuses this node's credentials (%s)",
                          rw_kerr_name(step.error_code));
    l->answer = step.auth_bytes;
    l->lifetime_ms = step.session_lifetime_ms;
    return RW_OK;
}

/* RW_E_AGAIN: the answer is not whole yet. */
static int exchange(struct rw_peer_login *l, size_t *ret_size)
{
    struct rw_buf *out = &l->out.buf;
    size_t n = 0;
    int rc =
        out->n ? rw_sock_send(l->args.sock, &(struct rw_iov){out->p, out->n}, 1, false, &n) : RW_OK;
    if (rc)
        return rc;
    rw_buf_consume(out, n);
    rw_sock_want(l->args.sock, out->n ? RW_NET_READ | RW_NET_WRITE : RW_NET_READ);
    if (!rw_buf_reserve(&l->in, PIECE))
        return RW_E_NOMEM;
    rc = rw_sock_recv(l->args.sock, l->in.p + l->in.n, PIECE, &n);
    if (rc || n == 0)
        return rc ? rc : RW_E_CLOSED;
    l->in.n += n;
    rc = rw_frame_check(l->in.p, l->in.n, ANSWER_MAX, ret_size);
    return rc == RW_E_SHORT ? RW_E_AGAIN : rc;
}

void rw_peer_login_ready(struct rw_peer_login *l, unsigned events)
{
    size_t size = 0;
    if (l->is_working) { /* `err` is the job's */
        if (events & RW_NET_HANGUP)
            l->args.done(l->args.arg, &rw_peer_login_cut_off, 0);
        return;
    }
    const int rc = exchange(l, &size);
    if (rc == RW_E_AGAIN)
        return;
    if (rc == RW_E_CLOSED || rc == RW_E_TIMEOUT) {
        l->args.done(l->args.arg, &rw_peer_login_cut_off, 0);
        return;
    }
    if (rc)
        rw_err_set(&l->err, rc, "the connection has failed (%s); is that listener's protocol ours?",
                   rw_code_text(rc));
    if (rc || read_answer(l, size))
        end_login(l);
    else
        begin_message(l);
}

struct rw_peer_login *rw_peer_login_begin(const struct rw_peer_login_args *args)
{
    const struct rw_sasl_handshake_request request = {
        .mechanism = rw_str(rw_sasl_name(args->who->mechanism))};
    struct rw_rand *rand = args->shard->env->rand;
    struct rw_peer_login *l = rw_zalloc(sizeof(*l));
    if (!l)
        return NULL;
    l->args = *args;
    l->client.login = args->who;
    rand->fill(rand, l->client.random, sizeof(l->client.random));
    rw_writer_init(&l->out);
    if (send_request(l, RW_API_SASL_HANDSHAKE, &request) == RW_OK)
        return l;
    rw_peer_login_free(l);
    return NULL;
}
