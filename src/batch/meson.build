# Pure but for the compression libraries, which allocate their contexts by themselves.
batch_lib = static_library('rw_batch',
  'header.c', 'records.c', 'build.c', 'control.c', 'validate.c', 'compress.c', 'snappy.c', 'stream.c',
  'fetch_cursor.c', 'run.c', 'letter.c', 'letter_frameworks.c', 'renewal.c',
  include_directories: inc, pic: true,
  dependencies: [base, dep_zlib, dep_deflate, dep_lz4, dep_zstd, dep_snappy])
batch = declare_dependency(link_with: batch_lib, include_directories: inc,
  dependencies: [base, dep_zlib, dep_deflate, dep_lz4, dep_zstd, dep_snappy])
