/*
 * AWS Signature Version 4, as "Signature Calculations for the Authorization Header" of Amazon's S3
 * API reference gives it. Path, query and headers are written in their canonical form and order in
 * the first place, so what is signed is what is sent.
 *
 * A body is not hashed a second time: its Content-MD5 is among the signed headers.
 */
#include "s3/request.h"

#include <inttypes.h>
#include <stdio.h>
#include "base/assert.h"
#include "base/base64.h"
#include "base/datetime.h"
#include "base/text.h"
#include "sasl/scram_keys.h"

#define ALGORITHM       "AWS4-HMAC-SHA256"
#define HASH_OF_NOTHING "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"

enum { HASH_BYTES = 32, HEX_SIZE = 2 * HASH_BYTES + 1, STAMP_SIZE = sizeof("20130524T000000Z") };

int rw_s3_encryption_make(const char *kind, const char *key_id,
                          struct rw_s3_encryption *ret_encryption, struct rw_err *ret_err)
{
    struct rw_s3_encryption e = {0};
    kind = kind ? kind : key_id ? "aws:kms" : "";
    if (key_id && !rw_text_begins(rw_str(kind), "aws:kms"))
        return rw_err_set(
            ret_err, RW_E_INVAL,
            "rollway.cold.kms.key.id needs rollway.cold.server.side.encryption=aws:kms");
    for (size_t i = 0; key_id && key_id[i]; i++)
        if (key_id[i] <= ' ' || key_id[i] > '~' || i + 1 == sizeof(e.key_id))
            return rw_err_set(ret_err, RW_E_INVAL,
                              "rollway.cold.kms.key.id must be a key's id, ARN or alias");
    snprintf(e.kind, sizeof(e.kind), "%s", kind);
    snprintf(e.key_id, sizeof(e.key_id), "%s", key_id ? key_id : "");
    *ret_encryption = e;
    return RW_OK;
}

void rw_s3_add_encoded(struct rw_buf *out, const char *text, bool is_path)
{
    for (; *text; text++)
        if (rw_text_is_letter(*text) || rw_text_is_digit(*text) ||
            rw_text_is_among(*text, is_path ? "-_.~/" : "-_.~"))
            rw_buf_add_u8(out, (uint8_t)*text);
        else
            rw_buf_printf(out, "%%%02X", (uint8_t)*text);
}

static void add_path(struct rw_buf *out, const struct rw_s3_place *p, const struct rw_s3_request *r)
{
    if (p->is_path_style) {
        rw_buf_add_u8(out, '/');
        rw_s3_add_encoded(out, p->bucket, false);
    }
    if (!p->is_path_style || !r->is_listing)
        rw_buf_add_u8(out, '/');
    if (r->is_listing)
        return;
    rw_s3_add_encoded(out, p->prefix, true);
    rw_s3_add_encoded(out, r->key, true);
}

static void add_query(struct rw_buf *out, const struct rw_s3_place *p,
                      const struct rw_s3_request *r)
{
    if (!r->is_listing)
        return;
    if (r->page) {
        rw_buf_add_str(out, "continuation-token=");
        rw_s3_add_encoded(out, r->page, false);
        rw_buf_add_u8(out, '&');
    }
    rw_buf_add_str(out, "list-type=2&prefix=");
    rw_s3_add_encoded(out, p->prefix, false);
    rw_s3_add_encoded(out, r->key, false);
}

static void write_stamp(int64_t now_ms, char ret_stamp[STAMP_SIZE])
{
    char t[RW_TIME_SIZE];
    rw_time_format(t, now_ms);
    snprintf(ret_stamp, STAMP_SIZE, "%.4s%.2s%.2sT%.2s%.2s%.2sZ", t, t + 5, t + 8, t + 11, t + 14,
             t + 17);
}

static void write_hex(const uint8_t hash[HASH_BYTES], char ret_hex[HEX_SIZE])
{
    for (size_t i = 0; i < HASH_BYTES; i++)
        snprintf(ret_hex + 2 * i, 3, "%02x", hash[i]);
}

