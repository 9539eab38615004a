/*
 * The names of all metrics and the two text formats: Prometheus 0.0.4 and OpenMetrics 1.0.0. The
 * second wants a counter's HELP and TYPE without "_total" and "# EOF" at the end; otherwise they
 * agree.
 *
 * Runs on a worker: nothing here may touch a shard.
 */
#include "broker/metrics/metrics.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include "base/assert.h"
#include "broker/health/causes.h"
#include "broker/metrics/metrics_private.h"
#include "wire/api.h"
#include "wire/error.h"

struct row {
    const char *name; /* a counter's without "_total" */
    const char *labels;
    const char *help;
    enum rw_metric_kind kind;
};

#define KAFKA "rollway_server=\"kafka\""

#define SHARE_OF(share)                                                                            \
    "rollway_memory_share_bytes", "share=\"" share "\"", "A share of the memory budget.", RW_GAUGE
#define USED_BY(share)                                                                             \
    "rollway_memory_used_bytes", "share=\"" share "\"", "What is in use of that share.", RW_GAUGE

static const struct row rows[RW_METRIC_COUNT] = {
    [RW_METRIC_CONNECTIONS] = {"rollway_rpc_active_connections", KAFKA, "Open connections.",
                               RW_GAUGE},
    [RW_METRIC_CONNECTIONS_LIMIT] =
        {"rollway_rpc_connections_limit", KAFKA,
         "Most connections that are accepted: max.connections, or what the file descriptors allow.",
         RW_GAUGE},
    [RW_METRIC_CONNECTIONS_TOTAL] = {"rollway_rpc_connections", KAFKA, "Connections accepted.",
                                     RW_COUNTER},
    [RW_METRIC_CONNECTIONS_REJECTED] = {"rollway_rpc_connections_rejected", KAFKA,
                                        "Connections refused because of max.connections.per.ip.",
                                        RW_COUNTER},
    [RW_METRIC_BAD_FRAMES] = {"rollway_rpc_bad_requests", KAFKA,
                              "Connections closed because of a malformed request.", RW_COUNTER},
    [RW_METRIC_CERTIFICATE_END] =
        {"rollway_certificate_end_timestamp_seconds", KAFKA,
         "When the first of the certificates in use, their chains and the trusted authorities "
         "expires; 0 without TLS.",
         RW_GAUGE},
    [RW_METRIC_LOGINS_FAILED] =
        {"rollway_logins_failed", KAFKA,
         "TLS handshakes and logins that failed, and requests without a login.", RW_COUNTER},
    [RW_METRIC_ACCESS_DENIED] = {"rollway_access_denied", KAFKA,
                                 "Times that a user lacked a right.", RW_COUNTER},
    [RW_METRIC_THROTTLED] = {"rollway_quota_pauses", KAFKA,
                             "Times that a quota made a client pause.", RW_COUNTER},
    [RW_METRIC_IDLE_CLOSED] = {"rollway_rpc_idle_closed", KAFKA,
                               "Connections closed because nothing happened for too long.",
                               RW_COUNTER},
    [RW_METRIC_BYTES_IN] = {"rollway_rpc_received_bytes", KAFKA, "Bytes received.", RW_COUNTER},
    [RW_METRIC_BYTES_OUT] = {"rollway_rpc_sent_bytes", KAFKA, "Bytes sent.", RW_COUNTER},
    [RW_METRIC_REQUESTS_IN_FLIGHT] = {"rollway_kafka_requests_in_flight", NULL,
                                      "Requests received and not answered yet.", RW_GAUGE},
    [RW_METRIC_REQUEST_MEMORY] = {"rollway_kafka_request_memory_bytes", NULL,
                                  "Memory that holds requests.", RW_GAUGE},
    [RW_METRIC_REQUEST_MEMORY_IDLE] = {"rollway_kafka_request_memory_idle_bytes", NULL,
                                       "Unused request memory that is kept for reuse.", RW_GAUGE},
    [RW_METRIC_REQUEST_MEMORY_LIMIT] = {"rollway_kafka_request_memory_limit_bytes", NULL,
                                        "Most memory that requests may take.", RW_GAUGE},
    [RW_METRIC_SEARCH_MEMORY_WAITS] = {"rollway_search_memory_waits", NULL,
                                       "Times a search gave its memory back to wait for more.",
                                       RW_COUNTER},
    [RW_METRIC_SEARCH_MEMORY_REFUSALS] = {"rollway_search_memory_refusals", NULL,
                                          "Searches that were refused or ended for lack of memory.",
                                          RW_COUNTER},
    [RW_METRIC_MEMORY_BUDGET] =
        {"rollway_memory_budget_bytes", NULL,
         "rollway.memory.bytes, or what the machine or a control group grants.", RW_GAUGE},
    [RW_METRIC_SHARE_OF_REQUESTS] = {SHARE_OF("requests")},
    [RW_METRIC_SHARE_OF_HTTP] = {SHARE_OF("http")},
    [RW_METRIC_SHARE_OF_LOG_POOL] = {SHARE_OF("log_pool")},
    [RW_METRIC_SHARE_OF_COMPACTION] = {SHARE_OF("compaction")},
    [RW_METRIC_SHARE_OF_INDEXING] = {SHARE_OF("indexing")},
    [RW_METRIC_SHARE_OF_SEARCH_CACHE] = {SHARE_OF("search_cache")},
    [RW_METRIC_SHARE_OF_COLD_READS] = {SHARE_OF("cold_reads")},
    [RW_METRIC_SHARE_OF_COLD_UPLOADS] = {SHARE_OF("cold_uploads")},
    [RW_METRIC_SHARE_OF_SEARCHES] = {SHARE_OF("searches")},
    [RW_METRIC_USED_BY_REQUESTS] = {USED_BY("requests")},
    [RW_METRIC_USED_BY_HTTP] = {USED_BY("http")},
    [RW_METRIC_USED_BY_LOG_POOL] = {USED_BY("log_pool")},
    [RW_METRIC_USED_BY_COMPACTION] = {USED_BY("compaction")},
    [RW_METRIC_USED_BY_INDEXING] = {USED_BY("indexing")},
    [RW_METRIC_USED_BY_SEARCH_CACHE] = {USED_BY("search_cache")},
    [RW_METRIC_USED_BY_COLD_READS] = {USED_BY("cold_reads")},
    [RW_METRIC_USED_BY_COLD_UPLOADS] = {USED_BY("cold_uploads")},
    [RW_METRIC_USED_BY_SEARCHES] = {USED_BY("searches")},
    [RW_METRIC_MUTED_TOTAL] = {"rollway_kafka_memory_waits", NULL,
                               "Times a connection was left unread for lack of request memory.",
                               RW_COUNTER},
    [RW_METRIC_COLD_READS] = {"rollway_storage_cold_reads", NULL,
                              "Ranges read from disk before they were sent to a consumer.",
                              RW_COUNTER},
    [RW_METRIC_FLUSHES] = {"rollway_storage_flushes", NULL, "Group commits.", RW_COUNTER},
    [RW_METRIC_FLUSH_ERRORS] = {"rollway_storage_flush_errors", NULL, "Group commits that failed.",
                                RW_COUNTER},
    [RW_METRIC_PARTITIONS] = {"rollway_kafka_partitions", NULL,
                              "Replicas of partitions on this broker.", RW_GAUGE},
    [RW_METRIC_PARTITIONS_OFFLINE] = {"rollway_kafka_partitions_offline", NULL,
                                      "Replicas on this broker whose log is offline.", RW_GAUGE},
    [RW_METRIC_TXN_IDS] = {"rollway_txn_ids", NULL, "Transactional ids that the coordinator knows.",
                           RW_GAUGE},
    [RW_METRIC_TXN_OPEN] = {"rollway_txn_open", NULL,
                            "Transactions that have begun and are not complete.", RW_GAUGE},
    [RW_METRIC_TXN_COMMITTED] = {"rollway_txn_committed", NULL, "Transactions committed.",
                                 RW_COUNTER},
    [RW_METRIC_TXN_ABORTED] = {"rollway_txn_aborted", NULL, "Transactions aborted, for any reason.",
                               RW_COUNTER},
    [RW_METRIC_TXN_TIMED_OUT] = {"rollway_txn_timed_out", NULL,
                                 "Transactions aborted by their time-out.", RW_COUNTER},
    [RW_METRIC_TXN_MARKER_RETRIES] = {"rollway_txn_marker_retries", NULL,
                                      "Markers that could not be written and are sent again.",
                                      RW_COUNTER},
    [RW_METRIC_TXN_LATE_PARTITIONS] =
        {"rollway_txn_late_partitions", NULL,
         "Partitions with a transaction open for longer than any time-out.", RW_GAUGE},
    [RW_METRIC_UNDER_REPLICATED] = {"rollway_kafka_under_replicated_replicas", NULL,
                                    "Partitions led here that have too few replicas in sync.",
                                    RW_GAUGE},
    [RW_METRIC_ISR_SHRINKS] = {"rollway_replica_isr_shrinks", NULL,
                               "Times a replica left the in-sync set of a partition led here.",
                               RW_COUNTER},
    [RW_METRIC_ISR_EXPANDS] = {"rollway_replica_isr_expands", NULL,
                               "Times a replica joined the in-sync set of a partition led here.",
                               RW_COUNTER},
    [RW_METRIC_LEADER_CHANGES] =
        {"rollway_replica_elections_won", NULL,
         "Times a replica on this broker became the leader of its partition.", RW_COUNTER},
    [RW_METRIC_TRUNCATIONS] = {"rollway_replica_truncations", NULL,
                               "Times a follower truncated records that its leader does not have.",
                               RW_COUNTER},
    [RW_METRIC_TRUNCATED_RECORDS] = {"rollway_replica_truncated_records", NULL,
                                     "Offsets that followers removed by truncating their logs.",
                                     RW_COUNTER},
    [RW_METRIC_REPLICATED_BYTES] = {"rollway_replica_fetched_bytes", NULL,
                                    "Bytes that followers here copied from their leaders.",
                                    RW_COUNTER},
    [RW_METRIC_DAMAGED_BATCHES] = {"rollway_storage_damaged_batches", NULL,
                                   "Damaged batches that were found.", RW_COUNTER},
    [RW_METRIC_REPAIRED_BATCHES] = {"rollway_storage_repaired_batches", NULL,
                                    "Damaged batches that were replaced from another replica.",
                                    RW_COUNTER},
    [RW_METRIC_SCRUBBED_BYTES] = {"rollway_storage_scrubbed_bytes", NULL,
                                  "Bytes that the scrubber has read to find damage.", RW_COUNTER},
    [RW_METRIC_INGEST_RECORDS] = {"rollway_ingest_records", NULL,
                                  "Records stored from HTTP and syslog.", RW_COUNTER},
    [RW_METRIC_INGEST_REJECTED] =
        {"rollway_ingest_rejected_records", NULL,
         "Entries left out of requests that were stored, and syslog messages that were refused.",
         RW_COUNTER},
    [RW_METRIC_INGEST_FAILURES] = {"rollway_ingest_failures", NULL,
                                   "Requests that were malformed or could not be written.",
                                   RW_COUNTER},
    [RW_METRIC_INGEST_UNTIMED] = {"rollway_ingest_untimed_records", NULL,
                                  "Records from HTTP that got the time of arrival.", RW_COUNTER},
    [RW_METRIC_RPC_CALLS] = {"rollway_rpc_calls", NULL,
                             "Calls of the gRPC services, including those made as JSON.",
                             RW_COUNTER},
    [RW_METRIC_RPC_FAILURES] = {"rollway_rpc_failures", NULL,
                                "Calls that failed, without those that their clients canceled.",
                                RW_COUNTER},
    [RW_METRIC_RPC_MEMORY] = {"rollway_rpc_memory_bytes", NULL,
                              "Memory that gRPC and JSON calls hold.", RW_GAUGE},
    [RW_METRIC_RPC_OPEN] = {"rollway_rpc_open_calls", NULL, "Calls and streams under way.",
                            RW_GAUGE},
    [RW_METRIC_RECORDS_IN] = {"rollway_kafka_records_produced", NULL,
                              "Records appended by producers.", RW_COUNTER},
    [RW_METRIC_COMPACTION_PASSES] = {"rollway_storage_compaction_passes", NULL,
                                     "Compaction passes that completed.", RW_COUNTER},
    [RW_METRIC_COMPACTION_ERRORS] = {"rollway_storage_compaction_errors", NULL,
                                     "Compaction passes that failed.", RW_COUNTER},
    [RW_METRIC_COMPACTION_READ] = {"rollway_storage_compaction_read_bytes", NULL,
                                   "Bytes that compaction read.", RW_COUNTER},
    [RW_METRIC_COMPACTION_WRITTEN] = {"rollway_storage_compaction_written_bytes", NULL,
                                      "Bytes that compaction wrote.", RW_COUNTER},
    [RW_METRIC_COMPACTION_FREED] = {"rollway_storage_compaction_freed_bytes", NULL,
                                    "Bytes by which compaction shrank logs.", RW_COUNTER},
    [RW_METRIC_COMPACTION_RUNNING] = {"rollway_storage_compaction_running", NULL,
                                      "Partitions being compacted now.", RW_GAUGE},
    [RW_METRIC_COMPACTION_BACKLOG] = {"rollway_storage_compaction_backlog_bytes", NULL,
                                      "Dirty bytes of open partitions whose compaction is due.",
                                      RW_GAUGE},
    [RW_METRIC_COMPACTION_FAILING] = {"rollway_storage_compaction_failing_partitions", NULL,
                                      "Partitions whose last compaction failed.", RW_GAUGE},
    [RW_METRIC_SHARE_ERRORS] = {"rollway_share_errors", NULL,
                                "Failed attempts of queues to read records or store dead letters.",
                                RW_COUNTER},
    [RW_METRIC_SHARE_DEAD_LETTERS] = {"rollway_share_dead_letters", NULL,
                                      "Dead letters that queues stored.", RW_COUNTER},
    [RW_METRIC_SHARE_EXPIRED] = {"rollway_share_expired_records", NULL,
                                 "Records deleted before a queue had finished them.", RW_COUNTER},
    [RW_METRIC_SHARE_UNREADABLE_DELAYS] = {"rollway_share_unreadable_delays", NULL,
                                           "Records whose delay a queue could not read.",
                                           RW_COUNTER},
    [RW_METRIC_DISK_ALERT] = {"rollway_storage_disk_free_space_alert", NULL,
                              "0: enough free space, 1: low, 2: writes are refused.", RW_GAUGE},
    [RW_METRIC_FETCH_READS] = {"rollway_kafka_fetch_reads", NULL,
                               "Reads of a partition's log by fetches.", RW_COUNTER},
    [RW_METRIC_WAITS] = {"rollway_kafka_parked_requests", NULL,
                         "Requests that wait for data or replicas.", RW_GAUGE},
    [RW_METRIC_SEARCHES] = {"rollway_search_running", NULL, "Searches that run, follow or wait.",
                            RW_GAUGE},
    [RW_METRIC_SEARCHES_TOTAL] = {"rollway_search_queries", NULL, "Searches that have ended.",
                                  RW_COUNTER},
    [RW_METRIC_SEARCH_SCANNED] = {"rollway_search_scanned_bytes", NULL,
                                  "Decompressed bytes that finished searches have read.",
                                  RW_COUNTER},
    [RW_METRIC_SEARCH_INDEX_LAG] = {"rollway_search_index_lag_bytes", NULL,
                                    "Stored bytes of logs that wait for their index.", RW_GAUGE},
    [RW_METRIC_SEARCH_INDEX_BYTES] =
        {"rollway_search_index_bytes", NULL,
         "Size of the search index files of the logs used since the start.", RW_GAUGE},
    [RW_METRIC_SEARCH_CACHE_BYTES] = {"rollway_search_cache_bytes", NULL,
                                      "Memory in the search cache.", RW_GAUGE},
    [RW_METRIC_SEARCH_CACHE_HITS] = {"rollway_search_cache_hits", NULL,
                                     "Look-ups that the search cache answered.", RW_COUNTER},
    [RW_METRIC_SEARCH_CACHE_MISSES] = {"rollway_search_cache_misses", NULL,
                                       "Look-ups that the search cache missed.", RW_COUNTER},
    [RW_METRIC_ALERT_RULES] = {"rollway_alert_rules", NULL,
                               "Alert rules that this broker evaluates.", RW_GAUGE},
    [RW_METRIC_ALERT_RULES_FAILING] =
        {"rollway_alert_rules_failing", NULL,
         "Those whose last evaluation failed, or that are far behind.", RW_GAUGE},
    [RW_METRIC_ALERTS_FIRING] = {"rollway_alerts_firing", NULL, "Their alerts that fire.",
                                 RW_GAUGE},
    [RW_METRIC_ALERT_EVALUATIONS] = {"rollway_alert_evaluations", NULL,
                                     "Evaluations of alert rules.", RW_COUNTER},
    [RW_METRIC_ALERT_EVALUATIONS_FAILED] = {"rollway_alert_failed_evaluations", NULL,
                                            "Those that failed.", RW_COUNTER},
    [RW_METRIC_ALERT_GAPS] = {"rollway_alert_gaps", NULL,
                              "Times that a rule was too far behind to catch up with all lines.",
                              RW_COUNTER},
    [RW_METRIC_ALERT_NOTICES] = {"rollway_alert_posts", NULL,
                                 "Posts to Alertmanagers and webhooks.", RW_COUNTER},
    [RW_METRIC_ALERT_NOTICES_FAILED] = {"rollway_alert_failed_posts", NULL, "Those that failed.",
                                        RW_COUNTER},
    [RW_METRIC_SCHEMA_SUBJECTS] = {"rollway_schema_subjects", NULL,
                                   "Subjects in this broker's copy of the schema registry.",
                                   RW_GAUGE},
    [RW_METRIC_SCHEMA_VERSIONS] = {"rollway_schema_versions", NULL,
                                   "Their versions, with those that are soft-deleted.", RW_GAUGE},
    [RW_METRIC_SCHEMA_RECORDS_SKIPPED] =
        {"rollway_schema_skipped_records", NULL,
         "Records of _schemas that this broker has not understood.", RW_GAUGE},
    [RW_METRIC_SCHEMA_WRITES_REFUSED] =
        {"rollway_schema_refused_writes", NULL,
         "Batches and requests that were refused because a record lacks the topic's schema.",
         RW_COUNTER},
    [RW_METRIC_SCHEMA_REQUESTS] = {"rollway_schema_requests", NULL,
                                   "Requests to the schema registry.", RW_COUNTER},
    [RW_METRIC_SCHEMA_REQUESTS_FAILED] = {"rollway_schema_failed_requests", NULL,
                                          "Those that got a status from 500 up.", RW_COUNTER},
    [RW_METRIC_SCHEMA_CHANGES] = {"rollway_schema_changes", NULL,
                                  "Changes that this broker has stored as the registry's writer.",
                                  RW_COUNTER},
    [RW_METRIC_COLD_COPIED_BYTES] =
        {"rollway_cold_copied_bytes", NULL,
         "Bytes of segments that were copied to the bucket and read back.", RW_COUNTER},
    [RW_METRIC_COLD_LAG_BYTES] =
        {"rollway_cold_lag_bytes", NULL,
         "Bytes of the tiered partitions led here that the bucket does not have yet.", RW_GAUGE},
    [RW_METRIC_COLD_LAG_AGE] = {"rollway_cold_lag_seconds", NULL,
                                "The longest time that a segment has been due for the bucket.",
                                RW_GAUGE},
    [RW_METRIC_COLD_BYTES] = {"rollway_cold_bytes", NULL,
                              "Size of the objects of the partitions led here.", RW_GAUGE},
    [RW_METRIC_COLD_OBJECTS] = {"rollway_cold_objects", NULL, "Number of those objects.", RW_GAUGE},
    [RW_METRIC_COLD_PURGES] = {"rollway_cold_deleted_topics", NULL,
                               "Deleted topics whose objects this broker is still removing.",
                               RW_GAUGE},
    [RW_METRIC_COLD_PUTS] = {"rollway_cold_put_requests", NULL,
                             "PUT requests to the bucket, with those that failed.", RW_COUNTER},
    [RW_METRIC_COLD_GETS] = {"rollway_cold_get_requests", NULL, "GET requests to the bucket.",
                             RW_COUNTER},
    [RW_METRIC_COLD_LISTS] = {"rollway_cold_list_requests", NULL,
                              "Listings of the bucket, one for each page.", RW_COUNTER},
    [RW_METRIC_COLD_REMOVES] = {"rollway_cold_delete_requests", NULL,
                                "DELETE requests to the bucket.", RW_COUNTER},
    [RW_METRIC_COLD_FAILED_REQUESTS] = {"rollway_cold_failed_requests", NULL,
                                        "Requests to the bucket that failed; most are made again.",
                                        RW_COUNTER},
    [RW_METRIC_COLD_UPLOADED_BYTES] = {"rollway_cold_uploaded_bytes", NULL,
                                       "Bytes of objects that were put into the bucket.",
                                       RW_COUNTER},
    [RW_METRIC_COLD_DOWNLOADED_BYTES] = {"rollway_cold_downloaded_bytes", NULL,
                                         "Bytes of objects that were read from the bucket.",
                                         RW_COUNTER},
    [RW_METRIC_COLD_READ_ERRORS] =
        {"rollway_cold_read_errors", NULL,
         "Loads of cold records that failed or were damaged; their readers wait.", RW_COUNTER},
    [RW_METRIC_COLD_CACHE_BYTES] = {"rollway_cold_cache_bytes", NULL,
                                    "Disk space that the cache of cold records takes.", RW_GAUGE},
    [RW_METRIC_CLUSTER_BROKERS] = {"rollway_cluster_brokers", NULL,
                                   "Brokers of the cluster that serve.", RW_GAUGE},
    [RW_METRIC_CLUSTER_FENCED] = {"rollway_cluster_fenced_brokers", NULL,
                                  "Registered brokers that are fenced.", RW_GAUGE},
    [RW_METRIC_LEADERS] = {"rollway_replica_leaders", NULL, "Partitions led here.", RW_GAUGE},
    [RW_METRIC_UNDER_MIN_ISR] = {"rollway_replica_under_min_isr_partitions", NULL,
                                 "Partitions led here with fewer in sync than min.insync.replicas.",
                                 RW_GAUGE},
    [RW_METRIC_FOLLOWER_LAG] = {"rollway_replica_follower_lag_max", NULL,
                                "Offsets that the slowest follower of a partition led here lacks.",
                                RW_GAUGE},
    [RW_METRIC_METADATA_AGE] = {"rollway_cluster_metadata_age_seconds", NULL,
                                "Time since the controller last answered; 0 on a single node.",
                                RW_GAUGE},
    [RW_METRIC_IS_CONTROLLER] = {"rollway_cluster_is_controller", NULL,
                                 "1: this node is the active controller.", RW_GAUGE},
    [RW_METRIC_CLUSTER_TOPICS] = {"rollway_cluster_topics", NULL, "Topics of the cluster.",
                                  RW_GAUGE},
    [RW_METRIC_CLUSTER_PARTITIONS] = {"rollway_cluster_partitions", NULL,
                                      "Partitions of the cluster.", RW_GAUGE},
    [RW_METRIC_CLUSTER_UNAVAILABLE] = {"rollway_cluster_unavailable_partitions", NULL,
                                       "Partitions that nobody can serve.", RW_GAUGE},
};

