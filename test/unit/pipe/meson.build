foreach name : ['frame', 'record', 'level', 'nested', 'find', 'number', 'date', 'json', 'logfmt', 'syslog', 'pattern', 'parse', 'filter', 'format', 'progress']
  test('pipe/' + name, executable('test_pipe_' + name, 'test_' + name + '.c',
    dependencies: [pipe, dep_cmocka]))
endforeach
