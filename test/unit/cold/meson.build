test('cold/object', executable('test_cold_object', 'test_object.c', 'samples.c', dependencies: [cold, dep_cmocka]))
