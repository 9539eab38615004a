/*
 * One call of a method, whichever door it came by, and what a method may do with it. Everything
 * happens on its connection's front shard. The doors' side is in door.h.
 *
 * A method is a chain of steps. The first runs when the request has been decoded and its rights
 * are checked. Each step ends the call or names the next one. Steps run at the end of a turn of the
 * loop, never inside each other, and none runs after the call has ended. A function here that fails
 * ends the call itself: its caller only returns.
 */
#pragma once

#include "broker/connection/inner.h"
#include "broker/http/handler.h"
#include "broker/metadata/view.h"
#include "broker/rpc/pb.h"

/* The numbers are gRPC's. */
enum rw_rpc_status {
    RW_RPC_OK = 0,
    RW_RPC_CANCELLED = 1,
    RW_RPC_UNKNOWN = 2,
    RW_RPC_INVALID_ARGUMENT = 3,
    RW_RPC_DEADLINE_EXCEEDED = 4,
    RW_RPC_NOT_FOUND = 5,
    RW_RPC_ALREADY_EXISTS = 6,
    RW_RPC_PERMISSION_DENIED = 7,
    RW_RPC_RESOURCE_EXHAUSTED = 8,
    RW_RPC_FAILED_PRECONDITION = 9,
    RW_RPC_ABORTED = 10,
    RW_RPC_OUT_OF_RANGE = 11,
    RW_RPC_UNIMPLEMENTED = 12,
    RW_RPC_INTERNAL = 13,
    RW_RPC_UNAVAILABLE = 14,
    RW_RPC_DATA_LOSS = 15,
    RW_RPC_UNAUTHENTICATED = 16
};

enum {
    RW_RPC_PREFIX = 5,                /* before each message: is it compressed, and its length */
    RW_RPC_MESSAGE_BYTES = 128 << 10, /* a message of a stream is sent once it has this size */
    RW_RPC_PATIENCE_US = 30000000,    /* how long errors that may pass are waited out */
    RW_RPC_PAUSE_US = 100000          /* between two attempts */
};

struct rw_rpc_call;
typedef void rw_rpc_step(struct rw_rpc_call *call);

struct rw_rpc_message {
    struct rw_link link;
    struct rw_buf bytes;
    void *in; /* decoded, without the method's `bulk` field */
    struct rw_arena arena;
    size_t held;
    uint64_t room[24]; /* lent to the arena */
};

/* What the door knows of who calls. */
struct rw_rpc_caller {
    struct rw_net_peer peer;
    struct rw_principal who; /* from rw_rpc_admit() on */
    struct rw_http_limits limits;
    const char *topic, *tenant; /* X-Rollway-Topic and X-Scope-OrgID; "": none */
    bool is_twin; /* of a call on another shard, which is the one that counts; relay.c */
};

struct rw_rpc_call {
    struct rw_shard *shard;
    const struct rw_rpc_method *method;
    struct rw_rpc_caller caller;
    struct rw_rpc_message *first; /* lives as long as the call */
    const void *in;               /* the same, decoded */
    struct rw_arena arena;        /* likewise: a stream must not go on taking from it */
    struct rw_buf out;            /* messages with their prefixes */

    /* The method's. */
    void *state;
    rw_rpc_step *ending;  /* the call has just ended: cancel what is not an ask. May be NULL. */
    rw_rpc_step *release; /* nothing is away any more: free the state. May be NULL. */
    int away;             /* asks and jobs that keep the call in memory; wake it when one is back */
    bool finishes;        /* at a stop of the broker, the method ends the call itself, soon */
    bool settles;         /* likewise when the client leaves: it first stores what that has sent */

    /* For both. */
    bool has_ended;
    bool is_left; /* by its client, and it settles: its input has ended, nobody reads its output */
    bool is_cut;  /* messages were dropped, perhaps in the middle of one */
    enum rw_rpc_status status;
    const char *why; /* with a status that is not OK */

    /* The door's. */
    void (*tell_door)(struct rw_rpc_call *call); /* NULL: it has let go */
    void *door;
    size_t out_at;   /* what the door has taken of `out` */
    bool compresses; /* the answers, with gzip */

    /* This room's. */
    bool is_admitted, input_has_ended, input_is_partial, step_repeats, has_said_ending;
    int awaited; /* asks without an answer */
    struct rw_rpc_hub *hub;
    struct rw_link link, due;
    struct rw_link inbox, asks;
    size_t inbox_bytes;
    rw_rpc_step *step;
    struct rw_timer alarm, deadline;
    int64_t step_at_us, failing_since_us, moved_us;
    uint64_t rights_seen; /* rw_access_changes() at the last check */
    size_t held, out_held;
    struct rw_conn inner; /* its shard is NULL until it is needed */
};

/* ---- steps (call.c) ---- */

/* Runs once, when all asks have their answers. */
void rw_rpc_then(struct rw_rpc_call *call, rw_rpc_step *step);
/* Runs at once and whenever something may have changed: an answer, a message, room for output, the
 * time of rw_rpc_wake_in(). */
void rw_rpc_repeat(struct rw_rpc_call *call, rw_rpc_step *step);
void rw_rpc_wake(struct rw_rpc_call *call);
/* Only the earliest counts: a step names its times anew whenever it runs. */
void rw_rpc_wake_in(struct rw_rpc_call *call, int64_t us);
/* Whether that time has come. If not, the call is woken then. */
bool rw_rpc_is_time(struct rw_rpc_call *call, int64_t at_us);
bool rw_rpc_is_stopping(const struct rw_rpc_call *call);

