foreach name : ['codec', 'message', 'types', 'api', 'frame', 'record', 'error']
  test('wire/' + name, executable('test_wire_' + name, 'test_' + name + '.c', wire_messages_c,
    dependencies: [wire, base, dep_cmocka, test_support]))
endforeach
test('wire/generator', python, args: [files('test_gen_wire.py'), wire_generator,
  meson.project_source_root() / 'schema'])
