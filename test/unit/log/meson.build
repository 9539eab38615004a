log_test_lib = static_library('log_test', 'log_test.c', include_directories: inc,
  dependencies: [log, os_files, sim, dep_cmocka, test_support])
log_test = declare_dependency(link_with: log_test_lib,
  include_directories: [inc, include_directories('.')],
  dependencies: [log, os_files, sim, dep_cmocka, test_support])
foreach name : ['log', 'producers', 'txn', 'epochs', 'recover', 'dir', 'inventory', 'retain', 'pressure', 'shortfall', 'zeros_ahead', 'append', 'truncate_batch', 'scan',
                'power', 'rot', 'replica', 'summary', 'index', 'index_repair', 'resume', 'tail', 'direct', 'tiered', 'write_again',
                'manifest', 'mark', 'verdict', 'evidence', 'create', 'corruption_extent', 'truncated_end', 'resync', 'compacted_repair',
                'read_errors', 'epoch_checkpoint', 'batch_index', 'rewritten_entries', 'adoption', 'cut_file', 'journal']
  test('log/' + name, executable('test_log_' + name, 'test_' + name + '.c',
    dependencies: log_test), timeout: 120)
endforeach
test('log/compact', executable('test_log_compact', 'test_compact.c', 'compact_model.c',
  dependencies: log_test), timeout: 300)
test('log/file_cache', executable('test_log_file_cache', 'test_file_cache.c', 'compact_model.c',
  dependencies: log_test), timeout: 120)
test('log/damage', executable('test_log_damage', 'test_damage.c', 'compact_model.c',
  dependencies: log_test), timeout: 300)
