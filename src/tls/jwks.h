/*
 * An identity provider's public keys (a JSON Web Key Set, RFC 7517), and the signatures of its
 * tokens: RS, PS and ES with 256, 384 or 512, and EdDSA. Shared by all threads.
 */
#pragma once

#include "sasl/jwt.h"
#include "tls/web.h"

struct rw_jwks;

/* The strings of `source` must outlive it. A file is read at once and must be good; a server is
 * asked at the first login, so that a node starts while the provider is down. */
RW_MUST int rw_jwks_new(const struct rw_env *env, const struct rw_web_request *source,
                        int64_t refresh_us, struct rw_jwks **ret_jwks, struct rw_err *ret_err);
void rw_jwks_free(struct rw_jwks *k); /* k may be NULL */

/* Replaces the keys. RW_E_INVAL: it has none that can be used, and the old ones stay. */
RW_MUST int rw_jwks_set(struct rw_jwks *k, struct rw_str json, struct rw_err *ret_err);

enum rw_jwks_verdict {
    RW_JWKS_GOOD,
    RW_JWKS_BAD_SIGNATURE,
    RW_JWKS_UNKNOWN_KEY,
    RW_JWKS_UNREACHABLE, /* the key may be a new one, but the provider does not answer */
    RW_JWKS_FETCH,       /* the caller must call rw_jwks_fetch(), and then ask again */
    RW_JWKS_WAIT         /* somebody else fetches, or has just done so: ask again in a while */
};

/* asked_us: when the token arrived. Its key is unknown only if a later fetch did not bring it. */
enum rw_jwks_verdict rw_jwks_verify(struct rw_jwks *k, const struct rw_jwt *jwt, int64_t asked_us);
/* Whether no keys were fetched yet, and a fetch is due. The caller must then call rw_jwks_fetch().
 */
bool rw_jwks_claim_first_fetch(struct rw_jwks *k);
/* Blocks. After a failure the old keys stay. */
RW_MUST int rw_jwks_fetch(struct rw_jwks *k, struct rw_dialer *dialer, struct rw_err *ret_err);
