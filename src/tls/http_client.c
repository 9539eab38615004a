/* See http_client.h. The logger gets its tokens this way, and shall not need llhttp for that. */
#include "tls/http_client.h"

#include <stdio.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>
#include "base/base64.h"
#include "base/order.h"
#include "base/text.h"

enum { PIECE = 65536, LINE_MAX_BYTES = 1 << 20 };

#define SILENCE_US (3600 * INT64_C(1000000))

/* ---- answers (RFC 9112, 6.3 and 7.1) ---- */

/* The number at the start of a line, which a CR ends at the latest. -1: none. */
static int64_t number_in(const char *p, int base)
{
    p += strspn(p, " \t");
    const int first = rw_text_hex_digit(*p);
    return first >= 0 && first < base ? strtoll(p, NULL, base) : -1;
}

static bool is_header(struct rw_str line, const char *name)
{
    return (size_t)line.n >= strlen(name) && strncasecmp(line.p, name, strlen(name)) == 0;
}

static bool take_header(struct rw_web_answer *a, struct rw_str line)
{
    a->is_chunked |= is_header(line, "Transfer-Encoding:");
    a->has_advice |= is_header(line, "Rollway-Advice:");
    const int name_n = (int)strlen("Rollway-Warning: ");
    if (is_header(line, "Rollway-Warning: "))
        (void)snprintf(a->warning, sizeof(a->warning), "%.*s", line.n - name_n, line.p + name_n);
    if (is_header(line, "Content-Length:"))
        return (a->left = number_in(line.p + strlen("Content-Length:"), 10)) >= 0;
    if (line.n > 0)
        return true;
    if (a->status < 200)
        a->part = RW_WEB_STATUS;
    else if (a->is_chunked)
        a->part = RW_WEB_CHUNK_SIZE;
    else if (a->left == 0 || a->status == 204 || a->status == 304)
        a->part = RW_WEB_WHOLE;
    else
        a->part = a->left < 0 ? RW_WEB_UNTIL_CLOSED : RW_WEB_BODY;
    return true;
}

/* Without its CRLF, which follows. False: it does not belong here. */
static bool take_line(struct rw_web_answer *a, struct rw_str line)
{
    if (a->part == RW_WEB_HEADERS)
        return take_header(a, line);
    if (a->part == RW_WEB_CHUNK_END) {
        a->part = RW_WEB_CHUNK_SIZE;
        return line.n == 0;
    }
    if (a->part == RW_WEB_CHUNK_SIZE) {
        a->left = number_in(line.p, 16);
        a->part = a->left ? RW_WEB_BODY : RW_WEB_WHOLE;
        return a->left >= 0;
    }
    const int64_t status = line.n >= 12 ? number_in(line.p + strlen("HTTP/1.1 "), 10) : -1;
    if (status < 100 || status > 999)
        return false;
    *a = (struct rw_web_answer){RW_WEB_HEADERS, (int)status, .left = -1, .body = a->body};
    return true;
}

/* How many bytes it has taken; 0: it needs more. RW_E_CORRUPT. */
static int64_t take_part(struct rw_web_answer *a, const char *p, int64_t n)
{
    if (a->part == RW_WEB_BODY || a->part == RW_WEB_UNTIL_CLOSED) {
        n = a->part == RW_WEB_BODY ? rw_min(n, a->left) : n;
        rw_buf_add(&a->body, p, (size_t)n);
        if (a->part == RW_WEB_BODY && (a->left -= n) == 0)
            a->part = a->is_chunked ? RW_WEB_CHUNK_END : RW_WEB_WHOLE;
        return n;
    }
    if (a->part == RW_WEB_STATUS && memcmp(p, "HTTP/1.", (size_t)rw_min(n, 7)) != 0)
        return RW_E_CORRUPT;
    const char *end = memmem(p, (size_t)n, "\r\n", 2);
    if (!end)
        return n > LINE_MAX_BYTES ? RW_E_CORRUPT : 0;
    return take_line(a, (struct rw_str){p, (int32_t)(end - p)}) ? end - p + 2 : RW_E_CORRUPT;
}

int rw_web_read(struct rw_web_answer *a, struct rw_buf *raw)
{
    size_t at = 0;
    for (int64_t n = 1; n > 0 && at < raw->n && a->part != RW_WEB_WHOLE; at += (size_t)n) {
        n = take_part(a, (const char *)raw->p + at, (int64_t)(raw->n - at));
        if (n < 0)
            return (int)n;
    }
    rw_buf_consume(raw, at);
    return a->body.failed ? RW_E_NOMEM : a->part == RW_WEB_WHOLE ? RW_OK : RW_E_SHORT;
}

/* ---- requests ---- */

const char *rw_web_take_address(struct rw_web_call *c, const char *text)
{
    const bool is_url = strncmp(text, "http://", 7) == 0 || strncmp(text, "https://", 8) == 0;
    if (is_url) {
        c->is_secure = text[4] == 's';
        text = strchr(text, '/') + 2;
    }
    const bool bracket = *text == '[';
    const size_t n = strcspn(text += bracket, bracket ? "]" : ":/?, ");
    if (n == 0 || n >= sizeof(c->host) || (bracket && !text[n]))
        return NULL;
    snprintf(c->host, sizeof(c->host), "%.*s", (int)n, text);
    text += n + bracket;
    if (*text != ':')
        return text;
    const size_t digits = strspn(++text, "0123456789");
    const int64_t port = digits || !is_url ? number_in(text, 10) : c->port;
    c->port = (uint16_t)port;
    return port > 0 && port <= UINT16_MAX ? text + digits : NULL;
}

