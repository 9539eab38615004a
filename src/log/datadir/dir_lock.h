/* The lock of an open data directory, for programs that fork. (dir.c) */
#pragma once

#include "log/datadir/dir.h"

struct rw_file *rw_log_dir_lock_file(const struct rw_log_dir *d);
