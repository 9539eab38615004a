/* The groups that a token's claims list. */
#pragma once

#include "base/arena.h"
#include "base/json_scan.h"

enum { RW_GROUPS_MAX = 1000, RW_GROUPS_BYTES_MAX = 16384 };

/* `claim` is a member's name, or a path such as "realm_access.roles". */
bool rw_groups_claim_find(struct rw_str claims, const char *claim, struct rw_json_value *ret_value);

/*
 * As rw_principal.groups, in the arena. NULL: there are none, or `claim` is NULL. The claim is a
 * string or an array of strings. The result is RW_GROUPS_UNKNOWN if it is anything else, exceeds
 * the limits, refers to another source (OpenID Connect Core, 5.6.2), or memory is short.
 */
const char *rw_groups_read(struct rw_str claims, const char *claim, struct rw_arena *arena);
