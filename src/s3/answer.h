/* What a store's answer means. */
#pragma once

#include "env/store.h"
#include "s3/place.h"

/* The page of ListObjectsV2 that answers `call`. RW_E_CORRUPT: it is none, is cut off, or does not
 * fit what was asked. RW_E_NOMEM. */
RW_MUST int rw_s3_listing_parse(const struct rw_s3_place *place, const struct rw_bucket_call *call,
                                struct rw_str body, struct rw_bucket_page **ret_page);

/* Whether the body is S3's document of an error. A store may send one with status 200. */
bool rw_s3_is_error(struct rw_str body);
/* The code of env/store.h for an answer that is no success, and what to do about it in words.
 * RW_E_AGAIN: another attempt may succeed. */
int rw_s3_refusal(const struct rw_s3_place *place, enum rw_bucket_verb verb, int status,
                  struct rw_str body, struct rw_err *ret_err);
/* Whether such an answer asks for fewer requests. */
bool rw_s3_refusal_throttles(int status, struct rw_str body);
/* The same by the error's name, which may be empty. */
bool rw_s3_is_throttled(int status, const char *name);
/* A service's words, as they may go to logs and terminals. */
void rw_s3_quote(struct rw_str text, char *out, size_t size);
