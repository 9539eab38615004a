# librollway: the public C API of include/rollway/log.h over log and os. Only rollway_* leaves the shared
# library (visibility and version script).
lib_sources = files('error.c', 'place.c', 'state.c', 'open.c', 'append.c', 'flusher.c', 'cursor.c', 'manage.c', 'compact.c')
lib_deps = [log, os_files, dep_threads]
lib_map = meson.current_source_dir() / 'rollway.map'
lib_objects = static_library('rw_lib', lib_sources, include_directories: inc, dependencies: lib_deps,
  gnu_symbol_visibility: 'hidden', pic: true)
lib_how = {'link_whole': lib_objects, 'dependencies': lib_deps, 'version': meson.project_version(), 'soversion': '0',
  'link_args': '-Wl,--version-script=' + lib_map, 'link_depends': 'rollway.map', 'install': true}
librollway = both ? both_libraries('rollway', kwargs: lib_how) : library('rollway', kwargs: lib_how)
librollway_linked = both ? librollway.get_shared_lib() : librollway
rollway_lib = declare_dependency(link_with: lib_objects, include_directories: inc, dependencies: lib_deps)
rollway_dep = declare_dependency(link_with: librollway, include_directories: public_inc)
meson.override_dependency('rollway', rollway_dep)
install_headers('../../include/rollway/log.h', subdir: 'rollway')
import('pkgconfig').generate(librollway, name: 'rollway', filebase: 'rollway',
  description: 'The embeddable commit log of Rollway', subdirs: '.')
