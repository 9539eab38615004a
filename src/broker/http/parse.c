/*
 * HTTP/1.1 requests, by llhttp (the parser of Node.js), which refuses ambiguous framing. What is
 * kept of a request is struct rw_http_request, and the body if its route takes one. The rest is
 * counted against the limits and dropped.
 */
#include <ctype.h>
#include <string.h>
#include <strings.h>
#include "base/assert.h"
#include "broker/http/grpc_status.h"
#include "broker/http/http_private.h"
#include "broker/http/tenant.h"

static struct rw_http_parser *parser_of(llhttp_t *l)
{
    return l->data;
}

static bool is_old(const llhttp_t *l)
{
    return l->http_major == 1 && l->http_minor == 0;
}

/* All header bytes count, wanted or not. */
static bool count(struct rw_http_parser *p, size_t n)
{
    p->header_bytes += n;
    if (p->header_bytes <= RW_HTTP_HEADER_BYTES)
        return true;
    p->req.refuse = 431;
    return false;
}

static int on_begin(llhttp_t *l)
{
    parser_of(l)->begun = true;
    return 0;
}

/* Grafana sends every query by GET, with all the values of a variable in it. */
static void add_to_long_query(struct rw_http_parser *p, const char *at, size_t n)
{
    if (!p->long_query.n)
        rw_buf_add_str(&p->long_query, strchr(p->req.path, '?'));
    rw_buf_add(&p->long_query, at, n);
    rw_buf_cstr(&p->long_query);
    if (p->long_query.failed || p->long_query.n > RW_HTTP_LONG_QUERY_BYTES)
        p->req.refuse = p->long_query.failed ? 429 : 414;
}

static int on_url(llhttp_t *l, const char *at, size_t n)
{
    struct rw_http_parser *p = parser_of(l);
    const size_t room = sizeof(p->req.path) - 1 - p->url_n, kept = n < room ? n : room;
    if (!count(p, kept))
        return -1;
    memcpy(p->req.path + p->url_n, at, kept);
    p->url_n += kept;
    p->req.path[p->url_n] = 0;
    if (kept < n && strchr(p->req.path, '?'))
        add_to_long_query(p, at + kept, n - kept);
    else if (kept < n)
        p->req.refuse = 414;
    return p->req.refuse ? -1 : 0;
}

static int on_field(llhttp_t *l, const char *at, size_t n)
{
    struct rw_http_parser *p = parser_of(l);
    if (!count(p, n))
        return -1;
    for (size_t i = 0; i < n && p->name_n < sizeof(p->name) - 1; i++)
        p->name[p->name_n++] = (char)tolower((unsigned char)at[i]);
    p->name[p->name_n] = 0;
    return 0;
}

/* Where the value of a header goes. */
static char *place_of(struct rw_http_parser *p, size_t *ret_cap)
{
    struct rw_http_request *r = &p->req;
    const struct {
        const char *name;
        char *to;
        size_t cap;
    } kept[] = {{"host", r->host, sizeof(r->host)},
                {"accept", r->accept, sizeof(r->accept)},
                {"accept-encoding", r->encodings, sizeof(r->encodings)},
                {"user-agent", r->user_agent, sizeof(r->user_agent)},
                {"expect", r->expect, sizeof(r->expect)},
                {"content-type", r->content_type, sizeof(r->content_type)},
                {"content-encoding", r->content_encoding, sizeof(r->content_encoding)},
                {"grpc-encoding", r->grpc_encoding, sizeof(r->grpc_encoding)},
                {"grpc-timeout", r->grpc_timeout, sizeof(r->grpc_timeout)},
                {"authorization", r->authorization, sizeof(r->authorization)},
                {"cookie", r->cookie, sizeof(r->cookie)},
                {"x-requested-with", r->requested_with, sizeof(r->requested_with)},
                {"origin", r->origin, sizeof(r->origin)},
                {"sec-fetch-site", r->fetch_site, sizeof(r->fetch_site)},
                {"x-forwarded-for", r->forwarded_for, sizeof(r->forwarded_for)},
                {"x-real-ip", r->forwarded_for, sizeof(r->forwarded_for)},
                {"forwarded", r->forwarded_for, sizeof(r->forwarded_for)},
                {"upgrade", r->upgrade, sizeof(r->upgrade)},
                {"sec-websocket-key", r->websocket_key, sizeof(r->websocket_key)},
                {"sec-websocket-version", r->websocket_version, sizeof(r->websocket_version)},
                {"x-scope-orgid", r->tenant, sizeof(r->tenant)},
                {"accountid", r->account_id, sizeof(r->account_id)},
                {"projectid", r->project_id, sizeof(r->project_id)},
                {"vl-ignore-fields", r->vl_ignore_fields, sizeof(r->vl_ignore_fields)},
                {"vl-stream-fields", r->vl_stream_fields, sizeof(r->vl_stream_fields)},
                {"vl-extra-fields", r->vl_extra_fields, sizeof(r->vl_extra_fields)},
                {"vl-time-field", r->vl_time_field, sizeof(r->vl_time_field)},
                {"vl-decolorize-fields", r->vl_decolorize_fields, sizeof(r->vl_decolorize_fields)},
                {"vl-msg-field", r->vl_msg_field, sizeof(r->vl_msg_field)},
                {"vl-debug", r->vl_debug, sizeof(r->vl_debug)},
                {"x-rollway-topic", r->topic, sizeof(r->topic)},
                {"x-loki-response-encoding-flags", r->loki_flags, sizeof(r->loki_flags)}};
    for (size_t i = 0; i < RW_COUNT(kept); i++)
        if (!strcmp(p->name, kept[i].name)) {
            *ret_cap = kept[i].cap;
            return kept[i].to;
        }
    rw_http_note_header(r, rw_str(p->name));
    return NULL;
}

