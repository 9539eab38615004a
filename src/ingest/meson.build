# ingest: sources are listed here, in reading order.
ingest_lib = static_library('rw_ingest',
  'encodings.c', 'batches.c', 'spread.c', 'router.c', 'destination.c', 'ignore.c', 'members.c', 'cuts.c', 'times.c', 'join.c', 'lines.c', 'reader.c',
  'levels.c', 'bulk.c', 'protobuf.c', 'loki.c', 'otlp.c', 'syslog.c',
  include_directories: inc, dependencies: [base, batch, line, search, mask])
ingest = declare_dependency(link_with: ingest_lib, include_directories: inc,
  dependencies: [base, batch, line, search, mask])
