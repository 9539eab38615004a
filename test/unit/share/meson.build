test('share/machine', executable('test_share_machine', 'test_machine.c',
  dependencies: [share, dep_cmocka]), timeout: 120)
test('share/schedule', executable('test_share_schedule', 'test_schedule.c',
  dependencies: [share, dep_cmocka]))
