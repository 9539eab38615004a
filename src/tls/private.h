/* Between the files of this folder. */
#pragma once

#include "env/web.h"
#include "tls/openssl.h"
#include "tls/tls.h"

/* What a store holds, in its order. Zero-initialise. */
struct rw_tls_store {
    /* Else it is a trust store: keys stay locked, and of a key's entry only its own certificate is
     * taken, as in Java. */
    bool wants_key;
    const char *password, *key_password;
    EVP_PKEY **keys;
    size_t n_keys, cap_keys;
    X509 **certificates;
    size_t n, cap;
};

/* Adds PEM, PKCS12 or JKS, whichever it is. RW_E_INVAL with words, RW_E_NOMEM. */
RW_MUST int rw_tls_store_add(struct rw_tls_store *s, struct rw_slice content,
                             struct rw_err *ret_err);
/* Adds the keys and certificates of another. RW_E_NOMEM with words. */
RW_MUST int rw_tls_store_copy(struct rw_tls_store *s, const struct rw_tls_store *from,
                              struct rw_err *ret_err);
void rw_tls_store_deinit(struct rw_tls_store *s);

/* ---- identity.c ---- */

enum { RW_TLS_CHAIN_MAX = 11 };

/* What is shown of a key store. Borrowed from it. */
struct rw_tls_identity {
    EVP_PKEY *key;
    X509 *chain[RW_TLS_CHAIN_MAX]; /* the key's own certificate first */
    size_t n;
    X509 *expired_issuer; /* at which the chain breaks off; may be NULL */
};

/* A Unix time. time NULL: now. */
int64_t rw_tls_ms(const ASN1_TIME *time);
/* NULL: a server can show the certificate now; else why not. */
const char *rw_tls_flaw(X509 *certificate);
/* False: no key has a certificate. */
bool rw_tls_choose(const struct rw_tls_store *store, enum rw_tls_role role,
                   struct rw_tls_identity *ret_identity);
/* When the next of its certificates begins or ends, so that the choice may differ. */
int64_t rw_tls_next_change_ms(const struct rw_tls_store *store);
struct rw_tls_end rw_tls_end_of(const struct rw_tls_identity *own,
                                const struct rw_tls_store *trusted);

/* ---- name.c ---- */

/* Appends the subject as Java's X500Principal.getName() has it. */
void rw_tls_subject(const X509 *certificate, struct rw_buf *out);
/* `next` has all alternative names that `before` has. */
bool rw_tls_keeps_names(const X509 *before, const X509 *next);

/* ---- context.c ---- */

/* By ALPN: see rw_tls_judge_by(). Others ignore a protocol that they do not know. */
#define RW_TLS_TRIAL_PROTOCOL "\x0drollway-trial"

/* A session of the context as it is now. host: of a client, whom it expects; NULL: any name.
 * NULL: no memory. */
SSL *rw_tls_session(struct rw_tls *t, const char *host);
/* Gives an HTTP request the settings, the identity and the trust of a client. Borrows t. */
struct rw_web_tls rw_tls_for_web(struct rw_tls *t);
/* Why a handshake has failed, and what to do about it. */
void rw_tls_explain(const SSL *ssl, struct rw_err *ret_err);
