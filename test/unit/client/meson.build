fake_broker = files('fake_broker.c')
foreach name : ['conn', 'cluster', 'controller', 'producer', 'fetcher', 'consumer', 'balance', 'http']
  test('client/' + name, executable('test_client_' + name, 'test_' + name + '.c', fake_broker,
    dependencies: [client, os_files, dep_cmocka, test_support]))
endforeach
