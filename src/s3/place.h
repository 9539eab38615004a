/* Where a bucket is. */
#pragma once

#include <stdbool.h>
#include "base/code.h"

/* The settings rollway.cold.* of these names. NULL: not set. */
struct rw_s3_address {
    const char *endpoint, *bucket, *prefix, *region;
    const char *path_style; /* "true", "false"; NULL: as the endpoint suggests */
};

struct rw_s3_place {
    bool is_secure, is_loopback;
    bool is_path_style; /* the bucket is the first part of the path, not of the host's name */
    char host[384];     /* with its port, as the header Host has it */
    char bucket[64], region[64];
    char prefix[512]; /* empty, or with a slash at its end */
};

/* RW_E_INVAL, with words that name the setting. */
RW_MUST int rw_s3_place_find(const struct rw_s3_address *a, struct rw_s3_place *ret_place,
                             struct rw_err *ret_err);
