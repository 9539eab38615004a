test('txn/coordinator', executable('test_txn_coordinator', 'test_coordinator.c',
  dependencies: [txn, dep_cmocka]), timeout: 120)
