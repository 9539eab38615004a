/*
 * Who may read and write logs over HTTP. Pure.
 *
 * Besides the operator's settings, two rules keep foreign web pages out, which run in a browser
 * inside the network: a request from another origin is refused, and so is a Host that a stranger
 * could have pointed at the broker (DNS rebinding).
 */
#include <strings.h>
#include "base/assert.h"
#include "base/base64.h"
#include "base/loopback.h"
#include "broker/http/http_private.h"

/* "127.0.0.1", "[::1]"; the length of it, 0: something else */
static size_t address(const char *host)
{
    if (*host != '[')
        return strspn(host, "0123456789.");
    size_t n = 1 + strspn(host + 1, "0123456789abcdefABCDEF:.");
    return host[n] == ']' ? n + 1 : 0;
}

/* "localhost", "app.localhost", "localhost.": always this machine (RFC 6761, 6.3); as above */
static size_t localhost(const char *host)
{
    static const char name[] = "localhost";
    size_t n = strcspn(host, ":"), length = sizeof(name) - 1;
    size_t end = n && host[n - 1] == '.' ? n - 1 : n;
    if (end < length || strncasecmp(host + end - length, name, length) != 0)
        return 0;
    return end == length || host[end - length - 1] == '.' ? n : 0;
}

bool rw_http_is_fixed_host(const char *host)
{
    size_t n = address(host);
    if (!n)
        n = localhost(host);
    return n &&
           (host[n] == 0 || (host[n] == ':' && !host[n + 1 + strspn(host + n + 1, "0123456789")]));
}

/* Names that nobody can register, such as those of Compose and Kubernetes services. */
static bool is_private_name(const char *host, size_t n)
{
    static const char *const endings[] = {".local", ".internal", ".svc", ".home.arpa"};
    for (size_t i = 0; i < RW_COUNT(endings); i++) {
        size_t length = strlen(endings[i]);
        if (n > length && !strncasecmp(host + n - length, endings[i], length))
            return true;
    }
    return !memchr(host, '.', n);
}

bool rw_http_is_listed_host(const struct rw_http_policy *policy, const char *host)
{
    const char *list = policy->hosts;
    size_t n = strcspn(host, ":");
    while (list && *list) {
        size_t length = strcspn(list, ",");
        if (length == n && !strncasecmp(list, host, n))
            return true;
        list += length + (list[length] == ',');
    }
    return false;
}

static bool is_own_host(const struct rw_http_policy *policy, const char *host)
{
    size_t n = strcspn(host, ":");
    return rw_http_is_fixed_host(host) || is_private_name(host, n) ||
           rw_http_is_listed_host(policy, host);
}

/* Sec-Fetch-Site decides where browsers send it: it stays true behind a proxy that changes Host. */
static bool is_cross_origin(const struct rw_http_policy *policy, const struct rw_http_request *r)
{
    if (r->fetch_site[0])
        return strcmp(r->fetch_site, "same-origin") != 0 && strcmp(r->fetch_site, "none") != 0;
    const char *host = strstr(r->origin, "://");
    if (!host)
        return r->origin[0];
    return strcasecmp(host + 3, r->host) != 0 && !rw_http_is_listed_host(policy, host + 3);
}

/* A proxy on this machine makes every peer look local, unless it names the real one. */
static bool is_forwarded_from_outside(const char *list)
{
    for (; *list; list += strspn(list, ", ")) {
        struct rw_str hop = {list, (int32_t)strcspn(list, ", ")};
        if (!rw_str_is(hop, "127.0.0.1") && !rw_str_is(hop, "::1"))
            return true;
        list += hop.n;
    }
    return false;
}

bool rw_http_is_local(const struct rw_http_request *r, const struct rw_net_peer *peer)
{
    bool list_is_cut = strlen(r->forwarded_for) == sizeof(r->forwarded_for) - 1;
    return rw_ip_is_loopback(peer->ip) && !list_is_cut &&
           !is_forwarded_from_outside(r->forwarded_for);
}

