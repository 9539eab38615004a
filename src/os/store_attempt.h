/* One HTTP request for a call to the bucket, as a handle of libcurl. */
#pragma once

#include <md5.h>
#include "base/buf.h"
#include "env/store.h"
#include "os/curl.h"
#include "s3/request.h"
#include "s3/retry.h"

/* Zero-initialise, and set the first four. Serves all attempts of its call, one after the other.
 */
struct rw_store_attempt {
    struct rw_bucket_call *call;
    const struct rw_s3_place *place;
    const struct rw_s3_encryption *encryption;
    const char *ca_file;
    CURL *handle; /* from begin to end */
    int n_begun;

    /* The body of a PUT: */
    MD5_CTX hashing;
    uint8_t md5[MD5_DIGEST_LENGTH];
    bool is_hashed;
    uint64_t at; /* how much of it was hashed, or sent */

    int own_failure; /* why one of our callbacks has ended the request */
    struct curl_slist *headers;
    struct rw_buf body;            /* of any answer but the bytes of a GET */
    int64_t range_at;              /* Content-Range's; -1: there is none */
    char location[512];            /* the beginning of that header */
    struct rw_s3_place redirected; /* `place` points here once the store has sent the call on */
    char words[CURL_ERROR_SIZE];
};

/* Hashes the next piece of a PUT's body, until is_hashed. Errors are in the call, too. */
RW_MUST int rw_store_attempt_hash(struct rw_store_attempt *a);
/* Makes the handle. RW_E_NOMEM. */
RW_MUST int rw_store_attempt_begin(struct rw_store_attempt *a, const struct rw_s3_keys *keys);
/* Puts the result into the call, and frees the handle. */
enum rw_s3_failure rw_store_attempt_end(struct rw_store_attempt *a, CURLcode result);
