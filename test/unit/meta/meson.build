foreach name : ['decide_create', 'decide_change', 'takeover', 'brokers', 'plan', 'layout', 'layout_bytes', 'maintenance', 'balancer', 'own_keys', 'levels', 'recovery', 'witnesses', 'links', 'lease', 'written', 'removed', 'deleted', 'trash', 'replication']
  test('meta/' + name, executable('test_meta_' + name, 'test_' + name + '.c',
    dependencies: [meta, dep_cmocka, test_support]))
endforeach
