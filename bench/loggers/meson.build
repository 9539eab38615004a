# The programs of bench/loggers that need nobody else's library; run.py builds those of the peers. x86-64 only: its time stamp
# counter is the clock.
if host_machine.cpu_family() == 'x86_64'
  loggers_harness = static_library('loggers_harness', 'harness.c', dependencies: dep_threads)
  foreach name, deps : {'rollway': [logger], 'floor': [], 'fprintf': []}
    executable('log_' + name, 'log_' + name + '.c', link_with: loggers_harness, dependencies: [dep_threads] + deps,
               include_directories: inc)
  endforeach
  executable('short_rollway', 'short_process.c', include_directories: inc,
             link_with: librollway_logger_linked)
  executable('short_fprintf', 'short_process.c', include_directories: inc, c_args: '-DPLAIN')
endif
executable('log_steady', 'steady.c', include_directories: inc, dependencies: [dep_threads, logger])
