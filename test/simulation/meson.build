run_seeds = find_program('run.sh')
test('simulation/seeds', run_seeds, args: [simulate_exe, files('seeds.txt')], protocol: 'tap', timeout: 120)
test('simulation/quorum', run_seeds, args: [simulate_quorum_exe, files('quorum.txt')], protocol: 'tap', timeout: 120)
