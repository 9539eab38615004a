/* Who asks. Every door of the broker makes one of these, and rights are decided by nothing else. */
#pragma once

#include <stdbool.h>
#include <stdint.h>
#include "base/slice.h"

#define RW_ANONYMOUS "ANONYMOUS"
/* ACLs and super.users name a principal with its type. */
#define RW_USER_PREFIX  "User:"
#define RW_GROUP_PREFIX "Group:"
/* In the place of groups that a token does not list in full. Every deny for a group then applies,
 * and no allow. A group cannot have this name. */
#define RW_GROUPS_UNKNOWN "\t"

/* All zero is the anonymous user from nowhere. */
struct rw_principal {
    const char *name;   /* without "User:"; borrowed. NULL: nobody has logged in */
    uint8_t ip[16];     /* of the socket's peer; IPv4 as ::ffff:a.b.c.d */
    bool is_broker;     /* this process, for work that a door has checked: all rights, no quota */
    const char *groups; /* without "Group:", sorted, with '\n' between; borrowed. NULL: none */
};

static inline const char *rw_principal_name(const struct rw_principal *p)
{
    return p->name ? p->name : RW_ANONYMOUS;
}

/* The same name, address and groups. */
bool rw_principal_is_same(const struct rw_principal *a, const struct rw_principal *b);

/* For a principal that outlives its login: copies its texts to `room`, which has
 * rw_principal_text_bytes(p) bytes. */
size_t rw_principal_text_bytes(const struct rw_principal *p);
struct rw_principal rw_principal_move(const struct rw_principal *p, char *room);
struct rw_arena;
/* The same in an arena; ret_copy may be p. False: no memory. */
bool rw_principal_copy(const struct rw_principal *p, struct rw_arena *arena,
                       struct rw_principal *ret_copy);
/* From the fields in which a message or a record carries one. False: no memory. */
bool rw_principal_read(struct rw_str name, struct rw_str groups, struct rw_slice address,
                       struct rw_arena *arena, struct rw_principal *ret_principal);

/* NULL if an ACL for this principal can match somebody, else why not. */
const char *rw_principal_problem(struct rw_str principal);

struct rw_buf;
/* "devs, ops" */
void rw_principal_print_groups(const struct rw_principal *p, struct rw_buf *out);
/* "10.0.0.1", or as Java writes IPv6: "0:0:0:0:0:0:0:1". */
void rw_principal_print_address(const struct rw_principal *p, struct rw_buf *out);
