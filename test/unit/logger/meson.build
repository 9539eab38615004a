foreach name : ['out', 'context', 'config_value', 'destination', 'printf_parse', 'view', 'format', 'template', 'rescue', 'clock']
  exe = executable('test_logger_' + name, 'test_' + name + '.c', include_directories: inc,
                   dependencies: [logger, dep_cmocka, test_support, cc.find_library('m')])
  test('logger/' + name, exe)
endforeach
# Sinks: against real files and sockets.
foreach name : ['sink_file', 'sink_event', 'engine', 'calls', 'compat', 'policy', 'output', 'lossless']
  test('logger/' + name, executable('test_logger_' + name, 'test_' + name + '.c', include_directories: inc,
    dependencies: [logger, dep_cmocka, test_support, cc.find_library('m'), cc.find_library('util', required: false)]),
    timeout: 240)
endforeach
test('logger/late_write', executable('test_logger_late_write', 'test_late_write.c', dependencies: [logger, dep_cmocka, test_support],
  link_args: '-Wl,--wrap=rw_os_append_position,--wrap=rw_os_append_cut,--wrap=nanosleep'), timeout: 240)
# Sanitizers keep locks of their own over a fork.
test('logger/fork', executable('test_logger_fork', 'test_fork.c', dependencies: [logger, dep_cmocka, test_support],
  link_args: '-Wl,--wrap=rw_lg_collector_publish,--wrap=rw_os_append_write,--wrap=rw_os_mono_ns,--wrap=rw_os_pause'), suite: 'plain', timeout: 400)
# The broker appender, without the engine.
test_broker_sink = static_library('test_broker_sink', logger_broker_sources, include_directories: inc,
  dependencies: [log, client, os_files, os_dial])
foreach name, sources : {'backoff': [], 'spool': [], 'ship': fake_broker}
  test('logger/' + name, executable('test_logger_' + name, ['test_' + name + '.c'] + sources, include_directories: inc,
    link_with: test_broker_sink, dependencies: [log, client, os_files, os_dial, test_support, dep_cmocka]))
endforeach
