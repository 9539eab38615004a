/*
 * The routes with which the console signs in and out. All run on the first front shard.
 *
 *   GET  /session            who is signed in, and whether there is an identity provider
 *   POST /sign-in            with Authorization; sets the session's cookie
 *   POST /oidc-begin         ?redirect_uri; returns the provider's URL
 *   POST /oidc-finish        ?redirect_uri and the provider's parameters; sets the cookie
 *   POST /sign-out
 */
#pragma once

#include "broker/authentication/sessions.h"
#include "broker/http/handler.h"

extern const struct rw_http_route rw_http_sign_in_routes[];

/* ---- between sign_in.c and sign_in_oidc.c ---- */

/* The guard of the routes that the caller could use after signing in. RW_HTTP_PUBLIC: there is
 * none, or the request is not the console's, and the call has ended. */
enum rw_http_guard rw_sign_in_admit(struct rw_http_call *call);
/* Ends the call. `method` is for the audit log. False: no memory. */
bool rw_sign_in_succeed(struct rw_http_call *call, const struct rw_session *session,
                        const char *method);

void rw_sign_in_begin_oidc(struct rw_http_call *call);
void rw_sign_in_finish_oidc(struct rw_http_call *call);
