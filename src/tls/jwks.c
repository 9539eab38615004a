/*
 * See jwks.h. The keys are fetched by whoever finds them too old or lacking: one at a time, and a
 * server is asked once a second at most, whatever key ids strangers make up.
 *
 * A key decides which algorithms it is good for, never the token: there is no HMAC and no "none".
 */
#include "tls/jwks.h"

#include <pthread.h>
#include "base/assert.h"
#include "base/mem.h"
#include "tls/openssl.h"

#define PAUSE_US 1000000
#define RETRY_US 10000000 /* of a refresh that has failed */
enum { RSA_BYTES_LEAST = 256, POINT_BYTES_MAX = 66 };

static const struct algorithm {
    const char *name, *kind, *digest; /* kind: "RSA", or the curve */
    size_t point_bytes;               /* of ECDSA */
} algorithms[] = {{"RS256", "RSA", "SHA256", 0},    {"RS384", "RSA", "SHA384", 0},
                  {"RS512", "RSA", "SHA512", 0},    {"PS256", "RSA", "SHA256", 0},
                  {"PS384", "RSA", "SHA384", 0},    {"PS512", "RSA", "SHA512", 0},
                  {"ES256", "P-256", "SHA256", 32}, {"ES384", "P-384", "SHA384", 48},
                  {"ES512", "P-521", "SHA512", 66}, {"EdDSA", "Ed25519", NULL, 0}};

struct key {
    const char *id, *algorithm; /* may be NULL */
    const char *kind;
    EVP_PKEY *key;
};

struct key_set {
    struct rw_arena arena;
    struct key *keys;
    size_t n;
};

struct rw_jwks {
    const struct rw_env *env;
    struct rw_web_request source;
    int64_t refresh_us;
    pthread_mutex_t lock; /* for all below */
    struct key_set set;
    bool is_fetching, has_failed;
    int64_t began_us; /* the last fetch that has ended */
    int64_t due_us;   /* the next */
};

/* ---- reading keys ---- */

static struct rw_slice bytes_of(struct rw_str jwk, const char *name, struct rw_arena *arena)
{
    return rw_jwt_bytes(rw_str(rw_jwt_string(jwk, name, arena)), arena);
}

static EVP_PKEY *key_from(const char *type, OSSL_PARAM_BLD *parts)
{
    EVP_PKEY *key = NULL;
    OSSL_PARAM *params = rw_ossl.OSSL_PARAM_BLD_to_param(parts);
    EVP_PKEY_CTX *maker = rw_ossl.EVP_PKEY_CTX_new_from_name(NULL, type, NULL);
    if (params && maker && rw_ossl.EVP_PKEY_fromdata_init(maker) > 0)
        rw_ossl.EVP_PKEY_fromdata(maker, &key, EVP_PKEY_PUBLIC_KEY, params);
    rw_ossl.EVP_PKEY_CTX_free(maker);
    rw_ossl.OSSL_PARAM_free(params);
    return key;
}

static EVP_PKEY *read_rsa(struct rw_str jwk, OSSL_PARAM_BLD *parts, struct rw_arena *arena)
{
    const struct rw_slice n = bytes_of(jwk, "n", arena), e = bytes_of(jwk, "e", arena);
    if (n.n < RSA_BYTES_LEAST || e.n == 0)
        return NULL;
    BIGNUM *modulus = rw_ossl.BN_bin2bn(n.p, (int)n.n, NULL);
    BIGNUM *exponent = rw_ossl.BN_bin2bn(e.p, (int)e.n, NULL);
    const bool is_whole = modulus && exponent &&
                          rw_ossl.OSSL_PARAM_BLD_push_BN(parts, OSSL_PKEY_PARAM_RSA_N, modulus) &&
                          rw_ossl.OSSL_PARAM_BLD_push_BN(parts, OSSL_PKEY_PARAM_RSA_E, exponent);
    EVP_PKEY *key = is_whole ? key_from("RSA", parts) : NULL;
    rw_ossl.BN_free(modulus);
    rw_ossl.BN_free(exponent);
    return key;
}

static EVP_PKEY *read_point(struct rw_str jwk, const struct algorithm *a, OSSL_PARAM_BLD *parts,
                            struct rw_arena *arena)
{
    const struct rw_slice x = bytes_of(jwk, "x", arena), y = bytes_of(jwk, "y", arena);
    const size_t size = a->point_bytes;
    uint8_t point[1 + 2 * POINT_BYTES_MAX] = {POINT_CONVERSION_UNCOMPRESSED};
    if (size == 0)
        return x.p ? rw_ossl.EVP_PKEY_new_raw_public_key(EVP_PKEY_ED25519, NULL, x.p, x.n) : NULL;
    if (!x.p || !y.p || x.n > size || y.n > size)
        return NULL;
    memcpy(point + 1 + size - x.n, x.p, x.n);
    memcpy(point + 1 + 2 * size - y.n, y.p, y.n);
    const bool is_whole =
        rw_ossl.OSSL_PARAM_BLD_push_utf8_string(parts, OSSL_PKEY_PARAM_GROUP_NAME, a->kind, 0) &&
        rw_ossl.OSSL_PARAM_BLD_push_octet_string(parts, OSSL_PKEY_PARAM_PUB_KEY, point,
                                                 1 + 2 * size);
    return is_whole ? key_from("EC", parts) : NULL;
}

