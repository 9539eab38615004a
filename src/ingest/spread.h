/* Which partition of its topic an entry goes to. */
#pragma once

#include "base/slice.h"

struct rw_ingest;
struct rw_ingest_options;

enum rw_spread_by {
    RW_SPREAD_UNSAID, /* as by connection */
    RW_SPREAD_BY_CONNECTION,
    RW_SPREAD_BY_SERVICE,
    RW_SPREAD_BY_KEY,
    RW_SPREAD_BY_TIME
};

struct rw_spread {
    enum rw_spread_by by;
    char key[128];    /* name of a label, of metadata or of a field in the line */
    int64_t slice_ms; /* so long a sender stays with one partition */
    bool is_doubtful; /* that span may have been meant as months */
    /* By partition: which one takes its lines without a service or key. NULL: each its own. */
    const int32_t *stand_ins;
};

#define RW_SPREAD_WORDS "connection, service, key:NAME, time or time:DURATION"

/* False: it is none of RW_SPREAD_WORDS. */
bool rw_spread_parse(struct rw_str text, struct rw_spread *ret_spread);
/* Of the entry whose headers are pushed. Without the service or key, its connection's. `o` are the
 * options of its topic. */
int32_t rw_spread_partition(struct rw_ingest *in, const struct rw_ingest_options *o,
                            int64_t time_ms, struct rw_str line);
