/* One HTTP request for a call to the bucket, as a handle of libcurl. */
#pragma once

#include <md5.h>
#include "base/buf.h"
#include "env/store.h"
#include "os/curl.h"
#include "s3/keys.h"
#include "s3/place.h"

/* Zero-initialise, and set the first three. Serves all attempts of its call, one after the other.
 */
struct rw_store_attempt {
    struct rw_bucket_call *call;
    const struct rw_s3_place *place;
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
    struct rw_buf body; /* of any answer but the bytes of a GET */
    int64_t range_at;   /* Content-Range's; -1: there is none */
    char words[CURL_ERROR_SIZE];
};

/* Hashes the next piece of a PUT's body, until is_hashed. Errors are in the call, too. */
RW_MUST int rw_store_attempt_hash(struct rw_store_attempt *a);
/* Makes the handle. RW_E_NOMEM. */
RW_MUST int rw_store_attempt_begin(struct rw_store_attempt *a, const struct rw_s3_keys *keys);
/* Puts the result into the call, and frees the handle. True: another attempt may do better. */
bool rw_store_attempt_end(struct rw_store_attempt *a, CURLcode result);
