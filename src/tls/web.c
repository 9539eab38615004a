/* See web.h. */
#include "tls/web.h"

#include <stdio.h>
#include <stdlib.h>
#include "base/base64.h"
#include "base/text.h"
#include "sasl/jwt.h"
#include "sasl/mechanism.h"
#include "tls/private.h"

#define FETCH_US 5000000
enum { PIECE = 16384, QUOTE_BYTES = 200 };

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
    const int64_t port = digits ? strtoll(text, NULL, 10) : is_url ? c->port : 0;
    c->port = (uint16_t)port;
    return port > 0 && port <= UINT16_MAX ? text + digits : NULL;
}

/* Leaves the characters that Java's URLEncoder leaves. */
static void add_encoded(struct rw_buf *out, const char *text)
{
    for (const char *p = text; *p; p++)
        if (rw_text_is_letter(*p) || rw_text_is_digit(*p) || rw_text_is_among(*p, "_-.*"))
            rw_buf_add_u8(out, (uint8_t)*p);
        else
            rw_buf_printf(out, "%%%02X", (uint8_t)*p);
}

void rw_web_add_field(struct rw_buf *form, const char *name, const char *value)
{
    if (!value)
        return;
    rw_buf_printf(form, "%s%s=", form->n ? "&" : "", name);
    add_encoded(form, value);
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

void rw_web_add_client_secret(struct rw_buf *headers, const char *id, const char *secret)
{
    struct rw_buf user = {0}, password = {0};
    add_encoded(&user, id);
    add_encoded(&password, secret);
    rw_web_add_password(headers, rw_buf_cstr(&user), rw_buf_cstr(&password));
    headers->failed |= user.failed || password.failed;
    rw_buf_deinit(&user);
    rw_buf_deinit(&password);
}

static const char *no_setting(const struct rw_settings *s, const char *key)
{
    (void)s;
    (void)key;
    return NULL;
}

int rw_web_send(struct rw_web_call *c, struct rw_vfs *vfs, struct rw_dialer *dialer,
                struct rw_tls *tls, const struct rw_settings *settings, struct rw_err *ret_err)
{
    static const struct rw_settings none = {no_setting};
    struct rw_tls *own = NULL;
    if (!c->is_secure)
        return dialer->ops->request(dialer, c, NULL, ret_err);
    int rc =
        tls ? RW_OK : rw_tls_new(settings ? settings : &none, RW_TLS_CLIENT, vfs, &own, ret_err);
    if (rc)
        return rc;
    const struct rw_web_tls lent = rw_tls_for_web(tls ? tls : own);
    rc = dialer->ops->request(dialer, c, &lent, ret_err);
    rw_tls_free(own);
    return rc;
}

void rw_web_call_deinit(struct rw_web_call *c)
{
    rw_buf_deinit(&c->headers);
    rw_buf_deinit(&c->form);
    rw_buf_deinit(&c->answer.body);
}

/* ---- documents ---- */

const char *rw_web_path(const char *url)
{
    if (strncmp(url, "file:", 5) != 0)
        return NULL;
    return url + (strncmp(url + 5, "///", 3) == 0 ? 7 : 5);
}

int rw_web_check_url(const char *url, struct rw_err *ret_err)
{
    struct rw_str rest = rw_str(url);
    const bool is_web = rw_text_skip(&rest, "https://") || rw_text_skip(&rest, "http://");
    return rw_web_path(url) || (is_web && !strchr("/?", *rest.p) && !strpbrk(url, " \r\n"))
               ? RW_OK
               : rw_err_set(ret_err, RW_E_INVAL, "write https://HOST/PATH or file:/PATH");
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

/* RFC 6749 allows only printable ASCII in it, so nothing else reaches a log or a terminal. */
static void quote_member(const struct rw_buf *body, const char *name, struct rw_buf *out)
{
    struct rw_arena arena;
    rw_arena_init(&arena, 0);
    const char *text =
        rw_jwt_string((struct rw_str){(const char *)body->p, (int32_t)body->n}, name, &arena);
    rw_buf_add_str(out, text ? ": " : "");
    for (size_t i = 0; text && text[i] && i < QUOTE_BYTES; i++)
        rw_buf_add_u8(out, text[i] >= ' ' && text[i] <= '~' ? (uint8_t)text[i] : ' ');
    rw_arena_deinit(&arena);
}

static void append(struct rw_buf *to, const struct rw_buf *from)
{
    if (!from)
        return;
    rw_buf_add(to, from->p, from->n);
    to->failed |= from->failed;
}

static int take_document(const struct rw_web_call *c, struct rw_buf *out, struct rw_err *ret_err)
{
    const int status = c->answer.status;
    if (status == 200) {
        rw_buf_add(out, c->answer.body.p, c->answer.body.n);
        return out->failed ? rw_err_set(ret_err, RW_E_NOMEM, "out of memory") : RW_OK;
    }
    const bool is_refusal = status == 400 || status == 401 || status == 403;
    struct rw_buf said = {0};
    if (c->answer.body.n > 0) {
        quote_member(&c->answer.body, "error", &said);
        quote_member(&c->answer.body, "error_description", &said);
    }
    const int rc = rw_err_set(ret_err, is_refusal ? RW_E_AUTH : RW_E_REFUSED,
                              "%s%s has answered with status %d%s", c->host, rw_web_route(c),
                              status, rw_buf_cstr(&said));
    rw_buf_deinit(&said);
    return rc;
}

int rw_web_fetch(const struct rw_env *env, struct rw_dialer *dialer,
                 const struct rw_web_request *request, struct rw_buf *out, struct rw_err *ret_err)
{
    const struct jaas_settings settings = {{jaas_setting}, request->jaas};
    struct rw_web_call c = {.url = request->url,
                            .is_secure = rw_text_begins(rw_str(request->url), "https:"),
                            .deadline_us = rw_mono_us(env->clock) + FETCH_US,
                            .body_max = RW_DOCUMENT_MAX};
    if (rw_web_path(request->url))
        return rw_small_file_read(env->vfs, rw_web_path(request->url), out, ret_err);
    int rc = rw_web_check_url(request->url, ret_err);
    if (rc)
        return rc;
    rw_buf_add_str(&c.headers, "Accept: application/json\r\n");
    append(&c.headers, request->headers);
    append(&c.form, request->form);
    struct rw_err why;
    rc = rw_web_send(&c, env->vfs, dialer, NULL, &settings.base, &why);
    if (rc == RW_OK)
        rc = take_document(&c, out, ret_err);
    else if (c.host[0])
        rw_err_set(ret_err, rc, "no answer from %s%s: %s", c.host, rw_web_route(&c), why.text);
    else
        rw_err_set(ret_err, rc, "%s", why.text);
    rw_web_call_deinit(&c);
    return rc;
}