/* The key is the secret, hashed with each part of the scope in turn. */
static void sign(const char *secret, const char *stamp, const char *scope,
                 const struct rw_buf *canonical, char ret_signature[HEX_SIZE])
{
    char hex[HEX_SIZE], text[512];
    uint8_t key[HASH_BYTES], next[HASH_BYTES];
    snprintf(text, sizeof(text), "AWS4%s", secret);
    struct rw_slice by = rw_slice(text, strlen(text));
    for (struct rw_str rest = rw_str(scope); rest.n > 0; by = rw_slice(key, sizeof(key))) {
        const struct rw_str part = rw_text_cut(&rest, '/');
        rw_scram_hmac(RW_SASL_SCRAM_256, by, rw_slice(part.p, (size_t)part.n), next);
        memcpy(key, next, sizeof(key));
    }
    rw_scram_hash(RW_SASL_SCRAM_256, rw_slice(canonical->p, canonical->n), next);
    write_hex(next, hex);
    snprintf(text, sizeof(text), ALGORITHM "\n%s\n%s\n%s", stamp, scope, hex);
    rw_scram_hmac(RW_SASL_SCRAM_256, by, rw_slice(text, strlen(text)), next);
    write_hex(next, ret_signature);
}

int rw_s3_request_write(const struct rw_s3_place *place, const struct rw_s3_keys *keys,
                        const struct rw_s3_request *r, struct rw_buf *url, struct rw_buf *headers)
{
    char stamp[STAMP_SIZE], scope[128], range[64] = "", signature[HEX_SIZE];
    struct rw_buf md5 = {0}, names = {0}, canonical = {0};
    const char *payload = r->md5 ? "UNSIGNED-PAYLOAD" : HASH_OF_NOTHING;
    write_stamp(r->now_ms, stamp);
    snprintf(scope, sizeof(scope), "%.8s/%s/s3/aws4_request", stamp, place->region);
    if (r->n)
        snprintf(range, sizeof(range), "bytes=%" PRIu64 "-%" PRIu64, r->at, r->at + r->n - 1);
    if (r->md5)
        rw_base64_encode(RW_BASE64_STANDARD, rw_slice(r->md5, 16), &md5);
    const struct rw_s3_encryption *e = r->md5 ? r->encryption : NULL; /* a GET with it is refused */
    const char *const sorted[][2] = {
        {"content-md5", rw_buf_cstr(&md5)},
        {"host", place->host},
        {"range", range},
        {"x-amz-content-sha256", payload},
        {"x-amz-date", stamp},
        {"x-amz-security-token", keys->token},
        {"x-amz-server-side-encryption", e ? e->kind : ""},
        {"x-amz-server-side-encryption-aws-kms-key-id", e ? e->key_id : ""}};

    rw_buf_printf(url, "%s://%s", place->is_secure ? "https" : "http", place->host);
    add_path(url, place, r);
    rw_buf_add_str(url, r->is_listing ? "?" : "");
    add_query(url, place, r);

    rw_buf_printf(&canonical, "%s\n", r->method);
    add_path(&canonical, place, r);
    rw_buf_add_u8(&canonical, '\n');
    add_query(&canonical, place, r);
    rw_buf_add_u8(&canonical, '\n');
    for (size_t i = 0; i < RW_COUNT(sorted); i++) {
        if (!sorted[i][1][0])
            continue;
        rw_buf_printf(&canonical, "%s:%s\n", sorted[i][0], sorted[i][1]);
        rw_buf_printf(&names, "%s%s", names.n ? ";" : "", sorted[i][0]);
        rw_buf_printf(headers, "%s: %s%c", sorted[i][0], sorted[i][1], 0);
    }
    rw_buf_printf(&canonical, "\n%s\n%s", rw_buf_cstr(&names), payload);
    sign(keys->secret, stamp, scope, &canonical, signature);
    rw_buf_printf(headers,
                  "authorization: " ALGORITHM " Credential=%s/%s, SignedHeaders=%s, Signature=%s%c",
                  keys->id, scope, rw_buf_cstr(&names), signature, 0);

    const bool failed =
        md5.failed || names.failed || canonical.failed || url->failed || headers->failed;
    rw_buf_deinit(&md5);
    rw_buf_deinit(&names);
    rw_buf_deinit(&canonical);
    return failed ? RW_E_NOMEM : RW_OK;
}
