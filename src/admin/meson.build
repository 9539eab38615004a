# admin: sources are listed here, in reading order.
# Pure: no system calls, no clock, no threads.
if not whole
  subdir_done()
endif
admin_lib = static_library('rw_admin',
  'request.c', 'outcomes.c', 'topics.c', 'settings.c', 'groups.c', 'transactions.c', 'access.c',
  'nodes.c', 'clients.c', 'quorum.c', 'reassignments.c',
  include_directories: inc, pic: true, dependencies: [base, wire])
admin = declare_dependency(link_with: admin_lib, include_directories: inc, dependencies: [base, wire])
