# The real binary over HTTP and syslog. Each suite starts its own brokers.
foreach name : ['access', 'ingest', 'senders', 'native', 'loki', 'reading', 'containers', 'piping', 'dialects', 'alerts']
  test('http ' + name, python, args: [files(name + '.py'), rollway_exe], protocol: 'tap', timeout: 180)
endforeach
# Debian's Python has the client libraries.
foreach name : ['schemas', 'validation']
  test('http ' + name, find_program(name + '.py'), args: [rollway_exe], protocol: 'tap', timeout: 300)
endforeach
