/* The network of a quorum: messages, not bytes. They are lost, late, doubled and out of order. */
#pragma once

#include "sim/quorum/node.h"

/* A request on its way, and then the reply to it on the way back. */
struct rw_qsim_message {
    struct rw_sim_event event;
    struct rw_link link; /* while its server holds it */
    int asker, incarnation, server;
    uint16_t port;
    uint64_t number;
    enum { RW_QSIM_REQUEST, RW_QSIM_REPLY, RW_QSIM_REFUSAL } stage;
    int64_t held_until_us; /* by the server's clock; 0: it has not been held */
    struct rw_raft_request request;
    struct rw_raft_reply reply;
    /* With the reply: the batches behind `after` up to `last`, or a piece of the snapshot `last`.
     */
    const struct rw_qsim_batch *after, *last;
};

extern struct rw_qsim_weather {
    int64_t latency_us;                  /* at most, of an ordinary message */
    unsigned lost, late, doubled, reset; /* of a thousand */
    int batches_max;                     /* in a reply */
    int64_t cut_until_us[RW_QSIM_NODES + 1][RW_QSIM_NODES + 1]; /* from, to */
    int64_t last_arrival_us; /* of the messages sent so far; set by wire.c */
    bool (*passes)(const struct rw_qsim_message *m); /* may be NULL */
} rw_qsim_weather;

/* A node that moves gets its port + RW_QSIM_PORT_STEP. */
enum { RW_QSIM_PORT_STEP = 100 };

/* Exactly one rw_qsim_node_replied() follows, unless the node ends first. */
void rw_qsim_call(struct rw_qsim_node *n, const struct rw_raft_action *send);
void rw_qsim_answer(struct rw_qsim_message *take_message);
/* The process has ended, and its kernel resets the calls that it has held. */
void rw_qsim_refuse(struct rw_qsim_message *take_message);
