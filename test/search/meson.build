foreach name : ['against_scan', 'engine', 'command', 'cold', 'schemas', 'threads', 'context', 'subqueries']
  test('search ' + name, python, args: [files(name + '.py'), rollway_exe], protocol: 'tap', timeout: 600)
endforeach
# It runs with Debian's Python, which has grpcio.
test('search memory', find_program('memory.py'), args: rollway_exe, protocol: 'tap', timeout: 600)
