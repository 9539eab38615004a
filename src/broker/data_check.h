/* Whether a data directory and the settings fit together. Nothing here writes or locks. */
#pragma once

#include "config/config.h"
#include "log/datadir/identity.h"

/* cluster.id is set, and also applies to a directory that already has an identity. */
bool rw_data_check_demands_id(const struct rw_config *config);

/* Two steps of the start. RW_E_INVAL and the codes of reading, with words. */
RW_MUST int rw_data_check_cluster_is_named(const struct rw_env *env, const struct rw_config *config,
                                           struct rw_err *ret_err);
RW_MUST int rw_data_check_owner(const struct rw_env *env, const struct rw_config *config,
                                const struct rw_log_dir_identity *identity, struct rw_err *ret_err);

/* A third, for a controller that is no broker: it has no image that is known to be current. */
RW_MUST int rw_data_check_stored_acls(const struct rw_env *env, const struct rw_config *config,
                                      struct rw_err *ret_err);

/* For --check-config, also beside a running broker: the first thing that would stop the start.
 * `notes` gets a line for each thing that would not, but that may surprise. */
RW_MUST int rw_data_check(const struct rw_env *env, const struct rw_config *config,
                          struct rw_buf *notes, struct rw_err *ret_err);
