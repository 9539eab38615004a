# Routes of log lines on the real program.
foreach name : ['ingestion', 'collector', 'cluster']
  test('routing/' + name, find_program(name + '.py'), args: [rollway_exe], protocol: 'tap', timeout: 400)
endforeach
