/* One signed request. */
#pragma once

#include "base/buf.h"
#include "s3/keys.h"
#include "s3/place.h"

/* What a PUT asks of the store. Empty: nothing. */
struct rw_s3_encryption {
    char kind[16], key_id[2049];
};

/* From rollway.cold.server.side.encryption and .kms.key.id, which may be NULL. RW_E_INVAL. */
RW_MUST int rw_s3_encryption_make(const char *kind, const char *key_id,
                                  struct rw_s3_encryption *ret_encryption, struct rw_err *ret_err);

/* Appends the text as it stands in a URL's query or path. */
void rw_s3_add_encoded(struct rw_buf *out, const char *text, bool is_path);

struct rw_s3_request {
    const char *method;
    const char *key; /* below the place's prefix; of a listing: what its keys begin with */
    bool is_listing;
    const char *page;   /* of a listing: the token of the one before; NULL: the first */
    uint64_t at, n;     /* a range; n 0: none */
    const uint8_t *md5; /* 16 bytes, of the body; NULL: there is no body */
    const struct rw_s3_encryption *encryption; /* of the body; may be NULL */
    int64_t now_ms;
};

/* Appends the URL, and the headers as "name: value", each with a NUL behind it. RW_E_NOMEM. */
RW_MUST int rw_s3_request_write(const struct rw_s3_place *place, const struct rw_s3_keys *keys,
                                const struct rw_s3_request *r, struct rw_buf *url,
                                struct rw_buf *headers);
