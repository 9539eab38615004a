/* A design choice as a table: each row is one answer, each column one figure. */
#pragma once

#include <stdbool.h>
#include "../logdir.h"

#define COLUMNS_MAX 4
#define ROWS_MAX    12

struct row {
    const char *label;
    /* Runs for about b->seconds, and sets one figure per column. */
    void (*measure)(const struct bench *b, const struct row *row, double *figures);
    /* Parameters; their meaning is up to measure(). */
    int mode, threads, count;
    const char *settings;
};

struct choice {
    const char *name;                 /* of its page in docs/internals/choices; NULL ends a list */
    const char *columns[COLUMNS_MAX]; /* the first is a rate, by which rows are compared */
    struct row rows[ROWS_MAX];
};

extern const struct choice logging_choices[], queue_choices[], writing_choices[], index_choices[],
    compression_choices[], search_choices[];

static inline uint32_t random_below(uint64_t *state, uint32_t n)
{
    *state = *state * UINT64_C(6364136223846793005) + 1442695040888963407;
    return (uint32_t)(*state >> 33) % n;
}
