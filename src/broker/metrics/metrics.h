/*
 * What the broker counts. One table of names (metrics.c); each shard counts for itself in plain
 * memory, nothing is shared or atomic; a scrape asks every shard for a copy by message, adds them
 * up and writes the text on a worker.
 *
 * Names are rollway_*, shaped like Redpanda's redpanda_*, so that a dashboard is ported by its
 * prefix.
 */
#pragma once

#include "base/buf.h"
#include "base/code.h"
#include "base/list.h"
#include "wire/api.h"

/* Without labels; the order is that of the table in metrics.c. Gauges of several shards are added.
 */
enum rw_metric {
    RW_METRIC_CONNECTIONS,          /* gauge: open Kafka connections */
    RW_METRIC_CONNECTIONS_LIMIT,    /* gauge, on shard 0 only */
    RW_METRIC_CONNECTIONS_TOTAL,    /* accepted */
    RW_METRIC_CONNECTIONS_REJECTED, /* refused by max.connections.per.ip */
    RW_METRIC_BAD_FRAMES,           /* closed for an impossible size or an undecodable request */
    RW_METRIC_CERTIFICATE_END,      /* gauge, on shard 0 only */
    RW_METRIC_LOGINS_FAILED,        /* TLS handshakes too */
    RW_METRIC_PASSWORD_SIGN_INS,    /* of the console */
    RW_METRIC_OIDC_SIGN_INS,
    RW_METRIC_OIDC_SIGN_INS_FAILED,
    RW_METRIC_TOKEN_RENEWALS_FAILED,
    RW_METRIC_ACCESS_DENIED,        /* rights that were asked for and missing */
    RW_METRIC_THROTTLED,            /* answers that asked for a pause because of a quota */
    RW_METRIC_IDLE_CLOSED,          /* closed by connections.max.idle.ms */
    RW_METRIC_BYTES_IN,             /* received from Kafka clients */
    RW_METRIC_BYTES_OUT,            /* sent to them */
    RW_METRIC_REQUESTS_IN_FLIGHT,   /* gauge */
    RW_METRIC_REQUEST_MEMORY,       /* gauge: bytes held by frames */
    RW_METRIC_REQUEST_MEMORY_IDLE,  /* gauge: bytes kept for frames to come */
    RW_METRIC_REQUEST_MEMORY_LIMIT, /* gauge */
    RW_METRIC_MUTED_TOTAL,          /* times a connection was left unread for lack of memory */
    RW_METRIC_FETCH_READS,          /* the service's: times a fetch read in a log */
    RW_METRIC_COLD_READS,           /* ranges that had to be read from disk before sending */
    RW_METRIC_FLUSHES,              /* group commits done */
    RW_METRIC_FLUSH_ERRORS,
    RW_METRIC_INGEST_RECORDS,
    RW_METRIC_INGEST_REJECTED,
    RW_METRIC_INGEST_FAILURES,
    RW_METRIC_INGEST_UNTIMED,
    RW_METRIC_RPC_CALLS,
    RW_METRIC_RPC_FAILURES,
    RW_METRIC_RPC_MEMORY,         /* gauge */
    RW_METRIC_RPC_OPEN,           /* gauge */
    RW_METRIC_PARTITIONS,         /* gauge, the service's: replicas on this broker */
    RW_METRIC_PARTITIONS_OFFLINE, /* gauge, the service's */
    RW_METRIC_TXN_IDS,
    RW_METRIC_TXN_OPEN,
    RW_METRIC_TXN_COMMITTED,
    RW_METRIC_TXN_ABORTED,
    RW_METRIC_TXN_TIMED_OUT,
    RW_METRIC_TXN_MARKER_RETRIES,
    RW_METRIC_TXN_LATE_PARTITIONS,
    RW_METRIC_UNDER_REPLICATED, /* gauge, the service's */
    RW_METRIC_ISR_SHRINKS,
    RW_METRIC_ISR_EXPANDS,
    RW_METRIC_LEADER_CHANGES, /* a replica here took the lead */
    RW_METRIC_TRUNCATIONS,
    RW_METRIC_TRUNCATED_RECORDS,
    RW_METRIC_REPLICATED_BYTES,
    RW_METRIC_DAMAGED_BATCHES,
    RW_METRIC_REPAIRED_BATCHES,
    RW_METRIC_SCRUBBED_BYTES,
    RW_METRIC_RECORDS_IN, /* the service's: records appended by producers */
    RW_METRIC_COMPACTION_PASSES,
    RW_METRIC_COMPACTION_ERRORS,
    RW_METRIC_COMPACTION_READ,
    RW_METRIC_COMPACTION_WRITTEN,
    RW_METRIC_COMPACTION_FREED,
    RW_METRIC_COMPACTION_RUNNING,
    RW_METRIC_COMPACTION_BACKLOG,
    RW_METRIC_COMPACTION_FAILING,
    RW_METRIC_SHARE_ERRORS,
    RW_METRIC_SHARE_DEAD_LETTERS,
    RW_METRIC_SHARE_EXPIRED,
    RW_METRIC_SHARE_UNREADABLE_DELAYS,
    RW_METRIC_DELETED_EARLY,
    RW_METRIC_DISK_ALERT, /* gauge, the service's, on shard 0 only */
    RW_METRIC_WAITS,      /* gauge, the service's: parked requests (long polls) */
    RW_METRIC_SEARCHES,
    RW_METRIC_SEARCHES_TOTAL,
    RW_METRIC_SEARCH_SCANNED,
    RW_METRIC_SEARCH_INDEX_LAG,
    RW_METRIC_SEARCH_INDEX_BYTES,
    RW_METRIC_SEARCH_CACHE_BYTES,
    RW_METRIC_SEARCH_CACHE_HITS,
    RW_METRIC_SEARCH_CACHE_MISSES,
    RW_METRIC_ALERT_RULES,
    RW_METRIC_ALERT_RULES_FAILING,
    RW_METRIC_ALERTS_FIRING,
    RW_METRIC_ALERT_EVALUATIONS,
    RW_METRIC_ALERT_EVALUATIONS_FAILED,
    RW_METRIC_ALERT_GAPS,
    RW_METRIC_ALERT_NOTICES,
    RW_METRIC_ALERT_NOTICES_FAILED,
    RW_METRIC_SCHEMA_SUBJECTS,
    RW_METRIC_SCHEMA_VERSIONS,
    RW_METRIC_SCHEMA_RECORDS_SKIPPED,
    RW_METRIC_SCHEMA_REQUESTS,
    RW_METRIC_SCHEMA_REQUESTS_FAILED,
    RW_METRIC_SCHEMA_CHANGES,
    RW_METRIC_SCHEMA_WRITES_REFUSED,
    RW_METRIC_COLD_COPIED_BYTES,
    RW_METRIC_COLD_LAG_BYTES, /* gauges, only in a sum */
    RW_METRIC_COLD_LAG_AGE,
    RW_METRIC_COLD_BYTES,
    RW_METRIC_COLD_OBJECTS,
    RW_METRIC_COLD_PURGES,
    RW_METRIC_COLD_PUTS, /* four, as enum rw_bucket_verb */
    RW_METRIC_COLD_GETS,
    RW_METRIC_COLD_LISTS,
    RW_METRIC_COLD_REMOVES,
    RW_METRIC_COLD_FAILED_REQUESTS,
    RW_METRIC_COLD_UPLOADED_BYTES,
    RW_METRIC_COLD_DOWNLOADED_BYTES,
    RW_METRIC_COLD_READ_ERRORS,
    RW_METRIC_COLD_CACHE_BYTES,
    RW_METRIC_SEARCH_MEMORY_WAITS,
    RW_METRIC_SEARCH_MEMORY_REFUSALS,
    RW_METRIC_MEMORY_BUDGET,
    /* Twice as enum rw_memory_share */
    RW_METRIC_SHARE_OF_REQUESTS,
    RW_METRIC_SHARE_OF_HTTP,
    RW_METRIC_SHARE_OF_LOG_POOL,
    RW_METRIC_SHARE_OF_COMPACTION,
    RW_METRIC_SHARE_OF_INDEXING,
    RW_METRIC_SHARE_OF_SEARCH_CACHE,
    RW_METRIC_SHARE_OF_COLD_READS,
    RW_METRIC_SHARE_OF_COLD_UPLOADS,
    RW_METRIC_SHARE_OF_SEARCHES,
    RW_METRIC_SHARE_OF_SCHEMAS,
    RW_METRIC_USED_BY_REQUESTS,
    RW_METRIC_USED_BY_HTTP,
    RW_METRIC_USED_BY_LOG_POOL,
    RW_METRIC_USED_BY_COMPACTION,
    RW_METRIC_USED_BY_INDEXING,
    RW_METRIC_USED_BY_SEARCH_CACHE,
    RW_METRIC_USED_BY_COLD_READS,
    RW_METRIC_USED_BY_COLD_UPLOADS,
    RW_METRIC_USED_BY_SEARCHES,
    RW_METRIC_USED_BY_SCHEMAS,
    /* Only in a sum, the service's: of the whole cluster */
    RW_METRIC_CLUSTER_BROKERS,
    RW_METRIC_CLUSTER_TOPICS,
    RW_METRIC_CLUSTER_DELETED_TOPICS,
    RW_METRIC_CLUSTER_PARTITIONS,
    RW_METRIC_CLUSTER_UNAVAILABLE,
    RW_METRIC_CLUSTER_FENCED,
    /* The same, of this node */
    RW_METRIC_LEADERS,
    RW_METRIC_UNDER_MIN_ISR,
    RW_METRIC_FOLLOWER_LAG,
    RW_METRIC_METADATA_AGE,
    RW_METRIC_IS_CONTROLLER,
    RW_METRIC_COUNT
};