void rw_metrics_head(struct rw_metrics_text *t, const char *name, const char *help,
                     enum rw_metric_kind kind)
{
    static const char *const types[] = {"counter", "gauge", "histogram"};
    const char *suffix = kind == RW_COUNTER && !t->openmetrics ? "_total" : "";
    rw_buf_printf(t->out, "# HELP %s%s %s\n# TYPE %s%s %s\n", name, suffix, help, name, suffix,
                  types[kind]);
}

void rw_metrics_escaped(struct rw_buf *out, const char *s)
{
    for (; *s; s++) {
        if (*s == '\\' || *s == '"')
            rw_buf_add_u8(out, '\\');
        if (*s == '\n')
            rw_buf_add_str(out, "\\n");
        else
            rw_buf_add_u8(out, (uint8_t)*s);
    }
}

static void hist_lines(struct rw_metrics_text *t, const char *name, const char *labels,
                       const struct rw_hist *h)
{
    const char *comma = *labels ? "," : "";
    uint64_t sum = 0;
    for (int i = 0; i < RW_HIST_BUCKETS; i++) {
        sum += h->bucket[i];
        if (i < RW_HIST_BUCKETS - 1)
            rw_buf_printf(t->out, "%s_bucket{%s%sle=\"%.6f\"} %" PRIu64 "\n", name, labels, comma,
                          (double)(UINT64_C(16) << i) / 1e6, sum);
        else
            rw_buf_printf(t->out, "%s_bucket{%s%sle=\"+Inf\"} %" PRIu64 "\n", name, labels, comma,
                          sum);
    }
    const char *open = *labels ? "{" : "", *close = *labels ? "}" : "";
    rw_buf_printf(t->out, "%s_sum%s%s%s %.6f\n%s_count%s%s%s %" PRIu64 "\n", name, open, labels,
                  close, (double)h->sum_us / 1e6, name, open, labels, close, sum);
}

