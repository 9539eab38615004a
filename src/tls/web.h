/* HTTP requests, and small documents from files and web servers: key stores, key sets, tokens.
 * Everything blocks. */
#pragma once

#include "base/buf.h"
#include "env/web.h"
#include "sasl/jaas.h"
#include "tls/tls.h"

enum { RW_DOCUMENT_MAX = 1 << 20 };

/* Appends the file. Words name the path. */
RW_MUST int rw_small_file_read(struct rw_vfs *vfs, const char *path, struct rw_buf *out,
                               struct rw_err *ret_err);

/* ---- requests ---- */

/* Takes "host", "host:port" or "[::1]:port", with or without "http://" or "https://"; what is not
 * named stays as it is. Returns what follows; NULL: it is no address. */
const char *rw_web_take_address(struct rw_web_call *c, const char *text);
/* Does nothing when the value is NULL. */
void rw_web_add_field(struct rw_buf *form, const char *name, const char *value);
void rw_web_add_password(struct rw_buf *headers, const char *user, const char *password);
/* The same with both parts form-encoded, as RFC 6749, 2.3.1 has it for a client of OAuth. */
void rw_web_add_client_secret(struct rw_buf *headers, const char *id, const char *secret);
/* The dialer's request(). https uses `tls`; where that is NULL, the ssl.* settings; where those are
 * NULL too, it trusts the system's authorities. */
RW_MUST int rw_web_send(struct rw_web_call *c, struct rw_vfs *vfs, struct rw_dialer *dialer,
                        struct rw_tls *tls, const struct rw_settings *settings,
                        struct rw_err *ret_err);
void rw_web_call_deinit(struct rw_web_call *c);

/* ---- documents ---- */

struct rw_web_request {
    const char *url;              /* file:/PATH, http://... or https://... */
    const struct rw_jaas *jaas;   /* its ssl.* options say whom to trust; default: the system's */
    const struct rw_buf *headers; /* further lines; may be NULL */
    const struct rw_buf *form;    /* not NULL: is posted */
};

/* The path of a file: URL; NULL for others. */
const char *rw_web_path(const char *url);
/* Checks the scheme; rw_web_fetch() finds other mistakes. RW_E_INVAL with words. */
RW_MUST int rw_web_check_url(const char *url, struct rw_err *ret_err);
/* Appends the document. Gives up after five seconds; follows no redirection. RW_E_AUTH: the status
 * is 400, 401 or 403, or TLS has failed. The words quote an error of OAuth (RFC 6749, 5.2). */
RW_MUST int rw_web_fetch(const struct rw_env *env, struct rw_dialer *dialer,
                         const struct rw_web_request *request, struct rw_buf *out,
                         struct rw_err *ret_err);
