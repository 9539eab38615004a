/* Who asks. Every door of the broker makes one of these, and rights are decided by nothing else. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#define RW_ANONYMOUS "ANONYMOUS"
/* ACLs and super.users name a principal with its type, and a login gives no other type. */
#define RW_USER_PREFIX "User:"

/* All zero is the anonymous user from nowhere. */
struct rw_principal {
    const char *name; /* without "User:"; borrowed. NULL: nobody has logged in */
    uint8_t ip[16];   /* of the socket's peer; IPv4 as ::ffff:a.b.c.d */
    bool is_broker;   /* this process, for work that a door has checked: all rights, no quota */
};

static inline const char *rw_principal_name(const struct rw_principal *p)
{
    return p->name ? p->name : RW_ANONYMOUS;
}

struct rw_buf;
/* "10.0.0.1", or as Java writes IPv6: "0:0:0:0:0:0:0:1". */
void rw_principal_print_address(const struct rw_principal *p, struct rw_buf *out);