uint64_t rw_hist_count(const struct rw_hist *h)
{
    uint64_t n = 0;
    for (int i = 0; i < RW_HIST_BUCKETS; i++)
        n += h->bucket[i];
    return n;
}

/* "CreateTopics" -> "create_topics"; Fetch is "consume", as dashboards expect. */
static void request_label(int16_t api_key, char *to, size_t size)
{
    const struct rw_api *api = rw_api_find(api_key);
    const char *name = api ? api->name : "unknown";
    size_t n = 0;
    if (!strcmp(name, "Fetch"))
        name = "consume";
    for (const char *p = name; *p && n + 2 < size; p++) {
        bool upper = *p >= 'A' && *p <= 'Z';
        if (upper && p != name)
            to[n++] = '_';
        to[n++] = (char)(upper ? *p - 'A' + 'a' : *p);
    }
    to[n] = 0;
}

/* Releases served these counters with "_total" twice, and dashboards were built on that. */
static bool has_old_name(int metric)
{
    return metric == RW_METRIC_SEARCHES_TOTAL || metric == RW_METRIC_SEARCH_SCANNED ||
           metric == RW_METRIC_SEARCH_CACHE_HITS || metric == RW_METRIC_SEARCH_CACHE_MISSES ||
           metric == RW_METRIC_COLD_COPIED_BYTES;
}

