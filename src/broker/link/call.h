/* One attempt to ask the controller, from shard 0: by mailbox, or over one of the link's peers. */
#pragma once

#include "auth/principal.h"
#include "broker/controller/controller.h"
#include "broker/peer/peer.h"

struct rw_link_call {
    int16_t api_key, version;
    const void *request;
    const struct rw_principal *client; /* for whom; NULL: the broker asks for itself */
    struct rw_arena *arena;
    int64_t timeout_us;                   /* over the network only */
    void (*done)(struct rw_link_call *c); /* later, always */
    void *response;
    /* Of struct rw_peer_call or struct rw_controller_ask. RW_E_AGAIN, from both: that controller is
     * not the active one, and has done nothing. */
    int code;
    bool was_local;

    struct rw_uplink *uplink;
    union {
        struct rw_peer_call remote;
        struct rw_controller_ask local;
    };
};
