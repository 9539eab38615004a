/* See table.h. */
#include "broker/metrics/table.h"

#include <string.h>
#include "base/assert.h"

#define KAFKA        "rollway_server=\"kafka\""
#define OF_PARTITION "rollway_namespace, rollway_topic, rollway_partition"
#define OF_COMMIT    "rollway_group, rollway_topic, rollway_partition"
#define DETAIL       "Only with `?detail=partition`."

#define SHARE_OF(share)                                                                            \
    "rollway_memory_share_bytes", RW_GAUGE, RW_ABOUT_NODE,                                         \
        "Size of one share of the memory budget.",                                                 \
        .label = "share=\"" share "\"",                                                            \
        .more = "See [the memory budget](../operations/limits.md#the-memory-budget)."
#define USED_BY(share)                                                                             \
    "rollway_memory_used_bytes", RW_GAUGE, RW_ABOUT_NODE,                                          \
        "Memory in use in one share of the memory budget.",                                        \
        .label = "share=\"" share "\"",                                                            \
        .more = "`http` counts bodies except gRPC's. `indexing` counts the terms, about half of "  \
                "the indexer's memory. `cold_uploads` counts objects being packed."

/* clang-format off */
const struct rw_metric_row rw_metric_rows[RW_METRIC_ROWS] = {
    [RW_METRIC_CONNECTIONS] = {
        "rollway_rpc_active_connections", RW_GAUGE, RW_ABOUT_NODE,
        "Open connections.",
        .label = KAFKA},
    [RW_METRIC_CONNECTIONS_LIMIT] = {
        "rollway_rpc_connections_limit", RW_GAUGE, RW_ABOUT_NODE,
        "Connection limit: max.connections, or what the file descriptor limit allows.",
        .label = KAFKA},
    [RW_METRIC_CONNECTIONS_TOTAL] = {
        "rollway_rpc_connections", RW_COUNTER, RW_ABOUT_NODE,
        "Connections accepted.",
        .label = KAFKA},
    [RW_METRIC_CONNECTIONS_REJECTED] = {
        "rollway_rpc_connections_rejected", RW_COUNTER, RW_ABOUT_NODE,
        "Connections rejected because of max.connections.per.ip.",
        .label = KAFKA},
    [RW_METRIC_BAD_FRAMES] = {
        "rollway_rpc_bad_requests", RW_COUNTER, RW_ABOUT_NODE,
        "Connections closed because of a malformed request.",
        .label = KAFKA},
    [RW_METRIC_CERTIFICATE_END] = {
        "rollway_certificate_end_timestamp_seconds", RW_GAUGE, RW_ABOUT_SECURITY,
        "Earliest expiry of the certificates in use, their chains and trusted CAs; 0 without TLS.",
        .label = KAFKA},
    [RW_METRIC_PASSWORD_SIGN_INS] = {
        "rollway_console_password_sign_ins", RW_COUNTER, RW_ABOUT_SECURITY,
        "Sign-ins to the console with a password."},
    [RW_METRIC_OIDC_SIGN_INS] = {
        "rollway_console_oidc_sign_ins", RW_COUNTER, RW_ABOUT_SECURITY,
        "Sign-ins to the console through OpenID Connect."},
    [RW_METRIC_OIDC_SIGN_INS_FAILED] = {
        "rollway_console_oidc_sign_ins_failed", RW_COUNTER, RW_ABOUT_SECURITY,
        "Sign-ins through OpenID Connect that were rejected, or for which the provider failed."},
    [RW_METRIC_TOKEN_RENEWALS_FAILED] = {
        "rollway_token_renewals_failed", RW_COUNTER, RW_ABOUT_SECURITY,
        "Failed attempts to renew the OAuth token with which this node authenticates to others."},
    [RW_METRIC_LOGINS_FAILED] = {
        "rollway_logins_failed", RW_COUNTER, RW_ABOUT_SECURITY,
        "Failed TLS handshakes, failed authentications, and unauthenticated requests.",
        .label = KAFKA},
    [RW_METRIC_ACCESS_DENIED] = {
        "rollway_access_denied", RW_COUNTER, RW_ABOUT_SECURITY,
        "Times that a user lacked a permission.",
        .label = KAFKA},
    [RW_METRIC_THROTTLED] = {
        "rollway_quota_pauses", RW_COUNTER, RW_ABOUT_SECURITY,
        "Times that a quota throttled a client.",
        .label = KAFKA},
    [RW_METRIC_IDLE_CLOSED] = {
        "rollway_rpc_idle_closed", RW_COUNTER, RW_ABOUT_NODE,
        "Connections closed by the idle timeout.",
        .label = KAFKA},
    [RW_METRIC_BYTES_IN] = {
        "rollway_rpc_received_bytes", RW_COUNTER, RW_ABOUT_NODE,
        "Bytes received.",
        .label = KAFKA},
    [RW_METRIC_BYTES_OUT] = {
        "rollway_rpc_sent_bytes", RW_COUNTER, RW_ABOUT_NODE,
        "Bytes sent.",
        .label = KAFKA},
    [RW_METRIC_REQUESTS_IN_FLIGHT] = {
        "rollway_kafka_requests_in_flight", RW_GAUGE, RW_ABOUT_NODE,
        "Requests that are awaiting a response."},
    [RW_METRIC_REQUEST_MEMORY] = {
        "rollway_kafka_request_memory_bytes", RW_GAUGE, RW_ABOUT_NODE,
        "Memory that holds requests."},
    [RW_METRIC_REQUEST_MEMORY_IDLE] = {
        "rollway_kafka_request_memory_idle_bytes", RW_GAUGE, RW_ABOUT_NODE,
        "Unused request memory that is kept for reuse."},
    [RW_METRIC_REQUEST_MEMORY_LIMIT] = {
        "rollway_kafka_request_memory_limit_bytes", RW_GAUGE, RW_ABOUT_NODE,
        "Memory limit for requests."},
    [RW_METRIC_SEARCH_MEMORY_WAITS] = {
        "rollway_search_memory_waits", RW_COUNTER, RW_ABOUT_LOGS,
        "Times a search released its memory to wait for a larger allocation."},
    [RW_METRIC_SEARCH_MEMORY_REFUSALS] = {
        "rollway_search_memory_refusals", RW_COUNTER, RW_ABOUT_LOGS,
        "Searches that were rejected or aborted for lack of memory."},
    [RW_METRIC_MEMORY_BUDGET] = {
        "rollway_memory_budget_bytes", RW_GAUGE, RW_ABOUT_NODE,
        "rollway.memory.bytes, or else the machine's memory or the cgroup limit."},
    [RW_METRIC_SHARE_OF_REQUESTS] = {SHARE_OF("requests")},
    [RW_METRIC_SHARE_OF_HTTP] = {SHARE_OF("http")},
    [RW_METRIC_SHARE_OF_LOG_POOL] = {SHARE_OF("log_pool")},
    [RW_METRIC_SHARE_OF_COMPACTION] = {SHARE_OF("compaction")},
    [RW_METRIC_SHARE_OF_INDEXING] = {SHARE_OF("indexing")},
    [RW_METRIC_SHARE_OF_SEARCH_CACHE] = {SHARE_OF("search_cache")},
    [RW_METRIC_SHARE_OF_COLD_READS] = {SHARE_OF("cold_reads")},
    [RW_METRIC_SHARE_OF_COLD_UPLOADS] = {SHARE_OF("cold_uploads")},
    [RW_METRIC_SHARE_OF_SEARCHES] = {SHARE_OF("searches")},
    [RW_METRIC_SHARE_OF_SCHEMAS] = {SHARE_OF("schemas")},
    [RW_METRIC_USED_BY_REQUESTS] = {USED_BY("requests")},
    [RW_METRIC_USED_BY_HTTP] = {USED_BY("http")},
    [RW_METRIC_USED_BY_LOG_POOL] = {USED_BY("log_pool")},
    [RW_METRIC_USED_BY_COMPACTION] = {USED_BY("compaction")},
    [RW_METRIC_USED_BY_INDEXING] = {USED_BY("indexing")},
    [RW_METRIC_USED_BY_SEARCH_CACHE] = {USED_BY("search_cache")},
    [RW_METRIC_USED_BY_COLD_READS] = {USED_BY("cold_reads")},
    [RW_METRIC_USED_BY_COLD_UPLOADS] = {USED_BY("cold_uploads")},
    [RW_METRIC_USED_BY_SEARCHES] = {USED_BY("searches")},
    [RW_METRIC_USED_BY_SCHEMAS] = {USED_BY("schemas")},
    [RW_METRIC_MUTED_TOTAL] = {
        "rollway_kafka_memory_waits", RW_COUNTER, RW_ABOUT_NODE,
        "Times a connection was left unread for lack of request memory."},
    [RW_METRIC_COLD_READS] = {
        "rollway_storage_cold_reads", RW_COUNTER, RW_ABOUT_STORAGE,
        "Ranges read from disk before they were sent to a consumer."},
    [RW_METRIC_FLUSHES] = {
        "rollway_storage_flushes", RW_COUNTER, RW_ABOUT_STORAGE,
        "Group commits: disk syncs shared by waiting appends."},
    [RW_METRIC_FLUSH_ERRORS] = {
        "rollway_storage_flush_errors", RW_COUNTER, RW_ABOUT_STORAGE,
        "Group commits that failed."},
    [RW_METRIC_PARTITIONS] = {
        "rollway_kafka_partitions", RW_GAUGE, RW_ABOUT_CLUSTER,
        "Replicas of partitions on this broker."},
    [RW_METRIC_PARTITIONS_OFFLINE] = {
        "rollway_kafka_partitions_offline", RW_GAUGE, RW_ABOUT_CLUSTER,
        "Replicas on this broker whose log is offline."},
    [RW_METRIC_TXN_IDS] = {
        "rollway_txn_ids", RW_GAUGE, RW_ABOUT_RECORDS,
        "Transactional ids that the coordinator knows."},
    [RW_METRIC_TXN_OPEN] = {
        "rollway_txn_open", RW_GAUGE, RW_ABOUT_RECORDS,
        "Transactions that have begun and are not complete."},
    [RW_METRIC_TXN_COMMITTED] = {
        "rollway_txn_committed", RW_COUNTER, RW_ABOUT_RECORDS,
        "Transactions committed."},
    [RW_METRIC_TXN_ABORTED] = {
        "rollway_txn_aborted", RW_COUNTER, RW_ABOUT_RECORDS,
        "Transactions aborted, for any reason."},
    [RW_METRIC_TXN_TIMED_OUT] = {
        "rollway_txn_timed_out", RW_COUNTER, RW_ABOUT_RECORDS,
        "Transactions aborted by their timeout."},
    [RW_METRIC_TXN_MARKER_RETRIES] = {
        "rollway_txn_marker_retries", RW_COUNTER, RW_ABOUT_RECORDS,
        "Retries of transaction markers that could not be written."},
    [RW_METRIC_TXN_LATE_PARTITIONS] = {
        "rollway_txn_late_partitions", RW_GAUGE, RW_ABOUT_RECORDS,
        "Partitions whose oldest open transaction has been idle for 5 minutes beyond "
        "transaction.max.timeout.ms."},
    [RW_METRIC_UNDER_REPLICATED] = {
        "rollway_kafka_under_replicated_replicas", RW_GAUGE, RW_ABOUT_CLUSTER,
        "Partitions led here that have too few replicas in sync."},
    [RW_METRIC_ISR_SHRINKS] = {
        "rollway_replica_isr_shrinks", RW_COUNTER, RW_ABOUT_CLUSTER,
        "Times a replica left the ISR of a partition that this broker leads."},
    [RW_METRIC_ISR_EXPANDS] = {
        "rollway_replica_isr_expands", RW_COUNTER, RW_ABOUT_CLUSTER,
        "Times a replica joined the ISR of a partition that this broker leads."},
    [RW_METRIC_LEADER_CHANGES] = {
        "rollway_replica_elections_won", RW_COUNTER, RW_ABOUT_CLUSTER,
        "Times a replica on this broker became the leader of its partition."},
    [RW_METRIC_TRUNCATIONS] = {
        "rollway_replica_truncations", RW_COUNTER, RW_ABOUT_CLUSTER,
        "Times a follower truncated records that its leader does not have."},
    [RW_METRIC_TRUNCATED_RECORDS] = {
        "rollway_replica_truncated_records", RW_COUNTER, RW_ABOUT_CLUSTER,
        "Offsets that followers removed by truncating their logs."},
    [RW_METRIC_REPLICATED_BYTES] = {
        "rollway_replica_fetched_bytes", RW_COUNTER, RW_ABOUT_CLUSTER,
        "Bytes that followers here copied from their leaders."},
    [RW_METRIC_DAMAGED_BATCHES] = {
        "rollway_storage_damaged_batches", RW_COUNTER, RW_ABOUT_RECOVERY,
        "Corrupt batches detected."},
    [RW_METRIC_REPAIRED_BATCHES] = {
        "rollway_storage_repaired_batches", RW_COUNTER, RW_ABOUT_RECOVERY,
        "Corrupt batches that were replaced from another replica."},
    [RW_METRIC_SCRUBBED_BYTES] = {
        "rollway_storage_scrubbed_bytes", RW_COUNTER, RW_ABOUT_RECOVERY,
        "Bytes that the scrubber has checked for corruption."},
    [RW_METRIC_INGEST_RECORDS] = {
        "rollway_ingest_records", RW_COUNTER, RW_ABOUT_LOGS,
        "Records stored from HTTP and syslog."},
    [RW_METRIC_INGEST_REJECTED] = {
        "rollway_ingest_rejected_records", RW_COUNTER, RW_ABOUT_LOGS,
        "Entries dropped from otherwise accepted requests, and rejected syslog messages."},
    [RW_METRIC_INGEST_FAILURES] = {
        "rollway_ingest_failures", RW_COUNTER, RW_ABOUT_LOGS,
        "Ingestion requests that were malformed or could not be written."},
    [RW_METRIC_INGEST_UNTIMED] = {
        "rollway_ingest_untimed_records", RW_COUNTER, RW_ABOUT_LOGS,
        "Records from HTTP that were timestamped with their arrival time."},
    [RW_METRIC_RPC_CALLS] = {
        "rollway_rpc_calls", RW_COUNTER, RW_ABOUT_RECORDS,
        "Calls of the gRPC services, including those made as JSON."},
    [RW_METRIC_RPC_FAILURES] = {
        "rollway_rpc_failures", RW_COUNTER, RW_ABOUT_RECORDS,
        "Failed gRPC and JSON calls, excluding those canceled by the client."},
    [RW_METRIC_RPC_MEMORY] = {
        "rollway_rpc_memory_bytes", RW_GAUGE, RW_ABOUT_NODE,
        "Memory that gRPC and JSON calls hold."},
    [RW_METRIC_RPC_OPEN] = {
        "rollway_rpc_open_calls", RW_GAUGE, RW_ABOUT_RECORDS,
        "gRPC and JSON calls and streams in progress."},
    [RW_METRIC_RECORDS_IN] = {
        "rollway_kafka_records_produced", RW_COUNTER, RW_ABOUT_RECORDS,
        "Records appended by producers."},
    [RW_METRIC_COMPACTION_PASSES] = {
        "rollway_storage_compaction_passes", RW_COUNTER, RW_ABOUT_STORAGE,
        "Compaction passes that completed."},
    [RW_METRIC_COMPACTION_ERRORS] = {
        "rollway_storage_compaction_errors", RW_COUNTER, RW_ABOUT_STORAGE,
        "Compaction passes that failed."},
    [RW_METRIC_COMPACTION_READ] = {
        "rollway_storage_compaction_read_bytes", RW_COUNTER, RW_ABOUT_STORAGE,
        "Bytes that compaction read."},
    [RW_METRIC_COMPACTION_WRITTEN] = {
        "rollway_storage_compaction_written_bytes", RW_COUNTER, RW_ABOUT_STORAGE,
        "Bytes that compaction wrote."},
    [RW_METRIC_COMPACTION_FREED] = {
        "rollway_storage_compaction_freed_bytes", RW_COUNTER, RW_ABOUT_STORAGE,
        "Bytes by which compaction shrank logs."},
    [RW_METRIC_COMPACTION_RUNNING] = {
        "rollway_storage_compaction_running", RW_GAUGE, RW_ABOUT_STORAGE,
        "Partitions being compacted now."},
    [RW_METRIC_COMPACTION_BACKLOG] = {
        "rollway_storage_compaction_backlog_bytes", RW_GAUGE, RW_ABOUT_STORAGE,
        "Dirty bytes of open partitions whose compaction is due."},
    [RW_METRIC_COMPACTION_FAILING] = {
        "rollway_storage_compaction_failing_partitions", RW_GAUGE, RW_ABOUT_STORAGE,
        "Partitions whose last compaction failed."},
    [RW_METRIC_SHARE_ERRORS] = {
        "rollway_share_errors", RW_COUNTER, RW_ABOUT_GROUPS,
        "Failed attempts of queues to read records or store dead letters."},
    [RW_METRIC_SHARE_DEAD_LETTERS] = {
        "rollway_share_dead_letters", RW_COUNTER, RW_ABOUT_GROUPS,
        "Dead letters that queues stored."},
    [RW_METRIC_SHARE_EXPIRED] = {
        "rollway_share_expired_records", RW_COUNTER, RW_ABOUT_GROUPS,
        "Records deleted before a queue had finished them."},
    [RW_METRIC_SHARE_UNREADABLE_DELAYS] = {
        "rollway_share_unreadable_delays", RW_COUNTER, RW_ABOUT_GROUPS,
        "Records whose delay a queue could not read."},
    [RW_METRIC_DELETED_EARLY] = {
        "rollway_storage_deleted_early_bytes", RW_COUNTER, RW_ABOUT_STORAGE,
        "Bytes that this node has deleted before their retention ended, to make room."},
    [RW_METRIC_DISK_ALERT] = {
        "rollway_storage_disk_free_space_alert", RW_GAUGE, RW_ABOUT_STORAGE,
        "0: enough free space, 1: low, 2: writes are rejected."},
    [RW_METRIC_FETCH_READS] = {
        "rollway_kafka_fetch_reads", RW_COUNTER, RW_ABOUT_RECORDS,
        "Reads of a partition's log by fetches."},
    [RW_METRIC_WAITS] = {
        "rollway_kafka_parked_requests", RW_GAUGE, RW_ABOUT_RECORDS,
        "Requests that wait for data or replicas."},
    [RW_METRIC_SEARCHES] = {
        "rollway_search_running", RW_GAUGE, RW_ABOUT_LOGS,
        "Searches that are running, following new records or waiting."},
    [RW_METRIC_SEARCHES_TOTAL] = {
        "rollway_search_queries", RW_COUNTER, RW_ABOUT_LOGS,
        "Searches that have ended."},
    [RW_METRIC_SEARCH_SCANNED] = {
        "rollway_search_scanned_bytes", RW_COUNTER, RW_ABOUT_LOGS,
        "Decompressed bytes that finished searches have read."},
    [RW_METRIC_SEARCH_INDEX_LAG] = {
        "rollway_search_index_lag_bytes", RW_GAUGE, RW_ABOUT_LOGS,
        "Stored bytes that have not yet been indexed for search."},
    [RW_METRIC_SEARCH_INDEX_BYTES] = {
        "rollway_search_index_bytes", RW_GAUGE, RW_ABOUT_LOGS,
        "Size of the search index files of the logs used since the start."},
    [RW_METRIC_SEARCH_CACHE_BYTES] = {
        "rollway_search_cache_bytes", RW_GAUGE, RW_ABOUT_LOGS,
        "Memory in the search cache."},
    [RW_METRIC_SEARCH_CACHE_HITS] = {
        "rollway_search_cache_hits", RW_COUNTER, RW_ABOUT_LOGS,
        "Search cache hits."},
    [RW_METRIC_SEARCH_CACHE_MISSES] = {
        "rollway_search_cache_misses", RW_COUNTER, RW_ABOUT_LOGS,
        "Search cache misses."},
    [RW_METRIC_ALERT_RULES] = {
        "rollway_alert_rules", RW_GAUGE, RW_ABOUT_LOGS,
        "Alert rules that this broker evaluates."},
    [RW_METRIC_ALERT_RULES_FAILING] = {
        "rollway_alert_rules_failing", RW_GAUGE, RW_ABOUT_LOGS,
        "Alert rules whose last evaluation failed, or that are far behind."},
    [RW_METRIC_ALERTS_FIRING] = {
        "rollway_alerts_firing", RW_GAUGE, RW_ABOUT_LOGS,
        "Firing alerts of the rules that this broker evaluates."},
    [RW_METRIC_ALERT_EVALUATIONS] = {
        "rollway_alert_evaluations", RW_COUNTER, RW_ABOUT_LOGS,
        "Evaluations of alert rules."},
    [RW_METRIC_ALERT_EVALUATIONS_FAILED] = {
        "rollway_alert_failed_evaluations", RW_COUNTER, RW_ABOUT_LOGS,
        "Failed evaluations of alert rules."},
    [RW_METRIC_ALERT_GAPS] = {
        "rollway_alert_gaps", RW_COUNTER, RW_ABOUT_LOGS,
        "Times that a rule was too far behind to catch up with all lines."},
    [RW_METRIC_ALERT_NOTICES] = {
        "rollway_alert_posts", RW_COUNTER, RW_ABOUT_LOGS,
        "Posts to Alertmanagers and webhooks."},
    [RW_METRIC_ALERT_NOTICES_FAILED] = {
        "rollway_alert_failed_posts", RW_COUNTER, RW_ABOUT_LOGS,
        "Failed posts to Alertmanagers and webhooks."},
    [RW_METRIC_SCHEMA_SUBJECTS] = {
        "rollway_schema_subjects", RW_GAUGE, RW_ABOUT_SCHEMAS,
        "Subjects in this broker's copy of the schema registry."},
    [RW_METRIC_SCHEMA_VERSIONS] = {
        "rollway_schema_versions", RW_GAUGE, RW_ABOUT_SCHEMAS,
        "Schema versions, including soft-deleted ones."},
    [RW_METRIC_SCHEMA_RECORDS_SKIPPED] = {
        "rollway_schema_skipped_records", RW_GAUGE, RW_ABOUT_SCHEMAS,
        "Records of _schemas that this broker could not interpret."},
    [RW_METRIC_SCHEMA_WRITES_REFUSED] = {
        "rollway_schema_refused_writes", RW_COUNTER, RW_ABOUT_SCHEMAS,
        "Batches and requests that were rejected by schema validation."},
    [RW_METRIC_SCHEMA_REQUESTS] = {
        "rollway_schema_requests", RW_COUNTER, RW_ABOUT_SCHEMAS,
        "Requests to the schema registry."},
    [RW_METRIC_SCHEMA_REQUESTS_FAILED] = {
        "rollway_schema_failed_requests", RW_COUNTER, RW_ABOUT_SCHEMAS,
        "Schema registry requests that failed with a 5xx status."},
    [RW_METRIC_SCHEMA_CHANGES] = {
        "rollway_schema_changes", RW_COUNTER, RW_ABOUT_SCHEMAS,
        "Changes that this broker has stored as the registry's writer."},
    [RW_METRIC_COLD_COPIED_BYTES] = {
        "rollway_cold_copied_bytes", RW_COUNTER, RW_ABOUT_STORAGE,
        "Bytes of segments that were copied to the bucket and read back."},
    [RW_METRIC_COLD_LAG_BYTES] = {
        "rollway_cold_lag_bytes", RW_GAUGE, RW_ABOUT_STORAGE,
        "Bytes not yet uploaded, in the tiered partitions that this broker leads."},
    [RW_METRIC_COLD_LAG_AGE] = {
        "rollway_cold_lag_seconds", RW_GAUGE, RW_ABOUT_STORAGE,
        "Longest time that a segment has been due for upload."},
    [RW_METRIC_COLD_BYTES] = {
        "rollway_cold_bytes", RW_GAUGE, RW_ABOUT_STORAGE,
        "Size of the objects of the partitions led here."},
    [RW_METRIC_COLD_OBJECTS] = {
        "rollway_cold_objects", RW_GAUGE, RW_ABOUT_STORAGE,
        "Number of objects of the partitions that this broker leads."},
    [RW_METRIC_COLD_PURGES] = {
        "rollway_cold_deleted_topics", RW_GAUGE, RW_ABOUT_STORAGE,
        "Deleted topics whose objects this broker is still removing."},
    [RW_METRIC_COLD_PUTS] = {
        "rollway_cold_put_requests", RW_COUNTER, RW_ABOUT_STORAGE,
        "PUT requests to the bucket, including failed ones."},
    [RW_METRIC_COLD_GETS] = {
        "rollway_cold_get_requests", RW_COUNTER, RW_ABOUT_STORAGE,
        "GET requests to the bucket."},
    [RW_METRIC_COLD_LISTS] = {
        "rollway_cold_list_requests", RW_COUNTER, RW_ABOUT_STORAGE,
        "Listings of the bucket, one for each page."},
    [RW_METRIC_COLD_REMOVES] = {
        "rollway_cold_delete_requests", RW_COUNTER, RW_ABOUT_STORAGE,
        "DELETE requests to the bucket."},
    [RW_METRIC_COLD_FAILED_REQUESTS] = {
        "rollway_cold_failed_requests", RW_COUNTER, RW_ABOUT_STORAGE,
        "Failed requests to the bucket; most are retried."},
    [RW_METRIC_COLD_UPLOADED_BYTES] = {
        "rollway_cold_uploaded_bytes", RW_COUNTER, RW_ABOUT_STORAGE,
        "Bytes of objects that were put into the bucket."},
    [RW_METRIC_COLD_DOWNLOADED_BYTES] = {
        "rollway_cold_downloaded_bytes", RW_COUNTER, RW_ABOUT_STORAGE,
        "Bytes of objects that were read from the bucket."},
    [RW_METRIC_COLD_READ_ERRORS] = {
        "rollway_cold_read_errors", RW_COUNTER, RW_ABOUT_STORAGE,
        "Reads from tiered storage that failed or returned corrupt data; the consumers wait."},
    [RW_METRIC_COLD_CACHE_BYTES] = {
        "rollway_cold_cache_bytes", RW_GAUGE, RW_ABOUT_STORAGE,
        "Disk space used by the tiered storage cache."},
    [RW_METRIC_CLUSTER_BROKERS] = {
        "rollway_cluster_brokers", RW_GAUGE, RW_ABOUT_CLUSTER,
        "Brokers of the cluster that are not fenced."},
    [RW_METRIC_CLUSTER_FENCED] = {
        "rollway_cluster_fenced_brokers", RW_GAUGE, RW_ABOUT_CLUSTER,
        "Registered brokers that are fenced."},
    [RW_METRIC_LEADERS] = {
        "rollway_replica_leaders", RW_GAUGE, RW_ABOUT_CLUSTER,
        "Partitions led here."},
    [RW_METRIC_UNDER_MIN_ISR] = {
        "rollway_replica_under_min_isr_partitions", RW_GAUGE, RW_ABOUT_CLUSTER,
        "Partitions that this broker leads whose ISR is below min.insync.replicas."},
    [RW_METRIC_FOLLOWER_LAG] = {
        "rollway_replica_follower_lag_max", RW_GAUGE, RW_ABOUT_CLUSTER,
        "Largest follower lag, in offsets, among the partitions that this broker leads."},
    [RW_METRIC_METADATA_AGE] = {
        "rollway_cluster_metadata_age_seconds", RW_GAUGE, RW_ABOUT_CLUSTER,
        "Time since the controller last responded; 0 on a single node."},
    [RW_METRIC_IS_CONTROLLER] = {
        "rollway_cluster_is_controller", RW_GAUGE, RW_ABOUT_CLUSTER,
        "1: this node is the active controller."},
    [RW_METRIC_CLUSTER_TOPICS] = {
        "rollway_cluster_topics", RW_GAUGE, RW_ABOUT_CLUSTER,
        "Topics of the cluster."},
    [RW_METRIC_CLUSTER_DELETED_TOPICS] = {
        "rollway_cluster_deleted_topics", RW_GAUGE, RW_ABOUT_CLUSTER,
        "Deleted topics that can still be undeleted."},
    [RW_METRIC_CLUSTER_PARTITIONS] = {
        "rollway_cluster_partitions", RW_GAUGE, RW_ABOUT_CLUSTER,
        "Partitions of the cluster."},
    [RW_METRIC_CLUSTER_UNAVAILABLE] = {
        "rollway_cluster_unavailable_partitions", RW_GAUGE, RW_ABOUT_CLUSTER,
        "Partitions without a leader, and those led here whose log is offline."},

    [RW_SCRAPED_UPTIME] = {
        "rollway_application_uptime_seconds", RW_COUNTER, RW_ABOUT_MONITORING,
        "Time since the broker started."},
    [RW_SCRAPED_BUILD] = {
        "rollway_application_build", RW_GAUGE, RW_ABOUT_MONITORING,
        "The version that runs; the value is always 1.",
        .labels = "rollway_version"},
    [RW_SCRAPED_TROUBLES] = {
        "rollway_node_troubles", RW_GAUGE, RW_ABOUT_MONITORING,
        "Faults of this node: the number of partitions, brokers or shards affected by each cause.",
        .labels = "rollway_cause",
        .more = "[Monitoring](../operations/monitoring.md#faults) has the causes."},
    [RW_SCRAPED_DISK_TOTAL] = {
        "rollway_storage_disk_total_bytes", RW_GAUGE, RW_ABOUT_STORAGE,
        "Size of the data file system, excluding space reserved for root.",
        .more = "1 - free / total is what `df` shows."},
    [RW_SCRAPED_DISK_FREE] = {
        "rollway_storage_disk_free_bytes", RW_GAUGE, RW_ABOUT_STORAGE,
        "Free space on the file system with the data."},
    [RW_SCRAPED_MEMORY_RESIDENT] = {
        "rollway_memory_resident_bytes", RW_GAUGE, RW_ABOUT_NODE,
        "Resident memory of the process."},
    [RW_SCRAPED_REQUEST_LATENCY] = {
        "rollway_kafka_request_latency_seconds", RW_HISTOGRAM, RW_ABOUT_RECORDS,
        "Time from receiving a request to sending its response.",
        .labels = "rollway_request (produce, consume, metadata, ...), le"},
    [RW_SCRAPED_REQUEST_ERRORS] = {
        "rollway_kafka_request_errors", RW_COUNTER, RW_ABOUT_RECORDS,
        "Error codes in responses.",
        .labels = "rollway_request, rollway_error"},
    [RW_SCRAPED_FLUSH_LATENCY] = {
        "rollway_storage_flush_latency_seconds", RW_HISTOGRAM, RW_ABOUT_STORAGE,
        "Time that group commits took.",
        .labels = "le"},
    [RW_SCRAPED_TOPIC_BYTES] = {
        "rollway_kafka_request_bytes", RW_COUNTER, RW_ABOUT_RECORDS,
        "Bytes of record batches, by topic.",
        .labels = "rollway_namespace, rollway_topic, rollway_request (produce, consume)"},
    [RW_SCRAPED_TOPIC_RECORDS] = {
        "rollway_kafka_topic_records", RW_COUNTER, RW_ABOUT_RECORDS,
        "Records appended by producers, by topic.",
        .labels = "rollway_namespace, rollway_topic"},
    [RW_SCRAPED_PREFIX_PARTITIONS] = {
        "rollway_prefix_partitions", RW_GAUGE, RW_ABOUT_SECURITY,
        "Partitions of the topics with a prefix that has limits.",
        .labels = "rollway_prefix"},
    [RW_SCRAPED_PREFIX_PARTITIONS_MAX] = {
        "rollway_prefix_partitions_limit", RW_GAUGE, RW_ABOUT_SECURITY,
        "The prefix's limit on partitions.",
        .labels = "rollway_prefix"},
    [RW_SCRAPED_PREFIX_BYTES] = {
        "rollway_prefix_stored_bytes", RW_GAUGE, RW_ABOUT_SECURITY,
        "Bytes in one copy of the topics with a prefix that has a limit on bytes.",
        .labels = "rollway_prefix"},
    [RW_SCRAPED_PREFIX_BYTES_MAX] = {
        "rollway_prefix_stored_bytes_limit", RW_GAUGE, RW_ABOUT_SECURITY,
        "The prefix's limit on bytes. Writes are rejected while it is reached.",
        .labels = "rollway_prefix"},
    [RW_SCRAPED_USER_CONNECTIONS] = {
        "rollway_user_connections", RW_GAUGE, RW_ABOUT_SECURITY,
        "Open Kafka connections, by user.",
        .labels = "rollway_user",
        .more = "The number of users is [limited](../operations/usage.md#metrics)."},
    [RW_SCRAPED_USER_BYTES] = {
        "rollway_user_bytes", RW_COUNTER, RW_ABOUT_SECURITY,
        "Bytes of records that clients have sent and received, by user.",
        .labels = "rollway_user, rollway_request (produce, consume)"},
    [RW_SCRAPED_USER_THROTTLES] = {
        "rollway_user_throttles", RW_COUNTER, RW_ABOUT_SECURITY,
        "Pauses that quotas have imposed, by user.",
        .labels = "rollway_user"},
    [RW_SCRAPED_GROUP_MEMBERS] = {
        "rollway_kafka_consumer_group_consumers", RW_GAUGE, RW_ABOUT_GROUPS,
        "Members of the group.",
        .labels = "rollway_group"},
    [RW_SCRAPED_GROUP_TOPICS] = {
        "rollway_kafka_consumer_group_topics", RW_GAUGE, RW_ABOUT_GROUPS,
        "Topics with committed offsets.",
        .labels = "rollway_group"},
    [RW_SCRAPED_GROUP_GENERATION] = {
        "rollway_kafka_consumer_group_generation", RW_GAUGE, RW_ABOUT_GROUPS,
        "Generation or epoch: grows with each rebalance.",
        .labels = "rollway_group"},
    [RW_SCRAPED_GROUP_REBALANCING] = {
        "rollway_kafka_consumer_group_rebalancing", RW_GAUGE, RW_ABOUT_GROUPS,
        "1: the group is neither stable nor empty.",
        .labels = "rollway_group"},
    [RW_SCRAPED_GROUP_LAG] = {
        "rollway_kafka_consumer_group_lag_records", RW_GAUGE, RW_ABOUT_GROUPS,
        "Total lag of the group, in records.",
        .labels = "rollway_group",
        .more = "This is Redpanda's `lag_sum`."},
    [RW_SCRAPED_GROUP_LAG_MAX] = {
        "rollway_kafka_consumer_group_lag_max", RW_GAUGE, RW_ABOUT_GROUPS,
        "The largest lag of one partition.",
        .labels = "rollway_group"},
    [RW_SCRAPED_GROUP_LAG_SECONDS] = {
        "rollway_kafka_consumer_group_lag_max_seconds", RW_GAUGE, RW_ABOUT_GROUPS,
        "Age of the oldest unread record.",
        .labels = "rollway_group",
        .more = "See [watching groups](../use/groups.md#watching-groups)."},
    [RW_SCRAPED_GROUP_DELETED] = {
        "rollway_kafka_consumer_group_deleted_records", RW_GAUGE, RW_ABOUT_GROUPS,
        "The part of the group's lag that was deleted before the group read it.",
        .labels = "rollway_group"},
    [RW_SCRAPED_DROPPED] = {
        "rollway_metrics_dropped", RW_COUNTER, RW_ABOUT_MONITORING,
        "Samples that were left out because the table of errors was full, or there were too "
        "many partitions."},
    [RW_SCRAPED_PROCESS_RESIDENT] = {
        "process_resident_memory_bytes", RW_GAUGE, RW_ABOUT_NODE,
        "Resident memory."},
    [RW_SCRAPED_PROCESS_VIRTUAL] = {
        "process_virtual_memory_bytes", RW_GAUGE, RW_ABOUT_NODE,
        "Address space in use."},
    [RW_SCRAPED_PROCESS_FILES] = {
        "process_open_fds", RW_GAUGE, RW_ABOUT_NODE,
        "Open file descriptors."},
    [RW_SCRAPED_PROCESS_FILES_MAX] = {
        "process_max_fds", RW_GAUGE, RW_ABOUT_NODE,
        "Limit on open file descriptors."},
    [RW_SCRAPED_PROCESS_CPU] = {
        "process_cpu_seconds", RW_COUNTER, RW_ABOUT_NODE,
        "CPU time used."},
    [RW_SCRAPED_PROCESS_START] = {
        "process_start_time_seconds", RW_GAUGE, RW_ABOUT_NODE,
        "When the process started, in Unix time."},
    [RW_SCRAPED_HIGH_WATERMARK] = {
        "rollway_kafka_max_offset", RW_GAUGE, RW_ABOUT_RECORDS,
        "High watermark: consumers can read the records below it.",
        .labels = OF_PARTITION,
        .more = DETAIL},
    [RW_SCRAPED_LAST_STABLE] = {
        "rollway_kafka_last_stable_offset", RW_GAUGE, RW_ABOUT_RECORDS,
        "Last stable offset: read_committed consumers can read the records below it.",
        .labels = OF_PARTITION,
        .more = DETAIL},
    [RW_SCRAPED_LOG_END] = {
        "rollway_kafka_log_end_offset", RW_GAUGE, RW_ABOUT_RECORDS,
        "Offset of the next record.",
        .labels = OF_PARTITION,
        .more = DETAIL},
    [RW_SCRAPED_LOG_START] = {
        "rollway_kafka_log_start_offset", RW_GAUGE, RW_ABOUT_RECORDS,
        "Offset of the first record.",
        .labels = OF_PARTITION,
        .more = DETAIL},
    [RW_SCRAPED_LOG_SIZE] = {
        "rollway_kafka_log_size_bytes", RW_GAUGE, RW_ABOUT_STORAGE,
        "Size of the log.",
        .labels = OF_PARTITION,
        .more = DETAIL},
    [RW_SCRAPED_LEADER] = {
        "rollway_cluster_partition_leader_id", RW_GAUGE, RW_ABOUT_CLUSTER,
        "Broker that leads the partition.",
        .labels = OF_PARTITION,
        .more = DETAIL},
    [RW_SCRAPED_COMMIT_OFFSET] = {
        "rollway_kafka_consumer_group_committed_offset", RW_GAUGE, RW_ABOUT_GROUPS,
        "The group's committed offset.",
        .labels = OF_COMMIT,
        .more = DETAIL},
    [RW_SCRAPED_COMMIT_LAG] = {
        "rollway_kafka_consumer_group_lag", RW_GAUGE, RW_ABOUT_GROUPS,
        "Lag of the group in the partition, in records.",
        .labels = OF_COMMIT,
        .more = DETAIL},
    [RW_SCRAPED_COMMIT_LAG_SECONDS] = {
        "rollway_kafka_consumer_group_lag_seconds", RW_GAUGE, RW_ABOUT_GROUPS,
        "Age of the first unread record.",
        .labels = OF_COMMIT,
        .more = DETAIL},
};
/* clang-format on */

bool rw_metric_begins_family(const struct rw_metric_row *row)
{
    RW_ASSERT(row->name);
    return row == rw_metric_rows || strcmp(row->name, row[-1].name) != 0;
}

const char *rw_metric_kind_name(enum rw_metric_kind kind)
{
    static const char *const names[] = {"counter", "gauge", "histogram"};
    RW_ASSERT(kind < RW_COUNT(names));
    return names[kind];
}
