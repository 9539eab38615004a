/* Closing the connection is what stops the broker's work after Ctrl-C. */
#include "cli/search/request.h"

#include <llhttp/llhttp.h>
#include "base/base64.h"
#include "base/units.h"
#include "cli/command.h"
#include "os/dial.h"
#include "os/os.h"
#include "line/text.h"
#include "tls/token.h"

enum { READ_BYTES = 65536, BODY_MAX = 1 << 30 };

#define SILENCE_US (3600 * INT64_C(1000000))

bool rw_search_request_address(struct rw_search_request *r, const char *text)
{
    if (strncmp(text, "http://", 7) == 0 || strncmp(text, "https://", 8) == 0) {
        r->is_secure = text[4] == 's';
        text = strchr(text, '/') + 2;
    }
    const bool bracket = *text == '[';
    const size_t n = strcspn(text += bracket, bracket ? "]" : ":/, ");
    if (n == 0 || n >= sizeof(r->host) || (bracket && !text[n]))
        return false;
    snprintf(r->host, sizeof(r->host), "%.*s", (int)n, text);
    text += n + bracket;
    const char *end = text + strcspn(text, "/,");
    int64_t port = r->port;
    if (text < end && (*text != ':' || !rw_units_parse_int(rw_text_between(text + 1, end), &port)))
        return false;
    r->port = (uint16_t)port;
    return port > 0 && port <= UINT16_MAX && (*end != '/' || !end[1]);
}

void rw_search_request_add(struct rw_search_request *r, const char *name, const char *value)
{
    if (!value)
        return;
    rw_buf_printf(&r->form, "%s%s=", r->form.n ? "&" : "", name);
    for (; *value; value++)
        rw_buf_printf(&r->form, rw_text_is_word(*value) ? "%c" : "%%%02X", (uint8_t)*value);
}

static int64_t time_left(const struct rw_search_request *r, int64_t at_most_us)
{
    const int64_t left = r->deadline_us - rw_mono_us(rw_os_env()->clock);
    return left < 0 ? 0 : left < at_most_us ? left : at_most_us;
}

/* A login that is meant for TLS is never sent without. */
static int write_login(const struct rw_search_request *r, struct rw_dialer *dialer,
                       struct rw_buf *out, struct rw_err *ret_err)
{
    const struct rw_client_security *s = r->security;
    struct rw_buf pair = {0};
    int rc = RW_OK;
    if (!s || !s->logs_in || (s->tls && !r->is_secure))
        return RW_OK;
    if (s->login.mechanism == RW_SASL_OAUTHBEARER) {
        rw_buf_add_str(out, "Authorization: Bearer ");
        rc = rw_token_fetch(rw_os_env(), dialer, &s->login, out, ret_err);
    } else {
        rw_buf_printf(&pair, "%s:%s", s->login.user, s->login.password);
        rw_buf_add_str(out, "Authorization: Basic ");
        rw_base64_encode(RW_BASE64_STANDARD, rw_slice(pair.p, pair.n), out);
    }
    rw_buf_add_str(out, "\r\n");
    out->failed |= pair.failed;
    rw_buf_deinit(&pair);
    return rc;
}

static int write_request(const struct rw_search_request *r, struct rw_stream *stream,
                         struct rw_err *ret_err)
{
    struct rw_buf out = {0};
    rw_buf_add_str(&out, "POST /api/v1/search HTTP/1.1\r\nConnection: close\r\n"
                         "Content-Type: application/x-www-form-urlencoded\r\n");
    rw_buf_printf(&out, strchr(r->host, ':') ? "Host: [%s]:%u\r\n" : "Host: %s:%u\r\n", r->host,
                  r->port);
    if (r->token && *r->token)
        rw_buf_printf(&out, "Authorization: Bearer %.*s\r\n", (int)strcspn(r->token, "\r\n"),
                      r->token);
    else if (write_login(r, stream->dialer, &out, ret_err)) {
        rw_buf_deinit(&out);
        return ret_err->code;
    }
    rw_buf_printf(&out, "Content-Length: %zu\r\n\r\n", r->form.n);
    rw_buf_add(&out, r->form.p, r->form.n);
    int rc = out.failed || r->form.failed
                 ? RW_E_NOMEM
                 : rw_stream_send(stream, out.p, out.n, time_left(r, SILENCE_US));
    rw_buf_deinit(&out);
    return rc;
}

