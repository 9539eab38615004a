/* Loads OpenSSL, once, for good. The library's name has the version of the headers. */
#include "tls/openssl.h"

#include <dlfcn.h>
#include <pthread.h>

#define QUOTED(version)  #version
#define LIBRARY(version) "libssl.so." QUOTED(version)

struct rw_openssl rw_ossl;
static struct rw_err failure;

static void *find_function(void *library, const char *name)
{
    void *function = dlsym(library, name);
    if (!function)
        rw_err_set(&failure, RW_E_UNSUPPORTED, "this OpenSSL lacks %s", name);
    return function;
}

static void load(void)
{
    void *library = dlopen(LIBRARY(OPENSSL_SHLIB_VERSION), RTLD_NOW | RTLD_LOCAL);
    if (!library) {
        rw_err_set(&failure, RW_E_UNSUPPORTED, "OpenSSL is needed (the package libssl3): %s",
                   dlerror());
        return;
    }
#define FIND(name) rw_ossl.name = (__typeof__(&(name)))find_function(library, #name);
    RW_OPENSSL_FUNCTIONS(FIND)
    /* The logger's threads still send while a program exits. */
    if (!failure.code && !rw_ossl.OPENSSL_init_ssl(OPENSSL_INIT_NO_ATEXIT, NULL))
        rw_err_set(&failure, RW_E_UNSUPPORTED, "OpenSSL does not start: see its openssl.cnf");
}

int rw_openssl_load(struct rw_err *ret_err)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, load);
    return failure.code ? rw_err_set(ret_err, failure.code, "%s", failure.text) : RW_OK;
}

const char *rw_openssl_reason(void)
{
    const unsigned long error = rw_ossl.ERR_peek_error();
    const char *reason = error ? rw_ossl.ERR_reason_error_string(error) : NULL;
    rw_ossl.ERR_clear_error();
    return reason ? reason : "no reason given";
}
