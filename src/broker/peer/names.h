/*
 * The addresses that other nodes' names had last, for all shards. A lookup belongs to its name and
 * not to whoever began it, so a slow resolver's answer is never lost.
 */
#pragma once

#include "env/env.h"
#include "env/net.h"

struct rw_names;

/* NULL: no memory. */
struct rw_names *rw_names_new(const struct rw_env *env, struct rw_net *net);
/* names may be NULL. */
void rw_names_free(struct rw_names *names);

/* Has the name looked up, unless a lookup that began at `since_us` or later has ended. Never waits.
 * *ret_last always gets the last addresses, if there are any.
 *
 * RW_OK: such a lookup has given them. RW_E_DNS: it has failed. RW_E_AGAIN: ask again.
 * RW_E_NOMEM, RW_E_LIMIT, RW_E_TOO_BIG. */
RW_MUST int rw_names_find(struct rw_names *names, const char *host, int64_t since_us,
                          struct rw_net_lookup *ret_last);