static int on_field_complete(llhttp_t *l)
{
    struct rw_http_parser *p = parser_of(l);
    /* Trailers must not change a head that was checked already. */
    p->value = p->req.query ? NULL : place_of(p, &p->value_cap);
    /* These are no lists, and Elastic's client sends them twice. */
    if (p->value == p->req.authorization || p->value == p->req.topic || p->value == p->req.tenant)
        p->value[0] = 0;
    p->value_n = p->value ? strlen(p->value) : 0;
    p->name_n = 0;
    p->name[0] = 0;
    if (!p->value_n)
        return 0;
    /* A second Host is how one server is made to see another name than its proxy. */
    if (p->value == p->req.host) {
        p->req.refuse = 400;
        return -1;
    }
    if (p->value_n < p->value_cap - 1) /* several lines are one list: RFC 9110, 5.3 */
        p->value[p->value_n++] = ',';
    return 0;
}

static int on_value(llhttp_t *l, const char *at, size_t n)
{
    struct rw_http_parser *p = parser_of(l);
    if (!count(p, n))
        return -1;
    if (p->value && p->value >= p->req.tenant && p->value_n + n >= p->value_cap) {
        p->req.refuse = 431;
        return -1;
    }
    for (size_t i = 0; p->value && i < n && p->value_n < p->value_cap - 1; i++)
        p->value[p->value_n++] = at[i];
    if (p->value)
        p->value[p->value_n] = 0;
    return 0;
}

/* "http://host:port/path" -> "/path". Its host counts, not that of the header (RFC 9112, 3.2.2). */
static void take_host(struct rw_http_request *r)
{
    char *host = strstr(r->path, "://");
    if (r->path[0] == '/' || !host || strcspn(r->path, "/?") < (size_t)(host - r->path))
        return;
    host += 3;
    size_t n = strcspn(host, "/?");
    if (r->host[0] && n < sizeof(r->host)) {
        memcpy(r->host, host, n);
        r->host[n] = 0;
    }
    if (host[n] == '/')
        n++;
    r->path[0] = '/';
    memmove(r->path + 1, host + n, strlen(host + n) + 1);
}

/* "//metrics/" -> "/metrics": what comes of putting addresses together. */
static void tidy(char *path)
{
    size_t n = 0;
    for (const char *p = path; *p; p++)
        if (*p != '/' || !n || path[n - 1] != '/')
            path[n++] = *p;
    while (n > 1 && path[n - 1] == '/')
        n--;
    path[n] = 0;
}

static void split_target(struct rw_http_request *r)
{
    r->path[strcspn(r->path, "#")] = 0;
    take_host(r);
    size_t end = strcspn(r->path, "?");
    r->query = r->path[end] ? r->path + end + 1 : "";
    r->path[end] = 0;
    tidy(r->path);
}

/* A peer that waits for "100 Continue" with a body that nobody wants gets the final status at once
 * (RFC 9110, 10.1.1). The connection ends with that, because the body may come all the same. */
