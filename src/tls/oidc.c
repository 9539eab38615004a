/* See oidc.h. Sign-ins are rare, so each reads the provider's configuration and keys afresh. */
#include "tls/oidc.h"

#include "base/assert.h"
#include "base/base64.h"
#include "base/loopback.h"
#include "base/text.h"
#include "sasl/groups.h"
#include "sasl/mechanism.h"
#include "sasl/scram_keys.h"
#include "tls/jwks.h"

enum { SHA_256_BYTES = 32 };

static int out_of_memory(struct rw_err *ret_err)
{
    return rw_err_set(ret_err, RW_E_NOMEM, "out of memory");
}

/* Empties the buffer into the arena. NULL: no memory. */
static const char *keep_text(const struct rw_oidc_flow *f, struct rw_buf *take_text)
{
    const struct rw_str text = rw_str(rw_buf_cstr(take_text));
    const char *kept = take_text->failed ? NULL : rw_arena_cstr(f->arena, text);
    rw_buf_deinit(take_text);
    return kept;
}

/* ---- the values of one sign-in ---- */

struct derived {
    const char *state, *nonce, *verifier, *challenge;
};

static const char *encode_hash(const struct rw_oidc_flow *f, const uint8_t *hash)
{
    struct rw_buf text = {0};
    rw_base64_encode(RW_BASE64_URL, rw_slice(hash, SHA_256_BYTES), &text);
    return keep_text(f, &text);
}

static const char *derive_one(const struct rw_oidc_flow *f, const char *purpose)
{
    uint8_t mac[RW_SCRAM_KEY_MAX];
    rw_scram_hmac(RW_SASL_SCRAM_256, rw_slice(f->secret, strlen(f->secret)),
                  rw_slice(purpose, strlen(purpose)), mac);
    return encode_hash(f, mac);
}

/* False: no memory. */
static bool derive(const struct rw_oidc_flow *f, struct derived *d)
{
    uint8_t hash[RW_SCRAM_KEY_MAX];
    *d = (struct derived){.state = derive_one(f, "state"),
                          .nonce = derive_one(f, "nonce"),
                          .verifier = derive_one(f, "verifier")};
    if (!d->state || !d->nonce || !d->verifier)
        return false;
    rw_scram_hash(RW_SASL_SCRAM_256, rw_slice(d->verifier, strlen(d->verifier)), hash);
    d->challenge = encode_hash(f, hash);
    return d->challenge != NULL;
}

/* ---- the provider (OpenID Connect Discovery 1.0) ---- */

struct provider {
    struct rw_str document;
    const char *authorization_url, *token_url, *keys_url;
    const char *userinfo_url; /* may be NULL */
};

bool rw_oidc_is_safe_url(const char *url)
{
    struct rw_web_call at = {.port = 1};
    if (!url || rw_web_check_url(url, NULL) || rw_web_path(url))
        return false;
    const char *rest = rw_web_take_address(&at, url);
    return rest && (!*rest || rw_text_is_among(*rest, "/?")) &&
           (at.is_secure || rw_host_is_loopback(at.host));
}

static int fetch_json(const struct rw_oidc_flow *f, const char *what, struct rw_web_request request,
                      struct rw_str *ret_json, struct rw_err *ret_err)
{
    struct rw_buf body = {0};
    struct rw_err why;
    request.jaas = f->client->trust;
    const int rc = rw_web_fetch(f->env, f->dialer, &request, &body, &why);
    *ret_json = rw_str(keep_text(f, &body));
    if (rc)
        return rw_err_set(ret_err, rc, "the identity provider's %s: %s", what, why.text);
    return ret_json->p ? RW_OK : out_of_memory(ret_err);
}

