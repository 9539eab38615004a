# Real faults on the real library and broker: script/faults runs them. Here only what needs building, and the
# unit tests of the checker that judges them.
executable('fault_log', 'fault_log.c', dependencies: rollway_lib)
test('support/history', python, args: files('../support/test_history.py'))
test('support/history of transactions', python, args: files('../support/test_txn_history.py'))
