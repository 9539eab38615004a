/* Reads the one response that the server sends through a tunnel (tunnel.h). Pure. */
#pragma once

#include "base/buf.h"
#include "base/code.h"
#include "base/slice.h"

struct rw_http_response {
    int status;            /* 0: the head has not come yet */
    bool may_continue;     /* "100 Continue" has come */
    struct rw_buf headers; /* names and values, each with a NUL */
    struct rw_buf body;    /* without the framing of chunks; the caller may empty it */
    bool is_complete;
};

/* `is_head`: the request's method is HEAD. NULL: no memory. */
struct rw_http_response *rw_http_response_new(bool is_head);
/* RW_E_CORRUPT, RW_E_NOMEM. */
RW_MUST int rw_http_response_read(struct rw_http_response *r, struct rw_slice bytes);
/* r may be NULL. */
void rw_http_response_free(struct rw_http_response *r);
