# serde: sources are listed here, in reading order.
serde_deps = [base, batch, dep_pcre2]
serde_lib = static_library('rw_serde',
  'schema.c', 'record.c', 'tree.c', 'number.c', 'write.c', 'decimal.c', 'comparison.c',
  'protobuf.c', 'protobuf_text.c', 'protobuf_types.c', 'protobuf_reads.c', 'protobuf_to_json.c', 'protobuf_from_json.c',
  'avro_parse.c', 'avro_print.c', 'avro_reads.c', 'avro_decode.c', 'avro_encode.c', 'avro_branches.c',
  'json_repeats.c', 'json_pattern.c', 'json_address.c', 'json_meta.c', 'json_parse.c', 'json_check.c', 'json_writer.c', 'json_reads.c',
  include_directories: inc, dependencies: serde_deps)
serde = declare_dependency(link_with: serde_lib, include_directories: inc, dependencies: serde_deps)
