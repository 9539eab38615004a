/*
 * How many bytes of the metadata a fetch asks for. Its answer has to come within a time-out that is
 * meant to notice a dead leader, so on a slow link a large piece would be asked for without end.
 */
#pragma once

#include "broker/peer/request.h"

/* Starts as zeros. */
struct rw_piece {
    unsigned halvings; /* of 1 MiB */
};

static inline int32_t rw_piece_bytes(struct rw_piece p)
{
    return (int32_t)(1U << (20U - p.halvings));
}

/* A Fetch or FetchSnapshot has ended, with or without an answer. */
void rw_piece_took(struct rw_piece *p, const struct rw_node_request *fetch, int64_t took_us,
                   int64_t timeout_us);
