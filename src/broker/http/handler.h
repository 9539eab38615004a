/*
 * What the handler of an HTTP route may do. Everything happens on call->shard: any front shard for
 * the guards RW_HTTP_INGEST and RW_HTTP_RPC, and the first for all others.
 *
 * A handler ends its call exactly once, at once or later: with rw_http_answer() or one of its
 * shorthands, or with the end of a stream. The call stays valid until then, even when the peer has
 * left, and must not be touched afterwards.
 */
#pragma once

#include "auth/principal.h"
#include "base/arena.h"
#include "base/buf.h"
#include "broker/http/request.h"
#include "broker/shard.h"

#define RW_HTTP_JSON "application/json"
#define RW_HTTP_TEXT "text/plain; charset=utf-8"

struct rw_http_call {
    struct rw_shard *shard;
    const struct rw_http_request *req;
    struct rw_net_peer peer;
    struct rw_principal principal; /* who has logged in; for broker/authorization/access.h */
    struct rw_slice body;          /* as it was sent: Content-Encoding is the handler's business */
    struct rw_arena arena;         /* freed when the call ends */
    struct rw_buf headers;         /* further header lines of the answer, each with its CRLF */
    void *state;                   /* the handler's */
    /* The peer has left, its login has ended or the broker stops: end the call soon. Called at most
     * once. NULL: the handler runs to its end. Set it before the handler returns. */
    void (*cancel)(struct rw_http_call *call);
    const char *why_canceled; /* for the peer, if it is still there */
    /* Everything that was written to the stream has been sent. May be NULL. */
    void (*drained)(struct rw_http_call *call);
    /* HTTP/2: gets the events of the socket. */
    void (*ready)(struct rw_http_call *call, unsigned events);
};

/* Which setting guards a route; see access.c. */
enum rw_http_guard {
    RW_HTTP_PUBLIC,
    RW_HTTP_SEARCH,
    RW_HTTP_INGEST,
    RW_HTTP_RPC,
    RW_HTTP_SCHEMAS,
    RW_HTTP_METRICS /* public, unless there are logins or an authorizer */
};

struct rw_http_route {
    const char *path; /* "*" stands for one segment, "**" for the rest; NULL ends a table */
    unsigned methods;
    enum rw_http_guard guard;
    void (*handle)(struct rw_http_call *call);
};

/* ---- parameters, from the URL and from a form in the body (params.c) ---- */

/* Decoded, NUL-terminated and in the call's arena; null when absent. */
struct rw_str rw_http_param(struct rw_http_call *call, const char *name);
/* The same for a parameter that may be repeated; index counts from 0. */
struct rw_str rw_http_param_at(struct rw_http_call *call, const char *name, size_t index);
/* Present, and neither "0" nor "false". */
bool rw_http_flag(struct rw_http_call *call, const char *name);
/* What the "*" of the route's path stood for, decoded; null when it has none. */
struct rw_str rw_http_wildcard(struct rw_http_call *call);

/* Unix time, finer than the wall clock: requests that follow each other have rising times. */
int64_t rw_http_arrival_ns(struct rw_http_call *call);

/* ---- whole answers (answer.c) ---- */

void rw_http_answer(struct rw_http_call *call, int status, const char *type, const void *body,
                    size_t n);
void rw_http_answer_text(struct rw_http_call *call, int status, const char *type, const char *text);
/* Frees the buffer; 503 when it has failed. */
void rw_http_answer_json(struct rw_http_call *call, int status, struct rw_buf *take_json);
/* 503 for codes that are worth another try, 500 for faults of the disk, else 400. */
int rw_http_status_of(int code);
/* {"error": text, "message": text}: Grafana and OTLP clients read the second name. */
void rw_http_fail(struct rw_http_call *call, int status, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* Adds the header that goes with status 401. */
void rw_http_ask_for_login(struct rw_http_call *call);

/* 429 with Retry-After; `quota` is the name of its key. */
void rw_http_fail_for_quota(struct rw_http_call *call, int32_t wait_ms, const char *quota);

/* ---- streams (answer.c) ---- */

/* Sends the head of a 200 answer whose length is unknown. */
void rw_http_stream_begin(struct rw_http_call *call, const char *type);
/* Switches to WebSocket. False: the request is no handshake, and the call has ended. */
bool rw_http_websocket_begin(struct rw_http_call *call);
/* One chunk, or one text message. */
void rw_http_stream_write(struct rw_http_call *call, const void *p, size_t n);
/* The peer reads more slowly than the handler writes: wait for drained(). */
bool rw_http_stream_is_full(const struct rw_http_call *call);
/* With a `failure`, a WebSocket closes with that reason, and a chunked answer is cut off so that no
 * client takes it for complete. */
void rw_http_stream_end(struct rw_http_call *call, const char *failure);
/* For a stream that is no WebSocket. Each line has its CRLF. Frees the buffer. */
void rw_http_stream_end_with_trailers(struct rw_http_call *call, struct rw_buf *take_lines);

/* ---- HTTP/2: the service's handler has the whole connection as one call ----
 */

struct rw_sock *rw_http_socket(struct rw_http_call *call);
/* Closes the connection and ends the call. */
void rw_http_hang_up(struct rw_http_call *call);

/* It comes from this machine, and not through a proxy that names another. */
bool rw_http_is_local_call(const struct rw_http_call *call);

/* What a caller that RW_HTTP_RPC has let in may not do, whatever the ACLs say. NULL: it may. */
struct rw_http_limits {
    const char *why_no_changes, *why_no_records;
    bool records_need_token;
};
struct rw_http_limits rw_http_limits_of(struct rw_http_call *call, const struct rw_http_request *r,
                                        bool is_user);

/* ---- what the peer prefers (negotiate.c) ---- */

/* What a header that lists choices ("gzip;q=0.5, *;q=0") says of `name`: thousandths, -1: it is not
 * named. */
int rw_http_quality(const char *header, const char *name);
/* Whether Accept prefers OpenMetrics 1.0.0 to plain text. */
bool rw_http_wants_openmetrics(const char *accept);
/* Whether Accept-Encoding takes gzip. */
bool rw_http_wants_gzip(const char *encodings);
