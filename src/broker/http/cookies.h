/* The console's cookies. Scripts cannot read them, and other sites cannot make a browser send them.
 */
#pragma once

#include "broker/http/handler.h"

#define RW_COOKIE_SESSION "session"
#define RW_COOKIE_SIGN_IN "sign-in" /* the secret of a sign-in at the identity provider */

/* A foreign page cannot add this header without a preflight request, which is never granted. */
static inline bool rw_http_is_from_console(const struct rw_http_request *r)
{
    return strcmp(r->requested_with, "rollway-console") == 0;
}

/* Null: the request has none. */
struct rw_str rw_http_cookie(const struct rw_http_request *r, const char *kind);
/* seconds < 0: until the browser closes. 0: removes it. */
void rw_http_set_cookie(struct rw_http_call *call, const char *kind, const char *value,
                        int seconds);
