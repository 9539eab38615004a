/*
 * One HTTP request on a connection of its own, whose response is read while it arrives. A dialer
 * (dial.h) sends it. No redirection is followed. The proxy that the environment names is used,
 * except for loopback hosts.
 */
#pragma once

#include "base/buf.h"
#include "base/code.h"

struct rw_web_answer {
    int status;        /* 0: none has arrived */
    bool is_delimited; /* by a length or by chunks; else a body that was cut off looks whole */
    bool has_proxy;    /* the environment names one, which libcurl uses unless no_proxy objects */
    bool has_advice;   /* the header Rollway-Advice */
    char warning[160]; /* the header Rollway-Warning, or its beginning */
    struct rw_buf body;
};

struct rw_web_call {
    const char *url; /* http:// or https://, without a login; NULL: made of the next four */
    char host[256];  /* with a URL, the dialer sets it */
    uint16_t port;
    bool is_secure;
    const char *path;
    bool is_direct;             /* never uses a proxy */
    const char *method;         /* NULL: GET, or POST with a form */
    const char *content_type;   /* not NULL: `form` is of this type instead */
    struct rw_buf headers;      /* whole lines */
    struct rw_buf form;         /* not empty: is posted */
    int64_t deadline_us;        /* monotonic; INT64_MAX: none */
    int64_t connect_timeout_us; /* 0: only the deadline counts */
    size_t body_max;
    /* With status 200, whenever the body has grown: removes from it what it has used. May be NULL.
     */
    int (*consume)(struct rw_web_call *c, struct rw_err *ret_err);
    struct rw_web_answer answer;
};

/* Whom an https request trusts, and which certificate it presents. */
struct rw_web_tls {
    /* Sets up the SSL_CTX of the connection. */
    int (*prepare)(void *arg, void *context, struct rw_err *ret_err);
    void *arg;
    bool checks_host;
};

/* For an error message, after the host: a proxy may be what has failed or answered. */
static inline const char *rw_web_route(const struct rw_web_call *c)
{
    return c->answer.has_proxy ? " (a proxy is set)" : "";
}
