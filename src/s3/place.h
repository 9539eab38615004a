/* Where a bucket is. */
#pragma once

#include <stdbool.h>
#include "base/code.h"
#include "base/slice.h"

/* The settings rollway.cold.* of these names. NULL: not set. */
struct rw_s3_address {
    const char *endpoint, *bucket, *prefix, *region;
    const char *path_style; /* "true", "false"; NULL: as the endpoint suggests */
};

struct rw_s3_place {
    bool is_secure, is_loopback;
    bool is_path_style; /* the bucket is the first part of the path, not of the host's name */
    char host[400];     /* with its port, as the header Host has it */
    char bucket[128], region[64];
    char prefix[512]; /* empty, or with a slash at its end */
};

/* RW_E_INVAL, with words that name the setting. */
RW_MUST int rw_s3_place_find(const struct rw_s3_address *a, struct rw_s3_place *ret_place,
                             struct rw_err *ret_err);

/* The place for a request that was sent on to this URL. False: that is no address of the same
 * store, so it must not get a signed request. */
bool rw_s3_place_follow(const struct rw_s3_place *place, const char *url,
                        struct rw_s3_place *ret_place);

/* Of "http://HOST[:PORT]/...", which may be https. RW_E_INVAL. */
struct rw_s3_origin {
    bool is_secure, is_loopback;
    struct rw_str name; /* of the host, in the URL */
    int port;           /* 0: the usual one */
};
RW_MUST int rw_s3_origin_of(const char *url, struct rw_s3_origin *ret_origin);

#define RW_S3_DIRECTORY_BUCKET                                                                     \
    "an S3 Express directory bucket cannot list the prefixes that Rollway uses; use a general "    \
    "purpose bucket"
/* By the endings that Amazon reserves for the names of such buckets and of their access points. */
bool rw_s3_is_directory_bucket(const struct rw_s3_place *place);
