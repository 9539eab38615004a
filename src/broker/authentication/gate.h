/* What a node asks of those who connect to it, and shows to those whom it connects to. */
#pragma once

#include "config/config.h"
#include "broker/shard.h"
#include "sasl/client.h"
#include "tls/jwks.h"
#include "tls/tls.h"

struct rw_mapping;
struct rw_meta;
struct rw_oidc_client;

/* A listener's. Without tls and mechanisms it is open. */
struct rw_gate {
    const char *name;
    struct rw_tls *tls;
    struct rw_mapping *mapping; /* NULL: certificates name no user */
    bool demands_certificate;

    unsigned mechanisms; /* a bit for each RW_SASL_... */
    const struct rw_jaas *plain_users;
    struct rw_jwks *keys;
    struct rw_jwt_rules token_rules;
    int64_t session_ms[RW_SASL_MECHANISMS]; /* 0: without an end */
    int64_t failure_delay_us;
    size_t frame_bytes_max; /* before a login */
};

struct rw_way_out {
    const char *name;   /* of the listener whose settings count */
    struct rw_tls *tls; /* NULL: without */
    bool logs_in;
    struct rw_sasl_login login;
    const char *problem; /* why it can not be used, on a node that can start without; else NULL */
};

enum { RW_GATE_HTTP = RW_LISTENERS_MAX, RW_GATE_SYSLOG, RW_GATES };
enum rw_way { RW_TO_BROKERS, RW_TO_CONTROLLERS, RW_WAYS };
enum { RW_KNOWN_PASSWORDS = 128, RW_MARK_BYTES = 32 };

struct rw_gates {
    struct rw_gate gates[RW_GATES]; /* Kafka's listeners by their index, then the two above */
    struct rw_way_out ways[RW_WAYS];
    int64_t timeout_us;
    bool http_has_own_logins; /* listener.name.http.sasl.enabled.mechanisms, or a provider */
    const struct rw_oidc_client *provider; /* of the console's single sign-on; may be NULL */
    struct rw_sessions *sessions;          /* of the console; NULL without an HTTP port */
    uint8_t secret[32];                    /* of this process */
    struct rw_arena arena;

    /* The renewal is shard 0's, and the passwords are of all front shards. */
    struct rw_renewal *renewal;
    struct rw_own_tokens *own_tokens;
    _Atomic int passwords_hashing; /* authentication/credentials.c */
    _Atomic uint8_t known_passwords[RW_KNOWN_PASSWORDS][RW_MARK_BYTES];
};

/* Reads stores and key sets. env and config must outlive them. RW_E_INVAL with words. */
RW_MUST int rw_gates_new(const struct rw_env *env, const struct rw_config *config,
                         struct rw_gates **ret_gates, struct rw_err *ret_err);
void rw_gates_free(struct rw_gates *g); /* g may be NULL */
/* Logs the certificates in use, and the listeners that anybody on the network can use. */
void rw_gates_tell(const struct rw_gates *g, const struct rw_config *config,
                   const struct rw_env *env);

static inline bool rw_gate_offers(const struct rw_gate *g, int mechanism)
{
    return mechanism >= 0 && g->mechanisms >> mechanism & 1;
}

/* NULL: the broker has no configuration, as in tests of the runtime. */
static inline const struct rw_gate *rw_gate_of(const struct rw_broker *b, int index)
{
    return b->gates && index >= 0 && index < RW_GATES ? &b->gates->gates[index] : NULL;
}

/* ---- renewal.c ---- */

/* On shard 0, with its image, which may be NULL, before a listener opens. Renews stores and
 * this node's tokens. RW_E_NOMEM. */
RW_MUST int rw_gates_watch(struct rw_shard *zero, const struct rw_meta *meta);
/* The shard's configuration has changed: does not wait for the second to pass. */
void rw_gates_look_now(struct rw_shard *zero);
void rw_gates_unwatch(struct rw_shard *zero);
