/* See web.h. One request on a connection of its own, whose answer is read whole. */
#include "tls/web.h"

#include <stdio.h>
#include <stdlib.h>
#include <strings.h>
#include "sasl/mechanism.h"
#include "tls/tls.h"

#define FETCH_US 5000000
enum { PIECE = 16384 };

struct url {
    bool is_secure;
    char host[256];
    uint16_t port;
    struct rw_str authority;
    const char *path;
};

int rw_small_file_read(struct rw_vfs *vfs, const char *path, struct rw_buf *out,
                       struct rw_err *ret_err)
{
    struct rw_file *f = NULL;
    int rc = rw_vfs_open(vfs, path, RW_OPEN_READ, &f);
    for (size_t at = 0, got = PIECE; rc == RW_OK && got == PIECE; at += got) {
        got = 0;
        rc = at > RW_DOCUMENT_MAX          ? RW_E_TOO_BIG
             : !rw_buf_reserve(out, PIECE) ? RW_E_NOMEM
                                           : rw_file_read_at(f, at, out->p + out->n, PIECE, &got);
        out->n += got;
    }
    rw_file_close(f);
    return rc ? rw_err_set(ret_err, rc, "cannot read %s: %s", path,
                           rc == RW_E_INVAL ? "it is no regular file" : rw_code_text(rc))
              : RW_OK;
}

/* ---- URLs ---- */

const char *rw_web_path(const char *url)
{
    if (strncmp(url, "file:", 5) != 0)
        return NULL;
    return url + (strncmp(url + 5, "///", 3) == 0 ? 7 : 5);
}

static bool parse_url(const char *text, struct url *ret_url)
{
    struct rw_str rest = rw_str(text);
    struct url u = {.is_secure = rw_sasl_skip(&rest, "https://")};
    if ((!u.is_secure && !rw_sasl_skip(&rest, "http://")) || strpbrk(text, " \r\n"))
        return false;
    u.path = rest.p + strcspn(rest.p, "/?");
    rest.n = (int32_t)(u.path - rest.p);
    u.authority = rest;
    const bool is_six = rw_sasl_skip(&rest, "[");
    const struct rw_str host = rw_sasl_cut(&rest, is_six ? ']' : ':');
    if (is_six && !rw_sasl_skip(&rest, ":"))
        rest = RW_STR_NULL;
    char *end = NULL;
    const long port = rest.n > 0 ? strtol(rest.p, &end, 10) : u.is_secure ? 443 : 80;
    if (host.n <= 0 || (size_t)host.n >= sizeof(u.host) || port < 1 || port > UINT16_MAX ||
        (end && end != u.path))
        return false;
    memcpy(u.host, host.p, (size_t)host.n);
    u.port = (uint16_t)port;
    *ret_url = u;
    return true;
}

int rw_web_check_url(const char *url, struct rw_err *ret_err)
{
    struct url u;
    return rw_web_path(url) || parse_url(url, &u)
               ? RW_OK
               : rw_err_set(ret_err, RW_E_INVAL, "write https://HOST/PATH or file:/PATH");
}

/* ---- answers ---- */

/* Up to the next CRLF. Null: there is none. */
static struct rw_str take_line(struct rw_str *rest)
{
    const char *end = rest->n > 0 ? memmem(rest->p, (size_t)rest->n, "\r\n", 2) : NULL;
    if (!end)
        return RW_STR_NULL;
    const struct rw_str line = {rest->p, (int32_t)(end - rest->p)};
    *rest = (struct rw_str){end + 2, rest->n - line.n - 2};
    return line;
}

/* The number at the start of a line, which a CR ends at the latest. -1: none. */
static long number_in(const char *p, int base)
{
    p += strspn(p, " \t");
    const long n = strspn(p, base == 16 ? "0123456789abcdefABCDEF" : "0123456789") > 0
                       ? strtol(p, NULL, base)
                       : -1;
    return n > RW_DOCUMENT_MAX ? -1 : n;
}

static bool is_header(struct rw_str line, const char *name)
{
    return (size_t)line.n >= strlen(name) && strncasecmp(line.p, name, strlen(name)) == 0;
}

static int read_chunks(struct rw_str rest, struct rw_buf *out)
{
    for (;;) {
        const struct rw_str line = take_line(&rest);
        if (line.n < 0)
            return RW_E_SHORT;
        const long n = number_in(line.p, 16);
        if (n <= 0)
            return n == 0 ? RW_OK : RW_E_CORRUPT;
        if (rest.n < n + 2)
            return RW_E_SHORT;
        rw_buf_add(out, rest.p, (size_t)n);
        rest = (struct rw_str){rest.p + n + 2, rest.n - (int32_t)n - 2};
    }
}

static int read_answer(struct rw_str rest, bool has_ended, int *ret_status, struct rw_buf *out)
{
    struct rw_str line = take_line(&rest);
    long length = -1;
    bool is_chunked = false;
    if (line.n < 0)
        return RW_E_SHORT;
    if (line.n < 12 || !is_header(line, "HTTP/1."))
        return RW_E_CORRUPT;
    *ret_status = (int)number_in(line.p + 9, 10);
    while ((line = take_line(&rest)).n > 0) {
        is_chunked |= is_header(line, "Transfer-Encoding:");
        if (is_header(line, "Content-Length:") && (length = number_in(line.p + 15, 10)) < 0)
            return RW_E_CORRUPT;
    }
    if (line.n == 0 && is_chunked)
        return read_chunks(rest, out);
    if (line.n < 0 || (length < 0 ? !has_ended : rest.n < length))
        return RW_E_SHORT;
    rw_buf_add(out, rest.p, (size_t)(length < 0 ? rest.n : length));
    return RW_OK;
}

