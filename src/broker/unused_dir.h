/*
 * A node that is started once with the default configuration becomes a cluster of one, and its data
 * directory records that identity. If nothing was ever stored there, a configuration that sets
 * cluster.id may give the directory another identity. Both functions require cluster.id.
 */
#pragma once

#include "config/config.h"
#include "env/env.h"

/* Whether the next start will reset log.dirs. Any doubt or read error means no. Only reads. */
bool rw_unused_dir_needs_reset(const struct rw_env *env, const struct rw_broker_config *b);
/* Empties log.dirs if it needs a reset. The next call completes one that a crash interrupted. */
RW_MUST int rw_unused_dir_reset(const struct rw_env *env, const struct rw_broker_config *b,
                                struct rw_err *ret_err);