static int on_headers_complete(llhttp_t *l)
{
    struct rw_http_parser *p = parser_of(l);
    uint8_t method = llhttp_get_method(l);
    p->req.head = method == HTTP_HEAD;
    p->req.options = method == HTTP_OPTIONS;
    p->req.method = method == HTTP_GET || method == HTTP_HEAD ? RW_HTTP_GET
                    : method == HTTP_POST                     ? RW_HTTP_POST
                    : method == HTTP_PUT                      ? RW_HTTP_PUT
                    : method == HTTP_DELETE                   ? RW_HTTP_DELETE
                                                              : 0;
    p->req.old = is_old(l);
    p->req.is_grpc = rw_http_is_grpc_type(rw_str(p->req.content_type));
    split_target(&p->req);
    rw_http_settle_tenant(&p->req);
    if (p->long_query.n)
        p->req.query = (const char *)p->long_query.p + 1;

    p->body_max = RW_HTTP_BODY_BYTES;
    enum rw_http_body use = p->admit ? p->admit(p) : RW_HTTP_BODY_DISCARD;
    if (p->req.refuse)
        return -1;
    bool has_body = l->content_length || (l->flags & F_TRANSFER_ENCODING);
    bool waits = has_body && !p->req.old && !strcasecmp(p->req.expect, "100-continue");
    p->keeps_body = use == RW_HTTP_BODY_KEEP;
    if (p->keeps_body && l->content_length > p->body_max) {
        p->req.refuse = 413;
        return -1;
    }
    /* Java and `curl --http2` offer h2c with a POST: decline, and keep the connection. */
    if (has_body && method != HTTP_CONNECT)
        l->upgrade = 0;
    p->continue_due = waits && p->keeps_body;
    p->early = has_body && !p->keeps_body && (waits || use == RW_HTTP_BODY_SKIP);
    return p->early; /* 1: the message ends here */
}

static int on_body(llhttp_t *l, const char *at, size_t n)
{
    struct rw_http_parser *p = parser_of(l);
    p->body_bytes += n;
    if (p->body_bytes > p->body_max)
        p->req.refuse = 413;
    else if (p->keeps_body)
        rw_buf_add(&p->body, at, n);
    if (p->body.failed)
        p->req.refuse = 429;
    return p->req.refuse ? -1 : 0;
}

static int on_complete(llhttp_t *l)
{
    struct rw_http_parser *p = parser_of(l);
    p->complete = true;
    p->req.keep_alive = llhttp_should_keep_alive(l) && !llhttp_get_upgrade(l) && !p->early;
    if (!p->req.old && !p->req.host[0]) { /* RFC 9112, 3.2 */
        p->req.refuse = 400;
        p->req.keep_alive = false;
    }
    return HPE_PAUSED;
}

static const llhttp_settings_t settings = {.on_message_begin = on_begin,
                                           .on_url = on_url,
                                           .on_header_field = on_field,
                                           .on_header_field_complete = on_field_complete,
                                           .on_header_value = on_value,
                                           .on_headers_complete = on_headers_complete,
                                           .on_body = on_body,
                                           .on_message_complete = on_complete};

void rw_http_parser_init(struct rw_http_parser *p)
{
    *p = (struct rw_http_parser){0};
    llhttp_init(&p->parser, HTTP_REQUEST, &settings);
    p->parser.data = p;
}

void rw_http_parser_next(struct rw_http_parser *p)
{
    *p = (struct rw_http_parser){.parser = p->parser, .admit = p->admit};
    llhttp_resume(&p->parser);
}

/* A word and a space are a method that is not implemented (RFC 9110, 9.1); the rest is not HTTP. */
static enum rw_http_parse read_odd_method(struct rw_http_parser *p, const char *at, const char *end)
{
    p->odd_method = true;
    while (at < end && (isalnum((unsigned char)*at) || *at == '-' || *at == '_') && count(p, 1))
        at++;
    if (at == end)
        return RW_HTTP_MORE;
    p->req.refuse = *at == ' ' ? 501 : 400;
    return RW_HTTP_BAD;
}

enum rw_http_parse rw_http_parse(struct rw_http_parser *p, const char *bytes, size_t n,
                                 size_t *ret_used)
{
    *ret_used = n;
    if (p->odd_method)
        return read_odd_method(p, bytes, bytes + n);
    llhttp_errno_t e = llhttp_execute(&p->parser, bytes, n);
    if (e == HPE_INVALID_METHOD)
        return read_odd_method(p, llhttp_get_error_pos(&p->parser), bytes + n);
    if (p->complete) {
        const char *end = llhttp_get_error_pos(&p->parser);
        if (end >= bytes && end <= bytes + n)
            *ret_used = (size_t)(end - bytes);
        return p->req.refuse ? RW_HTTP_BAD : RW_HTTP_COMPLETE;
    }
    if (e == HPE_OK)
        return RW_HTTP_MORE;
    if (!p->req.refuse)
        p->req.refuse = 400;
    p->req.keep_alive = false;
    return RW_HTTP_BAD;
}
