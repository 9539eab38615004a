/*
 * Memory that belongs to somebody. The simulator is linked with --wrap for malloc and its kin, so
 * that each block is on the list of the heap that was in use when it was made. A killed process
 * thereby loses its memory without running a line of its code, and one that ends in order shows
 * what it leaked.
 */
#pragma once

#include "base/list.h"

struct rw_sim_heap {
    struct rw_link blocks;
};

void rw_sim_heap_init(struct rw_sim_heap *h);
size_t rw_sim_heap_bytes(const struct rw_sim_heap *h);
/* New blocks go to h (NULL: to nobody) from now on. Returns the heap that was in use. */
struct rw_sim_heap *rw_sim_heap_use(struct rw_sim_heap *h);
/* Frees all that is left, and returns how many blocks that were. */
size_t rw_sim_heap_clear(struct rw_sim_heap *h);
