# Alerts for Prometheus: brokers, and programs that log with librollway-logger. `rollway metrics alerts` prints this file.
#
# critical: somebody should look now; warning: today. What to do is in each description, the background in
# docs/operations/monitoring.md. Thresholds are meant to be changed; the names of jobs do not matter.
groups:
  - name: rollway-broker
    rules:
      - alert: RollwayBrokerDown
        # What was a broker within the last day, whatever its job is called.
        expr: up == 0 and on (job, instance) last_over_time(rollway_application_build[1d])
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: Broker {{ $labels.instance }} can not be reached
          description: >-
            Prometheus gets no metrics from it. Check that the process is running (systemctl status rollway) and that /livez
            responds. The last lines of its log say why it exited. No acknowledged record is lost; recovery at startup is
            automatic.

      - alert: RollwayBrokerRestarts
        expr: changes(process_start_time_seconds[1h]) > 2 and on (job, instance) rollway_application_build
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: Broker {{ $labels.instance }} was started {{ $value }} times within an hour
          description: >-
            The broker keeps exiting. Look for the reason before each start in its log and in the kernel's (dmesg:
            out of memory).

      - alert: RollwayNodeTrouble
        # Every cause, also those of later versions, but for nine that can wait and two that have alerts of their own.
        expr: >-
          rollway_node_troubles{rollway_cause!~"leader_unreachable|link_broken|follower_slow|clock_differs|cold_stalled|cold_behind|index_behind|leader_lacks_records|replica_lacks_records|alert_rules_fail|deleted_early"} > 0
          unless (rollway_node_troubles{rollway_cause="disk_full"} and on (job, instance) rollway_storage_disk_free_space_alert == 2)
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} reports {{ $labels.rollway_cause }}'
          description: >-
            `rollway cluster health` and the node's log (cause={{ $labels.rollway_cause }}) have the details, and say what to do.

      - alert: RollwayNodeHindered
        expr: rollway_node_troubles{rollway_cause=~"leader_unreachable|link_broken|follower_slow|clock_differs|cold_stalled|cold_behind|index_behind|leader_lacks_records|replica_lacks_records|alert_rules_fail"} > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} reports {{ $labels.rollway_cause }}'
          description: >-
            `rollway cluster health` and the node's log (cause={{ $labels.rollway_cause }}) have the details, and say what to do.

      - alert: RollwayColdStorageBehind
        expr: rollway_cold_lag_seconds > 1800
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} has segments that have waited half an hour for upload to tiered storage'
          description: They stay on the local disk meanwhile. `rollway cold check` tests access to the bucket.

      - alert: RollwayBackupIsOld
        # From `rollway cluster backup --metrics-file`, or from kube-state-metrics for the chart's CronJob, which may never have succeeded.
        expr: >-
          time() - (rollway_backup_last_success_timestamp_seconds
            or max by (namespace, cronjob) (kube_cronjob_status_last_successful_time{cronjob=~".*rollway-backup"})
            or max by (namespace, cronjob) (kube_cronjob_created{cronjob=~".*rollway-backup"})) > 26 * 3600
        labels: {severity: warning}
        annotations:
          summary: the last good backup is {{ $value | humanizeDuration }} old
          description: The output of its last run says why. `rollway backup list` shows what can be restored.

      - alert: RollwayMirrorLags
        # From `rollway cluster mirror --metrics`. A mirror that is down tells no lag.
        expr: >-
          max by (job, instance) (rollway_mirror_lag_seconds > 60
            or rollway_mirror_positions_age_seconds > 60
            or rollway_mirror_stopped_partitions > 0
            or rollway_mirror_faults > 0
            or up == 0 and on (job, instance) last_over_time(rollway_mirror_faults[1d]))
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: the mirror {{ $labels.instance }} does not keep up with its source
          description: It is down, or records or committed offsets are not copied. Its output says why.

      - alert: RollwayPartitionsOffline
        expr: rollway_kafka_partitions_offline > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: '{{ $value }} partitions on {{ $labels.instance }} can not be written'
          description: >-
            Writing to their disk failed. The broker's log and dmesg show the cause. They come back online when the disk works
            again, unless `rollway cluster health` asks for a restart. See docs/operations/durability.md.

      - alert: RollwayPartitionsLeaderless
        expr: rollway_cluster_unavailable_partitions > rollway_kafka_partitions_offline
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} reports {{ $value }} partitions without a leader'
          description: >-
            Nobody can read or write them. Start a broker that had them in sync; `rollway cluster health` lists them.

      - alert: RollwayUnderMinInSync
        expr: rollway_replica_under_min_isr_partitions > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: '{{ $value }} partitions on {{ $labels.instance }} reject writes with acks=all'
          description: >-
            Fewer replicas are in sync than min.insync.replicas. Bring the other brokers back; `rollway cluster health` lists them.

      - alert: RollwayUnderReplicated
        expr: rollway_kafka_under_replicated_replicas > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '{{ $value }} partitions on {{ $labels.instance }} are under-replicated'
          description: >-
            A broker is down or does not keep up; one more failure may stop writes. Do not restart another one now.

      - alert: RollwayFollowerFallsBehind
        expr: rollway_replica_follower_lag_max > 100000 and deriv(rollway_replica_follower_lag_max[10m]) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'A follower of {{ $labels.instance }} falls further behind'
          description: >-
            It copies more slowly than producers write. Look at its disk and at the network between the brokers.

      - alert: RollwayLeadersFlap
        expr: sum by (job, instance) (changes(rollway_replica_elections_won_total[30m])) > 10
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} has frequent leader changes'
          description: >-
            Another broker keeps losing its session. The controller's log says which; look at its load and its network.

      - alert: RollwayControllerSilent
        expr: rollway_cluster_metadata_age_seconds > 30
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} gets no response from the controller'
          description: >-
            Without the controller, no leader can be elected and no topic can be changed. Is the controller running, and can this
            broker reach it?

      - alert: RollwayDamageFound
        expr: increase(rollway_storage_damaged_batches_total[1h]) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} has found corrupt batches'
          description: >-
            Its disk is corrupting data. The broker's log shows the partitions, and whether other replicas have repaired them.

      - alert: RollwayWritesRefused
        expr: rollway_storage_disk_free_space_alert == 2
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: The disk of {{ $labels.instance }} is full, and writes are rejected
          description: >-
            Make room: delete topics, shorten retention.ms or retention.bytes, enlarge the file system. Writes then resume
            automatically. See docs/operations/disk.md.

      - alert: RollwayRecordsDeletedEarly
        expr: increase(rollway_storage_deleted_early_bytes_total[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} has deleted {{ $value | humanize1024 }}B early in the last hour'
          description: >-
            Topics with rollway.pressure.retention.ms have lost old records. Find what fills the disk, or enlarge it.

      - alert: RollwayDiskFills
        expr: rollway_storage_disk_free_space_alert == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: The disk of {{ $labels.instance }} is nearly full
          description: >-
            Retention runs more often and did not make enough room. Writes are accepted until usage reaches
            rollway.disk.refuse.percent. Shorten retention or enlarge the file system.

      - alert: RollwayDiskFullSoon
        expr: >-
          predict_linear(rollway_storage_disk_free_bytes[1h], 4 * 3600) < 0
          and rollway_storage_disk_free_bytes / rollway_storage_disk_total_bytes < 0.5
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: The disk of {{ $labels.instance }} will be full within four hours
          description: >-
            This assumes the growth rate of the last hour. The dashboard shows which topic grows (Data in, by topic). Shorten its
            retention, or enlarge the file system.

      - alert: RollwayRequestErrors
        expr: >-
          sum by (job, instance, rollway_request, rollway_error)
          (rate(rollway_kafka_request_errors_total{rollway_request=~"produce|consume",rollway_error!~"OFFSET_OUT_OF_RANGE|UNKNOWN_TOPIC_OR_PARTITION|NOT_LEADER_OR_FOLLOWER|FENCED_LEADER_EPOCH"}[5m])) > 0.1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} fails {{ $labels.rollway_request }} requests with {{ $labels.rollway_error }}'
          description: >-
            {{ $value | humanize }} times a second, for five minutes. Clients retry after retriable errors; other requests fail.
            The error's name shows whether the client or the broker is at fault, and the broker's log has details.

      - alert: RollwayProduceSlow
        expr: >-
          histogram_quantile(0.99, sum by (job, instance, le)
          (rate(rollway_kafka_request_latency_seconds_bucket{rollway_request="produce"}[5m]))) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Producers wait {{ $value | humanizeDuration }} for {{ $labels.instance }}
          description: >-
            This is the 99th percentile of produce latency. The usual cause is the disk (RollwayFlushSlow), a disk that is nearly
            full (producers are slowed down then), or too little CPU time.

      - alert: RollwayFlushSlow
        expr: >-
          histogram_quantile(0.99, sum by (job, instance, le)
          (rate(rollway_storage_flush_latency_seconds_bucket[5m]))) > 0.5
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: The disk of {{ $labels.instance }} takes {{ $value | humanizeDuration }} to make data durable
          description: >-
            Something else keeps it busy, its cache is full, or it is about to fail (iostat -x, smartctl). How much producers
            wait for it is a setting: see docs/operations/durability.md.

      - alert: RollwayGroupFallsBehind
        # Groups that had no member for a day are taken to be out of use.
        expr: >-
          rollway_kafka_consumer_group_lag_records > 1000 and deriv(rollway_kafka_consumer_group_lag_records[10m]) > 0
          and max_over_time(rollway_kafka_consumer_group_consumers[1d]) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: Group {{ $labels.rollway_group }} is {{ $value | humanize }} records behind, and its lag grows
          description: >-
            Its consumers are too slow, stuck or gone. `rollway group describe` shows the partitions and their members; the
            broker's log says why members were removed.

      - alert: RollwayGroupMissesRecords
        # The gauge returns to 0 when the group commits an offset after the gap.
        expr: max_over_time(rollway_kafka_consumer_group_deleted_records[10m]) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: '{{ $value | humanize }} records were deleted before group {{ $labels.rollway_group }} had read them'
          description: >-
            `rollway group describe` shows the partitions. Raise the topic's retention above the group's longest pause, or
            delete the group if it is out of use.

      - alert: RollwayCompactionFails
        expr: rollway_storage_compaction_failing_partitions > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: '{{ $value }} partitions on {{ $labels.instance }} cannot be compacted'
          description: >-
            They grow until this is fixed. The broker's log shows the partitions and the cause: make room on the disk, or see
            docs/operations/damage.md.

      - alert: RollwayTransactionHangs
        expr: rollway_txn_late_partitions > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: '{{ $value }} partitions on {{ $labels.instance }} have a hanging transaction'
          description: >-
            Consumers with read_committed and compaction cannot get past it. `rollway txn find-hanging` lists them, and
            `rollway txn abort --hanging` ends them.

      - alert: RollwayQueueStuck
        expr: rate(rollway_share_errors_total[5m]) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: A queue on {{ $labels.instance }} cannot read its records or store its dead letters
          description: >-
            The broker's log shows the group and the cause. Create the dead letter topic, or see
            docs/operations/damage.md.

      - alert: RollwayQueueRecordsExpire
        expr: increase(rollway_share_expired_records_total[10m]) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: Records on {{ $labels.instance }} were deleted before a queue had finished them
          description: >-
            The broker's log shows the group and the topic. Keep its retention above the longest delay and backlog.

      - alert: RollwayIndexFallsBehind
        expr: rollway_search_index_lag_bytes > 1e9 and deriv(rollway_search_index_lag_bytes[10m]) >= 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: The search index of {{ $labels.instance }} is {{ $value | humanize }}B behind
          description: >-
            Searches stay complete, but scan that part and are slower. The broker's log says whether indexing fails; otherwise
            it lacks CPU time. Set rollway.search=off on topics that nobody searches.

      - alert: RollwayDescriptorsShort
        expr: process_open_fds / process_max_fds > 0.8 and on (job, instance) rollway_application_build
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Broker {{ $labels.instance }} has {{ $value | humanizePercentage }} of its file descriptors open
          description: >-
            When none are left, it cannot create segments. Raise LimitNOFILE (systemd) or ulimit -n and restart it, or have fewer
            partitions.

      - alert: RollwayConnectionsShort
        expr: rollway_rpc_active_connections / rollway_rpc_connections_limit > 0.9
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Broker {{ $labels.instance }} is at {{ $value | humanizePercentage }} of its connection limit
          description: >-
            At the limit, new clients wait until others disconnect. The limit is max.connections, or three quarters of the file
            descriptors (LimitNOFILE). Clients that open a connection for each message are the usual reason.

      - alert: RollwayConnectionsRefused
        expr: rate(rollway_rpc_connections_rejected_total[5m]) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Broker {{ $labels.instance }} rejects connections
          description: A client address has reached max.connections.per.ip. The broker's log shows the address.

      - alert: RollwayRequestMemoryShort
        expr: rate(rollway_kafka_memory_waits_total[5m]) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Clients of {{ $labels.instance }} wait for request memory
          description: >-
            queued.max.request.bytes is too small for what they send and fetch at once. Raise it, or let clients ask for less
            (batch.size, fetch.max.bytes).

  - name: rollway-logger
    rules:
      - alert: RollwayLoggerLoses
        expr: >-
          increase(rollway_logger_appender_failed_total[10m]) + increase(rollway_logger_appender_lost_total[10m]) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: '{{ or $labels.application $labels.instance }} loses log records on their way to {{ $labels.appender }}'
          description: >-
            The destination rejected them permanently, or its spool was full. The logger `rollway` of the program says why;
            records that a broker rejected may be in the dead-letter topic (rollway dlq list).

      - alert: RollwayLoggerDrops
        expr: >-
          sum without (level) (increase(rollway_logger_dropped_total[10m])) > 0
          or sum without (level) (increase(rollway_logger_appender_dropped_total[10m])) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: '{{ or $labels.application $labels.instance }} logs more than can be written'
          description: >-
            Records were dropped for lack of room: in the journal when {{ $labels.appender }} is named here, otherwise in a
            ring. A larger ring.bytes or journal.bytes absorbs bursts; a destination that is always too slow needs less to write.

      - alert: RollwayLoggerUnreachable
        expr: rollway_logger_appender_breaker > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ or $labels.application $labels.instance }} can not reach {{ $labels.appender }}'
          description: >-
            Its records wait, and will be dropped when there is no more room. The logger `rollway` of the program says what
            fails.

      - alert: RollwayLoggerHoldsUp
        expr: rate(rollway_logger_blocked_seconds_total[5m]) > 0.1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ or $labels.application $labels.instance }} is blocked by its logging'
          description: >-
            Its threads wait {{ $value | humanizePercentage }} of a second in each second until there is room for a record. With
            overflow = drop they continue and lose records instead; see RollwayLoggerDrops for larger buffers.