enum { RW_HIST_BUCKETS = 23, RW_METRICS_APIS = 96 };

/* Buckets of width 2^k microseconds: <= 16 us, <= 32 us ... <= 33.5 s, more. */
struct rw_hist {
    uint64_t bucket[RW_HIST_BUCKETS];
    uint64_t sum_us;
};

struct rw_topic_metrics {
    struct rw_link link; /* the hash chain */
    uint64_t produce_bytes, fetch_bytes, records;
    char name[]; /* the topic */
};

struct rw_metrics;

/* NULL: out of memory. */
struct rw_metrics *rw_metrics_new(void);
void rw_metrics_free(struct rw_metrics *m);

/* Hot: an addition to a plain word of the own shard. */
void rw_metric_add(struct rw_metrics *m, enum rw_metric which, int64_t n);
void rw_metric_set(struct rw_metrics *m, enum rw_metric which, int64_t v);
/* n requests of one API that took equally long, from the frame's arrival to the answer's
 * departure. */
void rw_metric_requests(struct rw_metrics *m, int16_t api_key, int64_t latency_us, uint64_t n);
void rw_metric_flush(struct rw_metrics *m, int64_t latency_us);
/* A Kafka error code in an answer. Call it once per error that is sent, 0 is ignored. */
void rw_metric_error(struct rw_metrics *m, int16_t api_key, int16_t error);
/* All error codes of an answer. */
void rw_metric_errors(struct rw_metrics *m, const struct rw_api *api, int16_t version,
                      const void *response);

