/*
 * TLS 1.2 and 1.3 by Kafka's ssl.* settings, around the sockets of env/net.h and the streams of
 * env/dial.h. A context is shared by all threads.
 */
#pragma once

#include "base/arena.h"
#include "base/buf.h"
#include "env/dial.h"
#include "env/env.h"
#include "env/net.h"
#include "sasl/settings.h"

struct rw_tls;

enum rw_tls_role {
    RW_TLS_CLIENT,
    RW_TLS_SERVER,
    RW_TLS_SERVER_ASKING,   /* for the client's certificate: ssl.client.auth=requested */
    RW_TLS_SERVER_DEMANDING /* required */
};

/* Loads OpenSSL. From any thread, any number of times. RW_E_UNSUPPORTED with words. */
RW_MUST int rw_openssl_load(struct rw_err *ret_err);
/* Reads the stores, so it may block. RW_E_INVAL with words that name the setting, RW_E_UNSUPPORTED:
 * there is no OpenSSL; RW_E_NOMEM. */
RW_MUST int rw_tls_new(const struct rw_settings *settings, enum rw_tls_role role,
                       struct rw_vfs *vfs, struct rw_tls **ret_tls, struct rw_err *ret_err);
/* Sockets and streams that were made of it live on. t may be NULL. */
void rw_tls_free(struct rw_tls *t);

/* ---- renewal ---- */

/* The settings that say where keys and certificates are. */
struct rw_tls_stores;

bool rw_tls_is_store_setting(const char *key);
/* A copy of them in the arena, for another thread. NULL: no memory. */
const struct rw_tls_stores *rw_tls_stores_of(const struct rw_settings *settings,
                                             struct rw_arena *arena);
/* Reads the stores and, when their content has changed, uses them for the connections to come.
 * Blocks. RW_E_EXISTS: the content is that of the last call, good or bad. RW_E_INVAL with words:
 * all stays as it was. */
RW_MUST int rw_tls_renew(struct rw_tls *t, const struct rw_tls_stores *stores,
                         struct rw_err *ret_err);

/* The same in steps, for who tries the new stores first. One thread renews; any may draft. */

/* Whether the content differs from that of the last call, or one of its certificates has begun or
 * ended since. Blocks. */
bool rw_tls_has_news(struct rw_tls *t, const struct rw_tls_stores *stores);
/* A context like t with these stores. keeps_key: only with their trust; for the thread that renews.
 * Blocks. RW_E_INVAL with words: it could not take t's place. RW_E_NOMEM. */
RW_MUST int rw_tls_draft(struct rw_tls *t, const struct rw_tls_stores *stores, bool keeps_key,
                         struct rw_tls **ret_draft, struct rw_err *ret_err);
/* It is made of what t is made of. */
bool rw_tls_is_same(struct rw_tls *t, const struct rw_tls *draft);
/* The draft is left with what t had, to be freed. */
void rw_tls_adopt(struct rw_tls *t, struct rw_tls *draft);
/* Would these two get along? host: whom the client expects; NULL: any name. RW_E_AUTH with words,
 * RW_E_NOMEM. */
RW_MUST int rw_tls_try(struct rw_tls *client, struct rw_tls *server, const char *host,
                       struct rw_err *ret_err);

/* A server that asks for no certificates does so of a caller by rw_tls_dial_on_trial(), and
 * refuses one that `client` would not take from a server. That names no user. Before the first
 * session; `client` must outlive the last. */
void rw_tls_judge_by(struct rw_tls *server, struct rw_tls *client);

struct rw_tls_end {
    int64_t ms; /* Unix time; 0: there is no certificate */
    char subject[160];
};

/* The first to expire of the own certificate, its chain and the trusted authorities. */
struct rw_tls_end rw_tls_first_end(struct rw_tls *t);
/* The Unix time (ms) at which the own certificate ends; 0: there is none. subject may be NULL. */
int64_t rw_tls_certificate(struct rw_tls *t, struct rw_buf *subject);

/* ---- sockets of an event loop (sock.c) ---- */

/* Called on the socket's loop. */
struct rw_tls_hooks {
    /* A client has shown a certificate: appends the user that it stands for. False: none, and the
     * handshake fails. NULL: certificates name nobody. */
    bool (*name_user)(const void *rules, const char *subject, struct rw_buf *user);
    const void *rules;
    /* The handshake has failed, unless the peer has left without a word. */
    void (*failed)(void *arg, const struct rw_net_peer *peer, const char *why);
    /* In its place, when the peer has not sent a byte: it may be dead. May be NULL. */
    void (*unanswered)(void *arg);
    void *arg;
    int64_t timeout_us; /* of the handshake */
};

/*
 * Wraps a socket that is not attached yet: an accepted one, or one that connects to `host`. The
 * handshake begins when the result is attached, and no event comes before its end; a failed one is
 * a hangup. A client's certificate becomes sock->user. A send that was not taken whole must be
 * followed by the same bytes. RW_E_NOMEM: *sock is as it was.
 */
RW_MUST int rw_tls_wrap(struct rw_tls *t, struct rw_sock **sock, const char *host,
                        const struct rw_tls_hooks *hooks);

/* ---- blocking streams (stream.c) ---- */

/* rw_dial(), and the handshake where t is not NULL. RW_E_AUTH: that has failed. */
RW_MUST int rw_tls_dial(struct rw_tls *t, struct rw_dialer *d, struct rw_clock *clock,
                        const char *host, uint16_t port, int64_t timeout_us,
                        struct rw_stream **ret_stream, struct rw_err *ret_err);
/* The same, to learn whether a node trusts t's certificate. */
RW_MUST int rw_tls_dial_on_trial(struct rw_tls *t, struct rw_dialer *d, struct rw_clock *clock,
                                 const char *host, uint16_t port, int64_t timeout_us,
                                 struct rw_stream **ret_stream, struct rw_err *ret_err);
