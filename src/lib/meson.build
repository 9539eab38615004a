# librollway: the public C API of include/rollway/log.h over log and os. Only rollway_* leaves the shared
# library (visibility and version script).
lib_sources = files('error.c', 'place.c', 'parent_only.c', 'lock.c', 'mappings.c', 'record_index.c', 'state.c', 'write_back.c',
  'identity.c', 'fence.c', 'reserve.c', 'history.c', 'reader_file.c', 'follow.c', 'handle.c',
  'append.c', 'readers.c', 'manage.c', 'cursor_load.c', 'cursor.c', 'retention.c', 'compact.c', 'threads.c', 'term.c', 'unshared.c',
  'cohort.c', 'share_serve.c', 'share_host.c', 'share_client.c', 'open.c')
lib_deps = [log, os_files, dep_threads]
lib_map = meson.current_source_dir() / 'rollway.map'
lib_objects = static_library('rw_lib', lib_sources, include_directories: inc, dependencies: lib_deps,
  gnu_symbol_visibility: 'hidden', pic: true)
lib_how = {'link_whole': lib_objects, 'dependencies': lib_deps, 'install': true}
# Shared, it loads libsnappy for the first snappy batch (os/snappy_lib.c).
lib_kind = get_option('default_library')
if lib_kind != 'static'
  librollway = shared_library('rollway', '../os/snappy_lib.c', include_directories: inc, version: meson.project_version(), soversion: '0',
    gnu_symbol_visibility: 'hidden', link_args: ['-Wl,--version-script=' + lib_map, '-Wl,--as-needed'], link_depends: 'rollway.map',
    kwargs: lib_how)
endif
if both or lib_kind != 'shared'
  librollway_static = static_library('rollway', kwargs: lib_how)
endif
librollway = lib_kind == 'static' ? librollway_static : librollway
librollway_linked = librollway
rollway_lib = declare_dependency(link_with: lib_objects, include_directories: inc, dependencies: lib_deps)
rollway_dep = declare_dependency(link_with: librollway, include_directories: public_inc)
meson.override_dependency('rollway', rollway_dep)
install_headers('../../include/rollway/log.h', subdir: 'rollway')
import('pkgconfig').generate(librollway, name: 'rollway', filebase: 'rollway',
  description: 'The embeddable commit log of Rollway', subdirs: '.', libraries_private: [static_codecs, '-pthread'])

# Python's extension module is declared here, because the package looks for it beside the library.
# Python can not load a library with sanitizers.
python_module = []
if both and get_option('b_sanitize') == 'none'
  if get_option('python_include') == ''
    dep_python = dependency('python3', version: '>=3.9', method: 'pkg-config', include_type: 'system', required: false)
  else
    dep_python = declare_dependency(compile_args: '-isystem' + get_option('python_include'))
  endif
  if dep_python.found()
    python_sources = []
    foreach name : ['arguments.c', 'handle.c', 'append.c', 'cursor.c', 'module.c']
      python_sources += files('../../python/native' / name)
    endforeach
    python_module = [shared_module('_native.abi3', python_sources, name_prefix: '', include_directories: public_inc,
      link_with: librollway_linked, dependencies: [dep_python, dep_threads], gnu_symbol_visibility: 'hidden',
      install: true, install_dir: get_option('libdir') / 'librollway0')]
  else
    message('Python\'s rollway.Log is left out: it needs the headers of Python 3.9 or later (libpython3-dev)')
  endif
endif
