# meta: sources are listed here, in reading order.
# Pure: no system calls, no clock, no threads.
meta_lib = static_library('rw_meta',
  'image.c', 'group_configs.c', 'own_keys.c',
  'apply.c', 'apply_partitions.c', 'apply_brokers.c', 'apply_configs.c', 'security.c',
  'records.c', 'snapshot.c', 'kafka_only_records.c', 'replay.c', 'written.c', 'removed.c', 'deleted.c', 'trash.c', 'decide_trash.c', 'takeover.c', 'rollback.c', 'salvage.c', 'tiering.c', 'guards.c', 'validation.c', 'schemas.c', 'reserved.c',
  'levels.c', 'apache.c', 'maintenance.c', 'layout.c', 'layout_bytes.c',
  'prefix_limits.c', 'limit_checks.c', 'prefix_bytes.c',
  'placement.c', 'replication.c', 'decide_create.c', 'decide_delete.c', 'decide_configs.c',
  'internal_topics.c', 'reports.c', 'recovery.c', 'plan.c', 'sessions.c', 'lease.c', 'leader_drain.c', 'links.c', 'decide_registration.c', 'decide_heartbeat.c',
  'decide_isr.c', 'decide_directories.c', 'decide_elections.c', 'decide_reassign.c',
  'census.c', 'orders.c', 'known_features.c', 'demotion.c', 'balancer.c', 'move_progress.c',
  'decide_acls.c', 'decide_users.c', 'first_users.c', 'decide_quotas.c',
  include_directories: inc, pic: true, dependencies: [base, wire, batch, auth, sasl, admin])
meta = declare_dependency(link_with: meta_lib, include_directories: inc,
  dependencies: [base, wire, batch, auth, sasl, admin])
