# client: sources are listed here, in reading order.
# The connections to a cluster, which are all that the logging library needs.
connections_lib = static_library('rw_connections', 'error.c', 'security.c', 'conn.c', 'login.c', 'cluster.c',
  include_directories: inc, dependencies: [base, wire, batch, tls], pic: true)
connections = declare_dependency(link_with: connections_lib, include_directories: inc,
  dependencies: [base, wire, batch, tls])
if not whole
  subdir_done()
endif

client_lib = static_library('rw_client',
  'producer.c', 'producer_answers.c', 'producer_split.c', 'produce_rows.c',
  'fetcher.c', 'fetcher_leaders.c', 'fetcher_requests.c', 'fetcher_response.c',
  'consumer.c', 'offsets.c', 'positions.c', 'lag.c', 'topic_setting.c', 'retention.c',
  'remote_group.c', 'group_offsets.c', 'balance.c', 'membership.c',
  'admin/retry.c', 'admin/tell.c', 'admin/admin.c', 'admin/one_topic.c', 'admin/configure.c', 'admin/abort.c',
  'admin/voters.c', 'admin/moves.c', 'admin/services.c', 'admin/group_admin.c', 'admin/group_list.c',
  include_directories: inc, dependencies: [connections, admin], pic: true)
client = declare_dependency(link_with: client_lib, include_directories: inc, dependencies: [connections, admin])
