/* Makes a new log durable. docs/internals/design/recovery.md says what each sync protects. */
#pragma once

#include <stdatomic.h>

#include "log/log.h"

/* Numbers the syncs of a directory, so that logs which are created together can share one. */
struct rw_dir_syncs {
    _Atomic uint64_t started;
    _Atomic uint64_t succeeded; /* the number of the one that succeeded last */
};

/* What a broker knows that saves syncs. */
struct rw_log_hints {
    struct rw_dir_syncs *parent_syncs; /* of the directory that contains the log's directory */
};

/* Like rw_log_open(), for a writer. */
RW_MUST int rw_log_open_hinted(const struct rw_env *env, const char *dir,
                               const struct rw_log_config *config,
                               const struct rw_log_open_args *args,
                               const struct rw_log_hints *hints, struct rw_log **ret_log);

/* The last step of opening any empty log, because an earlier open may have made the directory and
 * then failed or been killed. `syncs_before` is parent_syncs->started, read when the log's
 * directory already existed. */
RW_MUST int rw_log_finish_creation(struct rw_log *log, bool is_new,
                                   const struct rw_log_hints *hints, uint64_t syncs_before);
