/* The records of a part of one partition of a running cluster. It blocks. */
#pragma once

#include "client/admin/admin.h"
#include "client/fetcher.h"

enum { RW_LIVE_FETCH_BYTES = 4 << 20 };

struct rw_live_range {
    struct rw_admin *admin;
    struct rw_topic *topic;
    int32_t partition;
    int64_t start, end;
};

/* Set the first group, and zero the rest. */
struct rw_live_reader {
    struct rw_live_range range;
    bool reads_uncommitted;
    int32_t max_bytes; /* of a Fetch; 0: estimated from the range */

    struct rw_record record;
    bool is_cut_short; /* the error is due to retention or a damaged log */

    struct rw_fetcher *fetcher;
    struct rw_fetch_partition *fetched;
    bool is_in_batch;
    struct rw_records records;
};

/* 1, 0 at the end, or a result code with admin->err. */
int rw_live_reader_next(struct rw_live_reader *r);
void rw_live_reader_deinit(struct rw_live_reader *r);