static int discover(const struct rw_oidc_flow *f, struct provider *p, struct rw_err *ret_err)
{
    const char *issuer = f->client->issuer;
    const int n = (int)strlen(issuer) - (issuer[strlen(issuer) - 1] == '/');
    const char *url = rw_arena_printf(f->arena, "%.*s/.well-known/openid-configuration", n, issuer);
    if (!url)
        return out_of_memory(ret_err);
    if (fetch_json(f, "configuration", (struct rw_web_request){.url = url}, &p->document, ret_err))
        return RW_E_REFUSED; /* whatever the status, it is not the user's fault */
    const char *named = rw_jwt_string(p->document, "issuer", f->arena);
    if (!rw_str_is(rw_str(named), issuer))
        return rw_err_set(
            ret_err, RW_E_INVAL,
            "the identity provider calls itself '%.200s': rollway.console.oidc.issuer "
            "must be exactly that",
            named ? named : "");
    p->authorization_url = rw_jwt_string(p->document, "authorization_endpoint", f->arena);
    p->token_url = rw_jwt_string(p->document, "token_endpoint", f->arena);
    p->keys_url = rw_jwt_string(p->document, "jwks_uri", f->arena);
    p->userinfo_url = rw_jwt_string(p->document, "userinfo_endpoint", f->arena);
    if (!rw_oidc_is_safe_url(p->authorization_url) || !rw_oidc_is_safe_url(p->token_url) ||
        !rw_oidc_is_safe_url(p->keys_url) ||
        (p->userinfo_url && !rw_oidc_is_safe_url(p->userinfo_url)))
        return rw_err_set(ret_err, RW_E_INVAL,
                          "an endpoint of the identity provider is missing, or is not https");
    return RW_OK;
}

static bool lists(const struct rw_oidc_flow *f, const struct provider *p, const char *member,
                  const char *value)
{
    return rw_jwt_lists(p->document, member, value, f->arena);
}

/* ---- to the provider ---- */

/* Some providers reject a scope that they do not know. */
static const char *scope_of(const struct rw_oidc_flow *f, const struct provider *p)
{
    static const char *const useful[] = {"profile", "email", "groups"};
    struct rw_buf scope = {0};
    rw_buf_add_str(&scope, "openid");
    for (size_t i = 0; !f->client->scope && i < RW_COUNT(useful); i++)
        if (lists(f, p, "scopes_supported", useful[i]))
            rw_buf_printf(&scope, " %s", useful[i]);
    if (f->client->scope)
        rw_buf_printf(&scope, " %s", f->client->scope);
    return keep_text(f, &scope);
}

int rw_oidc_begin(const struct rw_oidc_flow *f, const char **ret_url, struct rw_err *ret_err)
{
    struct provider p = {0};
    struct derived d;
    struct rw_buf fields = {0};
    const int rc = discover(f, &p, ret_err);
    if (rc)
        return rc;
    const char *scope = scope_of(f, &p);
    if (!scope || !derive(f, &d))
        return out_of_memory(ret_err);
    rw_web_add_field(&fields, "response_type", "code");
    rw_web_add_field(&fields, "client_id", f->client->id);
    rw_web_add_field(&fields, "redirect_uri", f->redirect_uri);
    rw_web_add_field(&fields, "scope", scope);
    rw_web_add_field(&fields, "state", d.state);
    rw_web_add_field(&fields, "nonce", d.nonce);
    rw_web_add_field(&fields, "code_challenge", d.challenge);
    rw_web_add_field(&fields, "code_challenge_method", "S256");
    const char *query = keep_text(f, &fields), *to = p.authorization_url;
    RW_ASSERT(to);
    *ret_url =
        query ? rw_arena_printf(f->arena, "%s%c%s", to, strchr(to, '?') ? '&' : '?', query) : NULL;
    return *ret_url ? RW_OK : out_of_memory(ret_err);
}

/* ---- back from it ---- */

