/* A connection at its listener's gate: TLS, how far its login has come, and who it is then. */
#pragma once

#include "broker/authentication/gate.h"

struct rw_conn;
struct rw_request;

enum rw_login_stage {
    RW_LOGIN_HANDSHAKE, /* a mechanism is to be chosen */
    RW_LOGIN_EXCHANGE,  /* its messages pass; again at each re-authentication */
    RW_LOGIN_DONE
};

/* Only connections of listeners with TLS or SASL have one. api/sasl.c moves it on. */
struct rw_login {
    struct rw_conn *conn;
    const struct rw_gate *gate;
    enum rw_login_stage stage;
    bool has_asked_versions;
    bool is_bare; /* after SaslHandshake v0, messages are frames without a header */
    int mechanism;
    int steps;           /* messages of this exchange so far */
    const char *refusal; /* the exchange is to end with this at its next message */
    struct rw_scram scram;
    char *user;      /* NULL until the first login; then it never changes */
    char *groups;    /* likewise */
    int64_t ends_us; /* of the session; INT64_MAX: never */
    struct rw_timer deadline;
};

/* Puts TLS around a socket that was accepted at a gate (which may be NULL), if that has some.
 * On the shard that will attach it. False: no memory, and *sock is as it was. */
bool rw_gate_accept(struct rw_shard *s, const struct rw_gate *gate, struct rw_sock **sock);
/* Logs it, once a minute for an address and reason. user may be NULL. */
void rw_login_tell_failure(struct rw_shard *s, const struct rw_net_peer *peer, const char *what,
                           const char *user, const char *why);

/* Closes the shard's connections whose SCRAM user no longer exists. */
void rw_logins_end_deleted(struct rw_shard *s);

/* ---- for api/sasl.c ---- */

/* Gives the connection its principal. ends_us: as above. False: no memory, or the groups have
 * changed, which requests in flight and sessions still rely on: the client must connect again. */
bool rw_login_succeed(struct rw_login *l, const char *user, const char *groups, int64_t ends_us);
/* No other request is read until this one is done with rw_login_answer(). */
void rw_login_pause(struct rw_request *req);
/* rw_request_done(). is_last: the connection is closed when the answer has left. */
void rw_login_answer(struct rw_request *req, bool is_last);

/* ---- between the files of a connection ---- */

/* False: no memory. */
bool rw_login_begin(struct rw_conn *c);
void rw_login_free(struct rw_conn *c);
/* Before a frame of this size is received, and when all of it is there. False: the connection has
 * been closed. */
bool rw_login_admits_size(struct rw_conn *c, size_t n);
bool rw_login_admits(struct rw_conn *c, const uint8_t *frame, size_t n);