static void render_words(struct rw_metrics_text *t, const struct rw_metrics *m)
{
    for (int i = 0; i < RW_METRIC_COUNT; i++) {
        const struct row *r = &rows[i];
        /* OpenMetrics forbids a sample x_total beside the released family x_total. */
        if (t->openmetrics && has_old_name(i))
            continue;
        if (i == 0 || strcmp(r->name, r[-1].name) != 0)
            rw_metrics_head(t, r->name, r->help, r->kind);
        rw_buf_printf(t->out, "%s%s%s%s%s %" PRId64 "\n", r->name,
                      r->kind == RW_COUNTER ? "_total" : "", r->labels ? "{" : "",
                      r->labels ? r->labels : "", r->labels ? "}" : "", m->words[i]);
    }
}

static void render_old_names(struct rw_metrics_text *t, const struct rw_metrics *m)
{
    for (int i = 0; i < RW_METRIC_COUNT; i++) {
        if (!has_old_name(i))
            continue;
        char name[96];
        (void)snprintf(name, sizeof(name), "%s_total", rows[i].name);
        rw_metrics_head(t, name, rows[i].help, RW_COUNTER);
        rw_buf_printf(t->out, "%s_total %" PRId64 "\n", name, m->words[i]);
    }
}

static void render_requests(struct rw_metrics_text *t, const struct rw_metrics *m)
{
    const char *name = "rollway_kafka_request_latency_seconds";
    char api[64], labels[96];
    rw_metrics_head(t, name, "From the arrival of a request to the departure of its answer.",
                    RW_HISTOGRAM);
    for (int16_t key = 0; key < RW_METRICS_APIS; key++) {
        if (rw_hist_count(&m->latency[key]) == 0)
            continue;
        request_label(key, api, sizeof(api));
        snprintf(labels, sizeof(labels), "rollway_request=\"%s\"", api);
        hist_lines(t, name, labels, &m->latency[key]);
    }
    rw_metrics_head(t, "rollway_kafka_request_errors", "Error codes in answers.", RW_COUNTER);
    for (uint32_t i = 0; i < m->n_errors; i++) {
        request_label(m->errors[i].api_key, api, sizeof(api));
        rw_buf_printf(t->out,
                      "rollway_kafka_request_errors_total{rollway_request=\"%s\","
                      "rollway_error=\"%s\"} %" PRIu64 "\n",
                      api, rw_kerr_name(m->errors[i].error), m->errors[i].count);
    }
    name = "rollway_storage_flush_latency_seconds";
    rw_metrics_head(t, name, "Time that group commits took.", RW_HISTOGRAM);
    hist_lines(t, name, "", &m->flush);
}

