/* One HTTP POST whose answer is read while it arrives. */
#pragma once

#include "base/buf.h"
#include "base/code.h"
#include "client/security.h"

struct rw_search_request {
    char host[256];
    uint16_t port;
    bool is_secure;    /* https */
    const char *token; /* may be NULL */
    struct rw_client_security
        *security; /* whom to trust, and the login without a token; may be NULL */
    struct rw_buf form;
    int64_t connect_timeout_us;
    int64_t deadline_us; /* monotonic; INT64_MAX: none */
    /* With status 200, whenever `body` has grown: removes from it what it has used. */
    int (*consume)(struct rw_search_request *r, struct rw_err *ret_err);
    int status;
    struct rw_buf body;
};

/* "host", "host:port" or "[::1]:port", with or without "http://" or "https://", up to a comma. */
bool rw_search_request_address(struct rw_search_request *r, const char *text);
/* Does nothing when the value is NULL. */
void rw_search_request_add(struct rw_search_request *r, const char *name, const char *value);
/* RW_OK: the whole answer came, whatever its status. RW_E_CANCELED: a signal came. */
RW_MUST int rw_search_request_send(struct rw_search_request *r, struct rw_err *ret_err);
