# auth: sources are listed here, in reading order.
# Pure: no system calls, no clock, no threads.
auth_lib = static_library('rw_auth', 'principal.c', 'acl.c', 'acls.c', 'rights.c', 'diversion.c', 'quotas.c', 'budgets.c', 'typed.c',
  include_directories: inc)
auth = declare_dependency(link_with: auth_lib, include_directories: inc, dependencies: [base])
