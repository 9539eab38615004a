test('search unit', executable('test_search', 'test_search.c', 'rig.c',
  dependencies: [search, sim, os_files, dep_cmocka]), timeout: 300)
test('search language', executable('test_language', 'test_language.c', 'rig.c',
  dependencies: [search, sim, os_files, dep_cmocka]), timeout: 300)
test('search index', executable('test_index', 'test_index.c', 'rig.c',
  dependencies: [search, sim, os_files, dep_cmocka]), timeout: 300)
test('search columns', executable('test_columns', 'test_columns.c', 'rig.c',
  dependencies: [search, sim, os_files, dep_cmocka]), timeout: 300)
test('search shape', executable('test_shape', 'test_shape.c', dependencies: [search, dep_cmocka]))
test('search in cold storage', executable('test_cold', 'test_cold.c', 'rig.c',
  dependencies: [search, sim, os_files, dep_cmocka]), args: files('../../compat/objects/version-1'), timeout: 300)
test('search decoding', executable('test_decoding', 'test_decoding.c', 'rig.c',
  dependencies: [search, os_files, dep_cmocka]), timeout: 300)
test('search with many tasks', executable('test_threads', 'test_threads.c', 'rig.c',
  dependencies: [search, os_files, dep_cmocka]), timeout: 300)
