/*
 * The relying party of OpenID Connect Core 1.0: the authorization code flow with PKCE (RFC 7636).
 *
 * The state, the nonce and the code verifier of a sign-in are all derived from one random secret,
 * which the browser keeps. Nothing is stored here between the two steps. Both of them block.
 */
#pragma once

#include "auth/principal.h"
#include "sasl/jwt.h"
#include "tls/web.h"

struct rw_oidc_client {
    const char *issuer, *id;
    const char *secret;                    /* NULL: a public client */
    const char *scope;                     /* NULL: what the provider offers for names and groups */
    const struct rw_jaas *trust;           /* as in struct rw_web_request */
    const char *user_claim, *groups_claim; /* the latter may be NULL */
    int64_t skew_ms;
};

struct rw_oidc_flow {
    const struct rw_env *env;
    struct rw_dialer *dialer;
    const struct rw_oidc_client *client;
    const char *secret;       /* of this sign-in */
    const char *redirect_uri; /* the same in both steps */
    struct rw_arena *arena;   /* for the results */
};

/* https, or http on loopback. */
bool rw_oidc_is_safe_url(const char *url);

/* The address at the provider to which the browser goes. */
RW_MUST int rw_oidc_begin(const struct rw_oidc_flow *f, const char **ret_url,
                          struct rw_err *ret_err);

/* Whether the parameters with which the browser has returned belong to this sign-in. `issuer` (RFC
 * 9207) may be NULL. Does not block. RW_E_AUTH. */
RW_MUST int rw_oidc_check_return(const struct rw_oidc_flow *f, const char *state,
                                 const char *issuer, struct rw_err *ret_err);
/* Redeems the code, and sets the name and the groups of *who. RW_E_AUTH: the code or the ID token
 * is rejected. Other codes: the provider has failed. */
RW_MUST int rw_oidc_finish(const struct rw_oidc_flow *f, const char *code, struct rw_principal *who,
                           struct rw_err *ret_err);
