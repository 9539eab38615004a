/* Shared by the files of the HTTP server; handlers need only handler.h. */
#pragma once

#include <llhttp.h>
#include "base/assert.h"
#include "broker/http/handler.h"
#include "broker/http/http.h"
#include "broker/http/websocket.h"

enum {
    RW_HTTP_BODY_BYTES = 65536, /* of a form, and of a body that is thrown away */
    RW_HTTP_SEARCHES_MAX = 56,
    RW_HTTP_RECENT_BODIES = 4096,
    RW_HTTP_PROBES_ROOM = 16 /* connections that searches and writes leave free */
};

#define RW_HTTP_NOT_SERVING "the broker is starting or stopping"

/* ---- parse.c ---- */

enum rw_http_body {
    RW_HTTP_BODY_DISCARD,
    RW_HTTP_BODY_KEEP,
    RW_HTTP_BODY_SKIP /* answer without reading it, then close */
};

struct rw_http_parser {
    llhttp_t parser;
    /* Called when the head is complete; may raise body_max. NULL: bodies are discarded. */
    enum rw_http_body (*admit)(struct rw_http_parser *p);
    struct rw_http_request req;
    struct rw_buf body;
    struct rw_buf long_query; /* all of a query that does not fit into req.path */
    size_t header_bytes, body_bytes, body_max;
    size_t url_n, name_n, value_n;
    char name[32]; /* of the current header, lower case, cut */
    char *value;   /* where its value goes; NULL: not wanted */
    size_t value_cap;
    bool begun;      /* a request has begun */
    bool odd_method; /* a method that llhttp does not know is being read */
    bool keeps_body;
    bool continue_due; /* the peer waits for "100 Continue" */
    bool early;        /* the request ends before its body */
    bool complete;
};

enum rw_http_parse { RW_HTTP_MORE, RW_HTTP_COMPLETE, RW_HTTP_BAD };

void rw_http_parser_init(struct rw_http_parser *p);
/* Consumes up to the end of one request. After COMPLETE call rw_http_parser_next() before going
 * on. The caller frees p->body and p->long_query. */
enum rw_http_parse rw_http_parse(struct rw_http_parser *p, const char *bytes, size_t n,
                                 size_t *ret_used);
void rw_http_parser_next(struct rw_http_parser *p);

/* ---- params.c ---- */

/* Whether n bytes of a URL are `plain` once their %XX are decoded. */
bool rw_http_is(const char *escaped, size_t n, const char *plain);
/* Whether a path fits the pattern of a route. *ret_wildcard is a view of the path, or null. */
bool rw_http_path_fits(const char *path, const char *pattern, struct rw_str *ret_wildcard);

/* ---- access.c ---- */

struct rw_http_refusal {
    int status; /* 0: allowed */
    const char *why;
};

/* An address or localhost, with or without a port: no name that a foreign web page can own. */
bool rw_http_is_fixed_host(const char *host);
bool rw_http_is_listed_host(const struct rw_http_policy *policy, const char *host);
const struct rw_http_access *rw_http_access_of(const struct rw_http_policy *policy,
                                               enum rw_http_guard guard);
/* False also when none is set. */
bool rw_http_has_token(const struct rw_http_access *access, const struct rw_http_request *r);
/* The sender is on this machine, as far as proxies tell. */
bool rw_http_is_local(const struct rw_http_request *r, const struct rw_net_peer *peer);
/* What no login makes up for: the route is off, or not for this address or web page. */
struct rw_http_refusal rw_http_check_place(const struct rw_http_policy *policy,
                                           enum rw_http_guard guard,
                                           const struct rw_http_request *r,
                                           const struct rw_net_peer *peer);
/* That, and the token or the host's name. */
struct rw_http_refusal rw_http_check_access(const struct rw_http_policy *policy,
                                            enum rw_http_guard guard,
                                            const struct rw_http_request *r,
                                            const struct rw_net_peer *peer);

/* ---- http.c ---- */

enum rw_http_phase {
    RW_HTTP_READING,   /* idle, or within a request */
    RW_HTTP_HANDLING,  /* a handler has the call */
    RW_HTTP_FINISHING, /* the rest of the answer is being sent */
    RW_HTTP_LINGERING  /* after the last answer, until the peer closes */
};

enum rw_http_framing { RW_HTTP_WHOLE, RW_HTTP_CHUNKS, RW_HTTP_UNTIL_CLOSE, RW_HTTP_WEBSOCKET };