static void topic_line(struct rw_metrics_text *t, const char *metric, const char *topic,
                       const char *request, uint64_t v)
{
    rw_buf_printf(t->out, "%s_total{rollway_namespace=\"kafka\",rollway_topic=\"", metric);
    rw_metrics_escaped(t->out, topic);
    rw_buf_add_str(t->out, "\"");
    if (request)
        rw_buf_printf(t->out, ",rollway_request=\"%s\"", request);
    rw_buf_printf(t->out, "} %" PRIu64 "\n", v);
}

static void render_topics(struct rw_metrics_text *t, const struct rw_metrics *m)
{
    const char *name = "rollway_kafka_request_bytes";
    rw_metrics_head(t, name, "Bytes of record batches, by topic.", RW_COUNTER);
    for (int i = 0; i < RW_METRICS_TOPIC_CHAINS; i++)
        RW_LIST_EACH (it, &m->topics[i]) {
            const struct rw_topic_metrics *topic = RW_CONTAINER(it, struct rw_topic_metrics, link);
            topic_line(t, name, topic->name, "produce", topic->produce_bytes);
            topic_line(t, name, topic->name, "consume", topic->fetch_bytes);
        }
    name = "rollway_kafka_topic_records";
    rw_metrics_head(t, name, "Records appended by producers, by topic.", RW_COUNTER);
    for (int i = 0; i < RW_METRICS_TOPIC_CHAINS; i++)
        RW_LIST_EACH (it, &m->topics[i]) {
            const struct rw_topic_metrics *topic = RW_CONTAINER(it, struct rw_topic_metrics, link);
            topic_line(t, name, topic->name, NULL, topic->records);
        }
}