int rw_web_read_answer(struct rw_slice answer, bool has_ended, int *ret_status, struct rw_buf *out)
{
    const size_t before = out->n;
    const int rc = read_answer((struct rw_str){(const char *)answer.p, (int32_t)answer.n},
                               has_ended, ret_status, out);
    if (rc)
        out->n = before;
    return rc == RW_E_SHORT && has_ended ? RW_E_CORRUPT : out->failed ? RW_E_NOMEM : rc;
}

/* ---- requests ---- */

static void write_request(const struct rw_web_request *r, const struct url *u, struct rw_buf *out)
{
    rw_buf_printf(out,
                  "%s %s%s HTTP/1.1\r\nHost: %.*s\r\nAccept: application/json\r\n"
                  "User-Agent: rollway\r\nConnection: close\r\n",
                  r->form ? "POST" : "GET", *u->path == '/' ? "" : "/", u->path, u->authority.n,
                  u->authority.p);
    if (r->authorization)
        rw_buf_printf(out, "Authorization: %s\r\n", r->authorization);
    if (r->form)
        rw_buf_printf(out,
                      "Content-Type: application/x-www-form-urlencoded\r\nContent-Length: %zu\r\n",
                      strlen(r->form));
    rw_buf_printf(out, "\r\n%s", r->form ? r->form : "");
}

static int receive_answer(struct rw_stream *stream, struct rw_clock *clock, int64_t deadline_us,
                          int *ret_status, struct rw_buf *out)
{
    struct rw_buf raw = {0};
    int rc = RW_E_SHORT;
    while (rc == RW_E_SHORT) {
        const int64_t left_us = deadline_us - rw_mono_us(clock);
        size_t n = 0;
        rc = left_us <= 0              ? RW_E_TIMEOUT
             : raw.n > RW_DOCUMENT_MAX ? RW_E_TOO_BIG
             : !rw_buf_reserve(&raw, PIECE)
                 ? RW_E_NOMEM
                 : rw_stream_recv(stream, raw.p + raw.n, PIECE, left_us, &n);
        raw.n += n;
        if (rc == RW_OK || rc == RW_E_CLOSED)
            rc = rw_web_read_answer(rw_slice(raw.p, raw.n), rc == RW_E_CLOSED, ret_status, out);
    }
    rw_buf_deinit(&raw);
    return rc;
}

struct jaas_settings {
    struct rw_settings base;
    const struct rw_jaas *jaas;
};

static const char *jaas_setting(const struct rw_settings *s, const char *key)
{
    return rw_jaas_option(((const struct jaas_settings *)(const void *)s)->jaas,
                          RW_SASL_OAUTHBEARER, key);
}

static int dial(const struct rw_env *env, struct rw_dialer *dialer, const struct rw_jaas *jaas,
                const struct url *u, struct rw_stream **ret_stream, struct rw_err *ret_err)
{
    const struct jaas_settings settings = {{jaas_setting}, jaas};
    struct rw_tls *tls = NULL;
    int rc =
        u->is_secure ? rw_tls_new(&settings.base, RW_TLS_CLIENT, env->vfs, &tls, ret_err) : RW_OK;
    if (rc == RW_OK)
        rc = rw_tls_dial(tls, dialer, env->clock, u->host, u->port, FETCH_US, ret_stream, ret_err);
    rw_tls_free(tls);
    return rc;
}

int rw_web_fetch(const struct rw_env *env, struct rw_dialer *dialer,
                 const struct rw_web_request *request, struct rw_buf *out, struct rw_err *ret_err)
{
    const int64_t deadline_us = rw_mono_us(env->clock) + FETCH_US;
    struct rw_stream *stream;
    struct rw_buf text = {0};
    struct url u;
    int status = 0;
    if (rw_web_path(request->url))
        return rw_small_file_read(env->vfs, rw_web_path(request->url), out, ret_err);
    if (!parse_url(request->url, &u))
        return rw_web_check_url(request->url, ret_err);
    int rc = dial(env, dialer, request->jaas, &u, &stream, ret_err);
    if (rc)
        return rc;
    write_request(request, &u, &text);
    rc = text.failed ? RW_E_NOMEM : rw_stream_send(stream, text.p, text.n, FETCH_US);
    if (rc == RW_OK)
        rc = receive_answer(stream, env->clock, deadline_us, &status, out);
    rw_buf_deinit(&text);
    rw_stream_close(stream);
    if (rc)
        return rw_err_set(ret_err, rc, "no answer from %s: %s", u.host, rw_code_text(rc));
    if (status == 200)
        return RW_OK;
    const bool is_refusal = status == 400 || status == 401 || status == 403;
    return rw_err_set(ret_err, is_refusal ? RW_E_AUTH : RW_E_REFUSED,
                      "%s has answered with status %d", u.host, status);
}
