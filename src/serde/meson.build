# serde: sources are listed here, in reading order.
serde_deps = [base, batch, dep_pcre2]
serde_lib = static_library('rw_serde',
  'schema.c', 'record.c', 'tree.c', 'number.c', 'write.c', 'comparison.c',
  include_directories: inc, dependencies: serde_deps)
serde = declare_dependency(link_with: serde_lib, include_directories: inc, dependencies: serde_deps)
