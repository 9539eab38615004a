/* Fixes the moment of a backup from the logs of a data directory. */
#pragma once

#include "backup/create/moment.h"

struct rw_log_home;

RW_MUST int rw_moment_fix_in(struct rw_moment *m, struct rw_log_home *home, const char *data_dir,
                             struct rw_client_err *err);
