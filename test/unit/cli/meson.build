foreach name : ['parse', 'suggest', 'record_read', 'table', 'complete', 'format', 'offsets',
  'backup_manifest', 'keep', 'printable']
  test('cli/' + name, executable('test_cli_' + name, 'test_' + name + '.c',
    dependencies: [cli, dep_cmocka, test_support]))
endforeach
