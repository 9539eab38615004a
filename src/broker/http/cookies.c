/* See cookies.h. */
#include "broker/http/cookies.h"

#include <stdio.h>
#include "base/text.h"
#include "config/config.h"

enum { NAME_BYTES = 40 };

/* Browsers share cookies between the ports of a host, where several nodes may listen. */
static void name_cookie(const struct rw_http_request *r, const char *kind, char *ret_name)
{
    const char *colon = strrchr(r->host, ':'), *port = colon ? colon + 1 : "";
    const size_t digits = strspn(port, "0123456789");
    const bool has_port = digits > 0 && digits <= 5 && !port[digits];
    (void)snprintf(ret_name, NAME_BYTES, "rollway-%s-%s=", kind, has_port ? port : "0");
}

struct rw_str rw_http_cookie(const struct rw_http_request *r, const char *kind)
{
    char name[NAME_BYTES];
    if (!r->cookie[0])
        return RW_STR_NULL;
    name_cookie(r, kind, name);
    for (const char *at = r->cookie; *at; at += strspn(at, ";, ")) {
        struct rw_str pair = {at, (int32_t)strcspn(at, ";,")};
        at += pair.n;
        if (rw_text_skip(&pair, name))
            return pair;
    }
    return RW_STR_NULL;
}

/* Without Path, a cookie covers the directory of the request, which is the console's own under any
 * prefix of a proxy. Origin tells of a proxy that ends TLS. */
void rw_http_set_cookie(struct rw_http_call *call, const char *kind, const char *value, int seconds)
{
    char name[NAME_BYTES];
    name_cookie(call->req, kind, name);
    const bool is_secure = rw_config_broker(call->shard->config)->http_ssl ||
                           rw_text_begins(rw_str(call->req->origin), "https:");
    rw_buf_printf(&call->headers, "Set-Cookie: %s%s; HttpOnly; SameSite=Strict%s", name, value,
                  is_secure ? "; Secure" : "");
    if (seconds >= 0)
        rw_buf_printf(&call->headers, "; Max-Age=%d", seconds);
    rw_buf_add_str(&call->headers, "\r\n");
}
