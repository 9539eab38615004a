# line: sources are listed here, in reading order.
# Pure: no system calls, no clock, no threads.
line_lib = static_library('rw_line',
  'text.c', 'frame.c', 'array.c', 'record.c', 'json.c', 'logfmt.c', 'syslog.c', 'pattern.c', 'dialect.c',
  'parse.c', 'level.c', 'nested.c', 'find.c', 'number.c', 'date.c',
  include_directories: inc, dependencies: [base, cc.find_library('m')])
line = declare_dependency(link_with: line_lib, include_directories: inc, dependencies: [base, cc.find_library('m')])
