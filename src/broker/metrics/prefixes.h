/* The limits of topic prefixes and their use, in the sum of a scrape. */
#pragma once

#include "broker/metrics/metrics.h"

struct rw_metrics_text;

/* A negative number has no sample. */
struct rw_prefix_row {
    const char *pattern;
    int64_t partitions, partitions_max, bytes, bytes_max;
};

void rw_metrics_render_prefixes(struct rw_metrics_text *t, const struct rw_metrics *sum);
