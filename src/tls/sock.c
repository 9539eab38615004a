/*
 * TLS around a socket of an event loop. OpenSSL reads and writes the descriptor itself, which is
 * what lets it hand the keys to the kernel; the socket underneath only watches it.
 *
 * Readiness stays level-triggered: where OpenSSL holds bytes that the descriptor no longer shows,
 * a message to the own loop reports them. A closed socket lives until that message has arrived.
 */
#include "base/mem.h"
#include "tls/private.h"

enum { RECORD = 16384, READ_AHEAD = 4 * RECORD, FILE_PIECE = 8 * RECORD };
/* Closing at once would reset the connection, and the peer might never read our alert. */
#define PARTING_US 1000000

enum phase { CONNECTING, SHAKING, OPEN, PARTING, FAILED, CLOSED };

struct tls_sock {
    struct rw_sock base;
    struct rw_sock *under;
    SSL *ssl;
    struct rw_tls_hooks hooks;
    enum phase phase;
    int code;       /* why it has FAILED */
    bool has_more;  /* recv would tell something although the descriptor may be quiet */
    bool is_posted; /* `post` is on its way */
    bool in_kernel; /* which encrypts what is sent */
    struct rw_buf user;

    struct rw_loop *loop;
    void (*ready)(void *arg, unsigned events);
    void *arg;
    unsigned wanted;
    struct rw_post post;
    struct rw_timer deadline;
};

static struct tls_sock *tls_of(struct rw_sock *s)
{
    return (struct tls_sock *)(void *)s;
}

/* ---- events ---- */

static void report_more(struct rw_loop *loop, struct rw_post *post)
{
    struct tls_sock *s = RW_CONTAINER(post, struct tls_sock, post);
    (void)loop;
    s->is_posted = false;
    if (s->phase == CLOSED)
        rw_free(s);
    else if (s->has_more && s->wanted & RW_NET_READ)
        s->ready(s->arg, RW_NET_READ);
}

static void watch(struct tls_sock *s)
{
    rw_sock_want(s->under, s->wanted);
    if (!s->has_more || !(s->wanted & RW_NET_READ) || s->is_posted)
        return;
    s->is_posted = true;
    rw_loop_post(s->loop, &s->post);
}

static void hang_up(struct tls_sock *s)
{
    s->phase = FAILED;
    rw_timer_stop(s->loop, &s->deadline);
    rw_sock_want(s->under, 0);
    s->ready(s->arg, RW_NET_READ | RW_NET_WRITE | RW_NET_HANGUP);
}

static void tell_failure(struct tls_sock *s, const char *why)
{
    if (s->hooks.unanswered && rw_ossl.BIO_number_read(rw_ossl.SSL_get_rbio(s->ssl)) == 0)
        s->hooks.unanswered(s->hooks.arg);
    else
        s->hooks.failed(s->hooks.arg, &s->base.peer, why);
}

static void give_up(struct tls_sock *s, const char *why)
{
    if (why)
        tell_failure(s, why);
    s->phase = PARTING;
    rw_sock_shutdown_write(s->under);
    rw_sock_want(s->under, RW_NET_READ);
    rw_timer_start_in(s->loop, &s->deadline, PARTING_US);
}

static void wait_for_parting(struct tls_sock *s)
{
    uint8_t ignored[4096];
    size_t n = 0;
    const int rc = rw_sock_recv(s->under, ignored, sizeof(ignored), &n);
    if (rc != RW_E_AGAIN && n == 0)
        hang_up(s);
}

static void deadline_passed(struct rw_timer *t)
{
    struct tls_sock *s = RW_CONTAINER(t, struct tls_sock, deadline);
    if (s->phase == SHAKING)
        tell_failure(s, "the handshake has not ended in time");
    if (s->phase == CONNECTING)
        s->code = RW_E_TIMEOUT;
    hang_up(s);
}

/* ---- the handshake ---- */

static int name_user(struct tls_sock *s, struct rw_err *ret_err)
{
    const X509 *certificate = rw_ossl.SSL_get0_peer_certificate(s->ssl);
    struct rw_buf subject = {0};
    if (!certificate || !s->hooks.name_user)
        return RW_OK;
    rw_tls_subject(certificate, &subject);
    const char *text = rw_buf_cstr(&subject);
    const bool is_named = !subject.failed && s->hooks.name_user(s->hooks.rules, text, &s->user);
    if (is_named)
        s->base.user = rw_buf_cstr(&s->user);
    else
        rw_err_set(ret_err, RW_E_AUTH, "ssl.principal.mapping.rules make no user of '%s'", text);
    rw_buf_deinit(&subject);
    return is_named && !s->user.failed ? RW_OK : RW_E_AUTH;
}

