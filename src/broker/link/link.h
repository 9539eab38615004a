/*
 * The broker's way to the active controller: by mailbox when that is in this process, else over
 * the network. Whoever asks need not know which.
 */
#pragma once

#include "base/arena.h"
#include "broker/metadata/view.h"

/* One of Kafka's requests to the controller. The struct, the request and the arena are the link's
 * from rw_link_ask() until done(). */
struct rw_link_ask {
    int16_t api_key, version;
    const void *request;
    void *response;         /* set with RW_OK; in the arena */
    struct rw_arena *arena; /* another shard works in it meanwhile */
    int64_t timeout_us;     /* so long a controller is looked for and waited for */
    /* RW_OK: a controller has answered, perhaps with an error of Kafka's. RW_E_TIMEOUT, RW_E_CLOSED:
     * none has, and it may or may not have acted. RW_E_NOMEM. */
    int code;
    void (*done)(struct rw_link_ask *a); /* on the asking shard; later, always, also at a stop */

    /* The link's own. */
    struct rw_msg msg;
    struct rw_shard *origin;
};

/* From any shard. */
void rw_link_ask(struct rw_shard *s, struct rw_link_ask *a);