int rw_oidc_check_return(const struct rw_oidc_flow *f, const char *state, const char *issuer,
                         struct rw_err *ret_err)
{
    struct derived d;
    if (!derive(f, &d))
        return out_of_memory(ret_err);
    if (!rw_str_is(rw_str(state), d.state))
        return rw_err_set(ret_err, RW_E_AUTH,
                          "the response belongs to another sign-in: sign in again");
    if (issuer && strcmp(issuer, f->client->issuer) != 0)
        return rw_err_set(ret_err, RW_E_AUTH, "the response comes from another identity provider");
    return RW_OK;
}

static int redeem_code(const struct rw_oidc_flow *f, const struct provider *p, const char *code,
                       const char *verifier, struct rw_str *ret_tokens, struct rw_err *ret_err)
{
    static const char methods[] = "token_endpoint_auth_methods_supported";
    const struct rw_oidc_client *c = f->client;
    struct rw_buf headers = {0}, form = {0};
    rw_web_add_field(&form, "grant_type", "authorization_code");
    rw_web_add_field(&form, "code", code);
    rw_web_add_field(&form, "redirect_uri", f->redirect_uri);
    rw_web_add_field(&form, "code_verifier", verifier);
    if (c->secret && (lists(f, p, methods, "client_secret_basic") ||
                      !lists(f, p, methods, "client_secret_post"))) {
        rw_web_add_client_secret(&headers, c->id, c->secret);
    } else {
        rw_web_add_field(&form, "client_id", c->id);
        rw_web_add_field(&form, "client_secret", c->secret);
    }
    const struct rw_web_request request = {p->token_url, NULL, &headers, &form};
    const int rc = fetch_json(f, "token endpoint", request, ret_tokens, ret_err);
    rw_buf_deinit(&headers);
    rw_buf_deinit(&form);
    return rc;
}

static int check_signature(const struct rw_oidc_flow *f, const struct provider *p,
                           const struct rw_jwt *jwt, struct rw_err *ret_err)
{
    const struct rw_web_request source = {.url = p->keys_url, .jaas = f->client->trust};
    const int64_t asked_us = rw_mono_us(f->env->clock);
    struct rw_jwks *keys = NULL;
    struct rw_err why;
    int rc = rw_jwks_new(f->env, &source, 0, &keys, &why);
    if (rc || (rc = rw_jwks_fetch(keys, f->dialer, &why)))
        rc = rw_err_set(ret_err, RW_E_REFUSED, "the identity provider's keys: %s", why.text);
    else if (rw_jwks_verify(keys, jwt, asked_us) != RW_JWKS_GOOD)
        rc = rw_err_set(ret_err, RW_E_AUTH, "the ID token is not signed by the identity provider");
    rw_jwks_free(keys);
    return rc;
}

static bool claim_is(const struct rw_oidc_flow *f, struct rw_str claims, const char *name,
                     const char *value)
{
    return rw_str_is(rw_str(rw_jwt_string(claims, name, f->arena)), value);
}

/* Core, 3.1.3.7. NULL, or why the token is rejected. */
static const char *check_claims(const struct rw_oidc_flow *f, const struct rw_jwt *jwt,
                                const char *nonce, const char **ret_subject)
{
    const struct rw_oidc_client *c = f->client;
    const struct rw_jwt_rules rules = {.user_claim = "sub", .skew_ms = c->skew_ms};
    struct rw_json_value party;
    int64_t ends_ms;
    if (!claim_is(f, jwt->claims, "iss", c->issuer))
        return "the ID token has another issuer";
    if (!rw_jwt_lists(jwt->claims, "aud", c->id, f->arena) ||
        (rw_jwt_member(jwt->claims, "azp", &party) && !claim_is(f, jwt->claims, "azp", c->id)))
        return "the ID token is for another client";
    if (!claim_is(f, jwt->claims, "nonce", nonce))
        return "the ID token belongs to another sign-in";
    return rw_jwt_check(jwt, &rules, rw_wall_ms(f->env->clock), f->arena, ret_subject, &ends_ms);
}

