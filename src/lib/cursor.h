/* What the two halves of a cursor share. cursor_load.c fetches batches, and cursor.c decodes them.
 */
#pragma once

#include "lib/follow.h"

/* The batches that a cursor has read. */
struct rollway_batches {
    uint8_t *p;
    size_t cap;
    size_t at, n;      /* [at, n) is still to come */
    size_t checked;    /* [at, checked) is a run (batch/run.h), if it is not empty */
    size_t located;    /* where the batch is that the engine found for the offset; SIZE_MAX: none */
    size_t ahead;      /* how much was read last; 0 after a seek */
    uint64_t position; /* of p[n] in its segment; 0: unknown */
    bool is_whole;     /* the engine has confirmed that a batch begins at `located` and is whole */
};

struct rollway_cursor {
    struct rollway_log *log;
    int64_t offset;   /* of the next record */
    unsigned cuts;    /* rollway_cuts() when that offset was known to be valid */
    uint64_t version; /* of the history, at that time */
    struct rollway_batches batches;
    struct rw_records records;
    bool in_batch;     /* `records` stands in the batch before batches.at */
    int64_t batch_end; /* the offset after that batch */
    int64_t run_end;   /* the same if that batch is part of a run; otherwise 0 */
    struct rollway_header *headers;
    size_t headers_cap;
    struct rollway_waiter waiter;
};

static inline bool rollway_cursor_was_cut(const struct rollway_cursor *c)
{
    return atomic_load(&c->log->cuts) != c->cuts;
}

/* Makes room for n bytes of batches, and keeps those that are there. */
RW_MUST int rollway_cursor_reserve(struct rollway_cursor *c, size_t n);
/* Reads batches from the cursor's offset on. 1: there are some. 0: at the end. */
RW_MUST int rollway_cursor_load(struct rollway_cursor *c);
/* Opens the next batch that was read. 1: done. 0: the caller must load. */
RW_MUST int rollway_cursor_next_batch(struct rollway_cursor *c);
/* Returns RW_E_CORRUPT, with words that say where intact records resume. */
int rollway_cursor_fail_corrupt(struct rollway_cursor *c);
