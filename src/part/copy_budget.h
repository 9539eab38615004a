/*
 * How many bytes a fetch for replicas that catch up may ask for. Live partitions share its link and
 * its disk, and wait behind each answer. So a round is to take four times as long as an empty one,
 * which keeps the link busy for three quarters of the time. Rounds of several shards lengthen each
 * other, so they share that time without knowing of each other. Pure.
 */
#pragma once

#include <stdint.h>

enum { RW_COPY_BUDGET_MIN = 64 << 10 };

struct rw_copy_budget {
    int64_t bytes;
    int64_t least_us; /* of a round; 0: not known */
};

static inline struct rw_copy_budget rw_copy_budget_new(void)
{
    return (struct rw_copy_budget){.bytes = RW_COPY_BUDGET_MIN};
}

/* A round goes from one request to the next. It must not have waited for records. */
void rw_copy_budget_note_round(struct rw_copy_budget *b, int64_t bytes, int64_t us);
