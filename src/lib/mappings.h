/*
 * The segments that a writer has mapped for options.map_segments. The caller does the locking.
 *
 * Touching a page that a truncation has removed raises SIGBUS. So only the writer's own handle maps
 * segments, it unmaps them before it truncates, and no address in a mapping reaches the program.
 */
#pragma once

#include "lib/lib.h"

enum { ROLLWAY_MAPPINGS_MAX = 1024 };

struct rollway_mapping {
    int64_t base;
    const uint8_t *p; /* NULL: the slot is free */
    size_t n;
};

struct rollway_mappings {
    struct rollway_mapping slots[ROLLWAY_MAPPINGS_MAX];
};

/* Returns the slot of that segment, and maps it if necessary. -1: it cannot be mapped. */
int rollway_mappings_add(struct rollway_mappings *m, const struct rollway_log *log, int64_t base);
void rollway_mappings_drop_below(struct rollway_mappings *m, int64_t base);
