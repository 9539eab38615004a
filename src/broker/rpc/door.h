/*
 * A call as a door sees it: messages go in, and messages and a status come out. tell_door() says
 * that there may be news: bytes in call->out, room for input, or the end. It may close the call.
 */
#pragma once

#include "base/assert.h"
#include "broker/rpc/methods.h"

enum { RW_RPC_CALLS_MAX = 4096 };

/* A door that sends for many calls at once. Initialise its link. */
struct rw_rpc_flush {
    struct rw_link link;
    void (*run)(struct rw_rpc_flush *f);
};

/* The calls of one front shard. */
struct rw_rpc_hub {
    struct rw_rpc *all;
    struct rw_shard *shard; /* NULL: it has not started */
    size_t held;
    struct rw_link calls, due, flushes;
    struct rw_link spares; /* the memory of calls that have ended */
    int n_calls, n_spares;
    uint32_t turn; /* spreads records without a key */
    struct rw_hook hook;
    struct rw_timer sweep, grace;
    struct rw_buf scratch, input; /* within one function: this room's, and the doors' */
    bool is_stopping;
    void (*stopped)(void *arg);
    void *stopped_arg;
};

/* The calls of a broker. */
struct rw_rpc {
    const struct rw_rpc_method *methods;
    size_t message_bytes_max;
    size_t ingest_bytes_max; /* raises that limit for logs; set by the service */
    /* Above this, no records are fetched and calls that stand still are ended. At twice as much,
     * input is refused. */
    size_t memory_bytes;
    _Atomic size_t held;
    _Atomic int n_calls; /* without twins */
    int n_hubs;
    struct rw_rpc_hub hubs[];
};

static inline struct rw_rpc_hub *rw_rpc_hub_of(const struct rw_shard *front)
{
    const int number = rw_front_number(front);
    RW_ASSERT(number >= 0);
    return &front->broker->rpc->hubs[number];
}

/* For broker->rpc. NULL: no memory. */
struct rw_rpc *rw_rpc_new_hubs(int n_fronts, const struct rw_rpc_method *methods,
                               size_t message_bytes_max, size_t share_bytes);
/* On each front shard, as is the next. */
void rw_rpc_start(struct rw_shard *front);
/* Ends all calls, those that write after their answers. stopped(arg) may come at once. Also when
 * the start was not made. */
void rw_rpc_stop(struct rw_shard *front, void (*stopped)(void *arg), void *arg);
/* After the loops have ended. all may be NULL. */
void rw_rpc_free(struct rw_rpc *all);

/* It runs at the end of the turn, after the calls. To take it back, remove its link. */
void rw_rpc_flush_later(struct rw_rpc_hub *hub, struct rw_rpc_flush *f);

/* For a shortage that will pass. OTLP exporters drop their batch after RESOURCE_EXHAUSTED. */
static inline enum rw_rpc_status rw_rpc_busy_status(const struct rw_rpc_method *method)
{
    return method->guard == RW_HTTP_INGEST ? RW_RPC_UNAVAILABLE : RW_RPC_RESOURCE_EXHAUSTED;
}

/* Returns NULL with words for that status. timeout_us 0: the client has named none. */
struct rw_rpc_call *rw_rpc_open(struct rw_rpc_hub *hub, const struct rw_rpc_method *method,
                                const struct rw_rpc_caller *caller, int64_t timeout_us,
                                const char **ret_why);
/* Nothing is done with its messages before. The name is copied. */
void rw_rpc_admit(struct rw_rpc_call *call, const struct rw_principal *who);
/* Takes the bytes of a whole message. */
void rw_rpc_put(struct rw_rpc_call *call, struct rw_buf *take_bytes);
void rw_rpc_end_input(struct rw_rpc_call *call);
/* False: let no more come for now. */
bool rw_rpc_wants_input(const struct rw_rpc_call *call);
/* Whether the call may hold what it does; if not, it has ended. */
bool rw_rpc_check_memory(struct rw_rpc_call *call);
size_t rw_rpc_message_bytes_max(const struct rw_rpc_call *call);
void rw_rpc_fail_too_large(struct rw_rpc_call *call);
/* Whether a message has begun to arrive: its sender must go on, when memory is short. */
void rw_rpc_note_partial(struct rw_rpc_call *call, bool is_partial);

static inline struct rw_slice rw_rpc_output(const struct rw_rpc_call *call)
{
    const size_t n = call->out.n - call->out_at;
    return rw_slice(n ? call->out.p + call->out_at : NULL, n);
}

void rw_rpc_took(struct rw_rpc_call *call, size_t n);
/* Cancels the call if it has not ended. The door must not touch it again. */
void rw_rpc_close(struct rw_rpc_call *call);
/* The same, but not from within tell_door(). A call that has not begun is freed at once, so that
 * those which are opened and cancelled in one turn do not take the places of others. */
void rw_rpc_close_now(struct rw_rpc_call *call);

/* "not_found", and the HTTP status that goes with it. (status.c) */
const char *rw_rpc_status_name(enum rw_rpc_status status);
int rw_rpc_http_status(enum rw_rpc_status status);

/* ---- between call.c and messages.c ---- */

/* The first step of every call. */
rw_rpc_step rw_rpc_await_request;
void rw_rpc_drop_messages(struct rw_rpc_call *call);
