/* A JSON Web Token (RFC 7519) in its compact form. Its signature is not checked here. */
#pragma once

#include "base/arena.h"
#include "base/json_scan.h"

enum { RW_JWT_MAX = 65536 };

/* Lies in the token and in an arena. */
struct rw_jwt {
    const char *algorithm, *key_id; /* the latter may be NULL */
    struct rw_slice signed_part, signature;
    struct rw_str claims;
};

struct rw_jwt_rules {
    const char *issuer;     /* NULL or "": any */
    const char *audiences;  /* with commas; one of them must be named. NULL or "": any */
    const char *user_claim; /* "sub" */
    int64_t skew_ms;
    const char *groups_claim; /* for groups.h */
};

/* Both return NULL, or why the token is refused. A token without a signature is. */
const char *rw_jwt_parse(struct rw_str token, struct rw_arena *arena, struct rw_jwt *ret_jwt);
/* *ret_ends_ms: the Unix time, after now_ms, at which what the token has opened must end. */
const char *rw_jwt_check(const struct rw_jwt *jwt, const struct rw_jwt_rules *rules, int64_t now_ms,
                         struct rw_arena *arena, const char **ret_user, int64_t *ret_ends_ms);

/* For key sets and the answers of token endpoints too. False: `object` is none, or has no such
 * member. */
bool rw_jwt_member(struct rw_str object, const char *name, struct rw_json_value *ret_value);
/* A member that is a string without NUL, decoded. Else NULL. */
const char *rw_jwt_string(struct rw_str object, const char *name, struct rw_arena *arena);
/* The same for a value. */
const char *rw_jwt_text(const struct rw_json_value *v, struct rw_arena *arena);
/* Seconds, perhaps with a fraction. False: no number. */
bool rw_jwt_seconds(const struct rw_json_value *v, struct rw_arena *arena, int64_t *ret_ms);
/* Whether a member is this string, or an array that has it. */
bool rw_jwt_lists(struct rw_str object, const char *name, const char *value,
                  struct rw_arena *arena);
/* Base64url, decoded. p is NULL when it is none. */
struct rw_slice rw_jwt_bytes(struct rw_str text, struct rw_arena *arena);
