# Programs that show the public interfaces; the tests build and run them as they are.
example_inc = include_directories('../include')
example_log = executable('log_append_read', 'log_append_read.c', include_directories: example_inc,
  link_with: librollway_linked)
check_example = find_program('check.sh')
test('examples/log_append_read', check_example,
  args: ['0\\thello 0\\n1\\thello 1\\n2\\thello 2', example_log])
# A Python without sanitizers can not load a library that has them.
if get_option('b_sanitize') == 'none' and get_option('default_library') != 'static'
  test('examples/log_append_read.py', check_example,
    args: ['0\\thello from Python', python.full_path(), files('log_append_read.py'),
      librollway_linked])
endif

# The logging library. The small ones print what they log; pattern lines, so that there is no time in them. test/install.sh
# builds them with what is installed, the one in C++ too.
example_logger = librollway_logger_linked
foreach name, expected : {
    'hello_c99': 'info hello from C99',
    'hello_c11': 'info  [] order accepted job=7f user=7 total=12.5 paid=true\\n' +
                 'error [disk] open job=7f error="No such file or directory" errno=2',
}
  exe = executable(name, name + '.c', include_directories: example_inc, link_with: example_logger,
    override_options: name == 'hello_c99' ? ['c_std=c99'] : ['c_std=c11'])
  test('examples/' + name, check_example, args: [expected, exe])
endforeach
example_server = executable('web_server', 'web_server.c', include_directories: example_inc,
  link_with: example_logger, dependencies: dep_threads, c_args: '-U_GNU_SOURCE') # it says what it needs itself
test('examples/web server', python,
  args: [files('check_web_server.py'), rollway_exe, example_server, files('web_server.conf')],
  protocol: 'tap', timeout: 240)
