foreach name : ['filter', 'format', 'progress']
  test('pipe/' + name, executable('test_pipe_' + name, 'test_' + name + '.c',
    dependencies: [pipe, dep_cmocka]))
endforeach
