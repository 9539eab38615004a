/*
 * Files that a child of fork() closes at once. A worker that is forked from the host of a shared
 * log never uses the host's segments, but its descriptors would keep them on disk after their
 * deletion.
 */
#pragma once

#include "env/env.h"

/* The real environment, except that it opens such files. */
const struct rw_env *rollway_parent_only_env(void);

/* For the handlers of fork() in lock.c. Only the last is for the child, and it unlocks too. */
void rollway_parent_only_lock(void);
void rollway_parent_only_unlock(void);
void rollway_parent_only_drop(void);
