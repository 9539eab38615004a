# logql: sources are listed here, in reading order.
logql_lib = static_library('rw_logql',
  'lexer.c', 'parse_selection.c', 'parse_expr.c', 'layout.c', 'plan.c', 'projection.c', 'json_picker.c',
  'wrappers.c', 'stored_probe.c', 'pipeline.c', 'extract.c', 'expand.c', 'ip.c', 'labels.c', 'range.c', 'evaluate.c',
  'template/interpret.c', 'template/texts.c', 'template/printf.c', 'template/numbers.c', 'template/times.c',
  'template/alerts.c',
  'patterns.c', 'unpack.c',
  include_directories: inc, dependencies: search)
logql = declare_dependency(link_with: logql_lib, include_directories: inc, dependencies: search)
