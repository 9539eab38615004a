/*
 * Checks a password or a token against a gate: for SASL, and for HTTP and gRPC. Hashing and the
 * fetching of keys are jobs. A refusal is logged, and comes after the gate's delay.
 */
#pragma once

#include "broker/authentication/gate.h"

struct rw_credentials {
    /* The caller's; the rest is zero. */
    struct rw_shard *shard;
    const struct rw_gate *gate;
    struct rw_net_peer peer;
    void (*done)(struct rw_credentials *c);
    /* Logs, counts and audits a refusal: rw_login_tell_failure() of connection/login.h. */
    void (*tell_failure)(struct rw_shard *s, const struct rw_net_peer *peer, const char *what,
                         const char *user, const char *why);

    /* RW_OK; RW_E_AUTH; RW_E_AGAIN: nobody knows now, and the client should try again. */
    int code;
    const char *user;   /* lives until rw_credentials_deinit() */
    const char *groups; /* likewise; as in struct rw_principal */
    int64_t ends_ms;    /* Unix time; INT64_MAX: never */

    /* credentials.c's. */
    struct rw_arena arena;
    struct rw_timer timer;
    struct rw_job job;
    int64_t asked_us;
    struct rw_jwt jwt;
    struct rw_password_trial *trial;
};

/*
 * True: the result is there. False: done() will be called, within some seconds; there is no
 * canceling. The texts are copied.
 */
bool rw_credentials_check_token(struct rw_credentials *c, struct rw_str token);
/* Against the gate's users of PLAIN, and those of SCRAM. On any shard. */
bool rw_credentials_check_password(struct rw_credentials *c, struct rw_str user,
                                   struct rw_str password);
/* The value of an Authorization header: "Basic ..." or "Bearer ...". On any shard. */
bool rw_credentials_check_header(struct rw_credentials *c, struct rw_str header);
/* For who has found the fault alone. Always false. user may be NULL. */
bool rw_credentials_refuse(struct rw_credentials *c, const char *user, const char *why);

/* Not while done() is due. */
void rw_credentials_deinit(struct rw_credentials *c);