/* Takes the same time wherever the first difference is. */
static bool is_same_secret(const char *given, const char *token)
{
    size_t n = strlen(given), length = strlen(token), difference = n ^ length;
    for (size_t i = 0; i < n; i++)
        difference |= (uint8_t)(given[i] ^ token[i % length]);
    return difference == 0;
}

/* As a bearer token, as the password of any user, or as an Elasticsearch API key with any id. */
static bool has_token(const char *authorization, const char *token)
{
    if (!strncasecmp(authorization, "Bearer ", 7))
        return is_same_secret(authorization + 7, token);
    struct rw_buf pair = {0};
    const char *colon = NULL;
    if ((!strncasecmp(authorization, "Basic ", 6) || !strncasecmp(authorization, "ApiKey ", 7)) &&
        rw_base64_decode(RW_BASE64_RAW, rw_str(strchr(authorization, ' ') + 1), &pair) == RW_OK)
        colon = strchr(rw_buf_cstr(&pair), ':');
    bool right = colon && is_same_secret(colon + 1, token);
    rw_buf_deinit(&pair);
    return right;
}

static const struct {
    const char *off, *local, *token;
} refusals[] = {
    [RW_HTTP_SEARCH] =
        {"search is turned off: set rollway.http.search to local or on",
         "search is open to the broker's own machine only: set rollway.http.search=on",
         "send rollway.http.search.token as bearer token or as password"},
    [RW_HTTP_RPC] =
        {"gRPC and its JSON are turned off: set rollway.http.rpc to local or on",
         "gRPC and its JSON are open to the broker's own machine only: set rollway.http.rpc=on",
         "send rollway.http.rpc.token as bearer token or as password"},
    [RW_HTTP_SCHEMAS] =
        {"the schema registry is turned off: set rollway.http.schemas to local or on",
         "the schema registry is open to the broker's own machine only: set "
         "rollway.http.schemas=on",
         "send rollway.http.schemas.token as bearer token or as password"},
    [RW_HTTP_INGEST] = {
        "ingestion is turned off: set rollway.http.ingest to local or on",
        "ingestion is open to the broker's own machine only: set rollway.http.ingest=on",
        "send rollway.http.ingest.token as bearer token or as password"}};

const struct rw_http_access *rw_http_access_of(const struct rw_http_policy *policy,
                                               enum rw_http_guard guard)
{
    return guard == RW_HTTP_SEARCH    ? &policy->search
           : guard == RW_HTTP_RPC     ? &policy->rpc
           : guard == RW_HTTP_SCHEMAS ? &policy->schemas
                                      : &policy->ingest;
}

bool rw_http_has_token(const struct rw_http_access *access, const struct rw_http_request *r)
{
    return access->token && access->token[0] && has_token(r->authorization, access->token);
}

struct rw_http_refusal rw_http_check_place(const struct rw_http_policy *policy,
                                           enum rw_http_guard guard,
                                           const struct rw_http_request *r,
                                           const struct rw_net_peer *peer)
{
    const struct rw_http_access *access = rw_http_access_of(policy, guard);
    if (!strcmp(access->mode, "off"))
        return (struct rw_http_refusal){403, refusals[guard].off};
    if (strcmp(access->mode, "on") != 0 && !rw_http_is_local(r, peer))
        return (struct rw_http_refusal){403, refusals[guard].local};
    if (is_cross_origin(policy, r))
        return (struct rw_http_refusal){403, "requests from other web pages are refused"};
    return (struct rw_http_refusal){0};
}

struct rw_http_refusal rw_http_check_access(const struct rw_http_policy *policy,
                                            enum rw_http_guard guard,
                                            const struct rw_http_request *r,
                                            const struct rw_net_peer *peer)
{
    const struct rw_http_access *access = rw_http_access_of(policy, guard);
    const struct rw_http_refusal refusal = rw_http_check_place(policy, guard, r, peer);
    const bool needs_token = access->token && access->token[0];
    if (refusal.status)
        return refusal;
    if (needs_token && !rw_http_has_token(access, r))
        return (struct rw_http_refusal){401, refusals[guard].token};
    if (!needs_token && !is_own_host(policy, r->host))
        return (struct rw_http_refusal){403, "unknown host name: add it to rollway.http.hosts"};
    return refusal;
}
