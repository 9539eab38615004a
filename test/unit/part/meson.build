foreach name : ['part', 'isr', 'pace', 'files', 'follower', 'ailing', 'copy_budget', 'window', 'sync_policy', 'sync_schedule']
  test('part/' + name, executable('test_part_' + name, 'test_' + name + '.c', dependencies: [part, dep_cmocka]))
endforeach
