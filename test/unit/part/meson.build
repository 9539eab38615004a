test('part/part', executable('test_part_part', 'test_part.c', dependencies: [part, dep_cmocka]))
