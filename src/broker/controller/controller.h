/*
 * The controller: the one voter of the metadata quorum. It runs on shard 0, decides with meta/ on
 * an image of its own, and answers when what it decided is committed. It speaks Kafka's messages
 * and nothing else, and knows no shard's image: the broker beside it follows the log like any
 * other.
 */
#pragma once

#include "broker/config/config.h"
#include "base/arena.h"
#include "broker/shard.h"

/* A request on its way to the controller and back. The caller's memory; request, response and arena
 * are the controller's until done(). */
struct rw_controller_ask {
    int16_t api_key, version;
    const void *request;
    void *response; /* initialised by the controller, NULL: also made; it points into the arena */
    struct rw_arena *arena; /* or in the request */
    bool is_remote;         /* it came over the network */
    /* RW_OK: there is a response. RW_E_UNSUPPORTED: not a request for a controller. RW_E_CLOSED: it
     * has stopped. RW_E_NOMEM, RW_E_FULL: nothing was changed. Else the metadata log has failed. */
    int code;
    void (*done)(struct rw_controller_ask *a); /* on the asking shard, later, always */
    /* The controller's. */
    struct rw_msg msg;
    struct rw_link link;
    struct rw_shard *origin;
    int64_t until; /* the offset, or for a Fetch the time, that it waits for */
};

/* From any shard of a node that is the controller, once rw_controller_start() has run. */
void rw_controller_ask(struct rw_shard *s, struct rw_controller_ask *a);

/* On the starting thread, when the store is open: reads the metadata log, converts it if an earlier
 * version or Apache Kafka wrote it, begins a new epoch. Sets b->controller. */
RW_MUST int rw_controller_open(struct rw_broker *b, struct rw_err *ret_err);
/* Where it listens; from any thread. */
const struct rw_endpoint *rw_controller_endpoint(const struct rw_broker *b);
/* The next ones on shard 0. */
void rw_controller_start(struct rw_shard *zero);
/* RW_OK, or why the metadata log takes no more changes. */
int rw_controller_failure(const struct rw_shard *zero);
/* The connection of this broker's heartbeats has closed: its process may have ended. */
void rw_controller_suspect(struct rw_shard *zero, int32_t broker_id);
/* Fetches that wait for records are answered now, and later ones do not wait. */
void rw_controller_end_waits(struct rw_shard *zero);
/* Answers all that is open; stopped() comes at once or later. Also without a start. */
void rw_controller_stop(struct rw_shard *zero, void (*stopped)(struct rw_shard *zero));
/* After all shards have stopped. Code: whether everything is on disk. */
int rw_controller_close(struct rw_broker *b);
