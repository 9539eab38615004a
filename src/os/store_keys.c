/*
 * See store_keys.h. Keys are read when a request needs them, so an idle broker asks nobody. The
 * metadata service is Amazon's IMDSv2, which has new keys five minutes before the old ones expire.
 */
#include "os/store_keys.h"

#include <stdio.h>
#include <stdlib.h>
#include <strings.h>
#include "base/buf.h"
#include "base/mem.h"
#include "base/text.h"
#include "os/curl.h"
#include "os/os.h"

#define ROLES "/latest/meta-data/iam/security-credentials/"

enum {
    TEXT_BYTES_MAX = 256 << 10,
    READ_EVERY_US = 1000000, /* a file; also whatever gave keys that are of no use */
    ASK_EVERY_US = 30000000, /* the service, while its keys are about to expire */
    EXPIRES_SOON_MS = 5 * 60000,
    SERVICE_TIMEOUT_MS = 2000
};

static const char *variable(const char *name)
{
    const char *value = getenv(name);
    return value && value[0] ? value : NULL;
}

static bool copy(char *to, size_t size, const char *text)
{
    return (size_t)snprintf(to, size, "%s", text) < size;
}

static int use_fixed(struct rw_store_keys *k, const char *from, const char *id, const char *secret,
                     const char *token, struct rw_err *ret_err)
{
    struct rw_err why;
    const int rc = rw_s3_keys_make(rw_str(id), rw_str(secret), rw_str(token), &k->keys, &why);
    return rc ? rw_err_set(ret_err, rc, "%s: %.200s", from, why.text) : RW_OK;
}

static int use_file(struct rw_store_keys *k, const char *file, const char *profile,
                    struct rw_err *ret_err)
{
    profile = profile ? profile : variable("AWS_PROFILE");
    if (copy(k->file, sizeof(k->file), file) &&
        copy(k->profile, sizeof(k->profile), profile ? profile : "default"))
        return RW_OK;
    return rw_err_set(ret_err, RW_E_INVAL,
                      "the name of the credentials' file or profile is too long");
}

static int use_service(struct rw_store_keys *k, const char *endpoint, struct rw_err *ret_err)
{
    const char *disabled = variable("AWS_EC2_METADATA_DISABLED");
    if (disabled && strcasecmp(disabled, "true") == 0)
        return rw_err_set(ret_err, RW_E_INVAL,
                          "rollway.cold.instance.metadata.enable is true, but the variable "
                          "AWS_EC2_METADATA_DISABLED forbids it");
    if ((strncmp(endpoint, "http://", 7) != 0 && strncmp(endpoint, "https://", 8) != 0) ||
        !copy(k->service, sizeof(k->service), endpoint))
        return rw_err_set(ret_err, RW_E_INVAL,
                          "rollway.cold.instance.metadata.endpoint must be http://HOST[:PORT]");
    char *last = k->service + strlen(k->service) - 1;
    if (*last == '/')
        *last = 0;
    return RW_OK;
}

static int choose(struct rw_store_keys *k, const struct rw_bucket_login *l, struct rw_err *ret_err)
{
    if (l->key_id || l->secret)
        return use_fixed(k, "rollway.cold.access.key.id and .secret.access.key", l->key_id,
                         l->secret, l->token, ret_err);
    if (l->file)
        return use_file(k, l->file, l->profile, ret_err);
    if (l->metadata_endpoint)
        return use_service(k, l->metadata_endpoint, ret_err);
    if (variable("AWS_ACCESS_KEY_ID"))
        return use_fixed(k, "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY",
                         variable("AWS_ACCESS_KEY_ID"), variable("AWS_SECRET_ACCESS_KEY"),
                         variable("AWS_SESSION_TOKEN"), ret_err);
    if (variable("AWS_SHARED_CREDENTIALS_FILE"))
        return use_file(k, variable("AWS_SHARED_CREDENTIALS_FILE"), l->profile, ret_err);
    return rw_err_set(ret_err, RW_E_INVAL,
                      "the bucket has no credentials: set rollway.cold.access.key.id and "
                      ".secret.access.key, or rollway.cold.credentials.file, or the variables "
                      "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or "
                      "rollway.cold.instance.metadata.enable");
}

int rw_store_keys_new(const struct rw_bucket_login *login, struct rw_store_keys **ret_keys,
                      struct rw_err *ret_err)
{
    struct rw_store_keys *k = rw_zalloc(sizeof(*k));
    const int rc = k ? choose(k, login, ret_err) : rw_err_set(ret_err, RW_E_NOMEM, "out of memory");
    if (rc)
        rw_free(k);
    else
        *ret_keys = k;
    return rc;
}

/* ---- reading them again ---- */

static int read_file(const char *path, struct rw_buf *text, struct rw_err *ret_err)
{
    struct rw_file *file = NULL;
    int rc = rw_vfs_open(rw_os_env()->vfs, path, RW_OPEN_READ, &file);
    if (rc == RW_OK)
        rc = rw_buf_reserve(text, TEXT_BYTES_MAX)
                 ? rw_file_read_at(file, 0, text->p, TEXT_BYTES_MAX, &text->n)
                 : RW_E_NOMEM;
    rw_file_close(file);
    return rc ? rw_err_set(ret_err, rc, "%s", rw_code_text(rc)) : RW_OK;
}

