/* A client's token for OAUTHBEARER. */
#pragma once

#include "sasl/client.h"
#include "tls/web.h"

/* Appends the content of a file: URL, or what an endpoint grants for the client's credentials
 * (RFC 6749, 4.4). Blocks. */
RW_MUST int rw_token_fetch(const struct rw_env *env, struct rw_dialer *dialer,
                           const struct rw_sasl_login *login, struct rw_buf *out,
                           struct rw_err *ret_err);
