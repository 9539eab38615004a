foreach name : ['scram', 'jaas', 'client']
  test('sasl/' + name, executable('test_sasl_' + name, 'test_' + name + '.c', dependencies: [sasl, dep_cmocka]))
endforeach
