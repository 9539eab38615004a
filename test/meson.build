# Suites: 'plain' can not run with sanitizers; 'long' is left to script/test --long.
# Debian's Python has the libraries that script/bootstrap installs.
python = find_program('/usr/bin/python3', 'python3')
# Tests mirror the sources: test/unit/<folder>/test_<file>.c. Each folder lists its own.
test_support = declare_dependency(include_directories: include_directories('support'))
wire_messages_c = files('support/wire_messages.c')
foreach folder : ['base', 'sasl', 's3', 'wire', 'batch', 'cold', 'auth', 'part', 'group', 'admin', 'meta', 'health', 'txn', 'share', 'log', 'lib', 'os', 'client', 'logger', 'line', 'pipe', 'collect', 'serde', 'registry', 'search', 'logql', 'mask', 'alert', 'backup', 'broker', 'cli', 'sim']
  subdir('unit' / folder)
endforeach
subdir('broker')
subdir('login')
subdir('http')
subdir('mask')
subdir('routing')
subdir('rights')
subdir('rpc')
subdir('logger')
subdir('search')
subdir('collect')
subdir('property')
subdir('crash')
subdir('simulation')
subdir('model')
subdir('golden')
subdir('histories')
subdir('compat')
subdir('zones')
subdir('cluster')
subdir('together')
subdir('interop/wire')
subdir('faults')
subdir('monitoring')
subdir('manual')
foreach name : ['runner', 'scripts']
  test('lint/' + name, python, args: files('lint' / name + '.py'), protocol: 'tap', suite: 'plain', timeout: 120)
endforeach
if get_option('b_sanitize') == 'none' and get_option('default_library') != 'static'
  python_env = environment({'PYTHONPATH': meson.project_source_root() / 'python'})
  python_env.set('LD_LIBRARY_PATH', meson.project_build_root() / 'src/lib', meson.project_build_root() / 'src/logger')
  foreach name, more : {'log': [], 'log_shared': [rollway_exe], 'outbox': [rollway_exe], 'embedded': [rollway_exe], 'handler': [rollway_exe], 'backend': []}
    test('python/' + name, python, args: ['-B', files('python' / name + '.py'), more], protocol: 'tap',
      suite: 'plain', env: python_env, depends: [librollway_linked, librollway_logger_linked, python_module], timeout: 240)
  endforeach
  test('python/formatters', python, args: ['-B', files('python/formatters.py')], protocol: 'tap', suite: ['plain', 'long'],
    env: python_env, depends: [librollway_linked, librollway_logger_linked, python_module], timeout: 240)
  foreach name : ['log_model', 'log_readers', 'log_ship']
    test('python/' + name, python, args: ['-B', files('python' / name + '.py'), rollway_exe], protocol: 'tap',
      suite: ['plain', 'long'], env: python_env, depends: [librollway_linked, python_module], timeout: 600)
  endforeach
  test('python/server', python, args: ['-B', files('python/server.py'), rollway_exe], protocol: 'tap',
    suite: ['plain', 'long'], timeout: 1200)
endif
# What a stranger gets from `meson install`, or from a wrap file; a foreign program can not load a library with sanitizers.
if get_option('b_sanitize') == 'none' and get_option('default_library') != 'static' and find_program('c++', required: false).found()
  test('install/files, libraries, service', find_program('install.sh'), suite: 'plain', timeout: 240,
    args: [meson.project_build_root(), meson.project_source_root()])
  # Scripts that start servers, ended by signals: the plain build, since its programs are what they start.
  test('scripts/signals', python, args: [files('signals.py'), meson.project_build_root()], protocol: 'tap', suite: ['plain', 'long'], timeout: 300)
  test('install/subproject', find_program('subproject.sh'), args: meson.project_source_root(), suite: ['plain', 'long'], timeout: 400)
  test('install/clang', find_program('clang.sh'), args: meson.project_source_root(), suite: ['plain', 'long'], timeout: 1800)
endif
