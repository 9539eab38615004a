/* Java's own format of key stores, which OpenSSL does not read. Pure, and without OpenSSL. */
#pragma once

#include "base/code.h"
#include "base/slice.h"

bool rw_jks_is(struct rw_slice file);

/* Both get DER, valid during the call, and return a code that ends the reading unless it is 0. */
struct rw_jks_visitor {
    int (*key)(void *arg, struct rw_slice pkcs8); /* NULL: keys stay locked */
    int (*certificate)(void *arg, struct rw_slice der);
    void *arg;
};

/* password NULL: the file's checksum is not compared, as in Java. Without a key visitor, only the
 * first certificate of a key's chain is visited: that is what Java trusts. RW_E_INVAL with words,
 * RW_E_NOMEM. */
RW_MUST int rw_jks_read(struct rw_slice file, const char *password, const char *key_password,
                        const struct rw_jks_visitor *visitor, struct rw_err *ret_err);
