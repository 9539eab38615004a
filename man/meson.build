# Man pages out of the command table: rollway prints scdoc source, scdoc makes the page. The list must
# name every page of `rollway __man`; a test compares the two.
scdoc = find_program('scdoc', native: true, required: false)
man_pages = ['dev', 'server', 'secure', 'produce', 'consume', 'search', 'collect', 'pipe', 'alert', 'schema', 'topic', 'group', 'cluster', 'user', 'acl', 'quota', 'limit', 'client', 'export', 'apply', 'txn', 'log', 'backup', 'cold', 'dlq', 'logger', 'metrics', 'completion', 'help', 'version']
if scdoc.found()
  man_sh = find_program('make-page.sh')
  foreach page : man_pages
    custom_target('rollway-' + page + '.1', output: 'rollway-' + page + '.1',
      command: [man_sh, rollway_exe, page, scdoc, '@OUTPUT@'],
      install: true, install_dir: get_option('mandir') / 'man1')
  endforeach
  custom_target('rollway-config.5', output: 'rollway-config.5',
    command: [man_sh, rollway_exe, '--config', scdoc, '@OUTPUT@'],
    install: true, install_dir: get_option('mandir') / 'man5')
  custom_target('rollway-format.7', input: 'rollway-format.7.scd', output: 'rollway-format.7', feed: true,
    capture: true, command: [scdoc], install: true, install_dir: get_option('mandir') / 'man7')
  custom_target('rollway.1', input: 'rollway.1.scd', output: 'rollway.1', feed: true, capture: true,
    command: [scdoc], install: true, install_dir: get_option('mandir') / 'man1')
  foreach page : ['librollway', 'librollway-logger']
    custom_target(page + '.3', input: page + '.3.scd', output: page + '.3', feed: true,
      capture: true, command: [scdoc], install: true, install_dir: get_option('mandir') / 'man3')
  endforeach
endif
