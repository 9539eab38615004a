/* Between metrics.c, which counts, and metrics_*.c, which write it down. */
#pragma once

#include "base/arena.h"
#include "base/map.h"
#include "broker/metrics/groups.h"
#include "broker/metrics/metrics.h"
#include "broker/metrics/prefixes.h"
#include "broker/metrics/table.h"
#include "broker/metrics/traffic.h"
#include "broker/metrics/usage.h"

enum { RW_METRICS_TOPIC_CHAINS = 2048, RW_METRICS_ERRORS_MAX = 256 };

struct rw_error_count {
    int16_t api_key, error;
    uint64_t count;
};

struct rw_broker_row {
    int32_t id, port;
    const char *host;
};

/* history.c */
struct rw_history {
    struct rw_map series[3];       /* by enum rw_history_kind */
    size_t n_seen[3];              /* of those, in the last step */
    int64_t first_step, last_step; /* without a gap; 0: there is none */
};

struct rw_metrics {
    int64_t words[RW_METRIC_COUNT];
    struct rw_hist latency[RW_METRICS_APIS]; /* request received to answer handed to the kernel */
    struct rw_hist flush;
    struct rw_error_count errors[RW_METRICS_ERRORS_MAX];
    uint32_t n_errors;
    uint64_t errors_uncounted;
    struct rw_link topics[RW_METRICS_TOPIC_CHAINS];
    struct rw_traffic traffic[RW_TRAFFIC_STEPS]; /* not in a sum */
    struct rw_history history;                   /* only the front shard's */
    struct rw_usage usage;                       /* not in a sum */
    /* Only in a sum: */
    struct rw_arena names;
    struct rw_partition_row *rows;
    size_t n_rows, cap_rows;
    uint64_t rows_dropped;
    struct rw_broker_row *brokers;
    size_t n_brokers;
    struct rw_prefix_row *prefixes; /* in `names` */
    size_t n_prefixes;
    struct rw_group_rows groups;
    struct rw_map users; /* users.c */
};

/* ---- text: what the renderers share (render.c) ---- */

struct rw_metrics_text {
    struct rw_buf *out;
    bool openmetrics;
};

/* HELP and TYPE. name: a counter's without "_total". */
void rw_metrics_head(struct rw_metrics_text *t, const char *name, const char *help,
                     enum rw_metric_kind kind);
/* A label's value. */
void rw_metrics_escaped(struct rw_buf *out, const char *s);
uint64_t rw_hist_count(const struct rw_hist *h);
/* partitions.c */
void rw_metrics_sort(struct rw_metrics *sum);
void rw_metrics_render_partitions(struct rw_metrics_text *t, const struct rw_metrics *sum);
/* groups.c */
/* Also sorts them, so that a limit leaves out those that finished longest ago. */
void rw_metrics_sum_up_groups(struct rw_metrics *sum);
void rw_metrics_render_groups(struct rw_metrics_text *t, struct rw_metrics *sum,
                              enum rw_metrics_form form);
/* users.c */
RW_MUST int rw_metrics_merge_users(struct rw_metrics *sum, const struct rw_usage *from);
void rw_metrics_render_users(struct rw_metrics_text *t, const struct rw_metrics *sum);
/* kafka.c */
void rw_metrics_render_kafka(struct rw_metrics_text *t, const struct rw_metrics *sum);
