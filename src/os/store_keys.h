/* Where a bucket's keys come from, and the latest of them. For one thread at a time. */
#pragma once

#include "os/store.h"
#include "s3/keys.h"

struct rw_store_keys {
    struct rw_s3_keys keys; /* id empty: there are none yet */
    struct rw_err failure;  /* of the last reading */
    int64_t read_us;        /* when that was; 0: never */
    bool was_refused;       /* the store did not take them: set by the caller */
    char file[4096], profile[256], service[512]; /* all empty: the keys do not change */
};

/* Reads no file and asks no service yet. For rw_free(). RW_E_INVAL, RW_E_NOMEM. */
RW_MUST int rw_store_keys_new(const struct rw_bucket_login *login, struct rw_store_keys **ret_keys,
                              struct rw_err *ret_err);
/* Before a request: reads them again if that is due, which may block for seconds. When that fails
 * the old ones stay. RW_E_AUTH: there are none, or they have expired. */
RW_MUST int rw_store_keys_renew(struct rw_store_keys *k, struct rw_err *ret_err);

static inline bool rw_store_keys_can_change(const struct rw_store_keys *k)
{
    return k->file[0] || k->service[0];
}
