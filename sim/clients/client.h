/*
 * A client: a process with a loop, the brokers' own rw_peer for its connections, and one function
 * that runs on a stack of its own, so that it can wait for an answer in the middle of a line. One
 * that is killed begins that function again a little later.
 */
#pragma once

#include <ucontext.h>
#include "broker/peer/peer.h"
#include "sim/checks/history.h"
#include "sim/world/loop.h"
#include "wire/api.h"
#include "wire/error.h"
#include "wire/messages.h"

enum { RW_SIM_CLIENTS = 24 };

enum rw_sim_coordinator { RW_SIM_GROUP, RW_SIM_TRANSACTION };

struct rw_sim_client;

struct rw_sim_role {
    const char *name;
    void (*work)(struct rw_sim_client *c);
    enum rw_sim_topic topic; /* as far as the work has one */
    int32_t partition;
};

struct rw_sim_client {
    struct rw_sim_role role;
    struct rw_sim_process process;
    struct rw_sim_event start, first_step;
    bool is_done;
    /* From here on all is forgotten when it is killed. */
    struct rw_sim_loop loop;
    struct rw_broker broker;
    struct rw_shard shard;
    struct rw_peer *peers[RW_SIM_NODES + 1];
    struct rw_arena arena; /* of all its answers */
    ucontext_t own, outside;
    struct rw_timer alarm;
    int n_calls;
    unsigned n_unanswered; /* calls that may have been carried out, or may still be */
    struct rw_sim_silence {
        int timeouts;    /* in a row */
        int64_t last_us; /* of them */
    } silences[RW_SIM_NODES + 1];
    struct rw_sim_route {
        struct rw_uuid id;
        int32_t leader[RW_SIM_PARTITIONS], epoch[RW_SIM_PARTITIONS]; /* leader <= 0: unknown */
    } routes[RW_SIM_TOPICS];
    int coordinators[2]; /* 0: unknown */
};

/* ---- from outside ---- */

void rw_sim_clients_begin(void);
void rw_sim_client_add(struct rw_sim_role role);
struct rw_sim_client *rw_sim_any_client(void);
void rw_sim_client_kill(struct rw_sim_client *c);
/* calling() is told once, of the next call that anybody makes. NULL: nobody is. */
void rw_sim_clients_watch(void (*calling)(struct rw_sim_client *c, int node));
/* Each is to succeed with one more step, and end. */
void rw_sim_clients_finish(void);
/* One that has not ended, and has this work unless that is NULL. NULL: none. */
struct rw_sim_client *rw_sim_busy_client(void (*work)(struct rw_sim_client *c));
void rw_sim_clients_end(void);

/* ---- from its work ---- */

void rw_sim_sleep(struct rw_sim_client *c, int64_t us);
/* Takes steps until one that began after rw_sim_clients_finish() returns true. */
void rw_sim_take_steps(struct rw_sim_client *c, bool (*step)(struct rw_sim_client *c, void *state),
                       void *state);
bool rw_sim_is_finishing(void);

/* The answer; NULL: there was none. node <= 0 never answers. */
void *rw_sim_call(struct rw_sim_client *c, int node, int16_t api_key, int16_t version,
                  const void *request);
/* Several on one connection, without waiting in between. The network holds back all but the first
 * n_prompt for late_us. A call without an answer has no `response`. */
void rw_sim_call_all(struct rw_sim_client *c, int node, struct rw_peer_request *calls, int n,
                     int n_prompt, int64_t late_us);
/* What a request is given to wait in the broker. */
int32_t rw_sim_timeout_ms(void);

/* ---- routes.c ---- */

int rw_sim_any_broker(void);
/* Asks once if they do not know. <= 0: nobody, for now. */
int rw_sim_leader(struct rw_sim_client *c, enum rw_sim_topic topic, int32_t partition);
int rw_sim_coordinator(struct rw_sim_client *c, enum rw_sim_coordinator kind, const char *key);
/* After an error: forgets whom to ask, and waits a little. Returns false, for the caller to. */
bool rw_sim_back_off(struct rw_sim_client *c);
