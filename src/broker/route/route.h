/*
 * The one way to send a request to a broker by its id: to another at its listener for brokers, or
 * to this one's handlers. Each shard has a pool of connections, made on demand and closed when
 * idle. Nothing is tried again here. For the leaders of partitions, see to_leaders.h.
 */
#pragma once

#include "broker/peer/peer.h"

/* A connection answers in order, so a request shares one only when its lane has no more, and never
 * with what it waits for itself. Each keeps its own time-out. */
enum rw_lane {
    RW_LANE_ALONE,   /* a connection to itself: for whatever may wait long, or for others */
    RW_LANE_QUICK,   /* what is answered from memory */
    RW_LANE_APPENDS, /* records, until they are committed */
    RW_LANE_MARKERS,
    RW_LANE_COORDINATORS, /* questions whose answers wait for a commit */
    /* The same as RW_LANE_ALONE and RW_LANE_COORDINATORS, for a client of this broker. */
    RW_LANE_CALLS,
    RW_LANE_MEMBERS
};

/* For requests that wait for a commit: well above the time after which the other side gives up. */
enum { RW_ROUTE_WRITE_TIMEOUT_US = 15000000 };

struct rw_conn;

/* The body is encoded before rw_route_ask() returns. The codes are those of a peer's request, and:
 * RW_E_CLOSED also when the broker was fenced meanwhile; RW_E_NOT_FOUND: the image has no address
 * for it; RW_E_LIMIT: too many are alone; RW_E_CANCELED: by rw_route_cancel(), or this broker
 * stops; RW_E_UNSUPPORTED: a request of our own, for a broker of Apache Kafka. */
struct rw_route_request {
    struct rw_node_request base; /* its version is lowered to what the broker knows */
    int32_t broker;
    enum rw_lane lane;
    /* Not NULL: if the broker is this one, its handler is called on this connection of
     * connection/inner.h. Then there is no time-out, the response lives until rw_route_release(),
     * and the body of a Produce must stay until done(). */
    struct rw_conn *local;
    /* Asked before the records of such a Fetch are read. False: RW_E_FULL. May be NULL. */
    bool (*may_load)(struct rw_route_request *r, size_t bytes);
    /* Not NULL: in place of a lane, for a client's state that ends with its connection. It is made
     * when it is needed, and freed by the caller. */
    struct rw_peer **own_connection;

    size_t bytes; /* that rw_route_release() will free */

    /* route.c's. */
    struct rw_route_connection *connection;
    struct rw_link link;
    struct rw_peer_request call;
    struct rw_msg ending;
    /* local.c's. */
    struct rw_routes *routes;   /* kept alive while a handler of this broker has the request */
    struct rw_request *handled; /* NULL: it goes over the network */
    struct rw_job load;
    uint8_t *records;
    bool is_being_sent, is_cold;
};

/* The shard must not finish stopping before done() was called. */
void rw_route_ask(struct rw_shard *s, struct rw_route_request *r);
/* Before done(). A request that has its connection to itself ends now, and the other broker sees
 * that close; a local handler is told; one in a shared lane takes its course. */
void rw_route_cancel(struct rw_route_request *r);
/* For one with `local`, after done() has returned. */
void rw_route_release(struct rw_route_request *r);
/* Kafka's error for a request's code. */
int16_t rw_route_error(int code);

/* ---- for service.c ---- */

RW_MUST int rw_routes_start(struct rw_shard *s);
void rw_routes_metadata_changed(struct rw_shard *s);
/* Cancels the requests in all lanes. New ones can still be sent. */
void rw_routes_cancel(struct rw_shard *s);
/* Cancels all requests, and those that follow. Also when the start was not made.
 * stopped() is called, at once or later, when the requests to this broker have ended too. */
void rw_routes_stop(struct rw_shard *s, void (*stopped)(struct rw_shard *s));