static inline int64_t rw_rpc_now_us(const struct rw_rpc_call *call)
{
    return rw_shard_now_us(call->shard);
}

/* Instead of the first step of a method that takes one message: it runs on the first front shard,
 * and this call passes its answers on. (relay.c) */
void rw_rpc_relay(struct rw_rpc_call *call);

/* ---- ends (call.c, status.c); the first one counts ---- */

void rw_rpc_end(struct rw_rpc_call *call);
void rw_rpc_fail(struct rw_rpc_call *call, enum rw_rpc_status status, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* The status for a missing right: who has not logged in is asked to. */
static inline enum rw_rpc_status rw_rpc_refusal(const struct rw_rpc_call *call)
{
    return call->caller.who.name ? RW_RPC_PERMISSION_DENIED : RW_RPC_UNAUTHENTICATED;
}

void rw_rpc_no_memory(struct rw_rpc_call *call);
/* For a call that settles, when it has. */
void rw_rpc_end_if_left(struct rw_rpc_call *call);
void rw_rpc_fail_err(struct rw_rpc_call *call, const struct rw_err *err);
/* With one of Kafka's errors. `detail` may be null. */
void rw_rpc_fail_kafka(struct rw_rpc_call *call, int16_t error, struct rw_str detail);
/* PERMISSION_DENIED for another reason than a missing right, with a line in the audit log. */
void rw_rpc_deny(struct rw_rpc_call *call, const char *why);
/* Whether to try again after this error; if not, the call has ended. *since_us: when the trouble
 * began; set it to 0 after a success. */
bool rw_rpc_bears(struct rw_rpc_call *call, int16_t error, struct rw_str detail, int64_t *since_us);
/* False: error is 0. Otherwise `again` runs after a pause, or the call has ended. */
bool rw_rpc_retries(struct rw_rpc_call *call, int16_t error, struct rw_str detail,
                    rw_rpc_step *again);

/* ---- messages (messages.c) ---- */

/* The next one after the first, decoded and with its rights checked. NULL: none now. */
struct rw_rpc_message *rw_rpc_next(struct rw_rpc_call *call);
bool rw_rpc_input_is_over(const struct rw_rpc_call *call);
/* Of the first message only the bytes go. m may be NULL. */
void rw_rpc_message_free(struct rw_rpc_call *call, struct rw_rpc_message *m);

/* What is added to call->out between the two is one message. */
size_t rw_rpc_begin(struct rw_rpc_call *call);
void rw_rpc_send(struct rw_rpc_call *call, size_t begun);
/* The same, but an empty one is not sent. */
void rw_rpc_send_any(struct rw_rpc_call *call, size_t begun);
/* Sends a struct of protobuf-c, or an empty message for NULL, and ends the call. */
void rw_rpc_reply(struct rw_rpc_call *call, const void *message);
/* The client reads more slowly than the method writes. The call is woken when that changes. */
bool rw_rpc_is_full(const struct rw_rpc_call *call);

/* ---- memory ---- */

/* Counts what a call holds outside its arena: replaces what *held says by `now`. */
void rw_rpc_hold(struct rw_rpc_call *call, size_t *held, size_t now);
bool rw_rpc_is_short_of_memory(const struct rw_rpc_call *call);
/* Whether more records may be fetched. If not, the call is woken to look again. */
bool rw_rpc_has_room(struct rw_rpc_call *call);

/* These are in the call's arena. Zeroed elements; NULL is a failure also for n == 0. */
void *rw_rpc_array(struct rw_rpc_call *call, size_t n, size_t size);
void *rw_rpc_new(struct rw_rpc_call *call, const ProtobufCMessageDescriptor *d);
/* For a repeated field: pointers to n new messages. */
void *rw_rpc_list(struct rw_rpc_call *call, const ProtobufCMessageDescriptor *d, size_t n);
int32_t *rw_rpc_ids(struct rw_rpc_call *call, const int32_t *ids, int32_t n, size_t *ret_n);
/* For a string field: valid UTF-8, and never NULL. */
const char *rw_rpc_text(struct rw_rpc_call *call, struct rw_str text);

/* Adds a sentence to a repeated field, unless that has it, or a hundred others. */
void rw_rpc_add_finding(struct rw_rpc_call *call, const char ***list, size_t *n, const char *format,
                        ...) __attribute__((format(printf, 4, 5)));
#define RW_RPC_FINDING(call, message, field, ...)                                                  \
    rw_rpc_add_finding(call, &(message)->field, &(message)->n_##field, __VA_ARGS__)

/* ---- the image; what is taken from it is valid until the step returns ---- */

static inline const struct rw_meta *rw_rpc_meta(const struct rw_rpc_call *call)
{
    return &call->shard->view->meta;
}

static inline int32_t rw_rpc_here(const struct rw_rpc_call *call)
{
    return rw_config_broker(call->shard->config)->node_id;
}

/* These fail with NOT_FOUND. (status.c) */
const struct rw_meta_topic *rw_rpc_topic(struct rw_rpc_call *call, const char *name);
const struct rw_meta_topic *rw_rpc_same_topic(struct rw_rpc_call *call, const char *name,
                                              struct rw_uuid id);
bool rw_rpc_has_partition(struct rw_rpc_call *call, const struct rw_meta_topic *t, int32_t index);
bool rw_rpc_has_broker(struct rw_rpc_call *call, int32_t id);
