/* See place.h. Whatever passes here can stand in a URL and in a header as it is, but the prefix. */
#include "s3/place.h"

#include <stdio.h>
#include "base/assert.h"
#include "base/text.h"
#include "base/units.h"
#include "base/utf8.h"

enum { HOST_MAX = 255 };

static bool has_only(struct rw_str text, const char *others)
{
    for (int32_t i = 0; i < text.n; i++)
        if (!rw_text_is_letter(text.p[i]) && !rw_text_is_digit(text.p[i]) &&
            !rw_text_is_among(text.p[i], others))
            return false;
    return text.n > 0;
}

static bool ends_with(struct rw_str text, const char *end)
{
    const int32_t n = (int32_t)strlen(end);
    return text.n >= n && memcmp(text.p + text.n - n, end, (size_t)n) == 0;
}

/* "https://name:port/". *ret_port is 0 for the usual one. The text is not quoted in an error,
 * because people put passwords into URLs. */
static int split_endpoint(struct rw_str rest, bool *ret_is_secure, struct rw_str *ret_name,
                          int64_t *ret_port, struct rw_err *ret_err)
{
    const bool is_secure = rw_text_skip(&rest, "https://");
    if (!is_secure && !rw_text_skip(&rest, "http://"))
        return rw_err_set(ret_err, RW_E_INVAL,
                          "rollway.cold.endpoint must begin with https:// or http://, as in "
                          "https://s3.eu-west-1.amazonaws.com");
    struct rw_str name = rw_text_cut(&rest, '/');
    if (rest.n > 0)
        return rw_err_set(ret_err, RW_E_INVAL,
                          "rollway.cold.endpoint has a path: name the bucket in "
                          "rollway.cold.bucket, and what follows in rollway.cold.prefix");
    const char *colon = ends_with(name, "]") ? NULL : memrchr(name.p, ':', (size_t)name.n);
    int64_t port = 0;
    if (colon) {
        const struct rw_str digits = {colon + 1, (int32_t)(name.p + name.n - colon - 1)};
        name.n -= digits.n + 1;
        if (!rw_units_parse_int(digits, &port) || port < 1 || port > UINT16_MAX)
            name.n = 0;
    }
    const bool is_six = rw_text_begins(name, "[") && ends_with(name, "]");
    if (name.n > HOST_MAX ||
        !(is_six ? has_only((struct rw_str){name.p + 1, name.n - 2}, ":.") : has_only(name, ".-_")))
        return rw_err_set(ret_err, RW_E_INVAL,
                          "rollway.cold.endpoint must be https://HOST or https://HOST:PORT, "
                          "without a user or a password");
    *ret_is_secure = is_secure;
    *ret_name = name;
    *ret_port = port == (is_secure ? 443 : 80) ? 0 : port;
    return RW_OK;
}

/* Stores and proxies shorten paths with empty parts or dots, and then the signature is wrong. */
static int take_prefix(const char *given, struct rw_s3_place *p, struct rw_err *ret_err)
{
    struct rw_str prefix = rw_str(given ? given : "");
    (void)rw_text_skip(&prefix, "/");
    prefix.n -= ends_with(prefix, "/");
    bool is_fine =
        (size_t)prefix.n + 2 <= sizeof(p->prefix) && rw_utf8_valid(prefix.p, (size_t)prefix.n);
    for (int32_t i = 0; i < prefix.n; i++)
        is_fine &= (uint8_t)prefix.p[i] >= ' ';
    for (struct rw_str rest = prefix; prefix.n > 0 && rest.n >= 0;) {
        const struct rw_str part = rw_text_cut(&rest, '/');
        is_fine &= part.n > 0 && !rw_str_is(part, ".") && !rw_str_is(part, "..");
    }
    if (!is_fine)
        return rw_err_set(ret_err, RW_E_INVAL,
                          "rollway.cold.prefix must be like one/two/: at most 510 bytes of text, "
                          "without //, . or .. as a part");
    snprintf(p->prefix, sizeof(p->prefix), "%.*s%s", prefix.n, prefix.p, prefix.n ? "/" : "");
    return RW_OK;
}

static bool is_address(struct rw_str name)
{
    return name.n > 0 && (name.p[0] == '[' || strspn(name.p, "0123456789.") >= (size_t)name.n);
}

static bool is_loopback(struct rw_str name)
{
    return rw_str_is(name, "localhost") || rw_str_is(name, "[::1]") ||
           (is_address(name) && rw_text_begins(name, "127."));
}

/* Ceph names the bucket of another tenant "tenant:bucket". */
static bool is_bucket_name(const char *text)
{
    struct rw_str rest = rw_str(text);
    const struct rw_str first = rw_text_cut(&rest, ':');
    return has_only(first, ".-_") && first.p[0] != '.' && (rest.n < 0 || has_only(rest, ".-_"));
}

