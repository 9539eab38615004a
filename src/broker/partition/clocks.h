/*
 * What the other brokers' clocks say, so that a wrong one here deletes nothing
 * (docs/internals/design/storage.md). One thread tells; any may ask.
 *
 *   this clock   the others'    agreed   passed
 *   10:00        10:00  03:00   10:00    10:00    one other is enough
 *   18:00        10:00  10:00   10:00    10:00    ahead
 *   03:00        10:00  10:00   10:00    03:00    behind; what it has stamped itself is not old
 *   18:00        10:00          18:00    10:00    either may be right
 *   18:00        not asked yet  18:00    never
 */
#pragma once

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { RW_CLOCKS_TOLERANCE_MS = 10000 };

/* All zero: there are no others, and this node trusts its own clock. */
struct rw_clocks {
    atomic_bool are_awaited;
    /* Of the two clocks that are furthest ahead: their time less this node's monotonic time, which
     * stays true when this node's clock jumps. 0: there is none. */
    _Atomic int64_t first_ms, second_ms;
};

struct rw_times {
    int64_t own_ms;
    int64_t agreed_ms; /* the best guess: for what is stamped */
    int64_t passed_ms; /* has come by this clock and by another: for what is deleted; 0: unknown */
    int64_t ahead_ms;  /* of the nearest other clock, if it differs from all; negative: behind */
};

/* Replaces what was known. bases_ms: as first_ms. */
void rw_clocks_heard(struct rw_clocks *c, const int64_t *bases_ms, size_t n);
struct rw_times rw_clocks_read(const struct rw_clocks *c, int64_t wall_ms, int64_t mono_ms);

struct rw_shard;
struct rw_times rw_clocks_now(const struct rw_shard *s);
