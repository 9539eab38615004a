/*
 * The latest offset of each key in the dirty part of a log. A key is stored as 96 bits of a keyed
 * hash whose secret is new for each pass, so nobody can choose keys that collide.
 *
 * The map has two stages: a hash table, then, in the same memory, the sorted list of its offsets.
 * The list tells which dirty records stay without a look at their keys.
 */
#pragma once

#include "batch/batch.h"

struct rw_key_map {
    uint64_t secret[2];
    int64_t from, below; /* the offsets that were mapped */
    struct rw_key_slot *slots;
    size_t n, cap;
    size_t n_max, cap_max;
    const uint32_t *sorted; /* offset - from + 1; NULL in the first stage */
    size_t cursor;
    bool keeps_keyless; /* a record without a key is mapped as if its key were unique */
};

/* Starts small. Never takes more than `bytes`, even while it grows. */
RW_MUST int rw_key_map_init(struct rw_key_map *m, const uint64_t secret[2], int64_t from,
                            size_t bytes, double load_factor);
void rw_key_map_deinit(struct rw_key_map *m);
size_t rw_key_map_bytes(const struct rw_key_map *m);
/* Adds the records of an opened batch, and counts those without a key. RW_E_LIMIT: the map is
 * full, and m->below is the first offset that is not in it. */
RW_MUST int rw_key_map_add(struct rw_key_map *m, struct rw_records *records, uint64_t *keyless);
bool rw_key_map_has(const struct rw_key_map *m, struct rw_slice key);

/* These begin the second stage. The first offset from `offset` on that stays; m->below at most. */
int64_t rw_key_map_next(struct rw_key_map *m, int64_t offset);
/* How many stay in [from, below). */
size_t rw_key_map_count(struct rw_key_map *m, int64_t from, int64_t below);
