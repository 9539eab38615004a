# sasl: pure; no system calls, no clock, no threads. Sources in reading order.
dep_md = dependency('libmd')
sasl_lib = static_library('rw_sasl',
  'mechanism.c', 'providers.c', 'jaas.c', 'plain.c', 'scram_keys.c', 'scram.c', 'bearer.c', 'jwt.c', 'groups.c', 'client.c',
  include_directories: inc, dependencies: [base, dep_md], pic: true)
sasl = declare_dependency(link_with: sasl_lib, include_directories: inc, dependencies: [base, dep_md])
