# The real binary against requests that no ordinary client sends. Each suite starts its own broker.
test('broker/traps', python, args: [files('traps.py'), rollway_exe], protocol: 'tap', timeout: 180)

# What hostile peers do. ATTACK_SECONDS makes its race longer.
test('broker/attack', python, args: [files('attack.py'), rollway_exe], protocol: 'tap', suite: 'long', timeout: 300, priority: 1)

# What clients are told about where the broker is, seen from network namespaces.
test('broker/address', python, args: [files('address.py'), rollway_exe], protocol: 'tap', timeout: 120)

# The HTTP side as scrapers, health checks and proxies use it.
test('broker/probes', python, args: [files('probes.py'), rollway_exe], protocol: 'tap', timeout: 60)

# What systemd and the journal are told, and SIGHUP.
test('broker/service', python, args: [files('service.py'), rollway_exe], protocol: 'tap', timeout: 60)

# Topics deleted and changed while their logs are being recovered or can not be opened.
test('broker/moments', python, args: [files('moments.py'), rollway_exe], protocol: 'tap', timeout: 120)

# Offsets, and files that change or break under a running broker.
test('broker/storage', python, args: [files('storage.py'), rollway_exe], protocol: 'tap', timeout: 180)

# Kafka's rules that clients rely on, and what clients are told that can not be served.
test('broker/rules', python, args: [files('rules.py'), rollway_exe], protocol: 'tap', timeout: 120)

# What admin tools ask beyond topics and their settings.
test('broker/admin', python, args: [files('admin.py'), rollway_exe], protocol: 'tap', timeout: 120)

test('broker/fetch sessions', python, args: [files('fetch_sessions.py'), rollway_exe], protocol: 'tap', timeout: 120)

# What people bring along from Apache Kafka: its configuration files and keys.
test('broker/configuration', python, args: [files('configuration.py'), rollway_exe], protocol: 'tap', timeout: 120)

# Data directories of Apache Kafka: served, or refused and not touched.
test('broker/takeover', python, args: [files('takeover.py'), rollway_exe], protocol: 'tap', timeout: 180)

# Partitions at rest: files are open while they are used, and summaries of closed logs are never stale.
test('broker/many', python, args: [files('many.py'), rollway_exe], protocol: 'tap', timeout: 300)

# When and how topics are compacted.
test('broker/compaction', python, args: [files('compaction.py'), rollway_exe], protocol: 'tap', timeout: 300)

# Transactions: fencing, time-outs, read_committed, restarts, and `rollway txn`.
test('broker/backups', python, args: [files('backups.py'), rollway_exe], protocol: 'tap', timeout: 300)
test('broker/transactions', python, args: [files('transactions.py'), rollway_exe], protocol: 'tap', timeout: 300)

# The coordinator runtime under groups: idle and damaged logs, full disks, settings, metrics.
test('broker/groups', python, args: [files('groups.py'), rollway_exe], protocol: 'tap', timeout: 300)
test('broker/journal', python, args: [files('journal.py'), rollway_exe], protocol: 'tap', timeout: 300)

# Share groups, delays and dead letters, request by request.
test('broker/queues', python, args: [files('queues.py'), rollway_exe], protocol: 'tap', timeout: 300)

# Everything at once, with stops and kills.
test('broker/together', python, args: [files('together.py'), rollway_exe], protocol: 'tap', timeout: 120)

# Old records go when the log is too large, and their files with them.
test('broker/retention', python, args: [files('retention.py'), rollway_exe], protocol: 'tap', timeout: 60)
