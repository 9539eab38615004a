/* Rollway's own metrics: /metrics and the reference page are both made from this table. */
#pragma once

#include "base/manual_subject.h"
#include "broker/metrics/metrics.h"

enum rw_metric_kind { RW_COUNTER, RW_GAUGE, RW_HISTOGRAM };

/* The metrics that are not one word of each shard, and whose samples a scrape works out. */
enum rw_scraped_metric {
    RW_SCRAPED_UPTIME = RW_METRIC_COUNT,
    RW_SCRAPED_BUILD,
    RW_SCRAPED_TROUBLES,
    RW_SCRAPED_DISK_TOTAL,
    RW_SCRAPED_DISK_FREE,
    RW_SCRAPED_MEMORY_RESIDENT,
    RW_SCRAPED_REQUEST_LATENCY,
    RW_SCRAPED_REQUEST_ERRORS,
    RW_SCRAPED_FLUSH_LATENCY,
    RW_SCRAPED_TOPIC_BYTES,
    RW_SCRAPED_TOPIC_RECORDS,
    RW_SCRAPED_USER_CONNECTIONS,
    RW_SCRAPED_USER_BYTES,
    RW_SCRAPED_USER_THROTTLES,
    RW_SCRAPED_GROUP_MEMBERS,
    RW_SCRAPED_GROUP_TOPICS,
    RW_SCRAPED_GROUP_GENERATION,
    RW_SCRAPED_GROUP_REBALANCING,
    RW_SCRAPED_GROUP_LAG,
    RW_SCRAPED_GROUP_LAG_MAX,
    RW_SCRAPED_GROUP_LAG_SECONDS,
    RW_SCRAPED_GROUP_DELETED,
    RW_SCRAPED_PREFIX_PARTITIONS, /* these four are in the order of struct rw_prefix_row */
    RW_SCRAPED_PREFIX_PARTITIONS_MAX,
    RW_SCRAPED_PREFIX_BYTES,
    RW_SCRAPED_PREFIX_BYTES_MAX,
    RW_SCRAPED_DROPPED,
    RW_SCRAPED_PROCESS_RESIDENT,
    RW_SCRAPED_PROCESS_VIRTUAL,
    RW_SCRAPED_PROCESS_FILES,
    RW_SCRAPED_PROCESS_FILES_MAX,
    RW_SCRAPED_PROCESS_CPU,
    RW_SCRAPED_PROCESS_START,
    RW_SCRAPED_HIGH_WATERMARK,
    RW_SCRAPED_LAST_STABLE,
    RW_SCRAPED_LOG_END,
    RW_SCRAPED_LOG_START,
    RW_SCRAPED_LOG_SIZE,
    RW_SCRAPED_LEADER,
    RW_SCRAPED_COMMIT_OFFSET,
    RW_SCRAPED_COMMIT_LAG,
    RW_SCRAPED_COMMIT_LAG_SECONDS,
    RW_METRIC_ROWS
};

struct rw_metric_row {
    const char *name; /* a counter's without "_total" */
    enum rw_metric_kind kind;
    enum rw_manual_subject subject;
    const char *help;
    const char *label;  /* of a word's one sample, as name="value"; NULL: none */
    const char *labels; /* the names of a scraped metric's labels; NULL: none */
    const char *more;   /* Markdown that follows the help on the reference page; NULL: none */
};

/* By enum rw_metric, and then by enum rw_scraped_metric. */
extern const struct rw_metric_row rw_metric_rows[RW_METRIC_ROWS];

/* Rows that differ only in their label's value follow each other, and are one family. */
bool rw_metric_begins_family(const struct rw_metric_row *row);
const char *rw_metric_kind_name(enum rw_metric_kind kind);
