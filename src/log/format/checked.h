/*
 * Which bytes of a segment this process has just written or checked, and may hand out unread. Pure.
 *
 * Nobody is told when pages leave the cache and come back from the disk. So the knowledge ends
 * after some seconds, or when the pages are found to be gone.
 */
#pragma once

#include <stdint.h>

enum { RW_CHECKED_STRETCHES = 8, RW_CHECKED_US = 10000000 };

/* Whole batches. */
struct rw_stretch {
    uint64_t from, to;
    int64_t next_offset; /* behind the last of them; -1: not known */
    int64_t since_us;
};

struct rw_checked {
    uint64_t written_from;      /* up to the segment's end */
    uint64_t next_written_from; /* the end at `since_us` */
    int64_t since_us;
    struct rw_stretch read[RW_CHECKED_STRETCHES];
};

/* Nothing below `size` is known. */
void rw_checked_init(struct rw_checked *c, uint64_t size, int64_t now_us);
/* The part of [from, to) that is still to be checked, in a segment of this size. It may be empty.
 */
struct rw_stretch rw_checked_rest(struct rw_checked *c, uint64_t from, uint64_t to, uint64_t size,
                                  int64_t now_us);
void rw_checked_add(struct rw_checked *c, struct rw_stretch checked);
/* These bytes come from the disk next. */
void rw_checked_forget(struct rw_checked *c, uint64_t from, uint64_t to, uint64_t size);
