# Pure: no system calls, no clock, no threads. script/lint checks the undefined symbols of this library.
crc32c_table = custom_target('crc32c_table.h', output: 'crc32c_table.h', capture: true,
  command: [python, files('crc32c_table.py')])
configure_file(input: 'version.h.in', output: 'version.h', configuration: {'version': meson.project_version()})
base_lib = static_library('rw_base',
  'code.c', 'assert.c', 'mem.c', 'huge.c', 'account.c', 'buf.c', 'arena.c', 'uuid.c', 'diag.c', 'diag_format.c', 'recent_lines.c', 'levels.c',
  'utf8.c', 'encoding.c', 'base64.c', 'datetime.c', 'typed_time.c', 'units.c', 'unquote.c', 'human.c', 'json.c', 'json_text.c', 'json_scan.c', 'properties.c', 'regex_syntax.c',
  'hash.c', 'map.c', 'timers.c', 'murmur2.c', 'same.c', 'lookup.c', 'edit_distance.c', 'address.c', 'protobuf.c',
  'crc32c.c', 'crc32c_x86.c', 'crc32c_arm.c', crc32c_table,
  include_directories: inc, pic: true)
base = declare_dependency(link_with: base_lib, include_directories: inc)
