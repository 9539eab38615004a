foreach name : ['against_scan', 'engine', 'command', 'cold']
  test('search ' + name, python, args: [files(name + '.py'), rollway_exe], protocol: 'tap', timeout: 600)
endforeach
