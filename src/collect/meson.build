# collect: sources are listed here, in reading order.
collect_lib = static_library('rw_collect', 'names.c', 'parts.c', 'labels.c', 'machines.c', 'mark.c', 'kinship.c', 'form.c', 'lines.c', 'entries.c', 'positions.c',
  'jobs.c', 'claims.c', 'zone.c',
  include_directories: inc, dependencies: [ingest])
collect = declare_dependency(link_with: collect_lib, include_directories: inc, dependencies: [ingest])
