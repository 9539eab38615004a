foreach name : ['handlers', 'routes', 'methods', 'management', 'acls', 'quotas', 'usage', 'strangers', 'audit', 'settings', 'copies', 'marked_word']
  test('rights/' + name, python, args: [files(name + '.py'), rollway_exe], protocol: 'tap', timeout: 240)
endforeach
