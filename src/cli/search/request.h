/* A search as an HTTP request, with the login of the command's settings. */
#pragma once

#include "client/security.h"
#include "tls/web.h"

struct rw_cli;

struct rw_search_request {
    struct rw_web_call call;
    const char *token, *tenant; /* may be NULL */
    const char *path;           /* NULL: that of searches */
    /* Whom to trust, and the login without a token; may be NULL. */
    struct rw_client_security *security;
    struct rw_cli *asks_broker; /* not NULL: the first request must find the HTTP port */
};

/* Takes address, login and time limits from the command's options. Returns an exit code. */
int rw_search_request_aim(struct rw_search_request *r, struct rw_cli *cli);
/* RW_OK: the whole answer came, whatever its status. RW_E_CANCELED: a signal came. */
RW_MUST int rw_search_request_send(struct rw_search_request *r, struct rw_err *ret_err);
