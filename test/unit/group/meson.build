group_rig = declare_dependency(sources: files('rig.c'), include_directories: '.', dependencies: group)
test('group/deadlines',
  executable('test_deadlines', 'test_deadlines.c', dependencies: [group_rig, dep_cmocka]))