static void shake_hands(struct tls_sock *s)
{
    struct rw_err err = {.text = "out of memory"};
    const int result = rw_ossl.SSL_do_handshake(s->ssl);
    const int error = rw_ossl.SSL_get_error(s->ssl, result);
    if (error == SSL_ERROR_WANT_READ || error == SSL_ERROR_WANT_WRITE) {
        rw_sock_want(s->under, error == SSL_ERROR_WANT_READ ? RW_NET_READ : RW_NET_WRITE);
    } else if (result != 1) {
        /* Health checks connect and leave. */
        const bool has_spoken = !rw_ossl.SSL_is_server(s->ssl) ||
                                rw_ossl.BIO_number_read(rw_ossl.SSL_get_rbio(s->ssl)) > 0;
        rw_tls_explain(s->ssl, &err);
        give_up(s, has_spoken ? err.text : NULL);
    } else if (name_user(s, &err)) {
        give_up(s, err.text);
    } else {
        s->phase = OPEN;
        s->base.server_name = rw_ossl.SSL_get_servername(s->ssl, TLSEXT_NAMETYPE_host_name);
        rw_ossl.SSL_set_default_read_buffer_len(s->ssl, READ_AHEAD);
        s->in_kernel =
            rw_ossl.BIO_ctrl(rw_ossl.SSL_get_wbio(s->ssl), BIO_CTRL_GET_KTLS_SEND, 0, NULL) > 0;
        s->has_more = rw_ossl.SSL_has_pending(s->ssl);
        rw_timer_stop(s->loop, &s->deadline);
        watch(s);
    }
}

static void under_ready(void *arg, unsigned events)
{
    struct tls_sock *s = arg;
    if (s->phase == OPEN) {
        s->ready(s->arg, events);
        return;
    }
    const int refusal = s->phase == CONNECTING ? rw_sock_connect_result(s->under) : RW_OK;
    if (refusal) {
        s->code = refusal;
        hang_up(s);
    } else if (s->phase == CONNECTING || s->phase == SHAKING) {
        s->phase = SHAKING;
        shake_hands(s);
    } else {
        wait_for_parting(s);
    }
}

/* ---- a socket like any other ---- */

static int tls_attach(struct rw_sock *sock, struct rw_loop *loop,
                      void (*ready)(void *arg, unsigned events), void *arg)
{
    struct tls_sock *s = tls_of(sock);
    const int rc = rw_sock_attach(s->under, loop, under_ready, s);
    if (rc)
        return rc;
    s->loop = loop;
    s->ready = ready;
    s->arg = arg;
    if (s->phase == OPEN)
        return RW_OK;
    rw_sock_want(s->under, s->phase == CONNECTING ? RW_NET_WRITE : RW_NET_READ);
    rw_timer_start_in(loop, &s->deadline, s->hooks.timeout_us);
    return RW_OK;
}

/* A server calls no hook once it is open, so it does not matter whose thread they belong to. */
static int tls_detach(struct rw_sock **sock)
{
    struct tls_sock *s = tls_of(*sock);
    const int rc = s->phase != OPEN || s->is_posted ? RW_E_AGAIN : rw_sock_detach(&s->under);
    if (rc == RW_OK)
        s->wanted = 0;
    return rc;
}

static int tls_connect_result(struct rw_sock *sock)
{
    return tls_of(sock)->phase == OPEN ? RW_OK : tls_of(sock)->code;
}

static int64_t tls_silence_us(struct rw_sock *sock)
{
    return rw_sock_silence_us(tls_of(sock)->under);
}

static void tls_want(struct rw_sock *sock, unsigned events)
{
    struct tls_sock *s = tls_of(sock);
    s->wanted = events;
    if (s->phase == OPEN)
        watch(s);
}

static int not_open(const struct tls_sock *s)
{
    return s->phase == FAILED ? RW_E_CLOSED : RW_E_AGAIN;
}

/* After a read or a write that moved nothing. RW_OK: the peer has finished sending. */
static int obstacle(struct tls_sock *s)
{
    struct rw_err err;
    const int error = rw_ossl.SSL_get_error(s->ssl, 0);
    if (error == SSL_ERROR_WANT_READ || error == SSL_ERROR_WANT_WRITE)
        return RW_E_AGAIN;
    if (error == SSL_ERROR_ZERO_RETURN)
        return RW_OK;
    /* In TLS 1.3 a client learns only now that its certificate was refused. */
    rw_tls_explain(s->ssl, &err);
    if (err.code == RW_E_AUTH && !rw_ossl.SSL_is_server(s->ssl))
        s->hooks.failed(s->hooks.arg, &s->base.peer, err.text);
    rw_ossl.SSL_set_quiet_shutdown(s->ssl, 1);
    return RW_E_CLOSED;
}

