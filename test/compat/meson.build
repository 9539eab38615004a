# What released versions promised, in some seconds each. Their programs can not load a library with sanitizers.
if get_option('b_sanitize') == 'none' and get_option('default_library') != 'static'
  # A release, and the parts that are checked; none: all of them.
  one_node = ['programs', 'data', 'state', 'config', 'cli', 'http', 'grpc', 'protocol']
  foreach release, parts : {'0.1.0': [], '0.1.0+a567ad0': [], '0.2.0': one_node, '0.3.0': one_node + 'crash',
                            '0.4.0': one_node + ['crash', 'stories'], '0.5.0': ['programs', 'config', 'cli', 'http', 'stories'],
                            '0.6.0': ['programs', 'state', 'crash', 'stories', 'config', 'cli']}
    test('compat/' + release, python, args: [files('check.py'), meson.project_build_root(), release, parts],
      depends: [rollway_exe, librollway_linked, librollway_logger_linked, python_module], protocol: 'tap', suite: 'plain', timeout: 600)
  endforeach
  foreach words : [['0.2.0', 'cluster'], ['0.3.0', 'cluster'], ['0.3.0', 'eligible'], ['0.3.0', 'cold'],
                   ['0.4.0', 'cluster'], ['0.4.0', 'eligible'], ['0.4.0', 'cold'], ['0.5.0', 'cluster'], ['0.5.0', 'cold'],
                   ['0.6.0', 'cluster'], ['0.6.0', 'eligible'], ['0.6.0', 'cold']]
    test('compat/' + ', '.join(words), python, args: [files('check.py'), meson.project_build_root(), words],
      depends: rollway_exe, protocol: 'tap', suite: ['plain', 'long'], timeout: 600)
  endforeach
endif
test('compat/objects of cold storage', python, args: [files('objects.py'), rollway_exe])
