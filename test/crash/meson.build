# The storage engine on the simulated disk, with the power cut at many operations. Long: script/crash --long.
crash_log = executable('crash_log', 'world.c', 'check.c', 'crash_log.c', dependencies: [sim, log, batch, base])
test('crash/sampled', crash_log, suite: 'crash', timeout: 120)
test('crash/faults', crash_log, args: ['--faults', '--seeds', '10'], suite: 'crash', timeout: 120)
# The checker itself must be able to fail: each planted bug has to be caught.
foreach plant : ['sync-lies', 'dir-lies', 'rot', 'stale']
  test('crash/planted ' + plant, crash_log, args: ['--plant', plant], suite: 'crash', timeout: 60)
endforeach
