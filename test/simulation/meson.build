test('simulation/seeds', find_program('run.sh'), args: simulate_exe, protocol: 'tap', timeout: 120)