void rw_web_add_field(struct rw_buf *form, const char *name, const char *value)
{
    if (value)
        rw_buf_printf(form, "%s%s=", form->n ? "&" : "", name);
    for (const char *p = value; p && *p; p++)
        rw_buf_printf(form,
                      rw_text_is_letter(*p) || rw_text_is_digit(*p) || *p == '_' ? "%c" : "%%%02X",
                      (uint8_t)*p);
}

void rw_web_add_password(struct rw_buf *headers, const char *user, const char *password)
{
    struct rw_buf pair = {0};
    rw_buf_printf(&pair, "%s:%s", user, password);
    rw_buf_add_str(headers, "Authorization: Basic ");
    rw_base64_encode(RW_BASE64_STANDARD, rw_slice(pair.p, pair.n), headers);
    rw_buf_add_str(headers, "\r\n");
    headers->failed |= pair.failed;
    rw_buf_deinit(&pair);
}

static const char *no_setting(const struct rw_settings *s, const char *key)
{
    (void)s;
    (void)key;
    return NULL;
}

int rw_web_dial(const struct rw_web_call *c, const struct rw_env *env, struct rw_dialer *dialer,
                struct rw_tls *tls, const struct rw_settings *settings, int64_t timeout_us,
                struct rw_stream **ret_stream, struct rw_err *ret_err)
{
    static const struct rw_settings none = {no_setting};
    const int64_t left_us = rw_max(0, c->deadline_us - rw_mono_us(env->clock));
    struct rw_tls *own = NULL;
    int rc = c->is_secure && !tls
                 ? rw_tls_new(settings ? settings : &none, RW_TLS_CLIENT, env->vfs, &own, ret_err)
                 : RW_OK;
    if (rc == RW_OK)
        rc = rw_tls_dial(c->is_secure && tls ? tls : own, dialer, env->clock, c->host, c->port,
                         rw_min(timeout_us, left_us), ret_stream, ret_err);
    rw_tls_free(own);
    return rc;
}

static void write_request(const struct rw_web_call *c, struct rw_buf *out)
{
    rw_buf_printf(out, "%s %s%s HTTP/1.1\r\n",
                  c->method   ? c->method
                  : c->form.n ? "POST"
                              : "GET",
                  *c->path == '/' ? "" : "/", c->path);
    rw_buf_printf(out, strchr(c->host, ':') ? "Host: [%s]" : "Host: %s", c->host);
    if (c->port != (c->is_secure ? 443 : 80))
        rw_buf_printf(out, ":%u", c->port);
    rw_buf_add_str(out, "\r\nUser-Agent: rollway\r\nConnection: close\r\n");
    rw_buf_add(out, c->headers.p, c->headers.n);
    if (c->form.n)
        rw_buf_printf(out, "Content-Type: %s\r\nContent-Length: %zu\r\n",
                      c->content_type ? c->content_type : "application/x-www-form-urlencoded",
                      c->form.n);
    rw_buf_add_str(out, "\r\n");
    rw_buf_add(out, c->form.p, c->form.n);
    out->failed |= c->headers.failed || c->form.failed;
}

static int64_t patience_us(const struct rw_web_call *c, struct rw_clock *clock)
{
    return rw_max(0, rw_min(SILENCE_US, c->deadline_us - rw_mono_us(clock)));
}

/* The dialer itself asks whether it is canceled only when it has to wait. */
static int receive_more(struct rw_stream *stream, int64_t wait_us, struct rw_buf *raw)
{
    const struct rw_dialer *d = stream->dialer;
    size_t n = 0;
    if (d->canceled && d->canceled(d->canceled_arg))
        return RW_E_CANCELED;
    if (!rw_buf_reserve(raw, PIECE))
        return RW_E_NOMEM;
    const int rc =
        wait_us ? rw_stream_recv(stream, raw->p + raw->n, PIECE, wait_us, &n) : RW_E_TIMEOUT;
    raw->n += n;
    return rc;
}

int rw_web_exchange(struct rw_web_call *c, struct rw_clock *clock, struct rw_stream *stream,
                    struct rw_err *ret_err)
{
    struct rw_web_answer *a = &c->answer;
    struct rw_buf raw = {0};
    write_request(c, &raw);
    int rc = raw.failed ? RW_E_NOMEM : rw_stream_send(stream, raw.p, raw.n, patience_us(c, clock));
    raw.n = 0;
    while (rc == RW_OK && a->part != RW_WEB_WHOLE &&
           (rc = receive_more(stream, patience_us(c, clock), &raw)) == RW_OK) {
        const int read = rw_web_read(a, &raw);
        if (a->body.n > c->body_max)
            rc = RW_E_TOO_BIG;
        else if (c->consume && a->status == 200 && a->body.n && !a->body.failed)
            rc = c->consume(c, ret_err);
        if (rc == RW_OK && read != RW_E_SHORT)
            rc = read;
    }
    rw_buf_deinit(&raw);
    return rc;
}

void rw_web_call_deinit(struct rw_web_call *c)
{
    rw_buf_deinit(&c->headers);
    rw_buf_deinit(&c->form);
    rw_buf_deinit(&c->answer.body);
}
