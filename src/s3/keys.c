/* See keys.h. */
#include "s3/keys.h"

#include "base/datetime.h"
#include "base/json_scan.h"
#include "base/trim.h"

static struct rw_str trimmed(struct rw_str s)
{
    return rw_trim(s, " \t\r\n");
}

/* Secrets that come from files of their own often end with a line break. */
static bool copy_trimmed(struct rw_str text, char *to, size_t room)
{
    text = trimmed(text);
    for (int32_t i = 0; i < text.n; i++)
        if ((uint8_t)text.p[i] < ' ')
            return false;
    if (text.n > 0 && (size_t)text.n < room)
        memcpy(to, text.p, (size_t)text.n);
    return text.n <= 0 || (size_t)text.n < room;
}

int rw_s3_keys_make(struct rw_str id, struct rw_str secret, struct rw_str token,
                    struct rw_s3_keys *ret_keys, struct rw_err *ret_err)
{
    struct rw_s3_keys k = {0};
    if (!copy_trimmed(id, k.id, sizeof(k.id)) ||
        !copy_trimmed(secret, k.secret, sizeof(k.secret)) ||
        !copy_trimmed(token, k.token, sizeof(k.token)))
        return rw_err_set(ret_err, RW_E_INVAL,
                          "a key or the token is too long, or has a control character");
    if (!k.id[0] || !k.secret[0])
        return rw_err_set(ret_err, RW_E_INVAL, "the %s is missing",
                          k.id[0] ? "secret access key" : "access key id");
    *ret_keys = k;
    return RW_OK;
}

static int parse_profiles(struct rw_str text, const char *profile, struct rw_s3_keys *ret_keys,
                          struct rw_err *ret_err)
{
    struct rw_str id = RW_STR_NULL, secret = RW_STR_NULL, token = RW_STR_NULL;
    bool is_ours = true, has_sections = false, has_ours = false;
    while (text.n > 0) {
        struct rw_str line = trimmed(rw_text_cut(&text, '\n'));
        if (rw_text_skip(&line, "[")) {
            is_ours = rw_str_is(trimmed(rw_text_cut(&line, ']')), profile);
            has_ours |= is_ours;
            has_sections = true;
            continue;
        }
        const struct rw_str name = trimmed(rw_text_cut(&line, '='));
        if (is_ours && rw_str_is(name, "aws_access_key_id"))
            id = line;
        else if (is_ours && rw_str_is(name, "aws_secret_access_key"))
            secret = line;
        else if (is_ours && rw_str_is(name, "aws_session_token"))
            token = line;
    }
    if (has_sections && !has_ours)
        return rw_err_set(ret_err, RW_E_INVAL, "there is no section [%.100s]", profile);
    if (id.n < 0 || secret.n < 0)
        return rw_err_set(ret_err, RW_E_INVAL, "there is no line %s = ...",
                          id.n < 0 ? "aws_access_key_id" : "aws_secret_access_key");
    return rw_s3_keys_make(id, secret, token, ret_keys, ret_err);
}

/* Some writers escape the slashes of a secret. What does not fit is left to be refused. */
static struct rw_str decoded(struct rw_str text, char *room, size_t n)
{
    if (text.n <= 0 || (size_t)text.n > n)
        return text;
    return (struct rw_str){room, (int32_t)rw_json_decode(text, (uint8_t *)room, NULL)};
}

static int parse_json(struct rw_str text, struct rw_s3_keys *ret_keys, struct rw_err *ret_err)
{
    struct rw_str id = RW_STR_NULL, secret = RW_STR_NULL, token = RW_STR_NULL;
    struct rw_json_scan all = rw_json_scan(text, NULL);
    struct rw_json_value name, value;
    struct rw_s3_keys room;
    int64_t expires_ms = 0;
    if (rw_json_next(&all, &value))
        return rw_err_set(ret_err, RW_E_INVAL, "it begins like JSON, but is none");
    struct rw_json_scan members = rw_json_inside(&all, &value);
    while (rw_json_next_member(&members, &name, &value) == RW_OK) {
        if (value.kind != RW_JSON_STRING)
            continue;
        if (rw_str_is(name.text, "AccessKeyId"))
            id = decoded(value.text, room.id, sizeof(room.id));
        else if (rw_str_is(name.text, "SecretAccessKey"))
            secret = decoded(value.text, room.secret, sizeof(room.secret));
        else if (rw_str_is(name.text, "Token") || rw_str_is(name.text, "SessionToken"))
            token = decoded(value.text, room.token, sizeof(room.token));
        else if (rw_str_is(name.text, "Expiration") && !rw_time_parse(value.text, &expires_ms))
            expires_ms = 0;
    }
    const int rc = rw_s3_keys_make(id, secret, token, ret_keys, ret_err);
    if (rc == RW_OK)
        ret_keys->expires_ms = expires_ms;
    return rc;
}

int rw_s3_keys_parse(struct rw_str text, const char *profile, struct rw_s3_keys *ret_keys,
                     struct rw_err *ret_err)
{
    (void)rw_text_skip(&text, "\xef\xbb\xbf");
    return rw_text_begins(trimmed(text), "{") ? parse_json(text, ret_keys, ret_err)
                                              : parse_profiles(text, profile, ret_keys, ret_err);
}