struct rw_http_conn {
    struct rw_http_call call;
    struct rw_link link; /* in front->conns, least recently used first */
    struct rw_http *http;
    struct rw_http_front *front; /* where it is */
    struct rw_http_front *home;  /* where it writes */
    struct rw_msg move;
    int64_t used_us;
    struct rw_sock *sock; /* NULL: the peer has left, and a handler still has the call */
    struct rw_http_subrequest *subrequest; /* takes the response instead of a socket; or NULL */
    enum rw_http_phase phase;
    enum rw_http_framing framing;
    const struct rw_http_route *route; /* NULL: none fits */
    struct rw_str wildcard;
    struct rw_http_login *login; /* of a guarded route */
    bool is_routed;              /* it has let the request in, and the handler has the call */
    enum rw_http_guard counted;  /* where in http->calls this one counts */
    size_t body_counted;         /* its share of http->body_bytes */
    struct rw_websocket_reader websocket;
    struct rw_buf out;
    size_t sent;
    struct rw_timer deadline;
    struct rw_http_parser parse;
    size_t in_at, in_n;
    char in[32768];
};

/* One front shard's part of the server. */
struct rw_http_front {
    struct rw_http *http;
    struct rw_shard *shard;
    struct rw_link conns;
    int count, calls;
    int logins; /* that are pending */
    bool closing;
    bool is_sampling;
    void (*idle)(void *arg); /* who waits for the end of a drain or of the close */
    void *idle_arg;
};

struct rw_http {
    struct rw_http_args args;
    int count_max;

    /* The first front shard's. */
    struct rw_listener *listener;
    int last_home;
    struct rw_timer sampler;
    struct rw_oidc_step *oidc_steps; /* sign_in_oidc.c */

    /* Of all together. */
    _Atomic int count;
    _Atomic int calls[RW_HTTP_METRICS]; /* that handlers have, by guard */
    _Atomic size_t body_bytes;          /* of all requests */
    _Atomic size_t unpacked_bytes;      /* unpacked.c */
    _Atomic bool serving;               /* guarded routes are open */
    struct rw_mutex *arrival_mutex;
    int64_t arrival_ms,
        arrival_us; /* the wall clock, and the monotonic one when that last changed */

    /* warnings.c's. Each kind has its own rate limit, so that retries do not hide a loss. */
    _Atomic int64_t next_rejection_us, next_retry_us, next_duplicate_us;
    _Atomic uint64_t recent_bodies[RW_HTTP_RECENT_BODIES];

    struct rw_http_front fronts[];
};

static inline struct rw_http_conn *rw_http_conn_of(struct rw_http_call *call)
{
    return (struct rw_http_conn *)(void *)call;
}

static inline struct rw_http_front *rw_http_front_at(struct rw_http *h,
                                                     const struct rw_shard *front)
{
    const int number = rw_front_number(front);
    RW_ASSERT(number >= 0);
    return &h->fronts[number];
}

/* For c->login. */
void rw_http_login_changed(void *conn);
void rw_http_report_if_idle(struct rw_http_front *f);
/* On f's shard, for a socket that http->count includes. */
void rw_http_take_socket(struct rw_http_front *f, struct rw_http_front *home,
                         struct rw_sock *take_sock);
/* Takes a connection with a complete request to rw_http_front_for() it, and routes it there. */
void rw_http_move(struct rw_http_conn *c);
void rw_http_drop(struct rw_http_conn *c);
/* Something was added to c->out. */
void rw_http_flush(struct rw_http_conn *c);
/* The whole answer is in c->out. Frees a connection whose peer has left. */
void rw_http_end_call(struct rw_http_conn *c);

/* ---- accept.c ---- */

/* For the listener. */
void rw_http_accepted(void *http, struct rw_sock *take_sock);
/* On the shard of `here`: finds room for a new connection, beginning at `home`, or closes it. */
void rw_http_welcome(struct rw_http_front *here, struct rw_http_front *home,
                     struct rw_sock *take_sock);

/* ---- tunnel.c ---- */

bool rw_http_is_tunnel(const struct rw_sock *s);

/* ---- subrequest.c ---- */

/* Passes the response on, and frees c. */
void rw_http_end_subrequest(struct rw_http_conn *c, int status, const char *type,
                            struct rw_slice body);

/* ---- sampler.c ---- */

void rw_http_start_sampler(struct rw_http *h);
/* A scrape may still be under way: see is_sampling. */
void rw_http_stop_sampler(struct rw_http *h);

/* ---- routes.c, monitoring.c ---- */

/* NULL: no route of the table fits the request. */
const struct rw_http_route *rw_http_find_route(const struct rw_http_route *table,
                                               struct rw_http_conn *c);
/* Finds the route of a request whose head is complete, and decides on its body. */
enum rw_http_body rw_http_admit(struct rw_http_parser *p);
/* Hands a connection that has begun with HTTP/2's preface to the service. False: not now. */
bool rw_http_hand_over(struct rw_http_conn *c);
/* Where the handler of its route must run. */
struct rw_http_front *rw_http_front_for(const struct rw_http_conn *c);
/* Hands a complete request to its handler, or refuses it. */
void rw_http_route(struct rw_http_conn *c);

#define RW_HTTP_MONITORING_PATHS "/metrics, /metrics/kafka, /livez, /readyz and /healthz\n"
extern const struct rw_http_route rw_http_monitoring_routes[];
