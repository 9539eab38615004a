/*
 * A client's token for OAUTHBEARER: the content of a file: URL, which is read each time, or what an
 * endpoint grants for the client's credentials (RFC 6749, 4.4). All connections of a process share
 * that one through login->tokens. Thread-safe.
 */
#pragma once

#include "sasl/client.h"
#include "tls/web.h"

/* Sets login->tokens if the login has a token endpoint. RW_E_NOMEM. */
RW_MUST int rw_token_cache_new(struct rw_sasl_login *login);
void rw_token_cache_free(struct rw_token_cache *cache); /* cache may be NULL */
/* Whether one token serves both. */
bool rw_token_is_shared(const struct rw_sasl_login *a, const struct rw_sasl_login *b);

enum rw_token_user {
    RW_TOKEN_FOR_CLIENT, /* renews the token when that is due, and waits for retries */
    RW_TOKEN_FOR_NODE    /* does neither: it calls rw_token_renew(), and retries its connections */
};

/* Appends a token that has not expired. Blocks. The error is the provider's latest. */
RW_MUST int rw_token_fetch(const struct rw_env *env, struct rw_dialer *dialer,
                           const struct rw_sasl_login *login, enum rw_token_user user,
                           struct rw_buf *out, struct rw_err *ret_err);

/* Whether rw_token_renew() would ask the provider now. */
bool rw_token_is_due(const struct rw_env *env, const struct rw_sasl_login *login);
/* Asks the provider once, if that is due. Blocks. After a failure the old token stays. */
RW_MUST int rw_token_renew(const struct rw_env *env, struct rw_dialer *dialer,
                           const struct rw_sasl_login *login, struct rw_err *ret_err);
/* A broker has rejected the token, whose key may have been withdrawn: it is renewed sooner. Does
 * nothing for other logins. */
void rw_token_note_rejection(const struct rw_sasl_login *login);
