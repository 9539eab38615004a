# logger: the logging library, librollway-logger of include/rollway/logger.h. Sources in reading order: what lies in the shared file,
# the call, the way to the appenders, lines, sinks, settings and life.
logger_sink_sources = files(
  'sink/settings.c', 'sink/tag.c', 'sink/rotated.c', 'sink/rotate.c', 'sink/pid_logs.c', 'sink/compress.c', 'sink/copytruncate.c', 'sink/find_rotated.c', 'sink/late_write.c', 'sink/file_settings.c', 'sink/file_open.c', 'sink/file.c', 'sink/console.c', 'sink/memory.c',
  'sink/callback.c', 'sink/socket.c', 'sink/syslog.c', 'sink/journald.c')
logger_broker_sources = files(
  'spool/slot.c', 'spool/lane.c', 'spool/write.c', 'spool/spool.c', 'spool/backoff.c', 'spool/ship_dead_letters.c', 'spool/ship_prepare.c', 'spool/ship_answers.c',
  'spool/ship.c', 'spool/ship_thread.c', 'sink/broker_settings.c', 'sink/broker_lanes.c', 'sink/broker.c')
logger_sources = files(
  'shared_file.c', 'claim.c', 'clock.c', 'format/printf_parse.c', 'site.c', 'context.c',
  'rings.c', 'ring_full.c', 'await.c', 'put_fast.c', 'put.c', 'stderr_fallback.c', 'site_list.c', 'loggers.c', 'thread_context.c',
  'rate_limit.c', 'collector.c', 'appender.c', 'consumers.c', 'journal_full.c', 'rescue.c', 'translate.c', 'destination.c', 'adopt.c',
  'format/out.c', 'format/double.c', 'format/date.c', 'format/date_form.c', 'format/escape.c', 'format/site_cache.c', 'format/view.c', 'format/packed.c', 'format/message.c',
  'format/logfmt.c', 'format/json.c', 'format/pattern_parse.c', 'format/pattern.c', 'format/format.c', 'format/template.c', 'format/event.c',
  'config_value.c', 'config.c', 'doubtful.c', 'settings.c', 'fork_choice.c', 'fork_child.c', 'fork_parent.c', 'threads.c', 'launch.c', 'retired_maps.c', 'stats.c', 'metrics.c', 'reload.c',
  'drain.c', 'last_signal.c', 'engine.c', 'open.c', 'output.c', 'compat.c', 'direct.c', 'zlog.c') + logger_sink_sources + logger_broker_sources
logger_deps = [base, batch, log, wire, connections, os_files, os_dial, dep_threads, dep_zlib, dep_zstd]
# Only rollway_* leaves the shared library (visibility and version script). It has threads: a plugin that is unloaded does not take it along.
logger_map = meson.current_source_dir() / 'logger.map'
logger_objects = static_library('rw_logger', logger_sources, include_directories: inc, dependencies: logger_deps,
  gnu_symbol_visibility: 'hidden', pic: true)
logger_how = {'link_whole': logger_objects, 'dependencies': logger_deps, 'install': true}
# Shared, it loads what compresses when something is compressed (os/codec_libs.c); the linker finds nothing else to need the libraries for.
logger_kind = get_option('default_library')
if logger_kind != 'static'
  librollway_logger = shared_library('rollway-logger', '../os/codec_libs.c', '../os/snappy_lib.c', include_directories: inc,
    version: meson.project_version(), soversion: '0',
    gnu_symbol_visibility: 'hidden', link_args: ['-Wl,--version-script=' + logger_map, '-Wl,-z,nodelete', '-Wl,--as-needed'],
    link_depends: 'logger.map', kwargs: logger_how)
endif
if both or logger_kind != 'shared'
  librollway_logger_static = static_library('rollway-logger', kwargs: logger_how)
endif
librollway_logger = logger_kind == 'static' ? librollway_logger_static : librollway_logger
librollway_logger_linked = librollway_logger
logger = declare_dependency(link_with: logger_objects, include_directories: inc, dependencies: logger_deps)
rollway_logger_dep = declare_dependency(link_with: librollway_logger, include_directories: public_inc)
meson.override_dependency('rollway-logger', rollway_logger_dep)
install_headers('../../include/rollway/logger.h', '../../include/rollway/compat.h', subdir: 'rollway')
import('pkgconfig').generate(librollway_logger, name: 'rollway-logger', filebase: 'rollway-logger',
  description: 'Fast logging whose lines survive a crash', subdirs: '.',
  libraries_private: [static_codecs, '-lmd', '-pthread'])
