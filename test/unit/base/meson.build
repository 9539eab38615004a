foreach name : ['account', 'address', 'arena', 'backoff', 'base64', 'buf', 'code', 'crc32c', 'datetime', 'diag', 'hash', 'human', 'json', 'json_scan', 'levels', 'map', 'timers',
                'lookup', 'murmur2', 'properties', 'same', 'typed_time', 'units', 'utf8', 'encoding', 'varint']
  exe = executable('test_base_' + name, 'test_' + name + '.c', include_directories: inc,
                   dependencies: [base, dep_cmocka])
  test('base/' + name, exe)
endforeach
# With a sanitizer it is libc's strlen().
test('base/copy_string', executable('test_copy_string', 'test_copy_string.c', dependencies: [base, dep_cmocka]),
  suite: 'plain')
