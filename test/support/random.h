/* Random numbers for tests, the same in every run. */
#pragma once

#include <stdint.h>

struct rw_random {
    uint64_t s;
};

/* SplitMix64 (Steele, Lea, Flood). */
static inline uint64_t rw_random_next(struct rw_random *r)
{
    uint64_t z = (r->s += UINT64_C(0x9E3779B97F4A7C15));
    z = (z ^ z >> 30) * UINT64_C(0xBF58476D1CE4E5B9);
    z = (z ^ z >> 27) * UINT64_C(0x94D049BB133111EB);
    return z ^ z >> 31;
}

/* 0 .. n - 1. */
static inline uint64_t rw_random_below(struct rw_random *r, uint64_t n)
{
    return rw_random_next(r) % n;
}

/* One sequence for the whole program, for tests that need no seeds and have one thread. */
static inline uint64_t random_bits(void)
{
    static struct rw_random shared;
    return rw_random_next(&shared);
}

static inline uint32_t random_below(uint64_t n)
{
    return (uint32_t)(random_bits() % n);
}
