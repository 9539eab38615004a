# Three real brokers and a controller; see README.md. The files run with Debian's Python, which has the client library.
foreach name : ['failover', 'replicas', 'membership', 'admin', 'controller', 'quorum', 'founding', 'control_plane', 'damage', 'metadata_damage', 'recovery', 'elections', 'sickness', 'health', 'fetches', 'groups',
                'transactions', 'queues', 'shippers', 'search', 'secured', 'securing', 'rights', 'tokens', 'commands', 'rpc', 'scaling', 'clocks', 'may_stop', 'usage', 'cold_restore', 'restoring', 'cold_recovery', 'threads', 'full_disks', 'early_deletion', 'defaults', 'tiering', 'operating', 'alerts', 'schemas', 'schemas_moving', 'undelete', 'teams']
  test('cluster/' + name, find_program(name + '.py'), args: [rollway_exe, '--quick'], protocol: 'tap', timeout: 300, priority: 2)
endforeach
test('cluster/compose', find_program('compose.py'), args: [rollway_exe], protocol: 'tap', suite: 'plain', timeout: 300)
test('cluster/init_steps', find_program('init_steps.py'), args: [rollway_exe], protocol: 'tap', suite: 'plain', timeout: 300)
# What needs Java, and is skipped without it, or cannot run with sanitizers.
foreach name : ['failover', 'admin', 'controller', 'groups', 'transactions', 'queues', 'scaling', 'securing', 'shippers', 'kafka_leads', 'tiering', 'recovery', 'quorum', 'damage', 'full_disks']
  test('cluster/' + name + ', long', find_program(name + '.py'), args: [rollway_exe, '--long'], protocol: 'tap',
    suite: ['plain', 'long'], timeout: 300)
endforeach
foreach name : ['failover', 'replicas', 'membership', 'admin', 'rights', 'tiering']
  test('cluster/' + name + ', Kafka\'s controller', find_program(name + '.py'), args: [rollway_exe, '--quick', '--controller', 'kafka'],
    protocol: 'tap', suite: ['plain', 'long'], timeout: 400)
endforeach
test('cluster/control_plane, Kafka\'s controller', find_program('control_plane.py'), args: [rollway_exe, 'own keys', '--controller', 'kafka'],
  protocol: 'tap', suite: ['plain', 'long'], timeout: 200)
test('cluster/teams, Kafka\'s controller', find_program('teams.py'), args: [rollway_exe, 'limits hold', '--controller', 'kafka'],
  protocol: 'tap', suite: ['plain', 'long'], timeout: 200)
test('cluster/operating, Kafka\'s controller', find_program('operating.py'), args: [rollway_exe, 'maintenance', '--controller', 'kafka'],
  protocol: 'tap', suite: ['plain', 'long'], timeout: 200)
test('cluster/recovery, Kafka\'s controller', find_program('recovery.py'), args: [rollway_exe, 'goes on in a new epoch', '--controller', 'kafka'],
  protocol: 'tap', suite: ['plain', 'long'], timeout: 200)
test('cluster/sickness, Kafka\'s controller', find_program('sickness.py'), args: [rollway_exe, 'cannot send', '--controller', 'kafka'],
  protocol: 'tap', suite: ['plain', 'long'], timeout: 200)
test('cluster/schemas, Kafka\'s controller', find_program('schemas.py'), args: [rollway_exe, 'validation', '--controller', 'kafka'],
  protocol: 'tap', suite: ['plain', 'long'], timeout: 200)
test('cluster/from_kafka', find_program('from_kafka.py'), args: [rollway_exe, 'Kafka 2.1'], protocol: 'tap', suite: ['plain', 'long'], timeout: 900)
# A library is preloaded into these nodes, which sanitizers do not allow.
test('cluster/zones', find_program('zones.py'), args: [rollway_exe], depends: zones_programs, protocol: 'tap', suite: ['plain', 'long'], timeout: 400)
