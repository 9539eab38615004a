/* The next matches of a span, in order and packed. A few late records spread a span over many
 * pages, each of which would otherwise read all of it again. Pure. */
#pragma once

#include "search/pack.h"
#include "search/run/page.h"

struct rw_read_ahead {
    struct rw_rank end; /* matches from here on may be missing; RW_RANK_LAST: none are */
    struct rw_unpack rows;
    uint8_t bytes[];
};

/* The first hits of a settled page; for rw_free(). NULL: none fits, or there is no memory. */
struct rw_read_ahead *rw_read_ahead_new(const struct rw_page *page, size_t bytes_max);
/* Takes a record off `rows`. */
struct rw_record rw_read_ahead_next(struct rw_unpack *rows);
/* One record, as that reads it. */
void rw_read_ahead_pack(struct rw_buf *out, const struct rw_record *raw);
