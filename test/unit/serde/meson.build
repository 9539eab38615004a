if protobuf_module.length() > 0
  test('serde/protobuf', executable('test_serde_protobuf', 'test_protobuf.c', link_depends: protobuf_module,
    dependencies: [serde, os_protobuf, dep_cmocka]))
endif