static void gauge(struct rw_metrics_text *t, const char *name, const char *help, uint64_t v)
{
    rw_metrics_head(t, name, help, RW_GAUGE);
    rw_buf_printf(t->out, "%s %" PRIu64 "\n", name, v);
}

static void render_troubles(struct rw_metrics_text *t, const int32_t *counts)
{
    const char *name = "rollway_node_troubles";
    rw_metrics_head(
        t, name,
        "What is wrong with this node: how many partitions, brokers or shards each cause concerns.",
        RW_GAUGE);
    for (int i = 0; i < RW_TROUBLE_COUNT; i++)
        rw_buf_printf(t->out, "%s{rollway_cause=\"%s\"} %" PRId32 "\n", name,
                      rw_trouble_causes[i].name, counts[i]);
}

static void render_host(struct rw_metrics_text *t, const struct rw_metrics_host *host)
{
    rw_metrics_head(t, "rollway_application_uptime_seconds", "Time since the broker started.",
                    RW_COUNTER);
    rw_buf_printf(t->out, "rollway_application_uptime_seconds_total %.3f\n",
                  (double)host->uptime_ms / 1e3);
    rw_metrics_head(t, "rollway_application_build", "The version that runs; the value is always 1.",
                    RW_GAUGE);
    rw_buf_printf(t->out, "rollway_application_build{rollway_version=\"%s\"} 1\n", host->version);
    if (host->troubles)
        render_troubles(t, host->troubles);
    if (host->disk_total) {
        gauge(t, "rollway_storage_disk_total_bytes",
              "Size of the file system with the data, without what is kept for root.",
              host->disk_total);
        gauge(t, "rollway_storage_disk_free_bytes", "Free space on the file system with the data.",
              host->disk_free);
    }
    if (host->memory_resident)
        gauge(t, "rollway_memory_resident_bytes", "Resident memory of the process.",
              host->memory_resident);
}

