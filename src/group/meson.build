# group: pure; no system calls, no clock, no threads. Sources in reading order.
group_lib = static_library('rw_group',
  'group.c', 'support.c', 'offsets.c', 'offset_commit.c', 'offset_fetch.c', 'expiry.c', 'topic_changes.c',
  'classic.c', 'classic_join.c', 'classic_rebalance.c', 'classic_requests.c',
  'consumer_heartbeat.c', 'consumer_members.c', 'consumer_target.c', 'consumer_records.c',
  'claims.c', 'assignor.c', 'pattern.c', 'mixed.c', 'migration.c', 'admin.c', 'invariants.c',
  include_directories: inc, dependencies: [machine, dep_pcre2])
group = declare_dependency(link_with: group_lib, dependencies: [machine, dep_pcre2])