/* Keys of other kinds or for other uses are passed over. */
static void add_key(struct key_set *set, struct rw_str jwk)
{
    struct rw_arena *arena = &set->arena;
    const char *type = rw_jwt_string(jwk, "kty", arena), *use = rw_jwt_string(jwk, "use", arena);
    const bool is_rsa = rw_str_is(rw_str(type), "RSA");
    const struct rw_str kind = rw_str(is_rsa ? type : rw_jwt_string(jwk, "crv", arena));
    const struct algorithm *a = algorithms;
    while (a < algorithms + RW_COUNT(algorithms) && !rw_str_is(kind, a->kind))
        a++;
    if (a == algorithms + RW_COUNT(algorithms) || (use && strcmp(use, "sig") != 0))
        return;
    OSSL_PARAM_BLD *parts = rw_ossl.OSSL_PARAM_BLD_new();
    EVP_PKEY *key = !parts   ? NULL
                    : is_rsa ? read_rsa(jwk, parts, arena)
                             : read_point(jwk, a, parts, arena);
    rw_ossl.OSSL_PARAM_BLD_free(parts);
    if (key)
        set->keys[set->n++] = (struct key){rw_jwt_string(jwk, "kid", arena),
                                           rw_jwt_string(jwk, "alg", arena), a->kind, key};
}

static void free_set(struct key_set *set)
{
    while (set->n > 0)
        rw_ossl.EVP_PKEY_free(set->keys[--set->n].key);
    rw_arena_deinit(&set->arena);
}

int rw_jwks_set(struct rw_jwks *k, struct rw_str json, struct rw_err *ret_err)
{
    struct rw_json_value all, one;
    struct key_set set = {0};
    rw_arena_init(&set.arena, 0);
    if (rw_jwt_member(json, "keys", &all) && all.kind == RW_JSON_ARRAY) {
        const struct rw_json_scan whole = rw_json_scan(json, NULL);
        struct rw_json_scan list = rw_json_inside(&whole, &all);
        size_t n = 0; /* RW_DOCUMENT_MAX bounds it */
        for (struct rw_json_scan ahead = list; rw_json_next_element(&ahead, &one) == RW_OK;)
            n++;
        set.keys = rw_arena_array(&set.arena, n, sizeof(*set.keys));
        while (set.keys && rw_json_next_element(&list, &one) == RW_OK)
            add_key(&set, one.text);
    }
    rw_ossl.ERR_clear_error();
    const bool has_keys = set.n > 0;
    if (has_keys) {
        pthread_mutex_lock(&k->lock);
        const struct key_set old = k->set;
        k->set = set;
        set = old;
        pthread_mutex_unlock(&k->lock);
    }
    free_set(&set);
    return has_keys ? RW_OK
                    : rw_err_set(ret_err, RW_E_INVAL,
                                 "it is no JSON Web Key Set with a key for signatures (RSA of 2048 "
                                 "bits or more, P-256, P-384, P-521, Ed25519)");
}

int rw_jwks_fetch(struct rw_jwks *k, struct rw_dialer *dialer, struct rw_err *ret_err)
{
    const int64_t began_us = rw_mono_us(k->env->clock);
    struct rw_buf json = {0};
    int rc = rw_web_fetch(k->env, dialer, &k->source, &json, ret_err);
    if (rc == RW_OK)
        rc = rw_jwks_set(k, rw_str(rw_buf_cstr(&json)), ret_err);
    rw_buf_deinit(&json);
    pthread_mutex_lock(&k->lock);
    k->is_fetching = false;
    k->has_failed = rc != RW_OK;
    k->began_us = began_us;
    k->due_us = rw_mono_us(k->env->clock) + (rc ? RETRY_US : k->refresh_us);
    pthread_mutex_unlock(&k->lock);
    return rc;
}

int rw_jwks_new(const struct rw_env *env, const struct rw_web_request *source, int64_t refresh_us,
                struct rw_jwks **ret_jwks, struct rw_err *ret_err)
{
    int rc = rw_web_check_url(source->url, ret_err);
    if (rc || (rc = rw_openssl_load(ret_err)))
        return rc;
    struct rw_jwks *k = rw_alloc(sizeof(*k));
    if (!k)
        return rw_err_set(ret_err, RW_E_NOMEM, "out of memory");
    *k = (struct rw_jwks){.env = env,
                          .source = *source,
                          .refresh_us = refresh_us,
                          .lock = PTHREAD_MUTEX_INITIALIZER,
                          .began_us = INT64_MIN / 2};
    rw_arena_init(&k->set.arena, 0);
    rc = rw_web_path(source->url) ? rw_jwks_fetch(k, NULL, ret_err) : RW_OK;
    if (rc)
        rw_jwks_free(k);
    else
        *ret_jwks = k;
    return rc;
}

