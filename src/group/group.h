/*
 * The group coordinator as a machine (machine/machine.h) on a partition of __consumer_offsets.
 * Each function here decides one Kafka request: the ask's `in` and `out` are that request's
 * structs.
 */
#pragma once

#include "machine/machine.h"

extern const struct rw_machine_type rw_group_machine;

enum rw_assignor { RW_ASSIGNOR_UNIFORM, RW_ASSIGNOR_RANGE };
enum { RW_ASSIGNORS = 2 };

/* The broker's settings. */
struct rw_group_config {
    int64_t retention_ms, retention_check_ms, metadata_bytes_max;
    /* Classic groups. */
    int64_t initial_delay_ms, session_min_ms, session_max_ms, size_max;
    /* KIP-848 groups. */
    bool consumer_protocol, may_upgrade, may_downgrade;
    int64_t consumer_session_ms, consumer_heartbeat_ms, consumer_size_max;
    enum rw_assignor default_assignor;
    bool has_assignor[RW_ASSIGNORS];
    /* A member's pattern matches only what it may describe. The text outlives the machine. */
    bool has_authorizer, is_open_without_acl;
    const char *super_users;
};

void rw_group_configure(struct rw_machine *m, const struct rw_group_config *config);

/* The machine's only effect: a line for the broker's log. Long texts are cut. */
struct rw_group_event {
    struct rw_effect effect;
    const char *what;
    int32_t generation;
    char group[128], member[128], reason[256];
};

typedef void rw_group_decision(struct rw_machine *m, struct rw_ask *a);

rw_group_decision rw_group_join, rw_group_sync, rw_group_heartbeat, rw_group_leave;
rw_group_decision rw_group_consumer_heartbeat;
rw_group_decision rw_group_offset_commit, rw_group_txn_offset_commit, rw_group_offset_delete;
/* These fill element a->item of the answer's array, which the caller has allocated. OffsetFetch has
 * that array from version 8 on. */
rw_group_decision rw_group_offset_fetch, rw_group_describe, rw_group_consumer_describe,
    rw_group_delete;
/* Writes a record that changes no state, here or in Apache Kafka. */
void rw_group_write_barrier(struct rw_machine *m);
/* Adds this machine's groups to the answer. */
rw_group_decision rw_group_list;
/* Adds one, if it passes the filters of the request. state and type are static strings. */
void rw_group_list_add(struct rw_ask *a, struct rw_str id, struct rw_str protocol,
                       const char *state, const char *type);

/* An answer that has this error for everything that was asked. */
void rw_group_offset_commit_refuse(struct rw_ask *a, int16_t error);
void rw_group_txn_offset_commit_refuse(struct rw_ask *a, int16_t error);
void rw_group_offset_fetch_refuse(struct rw_ask *a, int16_t error);