/* As every exporter names them. */
static void render_process(struct rw_metrics_text *t, const struct rw_metrics_host *host)
{
    const struct {
        const char *name, *help;
        uint64_t value;
    } gauges[] = {
        {"process_resident_memory_bytes", "Resident memory.", host->memory_resident},
        {"process_virtual_memory_bytes", "Address space in use.", host->memory_virtual},
        {"process_open_fds", "Open file descriptors.", host->open_files},
        {"process_max_fds", "Most file descriptors that may be open.", host->open_files_max},
    };
    for (size_t i = 0; i < RW_COUNT(gauges); i++)
        if (gauges[i].value)
            gauge(t, gauges[i].name, gauges[i].help, gauges[i].value);
    if (host->cpu_seconds >= 0) {
        rw_metrics_head(t, "process_cpu_seconds", "Processor time taken.", RW_COUNTER);
        rw_buf_printf(t->out, "process_cpu_seconds_total %.2f\n", host->cpu_seconds);
    }
    if (host->started_ms > 0) {
        const char *name = "process_start_time_seconds";
        rw_metrics_head(t, name, "When the process started, in Unix time.", RW_GAUGE);
        rw_buf_printf(t->out, "%s %.3f\n", name, (double)host->started_ms / 1e3);
    }
}

static void render_own(struct rw_metrics_text *t, const struct rw_metrics *sum,
                       const struct rw_metrics_host *host, bool partitions)
{
    render_host(t, host);
    render_words(t, sum);
    render_old_names(t, sum);
    render_requests(t, sum);
    render_topics(t, sum);
    if (partitions)
        rw_metrics_render_partitions(t, sum);
    rw_metrics_head(
        t, "rollway_metrics_dropped",
        "Samples that were left out because the table of errors was full, or there were too "
        "many partitions.",
        RW_COUNTER);
    rw_buf_printf(t->out, "rollway_metrics_dropped_total %" PRIu64 "\n",
                  sum->errors_uncounted + sum->rows_dropped);
}

void rw_metrics_render_host(struct rw_buf *out, const struct rw_metrics_host *host,
                            bool openmetrics)
{
    struct rw_metrics_text t = {out, openmetrics};
    render_host(&t, host);
    render_process(&t, host);
    if (openmetrics)
        rw_buf_add_str(out, "# EOF\n");
}

void rw_metrics_render(struct rw_buf *out, struct rw_metrics *sum,
                       const struct rw_metrics_host *host, enum rw_metrics_form form,
                       bool openmetrics)
{
    struct rw_metrics_text t = {out, openmetrics};
    rw_metrics_sort(sum);
    rw_metrics_render_groups(&t, sum, form);
    if (form == RW_METRICS_KAFKA)
        rw_metrics_render_kafka(&t, sum);
    else
        render_own(&t, sum, host, form == RW_METRICS_OWN_PARTITIONS);
    render_process(&t, host);
    if (openmetrics)
        rw_buf_add_str(out, "# EOF\n");
}