void rw_jwks_free(struct rw_jwks *k)
{
    if (!k)
        return;
    free_set(&k->set);
    pthread_mutex_destroy(&k->lock);
    rw_free(k);
}

/* ---- signatures ---- */

/* A token has r and s side by side; OpenSSL wants them in DER. Returns the size, 0 on failure. */
static size_t ecdsa_to_der(struct rw_slice raw, size_t size, uint8_t *ret_der)
{
    if (raw.n != 2 * size)
        return 0;
    ECDSA_SIG *pair = rw_ossl.ECDSA_SIG_new();
    BIGNUM *r = rw_ossl.BN_bin2bn(raw.p, (int)size, NULL);
    BIGNUM *s = rw_ossl.BN_bin2bn(raw.p + size, (int)size, NULL);
    int n = 0;
    if (pair && rw_ossl.ECDSA_SIG_set0(pair, r, s)) {
        n = rw_ossl.i2d_ECDSA_SIG(pair, &ret_der);
    } else {
        rw_ossl.BN_free(r);
        rw_ossl.BN_free(s);
    }
    rw_ossl.ECDSA_SIG_free(pair);
    return n > 0 ? (size_t)n : 0;
}

static bool has_signed(const struct key *key, const struct rw_jwt *jwt)
{
    const struct algorithm *a = NULL;
    uint8_t der[2 * POINT_BYTES_MAX + 16];
    for (size_t i = 0; i < RW_COUNT(algorithms); i++)
        if (strcmp(algorithms[i].name, jwt->algorithm) == 0)
            a = &algorithms[i];
    if (!a || strcmp(a->kind, key->kind) != 0 ||
        (key->algorithm && strcmp(key->algorithm, a->name) != 0))
        return false;
    const struct rw_slice signature =
        a->point_bytes ? rw_slice(der, ecdsa_to_der(jwt->signature, a->point_bytes, der))
                       : jwt->signature;
    EVP_MD_CTX *digest = rw_ossl.EVP_MD_CTX_new();
    EVP_PKEY_CTX *how = NULL;
    const bool has =
        digest && signature.n > 0 &&
        rw_ossl.EVP_DigestVerifyInit_ex(digest, &how, a->digest, NULL, NULL, key->key, NULL) > 0 &&
        (*a->name != 'P' || rw_ossl.EVP_PKEY_CTX_set_rsa_padding(how, RSA_PKCS1_PSS_PADDING) > 0) &&
        rw_ossl.EVP_DigestVerify(digest, signature.p, signature.n, jwt->signed_part.p,
                                 jwt->signed_part.n) == 1;
    rw_ossl.EVP_MD_CTX_free(digest);
    rw_ossl.ERR_clear_error();
    return has;
}

/* A token without a key id may be signed by any. */
static enum rw_jwks_verdict try_keys(const struct key_set *set, const struct rw_jwt *jwt)
{
    enum rw_jwks_verdict verdict = RW_JWKS_UNKNOWN_KEY;
    for (size_t i = 0; i < set->n; i++) {
        if (jwt->key_id && !rw_str_is(rw_str(set->keys[i].id), jwt->key_id))
            continue;
        if (has_signed(&set->keys[i], jwt))
            return RW_JWKS_GOOD;
        verdict = RW_JWKS_BAD_SIGNATURE;
    }
    return verdict;
}

static enum rw_jwks_verdict judge(const struct rw_jwks *k, const struct rw_jwt *jwt,
                                  int64_t asked_us)
{
    const int64_t now_us = rw_mono_us(k->env->clock);
    const bool is_fresh = k->began_us >= asked_us;
    if (!is_fresh && !k->is_fetching && now_us >= k->due_us)
        return RW_JWKS_FETCH;
    const enum rw_jwks_verdict verdict = try_keys(&k->set, jwt);
    if (verdict != RW_JWKS_UNKNOWN_KEY)
        return verdict;
    if (is_fresh)
        return k->has_failed ? RW_JWKS_UNREACHABLE : verdict;
    return k->is_fetching || now_us - k->began_us < PAUSE_US ? RW_JWKS_WAIT : RW_JWKS_FETCH;
}

enum rw_jwks_verdict rw_jwks_verify(struct rw_jwks *k, const struct rw_jwt *jwt, int64_t asked_us)
{
    pthread_mutex_lock(&k->lock);
    const enum rw_jwks_verdict verdict = judge(k, jwt, asked_us);
    k->is_fetching |= verdict == RW_JWKS_FETCH;
    pthread_mutex_unlock(&k->lock);
    return verdict;
}

bool rw_jwks_claim_first_fetch(struct rw_jwks *k)
{
    pthread_mutex_lock(&k->lock);
    const bool claims = k->set.n == 0 && !k->is_fetching && rw_mono_us(k->env->clock) >= k->due_us;
    k->is_fetching |= claims;
    pthread_mutex_unlock(&k->lock);
    return claims;
}
