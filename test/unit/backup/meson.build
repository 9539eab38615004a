test('backup/reader', executable('test_backup_reader', 'test_reader.c', '../client/fake_broker.c',
  dependencies: [backup, os_files, dep_cmocka, test_support]))
foreach name : [
  'manifest',
  'decide',
  'pruning',
  'keep',
  'kafka',
  'plan',
  'comparison',
  'transcript',
  'name_list',
]
  test('backup/' + name, executable('test_backup_' + name, 'test_' + name + '.c',
    dependencies: [backup, sim, dep_cmocka, test_support]))
endforeach
test('backup/writer', executable('test_backup_writer', 'test_writer.c', fake_broker,
  dependencies: [backup, os_files, dep_cmocka, test_support]))
