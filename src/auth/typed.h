/* ACLs and quotas as people type them, in the commands, in files and in the console. */
#pragma once

#include "auth/acl.h"
#include "auth/quotas.h"

/* An ACL with only its resource set. With `has_patterns`, a '*' at the end makes it a prefix. */
struct rw_acl rw_acl_typed_resource(int8_t resource, struct rw_str name, bool has_patterns);
/* "User:ann" for "ann". What begins with a type, as "Group:devs" does, stays as it is. Null: no
 * memory. */
struct rw_str rw_acl_typed_principal(struct rw_arena *arena, const char *user);
/* NULL, or why the ACL is unlikely to do what was meant. */
const char *rw_acl_doubt(const struct rw_acl *acl);

/* The name that stands for each user, client or address without a quota of its own. */
#define RW_QUOTA_DEFAULT "*"

/* Null for the default. */
struct rw_str rw_quota_typed_name(struct rw_str name);
/* NULL, or why a quota for this name, which may be null, is unlikely to apply to anybody. */
const char *rw_quota_doubt(int part, struct rw_str name);
/* A number above 0; a rate of bytes may have a unit. */
bool rw_quota_typed_rate(int key, const char *text, double *ret_value);
