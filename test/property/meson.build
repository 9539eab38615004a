# Random cases under a seed against a simple model; see property.h for the seeds.
test('property/batch', executable('property_batch', 'test_batch.c', dependencies: [batch, dep_cmocka]))
test('property/log model', executable('test_log_model', 'test_log_model.c', dependencies: log_test),
  timeout: 120)
test('property/group', executable('property_group', 'test_group.c', dependencies: [group_rig, dep_cmocka]),
  timeout: 120)
