/* Closing the connection is what stops the broker's work after Ctrl-C. */
#include "cli/search/request.h"

#include <stdlib.h>
#include "config/config.h"
#include "cli/connect.h"
#include "cli/search/http_address.h"
#include "log/format/checkpoint.h"
#include "os/dial.h"
#include "os/os.h"
#include "tls/token.h"

enum { BODY_MAX = 1 << 30 };

int rw_search_request_aim(struct rw_search_request *r, struct rw_cli *cli)
{
    if (rw_cli_security(cli, &r->security))
        return RW_EXIT_USAGE;
    r->call.is_secure = r->security && r->security->tls;
    const char *brokers = rw_cli_brokers(cli, r->security, NULL);
    const char *url =
        rw_cli_string(cli, "url", rw_cli_has(cli, "brokers") ? NULL : getenv("ROLLWAY_URL"));
    const char *address = url && *url ? url : brokers && *brokers ? brokers : "127.0.0.1";
    const int64_t timeout_ms = rw_cli_int(cli, "timeout", 0);
    r->call.port = RW_DEFAULT_HTTP_PORT;
    const char *rest = rw_web_take_address(&r->call, address);
    if (!rest || (*rest && *rest != ',' && strcmp(rest, "/") != 0))
        return rw_cli_usage(cli, "\"%s\" is not HOST:PORT or http://HOST:PORT", address);
    if (address != url)
        r->call.port = RW_DEFAULT_HTTP_PORT;
    if (address != url && !strchr(address, '/') && (!brokers || *brokers))
        r->asks_broker = cli;
    r->token = getenv("ROLLWAY_HTTP_TOKEN");
    r->call.is_direct = true; /* as are the commands' other connections to brokers */
    r->call.connect_timeout_us = rw_cli_int(cli, "connect-timeout", 5000) * 1000;
    r->call.deadline_us =
        timeout_ms > 0 ? rw_mono_us(rw_os_env()->clock) + timeout_ms * 1000 : INT64_MAX;
    return RW_EXIT_OK;
}

static void add_token(struct rw_buf *headers, const char *token)
{
    rw_buf_printf(headers, "Authorization: Bearer %.*s\r\n", (int)strcspn(token, "\r\n"), token);
}

/* It is of the broker on this machine, so no other gets to see it. A broker without a token leaves
 * no file, and a user who may not read the file hears from the broker what is missing. */
static int add_local_token(struct rw_web_call *call, struct rw_err *ret_err)
{
    const char *path = getenv("ROLLWAY_LOCAL_TOKEN_FILE");
    if (!path || !*path || !rw_host_is_loopback(call->host))
        return RW_OK;
    struct rw_buf token = {0};
    const int rc = rw_file_load(rw_os_env(), path, &token);
    if (rc == RW_OK && token.n > 0)
        add_token(&call->headers, rw_buf_cstr(&token));
    rw_buf_deinit(&token);
    if (rc == RW_OK || rc == RW_E_NOT_FOUND || rc == RW_E_PERM)
        return RW_OK;
    return rw_err_set(ret_err, rc, "cannot read the token in %s: %s", path, rw_code_text(rc));
}

/* A login that is meant for TLS is never sent without. */
static int add_login(struct rw_search_request *r, struct rw_dialer *dialer, struct rw_err *ret_err)
{
    const struct rw_client_security *s = r->security;
    struct rw_buf *out = &r->call.headers;
    if (r->token && *r->token) {
        add_token(out, r->token);
        return RW_OK;
    }
    if (!s || !s->logs_in)
        return add_local_token(&r->call, ret_err);
    if (s->tls && !r->call.is_secure)
        return RW_OK;
    if (s->login.mechanism != RW_SASL_OAUTHBEARER) {
        rw_web_add_password(out, s->login.user, s->login.password);
        return RW_OK;
    }
    rw_buf_add_str(out, "Authorization: Bearer ");
    const int rc =
        rw_token_fetch(rw_os_env(), dialer, &s->login, RW_TOKEN_FOR_CLIENT, out, ret_err);
    rw_buf_add_str(out, "\r\n");
    return rc;
}

int rw_search_request_send(struct rw_search_request *r, struct rw_err *ret_err)
{
    const struct rw_client_security *s = r->security;
    struct rw_web_call *c = &r->call;
    struct rw_dialer dialer;
    rw_os_dialer_init(&dialer);
    dialer.canceled = rw_cli_should_stop;
    rw_buf_clear(&c->headers);
    rw_buf_deinit(&c->answer.body);
    c->answer = (struct rw_web_answer){0};
    c->path = r->path ? r->path : "/api/v1/search";
    if (r->tenant)
        rw_buf_printf(&c->headers, "X-Scope-OrgID: %s\r\n", r->tenant);
    c->body_max = BODY_MAX;
    ret_err->code = RW_OK;
    int rc = r->asks_broker ? rw_cli_find_http(r->asks_broker, c, ret_err) : RW_OK;
    if (rc)
        return rc;
    r->asks_broker = NULL;
    if ((rc = add_login(r, &dialer, ret_err)))
        return rc;
    struct rw_err why;
    rc =
        rw_web_send(c, rw_os_env()->vfs, &dialer, s ? s->tls : NULL, s ? &s->settings : NULL, &why);
    if (!rc && c->answer.status == 200 && !c->answer.is_delimited)
        rc = rw_err_set(&why, RW_E_CLOSED, "%s", rw_code_text(RW_E_CLOSED));
    if (rc == RW_E_BROKER)
        return rw_err_set(ret_err, rc, "%s", why.text);
    return rc ? rw_err_set(ret_err, rc, "%s from %s:%u: %s",
                           c->answer.status ? "incomplete response" : "no HTTP response", c->host,
                           c->port, why.text)
              : RW_OK;
}
