# What released versions promised, in some seconds each. Their programs can not load a library with sanitizers.
if get_option('b_sanitize') == 'none' and get_option('default_library') != 'static'
  foreach release : ['0.1.0', '0.1.0+a567ad0']
    test('compat/' + release, python, args: [files('check.py'), meson.project_build_root(), release],
      depends: [rollway_exe, librollway_linked, librollway_logger_linked], protocol: 'tap', suite: 'plain', timeout: 240)
  endforeach
endif
