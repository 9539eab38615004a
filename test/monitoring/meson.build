# Dashboards and alerts against a real broker and Prometheus. script/test monitoring has what takes longer.
chatter = executable('chatter', 'chatter.c', include_directories: inc, link_with: librollway_logger_linked)
if get_option('b_sanitize') == 'none'
  test('monitoring/dashboards', python, args: [files('dashboards.py'), rollway_exe, chatter], protocol: 'tap', suite: 'plain',
    timeout: 120)
endif
test('monitoring/scrape', python, args: [files('scrape.py'), rollway_exe], protocol: 'tap', suite: 'plain', timeout: 120)
