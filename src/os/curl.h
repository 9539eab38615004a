/* The functions of libcurl that we call, as rw_curl.NAME(...). For the files of the store only. */
#pragma once

#define CURL_DISABLE_TYPECHECK /* its macros would stand in for the pointers */
#include <curl/curl.h>
#include "base/code.h"

/* clang-format off */
#define RW_CURL_FUNCTIONS(F)                                                                       \
    F(global_init) F(easy_init) F(easy_setopt) F(easy_getinfo) F(easy_perform) F(easy_cleanup)     \
    F(easy_strerror) F(slist_append) F(slist_free_all) F(multi_init) F(multi_setopt)               \
    F(multi_add_handle) F(multi_remove_handle) F(multi_perform) F(multi_poll) F(multi_wakeup)      \
    F(multi_info_read) F(multi_cleanup)
/* clang-format on */

/* Filled by rw_curl_load(). */
extern struct rw_curl {
#define RW_CURL_POINTER(name) __typeof__(curl_##name) *(name);
    RW_CURL_FUNCTIONS(RW_CURL_POINTER)
} rw_curl;

/* From any thread, any number of times. RW_E_UNSUPPORTED with words. */
RW_MUST int rw_curl_load(struct rw_err *ret_err);
/* A handle for this URL, which follows no redirection and uses no signal. NULL: no memory. */
CURL *rw_curl_new(const char *url, char words[CURL_ERROR_SIZE]);
