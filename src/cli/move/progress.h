/* The moves under way, whoever has begun them, and how far they have come. */
#pragma once

#include "cli/connect.h"
#include "cli/table.h"
#include "meta/move_progress.h"
#include "meta/plan.h"

struct rw_cli_move {
    struct rw_str topic;
    int32_t index;
    struct rw_ids from, to;
    struct rw_move_progress progress;
};

struct rw_cli_moves {
    struct rw_cli_move *items; /* by topic and partition */
    int32_t n;
};

RW_MUST int rw_cli_moves_look(struct rw_cli_client *c, struct rw_arena *arena,
                              struct rw_cli_moves *ret_moves);
/* Initialises the table. */
void rw_cli_moves_table(const struct rw_cli_moves *moves, struct rw_table *t);
