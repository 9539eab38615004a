foreach name : ['claims', 'entries', 'kinship', 'machines', 'names', 'positions', 'zone']
  test('collect/' + name, executable('test_collect_' + name, 'test_' + name + '.c',
    dependencies: [collect, dep_cmocka]))
endforeach
