# rollway collect. The first line of each file says what it is about.
foreach name : ['rotation', 'lines', 'delivery', 'programs', 'endurance']
  test('collect/' + name, python, args: [files(name + '.py'), rollway_exe], protocol: 'tap', timeout: 400)
endforeach
