/* Comma-separated lists, such as the source's brokers. Pure. */
#pragma once

#include "base/arena.h"

bool rw_name_list_covers(struct rw_str list, struct rw_str part);
/* The names of `first` and then up to `n_more` others of `second`, each once. */
const char *rw_name_list_join(struct rw_str first, struct rw_str second, int n_more,
                              struct rw_arena *arena);
