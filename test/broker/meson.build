# One real broker, request by request. The first line of each file says what it is about.
foreach name : ['metadata', 'produce', 'fetch', 'fetch_sessions', 'topics', 'undelete', 'settings', 'configuration', 'admin', 'kafka_rules',
                'groups', 'queues', 'transactions', 'journal', 'sync_policy', 'shards', 'set_aside', 'failing_disk', 'backups', 'generations', 'backup_meanwhile', 'backup_threads', 'restoring', 'restore_in_use', 'gap_markers', 'mirror', 'copy_permissions', 'inventory', 'damage', 'metadata_damage', 'storage', 'recovery', 'retention', 'compaction',
                'many_partitions', 'many_topics', 'descriptors', 'disk_space', 'restarts_under_load', 'takeover', 'address', 'service',
                'bucket', 'bucket_services', 'cold_reading', 'tiering', 'backlogs', 'probes', 'request_metrics', 'limits', 'apply']
  test('broker/' + name, python, args: [files(name + '.py'), rollway_exe], protocol: 'tap', timeout: 300)
endforeach
test('broker/bad_clients', python, args: [files('bad_clients.py'), rollway_exe], env: {'ROLLWAY_PATIENCE': '120'},
  protocol: 'tap', suite: 'long', timeout: 300, priority: 1)
test('broker/first_steps', python, args: [files('first_steps.py'), rollway_exe], protocol: 'tap', suite: 'long', timeout: 300)
# With Debian's Python, which has grpcio.
test('broker/front_shards', find_program('front_shards.py'), args: rollway_exe, protocol: 'tap', timeout: 300)
# The kit itself. Debian's Python has the client library, which an example of docs/internals/testing.md uses.
test('support/kit', find_program('../support/test_kit.py'), args: rollway_exe, protocol: 'tap', suite: 'plain', timeout: 300)
