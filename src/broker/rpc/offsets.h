/* Asks the leaders of any number of partitions for offsets, or all brokers for anything. */
#pragma once

#include "broker/rpc/ask.h"

enum { RW_RPC_END = -1, RW_RPC_START = -2 };

struct rw_rpc_place {
    const char *topic;
    int32_t partition;
};

/* By topic, then by partition; for qsort() and bsearch(). */
int rw_rpc_compare_places(const void *a, const void *b);

struct rw_rpc_offsets {
    int64_t *at;      /* for each place; -1: not known, or no record is as late as the time */
    int32_t *leaders; /* who was asked */
    int16_t error;    /* of some place, or 0 */

    /* offsets.c's. */
    size_t n, n_asks;
    struct rw_rpc_ask **asks;
};

/* No place may occur twice. when: Unix time in milliseconds, RW_RPC_END or RW_RPC_START. */
void rw_rpc_offsets_ask(struct rw_rpc_call *call, struct rw_arena *arena, struct rw_rpc_offsets *o,
                        const struct rw_rpc_place *places, size_t n, int64_t when,
                        bool committed_only, bool only_looks);
/* False: some answer is missing. Otherwise `at` and `error` are set. */
bool rw_rpc_offsets_collect(struct rw_rpc_offsets *o);

/* One ask for each broker that is not fenced. */
struct rw_rpc_round {
    size_t n;
    struct rw_rpc_ask **asks;
};

void rw_rpc_ask_all(struct rw_rpc_call *call, struct rw_rpc_round *round, int16_t api_key,
                    int16_t version, const void *request);
