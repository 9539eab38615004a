/* Access keys. No error quotes the text that they were read from. */
#pragma once

#include "base/code.h"
#include "base/slice.h"

struct rw_s3_keys {
    char id[256], secret[256];
    char token[8192];   /* of a session; empty: none */
    int64_t expires_ms; /* Unix time; 0: not told */
};

/* token may be null. RW_E_INVAL: one is missing, too long, or could not stand in a header. */
RW_MUST int rw_s3_keys_make(struct rw_str id, struct rw_str secret, struct rw_str token,
                            struct rw_s3_keys *ret_keys, struct rw_err *ret_err);
/*
 * From the text of ~/.aws/credentials, with the section `profile` or without sections; or from the
 * JSON that an instance's metadata service and a credential_process give. RW_E_INVAL.
 */
RW_MUST int rw_s3_keys_parse(struct rw_str text, const char *profile, struct rw_s3_keys *ret_keys,
                             struct rw_err *ret_err);
