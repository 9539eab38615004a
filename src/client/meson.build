# client: sources are listed here, in reading order.
client_lib = static_library('rw_client',
  'error.c', 'security.c', 'conn.c', 'login.c', 'cluster.c', 'producer.c', 'producer_answers.c', 'producer_split.c',
  'consumer.c', 'offsets.c', 'positions.c', 'lag.c', 'topic_setting.c',
  'remote_group.c', 'group_offsets.c', 'balance.c', 'membership.c', 'group_admin.c', 'group_list.c',
  include_directories: inc, dependencies: [base, wire, batch, tls], pic: true)
client = declare_dependency(link_with: client_lib, include_directories: inc,
  dependencies: [base, wire, batch, tls])
