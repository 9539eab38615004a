foreach name : ['build', 'plain', 'record', 'header', 'control', 'validate', 'compress', 'damage', 'fetch_cursor']
  exe = executable('test_batch_' + name, 'test_' + name + '.c', include_directories: inc,
                   dependencies: [batch, dep_cmocka, test_support])
  test('batch/' + name, exe)
endforeach

exe = executable('test_batch_golden', 'test_golden.c', include_directories: inc,
                 dependencies: [batch, dep_cmocka])
test('batch/golden', exe, args: meson.current_source_dir() / 'golden')
write_batches = executable('write_batches', 'write_batches.c', include_directories: inc,
                           dependencies: [batch, dep_cmocka])
test('batch/python3-kafka reads ours', find_program('python_reads_ours.py'), args: write_batches)
