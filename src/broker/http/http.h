/*
 * The broker's HTTP/1.1 server: monitoring, and the routes of the service. New, bind, open and free
 * come before the loops run and after. Serve is for the first front shard; drain and close are for
 * each, beginning with the first.
 */
#pragma once

#include "base/buf.h"
#include "broker/shard.h"

struct rw_http;

struct rw_http_access {
    const char *mode;  /* "off", "local" or "on" */
    const char *token; /* NULL or "": none is asked for */
    const char *user;  /* whom it stands for; NULL: the anonymous one */
};

/* The settings for routes that read or write logs. */
struct rw_http_policy {
    struct rw_http_access search, ingest, rpc, schemas;
    bool rpc_is_read_only, has_authorizer, are_metrics_open;
    bool is_for_developer; /* rollway dev */
    const char *hosts;     /* further names of the broker, with commas; may be NULL */
    size_t body_bytes_max;
    size_t other_bodies_bytes; /* a large body is refused while the others take more; 0: never */
};

struct rw_http_args {
    struct rw_http_policy policy;
    struct rw_broker *broker;
    int64_t files_max; /* descriptors that the process may have */
    /* Refuse requests whose Host is neither an address nor localhost, so that a web page can not
     * reach a developer's broker through a name of its own (DNS rebinding). */
    bool check_host;
    /* On shard 0. Adds a line per reason why the broker is not ready; none: it is. */
    void (*unready)(void *arg, struct rw_buf *reasons);
    void *arg;
};

struct rw_http *rw_http_new(const struct rw_http_args *args);
RW_MUST int rw_http_bind(struct rw_http *h, const char *host, uint16_t port,
                         struct rw_err *ret_err);
uint16_t rw_http_port(const struct rw_http *h);
RW_MUST int rw_http_open(struct rw_http *h);
/* Opens the routes that need the broker's data; they answer 503 before. */
void rw_http_serve(struct rw_http *h);
/* Closes them again and cancels their calls; drained(arg) follows the last one, perhaps at once. */
void rw_http_drain(struct rw_http *h, struct rw_shard *front, void (*drained)(void *arg),
                   void *arg);
/* Ends all connections; closed(arg) is called when none is left, perhaps at once. */
void rw_http_close(struct rw_http *h, struct rw_shard *front, void (*closed)(void *arg), void *arg);
/* After close, or when it was never opened. h may be NULL. */
void rw_http_free(struct rw_http *h);
