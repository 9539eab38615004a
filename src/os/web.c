/* See web.h. */
#include "os/web.h"

#include <stdio.h>
#include <stdlib.h>
#include <strings.h>
#include "base/loopback.h"
#include "base/order.h"
#include "base/trim.h"
#include "env/web.h"
#include "os/curl.h"
#include "os/os.h"

enum { POLL_MS = 250, SILENCE_S = 3600, BUFFER_BYTES = 64 << 10, US_PER_MS = 1000, HTTP_OK = 200 };

struct transfer {
    struct rw_web_call *call;
    const struct rw_web_tls *tls;
    CURL *handle;
    struct curl_slist *headers;
    char words[CURL_ERROR_SIZE];
    struct rw_err failure; /* of a callback */
};

/* ---- libcurl calls back ---- */

static CURLcode prepare_tls(CURL *handle, void *context, void *arg)
{
    struct transfer *t = arg;
    (void)handle;
    return t->tls->prepare(t->tls->arg, context, &t->failure) ? CURLE_SSL_CERTPROBLEM : CURLE_OK;
}

static bool skip_name(struct rw_str *line, const char *name)
{
    const int32_t n = (int32_t)strlen(name);
    if (line->n < n || strncasecmp(line->p, name, (size_t)n) != 0)
        return false;
    *line = (struct rw_str){line->p + n, line->n - n};
    return true;
}

static size_t take_header(char *p, size_t size, size_t count, void *arg)
{
    struct transfer *t = arg;
    struct rw_web_answer *a = &t->call->answer;
    struct rw_str line = rw_trim_end((struct rw_str){p, (int32_t)(size * count)}, "\r\n");
    long status = 0;
    rw_curl.easy_getinfo(t->handle, CURLINFO_RESPONSE_CODE, &status);
    a->status = (int)status;
    if (skip_name(&line, "Content-Length:") || skip_name(&line, "Transfer-Encoding:"))
        a->is_delimited = true;
    else if (skip_name(&line, "Rollway-Advice:"))
        a->has_advice = true;
    else if (skip_name(&line, "Rollway-Warning: "))
        (void)snprintf(a->warning, sizeof(a->warning), "%.*s", line.n, line.p);
    return size * count;
}

static size_t take_body(char *p, size_t size, size_t count, void *arg)
{
    struct transfer *t = arg;
    struct rw_web_call *c = t->call;
    struct rw_buf *body = &c->answer.body;
    rw_buf_add(body, p, size * count);
    if (body->failed || body->n > c->body_max)
        t->failure.code = body->failed ? RW_E_NOMEM : RW_E_TOO_BIG;
    else if (c->consume && c->answer.status == HTTP_OK && body->n)
        t->failure.code = c->consume(c, &t->failure);
    return t->failure.code ? 0 : size * count;
}

/* ---- the request ---- */

static int find_host(const char *url, struct rw_web_call *c, struct rw_err *ret_err)
{
    CURLU *parsed = rw_curl.url();
    char *host = NULL;
    CURLUcode result = parsed ? rw_curl.url_set(parsed, CURLUPART_URL, url, CURLU_DISALLOW_USER)
                              : CURLUE_OUT_OF_MEMORY;
    if (!result)
        result = rw_curl.url_get(parsed, CURLUPART_HOST, &host, 0);
    rw_curl.url_cleanup(parsed);
    if (result)
        return result == CURLUE_OUT_OF_MEMORY
                   ? rw_err_set(ret_err, RW_E_NOMEM, "out of memory")
                   : rw_err_set(ret_err, RW_E_INVAL, "write the URL as https://HOST[:PORT]/PATH");
    const char *name = host + (*host == '[');
    (void)snprintf(c->host, sizeof(c->host), "%.*s", (int)strcspn(name, "]"), name);
    rw_curl.free(host);
    return RW_OK;
}

/* An empty Expect keeps libcurl from waiting for leave to send a large body. */
static bool list_headers(struct transfer *t)
{
    const struct rw_web_call *c = t->call;
    struct rw_buf lines = {0};
    rw_buf_add(&lines, c->headers.p, c->headers.n);
    if (c->form.n && c->content_type)
        rw_buf_printf(&lines, "Content-Type: %s\r\n", c->content_type);
    rw_buf_add_str(&lines, "Expect:\r\n");
    for (size_t i = 0; i < lines.n; i++)
        if (lines.p[i] == '\r' || lines.p[i] == '\n')
            lines.p[i] = 0;
    const bool is_whole = !c->headers.failed && rw_curl_list(&lines, &t->headers);
    rw_buf_deinit(&lines);
    return is_whole;
}

/* Rounded up, because libcurl takes 0 for no limit. */
static long limit_ms(int64_t us)
{
    return (long)rw_min(rw_max(us, 0) / US_PER_MS + 1, INT32_MAX);
}

static void set_limits(CURL *h, const struct rw_web_call *c)
{
    if (c->deadline_us < INT64_MAX)
        rw_curl.easy_setopt(h, CURLOPT_TIMEOUT_MS,
                            limit_ms(c->deadline_us - rw_mono_us(rw_os_env()->clock)));
    if (c->connect_timeout_us)
        rw_curl.easy_setopt(h, CURLOPT_CONNECTTIMEOUT_MS, limit_ms(c->connect_timeout_us));
    rw_curl.easy_setopt(h, CURLOPT_LOW_SPEED_LIMIT, 1L);
    rw_curl.easy_setopt(h, CURLOPT_LOW_SPEED_TIME, (long)SILENCE_S);
}

