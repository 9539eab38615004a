# Stored data of every release, and the interfaces of the latest one. Released programs cannot load a library with sanitizers.
if get_option('b_sanitize') == 'none' and get_option('default_library') != 'static'
  # The end of a test's name, and the releases and parts that it checks.
  compat_checks = {
    '0.1.0': ['0.1.0', '0.1.0+a567ad0'],
    '0.2.0': ['0.2.0', 'data', 'state'],
    '0.3.0': ['0.3.0', 'data', 'state', 'crash'],
    '0.4.0': ['0.4.0', 'data', 'state', 'crash'],
    '0.6.0': ['0.6.0', 'state', 'crash'],
    'interfaces, programs and settings': ['0.6.0', 'programs', 'config'],
    'interfaces, commands': ['0.6.0', 'cli'],
    'interfaces, cluster commands': ['0.6.0', 'cluster-cli'],
    'interfaces, endpoints': ['0.6.0', 'http', 'grpc', 'protocol'],
    # The stored clusters of these two releases have the same ports, so they run in turn. All others have their own.
    '0.4.0 and 0.5.0, cluster': ['0.4.0', '0.5.0', 'cluster'],
  }
  foreach part, releases : {'cluster': ['0.2.0', '0.3.0', '0.6.0'], 'eligible': ['0.3.0', '0.4.0', '0.6.0'],
                            'cold': ['0.3.0', '0.4.0', '0.5.0', '0.6.0'], 'stories': ['0.4.0', '0.5.0', '0.6.0']}
    foreach release : releases
      compat_checks += {release + ', ' + part: [release, part]}
    endforeach
  endforeach
  foreach name, words : compat_checks
    test('compat/' + name, python, args: [files('check.py'), meson.project_build_root(), words],
      depends: [rollway_exe, librollway_linked, librollway_logger_linked, python_module], protocol: 'tap', suite: 'plain', timeout: 1800)
  endforeach
endif
test('compat/objects of cold storage', python, args: [files('objects.py'), rollway_exe])
