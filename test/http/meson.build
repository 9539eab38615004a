# The real binary over HTTP and syslog. Each suite starts its own brokers.
foreach name : ['access', 'ingest', 'senders', 'native', 'loki', 'reading', 'containers', 'piping', 'dialects']
  test('http ' + name, python, args: [files(name + '.py'), rollway_exe], protocol: 'tap', timeout: 180)
endforeach
foreach name : ['alerts', 'alert_teams', 'alert_delivery', 'proxy', 'times', 'statuses', 'shipped', 'retriable']
  test('http ' + name, python, args: [files(name + '.py'), rollway_exe], protocol: 'tap', timeout: 400)
endforeach
# Debian's Python has the client libraries.
foreach name : ['schemas', 'validation']
  test('http ' + name, find_program(name + '.py'), args: [rollway_exe], protocol: 'tap', timeout: 300)
endforeach
