/*
 * Bytes under a passphrase: AES-256-GCM with a key from scrypt (RFC 7914; N = 2^15, r = 8, p = 3).
 *
 *     0   version, 1
 *     1   salt, 16 random bytes
 *     17  nonce, 12 random bytes
 *     29  the encrypted bytes, and then a tag of 16 bytes that also covers all before them
 */
#pragma once

#include "base/buf.h"
#include "base/code.h"
#include "env/env.h"

/* Both append to `out`. RW_E_UNSUPPORTED: there is no OpenSSL, or the version is another. */
RW_MUST int rw_seal(struct rw_rand *rand, struct rw_str passphrase, struct rw_slice plain,
                    struct rw_buf *out, struct rw_err *ret_err);
/* RW_E_AUTH: the passphrase is wrong, or the bytes were changed. */
RW_MUST int rw_unseal(struct rw_str passphrase, struct rw_slice sealed, struct rw_buf *out,
                      struct rw_err *ret_err);