static CURLcode set_tls(struct transfer *t)
{
    CURL *h = t->handle;
    rw_curl.easy_setopt(h, CURLOPT_CAINFO, (char *)NULL);
    rw_curl.easy_setopt(h, CURLOPT_CAPATH, (char *)NULL);
    rw_curl.easy_setopt(h, CURLOPT_SSL_VERIFYHOST, t->tls->checks_host ? 2L : 0L);
    rw_curl.easy_setopt(h, CURLOPT_SSL_CTX_DATA, t);
    return rw_curl.easy_setopt(h, CURLOPT_SSL_CTX_FUNCTION, prepare_tls);
}

static CURLcode set_options(struct transfer *t)
{
    struct rw_web_call *c = t->call;
    CURL *h = t->handle;
    set_limits(h, c);
    rw_curl.easy_setopt(h, CURLOPT_HTTPHEADER, t->headers);
    rw_curl.easy_setopt(h, CURLOPT_SUPPRESS_CONNECT_HEADERS, 1L);
    rw_curl.easy_setopt(h, CURLOPT_HEADERFUNCTION, take_header);
    rw_curl.easy_setopt(h, CURLOPT_HEADERDATA, t);
    rw_curl.easy_setopt(h, CURLOPT_WRITEFUNCTION, take_body);
    rw_curl.easy_setopt(h, CURLOPT_WRITEDATA, t);
    rw_curl.easy_setopt(h, CURLOPT_BUFFERSIZE, (long)BUFFER_BYTES);
    if (c->form.n) {
        rw_curl.easy_setopt(h, CURLOPT_POSTFIELDSIZE_LARGE, (curl_off_t)c->form.n);
        rw_curl.easy_setopt(h, CURLOPT_POSTFIELDS, c->form.p);
    }
    CURLcode result = rw_curl.easy_setopt(h, CURLOPT_CUSTOMREQUEST, c->method);
    if (!result && (c->is_direct || rw_host_is_loopback(c->host)))
        result = rw_curl.easy_setopt(h, CURLOPT_NOPROXY, "*");
    else
        c->answer.has_proxy =
            getenv("all_proxy") || getenv("ALL_PROXY") ||
            (t->tls ? getenv("https_proxy") || getenv("HTTPS_PROXY") : !!getenv("http_proxy"));
    return result || !t->tls ? result : set_tls(t);
}

/* curl_easy_perform() would let the dialer cancel only once a second. */
static CURLcode perform(struct transfer *t, const struct rw_dialer *d)
{
    CURLM *multi = rw_curl.multi_init();
    if (!multi)
        return CURLE_OUT_OF_MEMORY;
    int n = 0;
    CURLMcode failed = rw_curl.multi_add_handle(multi, t->handle);
    while (!failed && !t->failure.code && !rw_curl.multi_perform(multi, &n) && n) {
        failed = rw_curl.multi_poll(multi, NULL, 0, POLL_MS, NULL);
        if (d->canceled && d->canceled(d->canceled_arg))
            t->failure.code = RW_E_CANCELED;
    }
    const CURLMsg *end = rw_curl.multi_info_read(multi, &n);
    const CURLcode result = end ? end->data.result : CURLE_OUT_OF_MEMORY;
    rw_curl.multi_remove_handle(multi, t->handle);
    rw_curl.multi_cleanup(multi);
    return result;
}

static int judge_failure(const struct transfer *t, CURLcode result, struct rw_err *ret_err)
{
    int code = t->failure.code;
    if (code)
        return rw_err_set(ret_err, code, "%s",
                          t->failure.text[0] ? t->failure.text : rw_code_text(code));
    /* A handshake that ends without a reason from OpenSSL is a closed connection. */
    if (result == CURLE_PEER_FAILED_VERIFICATION ||
        (result == CURLE_SSL_CONNECT_ERROR && strstr(t->words, "SSL routines")))
        code = RW_E_AUTH;
    else if (result == CURLE_UNSUPPORTED_PROTOCOL || result == CURLE_WEIRD_SERVER_REPLY)
        code = RW_E_CORRUPT;
    else if (result == CURLE_NOT_BUILT_IN)
        code = RW_E_UNSUPPORTED;
    else
        code = result == CURLE_OUT_OF_MEMORY ? RW_E_NOMEM : rw_curl_code(result);
    return rw_err_set(ret_err, code, "%s", rw_curl_reason(result, t->words));
}

static int request_url(const char *url, const struct rw_dialer *d, struct transfer *t,
                       struct rw_err *ret_err)
{
    int rc = rw_curl_load(ret_err);
    if (rc || (rc = find_host(url, t->call, ret_err)))
        return rc;
    t->handle = list_headers(t) ? rw_curl_new(url, t->words) : NULL;
    CURLcode result = t->handle ? set_options(t) : CURLE_OUT_OF_MEMORY;
    if (!result)
        result = perform(t, d);
    rw_curl.easy_cleanup(t->handle);
    rw_curl.slist_free_all(t->headers);
    return result ? judge_failure(t, result, ret_err) : RW_OK;
}

int rw_os_web_request(struct rw_dialer *d, struct rw_web_call *call, const struct rw_web_tls *tls,
                      struct rw_err *ret_err)
{
    struct transfer t = {.call = call, .tls = tls};
    struct rw_buf url = {0};
    if (call->url)
        rw_buf_add_str(&url, call->url);
    else
        rw_buf_printf(&url, strchr(call->host, ':') ? "%s://[%s]:%u%s" : "%s://%s:%u%s",
                      call->is_secure ? "https" : "http", call->host, call->port, call->path);
    const char *text = rw_buf_cstr(&url);
    const int rc = url.failed || call->form.failed
                       ? rw_err_set(ret_err, RW_E_NOMEM, "out of memory")
                       : request_url(text, d, &t, ret_err);
    rw_buf_deinit(&url);
    return rc;
}
