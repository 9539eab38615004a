# rollway collect. The first line of each file says what it is about.
foreach name : ['rotation', 'schemes', 'lines', 'links', 'journal', 'delivery', 'programs', 'libraries', 'endurance']
  test('collect/' + name, python, args: [files(name + '.py'), rollway_exe], protocol: 'tap', timeout: 400)
endforeach
test('collect/rules', python, args: [files('rules.py'), rollway_exe], protocol: 'tap', timeout: 300)
test('collect/file_systems', python, args: [files('file_systems.py'), rollway_exe], protocol: 'tap', suite: 'plain', timeout: 300)
