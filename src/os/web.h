/* env/web.h by libcurl: the operation `request` of the dialer. */
#pragma once

#include "env/dial.h"

/* Loads libcurl. From any thread, any number of times. RW_E_UNSUPPORTED with words. */
RW_MUST int rw_curl_load(struct rw_err *ret_err);
RW_MUST int rw_os_web_request(struct rw_dialer *d, struct rw_web_call *call,
                              const struct rw_web_tls *tls, struct rw_err *ret_err);
