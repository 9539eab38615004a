/* Between the files of this folder. */
#pragma once

#include "tls/openssl.h"
#include "tls/tls.h"

/* What one store or several hold, in their order. Zero-initialise. */
struct rw_tls_store {
    bool wants_key; /* else keys stay locked */
    const char *password, *key_password;
    EVP_PKEY *key; /* the first */
    X509 **certificates;
    size_t n, cap;
};

/* Adds PEM, PKCS12 or JKS, whichever it is. RW_E_INVAL with words, RW_E_NOMEM. */
RW_MUST int rw_tls_store_add(struct rw_tls_store *s, struct rw_slice content,
                             struct rw_err *ret_err);
void rw_tls_store_deinit(struct rw_tls_store *s);

/* Appends the subject as Java's X500Principal.getName() has it. */
void rw_tls_subject(const X509 *certificate, struct rw_buf *out);
/* `next` has all alternative names that `before` has. */
bool rw_tls_keeps_names(const X509 *before, const X509 *next);

/* A session of the context as it is now. host: of a client, whom it expects. NULL: no memory. */
SSL *rw_tls_session(struct rw_tls *t, const char *host);
/* Why a handshake has failed, and what to do about it. */
void rw_tls_explain(const SSL *ssl, struct rw_err *ret_err);
