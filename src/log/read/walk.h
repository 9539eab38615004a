/*
 * Applies the recovery table (verdict.h) to the batches of one segment. It yields the intact ones,
 * records corruption (damage.h), and writes the entries that are missing.
 */
#pragma once

#include "log/read/read.h"

enum rw_walk_mode {
    RW_WALK_LOOK,   /* writes no entry */
    RW_WALK_ADOPT,  /* beside readers and the writer */
    RW_WALK_RECOVER /* while the log is being opened */
};

struct rw_walk_place {
    uint64_t at;
    int64_t offset; /* INT64_MAX: not known yet */
};

struct rw_walk {
    /* The caller sets these, and leaves the rest zero. */
    struct rw_log *log;
    struct rw_segment *segment;
    enum rw_walk_mode mode;
    uint64_t size; /* of the file; entries may reach further */
    int64_t below; /* where the next segment begins */
    int64_t mark;

    struct rw_scan scan;         /* stands at the intact batch that was yielded */
    const uint8_t *bytes;        /* of that batch */
    struct rw_walk_place intact; /* after the last intact batch */
    struct rw_walk_place kept;   /* after the last batch that stays, even a corrupt one */
    uint32_t slot;               /* for the next entry */
    bool has_damage;
    bool is_lost;     /* what follows `kept` is below the mark, and cannot be read */
    bool is_replaced; /* the next segment has the offsets of the remaining entries */
    bool lacks_slots; /* some entry could not be written */
};

/* Begins at `at`, or at the last entry before it unless the walk only looks. */
RW_MUST int rw_walk_begin(struct rw_walk *w, uint64_t at);
/* 1: an intact batch. 0: the segment ends at `kept`. RW_E_AGAIN: another program has rewritten the
 * segment. Its outdated entries are gone now, and the log must be opened again. */
RW_MUST int rw_walk_next(struct rw_walk *w);
void rw_walk_deinit(struct rw_walk *w);
