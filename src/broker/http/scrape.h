/* Collects what all shards count and makes the text of /metrics. */
#pragma once

#include "base/buf.h"
#include "broker/metrics/metrics.h"
#include "broker/shard.h"

struct rw_scrape_ask {
    enum rw_metrics_form form;
    bool openmetrics; /* otherwise Prometheus' own format */
    bool gzip;
};

/* done(): on the same shard, later, once; text is NULL when memory was refused, and only valid
 * during the call, as is ask, a copy. All shards' loops must run until then. RW_E_NOMEM: done() is
 * not called. */
RW_MUST int rw_scrape_start(struct rw_shard *home, const struct rw_scrape_ask *ask,
                            void (*done)(void *arg, const struct rw_scrape_ask *ask,
                                         const struct rw_buf *text),
                            void *arg);
/* The same without the text. sum is NULL when memory was refused, or a shard hangs. */
RW_MUST int rw_scrape_sum(struct rw_shard *home, void (*summed)(void *arg, struct rw_metrics *sum),
                          void *arg);