static int tls_recv(struct rw_sock *sock, void *p, size_t n, size_t *ret_n)
{
    struct tls_sock *s = tls_of(sock);
    size_t got = 0, one = RECORD;
    int rc = RW_OK;
    if (s->phase != OPEN)
        return not_open(s);
    /* After a short record with nothing behind it, another system call would be in vain. */
    for (s->has_more = false; got < n && (s->has_more || one == RECORD); got += one) {
        if (!rw_ossl.SSL_read_ex(s->ssl, (uint8_t *)p + got, n - got, &one)) {
            rc = obstacle(s);
            s->has_more = got > 0 && rc != RW_E_AGAIN; /* the end is told by the next call */
            break;
        }
        s->has_more = rw_ossl.SSL_has_pending(s->ssl);
    }
    watch(s);
    if (got == 0 && rc)
        return rc;
    *ret_n = got;
    return RW_OK;
}

static int tls_send(struct rw_sock *sock, const struct rw_iov *iov, size_t n_iov, bool more,
                    size_t *ret_n)
{
    struct tls_sock *s = tls_of(sock);
    size_t sent = 0;
    (void)more;
    if (s->phase != OPEN)
        return not_open(s);
    for (size_t i = 0; i < n_iov; i++) {
        for (size_t at = 0, one; at < iov[i].n; at += one, sent += one) {
            if (rw_ossl.SSL_write_ex(s->ssl, (const uint8_t *)iov[i].p + at, iov[i].n - at, &one))
                continue;
            const int rc = obstacle(s) == RW_E_AGAIN ? RW_E_AGAIN : RW_E_CLOSED;
            if (sent == 0 || rc == RW_E_CLOSED)
                return rc;
            *ret_n = sent;
            return RW_OK;
        }
    }
    *ret_n = sent;
    return RW_OK;
}

static int tls_send_file(struct rw_sock *sock, struct rw_file *f, uint64_t at, size_t n,
                         size_t *ret_n)
{
    uint8_t piece[FILE_PIECE];
    size_t got;
    if (tls_of(sock)->in_kernel)
        return rw_sock_send_file(tls_of(sock)->under, f, at, n, ret_n);
    const int rc = rw_file_read_at(f, at, piece, n < sizeof(piece) ? n : sizeof(piece), &got);
    if (rc || got == 0)
        return rc ? rc : RW_E_SHORT;
    return tls_send(sock, &(struct rw_iov){piece, got}, 1, got < n, ret_n);
}

static int tls_local(struct rw_sock *sock, struct rw_net_peer *ret_local)
{
    return rw_sock_local(tls_of(sock)->under, ret_local);
}

/* Where the socket is full the peer does without: every protocol here knows its lengths. */
static void say_goodbye(struct tls_sock *s)
{
    if (s->phase == OPEN && !(rw_ossl.SSL_get_shutdown(s->ssl) & SSL_SENT_SHUTDOWN))
        rw_ossl.SSL_shutdown(s->ssl);
    rw_ossl.ERR_clear_error();
}

static void tls_shutdown_write(struct rw_sock *sock)
{
    say_goodbye(tls_of(sock));
    rw_sock_shutdown_write(tls_of(sock)->under);
}

static void tls_close(struct rw_sock *sock)
{
    struct tls_sock *s = tls_of(sock);
    say_goodbye(s);
    rw_timer_stop(s->loop, &s->deadline);
    rw_ossl.SSL_free(s->ssl);
    rw_sock_close(s->under);
    rw_buf_deinit(&s->user);
    s->phase = CLOSED;
    if (!s->is_posted)
        rw_free(s);
}

static const struct rw_net_ops ops = {.connect_result = tls_connect_result,
                                      .silence_us = tls_silence_us,
                                      .attach = tls_attach,
                                      .detach = tls_detach,
                                      .want = tls_want,
                                      .recv = tls_recv,
                                      .send = tls_send,
                                      .send_file = tls_send_file,
                                      .local = tls_local,
                                      .shutdown_write = tls_shutdown_write,
                                      .close = tls_close};

int rw_tls_wrap(struct rw_tls *t, struct rw_sock **sock, const char *host,
                const struct rw_tls_hooks *hooks)
{
    struct rw_sock *under = *sock;
    struct tls_sock *s = rw_alloc(sizeof(*s));
    SSL *ssl = s && under->ops->fd ? rw_tls_session(t, host) : NULL;
    if (!ssl || !rw_ossl.SSL_set_fd(ssl, under->ops->fd(under))) {
        rw_ossl.SSL_free(ssl);
        rw_ossl.ERR_clear_error();
        rw_free(s);
        return RW_E_NOMEM;
    }
    *s = (struct tls_sock){.base = {.ops = &ops, .peer = under->peer},
                           .under = under,
                           .ssl = ssl,
                           .hooks = *hooks,
                           .phase = host ? CONNECTING : SHAKING,
                           .code = RW_E_CLOSED,
                           .post.run = report_more,
                           .deadline.fire = deadline_passed};
    *sock = &s->base;
    return RW_OK;
}
