/* See jwt.h. Where memory is refused a claim is missing, and so the token is refused. */
#include "sasl/jwt.h"

#include <stdlib.h>
#include <strings.h>
#include "base/base64.h"
#include "base/text.h"
#include "sasl/mechanism.h"

bool rw_jwt_member(struct rw_str object, const char *name, struct rw_json_value *ret_value)
{
    struct rw_json_scan whole = rw_json_scan(object, NULL);
    struct rw_json_value all, key, value;
    bool found = false;
    if (rw_json_next(&whole, &all) || all.kind != RW_JSON_OBJECT || rw_json_end_of_text(&whole))
        return false;
    struct rw_json_scan members = rw_json_inside(&whole, &all);
    while (rw_json_next_member(&members, &key, &value) == RW_OK) {
        uint8_t decoded[256];
        if (key.escapes && (size_t)key.text.n <= sizeof(decoded))
            key.text = (struct rw_str){(const char *)decoded,
                                       (int32_t)rw_json_decode(key.text, decoded, NULL)};
        if (rw_str_is(key.text, name)) { /* the last one counts: RFC 7519, 4 */
            *ret_value = value;
            found = true;
        }
    }
    return found;
}

const char *rw_jwt_text(const struct rw_json_value *v, struct rw_arena *arena)
{
    char *text = v->kind == RW_JSON_STRING ? rw_arena_alloc(arena, (size_t)v->text.n + 1) : NULL;
    if (!text)
        return NULL;
    const size_t n = rw_json_decode(v->text, (uint8_t *)text, NULL);
    text[n] = 0;
    return strlen(text) == n ? text : NULL;
}

const char *rw_jwt_string(struct rw_str object, const char *name, struct rw_arena *arena)
{
    struct rw_json_value v;
    return rw_jwt_member(object, name, &v) ? rw_jwt_text(&v, arena) : NULL;
}

struct rw_slice rw_jwt_bytes(struct rw_str text, struct rw_arena *arena)
{
    struct rw_buf bytes = {0};
    struct rw_slice kept = {0};
    if (text.n > 0 && rw_base64_decode(RW_BASE64_URL, text, &bytes) == RW_OK && bytes.n > 0) {
        void *p = rw_arena_alloc(arena, bytes.n);
        if (p)
            kept = rw_slice(memcpy(p, bytes.p, bytes.n), bytes.n);
    }
    rw_buf_deinit(&bytes);
    return kept;
}

static struct rw_str decoded_text(struct rw_str part, struct rw_arena *arena)
{
    const struct rw_slice bytes = rw_jwt_bytes(part, arena);
    return (struct rw_str){bytes.p ? (const char *)bytes.p : "", (int32_t)bytes.n};
}

const char *rw_jwt_parse(struct rw_str token, struct rw_arena *arena, struct rw_jwt *ret_jwt)
{
    struct rw_json_value critical;
    struct rw_str rest = token;
    if (token.n > RW_JWT_MAX)
        return "the token is larger than 64 KiB";
    const struct rw_str header = decoded_text(rw_text_cut(&rest, '.'), arena);
    struct rw_jwt jwt = {.claims = decoded_text(rw_text_cut(&rest, '.'), arena),
                         .algorithm = rw_jwt_string(header, "alg", arena),
                         .key_id = rw_jwt_string(header, "kid", arena)};
    if (rest.n < 0 || !jwt.algorithm || jwt.claims.n == 0)
        return "the token is no JSON Web Token";
    jwt.signed_part = rw_slice(token.p, (size_t)(token.n - rest.n - 1));
    jwt.signature = rw_jwt_bytes(rest, arena);
    if (!jwt.signature.p || strcasecmp(jwt.algorithm, "none") == 0)
        return "the token is not signed";
    if (rw_jwt_member(header, "crit", &critical))
        return "the token's header has critical extensions";
    *ret_jwt = jwt;
    return NULL;
}

bool rw_jwt_seconds(const struct rw_json_value *v, struct rw_arena *arena, int64_t *ret_ms)
{
    const double far = 1e12; /* 30,000 years: microseconds of it still fit */
    const char *text = v->kind == RW_JSON_NUMBER ? rw_arena_cstr(arena, v->text) : NULL;
    if (!text)
        return false;
    const double seconds = strtod(text, NULL);
    *ret_ms = (int64_t)((seconds < 0 ? 0 : seconds > far ? far : seconds) * 1000);
    return true;
}

bool rw_jwt_lists(struct rw_str object, const char *name, const char *value, struct rw_arena *arena)
{
    struct rw_json_value v, one;
    if (!rw_jwt_member(object, name, &v))
        return false;
    if (v.kind != RW_JSON_ARRAY)
        return rw_str_is(rw_str(rw_jwt_text(&v, arena)), value);
    const struct rw_json_scan whole = rw_json_scan(object, NULL);
    struct rw_json_scan list = rw_json_inside(&whole, &v);
    while (rw_json_next_element(&list, &one) == RW_OK)
        if (rw_str_is(rw_str(rw_jwt_text(&one, arena)), value))
            return true;
    return false;
}

static bool is_meant_for(struct rw_str claims, const char *expected, struct rw_arena *arena)
{
    for (struct rw_str rest = rw_str(expected); rest.n >= 0;) {
        const char *audience = rw_arena_cstr(arena, rw_text_cut(&rest, ','));
        if (audience && rw_jwt_lists(claims, "aud", audience, arena))
            return true;
    }
    return false;
}

const char *rw_jwt_check(const struct rw_jwt *jwt, const struct rw_jwt_rules *rules, int64_t now_ms,
                         struct rw_arena *arena, const char **ret_user, int64_t *ret_ends_ms)
{
    struct rw_json_value v;
    int64_t ends_ms, begins_ms;
    if (!rw_jwt_member(jwt->claims, "exp", &v) || !rw_jwt_seconds(&v, arena, &ends_ms))
        return "the token does not say when it expires";
    if (ends_ms + rules->skew_ms <= now_ms)
        return "the token has expired";
    if (rw_jwt_member(jwt->claims, "nbf", &v) &&
        (!rw_jwt_seconds(&v, arena, &begins_ms) || begins_ms - rules->skew_ms > now_ms))
        return "the token is not valid yet";
    if (rules->issuer && *rules->issuer &&
        !rw_str_is(rw_str(rw_jwt_string(jwt->claims, "iss", arena)), rules->issuer))
        return "the token's issuer is not sasl.oauthbearer.expected.issuer";
    if (rules->audiences && *rules->audiences &&
        !is_meant_for(jwt->claims, rules->audiences, arena))
        return "the token's audience is not in sasl.oauthbearer.expected.audience";
    const char *user = rw_jwt_string(jwt->claims, rules->user_claim, arena);
    if (!rw_user_name_is_valid(rw_str(user)))
        return "the token names no user in the claim of sasl.oauthbearer.sub.claim.name";
    *ret_user = user;
    *ret_ends_ms = ends_ms > now_ms ? ends_ms : ends_ms + rules->skew_ms;
    return NULL;
}
