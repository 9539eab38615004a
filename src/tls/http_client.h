/* The HTTP/1.1 client: one request on a connection of its own, whose answer is read while it
 * arrives. It blocks, and follows no redirection. */
#pragma once

#include "tls/tls.h"

/* ---- answers; pure ---- */

/* Starts as zeros. */
struct rw_web_answer {
    enum {
        RW_WEB_STATUS,
        RW_WEB_HEADERS,
        RW_WEB_CHUNK_SIZE,
        RW_WEB_BODY,
        RW_WEB_CHUNK_END,
        RW_WEB_UNTIL_CLOSED,
        RW_WEB_WHOLE
    } part;
    int status;
    bool is_chunked;
    bool has_advice;   /* the header Rollway-Advice */
    int64_t left;      /* of the body or the chunk; -1: not known */
    char warning[160]; /* the header Rollway-Warning, or its beginning */
    struct rw_buf body;
};

/* Takes what it can off the front of `raw`. RW_E_SHORT: more is to come. RW_E_CORRUPT, RW_E_NOMEM.
 */
RW_MUST int rw_web_read(struct rw_web_answer *a, struct rw_buf *raw);

/* ---- requests ---- */

struct rw_web_call {
    char host[256];
    uint16_t port;
    bool is_secure;
    const char *path;
    const char *method;       /* NULL: GET, or POST with a form */
    const char *content_type; /* not NULL: `form` is of this type instead */
    struct rw_buf headers;    /* whole lines */
    struct rw_buf form;       /* not empty: is posted */
    int64_t deadline_us;      /* monotonic; INT64_MAX: none */
    size_t body_max;
    /* With status 200, whenever the body has grown: removes from it what it has used. May be NULL.
     */
    int (*consume)(struct rw_web_call *c, struct rw_err *ret_err);
    struct rw_web_answer answer;
};

/* Takes "host", "host:port" or "[::1]:port", with or without "http://" or "https://"; what is not
 * named stays as it is. Returns what follows; NULL: it is no address. */
const char *rw_web_take_address(struct rw_web_call *c, const char *text);
/* Does nothing when the value is NULL. */
void rw_web_add_field(struct rw_buf *form, const char *name, const char *value);
void rw_web_add_password(struct rw_buf *headers, const char *user, const char *password);
/* https uses `tls`; where that is NULL, the ssl.* settings; where those are NULL too, it trusts the
 * system's authorities. */
RW_MUST int rw_web_dial(const struct rw_web_call *c, const struct rw_env *env,
                        struct rw_dialer *dialer, struct rw_tls *tls,
                        const struct rw_settings *settings, int64_t timeout_us,
                        struct rw_stream **ret_stream, struct rw_err *ret_err);
/* RW_OK: the whole answer came, whatever its status. A body without a length cannot be told from
 * one that was cut off: it ends in RW_E_CLOSED at RW_WEB_UNTIL_CLOSED. Only consume() leaves words.
 */
RW_MUST int rw_web_exchange(struct rw_web_call *c, struct rw_clock *clock, struct rw_stream *stream,
                            struct rw_err *ret_err);
void rw_web_call_deinit(struct rw_web_call *c);
