/*
 * How many bytes of the metadata a fetch asks for. Its answer has to come within a time-out that is
 * meant to notice a dead leader, so on a slow link a large piece would be asked for without end.
 */
#pragma once

#include <stdint.h>

/* Starts as zeros. */
struct rw_piece {
    unsigned halvings; /* of 1 MiB */
};

static inline int32_t rw_piece_bytes(struct rw_piece p)
{
    return (int32_t)(1U << (20U - p.halvings));
}

/* A fetch has ended, with or without an answer. */
static inline void rw_piece_took(struct rw_piece *p, int64_t took_us, int64_t timeout_us)
{
    enum { HALVINGS_MAX = 10 };
    if (took_us > timeout_us / 4 * 3)
        p->halvings = p->halvings + 2 < HALVINGS_MAX ? p->halvings + 2 : HALVINGS_MAX;
    else if (took_us < timeout_us / 3 && p->halvings > 0)
        p->halvings--;
}
