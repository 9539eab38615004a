/*
 * What is read before anybody is known: the messages of SASL, tokens, JAAS text and placeholders,
 * JKS files and mapping rules. FUZZ_LOGIN names the one to build.
 * None may let anybody in whose secret it has not been given.
 */
#include "base/text.h"
#include "broker/authentication/mapping.h"
#include "fuzz.h"
#include "sasl/bearer.h"
#include "sasl/groups.h"
#include "sasl/jwt.h"
#include "sasl/plain.h"
#include "sasl/providers.h"
#include "sasl/scram.h"
#include "tls/jks.h"

static bool lies_in(struct rw_str part, struct rw_str whole)
{
    return part.n >= 0 && part.p >= whole.p && part.p + part.n <= whole.p + whole.n;
}

/* Two messages of SCRAM have a line end between them. */
static void try_sasl(struct rw_str text, struct rw_arena *arena)
{
    static const uint8_t random[RW_SCRAM_RANDOM], key[RW_SCRAM_KEY_MAX] = {1};
    const struct rw_scram_secret secret = {{key, 8}, {key, 32}, {key, 32}, 4096};
    struct rw_scram server = {.mechanism = RW_SASL_SCRAM_256}, client = server;
    struct rw_str user, password, token, second = text;
    struct rw_buf out = {0};
    (void)arena;
    if (!rw_plain_read(text, &user, &password))
        RW_ASSERT(rw_user_name_is_valid(user) && lies_in(password, text) &&
                  !rw_plain_check(NULL, user, password));
    if (!rw_bearer_read(text, &token, &user))
        RW_ASSERT(token.n > 0 && lies_in(token, text));
    const struct rw_str first = rw_text_cut(&second, '\n');
    if (!rw_scram_read_hello(&server, first)) {
        rw_scram_challenge(&server, text.n % 2 ? &secret : NULL, rw_slice(key, 32), random, &out);
        RW_ASSERT(rw_scram_check_proof(&server, second, &out) != NULL);
    }
    rw_scram_hello(&client, "user", random, &out);
    if (!rw_scram_prove(&client, "password", first, &out))
        RW_ASSERT(rw_scram_check_server(&client, second) != NULL);
    rw_scram_deinit(&server);
    rw_scram_deinit(&client);
    rw_buf_deinit(&out);
}

/* As a token, and as the claims of one: Base64 would hide those from the fuzzer. */
static void try_token(struct rw_str text, struct rw_arena *arena)
{
    const struct rw_jwt_rules rules = {"i", "a,b", "sub", 30000, "a.groups"};
    const int64_t now_ms = 1000000;
    struct rw_jwt jwt = {.claims = text};
    const char *user;
    int64_t ends_ms;
    if (!rw_jwt_parse(text, arena, &jwt))
        RW_ASSERT(jwt.signature.n > 0 && jwt.signed_part.n < (size_t)text.n);
    if (!rw_jwt_check(&jwt, &rules, now_ms, arena, &user, &ends_ms))
        RW_ASSERT(rw_user_name_is_valid(rw_str(user)) && ends_ms > now_ms);
    const char *groups = rw_groups_read(jwt.claims, rules.groups_claim, arena);
    RW_ASSERT(!groups || (*groups && strlen(groups) < RW_GROUPS_BYTES_MAX));
}

static const char *provider_setting(const struct rw_settings *s, const char *key)
{
    (void)s;
    return strcmp(key, "config.providers") == 0           ? "f, d,e"
           : strcmp(key, "config.providers.f.class") == 0 ? "FileConfigProvider"
           : strcmp(key, "config.providers.d.class") == 0 ? "DirectoryConfigProvider"
           : strcmp(key, "config.providers.e.class") == 0 ? "EnvVarConfigProvider"
                                                          : "/a";
}

static int read_allowed_file(void *arg, const char *path, struct rw_buf *out, struct rw_err *err)
{
    (void)arg;
    (void)err;
    RW_ASSERT(strncmp(path, "/a", 2) == 0 && !strstr(path, "/../"));
    rw_buf_add_str(out, "k=v\n");
    return RW_OK;
}

static void try_jaas(struct rw_str text, struct rw_arena *arena)
{
    static const struct rw_settings settings = {provider_setting};
    const struct rw_providers providers = {&settings, NULL, read_allowed_file, NULL};
    struct rw_jaas *jaas = NULL;
    struct rw_buf out = {0};
    struct rw_err err = {0};
    if (rw_jaas_parse(text, arena, &jaas, &err))
        (void)!rw_jaas_parse_section(text, "KafkaServer", arena, &jaas, &err);
    RW_ASSERT(!rw_plain_check(jaas, rw_str("a"), rw_str("")));
    for (; jaas; jaas = jaas->next)
        RW_ASSERT(strlen(jaas->name) + strlen(jaas->value) < (size_t)text.n);
    (void)!rw_providers_expand(&providers, rw_arena_cstr(arena, text), &out, &err);
    rw_buf_deinit(&out);
}

static int touch_der(void *sum, struct rw_slice der)
{
    for (size_t i = 0; i < der.n; i++)
        *(unsigned *)sum += der.p[i];
    return RW_OK;
}

static void try_jks(struct rw_str text, struct rw_arena *arena)
{
    unsigned sum = 0;
    (void)arena;
    for (int i = 0; i < 3; i++) {
        const struct rw_jks_visitor visitor = {i ? touch_der : NULL, touch_der, &sum};
        struct rw_err err = {0};
        const int rc =
            rw_jks_read(rw_slice(text.p, (size_t)text.n), i == 2 ? "p" : NULL, "k", &visitor, &err);
        RW_ASSERT(rc == RW_OK || err.text[0]);
    }
}

/* The rules, and in a second line the subject. */
static void try_mapping(struct rw_str text, struct rw_arena *arena)
{
    const char *rules = rw_arena_cstr(arena, rw_text_cut(&text, '\n'));
    struct rw_mapping *m;
    struct rw_buf user = {0};
    if (!rules || rw_mapping_new(rules, &m, NULL))
        return;
    if (rw_mapping_apply(m, text.n < 0 ? "CN=a" : rw_arena_cstr(arena, text), &user))
        RW_ASSERT(user.n > 0 && user.n <= RW_USER_MAX && strlen(rw_buf_cstr(&user)) == user.n);
    rw_buf_deinit(&user);
    rw_mapping_free(m);
}

enum { SASL, TOKEN, JAAS, JKS, MAPPING };

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static void (*const targets[])(struct rw_str, struct rw_arena *) = {
        try_sasl, try_token, try_jaas, try_jks, try_mapping};
    struct rw_arena arena = {0};
    uint8_t *p = fuzz_copy(data, size);
    targets[FUZZ_LOGIN]((struct rw_str){(const char *)p, (int32_t)size}, &arena);
    rw_arena_deinit(&arena);
    free(p);
    return 0;
}
