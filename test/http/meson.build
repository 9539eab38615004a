# The real binary over HTTP and syslog. Each suite starts its own brokers.
foreach name : ['access', 'ingest', 'senders', 'native', 'loki', 'reading', 'containers', 'piping', 'dialects', 'alerts', 'schemas', 'validation']
  test('http ' + name, python, args: [files(name + '.py'), rollway_exe], protocol: 'tap', timeout: 180)
endforeach
