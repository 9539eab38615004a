/*
 * How a handler passes its request to a coordinator. The ask has the request's `in`, `out`, arena,
 * version and client. A handler is a constant struct rw_api_ask and one of these calls.
 */
#pragma once

#include "broker/api/api.h"
#include "broker/coordinator/cell.h"

struct rw_api_ask {
    enum rw_coordinator kind;
    void (*decide)(struct rw_machine *m, struct rw_ask *a);
    /* Puts an error of the runtime (cell.h) into a->out, for a->item. On the request's shard.
     * NULL: the answer has nothing but its error code. */
    void (*refuse)(struct rw_ask *a, int16_t error);
    /* Called in place of rw_request_done(). May be NULL. */
    void (*then)(struct rw_request *req);
    void (*write_barrier)(struct rw_machine *m); /* see struct rw_cell_ask */
    bool parks;       /* decide() may park: the ask is canceled with its connection */
    bool needs_space; /* see struct rw_cell_ask */
    /* For rw_api_ask(), when decide() may create a group: the error if a group of the other kind,
     * share or consumer, has that id. Not for commits: a later request can overtake the check. */
    int16_t id_taken;
    /*
     * Clients send a share group's requests to its consumer-group coordinator, which passes them on
     * when another broker has the cell. narrow() cuts a copy of the request down to a->item; false:
     * there is nothing to ask. Without it the whole request goes. merge() puts that broker's answer
     * into a->out. Without that, the request is never passed on.
     */
    bool (*narrow)(const struct rw_ask *a, void *copy);
    void (*merge)(struct rw_ask *a, const void *answer);
};

/* The merge() of a request that goes as a whole. */
void rw_api_merge_whole(struct rw_ask *a, const void *answer);

/* It was passed on by another broker, and goes no further. */
static inline bool rw_api_is_passed_on(const struct rw_request *req)
{
    return req->conn->party == RW_PARTY_BROKERS;
}

/* Asks the cell of `key`. These calls use req->state. */
void rw_api_ask(struct rw_request *req, const struct rw_api_ask *how, struct rw_str key);
/* One ask for each key, with a->item counting them; never on two threads at a time. */
void rw_api_ask_each(struct rw_request *req, const struct rw_api_ask *how,
                     const struct rw_str *keys, int32_t n);
/* Where a list's answer names the coordinators whose part it lacks. */
struct rw_api_left_out {
    int32_t *n;
    struct rw_str **sentences;
};

/* The same with one ask for each cell that runs on this broker. Those that are broken or have no
 * leader are named, and are no error. */
void rw_api_ask_all(struct rw_request *req, const struct rw_api_ask *how,
                    struct rw_api_left_out left_out);

/* For then(): another broker has answered this item, its then() included. */
bool rw_api_was_answered_elsewhere(const struct rw_request *req, int32_t item);

/* Creates the coordinator's topic if it is missing, as rw_api_ask() and rw_api_ask_each() do.
 * then() comes at once or later; rw_cell_index() tells whether it worked. */
void rw_api_need_coordinator(struct rw_request *req, enum rw_coordinator kind,
                             void (*then)(struct rw_request *req));

/* For other brokers: the check of rw_api_ask.id_taken. */
rw_handler rw_handle_find_group;
