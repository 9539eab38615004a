# What the alerts make of time: `promtool test rules` plays these minutes. That their metrics exist is seen live (dashboards.py, faults.py).
rule_files: [../../deploy/prometheus/rollway-alerts.yml]
evaluation_interval: 1m

tests:
  - name: a healthy broker and another exporter with the same process metrics
    interval: 1m
    input_series:
      - {series: 'up{job="r", instance="a"}', values: '1x120'}
      - {series: 'rollway_application_build{job="r", instance="a", rollway_version="1"}', values: '1x120'}
      - {series: 'process_start_time_seconds{job="r", instance="a"}', values: '5x120'}
      - {series: 'process_open_fds{job="r", instance="a"}', values: '700x120'}
      - {series: 'process_max_fds{job="r", instance="a"}', values: '1000x120'}
      - {series: 'rollway_rpc_active_connections{job="r", instance="a"}', values: '700x120'}
      - {series: 'rollway_rpc_connections_limit{job="r", instance="a"}', values: '1000x120'}
      - {series: 'rollway_storage_disk_free_bytes{job="r", instance="a"}', values: '900-1x120'}
      - {series: 'rollway_storage_disk_total_bytes{job="r", instance="a"}', values: '1000x120'}
      - {series: 'rollway_storage_disk_free_space_alert{job="r", instance="a"}', values: '0x120'}
      - {series: 'rollway_kafka_request_errors_total{job="r", instance="a", rollway_request="consume", rollway_error="OFFSET_OUT_OF_RANGE"}', values: '0+600x120'}
      - {series: 'up{job="other", instance="b"}', values: '1x60 0x60'}
      - {series: 'process_start_time_seconds{job="other", instance="b"}', values: '0+1x120'}
      - {series: 'process_open_fds{job="other", instance="b"}', values: '999x120'}
      - {series: 'process_max_fds{job="other", instance="b"}', values: '1000x120'}
    alert_rule_test:
      - {eval_time: 100m, alertname: RollwayBrokerDown}
      - {eval_time: 100m, alertname: RollwayBrokerRestarts}
      - {eval_time: 100m, alertname: RollwayDescriptorsShort}
      - {eval_time: 100m, alertname: RollwayConnectionsShort}
      - {eval_time: 100m, alertname: RollwayDiskFullSoon}
      - {eval_time: 100m, alertname: RollwayRequestErrors}

  - name: a broker that went, and one that left the configuration
    interval: 1m
    input_series:
      - {series: 'up{job="r", instance="a"}', values: '1x9 0x600'}
      - {series: 'rollway_application_build{job="r", instance="a", rollway_version="1"}', values: '1x9 stale'}
      - {series: 'up{job="r", instance="b"}', values: '1x9 stale'}
      - {series: 'rollway_application_build{job="r", instance="b", rollway_version="1"}', values: '1x9 stale'}
    alert_rule_test:
      - {eval_time: 10m, alertname: RollwayBrokerDown}
      - eval_time: 8h
        alertname: RollwayBrokerDown
        exp_alerts:
          - exp_labels: {severity: critical, job: r, instance: a}
            exp_annotations:
              summary: Broker a can not be reached
              description: >-
                Prometheus gets no metrics from it. Check that the process is running (systemctl status rollway) and that /livez
                responds. The last lines of its log say why it exited. No acknowledged record is lost; recovery at startup is
                automatic.

  - name: a disk that fills within hours, and one that is half empty
    interval: 1m
    input_series:
      - {series: 'rollway_storage_disk_free_bytes{instance="a"}', values: '400-1x300'}
      - {series: 'rollway_storage_disk_total_bytes{instance="a"}', values: '1000x300'}
      - {series: 'rollway_storage_disk_free_bytes{instance="b"}', values: '900-4x100'}
      - {series: 'rollway_storage_disk_total_bytes{instance="b"}', values: '1000x100'}
    promql_expr_test:
      - expr: ALERTS{alertname="RollwayDiskFullSoon", alertstate="firing"}
        eval_time: 90m
      - expr: ALERTS{alertname="RollwayDiskFullSoon", alertstate="firing"}
        eval_time: 200m
        exp_samples:
          - {labels: 'ALERTS{alertname="RollwayDiskFullSoon", alertstate="firing", instance="a", severity="warning"}', value: 1}

  - name: a short peak of latency is none of an operator's business, a long one is
    interval: 1m
    input_series:
      - {series: 'rollway_kafka_request_latency_seconds_bucket{instance="a", rollway_request="produce", le="1"}', values: '0+100x29 2900+0x30'}
      - {series: 'rollway_kafka_request_latency_seconds_bucket{instance="a", rollway_request="produce", le="4"}', values: '0+100x60'}
      - {series: 'rollway_kafka_request_latency_seconds_bucket{instance="a", rollway_request="produce", le="+Inf"}', values: '0+100x60'}
    promql_expr_test:
      - expr: ALERTS{alertname="RollwayProduceSlow", alertstate="firing"}
        eval_time: 35m
      - expr: ALERTS{alertname="RollwayProduceSlow", alertstate="firing"}
        eval_time: 45m
        exp_samples:
          - {labels: 'ALERTS{alertname="RollwayProduceSlow", alertstate="firing", instance="a", severity="warning"}', value: 1}

  - name: a group that falls behind, one that catches up, and one that is out of use
    interval: 1m
    input_series:
      - {series: 'rollway_kafka_consumer_group_lag_records{rollway_group="slow"}', values: '2000+100x30'}
      - {series: 'rollway_kafka_consumer_group_consumers{rollway_group="slow"}', values: '1x5 0x25'}
      - {series: 'rollway_kafka_consumer_group_lag_records{rollway_group="fast"}', values: '9000-100x30'}
      - {series: 'rollway_kafka_consumer_group_consumers{rollway_group="fast"}', values: '1x30'}
      - {series: 'rollway_kafka_consumer_group_lag_records{rollway_group="old"}', values: '2000+100x30'}
      - {series: 'rollway_kafka_consumer_group_consumers{rollway_group="old"}', values: '0x30'}
    promql_expr_test:
      - expr: ALERTS{alertname="RollwayGroupFallsBehind", alertstate="firing"}
        eval_time: 25m
        exp_samples:
          - {labels: 'ALERTS{alertname="RollwayGroupFallsBehind", alertstate="firing", rollway_group="slow", severity="warning"}', value: 1}

  - name: a group that missed records, which only one scrape saw
    interval: 1m
    input_series:
      - {series: 'rollway_kafka_consumer_group_deleted_records{rollway_group="late"}', values: '0 0 5 0x20'}
      - {series: 'rollway_kafka_consumer_group_deleted_records{rollway_group="well"}', values: '0x23'}
    promql_expr_test:
      - expr: ALERTS{alertname="RollwayGroupMissesRecords", alertstate="firing"}
        eval_time: 6m
        exp_samples:
          - {labels: 'ALERTS{alertname="RollwayGroupMissesRecords", alertstate="firing", rollway_group="late", severity="warning"}', value: 1}
      - expr: ALERTS{alertname="RollwayGroupMissesRecords", alertstate="firing"}
        eval_time: 20m

  - name: an index that is stuck, one that catches up, and a queue with a single error
    interval: 1m
    input_series:
      - {series: 'rollway_search_index_lag_bytes{instance="stuck"}', values: '2e9x30'}
      - {series: 'rollway_search_index_lag_bytes{instance="fast"}', values: '9e9-1e8x30'}
      - {series: 'rollway_share_errors_total{instance="a"}', values: '0x20 1x10'}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 25m
        exp_samples:
          - {labels: 'ALERTS{alertname="RollwayIndexFallsBehind", alertstate="firing", instance="stuck", severity="warning"}', value: 1}

  - name: records that a program's logger gave up
    interval: 1m
    input_series:
      - {series: 'rollway_logger_appender_failed_total{application="orders", appender="file"}', values: '0x9 5x30'}
      - {series: 'rollway_logger_appender_lost_total{application="orders", appender="file"}', values: '0x40'}
    promql_expr_test:
      - expr: ALERTS{alertname="RollwayLoggerLoses", alertstate="firing"}
        eval_time: 12m
        exp_samples:
          - {labels: 'ALERTS{alertname="RollwayLoggerLoses", alertstate="firing", application="orders", appender="file", severity="critical"}', value: 1}
      - expr: ALERTS{alertname="RollwayLoggerLoses", alertstate="firing"}
        eval_time: 30m

  - name: records that were deleted early wake nobody
    interval: 1m
    input_series:
      - {series: 'rollway_storage_deleted_early_bytes_total{job="r", instance="a"}', values: '0x60 1048576x80'}
      - {series: 'rollway_node_troubles{job="r", instance="a", rollway_cause="deleted_early"}', values: '0x60 1x5 0x74'}
    alert_rule_test:
      - eval_time: 65m
        alertname: RollwayRecordsDeletedEarly
        exp_alerts:
          - exp_labels: {severity: warning, job: r, instance: a}
            exp_annotations:
              summary: a has deleted 1MiB early in the last hour
              description: >-
                Topics with rollway.pressure.retention.ms have lost old records. Find what fills the disk, or enlarge it.
      - {eval_time: 65m, alertname: RollwayNodeTrouble}
      - {eval_time: 130m, alertname: RollwayRecordsDeletedEarly}

  - name: troubles that last, and one that passes
    interval: 1m
    input_series:
      - {series: 'rollway_node_troubles{job="r", instance="a", rollway_cause="sync_overdue"}', values: '1x20'}
      - {series: 'rollway_node_troubles{job="r", instance="a", rollway_cause="log_failed"}', values: '0x20'}
      - {series: 'rollway_node_troubles{job="r", instance="b", rollway_cause="leader_unreachable"}', values: '2x20'}
      - {series: 'rollway_node_troubles{job="r", instance="f", rollway_cause="alert_rules_fail"}', values: '1x20'}
      - {series: 'rollway_node_troubles{job="r", instance="g", rollway_cause="cold_behind"}', values: '1x20'}
      - {series: 'rollway_node_troubles{job="r", instance="g", rollway_cause="index_behind"}', values: '0x7 1x3 0x9'}
      - {series: 'rollway_node_troubles{job="r", instance="c", rollway_cause="follower_slow"}', values: '0x7 1x2 0x9'}
      - {series: 'rollway_node_troubles{job="r", instance="d", rollway_cause="disk_full"}', values: '1x20'}
      - {series: 'rollway_storage_disk_free_space_alert{job="r", instance="d"}', values: '2x20'}
      - {series: 'rollway_node_troubles{job="r", instance="e", rollway_cause="disk_full"}', values: '1x20'}
      - {series: 'rollway_storage_disk_free_space_alert{job="r", instance="e"}', values: '0x20'}
    alert_rule_test:
      - eval_time: 10m
        alertname: RollwayNodeTrouble
        exp_alerts:
          - exp_labels: {severity: critical, job: r, instance: e, rollway_cause: disk_full}
            exp_annotations:
              summary: e reports disk_full
              description: >-
                `rollway cluster health` and the node's log (cause=disk_full) have the details, and say what to do.
          - exp_labels: {severity: critical, job: r, instance: a, rollway_cause: sync_overdue}
            exp_annotations:
              summary: a reports sync_overdue
              description: >-
                `rollway cluster health` and the node's log (cause=sync_overdue) have the details, and say what to do.
      - eval_time: 10m
        alertname: RollwayNodeHindered
        exp_alerts:
          - exp_labels: {severity: warning, job: r, instance: b, rollway_cause: leader_unreachable}
            exp_annotations:
              summary: b reports leader_unreachable
              description: >-
                `rollway cluster health` and the node's log (cause=leader_unreachable) have the details, and say what to do.
          - exp_labels: {severity: warning, job: r, instance: f, rollway_cause: alert_rules_fail}
            exp_annotations:
              summary: f reports alert_rules_fail
              description: >-
                `rollway cluster health` and the node's log (cause=alert_rules_fail) have the details, and say what to do.
          - exp_labels: {severity: warning, job: r, instance: g, rollway_cause: cold_behind}
            exp_annotations:
              summary: g reports cold_behind
              description: >-
                `rollway cluster health` and the node's log (cause=cold_behind) have the details, and say what to do.

  - name: a bucket that takes nothing, and one that keeps up
    interval: 1m
    input_series:
      - {series: 'rollway_cold_lag_seconds{job="r", instance="a"}', values: '0+60x40'}
      - {series: 'rollway_cold_lag_seconds{job="r", instance="b"}', values: '30x40'}
      - {series: 'rollway_node_troubles{job="r", instance="a", rollway_cause="cold_stalled"}', values: '1x40'}
    alert_rule_test:
      - {eval_time: 40m, alertname: RollwayNodeTrouble, exp_alerts: []}
      - eval_time: 40m
        alertname: RollwayColdStorageBehind
        exp_alerts:
          - exp_labels: {severity: warning, job: r, instance: a}
            exp_annotations:
              summary: a has segments that have waited half an hour for upload to tiered storage
              description: They stay on the local disk meanwhile. `rollway cold check` tests access to the bucket.

  - name: backups that are old, that have never succeeded, and that are fresh
    interval: 1h
    input_series:
      - {series: 'rollway_backup_last_success_timestamp_seconds{instance="old"}', values: '0x30'}
      - {series: 'rollway_backup_last_success_timestamp_seconds{instance="fresh"}', values: '0+3600x30'}
      - {series: 'kube_cronjob_created{namespace="n", cronjob="never-rollway-backup"}', values: '0x30'}
      - {series: 'kube_cronjob_created{namespace="n", cronjob="fresh-rollway-backup"}', values: '0x30'}
      - {series: 'kube_cronjob_status_last_successful_time{namespace="n", cronjob="fresh-rollway-backup"}', values: '0+3600x30'}
      - {series: 'kube_cronjob_created{namespace="n", cronjob="database-backup"}', values: '0x30'}
    alert_rule_test:
      - {eval_time: 25h, alertname: RollwayBackupIsOld, exp_alerts: []}
      - eval_time: 27h
        alertname: RollwayBackupIsOld
        exp_alerts:
          - exp_labels: {severity: warning, instance: old}
            exp_annotations: &old_backup
              summary: the last good backup is 1d 3h 0m 0s old
              description: The output of its last run says why. `rollway backup list` shows what can be restored.
          - exp_labels: {severity: warning, namespace: "n", cronjob: never-rollway-backup}
            exp_annotations: *old_backup

  - name: mirrors that do not keep up, and one that does
    interval: 1m
    input_series:
      - {series: 'rollway_mirror_lag_seconds{instance="fine", topic="t"}', values: '1 90 1x8'}
      - {series: 'rollway_mirror_lag_seconds{instance="late", topic="t"}', values: '0+60x10'}
      - {series: 'rollway_mirror_positions_age_seconds{instance="positions"}', values: '0+60x10'}
      - {series: 'rollway_mirror_stopped_partitions{instance="stopped", topic="t"}', values: '1x10'}
      - {series: 'rollway_mirror_faults{instance="faulty"}', values: '1x10'}
      - {series: 'rollway_mirror_faults{instance="down"}', values: '0 stale'}
      - {series: 'up{instance="down"}', values: '1 0x9'}
      - {series: 'up{instance="no mirror"}', values: '1 0x9'}
    alert_rule_test:
      - {eval_time: 4m, alertname: RollwayMirrorLags, exp_alerts: []}
      - eval_time: 9m
        alertname: RollwayMirrorLags
        exp_alerts:
          - exp_labels: {severity: warning, instance: down}
            exp_annotations:
              summary: the mirror down does not keep up with its source
              description: &mirror It is down, or records or committed offsets are not copied. Its output says why.
          - exp_labels: {severity: warning, instance: faulty}
            exp_annotations:
              summary: the mirror faulty does not keep up with its source
              description: *mirror
          - exp_labels: {severity: warning, instance: late}
            exp_annotations:
              summary: the mirror late does not keep up with its source
              description: *mirror
          - exp_labels: {severity: warning, instance: positions}
            exp_annotations:
              summary: the mirror positions does not keep up with its source
              description: *mirror
          - exp_labels: {severity: warning, instance: stopped}
            exp_annotations:
              summary: the mirror stopped does not keep up with its source
              description: *mirror

  - name: a cluster in trouble, and one that had a short election
    interval: 1m
    input_series:
      - {series: 'rollway_kafka_partitions_offline{job="r", instance="a"}', values: '0x60'}
      - {series: 'rollway_kafka_partitions_offline{job="r", instance="b"}', values: '0x60'}
      - {series: 'rollway_cluster_unavailable_partitions{job="r", instance="a"}', values: '2x60'}
      - {series: 'rollway_cluster_unavailable_partitions{job="r", instance="b"}', values: '0x39 2 0x19'}
      - {series: 'rollway_replica_under_min_isr_partitions{job="r", instance="a"}', values: '2x60'}
      - {series: 'rollway_replica_under_min_isr_partitions{job="r", instance="b"}', values: '0x39 2 0x19'}
      - {series: 'rollway_kafka_under_replicated_replicas{job="r", instance="a"}', values: '2x60'}
      - {series: 'rollway_kafka_under_replicated_replicas{job="r", instance="b"}', values: '0x39 2 0x19'}
      - {series: 'rollway_replica_follower_lag_max{job="r", instance="a"}', values: '200000+1000x60'}
      - {series: 'rollway_replica_follower_lag_max{job="r", instance="b"}', values: '0x39 2 0x19'}
      - {series: 'rollway_replica_elections_won_total{job="r", instance="a"}', values: '0+3x60'}
      - {series: 'rollway_replica_elections_won_total{job="r", instance="b"}', values: '0x29 2x30'}
      - {series: 'rollway_cluster_metadata_age_seconds{job="r", instance="a"}', values: '0+60x60'}
      - {series: 'rollway_cluster_metadata_age_seconds{job="r", instance="b"}', values: '0x39 2 0x19'}
      - {series: 'rollway_storage_damaged_batches_total{job="r", instance="a"}', values: '0+1x60'}
      - {series: 'rollway_storage_damaged_batches_total{job="r", instance="b"}', values: '0x60'}
    alert_rule_test:
      - eval_time: 40m
        alertname: RollwayPartitionsLeaderless
        exp_alerts:
          - exp_labels: {severity: critical, job: r, instance: a}
            exp_annotations:
              summary: a reports 2 partitions without a leader
              description: >-
                Nobody can read or write them. Start a broker that had them in sync; `rollway cluster health` lists them.
      - eval_time: 40m
        alertname: RollwayUnderMinInSync
        exp_alerts:
          - exp_labels: {severity: critical, job: r, instance: a}
            exp_annotations:
              summary: 2 partitions on a reject writes with acks=all
              description: >-
                Fewer replicas are in sync than min.insync.replicas. Bring the other brokers back; `rollway cluster health` lists
                them.
      - eval_time: 40m
        alertname: RollwayUnderReplicated
        exp_alerts:
          - exp_labels: {severity: warning, job: r, instance: a}
            exp_annotations:
              summary: 2 partitions on a are under-replicated
              description: >-
                A broker is down or does not keep up; one more failure may stop writes. Do not restart another one now.
      - eval_time: 40m
        alertname: RollwayFollowerFallsBehind
        exp_alerts:
          - exp_labels: {severity: warning, job: r, instance: a}
            exp_annotations:
              summary: A follower of a falls further behind
              description: >-
                It copies more slowly than producers write. Look at its disk and at the network between the brokers.
      - eval_time: 40m
        alertname: RollwayLeadersFlap
        exp_alerts:
          - exp_labels: {severity: warning, job: r, instance: a}
            exp_annotations:
              summary: a has frequent leader changes
              description: >-
                Another broker keeps losing its session. The controller's log says which; look at its load and its network.
      - eval_time: 40m
        alertname: RollwayControllerSilent
        exp_alerts:
          - exp_labels: {severity: critical, job: r, instance: a}
            exp_annotations:
              summary: a gets no response from the controller
              description: >-
                Without the controller, no leader can be elected and no topic can be changed. Is the controller running, and can
                this broker reach it?
      - eval_time: 40m
        alertname: RollwayDamageFound
        exp_alerts:
          - exp_labels: {severity: warning, job: r, instance: a}
            exp_annotations:
              summary: a has found corrupt batches
              description: >-
                Its disk is corrupting data. The broker's log shows the partitions, and whether other replicas have repaired them.