/* Core, 5.3 */
static int fetch_userinfo(const struct rw_oidc_flow *f, const struct provider *p,
                          struct rw_str tokens, const char *subject, struct rw_str *ret_claims,
                          struct rw_err *ret_err)
{
    const char *token = rw_jwt_string(tokens, "access_token", f->arena);
    struct rw_buf headers = {0};
    if (!token || strpbrk(token, "\r\n"))
        return rw_err_set(ret_err, RW_E_INVAL, "the identity provider has sent no access token");
    rw_buf_printf(&headers, "Authorization: Bearer %s\r\n", token);
    const struct rw_web_request request = {.url = p->userinfo_url, .headers = &headers};
    const int rc = fetch_json(f, "UserInfo endpoint", request, ret_claims, ret_err);
    rw_buf_deinit(&headers);
    if (rc == RW_OK && !claim_is(f, *ret_claims, "sub", subject))
        return rw_err_set(ret_err, RW_E_AUTH, "the UserInfo response is not about this user");
    return rc;
}

static int take_user(const struct rw_oidc_flow *f, struct rw_str claims, struct rw_principal *who,
                     struct rw_err *ret_err)
{
    const char *claim = f->client->user_claim, *name = rw_jwt_string(claims, claim, f->arena);
    struct rw_json_value verified;
    if (!rw_user_name_is_valid(rw_str(name)))
        return rw_err_set(ret_err, RW_E_AUTH,
                          "the identity provider names no user in the claim '%.100s': see "
                          "sasl.oauthbearer.sub.claim.name",
                          claim);
    /* At many providers anybody can type in any address. */
    if (strcmp(claim, "email") == 0 && rw_jwt_member(claims, "email_verified", &verified) &&
        !rw_str_is(verified.text, "true"))
        return rw_err_set(ret_err, RW_E_AUTH, "the user's email address is not verified");
    who->name = name;
    return RW_OK;
}

/* A provider may leave claims out of the ID token, and tell them only at its UserInfo endpoint. */
static int identify(const struct rw_oidc_flow *f, const struct provider *p, struct rw_str tokens,
                    struct rw_str claims, const char *subject, struct rw_principal *who,
                    struct rw_err *ret_err)
{
    const struct rw_oidc_client *c = f->client;
    struct rw_json_value v;
    struct rw_str more = claims;
    const bool has_user = rw_jwt_member(claims, c->user_claim, &v);
    const bool has_groups = !c->groups_claim || rw_groups_claim_find(claims, c->groups_claim, &v);
    const int rc = p->userinfo_url && (!has_user || !has_groups)
                       ? fetch_userinfo(f, p, tokens, subject, &more, ret_err)
                       : RW_OK;
    if (rc)
        return rc;
    who->groups = has_groups ? NULL : rw_groups_read(more, c->groups_claim, f->arena);
    if (!who->groups)
        who->groups = rw_groups_read(claims, c->groups_claim, f->arena);
    return take_user(f, has_user ? claims : more, who, ret_err);
}

int rw_oidc_finish(const struct rw_oidc_flow *f, const char *code, struct rw_principal *who,
                   struct rw_err *ret_err)
{
    struct provider p = {0};
    struct derived d;
    struct rw_str tokens;
    struct rw_jwt jwt;
    const char *subject = NULL;
    if (!derive(f, &d))
        return out_of_memory(ret_err);
    int rc = discover(f, &p, ret_err);
    if (rc || (rc = redeem_code(f, &p, code, d.verifier, &tokens, ret_err)))
        return rc;
    const char *token = rw_jwt_string(tokens, "id_token", f->arena);
    const char *why = token ? rw_jwt_parse(rw_str(token), f->arena, &jwt)
                            : "the identity provider has sent no ID token";
    if (!why && (rc = check_signature(f, &p, &jwt, ret_err)))
        return rc;
    if (why || (why = check_claims(f, &jwt, d.nonce, &subject)))
        return rw_err_set(ret_err, RW_E_AUTH, "%s", why);
    return identify(f, &p, tokens, jwt.claims, subject, who, ret_err);
}
