/* The functions of libcurl that we call, as rw_curl.NAME(...). For this folder only. */
#pragma once

#define CURL_DISABLE_TYPECHECK /* its macros would stand in for the pointers */
#include <curl/curl.h>
#include "base/buf.h"
#include "os/web.h"

/* clang-format off */
#define RW_CURL_FUNCTIONS(F)                                                                       \
    F(global_init) F(easy_init) F(easy_setopt) F(easy_getinfo) F(easy_perform) F(easy_cleanup)     \
    F(easy_strerror) F(slist_append) F(slist_free_all) F(multi_init) F(multi_setopt)               \
    F(multi_add_handle) F(multi_remove_handle) F(multi_perform) F(multi_poll) F(multi_wakeup)      \
    F(multi_info_read) F(multi_cleanup) F(url) F(url_set) F(url_get) F(url_cleanup) F(free)
/* clang-format on */

/* Filled by rw_curl_load(). */
extern struct rw_curl {
#define RW_CURL_POINTER(name) __typeof__(curl_##name) *(name);
    RW_CURL_FUNCTIONS(RW_CURL_POINTER)
} rw_curl;

/* A handle for this URL, which follows no redirection and uses no signal. NULL: no memory. */
CURL *rw_curl_new(const char *url, char words[CURL_ERROR_SIZE]);
/* Appends the lines, each of which ends in a zero; empty ones are left out. False: no memory. */
bool rw_curl_list(const struct rw_buf *lines, struct curl_slist **list);
/* Of a failed transfer: RW_E_DNS, RW_E_REFUSED, RW_E_TIMEOUT, or else RW_E_CLOSED. */
int rw_curl_code(CURLcode result);
/* Why a transfer has failed. `words` are those of rw_curl_new(). */
const char *rw_curl_reason(CURLcode result, const char *words);
