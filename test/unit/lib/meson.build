lib_test_lib = static_library('lib_test', 'lib_test.c', include_directories: inc,
  dependencies: [rollway_lib, dep_cmocka, test_support])
lib_test = declare_dependency(link_with: lib_test_lib, include_directories: [inc, include_directories('.')],
  dependencies: [rollway_lib, dep_cmocka, test_support, dep_threads])
test('lib/api', executable('test_lib', 'test_lib.c', dependencies: lib_test))
test('lib/append', executable('test_lib_append', 'test_append.c', dependencies: lib_test))
test('lib/place', executable('test_lib_place', 'test_place.c', dependencies: lib_test))
test('lib/beside', executable('test_lib_beside', 'test_beside.c', dependencies: lib_test))
test('lib/cursor', executable('test_lib_cursor', 'test_cursor.c', dependencies: lib_test), timeout: 120)
test('lib/reopen', executable('test_lib_reopen', 'test_reopen.c', dependencies: lib_test), timeout: 120)
test('lib/compact', executable('test_lib_compact', 'test_compact.c', dependencies: lib_test), timeout: 300)
test('lib/lock', executable('test_lib_lock', 'test_lock.c', dependencies: lib_test), timeout: 120)
test('lib/readers', executable('test_lib_readers', 'test_readers.c', dependencies: lib_test))
test('lib/retention', executable('test_lib_retention', 'test_retention.c', dependencies: lib_test), timeout: 120)
