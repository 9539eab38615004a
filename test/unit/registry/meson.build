test('registry/call', executable('test_registry_call', 'test_call.c', dependencies: [registry, dep_cmocka]))