static size_t gather(char *p, size_t size, size_t n, void *arg)
{
    struct rw_buf *text = arg;
    rw_buf_add(text, p, size * n);
    return text->failed || text->n > TEXT_BYTES_MAX ? 0 : size * n;
}

static int request_text(const char *method, const char *url, const char *header,
                        struct rw_buf *text, struct rw_err *ret_err)
{
    char words[CURL_ERROR_SIZE];
    struct curl_slist *headers = rw_curl.slist_append(NULL, header);
    CURL *h = rw_curl_new(url, words);
    CURLcode result = CURLE_OUT_OF_MEMORY;
    long status = 0;
    rw_buf_clear(text);
    if (h && headers) {
        if (strcmp(method, "PUT") == 0)
            rw_curl.easy_setopt(h, CURLOPT_POSTFIELDS, ""); /* for Content-Length: 0 */
        rw_curl.easy_setopt(h, CURLOPT_CUSTOMREQUEST, method);
        rw_curl.easy_setopt(h, CURLOPT_HTTPHEADER, headers);
        rw_curl.easy_setopt(h, CURLOPT_NOPROXY, "*");
        rw_curl.easy_setopt(h, CURLOPT_TIMEOUT_MS, (long)SERVICE_TIMEOUT_MS);
        rw_curl.easy_setopt(h, CURLOPT_WRITEFUNCTION, gather);
        rw_curl.easy_setopt(h, CURLOPT_WRITEDATA, text);
        result = rw_curl.easy_perform(h);
        rw_curl.easy_getinfo(h, CURLINFO_RESPONSE_CODE, &status);
    }
    rw_curl.easy_cleanup(h);
    rw_curl.slist_free_all(headers);
    if (result != CURLE_OK)
        return rw_err_set(ret_err, RW_E_AUTH, "%s", rw_curl.easy_strerror(result));
    return status == 200 ? RW_OK
                         : rw_err_set(ret_err, RW_E_AUTH, "it answers %ld%s", status,
                                      status == 404 ? "; has the instance a role?" : "");
}

static int first_line(struct rw_buf *text)
{
    return (int)strcspn(rw_buf_cstr(text), "\r\n");
}

/* A token for the service itself, the name of the instance's role, and that role's keys. */
static int ask_service(const char *service, struct rw_buf *text, struct rw_err *ret_err)
{
    char url[1024], header[1024];
    snprintf(url, sizeof(url), "%s/latest/api/token", service);
    int rc = request_text("PUT", url, "X-aws-ec2-metadata-token-ttl-seconds: 60", text, ret_err);
    if (rc)
        return rc;
    int n = first_line(text);
    snprintf(header, sizeof(header), "X-aws-ec2-metadata-token: %.*s", n, rw_buf_cstr(text));
    snprintf(url, sizeof(url), "%s" ROLES, service);
    if ((rc = request_text("GET", url, header, text, ret_err)))
        return rc;
    n = first_line(text);
    snprintf(url, sizeof(url), "%s" ROLES "%.*s", service, n, rw_buf_cstr(text));
    return request_text("GET", url, header, text, ret_err);
}

static void read_again(struct rw_store_keys *k)
{
    struct rw_buf text = {0};
    struct rw_err why = {0};
    int rc = k->file[0] ? read_file(k->file, &text, &why) : ask_service(k->service, &text, &why);
    if (rc == RW_OK)
        rc = rw_s3_keys_parse(rw_str(rw_buf_cstr(&text)), k->profile, &k->keys, &why);
    rw_buf_deinit(&text);
    rw_err_set(&k->failure, rc, "%s %.200s: %.150s",
               k->file[0] ? "the credentials in" : "the metadata service at",
               k->file[0] ? k->file : k->service, rc ? why.text : "the keys have expired");
    k->read_us = rw_mono_us(rw_os_env()->clock);
    k->was_refused = false;
}

static bool is_usable(const struct rw_s3_keys *keys, int64_t at_ms)
{
    return keys->id[0] && (!keys->expires_ms || at_ms < keys->expires_ms);
}

int rw_store_keys_renew(struct rw_store_keys *k, struct rw_err *ret_err)
{
    struct rw_clock *clock = rw_os_env()->clock;
    const int64_t age_us = k->read_us ? rw_mono_us(clock) - k->read_us : INT64_MAX;
    const int64_t now_ms = rw_wall_ms(clock);
    const bool is_urgent = k->file[0] || k->was_refused || !is_usable(&k->keys, now_ms);
    if (rw_store_keys_can_change(k) &&
        (is_urgent ? age_us >= READ_EVERY_US
                   : age_us >= ASK_EVERY_US && !is_usable(&k->keys, now_ms + EXPIRES_SOON_MS)))
        read_again(k);
    return is_usable(&k->keys, now_ms) ? RW_OK
                                       : rw_err_set(ret_err, RW_E_AUTH, "%s", k->failure.text);
}