static int add_to_body(llhttp_t *parser, const char *p, size_t n)
{
    rw_buf_add(parser->data, p, n);
    return 0;
}

static int pause_at_end(llhttp_t *parser)
{
    (void)parser;
    return HPE_PAUSED;
}

static int read_answer(struct rw_search_request *r, struct rw_stream *stream, struct rw_err *err)
{
    const llhttp_settings_t settings = {.on_body = add_to_body,
                                        .on_message_complete = pause_at_end};
    char bytes[READ_BYTES];
    llhttp_t parser;
    llhttp_errno_t state = HPE_OK;
    llhttp_init(&parser, HTTP_RESPONSE, &settings);
    parser.data = &r->body;
    while (state == HPE_OK) {
        const int64_t wait_us = time_left(r, SILENCE_US);
        size_t n = 0;
        if (rw_cli_interrupted())
            return RW_E_CANCELED;
        int rc = wait_us ? rw_stream_recv(stream, bytes, sizeof(bytes), wait_us, &n) : RW_E_TIMEOUT;
        if (rc)
            return rc;
        state = llhttp_execute(&parser, bytes, n);
        r->status = parser.status_code;
        if (r->body.failed || r->body.n > BODY_MAX)
            return RW_E_NOMEM;
        if (r->status == 200 && r->body.n && (rc = r->consume(r, err)) != RW_OK)
            return rc;
    }
    return state == HPE_PAUSED ? RW_OK : RW_E_CORRUPT;
}

static bool is_interrupted(void *arg)
{
    (void)arg;
    return rw_cli_interrupted();
}

static const char *no_setting(const struct rw_settings *s, const char *key)
{
    (void)s;
    (void)key;
    return NULL;
}

/* Where the client's settings have no TLS, https trusts the system's authorities. */
static int dial_server(const struct rw_search_request *r, struct rw_dialer *dialer,
                       struct rw_stream **ret_stream, struct rw_err *ret_err)
{
    static const struct rw_settings none = {no_setting};
    const struct rw_env *env = rw_os_env();
    struct rw_tls *given = r->is_secure && r->security ? r->security->tls : NULL, *own = NULL;
    int rc = r->is_secure && !given ? rw_tls_new(r->security ? &r->security->settings : &none,
                                                 RW_TLS_CLIENT, env->vfs, &own, ret_err)
                                    : RW_OK;
    if (rc == RW_OK)
        rc = rw_tls_dial(given ? given : own, dialer, env->clock, r->host, r->port,
                         time_left(r, r->connect_timeout_us), ret_stream, ret_err);
    rw_tls_free(own);
    return rc;
}

int rw_search_request_send(struct rw_search_request *r, struct rw_err *ret_err)
{
    struct rw_dialer dialer;
    struct rw_stream *stream = NULL;
    rw_os_dialer_init(&dialer);
    dialer.canceled = is_interrupted;
    rw_buf_clear(&r->body);
    r->status = ret_err->code = 0;
    int rc = dial_server(r, &dialer, &stream, ret_err);
    if (!rc)
        rc = write_request(r, stream, ret_err);
    if (!rc)
        rc = read_answer(r, stream, ret_err);
    rw_stream_close(stream);
    if (rc && !ret_err->code)
        rw_err_set(ret_err, rc, "%s from %s:%u: %s",
                   r->status ? "incomplete answer" : "no HTTP answer", r->host, r->port,
                   rw_code_text(rc));
    return rc;
}
