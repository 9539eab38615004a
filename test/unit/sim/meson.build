test('sim/disk', executable('test_sim_disk', 'test_disk.c', dependencies: [sim, dep_cmocka]))
