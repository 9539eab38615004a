/* Who has signed in to this node's console. Sessions are in memory only. Thread-safe. */
#pragma once

#include "auth/principal.h"
#include "base/arena.h"
#include "base/buf.h"
#include "env/env.h"

/* Beyond these, a new session ends the oldest: the user's own, or else anybody's. */
enum { RW_SESSIONS_MAX = 4096, RW_SESSIONS_OF_USER_MAX = 32 };

struct rw_session {
    struct rw_principal who; /* without an address */
    /* Signed in with one of the rollway.http.*.token settings, which stands for no user of its own:
     * that token, borrowed from the settings. Else NULL. */
    const char *token;
    uint64_t passwords; /* a mark of the user's stored passwords at the sign-in; 0: none was used */
    int64_t ends_ms;    /* Unix time */
};

/* Names a session for as long as it lasts. */
struct rw_session_id {
    uint32_t slot;
    uint8_t hash[32]; /* of the secret, which only the browser has */
};

struct rw_sessions;

RW_MUST int rw_sessions_new(const struct rw_env *env, int64_t lifetime_ms,
                            struct rw_sessions **ret_sessions);
void rw_sessions_free(struct rw_sessions *all); /* all may be NULL */

/* Copies the session, which ends after lifetime_ms at the latest, and appends the value of its
 * cookie. RW_E_NOMEM. */
RW_MUST int rw_sessions_add(struct rw_sessions *all, const struct rw_session *session,
                            struct rw_buf *cookie);
/* False: the text is not the value of such a cookie. */
bool rw_session_id_read(struct rw_str cookie, struct rw_session_id *ret_id);
/* Copies it into the arena. RW_E_NOT_FOUND: it has ended, or never was. RW_E_NOMEM. */
RW_MUST int rw_sessions_find(struct rw_sessions *all, const struct rw_session_id *id,
                             struct rw_arena *arena, struct rw_session *ret_session);
bool rw_sessions_have(struct rw_sessions *all, const struct rw_session_id *id);
void rw_sessions_end(struct rw_sessions *all, const struct rw_session_id *id);
