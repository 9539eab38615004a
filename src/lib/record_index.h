/*
 * Remembers where single records are, so that a random read need not read and check a whole batch.
 * An entry is made from a batch that has just passed its CRC, and has a CRC of the record's bytes.
 * Every read is checked against that. The index is a cache of limited size, shared by the cursors
 * of a handle, and only for logs without gaps. Any thread may call.
 */
#pragma once

#include "lib/lib.h"

/* A checked run of batches (batch/run.h), as read while rollway_cuts() was `cuts`. */
struct rollway_run {
    const uint8_t *p;
    size_t n;
    uint64_t position; /* in its segment */
    unsigned cuts;
};

RW_MUST int rollway_record_index_new(struct rollway_log *log);
void rollway_record_index_free(struct rollway_log *log);

/* Adds the run's records. If the index is full, it adds only the neighbours of `offset`. */
void rollway_record_index_add(struct rollway_log *log, const struct rollway_run *run,
                              int64_t offset);
/* Copies the encoded record into `room`, and returns its size. If that exceeds room_n, nothing was
 * copied. 0: the caller must read the record's batch, which also reports any error. */
size_t rollway_record_index_read(struct rollway_log *log, int64_t offset, uint8_t *room,
                                 size_t room_n, int64_t *ret_timestamp);

/* Unmaps the segments that begin below this offset. */
void rollway_record_index_unmap(struct rollway_log *log, int64_t below);
