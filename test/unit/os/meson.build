foreach name : ['vfs_posix', 'env', 'background', 'diag_stderr', 'socket_out']
  test('os/' + name, executable('test_os_' + name, 'test_' + name + '.c',
    dependencies: [os_files, dep_cmocka, test_support]))
endforeach
foreach name : ['loop', 'net', 'cgroup']
  test('os/' + name, executable('test_os_' + name, 'test_' + name + '.c',
    dependencies: [os_loop, dep_cmocka, test_support]))
endforeach
