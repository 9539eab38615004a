/*
 * The users that a cluster begins with, in the words of `kafka-storage format --add-scram`:
 *
 *   SCRAM-SHA-512=[name=admin,password="a,b"];SCRAM-SHA-256=[name=app,salt=B64,saltedpassword=B64]
 */
#include <stdlib.h>
#include "base/base64.h"
#include "meta/decide_security.h"
#include "sasl/scram_keys.h"

enum { NAME, PASSWORD, SALT, SALTED_PASSWORD, ITERATIONS, KEYS };
static const char *const keys[KEYS] = {
    "name=", "password=", "salt=", "saltedpassword=", "iterations="};

struct user {
    int8_t mechanism;
    struct rw_str values[KEYS];
};

static bool skip_word(const char **at, const char *word)
{
    const bool is_there = strncmp(*at, word, strlen(word)) == 0;
    *at += is_there ? strlen(word) : 0;
    return is_there;
}

/* NULL, or what is wrong. */
static const char *read_user(const char **at, struct user *u)
{
    if (skip_word(at, "SCRAM-SHA-256=["))
        u->mechanism = RW_META_SCRAM_SHA_256;
    else if (skip_word(at, "SCRAM-SHA-512=["))
        u->mechanism = RW_META_SCRAM_SHA_512;
    else
        return "it must begin with SCRAM-SHA-256=[ or SCRAM-SHA-512=[";
    do {
        int key = 0;
        *at += strspn(*at, " ");
        while (key < KEYS && !skip_word(at, keys[key]))
            key++;
        if (key == KEYS)
            return "its keys are name, password, salt, saltedpassword and iterations";
        const bool is_quoted = skip_word(at, "\"");
        u->values[key] = (struct rw_str){*at, (int32_t)strcspn(*at, is_quoted ? "\"" : ",]")};
        *at += u->values[key].n;
        if (is_quoted && !skip_word(at, "\""))
            return "a quote is not closed";
    } while (skip_word(at, ","));
    if (!skip_word(at, "]"))
        return "it must end with ]";
    if (u->values[NAME].n == 0)
        return "it has no name";
    if (u->values[PASSWORD].n == 0 && (u->values[SALTED_PASSWORD].n == 0 || u->values[SALT].n == 0))
        return "it needs a password, or salt and saltedpassword";
    return NULL;
}

/* 0: not a number that is allowed. */
static int32_t iterations_of(struct rw_str digits)
{
    int32_t n = digits.n ? 0 : RW_META_ITERATIONS_MIN;
    for (int32_t i = 0; i < digits.n; i++) {
        if (digits.p[i] < '0' || digits.p[i] > '9' || n > RW_META_ITERATIONS_MAX)
            return 0;
        n = n * 10 + digits.p[i] - '0';
    }
    return n >= RW_META_ITERATIONS_MIN && n <= RW_META_ITERATIONS_MAX ? n : 0;
}

static int decode_bytes(struct rw_str text, struct rw_arena *arena, struct rw_slice *ret_bytes)
{
    struct rw_buf bytes = {0};
    int rc = rw_base64_decode(RW_BASE64_RAW, text, &bytes);
    uint8_t *copy = rc ? NULL : rw_arena_alloc(arena, bytes.n + 1);
    if (copy)
        *ret_bytes = rw_slice(memcpy(copy, bytes.p, bytes.n), bytes.n);
    rw_buf_deinit(&bytes);
    return rc || copy ? rc : RW_E_NOMEM;
}

static int add_user(const struct user *u, struct rw_uuid random, struct rw_meta_records *list,
                    const char **ret_why)
{
    const int32_t iterations = iterations_of(u->values[ITERATIONS]);
    uint8_t hashed[RW_SCRAM_KEY_MAX], *own_salt = rw_arena_alloc(list->arena, RW_SCRAM_KEY_MAX);
    struct rw_slice salt = {own_salt, sizeof(random.b)};
    struct rw_slice salted = {hashed, rw_scram_size(u->mechanism)};
    *ret_why = "iterations must be between 4096 and 16384";
    if (!own_salt || !iterations)
        return own_salt ? RW_E_INVAL : RW_E_NOMEM;
    rw_scram_hmac(u->mechanism, rw_slice(random.b, sizeof(random.b)),
                  rw_slice(u->values[NAME].p, (size_t)u->values[NAME].n), own_salt);
    *ret_why = "salt and saltedpassword must be Base64, the second as long as the hash";
    int rc = u->values[SALT].n ? decode_bytes(u->values[SALT], list->arena, &salt) : RW_OK;
    if (rc == RW_OK && u->values[PASSWORD].n)
        rw_scram_salt_password(u->mechanism, u->values[PASSWORD], salt, iterations, hashed);
    else if (rc == RW_OK)
        rc = decode_bytes(u->values[SALTED_PASSWORD], list->arena, &salted);
    if (rc == RW_OK && salted.n != rw_scram_size(u->mechanism))
        rc = RW_E_INVAL;
    return rc ? rc
              : rw_meta_add_password(list, u->values[NAME], u->mechanism, iterations, salt, salted);
}

int rw_decide_first_users(const struct rw_meta *meta, const char *text, struct rw_uuid random,
                          struct rw_meta_records *list, struct rw_err *ret_err)
{
    for (int n = 1; text && meta->scrams.n == 0 && *(text += strspn(text, "; \t\r\n")); n++) {
        struct user u = {0};
        const char *why = read_user(&text, &u);
        const int rc = why ? RW_E_INVAL : add_user(&u, random, list, &why);
        if (rc)
            return rw_err_set(ret_err, rc, "rollway.initial.users, user %d: %s", n,
                              rc == RW_E_NOMEM ? "out of memory" : why);
    }
    return RW_OK;
}
