/* What a node's process does to its data directory besides the broker: modes, marks and locks. */
#pragma once

#include "env/env.h"

/* Narrows the umask, and closes `dir` to other users if it is open to them. A directory that lets
 * only its group in keeps doing so (private_files.h). A failure is logged. */
void rw_data_dir_make_private(const struct rw_env *env, const char *dir);

/* Makes or removes RW_CONTROLLER_MARK, without a sync: every start does it again. A failure is
 * logged. */
void rw_data_dir_mark(const struct rw_env *env, const char *dir, bool is_controller);

struct rw_link_locks {
    struct rw_file **files;
    size_t n, cap;
};

/* The target of a partition that is a symbolic link looks like a log of its own, so this takes the
 * lock that such a log has. RW_E_LOCKED, RW_E_NOMEM; what else is wrong is left to the broker's
 * start. `locks` begins as zeros, and needs rw_data_dir_unlock_links() in any case. */
RW_MUST int rw_data_dir_lock_links(const struct rw_env *env, const char *dir,
                                   struct rw_link_locks *locks, struct rw_err *ret_err);
void rw_data_dir_unlock_links(struct rw_link_locks *locks);
