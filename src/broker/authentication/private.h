/* Between the files of this room. */
#pragma once

#include "broker/authentication/gate.h"

/* The settings as one listener sees them. */
struct rw_gate_settings {
    struct rw_settings base;
    const struct rw_config *config;
    const char *listener, *mechanism; /* the latter may be NULL */
};

struct rw_gate_settings rw_gate_settings(const struct rw_config *config, const char *listener,
                                         const char *mechanism);

/* What making a gate needs. */
struct rw_gate_maker {
    const struct rw_env *env;
    const struct rw_config *config;
    struct rw_arena *arena;
    struct rw_err *err;
};

/* A class of Java's is named that would decide who gets in: refused, unless it is one of Kafka's
 * own in `known`, which is a list with blanks around each. */
RW_MUST int rw_gate_check_class(const struct rw_gate_maker *m, const char *key, const char *class,
                                const char *known);
/* Sets the gate's SASL by the settings of `listener`. */
RW_MUST int rw_gate_read_logins(const struct rw_gate_maker *m, const char *listener,
                                struct rw_gate *gate);
RW_MUST int rw_way_read_login(const struct rw_gate_maker *m, const char *mechanism_key,
                              struct rw_way_out *way);
void rw_gate_tell_certificate(const struct rw_env *env, const char *listener, struct rw_tls *tls);
/* What a token must say to that listener. */
struct rw_jwt_rules rw_gate_token_rules(const struct rw_gate_settings *s);

/* Sets g->provider by rollway.console.oidc.*, with the claims' names of `listener`. */
RW_MUST int rw_gates_read_provider(const struct rw_gate_maker *m, const char *listener,
                                   struct rw_gates *g);

/* own_tokens.c. RW_E_NOMEM. */
RW_MUST int rw_ways_make_token_caches(struct rw_gates *g);
void rw_ways_free_token_caches(struct rw_gates *g);
RW_MUST int rw_own_tokens_watch(struct rw_shard *zero);
void rw_own_tokens_unwatch(struct rw_shard *zero);
