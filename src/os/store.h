/* env/store.h for an S3-compatible store. Nothing is sent before the first call. */
#pragma once

#include "env/store.h"
#include "s3/place.h"

/* The settings rollway.cold.* of these names, in the order in which they count. NULL: not set. With
 * none of them, the variables of Amazon's SDKs say where the keys are. */
struct rw_bucket_login {
    const char *key_id, *secret, *token;
    const char *file, *profile;
    const char *metadata_endpoint; /* NULL: an instance's metadata service is never asked */
};

struct rw_bucket_settings {
    struct rw_s3_address address;
    struct rw_bucket_login login;
    const char *ca_file; /* NULL: the system's authorities */
    const char *encryption, *kms_key_id;
};

/* Copies the settings. RW_E_INVAL, RW_E_UNSUPPORTED (no libcurl), RW_E_LIMIT, RW_E_NOMEM. */
RW_MUST int rw_os_bucket_open(const struct rw_bucket_settings *settings,
                              struct rw_bucket **ret_bucket, struct rw_err *ret_err);
/* All calls have ended. b may be NULL. */
void rw_os_bucket_close(struct rw_bucket *b);

const struct rw_s3_place *rw_os_bucket_place(const struct rw_bucket *b);
/* From any thread: later requests get their keys this way. RW_E_INVAL: all stays as it was. */
RW_MUST int rw_os_bucket_log_in(struct rw_bucket *b, const struct rw_bucket_login *login,
                                struct rw_err *ret_err);

/* For commands: makes the call, which needs no done(), waits, and returns its code. It is canceled
 * when stop(NULL) says so; stop may be NULL. */
int rw_os_bucket_run(struct rw_bucket *b, struct rw_bucket_call *call, bool (*stop)(void *arg));
