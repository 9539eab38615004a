foreach name : ['rights', 'quotas']
  test('auth/' + name, executable('test_auth_' + name, 'test_' + name + '.c', dependencies: [auth, dep_cmocka, test_support]))
endforeach
