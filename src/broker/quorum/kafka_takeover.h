/*
 * A data directory that Apache Kafka had last is taken over when this broker can serve all of it:
 * this is where that is found out, before anything in it is changed. (meta/takeover.h has the
 * records that follow.)
 */
#pragma once

#include "config/config.h"
#include "log/datadir/dir.h"

/* RW_E_INVAL, RW_E_UNSUPPORTED with words
 * that say what is in the way and what to do; else the codes of reading. Fine for a directory that
 * is ours or empty. */
RW_MUST int rw_takeover_inspect(const struct rw_env *env, const struct rw_broker_config *config,
                                struct rw_err *ret_err);
