# Masks on the real program. Debian's Python has the client libraries.
test('mask/routes', find_program('routes.py'), args: [rollway_exe], protocol: 'tap', timeout: 300)
test('mask/cluster', find_program('cluster.py'), args: [rollway_exe, '--secured'], protocol: 'tap', timeout: 300)
test('mask/cluster, Kafka\'s controller', find_program('cluster.py'), args: [rollway_exe, '--controller', 'kafka'],
  protocol: 'tap', suite: ['plain', 'long'], timeout: 300)