/* This shard's counters of one topic, made when they are not there; keep the pointer. NULL when
 * memory is refused: then the topic is not counted. The pointer
 * stays valid until the topic is forgotten. */
struct rw_topic_metrics *rw_metrics_topic(struct rw_metrics *m, const char *topic);
void rw_metrics_topic_forget(struct rw_metrics *m, const char *topic);
/* Forgets all others. */
void rw_metrics_keep_topics(struct rw_metrics *m, bool (*exists)(void *arg, const char *topic),
                            void *arg);

/* ---- scrape ---- */

/* Adds what `from` counts to `sum`. On the shard of `from`. RW_E_NOMEM: sum is incomplete. */
RW_MUST int rw_metrics_merge(struct rw_metrics *sum, const struct rw_metrics *from);

/* One partition, where they are asked for one by one. */
struct rw_partition_row {
    const char *topic;
    int32_t index, leader, preferred; /* broker ids */
    int32_t replicas, in_sync, in_sync_min;
    int64_t start, end, high_watermark, last_stable; /* offsets */
    uint64_t bytes;
    bool offline, under_replicated;
};

/* The most that one scrape shows; more are counted as dropped. */
enum { RW_METRICS_PARTITIONS_MAX = 20000 };

/* Strings are copied. RW_E_NOMEM. */
RW_MUST int rw_metrics_partition(struct rw_metrics *sum, const struct rw_partition_row *row);
RW_MUST int rw_metrics_broker(struct rw_metrics *sum, int32_t id, const char *host, int32_t port);

/* What does not live in a shard. */
struct rw_metrics_host {
    int64_t uptime_ms;
    const char *version;
    uint64_t disk_total, disk_free; /* both 0: unknown, left out */
    uint64_t memory_resident;       /* 0: unknown, as all that follow */
    uint64_t memory_virtual;
    uint64_t open_files, open_files_max;
    double cpu_seconds;      /* -1: unknown */
    int64_t started_ms;      /* Unix time */
    const int32_t *troubles; /* how many of each enum rw_trouble; NULL: left out */
};

enum rw_metrics_form {
    RW_METRICS_OWN,
    RW_METRICS_OWN_PARTITIONS, /* and every partition */
    RW_METRICS_KAFKA           /* the names of kafka_exporter and of Apache Kafka's JMX exporter */
};

/* Only what does not live in a shard, for when one hangs. */
void rw_metrics_render_host(struct rw_buf *out, const struct rw_metrics_host *host,
                            bool openmetrics);
/* openmetrics: OpenMetrics 1.0.0, otherwise Prometheus text 0.0.4. Sorts the partitions of sum. */
void rw_metrics_render(struct rw_buf *out, struct rw_metrics *sum,
                       const struct rw_metrics_host *host, enum rw_metrics_form form,
                       bool openmetrics);
