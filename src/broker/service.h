/*
 * What the runtime (shards, connections, start and stop) asks of the broker's content: partitions,
 * metadata, coordinators and the handlers of api/. One table, so that the runtime is tested with a
 * content of a few lines.
 */
#pragma once

#include "base/buf.h"
#include "broker/connection/request.h"
#include "broker/shard.h"

struct rw_http_call;
struct rw_http_route;
struct rw_scram_secret;

struct rw_service {
    const struct rw_handler_row *handlers;
    /* What the brokers' listener serves besides, and all that the controller's serves. May be NULL.
     */
    const struct rw_handler_row *broker_handlers, *controller_handlers;
    /* Starts a row's handler, as far as rights and quotas allow. */
    void (*admit)(struct rw_request *req, const struct rw_handler_row *row);
    /* For a client's new connection: milliseconds to leave it unread; -1: close it. May be NULL. */
    int32_t (*welcome)(struct rw_shard *s, const uint8_t ip[16]);
    /* Tables of HTTP routes, up to NULL. May be NULL. */
    const struct rw_http_route *const *routes;
    /* Takes over a connection that speaks HTTP/2; see http/handler.h. May be NULL. */
    void (*http2)(struct rw_http_call *call);
    /* Answers "/" for clients that want more than its line of text, or returns false. May be NULL.
     */
    bool (*home_page)(struct rw_http_call *call);

    /* A user's password of SCRAM, valid until the turn ends. RW_E_NOT_FOUND; RW_E_AGAIN: the
     * users are not known yet. May be NULL. */
    int (*scram_secret)(struct rw_shard *s, struct rw_str user, int mechanism,
                        struct rw_scram_secret *ret_secret);

    /* Opens data directories, recovers logs, replays metadata. On the thread that starts the
     * broker, may block; shards run already, but have no connections. Sets its pieces of the
     * broker. A failure must have undone itself. ret_err: words for the operator. */
    int (*open)(struct rw_broker *b, struct rw_err *ret_err);
    /* On each shard's thread, once, after open and before its first connection: sets the shard's
     * pieces. RW_E_NOMEM ends the start. */
    int (*start)(struct rw_shard *s);
    /* On shard 0, when all shards have started and the controller's listener is open. joined():
     * with RW_OK when clients may come; with an error, before or after that, when the broker must
     * stop. May be NULL, together with the next two. */
    void (*join)(struct rw_shard *zero,
                 void (*joined)(struct rw_shard *zero, int code, const struct rw_err *err));
    /* After join(), on shard 0: the first step of a stop, while everything still serves. */
    void (*leave)(struct rw_shard *zero, void (*left)(struct rw_shard *zero));
    /* After leave(), when only the controller's connections are left. */
    void (*disconnect)(struct rw_shard *zero, void (*done)(struct rw_shard *zero));
    /* Listeners of the service's own, on the first front shard: opened when all shards have
     * started, closed before any stops. listen() is then called on shard 0 too, if that is another,
     * and unlisten() on the other front shards. closed(arg) may come at once. Both may be NULL. */
    int (*listen)(struct rw_shard *s, struct rw_err *ret_err);
    void (*unlisten)(struct rw_shard *front, void (*closed)(void *arg), void *arg);
    /* Beside unlisten(): ends the calls of its own, which may outlive their connections. May be
     * NULL. */
    void (*end_calls)(struct rw_shard *front, void (*ended)(void *arg), void *arg);
    /* On a shard whose requests outlast the grace period of a stop: ends their waits for other
     * brokers. May be NULL. */
    void (*cancel_forwarded)(struct rw_shard *s);
    /* On each shard's thread, when connections are gone (all requests were canceled or done):
     * flush, close logs, end jobs and timers; then call stopped(s), at once or later, from this
     * shard. The shard's pieces are freed by then. Also called when start() was not, or failed. */
    void (*stop)(struct rw_shard *s, void (*stopped)(struct rw_shard *s));
    /* After all shards have stopped; the loops do not run any more. clean: leave the clean-shutdown
     * mark. Called only after open() succeeded. */
    void (*close)(struct rw_broker *b, bool clean);
    /* On shard 0. Adds one line of words per reason why the broker can not serve; none: it can. May
     * be NULL. */
    void (*unready)(struct rw_shard *s, struct rw_buf *reasons);
    /* On each shard, for a scrape: on shard 0 adds what the cluster has, with `each` the shard's
     * partitions one by one. RW_E_NOMEM. May be NULL. */
    int (*measure)(struct rw_shard *s, struct rw_metrics *sum, bool each);
    /* On each shard, after measure() on all: adds the lag of groups, and sends `then` to the same
     * shard. May be NULL. */
    void (*measure_lag)(struct rw_shard *s, struct rw_metrics *sum, struct rw_msg *then);
    /* SIGHUP: read again what may be read again. On shard 0. May be NULL. */
    void (*reload)(struct rw_shard *s);
};

/* The real one. */
extern const struct rw_service rw_service;
