# The real binary by gRPC and as JSON. The files run with Debian's Python, which has grpcio.
foreach name : ['records', 'groups', 'admin', 'search', 'listener', 'logins', 'decoding', 'otlp', 'http2']
  test('rpc/' + name, find_program(name + '.py'), args: rollway_exe, protocol: 'tap', timeout: 240)
endforeach
test('rpc/slow_readers', find_program('slow_readers.py'), args: [rollway_exe, '--quick'], protocol: 'tap', timeout: 240)
test('rpc/slow_readers, long', find_program('slow_readers.py'), args: [rollway_exe, '--long'], protocol: 'tap', suite: ['plain', 'long'], timeout: 400)
