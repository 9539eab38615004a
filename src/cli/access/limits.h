/* The limits of a cluster's prefixes. */
#pragma once

#include "client/admin/admin.h"
#include "meta/prefix_limits.h"

/* Without their use. */
RW_MUST int rw_cli_limits_ask(struct rw_admin *admin, struct rw_arena *arena,
                              struct rw_limit_set *ret_set);
