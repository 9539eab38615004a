/*
 * Who sends a request, of HTTP/1 or HTTP/2, and whether the guard of its route lets them in. On a
 * node with logins or an authorizer that is the user of the guard's token, of Basic or Bearer, of a
 * console's session, or of the client's certificate; authentication/open_ports.h says whether it
 * may be nobody. On other nodes only tokens count. What they may do is the handler's question.
 */
#pragma once

#include "broker/authentication/credentials.h"
#include "broker/authentication/sessions.h"
#include "broker/http/handler.h"

struct rw_http_login {
    bool is_pending; /* a password is being hashed, or a refusal delayed: changed() follows */
    int status;      /* 0: they are in. Else 401, 403 or 503 */
    const char *why;
    struct rw_principal who; /* its name lives as long as this does */

    /* login.c's. */
    struct rw_http *http;
    void (*changed)(void *arg); /* NULL: nobody is interested any more */
    void *arg;
    struct rw_credentials credentials;
    struct rw_timer review;
    bool was_reviewed;  /* before the pause */
    uint64_t passwords; /* a mark of the user's at the login */
    bool has_session;
    struct rw_session_id session;
};

/* Whether it matters on this node who sends a request. */
bool rw_http_identifies(const struct rw_http *h);

/* The session that the request's cookie names, in the arena. RW_E_NOT_FOUND: there is none, or its
 * user's password has changed. RW_E_NOMEM. */
RW_MUST int rw_http_find_session(const struct rw_shard *s, const struct rw_http_request *r,
                                 struct rw_arena *arena, struct rw_session_id *ret_id,
                                 struct rw_session *ret_session);
/* If that session stands for a guard's token, makes the request carry the token. */
void rw_http_restore_token(struct rw_http_call *call, enum rw_http_guard guard,
                           struct rw_http_request *r);

/* changed(arg) is called later, never from inside: when it is no longer pending, and again with the
 * status 401 when the token or session ends or the user's password is changed or deleted. NULL: no
 * memory. */
struct rw_http_login *rw_http_login_new(struct rw_http_call *call, enum rw_http_guard guard,
                                        const struct rw_http_request *r, void (*changed)(void *arg),
                                        void *arg);
/* Around a move to another shard, when it is not pending. No changed() comes in between. */
void rw_http_login_pause(struct rw_http_login *l);
void rw_http_login_resume(struct rw_http_login *l, struct rw_shard *s);
/* At any time, also inside changed(). l may be NULL. */
void rw_http_login_free(struct rw_http_login *l);
