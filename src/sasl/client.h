/* The client's side of a login, whatever its mechanism: for commands, the logger, and nodes. */
#pragma once

#include "sasl/jaas.h"
#include "sasl/scram.h"
#include "sasl/settings.h"

struct rw_token_cache;

/* Who one logs in as. */
struct rw_sasl_login {
    int mechanism;
    const char *user, *password; /* OAUTHBEARER: the client's id and secret at the endpoint */
    const char *token_url, *scope, *extensions;
    const struct rw_jaas *jaas;         /* its ssl.* options say whom to trust at that URL */
    bool encodes_header;                /* sasl.oauthbearer.header.urlencode */
    int64_t backoff_us, backoff_max_us; /* between failed requests for a token */
    struct rw_token_cache *tokens;      /* see tls/token.h; its owner sets it */
};

/* From JAAS options, or else the keys that stand for them. The strings are borrowed from there.
 * RW_E_INVAL: something is missing. */
RW_MUST int rw_sasl_login_read(int mechanism, const struct rw_jaas *jaas,
                               const struct rw_settings *settings, struct rw_sasl_login *ret_login,
                               struct rw_err *ret_err);

/* Zero-initialise; set login and random, and token for OAUTHBEARER. */
struct rw_sasl_client {
    const struct rw_sasl_login *login;
    uint8_t random[RW_SCRAM_RANDOM];
    struct rw_buf token;
    int step;
    struct rw_scram scram;
};

/* Takes the server's last answer (none at first) and puts the next message into `out`, which stays
 * empty when the login has succeeded. May take milliseconds. RW_E_AUTH with words, RW_E_NOMEM. */
RW_MUST int rw_sasl_client_step(struct rw_sasl_client *c, struct rw_slice answer,
                                struct rw_buf *out, struct rw_err *ret_err);
void rw_sasl_client_deinit(struct rw_sasl_client *c);

/* When to log in again, given the lifetime that the server has named. INT64_MAX: never. */
int64_t rw_sasl_renewal_us(int64_t began_us, int64_t lifetime_ms);
