test('broker/config', executable('test_broker_config', 'test_config.c',
  dependencies: [broker_config, dep_cmocka]))
test('broker/threads', executable('test_broker_threads', 'test_threads.c',
  dependencies: [broker_config, dep_cmocka]))

# Fan-out alone; shards, partitions and jobs are the test's.
test('broker/fan_out', executable('test_broker_fan_out', 'test_fan_out.c',
  objects: [broker_lib.extract_objects('partition/fan_out.c'), broker_runtime_lib.extract_objects('mailbox.c')],
  include_directories: inc, dependencies: [base, part, wire, dep_cmocka]))

# The runtime with a service of a few lines (rig.c). Not linked with log: the rig has its own ranges.
broker_rig = static_library('broker_rig', 'rig.c', include_directories: inc,
  dependencies: [broker_runtime.partial_dependency(includes: true, compile_args: true), base, wire,
    os_loop, dep_cmocka])
foreach name : ['conn', 'http', 'metrics', 'memory', 'refusals']
  test('broker/' + name, executable('test_broker_' + name, 'test_' + name + '.c',
    link_with: broker_rig, dependencies: [broker_runtime, os_loop, dep_cmocka]))
endforeach

test('broker/usage', executable('test_broker_usage', 'test_usage.c', dependencies: [broker_runtime, dep_cmocka]))

# The metadata log on a simulated disk.
test('broker/metalog', executable('test_broker_metalog', 'test_metalog.c',
  dependencies: [broker, sim, dep_cmocka]))

test('broker/quorum', executable('test_broker_quorum', 'test_quorum.c',
  dependencies: [broker, sim, dep_cmocka]))

test('broker/remains', executable('test_broker_remains', 'test_remains.c',
  dependencies: [broker, sim, dep_cmocka]))

test('broker/journal files', executable('test_broker_journal_file', 'test_journal_file.c',
  dependencies: [broker, sim, dep_cmocka]))

test('broker/summaries', executable('test_broker_summaries', 'test_summaries.c',
  dependencies: [broker, sim, dep_cmocka]))

foreach name : ['gaps', 'clocks', 'cold_follow', 'masks', 'piece', 'placement', 'to_leaders']
  test('broker/' + name, executable('test_broker_' + name, 'test_' + name + '.c',
    dependencies: [broker, dep_cmocka]))
endforeach

test('broker/peer', executable('test_broker_peer', 'test_peer.c',
  dependencies: [broker, os_loop, dep_cmocka]))

test('broker/rpc records', executable('test_broker_rpc_records', 'test_rpc_records.c',
  dependencies: [broker, dep_cmocka]))

test('broker/rpc pace', executable('test_broker_rpc_pace', 'test_rpc_pace.c',
  dependencies: [broker, dep_cmocka]))

test('broker/health', executable('test_broker_health', 'test_health.c',
  dependencies: [broker, sim, dep_cmocka]))

test('broker/between nodes', executable('test_broker_between_nodes', 'test_between_nodes.c',
  dependencies: [broker, dep_cmocka]))

test('broker/cold cache', executable('test_broker_cold_cache', 'test_cold_cache.c',
  dependencies: [broker, sim, dep_cmocka]))
