/* The parts of `topic list` and `topic delete` that concern deleted topics. */
#pragma once

#include "cli/ranges.h"

/* Both return an exit code. */
int rw_cli_list_deleted(struct rw_cli_client *c, struct rw_arena *arena);
/* For `topic delete --now`, after the confirmation. */
int rw_cli_erase_topics(struct rw_cli_client *c, const struct rw_name_list *names,
                        struct rw_arena *arena);
