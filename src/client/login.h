/* SASL on a client's connection. Between conn.c and login.c. */
#pragma once

#include "client/conn.h"

/* Logs in as the dialer's security says, and sets c->login_due_us. RW_E_AUTH. */
RW_MUST int rw_conn_log_in(struct rw_client_conn *c, int64_t timeout_us, struct rw_client_err *err);

/* rw_conn_call() while other requests may be under way, whose answers are put aside for later. */
RW_MUST int rw_conn_call_behind(struct rw_client_conn *c, int16_t api_key, int16_t version,
                                const void *request, struct rw_arena *arena, int64_t timeout_us,
                                void **ret_response, struct rw_client_err *err);
