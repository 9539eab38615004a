# The manual's command blocks as they are printed; see README.md.
test('manual/blocks', find_program('run.py'), args: [rollway_exe, '--quick'], protocol: 'tap', suite: 'plain', timeout: 300, priority: 2,
  depends: [librollway_linked, librollway_logger_linked])
# Alone: beside other jobs, its JVMs and compilers divide one job's share of the CPU, and Kafka's tools exceed their own timeouts.
test('manual/blocks, long', find_program('run.py'), args: [rollway_exe, '--long'], protocol: 'tap', suite: ['plain', 'long'], timeout: 500,
  is_parallel: false)
