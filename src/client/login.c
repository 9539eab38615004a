/*
 * SaslHandshake, then SaslAuthenticate until the mechanism is content: on a new connection, and
 * before the first request that finds the session near its end (KIP-368).
 */
#include "client/login.h"

#include "client/security.h"
#include "tls/token.h"
#include "wire/error.h"

enum { ANSWERS_MEMORY = 1 << 20 };

struct dialogue {
    struct rw_client_conn *conn;
    struct rw_sasl_client client;
    struct rw_arena arena;
    struct rw_buf message;
    int64_t deadline_us;
    struct rw_client_err *err;
};

static int call_in_time(struct dialogue *d, int16_t api_key, const void *request,
                        void **ret_response)
{
    /* Kafka 2.1 has only the first SaslAuthenticate, whose sessions never end. */
    const int16_t version = rw_conn_version(d->conn, api_key, 1) == 0 ? 0 : 1;
    return rw_conn_call_behind(d->conn, api_key, version, request, &d->arena,
                               d->deadline_us - rw_mono_us(d->conn->env->clock), ret_response,
                               d->err);
}

static int choose_mechanism(struct dialogue *d)
{
    const char *name = rw_sasl_name(d->client.login->mechanism);
    const struct rw_sasl_handshake_request request = {.mechanism = rw_str(name)};
    void *response;
    const int rc = call_in_time(d, RW_API_SASL_HANDSHAKE, &request, &response);
    if (rc)
        return rc;
    const struct rw_sasl_handshake_response *m = response;
    if (m->error_code == 0)
        return RW_OK;
    rw_client_fail(d->err, RW_E_AUTH, "%s does not accept the SASL mechanism %s", d->conn->address,
                   name);
    for (int32_t i = 0; i < m->n_mechanisms; i++)
        rw_buf_printf(&d->message, "%s%.*s", i ? " or " : "", m->mechanisms[i].n,
                      m->mechanisms[i].p);
    if (m->n_mechanisms > 0)
        rw_client_hint(d->err, "set sasl.mechanism to %s", rw_buf_cstr(&d->message));
    else
        rw_client_hint(d->err, "that listener has no SASL: set security.protocol without it");
    return RW_E_AUTH;
}

static int exchange_messages(struct dialogue *d)
{
    struct rw_client_conn *c = d->conn;
    struct rw_slice answer = {0};
    struct rw_err why;
    for (;;) {
        int rc = rw_sasl_client_step(&d->client, answer, &d->message, &why);
        if (rc)
            return rw_client_fail(d->err, rc, "authentication at %s: %s", c->address, why.text);
        if (d->message.n == 0)
            return RW_OK;
        const struct rw_sasl_authenticate_request request = {{d->message.p, d->message.n}};
        const int64_t asked_us = rw_mono_us(c->env->clock);
        void *response;
        rc = call_in_time(d, RW_API_SASL_AUTHENTICATE, &request, &response);
        if (rc)
            return rc;
        const struct rw_sasl_authenticate_response *m = response;
        if (m->error_code)
            return rw_client_fail_kafka(d->err, m->error_code, m->error_message.p,
                                        m->error_message.n, c->address);
        answer = m->auth_bytes;
        c->login_due_us = rw_sasl_renewal_us(asked_us, m->session_lifetime_ms);
    }
}

int rw_conn_log_in(struct rw_client_conn *c, int64_t timeout_us, struct rw_client_err *err)
{
    struct rw_dialer *dialer = c->stream->dialer;
    const struct rw_sasl_login *login = &dialer->security->login;
    struct dialogue d = {.conn = c, .client.login = login, .err = err};
    struct rw_err why;
    int rc = RW_OK;
    rw_arena_init(&d.arena, ANSWERS_MEMORY);
    c->env->rand->fill(c->env->rand, d.client.random, sizeof(d.client.random));
    if (login->mechanism == RW_SASL_OAUTHBEARER &&
        (rc = rw_token_fetch(c->env, dialer, login, RW_TOKEN_FOR_CLIENT, &d.client.token, &why))) {
        rw_client_fail(err, rc, "%s", why.text);
        rw_client_hint(err, "check the identity provider, and the token settings of this client");
    }
    d.deadline_us =
        rw_mono_us(c->env->clock) + timeout_us; /* the provider's time is not the broker's */
    if (rc == RW_OK)
        rc = choose_mechanism(&d);
    if (rc == RW_OK && (rc = exchange_messages(&d)) == RW_E_AUTH)
        rw_token_note_rejection(login);
    rw_sasl_client_deinit(&d.client);
    rw_buf_deinit(&d.message);
    rw_arena_deinit(&d.arena);
    return rc;
}
