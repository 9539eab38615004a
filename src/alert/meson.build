# alert: sources are listed here, in reading order.
alert_deps = [logql, machine, dependency('yaml-0.1')]
alert_lib = static_library('rw_alert',
  'document.c', 'document_write.c', 'rules.c', 'rules_write.c', 'condition.c', 'findings.c', 'watch.c', 'hashes.c', 'book.c', 'room.c', 'turns.c',
  'twins.c', 'records.c', 'store.c', 'chat.c', 'notice.c', 'report.c',
  include_directories: inc, dependencies: alert_deps)
alert = declare_dependency(link_with: alert_lib, include_directories: inc, dependencies: alert_deps)
