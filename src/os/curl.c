/* Loads libcurl, once, for good: a program that sends no HTTP request does not pay its 8 MB. */
#include "os/curl.h"

#include <dlfcn.h>
#include <pthread.h>
#include <string.h>

#include "base/version.h"
#include "os/os.h"

struct rw_curl rw_curl;
static struct rw_err failure;

static void *find_function(void *library, const char *name)
{
    void *function = dlsym(library, name);
    if (!function)
        rw_err_set(&failure, RW_E_UNSUPPORTED, "libcurl 7.68 is needed: this one lacks %s", name);
    return function;
}

static void load(void)
{
    void *library = dlopen("libcurl.so.4", RTLD_NOW | RTLD_LOCAL);
    if (!library) {
        rw_err_set(&failure, RW_E_UNSUPPORTED, "libcurl is needed (the package libcurl4): %s",
                   dlerror());
        return;
    }
#define FIND(name) rw_curl.name = (__typeof__(&curl_##name))find_function(library, "curl_" #name);
    RW_CURL_FUNCTIONS(FIND)
    if (!failure.code && rw_curl.global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK)
        rw_err_set(&failure, RW_E_UNSUPPORTED, "libcurl does not start");
}

int rw_curl_load(struct rw_err *ret_err)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, load);
    return failure.code ? rw_err_set(ret_err, failure.code, "%s", failure.text) : RW_OK;
}

/* The logger's sockets must not reach the programs that its host starts. */
static curl_socket_t open_socket(void *arg, curlsocktype purpose, struct curl_sockaddr *a)
{
    (void)arg;
    (void)purpose;
    return rw_os_fd_apart(socket(a->family, a->socktype | SOCK_CLOEXEC, a->protocol));
}

CURL *rw_curl_new(const char *url, char words[CURL_ERROR_SIZE])
{
    CURL *h = rw_curl.easy_init();
    if (!h)
        return NULL;
    words[0] = 0;
    rw_curl.easy_setopt(h, CURLOPT_ERRORBUFFER, words);
    rw_curl.easy_setopt(h, CURLOPT_URL, url);
    rw_curl.easy_setopt(h, CURLOPT_PATH_AS_IS, 1L);
    rw_curl.easy_setopt(h, CURLOPT_NOSIGNAL, 1L);
    rw_curl.easy_setopt(h, CURLOPT_OPENSOCKETFUNCTION, open_socket);
    rw_curl.easy_setopt(h, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1);
    rw_curl.easy_setopt(h, CURLOPT_USERAGENT, "rollway/" ROLLWAY_VERSION);
#if CURL_AT_LEAST_VERSION(7, 87, 0)
    /* Giving a request up must not wait for a name server. */
    rw_curl.easy_setopt(h, CURLOPT_QUICK_EXIT, 1L);
#endif
    return h;
}

bool rw_curl_list(const struct rw_buf *lines, struct curl_slist **list)
{
    for (size_t at = 0; !lines->failed && at < lines->n; at += strlen((char *)lines->p + at) + 1) {
        if (!lines->p[at])
            continue;
        struct curl_slist *longer = rw_curl.slist_append(*list, (char *)lines->p + at);
        if (!longer)
            return false;
        *list = longer;
    }
    return !lines->failed;
}

int rw_curl_code(CURLcode result)
{
    if (result == CURLE_COULDNT_RESOLVE_HOST || result == CURLE_COULDNT_RESOLVE_PROXY)
        return RW_E_DNS;
    if (result == CURLE_COULDNT_CONNECT)
        return RW_E_REFUSED;
    return result == CURLE_OPERATION_TIMEDOUT ? RW_E_TIMEOUT : RW_E_CLOSED;
}

/* libcurl quotes a mistyped proxy's URL, with its password. */
const char *rw_curl_reason(CURLcode result, const char *words)
{
    return words[0] && !strchr(words, '@') ? words : rw_curl.easy_strerror(result);
}
