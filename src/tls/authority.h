/* Makes keys (P-256) and certificates, as PEM. */
#pragma once

#include "base/buf.h"
#include "base/code.h"

struct rw_certificate_order {
    const char *common_name;
    const char *hosts; /* names and addresses with commas: a node's. NULL: a client's */
    int days;
    /* The signer's key and certificate as PEM. p NULL: this becomes an authority itself. */
    struct rw_slice authority;
};

/* Appends to both. RW_E_INVAL with words, RW_E_UNSUPPORTED: there is no OpenSSL. */
RW_MUST int rw_certificate_make(const struct rw_certificate_order *order, struct rw_buf *key,
                                struct rw_buf *certificate, struct rw_err *ret_err);
