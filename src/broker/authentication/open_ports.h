/*
 * Who gets in without a login. It is decided once for the node: when one of its ports asks for a
 * login, HTTP, gRPC and syslog do too, unless a setting lets anonymous callers in
 * (docs/internals/design/security.md).
 */
#pragma once

#include "broker/authentication/gate.h"

/* The routes of the HTTP port that a setting can open. */
enum rw_routes_kind {
    RW_ROUTES_SEARCH,
    RW_ROUTES_INGEST,
    RW_ROUTES_RPC,
    RW_ROUTES_SCHEMAS,
    RW_ROUTES_METRICS
};

/* A setting opens them to anonymous callers. */
bool rw_routes_are_opened(const struct rw_config *config, enum rw_routes_kind routes);
/* g may be NULL. */
bool rw_gates_demand_login(const struct rw_gates *g);
/* Whether a caller without a login gets in as ANONYMOUS, as far as logins go. is_local: it is on
 * this machine. */
bool rw_gates_admit_anonymous(const struct rw_gates *g, const struct rw_config *config,
                              enum rw_routes_kind routes, bool is_local);
/* Whether syslog takes senders without a certificate. */
bool rw_gates_admit_syslog(const struct rw_gates *g, const struct rw_config *config);
/* Whether it listens and can take no sender at all: it wants certificates, and asks for none. */
bool rw_gates_shut_syslog(const struct rw_gates *g, const struct rw_config *config);

/* Appends the ports beyond loopback that let in whoever reaches them, with commas. */
void rw_gates_print_open(const struct rw_gates *g, const struct rw_config *config,
                         struct rw_buf *out);
/* Logs them, and a syslog port that takes nobody. */
void rw_gates_tell_open(const struct rw_gates *g, const struct rw_config *config,
                        const struct rw_env *env);