int rw_s3_place_find(const struct rw_s3_address *a, struct rw_s3_place *ret_place,
                     struct rw_err *ret_err)
{
    struct rw_s3_place p = {0};
    struct rw_str name = RW_STR_LIT("");
    int64_t port = 0;
    int rc = split_endpoint(rw_str(a->endpoint), &p.is_secure, &name, &port, ret_err);
    if (rc || (rc = take_prefix(a->prefix, &p, ret_err)))
        return rc;
    if (!a->bucket || !is_bucket_name(a->bucket) || strlen(a->bucket) >= sizeof(p.bucket))
        return rw_err_set(
            ret_err, RW_E_INVAL,
            "rollway.cold.bucket must be the bucket's name alone, or TENANT:NAME: letters, "
            "digits, dots and hyphens, without s3:// or a path");
    if (!has_only(rw_str(a->region), "-_") || strlen(a->region) >= sizeof(p.region))
        return rw_err_set(ret_err, RW_E_INVAL, "rollway.cold.region must be a word like eu-west-1");
    /* Every store takes paths, and Amazon wants names. Its certificate covers none with a dot. */
    p.is_path_style = a->path_style ? strcmp(a->path_style, "true") == 0
                                    : !ends_with(name, ".amazonaws.com") ||
                                          strchr(a->bucket, '.') || strchr(a->bucket, ':');
    if (!p.is_path_style && strchr(a->bucket, ':'))
        return rw_err_set(ret_err, RW_E_INVAL,
                          "a bucket with a tenant cannot be part of a host's name: set "
                          "rollway.cold.path.style=true");
    if (!p.is_path_style && is_address(name))
        return rw_err_set(ret_err, RW_E_INVAL,
                          "rollway.cold.endpoint is an IP address, so the bucket cannot be part "
                          "of its name: set rollway.cold.path.style=true");
    p.is_loopback = is_loopback(name);
    const int n = snprintf(p.host, sizeof(p.host), "%s%s%.*s", p.is_path_style ? "" : a->bucket,
                           p.is_path_style ? "" : ".", name.n, name.p);
    if (port)
        snprintf(p.host + n, sizeof(p.host) - (size_t)n, ":%d", (int)port);
    snprintf(p.bucket, sizeof(p.bucket), "%s", a->bucket);
    snprintf(p.region, sizeof(p.region), "%s", a->region);
    *ret_place = p;
    return RW_OK;
}

bool rw_s3_is_directory_bucket(const struct rw_s3_place *place)
{
    const struct rw_str name = rw_str(place->bucket);
    return ends_with(name, "--x-s3") || ends_with(name, "--xa-s3");
}

int rw_s3_origin_of(const char *url, struct rw_s3_origin *ret_origin)
{
    struct rw_s3_origin o = {0};
    const char *slashes = strstr(url, "://");
    int64_t port = 0;
    const size_t n = slashes ? (size_t)(slashes + 3 - url) + strcspn(slashes + 3, "/?#") : 0;
    const int rc =
        split_endpoint((struct rw_str){url, (int32_t)n}, &o.is_secure, &o.name, &port, NULL);
    if (rc)
        return rc;
    RW_ASSERT(o.name.p);
    o.is_loopback = is_loopback(o.name);
    o.port = (int)port;
    *ret_origin = o;
    return RW_OK;
}

/* "amazonaws.com" of "s3.amazonaws.com". An address, or a short name, is its own. */
static struct rw_str domain_of(struct rw_str name)
{
    int32_t at = name.n;
    for (int dots = 0; at > 0 && (name.p[at - 1] != '.' || ++dots < 2);)
        at--;
    return is_address(name) ? name : (struct rw_str){name.p + at, name.n - at};
}

bool rw_s3_place_follow(const struct rw_s3_place *place, const char *url,
                        struct rw_s3_place *ret_place)
{
    char own_url[sizeof(place->host) + sizeof("http://")];
    struct rw_s3_origin from, to;
    snprintf(own_url, sizeof(own_url), "http://%s", place->host);
    if (rw_s3_origin_of(own_url, &from) || rw_s3_origin_of(url, &to) ||
        (place->is_secure && !to.is_secure) || !rw_str_eq(domain_of(from.name), domain_of(to.name)))
        return false;
    struct rw_s3_place p = *place;
    struct rw_str rest = to.name;
    const char *path = strchr(to.name.p, '/');
    struct rw_str in_path = rw_str(path ? path + 1 : "");
    const bool is_in_host = rw_text_skip(&rest, p.bucket) && rw_text_begins(rest, ".");
    p.is_path_style = !is_in_host || (place->is_path_style && rw_text_skip(&in_path, p.bucket));
    p.is_secure = to.is_secure;
    const int n = snprintf(p.host, sizeof(p.host), "%.*s", to.name.n, to.name.p);
    if (to.port)
        snprintf(p.host + n, sizeof(p.host) - (size_t)n, ":%d", to.port);
    *ret_place = p;
    return true;
}
