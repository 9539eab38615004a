# For find_package(rollway) after an installation. The package finds its files from where it lies.
cmake_dir = get_option('libdir') / 'cmake/rollway'
up = []
foreach level : cmake_dir.split('/')
  up += '..'
endforeach
configure_file(input: 'rollway-config.cmake.in', output: 'rollway-config.cmake', install_dir: cmake_dir,
  configuration: {'includedir': '/'.join(up) / get_option('includedir')})
configure_file(input: 'rollway-config-version.cmake.in', output: 'rollway-config-version.cmake', install_dir: cmake_dir,
  configuration: {'version': meson.project_version()})
