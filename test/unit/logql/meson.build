test('logql/projection', executable('test_logql_projection', 'test_projection.c',
  dependencies: [logql, test_support, dep_cmocka]), timeout: 120)
